/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * guess: finds the file of a former list that is most likely the old version of a file with a new
 * name. Pure.
 *
 * The old files are ranked first by the words that their path shares with the new path. Words are
 * compared at the start and at the end of the folder's path, and of the file name. If that is a
 * tie, a file that the new list no longer has is preferred. The next criterion is shared numbers
 * and hashes, except for the last parts of a version like 2.0.1. The last criterion is the closest
 * size. A file that is much smaller than the new one ranks below all others, because a delta
 * against it would save little.
 *
 * To be quick with large lists, it sorts the old files in four ways: by file name, by the end of
 * the path, by path, and by size. It compares only the files that are near the new one in one of
 * these orders.
 */
#ifndef DHT_SHARE_UPDATE_GUESS_H
#define DHT_SHARE_UPDATE_GUESS_H

#include "list/sums.h"

#define GUESS_ORDERS 4
#define GUESS_NEAR   8 /* on each side, in each order */

/* Initialize it with zeros. */
struct guess {
	const struct sums_entry **sorted[GUESS_ORDERS];
	size_t count;
};

enum guess_fate { GUESS_BARRED, GUESS_STAYS, GUESS_VANISHES };

/* Says whether an old file may be picked, and whether the new list still has it. */
typedef enum guess_fate guess_judge(void *arg, const struct sums_entry *old);

/* Borrows the former list. Without memory, nothing is guessed. */
void guess_init(struct guess *g, const struct sums *old);
void guess_fini(struct guess *g);

/* Returns NULL if there is no file to pick. */
const struct sums_entry *guess_pick(
	const struct guess *g, const struct sums_entry *e, guess_judge *judge, void *arg);

#endif
