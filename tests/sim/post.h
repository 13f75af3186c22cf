/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * post: carries packets from a server's lanes to its cluster's thread.
 *
 * Each packet takes a moment, and they may arrive in any order. A packet is lost by chance where
 * the plan says so, or when FLEET_POSTS of its server wait already.
 */
#ifndef DHT_TESTS_SIM_POST_H
#define DHT_TESTS_SIM_POST_H

#include "core/serve/server.h"

#include "sim.h"

struct fleet;
struct node;

/* Sends a copy of p. */
void post_send(struct sim *s, struct node *n, const struct queued_packet *p);

/* The cluster's thread is no longer stalled: gives it the packets that have arrived. */
void post_resume(struct sim *s, struct node *n);

/* Drops the queued packets of a server that has stopped. */
void post_forget(struct sim *s, struct node *n);

/* Frees the free list. When no server is up, that is all posts. */
void post_free_all(struct fleet *f);

#endif
