/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * store: a follower's folder.
 *
 *     current -> releases/7-9f86d081884c      relative, so that a container can mount the folder
 *     releases/7-9f86d081884c/                SEQUENCE-LIST: exactly the published files
 *     releases/.7-9f86d081884c.list           its list: the release is whole
 *     releases/.8-5e2b77c0a1d3.next           this one is arriving
 *     releases/.5-2c26b46b68ff.old            this one is marked for deletion, and is not offered
 *     releases/9-9f86d081884c -> 7-9f86d0…    an alias: release 9 has the list of a kept folder
 *     releases/.channel                       its records (message.h), what has worked, what
 *                                             is on probation, and whether there are a command
 *                                             and links of --link
 *     releases/.dht-lock                      the lock, with the follower's name (presence.h)
 *     releases/.dht-trash/                    on NFS: removed folders with open files (trash.h)
 *     releases/.private/HASH                  a copy of a small private file, for dht share
 *     releases/.command-due                   --run has not succeeded since the last switch; it
 *                                             is empty, or says why that is not tried again
 *     releases/.removed                       after --remove: another channel may take the folder
 *
 * Only a folder with such a mark is dht's, unless --delete is given. `current` changes by one
 * rename, to a whole release, and only after its record is on the disk. A rollback writes no new
 * block, and moves no folder: it makes an alias, so that the link still has the release's number.
 * An alias goes with its folder. Programs may have resolved `current` to an alias, so the last 100
 * aliases stay.
 *
 * All work is below the descriptor of `releases`. Only the follower's user can write there, even if
 * another owns the folder above.
 */
#ifndef DHT_SHARE_FOLLOW_STORE_H
#define DHT_SHARE_FOLLOW_STORE_H

#include <limits.h>
#include <sys/types.h>

#include "share/steps/course.h"

#define STORE_RELEASES "releases"

enum store_state {
	STORE_WHOLE,
	STORE_ARRIVING,
	STORE_LEAVING,
	STORE_ALIAS,
	STORE_LEFT_OVER, /* a folder without a mark: it has only what others have written */
};

/* The name of a release's folder, or of its mark. Zeros: none. */
struct store_name {
	char text[32];
	uint32_t sequence;
	uint64_t list; /* as keep.h has it */
};

struct store {
	char path[PATH_MAX]; /* absolute */
	int top, releases, lock;
	struct channel channel;
	struct channel former; /* that the folder was taken over from; or zeros */
	struct channel_state saved;
	struct keep_worked worked;
	struct probation probation;
	struct addr name;    /* under which the follower was last announced; or zeros */
	bool is_new;         /* store_open() has made `releases` */
	bool is_unsaved;     /* that note could not be written */
	bool takes_over;     /* as in struct store_use */
	bool has_command;    /* the last follower that was meant to stay has one */
	bool has_links;      /* the last follower has --link */
	bool deletes_whole;  /* as in struct store_use */
	bool leaves_command; /* this one has --once and none, so the command stays due for that */
};

struct store_use {
	bool has_command; /* so no other user may control the path (cli/own_path.h) */
	bool is_once;     /* it does not stay, so nobody is to wait for it */
	/* It waits for the lock, starts anew in another channel's folder, and replaces a `current`
	 * that is a folder without files. */
	bool takes_over;
	bool has_links;
	bool deletes_whole; /* --delete: old releases go with all that is in them */
};

/* Makes the folder if it is missing, locks it, and reads its record. Returns 0, or the exit status
 * of the error in f. Call store_close() in any case. */
int store_open(struct store *s, const char *path, const struct channel *c, struct store_use use,
	struct fault *f);
void store_close(struct store *s);

/* Removes what store_open() has made in the folder, unless a record has arrived since. */
void store_discard(struct store *s);

/* Lets another channel take the folder over, if it is this channel's. The records stay, so that
 * this channel cannot be led to an old release if it is followed again. Returns 0 or an errno:
 * EEXIST if that was done before, and ENOENT if the folder is not this channel's. */
int store_give_up(const char *path, const struct channel *c);

/* Whether a running follower keeps the folder at this channel, which is NAME@KEY or only NAME. If
 * so, *has_release says whether `current` is there. Any user who can read the folder may ask. */
bool store_is_followed(const char *path, const char *channel, bool *has_release);

/* Whether a follower has ever run in this folder, so that `current` there is only ever a release.
 */
bool store_exists(const char *path);

/* Whether somebody has deleted, renamed or mounted over the folder. */
bool store_has_moved(const struct store *s);

struct store_name store_name_for(uint32_t sequence, uint64_t list);
struct store_name store_name_of(const struct record *r);

/* Whether the path, as text, leads into the folder of a release. */
bool store_is_in_release(const char *path);

/* state: one of the first three. */
struct store_name store_mark(const struct store_name *name, enum store_state state);

/* Finds the releases in this state, by falling numbers. The caller frees *out. */
size_t store_list(const struct store *s, enum store_state state, struct store_name **out);
size_t store_count(const struct store *s, enum store_state state);

/* Returns the folder of a whole release with the list of this one, or zeros. */
struct store_name store_find(const struct store *s, const struct store_name *name);

/* Returns the name that `current` has, or zeros. *folder is the same, or what that is an alias of.
 * Removes the link if somebody has deleted the release. */
struct store_name store_current(const struct store *s, struct store_name *folder);

/* Writes the hash of a whole release's list as dht prints it; or "" if that cannot be read. */
void store_hash_list(const struct store *s, const struct store_name *folder,
	char out[static 2 * DHT_HASH_MAX + 1]);

/* These return 0, or the exit status of the error in f. folder: from store_find(). */
int store_save(struct store *s, const struct channel_state *n, struct fault *f);
int store_note(struct store *s, struct probation p, struct fault *f);
int store_switch(struct store *s, const struct store_name *name, const struct store_name *folder,
	struct fault *f);

/* Returns the follower's name for a folder that is not open; zeros if it cannot be read. */
struct addr store_noted_name(const char *path);

/* If this fails, a former name only lasts until it expires. */
void store_save_name(const struct store *s);

bool store_is_command_due(const struct store *s);

/* Notes that this command is not to be run again before the next switch, and why. An error is
 * ignored: a restart of the follower then costs one more try. */
void store_bar_command(const struct store *s, const char *command, const char *reason);

/* Whether there is such a note for this very command. If so, sets f to its reason. */
bool store_is_command_barred(const struct store *s, const char *command, struct fault *f);

/* Notes that the current release has worked. */
void store_command_done(struct store *s);

#endif
