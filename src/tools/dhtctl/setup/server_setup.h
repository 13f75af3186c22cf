/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * server_setup: makes this machine a server of a cluster, for dhtctl init and dhtctl join.
 *
 *     plan ─▶ write, check ─▶ restart dht ─▶ meet the cluster ─▶ restart dht-share ─┬─▶ healthy
 *     plan*.c apply.c                        await.c                                │
 *                                                                      the changes are kept
 *
 * After a failure or an interrupt up to the mark, files and services are put back as they were
 * (tools/setup/setup.h). After the mark the other servers count on this one, so it stays.
 */
#ifndef DHT_TOOLS_DHTCTL_SETUP_SERVER_SETUP_H
#define DHT_TOOLS_DHTCTL_SETUP_SERVER_SETUP_H

#include "tools/dhtctl/admin.h"
#include "tools/setup/setup.h"

extern const struct opt setup_options[];

/* These run the whole setup, print the result, and return the exit status. */
int setup_init(struct admin *a, const struct setup_args *args, const struct prefix *network);
int setup_join(struct admin *a, const struct setup_args *args, const struct token *token);

/* Parses a cluster's network; text is NULL if none was given. Returns 0, or an exit status with f
 * set. */
int setup_read_network(const char *text, struct prefix *out, struct fault *f);

/* Asks the running server for its cluster's join token, which names that server and other
 * live ones. out->for_client says which kind. If network is NULL, the token gets the
 * network in listen.address, or else that of the server's interface. Returns 0, or an exit status
 * with a->console.fault set. */
int setup_ask_token(struct admin *a, const struct prefix *network, struct token *out);

#endif
