/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * put_keep: the part of dht put --keep for hashes that do not come from --dir. They go into a set
 * of libdht, which renews them. Meanwhile this module waits for input lines, replies and signals,
 * and reports when the renewals fail and when they recover.
 *
 * Each function that waits returns true if a signal has interrupted it, or the output has failed.
 */
#ifndef DHT_TOOLS_DHT_PUT_KEEP_H
#define DHT_TOOLS_DHT_PUT_KEEP_H

#include "tools/dht/announce.h"
#include "tools/dht/put_dirs.h"

struct put_keep {
	struct session *session;
	struct put_dirs *dirs;
	struct dht_keep *set;
	int signals;       /* the signalfd from interrupt_open(), or -1 */
	bool started;      /* the results of the first batch were printed */
	bool told_stalled; /* the user knows that input waits for the output's reader */
	bool failing;      /* some hashes are not announced, and the user knows it */
};

/* Creates libdht's set of hashes for a's provider addresses. The set is freed with the session's
 * handle. Returns 0, or the exit status of the error. */
int put_keep_start(
	struct put_keep *k, const struct announce *a, struct put_dirs *d, struct session *s);

/* Adds or removes the hashes of a's batch, and waits for their statuses. */
bool put_keep_send(struct put_keep *k, struct announce *a);

/* Replaces the batch by the next one, and waits until it has a hash or the input ends. */
bool put_keep_next(struct put_keep *k, struct input *in);

/* Renews the hashes until a signal comes. */
void put_keep_stay(struct put_keep *k);

/* Withdraws all hashes, those of the folders too. Returns the exit status. */
int put_keep_withdraw(struct put_keep *k);

#endif
