/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * agent: the server side of local/agent_protocol.h, in `dht share`. It listens at a Unix socket for
 * each shared folder, and gives the partial files of this machine's fetches to upload.h, and the
 * messages of its followers to channels.h.
 *
 * One thread serves up to AGENT_CLIENTS programs. Further fetches do not pass their files on.
 */
#ifndef DHT_SHARE_SERVE_AGENT_H
#define DHT_SHARE_SERVE_AGENT_H

#include "share/local/agent_protocol.h"

#define AGENT_CLIENTS 384 /* with all CHANNELS_FOLLOWERS, there is still room for 128 fetches */
#define AGENT_FOLDERS 256

struct agent;
struct routes;

/* Starts the thread that serves the sockets. Borrows routes, and copies `addresses`,
 * this machine's addresses. If there are none, the thread opens no socket, and only calls
 * uploads_tidy() and kept_files_tidy(). It counts the bytes that the connected fetches download in
 * routes->counts. Returns NULL if it cannot get memory or a thread. */
struct agent *agent_start(const struct routes *routes, const struct line_addresses *addresses);

/* Replaces the addresses. Fetches that are connected keep those that they were told. */
void agent_set_addresses(struct agent *a, const struct line_addresses *addresses);

/* Makes the thread update its sockets, because the shared folders may have changed. The first call
 * waits for that, so that a fetch finds the sockets once dht share says that it is sharing. */
void agent_wake(struct agent *a);

/* a may be NULL. */
void agent_stop(struct agent *a);

#endif
