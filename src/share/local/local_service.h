/* SPDX-License-Identifier: BSD-2-Clause */
/* local_service: finds the dht share of this machine for a path: the dht share that shares the
 * path, or else the machine's service (session/sharer.h). It asks with a hello that names no
 * file. */
#ifndef DHT_SHARE_LOCAL_LOCAL_SERVICE_H
#define DHT_SHARE_LOCAL_LOCAL_SERVICE_H

#include "share/local/agent_protocol.h"

struct local_service {
	struct folders_top top; /* the shared folder that has the path; zeros: there is none */
	struct addr at;         /* where other machines reach it; port 0: not known */
};

/* path: a file or folder, which need not exist yet. May block for a second. */
struct local_service local_service_find(const char *path);

#endif
