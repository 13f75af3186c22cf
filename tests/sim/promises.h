/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * promises: tracks which servers see each other, and which records each has. From that it checks
 * each lookup at a live server while the administrator stops and starts servers. oracle.h has the
 * rules.
 *
 *     a lookup arrives ─▶ which servers does this one see, with what? ─▶ its reply ─▶ compared
 *
 * It is active only in runs with an administrator and without faults (calm runs).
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

/* Whether this run checks every lookup: it has an administrator, and no faults. */
static inline bool promises_hold(const struct sim *s)
{
	return s->plan.calm && plan_has(&s->plan, FAULT_ADMIN);
}

/* Call it when a lookup arrives at a server. It records what the reply must contain. */
void promises_asked(struct sim *s, const struct node *n, struct ask *r);

/* Call it when the lookup is answered or given up. It checks the reply. */
void promises_answered(struct sim *s, struct ask *r);

/* promises_stop() records a server's records before a clean stop. promises_back() checks after the
 * restart that it still has them. */
void promises_stop(struct sim *s, const struct node *n);
void promises_back(struct sim *s, const struct node *n);

/* promises_rename(): n takes over the records that `from` must have. promises_forget(): n has lost
 * its records, so none are expected of it. */
void promises_rename(struct sim *s, const struct node *n, const struct node *from);
void promises_forget(struct sim *s, const struct node *n);

/* To be called when n starts, with the servers that its configuration names. */
void promises_seeds(struct sim *s, const struct node *n, const struct addr *seeds, size_t count);

/* Call it when n has left its cluster. If it comes back, it counts as unknown to all servers. */
void promises_left(struct sim *s, const struct node *n);

/* Call it when the administrator has run drop-peer. Until then, a seed that has moved to a new
 * address still counts for a quorum. Afterwards no server can know of it before they meet. */
void promises_dropped(struct sim *s);

/* Call it before n reloads its settings. Requests from before may still use the old quorum. */
void promises_reload(struct sim *s, const struct node *n);

/* How many servers must have a change that n acknowledges, if its request first arrived at
 * since_us. n's seeds count too, not only the servers that it has met. */
uint32_t promises_quorum(const struct sim *s, const struct node *n, uint64_t since_us);

/* A bitmap of the initial clusters that have merged into n's. Two servers are in one cluster if
 * their bitmaps overlap. It is constant in runs where the servers begin as one cluster. */
uint64_t promises_clusters(const struct sim *s, const struct node *n);

/* When two servers last began or ceased to see each other. */
uint64_t promises_stirred_us(const struct sim *s);

#endif
