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
 *                                             was refused, what is on probation, and whether there
 *                                             are a command and links of --link
 *     releases/.dht-lock                      the lock, with the follower's name (presence.h)
 *     releases/.dht-trash/                    on NFS: removed folders with open files (trash.h)
 *     releases/.private/HASH                  a copy of a small private file, for dht share
 *     releases/.command-due                   --run has not succeeded since the last switch; it
 *                                             is empty, or says why that is not tried again
 *     releases/.removed                       after --remove: another channel may take the folder
 *
 * The files that end in .list, .next and .old are called marks. dht deletes only a folder that has
 * a mark, unless --delete is given, and never the current one. `current` changes by one rename, to
 * a whole release, and only after its record is on the disk. A rollback allocates no new disk
 * block, and renames no folder. It creates an alias, which is a symbolic link to the old folder, so
 * that the target of `current` still shows the new release number. An alias is deleted together
 * with its folder. Programs may have resolved `current` to an alias, so the last 100 aliases stay.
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
#define STORE_DUE      ".command-due"

/* The first three have marks, of which each lets dht delete more than the one before. */
enum store_state {
	STORE_WHOLE,
	STORE_LEAVING,
	STORE_ARRIVING,
	STORE_ALIAS,
	/* A folder without a mark, other than the current one. It remains of a deleted release, and
	 * holds only files that other programs have written. */
	STORE_LEFT_OVER,
};

/* The name of a release's folder, or of its mark. Zeros: none. */
struct store_name {
	char text[32];
	uint32_t sequence;
	uint64_t list; /* from keep_list_id() */
};

struct store {
	char path[PATH_MAX]; /* absolute */
	int top, releases, lock;
	struct channel channel;
	struct channel former; /* the channel that had the folder before a takeover; or zeros */
	struct channel_state saved;
	struct keep_worked worked;
	struct probation probation;
	struct refusals refusals;
	struct addr name;   /* the address that the follower last announced; or zeros */
	bool is_new;        /* store_open() has made `releases` */
	bool is_unsaved;    /* `probation` could not be written to the disk */
	bool takes_over;    /* --managed: may take the folder over from another channel */
	bool has_command;   /* the last follower without --once had a command */
	bool has_links;     /* the last follower has --link */
	bool deletes_whole; /* --delete: also delete unlisted files in old releases */
	/* This follower has --once and no command, but the long-running follower has one. So the
	 * command stays due until that follower runs again. */
	bool leaves_command;
};

struct store_use {
	bool has_command; /* it has --run, so no other user may control the path (cli/own_path.h) */
	bool is_once;     /* it has --once, so store_is_followed() does not report it */
	/* For --managed. The follower waits for the lock, takes over a folder that follows another
	 * channel, and replaces `current` if that is a folder without files. */
	bool takes_over;
	bool has_links;
	bool deletes_whole; /* --delete: also delete unlisted files in old releases */
};

/* Makes the folder if it is missing, locks it, and reads its record. Returns 0, or the exit status
 * of the error in f. Call store_close() in any case. */
int store_open(struct store *s, const char *path, const struct channel *c, struct store_use use,
	struct fault *f);
void store_close(struct store *s);

/* Removes what store_open() has made in the folder, unless a record has arrived since. */
void store_discard(struct store *s);

/* Lets another channel take the folder over, if it is this channel's. The records stay on the disk.
 * So if this channel is followed here again, a replayed old record cannot downgrade the machine.
 * Returns 0 or an errno: EEXIST if that was done before, and ENOENT if the folder is not this
 * channel's. */
int store_give_up(const char *path, const struct channel *c);

/* Whether a running follower keeps the folder at this channel, which is NAME@KEY or only NAME. If
 * so, *has_release says whether `current` is there. Any user who can read the folder may ask. */
bool store_is_followed(const char *path, const char *channel, bool *has_release);

/* Whether this is a follower's folder: a follower has run in it, and `current` is either missing or
 * a link to a release. */
bool store_exists(const char *path);

/* Whether somebody has deleted, renamed or mounted over the folder. */
bool store_has_moved(const struct store *s);

struct store_name store_name_for(uint32_t sequence, uint64_t list);
struct store_name store_name_of(const struct record *r);

/* Whether the path, as text, leads into the folder of a release. */
bool store_is_in_release(const char *path);

/* Returns the name of a release's mark. state: STORE_WHOLE, STORE_ARRIVING or STORE_LEAVING. */
struct store_name store_mark(const struct store_name *name, enum store_state state);

/* Lists the releases in this state, highest number first, and returns their count. The caller frees
 * *out. */
size_t store_list(const struct store *s, enum store_state state, struct store_name **out);
size_t store_count(const struct store *s, enum store_state state);

/* Returns the folder of a whole release with the list of this one, or zeros. */
struct store_name store_find(const struct store *s, const struct store_name *name);

/* Returns the release that `current` points to, or zeros. *folder gets the release's folder, which
 * differs if `current` points to an alias. Removes the link if somebody has deleted that folder. */
struct store_name store_current(const struct store *s, struct store_name *folder);

/* Writes the hash of a whole release's list as dht prints it; or "" if that cannot be read. */
void store_hash_list(const struct store *s, const struct store_name *folder,
	char out[static 2 * DHT_HASH_MAX + 1]);

/* Whether the folder has a list, with the hash that its name says. */
bool store_has_list(const struct store *s, const struct store_name *folder);

/* A copy or a restore of the store can leave several marks for a folder. This keeps the one that
 * deletes least, and makes any mark of the current release its list. An alias keeps no mark. */
void store_settle_marks(const struct store *s);

/* These return 0, or the exit status of the error in f. folder: from store_find(). */
int store_save(struct store *s, const struct channel_state *n, struct fault *f);
int store_note(struct store *s, struct probation p, struct fault *f);
int store_switch(struct store *s, const struct store_name *name, const struct store_name *folder,
	struct fault *f);

/* If they cannot be written now, they are with the next change of the state. */
void store_note_refusals(struct store *s, struct refusals r);

/* Reads the follower's saved name (store.name) from a folder, without opening the store. Returns
 * zeros if it cannot be read. */
struct addr store_noted_name(const char *path);

/* Saves s->name. An error is ignored: if the name changes later, its old announcement is then not
 * ended early, but expires by itself. */
void store_save_name(const struct store *s);

bool store_is_command_due(const struct store *s);

/* Notes that the current release has worked. */
void store_command_done(struct store *s);

#endif
