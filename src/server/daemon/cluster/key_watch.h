/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * key_watch: whether the file with the cluster's keys still has the keys in use.
 *
 * A restart reads the keys from the file. If they differ, the restart cuts the server off. So the
 * file is read again every few seconds.
 */
#ifndef DHT_DAEMON_CLUSTER_KEY_WATCH_H
#define DHT_DAEMON_CLUSTER_KEY_WATCH_H

#include "core/seal/seal.h"
#include "daemon/control/health.h"

/* Compares the file's keys with in_use. Writes a description of the problem into `told`, or "" if
 * they match. `credential` says whether the file is a systemd credential. */
void key_watch_look(const char *file, const struct seal_keys *in_use, bool credential,
	char told[static HEALTH_FAULT_MAX]);

#endif
