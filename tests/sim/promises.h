/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * promises: knows which servers see each other and what each has, and so what a lookup at a live
 * server must say while an administrator stops and starts servers. oracle.h says what is demanded,
 * and when.
 *
 *     a lookup comes ─▶ which servers does this one see, with what? ─▶ its answer ─▶ compared
 *
 * In calm runs with an administrator only.
 */
#ifndef DHT_TESTS_SIM_PROMISES_H
#define DHT_TESTS_SIM_PROMISES_H

#include "sim.h"

#define PROMISES_SERVERS 64

struct ask;
struct addr;
struct node;

struct promises *promises_new(struct sim *s);
void promises_free(struct promises *p);

/* Starts to watch which servers see each other. */
void promises_watch(struct sim *s);

/* Whether the promises must hold in this run. */
static inline bool promises_hold(const struct sim *s)
{
	return s->plan.calm && plan_has(&s->plan, FAULT_ADMIN);
}

/* To be called when a lookup comes to a server: notes what the answer must say. */
void promises_asked(struct sim *s, const struct node *n, struct ask *r);

/* To be called when it is answered or given up: checks the answer. */
void promises_answered(struct sim *s, struct ask *r);

/* To be called before a server that keeps its records is stopped in order: notes them. And when it
 * is back: checks that it still has them. */
void promises_stop(struct sim *s, const struct node *n);
void promises_back(struct sim *s, const struct node *n);

/* n must now have what `from` had. promises_forget(): n has lost its records, and need not have
 * them. */
void promises_rename(struct sim *s, const struct node *n, const struct node *from);
void promises_forget(struct sim *s, const struct node *n);

/* To be called when n starts, with the servers that its configuration names. */
void promises_seeds(struct sim *s, const struct node *n, const struct addr *seeds, size_t count);

/* To be called when n has left its cluster. If it comes again, it is a stranger to all. */
void promises_left(struct sim *s, const struct node *n);

/* The administrator has run drop-peer. Until then a seed that was renamed still counts for a
 * quorum. After that no server can know of it before they meet. */
void promises_dropped(struct sim *s);

/* To be called before n takes new settings. What it was asked before may have the old quorum. */
void promises_reload(struct sim *s, const struct node *n);

/* How many servers must have a change that n acknowledges, when it was first asked for at since_us.
 * Its seeds count, too, not only the servers that it has met. */
uint32_t promises_quorum(const struct sim *s, const struct node *n, uint64_t since_us);

/* The clusters that have merged into n's, as a set. Two servers are of one cluster if their sets
 * overlap. Always the same set where servers do not begin with clusters of their own. */
uint64_t promises_clusters(const struct sim *s, const struct node *n);

/* When two servers last began or ceased to see each other. */
uint64_t promises_stirred_us(const struct sim *s);

#endif
