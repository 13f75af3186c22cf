/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * election: if several machines want a file that no machine has yet, they elect one of themselves
 * to download it from its origin.
 *
 * They use the directory for this, with two keys that are derived from the hash: one for
 * candidates, and one for winners. A candidate announces itself, waits ELECTION_WAIT_MS, and looks
 * both keys up. If there is no winner yet, the lowest address wins. A lower candidate that does not
 * announce its win within a second is skipped.
 *
 * Two winners are rare, and cost only a second download. If the directory is unreachable, every
 * machine wins. So does a machine that has found no winner within ELECTION_MS. The calling thread
 * blocks.
 *
 * If the origin's file has the wrong hash, the winner announces itself under a third key, and is
 * then called a witness. So the others need not each download that file to find out.
 */
#ifndef DHT_SHARE_PEERS_ELECTION_H
#define DHT_SHARE_PEERS_ELECTION_H

#include "share/peers/lookup.h"

#define ELECTION_WAIT_MS 100
#define ELECTION_MS      5000
#define ELECTION_TTL_S   10
#define ELECTION_SHUNNED 16
/* TTL of a witness's announcement. It must be longer than another download takes. */
#define ELECTION_WRONG_S 21600

struct election {
	/* The caller sets these, and zeros the rest. */
	struct lookup *lookup;
	const uint8_t *sha256;
	const char *purpose; /* part of the keys, to keep different elections apart */
	struct addr self;    /* port 0: this machine cannot serve the others, and is no candidate */
	/* Returns whether to download from this winner. A rejected winner is ignored from then
	 * on. */
	bool (*accept)(void *arg, const struct addr *winner);
	void *arg;
	/* Gets the enum dht_error of each announcement that fails; may be NULL. The lookup thread
	 * writes that of a renewal, so it must outlive `lookup`. */
	_Atomic int *error;

	struct addr shunned[ELECTION_SHUNNED]; /* a ring of the machines to ignore */
	size_t shunned_count;
	uint64_t renew_ms;
};

/* Returns true if this machine has won: it then calls election_proclaim() when it is ready to serve
 * the others. Returns false if it has accepted another winner. */
bool election_run(struct election *e);

/* Returns true if a winner is announced, and accept() has agreed to download from it. */
bool election_has_winner(struct election *e);

/* Runs the election and announces a win, unless the directory already lists this machine as a
 * winner. Returns whether this machine is a winner. */
bool election_is_won(struct election *e);

/* Announces this machine as the winner. Returns false if a machine with a lower address has won
 * too, and accept() has agreed to download from it. */
bool election_proclaim(struct election *e);

/* Renews the winner's announcement when due. Call it at least once a second. It does not block. */
void election_renew(struct election *e);

/* Withdraws the winner's announcement, so that the others elect anew. It does not block. */
void election_resign(struct election *e);

/* Whether the directory still lists this winner. */
bool election_stands(struct election *e, const struct addr *winner);

/* Announces that this machine has found the wrong file at the origin. origin: its name, without a
 * password. */
void election_testify(struct election *e, const char *origin);

/* How many other machines have called election_testify() for this origin since since_ms, which is a
 * time of clock_ms(). */
size_t election_witnesses(struct election *e, const char *origin, uint64_t since_ms);

/* Ignores this machine as a winner or a candidate from now on. */
void election_shun(struct election *e, const struct addr *machine);

/* Forgets which machines are to be ignored. */
void election_pardon_all(struct election *e);

#endif
