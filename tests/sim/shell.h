/* SPDX-License-Identifier: BSD-2-Clause */
/* shell: the threads and sockets of a simulated server. Only fleet.c, keep.c, post.c and service.c
 * use it; other files go through fleet.h. */
#ifndef DHT_TESTS_SIM_SHELL_H
#define DHT_TESTS_SIM_SHELL_H

#include "fleet.h"

/* To be called before the server's first call, and after its last. */
void shell_start(struct node *n);
void shell_stop(struct sim *s, struct node *n);

/* To be called when a thread's deadline may have moved. */
void shell_wake(struct sim *s, struct node *n);

/* Gives a datagram to the thread that it is for. Takes ownership of p. */
void shell_receive(struct sim *s, struct node *n, struct datagram *p);

/* Gives the cluster's thread a packet from a lane. */
void shell_take(struct sim *s, struct node *n, struct queued_packet *p);

/* Ends a thread's stall, and gives it the datagrams that have waited. */
void shell_resume(struct sim *s, struct thread *t);

/* Sends a message to all other servers, using a function such as cluster_part(). */
void shell_say(struct sim *s, struct node *n,
	bool (*say)(struct cluster *c, const struct now *now, struct outbox *out));

#endif
