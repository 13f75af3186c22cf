/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * keeping: the part of dht put --keep for hashes that do not come from --dir. They go into a set of
 * libdht, which renews them. Meanwhile this module waits for input lines, replies and signals, and
 * reports when the renewals fail and when they recover.
 *
 * Each function that waits returns true if a signal has interrupted it, or the output has failed.
 */
#ifndef DHT_TOOLS_DHT_KEEPING_H
#define DHT_TOOLS_DHT_KEEPING_H

#include "tools/dht/announce.h"
#include "tools/dht/dirs.h"

struct keeping {
	struct session *session;
	struct dirs *dirs;
	struct dht_keep *set;
	int signals;       /* the signalfd from interrupt_open(), or -1 */
	bool started;      /* the results of the first batch were printed */
	bool told_stalled; /* the user knows that input waits for the output's reader */
	bool failing;      /* some hashes are not announced, and the user knows it */
};

/* Creates libdht's set of hashes for a's provider addresses. The set is freed with the session's
 * handle. Returns 0, or the exit status of the error. */
int keeping_start(struct keeping *k, const struct announce *a, struct dirs *d, struct session *s);

/* Adds or removes the hashes of a's batch, and waits for their statuses. */
bool keeping_send(struct keeping *k, struct announce *a);

/* Replaces the batch by the next one, and waits until it has a hash or the input ends. */
bool keeping_next(struct keeping *k, struct input *in);

/* Renews the hashes until a signal comes. */
void keeping_stay(struct keeping *k);

/* Withdraws all hashes, those of the folders too. Returns the exit status. */
int keeping_withdraw(struct keeping *k);

#endif
