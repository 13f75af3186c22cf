/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * update: makes a folder match a list (list/sums.h). It saves no list, prints no result, and
 * removes an old name only if that is in the way of a new one.
 *
 *     plan.c     compares each entry with the folder; modes.c and aliases.c help with that
 *     privacy.c  asks which files are private, if the list does not say
 *     room.c     compares the total with the free space
 *     reuse.c    copies the missing files that this machine has
 *     load.c     downloads the others, as deltas against what old_files.h picks
 *     stage.c    writes what has arrived
 *     commit.c   gives it its names
 *     check.c    checks the files before that, and the names afterwards
 *
 * Each file arrives in a hidden folder, a stage (folder/hidden.h). It is then renamed to its final
 * path, or "gets its name". If anything is to be replaced, or the folder has a former list, nothing
 * is renamed until all files are staged. Otherwise, and in an update in place, each file is renamed
 * as soon as it arrives. A file that is new, small and public then skips the stage.
 *
 * The folder may belong to another user, who may change it at any time. So all work goes through
 * the descriptor of the folder (fetch/dest.h), and only files that the fetch has made are written
 * to.
 *
 *     update_init() ─▶ update_run(), or its steps ─▶ update_leave() ─▶ update_fini()
 *
 * An error of one entry is stored in its item. An error of the session ends the whole update.
 *
 * Entries with new paths are renamed first, then those that replace something, and the saved list
 * last. Within each group, large files come before small ones, and links come last. SIGINT, SIGTERM
 * and SIGHUP take effect only after the renames, and a child process finishes them if the fetch is
 * killed. If a rename fails, the earlier ones are undone. That is impossible without hard links, or
 * after a file has become a folder or the reverse.
 *
 * An update in place leaves a mix of both releases until it has succeeded, so it begins only when
 * every file has a provider.
 */
#ifndef DHT_SHARE_UPDATE_UPDATE_H
#define DHT_SHARE_UPDATE_UPDATE_H

#include <signal.h>

#include "share/fetch/reuse.h"
#include "share/update/former.h"
#include "share/update/item.h"

#define UPDATE_DISKS 16 /* space and modes are not checked on further file systems */

struct update_disk {
	dev_t device;
	struct volume volume; /* for the hash cache */
	int folder;           /* a descriptor of the topmost folder on this file system */
	uint64_t free, block; /* free: UINT64_MAX if it is not known */
	/* It is a local file system with stable inode numbers, so a file's stat is enough as its
	 * key in the hash cache. */
	bool is_local;
	bool needs_stage; /* creating a file with O_TMPFILE has failed there */
	enum { MODES_UNTRIED, MODES_KEPT, MODES_FIXED, MODES_FIXED_AND_TOLD } modes;
};

enum update_in_place {
	IN_PLACE_AUTO, /* if the new files fit only in place of the old ones */
	IN_PLACE_NEVER,
	IN_PLACE_ALWAYS,
};

/* What deltas are made against. */
struct update_base {
	const struct former *former; /* the old files */
	const struct sums *sums;     /* the new list, with each private entry marked as private */
};

struct update {
	/* The caller sets these, zeros the rest, and calls update_init(). */
	struct fetcher *fetcher;
	struct dest_folder *target;
	const struct sums *sums;
	const uint8_t *sha256; /* of the list; machines with the same hash form a line */
	struct former *former; /* the old files, and what is known about them */
	enum update_in_place in_place;
	bool fixes_modes;  /* correct the modes of existing files and folders */
	bool skips_survey; /* the folder has no partial or unlisted file that could be of use */
	bool is_dry;       /* only plan, and write nothing */
	/* The list may not mark all private files, so the others are as private as their sources.
	 */
	bool lacks_modes;
	struct update_base base; /* zeros: `former` and `sums` */
	struct sums spared;      /* files and folders that are not searched; it is only borrowed */
	/* For each entry, the stamp of a file that the caller has verified, or zeros; may be NULL.
	 * The update takes such a file as right, so the caller has to compare its stamp afterwards.
	 */
	const struct stamp *verified;

	/* The plan and the result, which the caller may read. */
	struct item *items; /* those of `sums`, in its order, and then those of `opened` */
	size_t count, files;
	struct sums partial; /* the partial and staged files that earlier fetches have left */
	bool is_staging;     /* no name changes until all files are there */
	size_t modes_changed;
	uint64_t reused; /* bytes copied from this machine */
	uint64_t space;  /* bytes that the missing files need on the disk */

	/* Private. */
	struct fault *fault;   /* the session's */
	struct item **by_hash; /* the files, sorted by hash */
	/* Extra entries for folders that the list does not name, but whose mode may have to change,
	 * such as ".". */
	struct sums opened;
	struct sums stages; /* the stage folders that may exist */
	struct update_disk disks[UPDATE_DISKS];
	size_t disk_count;
	struct aliases *aliases;
	struct reuse reuse;
	/* In an update in place: it may wait for the space of old files to be freed. This is
	 * cleared when such a wait times out. */
	bool awaits_room;
	size_t arrived; /* files that this fetch has staged or placed */
	mode_t umask;
	sigset_t blocked; /* the caller's signal mask */
};

void update_init(struct update *u);
void update_fini(struct update *u);

/* Runs the whole update, in a folder that the caller has locked. Returns 0, or the exit status of
 * the session's error. A missing file is such an error. */
int update_run(struct update *u);

/* Tidies up, closes the folder, and lets signals through again. Call it once, however far
 * the steps have come. Only the result can be read afterwards, until update_fini(). */
void update_leave(struct update *u);

/* ---- The steps of update_run(), for a caller that has work to do between them ---- */

/* Makes the items, finds out what has to change, and sets is_staging. Returns false after an error.
 */
bool update_plan(struct update *u);

/* An alternative to update_plan(): returns whether the folder already matches the list. It stops at
 * the first difference. */
bool update_matches(struct update *u);

/* Searches the folder for files that the list wants under another name, and for partial files.
 * Moves those that it can use to their stages. is_thorough: do not limit the number of unlisted
 * folders that are searched. */
void update_survey(struct update *u, bool is_thorough);

/* Old files that the caller is going to delete anyway. */
struct update_spare {
	uint64_t (*bytes)(void *arg, dev_t device); /* that would come free on this disk */
	void (*remove)(void *arg);
	void *arg;
};

/* Compares the missing files with the free space, and may clear is_staging. spare may be NULL.
 * Returns whether the update may go on. */
bool update_plan_space(struct update *u, const struct update_spare *spare);

/* Tells the fetcher how much there is to download. update_gather() does so itself. */
void update_add_up_sizes(struct update *u);

/* Copies or downloads every missing file that is available, into its stage or to its final path.
 * Returns whether update_switch() may follow. A dry run only marks the files that need no
 * download. */
bool update_gather(struct update *u);

/* Gives all entries their names, and then calls finish(), which has to call update_confirm().
 * Blocks all signals. If this process is killed meanwhile, a child process does the rest. */
void update_switch(struct update *u, void (*finish)(void *arg), void *arg);

/* Syncs the disks and checks that each path has what the list says, if the update has changed
 * anything, or `always` is set. */
void update_confirm(struct update *u, bool always);

/* Lends the files to other fetches that wait for them, and puts them into the hash cache. */
void update_hand_over(struct update *u);

/* ---- Questions ---- */

bool update_wants_any(const struct update *u);
bool update_has_changes(const struct update *u);
size_t update_count_missing(const struct update *u);

/* Whether the session has no error, and no entry has been given up. */
bool update_is_going_well(const struct update *u);

/* Sets *f if entries have been given up, and returns its exit status. */
int update_missing_fault(const struct update *u, struct fault *f);

/* Whether there is work even if the folder matches the list: another fetch holds the lock, an
 * earlier fetch has left partial files or stages, or a disk had to be tested for whether it keeps
 * modes. */
bool update_has_traces(const struct update *u);

/* Whether the file is private only because its source is; see update.lacks_modes. */
bool update_has_private_source(const struct update *u, const struct item *it);

/* Returns the first of the files with this hash, or NULL. */
struct item *update_find_hash(const struct update *u, const uint8_t sha256[static 32]);

/* Whether the list has this name or one below it, or a name that is the same on a file system that
 * ignores case. */
bool update_is_listed(struct update *u, const char *name);

/* ---- For a caller that deletes old files ---- */

/* Moves the unchanged old files that the list wants under other names to their stages. */
void update_stage_renamed(struct update *u);

/* Removes the stages that are empty. */
void update_remove_stages(struct update *u);

/* Returns the index of the open folder's file system in `disks`, or UPDATE_DISKS. update_confirm()
 * syncs each file system that has been looked up. */
uint8_t update_find_disk(struct update *u, int folder);

#endif
