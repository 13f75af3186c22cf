/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * keep: decides which releases stay on a follower's disk. Pure.
 *
 * A release is known by its list, so two folders with one list are one release. These are spared:
 * the current one, the last one whose command has succeeded, the one that is arriving, and the one
 * to which a rollout in batches may have to go back. The reserve alone does not cost the previous
 * release either, because a container may have mounted it, and that cannot be seen.
 *
 * The others go in this order: first those that have never worked here, or that a rollback has
 * left, by their numbers; then those that have worked, from the earliest. The ordinary release
 * before the newest goes last, because on a canary held releases may have worked after it. No clock
 * is involved.
 * For space, those of which a program or a snapshot holds a part come after all others, and last
 * those that are mostly held.
 *
 * A release that is mostly held is not deleted merely for the reserve or a quota. On NFS and SMB,
 * open files cannot be seen. If a new release would not fit anyway, nothing is deleted, except that
 * one release may go to make room for the list, which tells the size.
 */
#ifndef DHT_SHARE_STEPS_KEEP_H
#define DHT_SHARE_STEPS_KEEP_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"

#define KEEP_WORKED_MAX 32 /* an earlier success is forgotten */
#define KEEP_ID_DIGITS  12

/* A list is given as the start of its hash, which is in the name of its folder; 0: none. */
static inline uint64_t keep_list_id(const uint8_t list[static 32])
{
	return load_be64(list) >> (64 - 4 * KEEP_ID_DIGITS);
}

/* The lists whose command has succeeded on this machine, the latest first. */
struct keep_worked {
	uint64_t lists[KEEP_WORKED_MAX];
	size_t count;
	uint64_t left; /* what had worked last, if the latest success was a rollback */
};

struct keep_rules {
	const struct keep_worked *worked;
	uint64_t current, arriving, former;
	bool spares_previous;
	uint64_t before; /* the ordinary release to which a rollback of the newest one leads */
};

/* A folder with a whole release. */
struct keep_release {
	uint64_t list;
	uint32_t sequence;
	uint64_t bytes; /* that come free if it is deleted after those that are sorted before it */
	uint64_t held;  /* bytes that would stay in use: in open files, or in snapshots */
	size_t worth;   /* for keep_sort() */
};

struct keep_space {
	uint64_t free, needed;
	uint64_t reserve; /* what has to stay free */
};

/* Notes that a list's command has succeeded. If it had before, this is a rollback, and the lists
 * that have worked since then are dropped. */
void keep_note_success(struct keep_worked *w, uint64_t list);

bool keep_has_worked(const struct keep_worked *w, uint64_t list);

/* Sorts the releases in the order in which they go. Returns how many of them may go. The functions
 * below take that number, and say how many of the first ones are to be deleted. */
size_t keep_sort(const struct keep_rules *rules, struct keep_release *releases, size_t count);

/* For --keep: so that `keep` releases stay, or more if more are spared. */
size_t keep_surplus(const struct keep_release *releases, size_t count, size_t may_go, size_t keep);

/* For space: as few as make room. Returns false if even all of them do not. */
bool keep_make_room(const struct keep_space *space, const struct keep_release *releases,
	size_t may_go, size_t *to_delete);

/* For when it is not known how much space is needed: whether deleting this release frees more than
 * stays in use. */
bool keep_is_worth_deleting(const struct keep_release *r);

#endif
