/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * setup: makes this machine a server of a cluster, for dhtctl init and dhtctl join.
 *
 *     plan ─▶ write, check ─▶ restart dht ─▶ meet the cluster ─▶ restart dht-share ─┬─▶ healthy
 *     plan*.c apply.c                        await.c                                │
 *                                                                      the changes are kept
 *
 * Planning changes nothing. After a failure or an interrupt up to the mark, files and services are
 * put back as they were. After the mark the other servers count on this one, so it stays.
 *
 * What is right already is not written or restarted, so a second run changes nothing. It also
 * completes a run that was killed. The files are ordinary configuration: nothing else remembers
 * that dhtctl wrote them.
 */
#ifndef DHT_TOOLS_DHTCTL_SETUP_SETUP_H
#define DHT_TOOLS_DHTCTL_SETUP_SETUP_H

#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/setup/token.h"

struct setup_args {
	struct opt_texts share;
	uint32_t timeout_ms;
	bool force;
};

extern const struct opt setup_options[];
extern const struct setup_args setup_defaults;

/* These run the whole setup, print the result, and return the exit status. */
int setup_init(struct admin *a, const struct setup_args *args, const struct prefix *network);
int setup_join(struct admin *a, const struct setup_args *args, const struct token *token);

/* Parses a cluster's network; text is NULL if none was given. Returns 0, or an exit status with f
 * set. */
int setup_read_network(const char *text, struct prefix *out, struct fault *f);

/* Asks the running server for its cluster's join token. If network is NULL, the token gets the
 * network in listen.address, or else that of the server's interface. Returns 0, or an exit status
 * with a->console.fault set. */
int setup_ask_token(struct admin *a, const struct prefix *network, struct token *out);

#endif
