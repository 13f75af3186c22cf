/* SPDX-License-Identifier: BSD-2-Clause */
/* local_service: finds the dht share of this machine that shares a path. It uses the sockets of
 * line/agent_protocol.h, with a hello that names no file. */
#ifndef DHT_SHARE_FETCH_LOCAL_SERVICE_H
#define DHT_SHARE_FETCH_LOCAL_SERVICE_H

#include "share/line/agent_protocol.h"

struct local_service {
	char path[PATH_MAX]; /* the path, without symbolic links */
	size_t top_len;      /* how much of it is the shared folder */
	uid_t uid;           /* the service's user */
	struct addr at;      /* where other machines reach it; port 0: it has not said */
};

/* path: a file or folder, which need not exist yet. Returns false if no dht share offers it to
 * other machines. May block for a second. */
bool local_service_find(const char *path, struct local_service *out);

#endif
