/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * assemble: makes the folder of a release in a store (store.h), checks it, and deletes old ones.
 * These functions call chdir() and take long, so they run in child processes called jobs (job.h),
 * which may be killed at any point.
 *
 *     assemble.c         gets the list, links, makes room, and fetches the rest
 *     assemble_check.c   compares a folder with its list, and sets the modes (modes.h)
 *     assemble_copies.c  keeps copies of small private files for dht share
 *     assemble_fetch.c   downloads the list, and the files
 *     assemble_linked.c  makes the links of --link (linked.h)
 *     assemble_prune.c   removes names from a folder
 *     assemble_space.c   measures the disk, and deletes what keep.h says
 *
 * A new folder is first filled with hard links to identical files in the releases that are still on
 * the disk. A small file that the hash cache knows is only checked for changes at the end.
 * update/update.h verifies the other links, and downloads what is missing. It never changes a
 * linked file, and replaces one that is wrong. If a download was abandoned for a newer release, the
 * new folder takes over its files.
 *
 * dht does not touch a file system that is mounted inside a release. The entries of the list that
 * such a mount hides are neither checked nor repaired, and the follower warns of them.
 *
 * A release's fingerprint is a hash of its files' inode numbers, sizes and mtimes. While that stays
 * the same, a check reads no file.
 */
#ifndef DHT_SHARE_FOLLOW_ASSEMBLE_H
#define DHT_SHARE_FOLLOW_ASSEMBLE_H

#include "list/sums.h"
#include "share/fetch/fetcher.h"
#include "share/follow/job.h"
#include "share/steps/linked.h"
#include "share/follow/modes.h"
#include "share/follow/store.h"

struct assemble_conf {
	const struct store *store;
	struct session *session;
	struct fetcher_conf fetch;
	size_t keep;
	uint64_t min_free; /* bytes or a percentage, as size_parse() gives it */
	/* Each is a keep_list_id(), or 0. `former` is the release to which a rollout in batches may
	 * have to go back, and is never deleted. `before` is the release to which a rollback of the
	 * newest one leads, and is deleted last. */
	uint64_t former, before;
	struct store_name current;    /* the folder that deltas are made against, or zeros */
	struct job_mode_watch *watch; /* of the command that is running, or NULL */
	struct linked linked;
	/* This is a return to an earlier release, so it does not fail if a link of --link cannot be
	 * made. */
	bool goes_back;
};

/* The next three functions set r->fault on an error, and otherwise r->fingerprint. known: the
 * release's fingerprint at its last check; 0: not known. */

/* Creates the complete folder of the release, with the links of --link. If a folder with the same
 * list is already on the disk, that folder is checked and repaired instead. */
void assemble_release(const struct assemble_conf *conf, const struct record *record, uint64_t known,
	struct job_result *r);

/* Checks a complete release against its list, and restores wrong modes. Fails if the list or a
 * listed entry is missing, or has other contents. If `known` is 0, it reads the files that have
 * changed since the last check. */
void assemble_check(const struct assemble_conf *conf, const struct store_name *folder,
	uint64_t known, struct job_result *r);

/* Restores the list and the listed entries, if they are missing or changed. Files that other
 * programs have added are left alone. record: one that has the folder's list; NULL: none is known.
 */
void assemble_repair(const struct assemble_conf *conf, const struct store_name *folder,
	const struct record *record, struct job_result *r);

/* Creates each link of --link that is missing in a complete release, unless it clashes with the
 * release's list. It can be called outside a job. If it creates a link, it writes the link's name
 * to `made`, which has JOB_NAME_MAX bytes or is NULL. Returns 0, or the exit status of the first
 * error. */
int assemble_link(const struct store *s, const struct store_name *folder, const struct linked *l,
	char *made, struct fault *f);

/* The state of a release's listed entries before the command runs. It is used to find out what the
 * command has changed. */
struct assemble_snapshot {
	const struct store *store;
	struct store_name folder;
	struct sums sums;
	uint64_t *stamps;  /* for each entry; 0: it is missing */
	uint64_t ctime_us; /* the latest, by the clock of the file system */
	struct job_mode_watch *watch;
	struct modes modes;  /* these three are for assemble_find_change() */
	struct sums mounts;  /* the mount points that it has found */
	const char *changed; /* its result */
};

/* Takes the snapshot. It does not call chdir(). If the list cannot be read, the snapshot is
 * empty. */
void assemble_snapshot_init(struct assemble_snapshot *shot, const struct store *s,
	const struct store_name *folder, struct job_mode_watch *watch);
void assemble_snapshot_fini(struct assemble_snapshot *shot);

/* Returns a listed name that has been deleted or has got wrong contents since the snapshot, or
 * NULL. It reads only the files whose inode, size or mtime has changed. If a mode has become wrong,
 * it records the entry's name in shot->watch. `hidden` is as in struct job_result. It calls
 * chdir(). Call it once. */
const char *assemble_find_change(struct assemble_snapshot *shot, char hidden[static JOB_NAME_MAX]);

/* Deletes unfinished downloads, restores the modes of private files, and marks the releases beyond
 * --keep for deletion. It deletes the marked releases at once only if the free space is below
 * --min-free. */
void assemble_clean(const struct assemble_conf *conf, struct fault *f);

/* Marks the releases beyond --keep for deletion, and does nothing else. It is for use during a
 * download. `arriving` is the keep_list_id() of the release being downloaded, which is never
 * marked. With spares_previous, the previous release is not marked either. */
void assemble_mark_surplus(
	const struct assemble_conf *conf, uint64_t arriving, bool spares_previous);

/* Deletes the marked releases. It deletes only the entries of a release's list, dht's own temporary
 * files, symbolic links, and Python's bytecode. With --delete it also deletes everything else in
 * the release, and the folders in the state STORE_LEFT_OVER. It ends early once *stops is set;
 * stops may be NULL. Returns whether a release has gone. */
bool assemble_delete_marked(const struct store *s, const _Atomic(bool) *stops, struct fault *f);

/* While less is free than --min-free asks for, deletes the marked releases, and then those that are
 * older than the previous one. `arriving` is the keep_list_id() of the release being downloaded,
 * which is never deleted. */
void assemble_restore_reserve(const struct assemble_conf *conf, uint64_t arriving);

/* Whether less is free than --min-free asks for. It can be called outside a job. */
bool assemble_lacks_reserve(const struct store *s, uint64_t min_free);

#endif
