/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * silence: remembers that other machines do not answer the relays, as behind a firewall.
 *
 * An elected machine that is silent is ignored for SILENCE_MS. After two in a row the fault is
 * probably not theirs, so this machine waits for no other for that time. Silent providers do not
 * lead to that, because announcements outlive their machines. All functions are thread-safe.
 */
#ifndef DHT_SHARE_SERVE_SILENCE_H
#define DHT_SHARE_SERVE_SILENCE_H

#include <pthread.h>

#include "share/peers/election.h"

#define SILENCE_MS       60000
#define SILENCE_WINNERS  2
#define SILENCE_FAILURES 3

/* The caller initializes the lock, and zeros the rest. */
struct silence {
	pthread_mutex_t lock;
	struct addr winners[SILENCE_WINNERS]; /* the latest first */
	uint64_t until_ms;
	unsigned winner_count, failures; /* since a machine last answered */
};

/* Another machine has answered. */
void silence_end(struct silence *s);

/* Takes note of a lookup's answer. */
void silence_of_providers(struct silence *s, const struct lookup_answer *a);
void silence_of_winner(struct silence *s, const struct addr *winner);

/* Makes the election ignore the silent winners. Returns false if it should not be held. */
bool silence_allows(struct silence *s, struct election *e);

/* Whether so many requests in a row have failed that the administrator should know. */
bool silence_lasts(struct silence *s);

/* Returns 0 if the machine's kernel accepts a connection, as it does for a busy or frozen service;
 * otherwise an errno. */
int silence_knock(const struct addr *machine, int wait_ms);

#endif
