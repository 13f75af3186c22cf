/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * assemble: makes the folder of a release in a store (store.h), checks it, and deletes old ones.
 * That changes the working folder and takes long, so it runs in jobs (job.h), and may be killed at
 * any point.
 *
 *     assemble.c         gets the list, links, makes room, and fetches the rest
 *     assemble_check.c   compares a folder with its list, and sets the modes (modes.h)
 *     assemble_copies.c  keeps copies of small private files for dht share
 *     assemble_fetch.c   downloads the list, and the files
 *     assemble_linked.c  makes the links of --link (linked.h)
 *     assemble_prune.c   removes names from a folder
 *     assemble_space.c   measures the disk, and deletes what keep.h says
 *
 * A new folder begins as hard links to the files that the kept releases have too. A small file that
 * the hash cache knows is only checked for changes at the end. update/update.h verifies the other
 * links, and downloads what is missing. It never changes a linked file, and replaces one that is
 * wrong. What an overtaken release has got so far is taken over.
 *
 * What is mounted in a release belongs to the machine. The names of the list that a mount hides are
 * neither checked nor repaired.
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
	uint64_t min_free;            /* bytes or a percentage, as size_parse() gives it */
	uint64_t former, before;      /* as in struct keep_rules */
	struct store_name current;    /* the folder that deltas are made against, or zeros */
	struct job_mode_watch *watch; /* of the command that is running, or NULL */
	struct linked linked;
	bool goes_back; /* the release may do without a link that it cannot have */
};

/* These set r->fault, or else r->fingerprint. known: the fingerprint so far; 0: not known. */

/* Makes the release whole, with its links. If a kept folder has its list, that is checked and
 * repaired instead. */
void assemble_release(const struct assemble_conf *conf, const struct record *record, uint64_t known,
	struct job_result *r);

/* Restores the modes of a whole release. Fails if a name of its list is missing, or has other
 * contents. Without a fingerprint, it reads the files that have changed since the last check. */
void assemble_check(const struct assemble_conf *conf, const struct store_name *folder,
	uint64_t known, struct job_result *r);

/* Replaces such names, and leaves those that others have added. */
void assemble_repair(
	const struct assemble_conf *conf, const struct store_name *folder, struct job_result *r);

/* Makes all links that a whole release lacks and can have. It can be called outside a job. If it
 * makes one, it writes its name to `made`, which has JOB_NAME_MAX bytes or is NULL. Returns 0, or
 * the exit status of the first error. */
int assemble_link(const struct store *s, const struct store_name *folder, const struct linked *l,
	char *made, struct fault *f);

/* The names of a release's list, as they were at one moment. */
struct assemble_snapshot {
	const struct store *store;
	struct store_name folder;
	struct sums sums;
	uint64_t *stamps;  /* for each entry; 0: it is missing */
	uint64_t ctime_us; /* the latest, by the clock of the file system */
	struct job_mode_watch *watch;
	struct modes modes;  /* for assemble_find_change(), */
	struct sums mounts;  /* the mount points that it has met, */
	const char *changed; /* and its result */
};

/* Leaves the working folder as it is. If the list cannot be read, the snapshot is empty. */
void assemble_snapshot_init(struct assemble_snapshot *shot, const struct store *s,
	const struct store_name *folder, struct job_mode_watch *watch);
void assemble_snapshot_fini(struct assemble_snapshot *shot);

/* Returns a listed name that has been deleted or has got wrong contents since the snapshot, or
 * NULL. It reads only the files whose inode, size or mtime has changed. It tells the
 * watch of a mode that has become wrong, and changes the working folder. Call it once. */
const char *assemble_find_change(struct assemble_snapshot *shot);

/* Deletes unfinished downloads, restores the modes of private files, and marks the releases that
 * --keep has no place for. It deletes those at once only if less is free than --min-free. */
void assemble_clean(const struct assemble_conf *conf, struct fault *f);

/* Only marks them, during a download. The last two arguments are as in struct keep_rules. */
void assemble_mark_surplus(
	const struct assemble_conf *conf, uint64_t arriving, bool spares_previous);

/* Deletes the marked releases. Only the names of a release's list are deleted, with what a fetch
 * has left, symbolic links, and Python's bytecode. With --delete all else goes too, and so do the
 * left-over folders. It ends early once *stops is set; stops may be NULL. Returns whether a release
 * has gone. */
bool assemble_delete_marked(const struct store *s, const _Atomic(bool) *stops, struct fault *f);

/* While less is free than --min-free asks for, deletes the marked releases, and then those that
 * are older than the previous one. arriving: as in struct keep_rules. */
void assemble_restore_reserve(const struct assemble_conf *conf, uint64_t arriving);

/* Whether less is free than --min-free asks for. It can be called outside a job. */
bool assemble_lacks_reserve(const struct store *s, uint64_t min_free);

#endif
