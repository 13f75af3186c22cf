/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * server_setup: makes this machine a server of a cluster, for dhtctl init and dhtctl join.
 *
 *     plan ─▶ write, check ─▶ restart dht ─▶ meet the cluster ─▶ restart dht-share ─┬─▶ healthy
 *     plan*.c apply.c                        await.c                                │
 *                                                                      the changes are kept
 *
 * After a failure or an interrupt up to the mark, files and services are put back as they were
 * (setup/setup.h). After the mark the other servers count on this one, so it stays.
 *
 * A join succeeds only when it has met a server with the token's key, at another address than this
 * machine's. It takes about 8 s, because the servers need that long to notice a blocked port. The
 * seeds are the servers that the token names, or the live members if one of those is gone.
 */
#ifndef DHT_TOOLS_DHTCTL_SETUP_SERVER_SETUP_H
#define DHT_TOOLS_DHTCTL_SETUP_SERVER_SETUP_H

#include "tools/dhtctl/admin.h"
#include "setup/setup.h"

extern const struct opt server_setup_options[];

/* Runs the whole setup, prints the result, and returns the exit status. The caller sets args, token
 * and joins in s. */
int server_setup_run(struct admin *a, struct setup *s);

/* Parses a cluster's network; text is NULL if none was given. Returns 0, or an exit status with f
 * set. */
int setup_read_network(const char *text, struct prefix *out, struct fault *f);

/* Asks the running server for its cluster's join token, which names that server and other
 * live ones. out->for_client says which kind. If network is NULL, the token gets the
 * network in listen.address, or else that of the server's interface. Returns 0, or an exit status
 * with a->console.fault set. */
int setup_ask_token(struct admin *a, const struct prefix *network, struct token *out);

#endif
