/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * service: the administrator's operations on a server, simulated the way dhtd, systemd and dhtctl
 * carry them out.
 *
 * A server that is being stopped or drained is SERVER_LEAVING until that is done.
 */
#ifndef DHT_TESTS_SIM_SERVICE_H
#define DHT_TESTS_SIM_SERVICE_H

#include "fleet.h"

/* Stops a running server cleanly. It ends up in SERVER_DOWN. */
void service_stop(struct sim *s, struct node *n);

/* Restarts a server that has storage. It is back pause_us later. */
void service_restart(struct sim *s, struct node *n, uint64_t pause_us);

/* Cuts the power of a server and its machine. What its disk did not have yet is lost. */
void service_unplug(struct sim *s, struct node *n);

/* Drains a server: it hands over all its records, however long that takes, and ends up
 * SERVER_GONE. */
void service_drain(struct sim *s, struct node *n);

/* Gives a server that is down an empty disk. */
void service_replace_disk(struct sim *s, struct node *n);

/* Starts a server that is down at another address. Returns the new one; NULL: no address is
 * left. */
struct node *service_rename(struct sim *s, struct node *n);

/* Destroys a server's machine permanently, with its disk. */
void service_lose(struct sim *s, struct node *n);

/* Simulate dhtctl add-peer and drop-peer for n, run at the server `at`. */
void service_add_peer(struct sim *s, struct node *at, const struct node *n);
void service_drop_peer(struct sim *s, struct node *at, const struct node *n);

/* Gives a server its changed configuration, if it is up. */
void service_reload(struct sim *s, struct node *n);

/* Whether all servers see each other, and repair has nothing left to do. */
bool service_is_well(const struct sim *s);

#endif
