/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * silence: remembers that other machines do not answer the relays, as behind a firewall.
 *
 * If the winner of an election does not answer, it is ignored for SILENCE_MS. If two winners in a
 * row do not answer, the problem is probably on this machine's side. It then takes part in no
 * election for SILENCE_MS. Providers that do not answer have no such effect, because a machine's
 * announcements remain for a while after it has gone. All functions are thread-safe.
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
	unsigned winner_count, failures; /* both counted since a machine last answered */
};

/* Another machine has answered. */
void silence_end(struct silence *s);

/* Takes note of a lookup's answer. */
void silence_of_providers(struct silence *s, const struct lookup_answer *a);
void silence_of_winner(struct silence *s, const struct addr *winner);

/* Makes the election ignore the silent winners. Returns false if it should not be held. */
bool silence_allows(struct silence *s, struct election *e);

/* Whether to report the problem to the administrator: SILENCE_WINNERS winners or SILENCE_FAILURES
 * requests in a row have not answered. */
bool silence_lasts(struct silence *s);

/* Opens a TCP connection as a test. Returns 0 if the machine's kernel accepts a connection, as it
 * does for a busy or frozen service; otherwise an errno. */
int silence_knock(const struct addr *machine, int wait_ms);

#endif
