/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pass_server: the server for local/pass_client.h, inside `dht share`. It gives a pass to each
 * program that connects, unless share.users is set and does not include the program's user. It
 * reads nothing from its clients. This is safe, because only programs in this network namespace can
 * connect, and they can get the same files from 127.0.0.1 anyway.
 *
 * It keeps the latest PASS_SERVER_CLIENTS connections. A fetch whose connection is closed asks
 * again.
 */
#ifndef DHT_SHARE_LOCAL_PASS_SERVER_H
#define DHT_SHARE_LOCAL_PASS_SERVER_H

#include "share/tls/encryption.h"

#define PASS_SERVER_CLIENTS 128

struct pass_server;

/* Starts its thread, and borrows e. If another program has the socket, *is_taken is set, and the
 * thread tries again each second. Returns NULL if it cannot get memory or a thread. */
struct pass_server *pass_server_start(struct encryption *e, bool *is_taken);

/* Call it after encryption_update(). It closes all client connections, so that each running fetch
 * gets a new grant before its next request. */
void pass_server_update(struct pass_server *p);

/* p may be NULL. */
void pass_server_stop(struct pass_server *p);

#endif
