/* SPDX-License-Identifier: BSD-2-Clause */
/* item: an entry of a list, and how far an update (update.h) has come with it. Paths are relative
 * to the folder. */
#ifndef DHT_SHARE_UPDATE_ITEM_H
#define DHT_SHARE_UPDATE_ITEM_H

#include "list/sums.h"
#include "share/download/small_files.h"
#include "share/fetch/dest.h"
#include "share/fetch/copies.h"

/* How an entry differs from what the folder has. */
enum item_change {
	ITEM_SAME,
	ITEM_NEW,
	ITEM_KIND, /* a folder is in the way of a file or link, or the reverse */
	ITEM_REPLACED,
	ITEM_MODE,
};

enum item_state {
	ITEM_MISSING,
	ITEM_STAGED, /* a verified file under its staged name; in a dry run: it needs no download */
	ITEM_PLACED, /* it is at its final path; its mode may still be wrong */
};

struct item {
	const struct sums_entry *entry;
	struct item *twin; /* the next file with the same hash */
	unsigned ordinal;  /* the number of files with this hash before it */
	enum item_change change;
	enum item_state state;
	bool is_changed; /* this fetch has made the change */
	bool has_backup; /* the file that it replaces has a hard link in the stage */
	bool was_read;   /* the plan has hashed the existing file at its path */
	bool is_vouched; /* the caller has verified that file (update.verified) */
	bool may_come;   /* --wait may still bring it */
	uint8_t losses;  /* how often others have changed it during this fetch */

	/* Lengths of prefixes of the entry's path, each including its trailing slash. */
	uint16_t near_len;       /* the deepest folder that exists */
	uint16_t stage_len;      /* the folder that contains its stage */
	uint8_t disk;            /* the index of its file system in `disks` */
	enum sums_access hidden; /* who may look into its stage */
	bool is_in_private;      /* the list has it in a private folder */
	enum copies privacy;     /* with update.lacks_modes, in the first item with this hash */
	bool is_world_readable;  /* the file at its path was world-readable at the last check */
	mode_t old_mode;         /* of the existing file or folder at its path; 0: there is none */
	uint64_t old_size;       /* the disk space of that existing file */
	/* The path of a file in the folder that has the wanted contents under another name, or
	 * NULL. It is set only in the first item with this hash. */
	char *source;
	struct stamp seen; /* of the file, when it was last found to be right */
	/* Like `seen`, but only if any later write is sure to change the file's stamp. Otherwise
	 * zeros. */
	struct stamp stamp;

	enum small_files_result batched;
	const char *code; /* the error code if it could not be fetched, or NULL */
	char *why;
	int cause; /* the errno if a write has failed, or 0 */
};

/* Whether the item is a file that still has to be downloaded or copied. */
bool item_is_wanted(const struct item *it);

/* Whether it has been given up, so that the folder lacks it. */
bool item_has_failed(const struct item *it);

/* Items with the same hash form a group. If `it` is the first of its group, returns the group's
 * first item that is still wanted. Otherwise, or if none is wanted, returns NULL. */
struct item *item_first_wanted(struct item *it);

struct dht_hash item_hash(const struct item *it);

void item_give_up(struct item *it, const struct fault *f);

/* These write paths in the item's stage: of the staged file, of its partial download, and of the
 * backup of what it replaces. index: the item's index in its list. */
void item_staged_path(const struct item *it, char out[static DEST_PATH_MAX]);
void item_partial_path(const struct item *it, char out[static DEST_PATH_MAX]);
void item_backup_path(const struct item *it, size_t index, char out[static DEST_PATH_MAX]);

/* Returns the path that a staged or placed file has now. It may use the buffer. */
const char *item_path(const struct item *it, char buffer[static DEST_PATH_MAX]);

#endif
