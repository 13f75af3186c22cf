/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * store: a follower's folder.
 *
 *     current -> releases/7-9f86d081884c      relative, so that a container can mount the folder
 *     releases/7-9f86d081884c/                SEQUENCE-LIST: exactly the published files
 *     releases/.7-9f86d081884c.list           its list: the release is whole
 *     releases/.8-5e2b77c0a1d3.next           this one is arriving
 *     releases/.5-2c26b46b68ff.old            this one is being deleted
 *     releases/.channel                       the channel, and its newest record (message.h)
 *     releases/.command-due                   --run has not succeeded since the last switch
 *
 * Only a folder with such a mark is dht's. `current` changes by one rename, to a whole release, and
 * only after its record is on the disk. All work is below the descriptor of `releases`, which
 * belongs to the follower's user, even if another owns the folder above.
 */
#ifndef DHT_SHARE_FOLLOW_STORE_H
#define DHT_SHARE_FOLLOW_STORE_H

#include <limits.h>
#include <sys/types.h>

#include "share/follow/record.h"

#define STORE_RELEASES "releases"
#define STORE_WHOLE    "list"
#define STORE_ARRIVING "next"
#define STORE_LEAVING  "old"

/* The name of a release's folder, or of its mark. */
struct store_name {
	char text[32];
};

struct store {
	char path[PATH_MAX]; /* absolute */
	int top, releases, lock;
	struct channel channel;
	struct record saved;
};

/* Makes the folder if it is missing, locks it, and reads its record. Returns 0, or the exit status
 * of the error in f. Call store_close() in any case. */
int store_open(struct store *s, const char *path, const struct channel *c, struct fault *f);
void store_close(struct store *s);

/* Whether somebody has deleted, renamed or mounted over the folder. */
bool store_has_moved(const struct store *s);

struct store_name store_name_of(const struct record *r);
struct store_name store_mark(const struct store_name *name, const char *kind);

/* Parses the first len bytes as a release's name. Returns its sequence, or 0. */
uint32_t store_parse_name(const char *text, size_t len, struct store_name *out);

/* Returns the sequence and the name of the current release; 0 and "" if there is none. Removes the
 * link if somebody has deleted that release. */
uint32_t store_current(const struct store *s, struct store_name *out);

bool store_is_whole(const struct store *s, const struct store_name *name);

/* These return 0, or the exit status of the error in f. */
int store_save(struct store *s, const struct record *r, struct fault *f);
int store_switch(struct store *s, const struct record *r, struct fault *f);

bool store_is_command_due(const struct store *s);
void store_command_done(const struct store *s);

#endif
