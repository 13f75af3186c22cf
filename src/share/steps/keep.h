/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * keep: decides which releases stay on a follower's disk. Pure.
 *
 * A release is identified by its list, so two folders with the same list count as one release. A
 * release has worked if the follower's command has succeeded for it. These releases are never
 * deleted: the current one, the last one that has worked, the one that is being downloaded, and the
 * one to which a rollout in batches may have to go back. The previous release is not deleted merely
 * to keep the reserve of free space (--min-free), because a container may have mounted it, and dht
 * cannot detect that.
 *
 * The other releases are deleted in this order. First come those that have never worked here or
 * were rolled back, lowest number first. Next is the one that the last rollback has left, because
 * the operator may want it again. Then come those that have worked, earliest first. The ordinary
 * release before the newest is deleted last. It needs this rule because a canary machine may since
 * have run staged releases that never reached the other machines. No clock is involved.
 *
 * Bytes are called held if deleting them frees no space, because a program has the file open or a
 * snapshot shares it. When releases are deleted for space, partly held releases come after all
 * others, and mostly held releases come last.
 *
 * A release that is mostly held is not deleted merely for the reserve or a quota. On NFS and SMB,
 * open files cannot be seen. If a new release would not fit anyway, nothing is deleted, except that
 * one release may go to make room for the list, which tells the size.
 */
#ifndef DHT_SHARE_STEPS_KEEP_H
#define DHT_SHARE_STEPS_KEEP_H

#include <stddef.h>

#include "base/bytes.h"

#define KEEP_WORKED_MAX 32 /* successes to remember; older ones are forgotten */
#define KEEP_ID_DIGITS  12

/* Returns a list's id: the first digits of its hash, which are also in the name of the release's
 * folder. The id 0 means no list. */
static inline uint64_t keep_list_id(const uint8_t list[static 32])
{
	return load_be64(list) >> (64 - 4 * KEEP_ID_DIGITS);
}

/* The lists whose command has succeeded on this machine, the latest first. */
struct keep_worked {
	uint64_t lists[KEEP_WORKED_MAX];
	size_t count;
	/* If the latest success was a rollback, the list that was rolled back. Otherwise 0. */
	uint64_t left;
	/* The list of the newest ordinary release, if that has worked; or 0. A staged release with
	 * earlier files removes it from `lists`, but may yet be aborted. */
	uint64_t ordinary;
};

struct keep_rules {
	const struct keep_worked *worked;
	/* These releases are never deleted: the current one, the one being downloaded, and the one
	 * to which a rollout in batches may have to go back. Each is a keep_list_id(), or 0. */
	uint64_t current, arriving, former;
	/* Also keep the previous release: the one that worked just before the current one, or the
	 * one that a rollback has left. */
	bool spares_previous;
	uint64_t before; /* the ordinary release to which a rollback of the newest one leads */
};

/* A folder with a whole release. */
struct keep_release {
	uint64_t list;
	uint32_t sequence;
	/* The bytes that deleting it frees, once the releases that are sorted before it are
	 * deleted. */
	uint64_t bytes;
	uint64_t held; /* bytes that would stay in use: in open files, or in snapshots */
	size_t worth;  /* for keep_sort() */
};

struct keep_space {
	uint64_t free, needed;
	uint64_t reserve; /* what has to stay free */
};

/* Notes that a list's command has succeeded. If the list is already in w, this is a rollback, and
 * the lists that have worked after it are removed from w. */
void keep_note_success(struct keep_worked *w, uint64_t list);

bool keep_has_worked(const struct keep_worked *w, uint64_t list);

/* Both take the list of the newest ordinary record. Call the first when that record changes, and
 * before keep_note_success(). */
void keep_note_ordinary(struct keep_worked *w, uint64_t list);
bool keep_has_ordinary_worked(const struct keep_worked *w, uint64_t list);

/* Sorts the releases into the order of deletion, and returns how many of them may be deleted. The
 * functions below take that number as may_go, and decide how many releases from the start of the
 * array to delete. */
size_t keep_sort(const struct keep_rules *rules, struct keep_release *releases, size_t count);

/* For --keep: returns how many to delete so that `keep` releases remain. More remain if more are
 * protected. */
size_t keep_surplus(const struct keep_release *releases, size_t count, size_t may_go, size_t keep);

/* For space: sets *to_delete to the fewest releases that free enough. Returns false if even may_go
 * releases do not. */
bool keep_make_room(const struct keep_space *space, const struct keep_release *releases,
	size_t may_go, size_t *to_delete);

/* For when it is not known how much space is needed: whether deleting this release frees more than
 * stays in use. */
bool keep_is_worth_deleting(const struct keep_release *r);

#endif
