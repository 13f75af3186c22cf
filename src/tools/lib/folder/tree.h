/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * tree: a hash table of the folders and files below the shared ones, keyed by parent and name.
 *
 * A folder may have a million files, so an entry is small: it is one allocation with its name.
 */
#ifndef DHT_FOLDER_TREE_H
#define DHT_FOLDER_TREE_H

#include <stddef.h>
#include <stdint.h>

#include "base/hmap.h"
#include "base/keyed.h"
#include "base/link.h"
#include "folder/beneath.h"
#include "folder/folders.h"

enum entry_state : uint8_t {
	ENTRY_FOLDER,
	ENTRY_IDLE,    /* a file that cannot be read */
	ENTRY_OTHER,   /* a symbolic link, a device, a socket or a FIFO */
	ENTRY_WRITTEN, /* a file that is being written */
	ENTRY_FRESH,   /* a new file; it waits briefly in case a vouch or a write follows */
	ENTRY_WAITING, /* a file that is queued for hashing, or being hashed */
	ENTRY_KNOWN,   /* a file whose hash is known */
};

/* How long before it was found a file last changed. Newer files are hashed first, because somebody
 * is probably waiting for them. */
enum age : uint8_t {
	AGE_NEW, /* while this process was running */
	AGE_MINUTE,
	AGE_HOUR,
	AGE_DAY,
	AGE_OLD,
};

enum hashing : uint8_t {
	HASHING_NOT,
	HASHING_NOW,
	HASHING_CLOSED, /* a writer has closed the file since hashing began */
	HASHING_AGAIN,  /* the file has changed since hashing began */
};

struct entry {
	struct entry *chain;      /* the next entry in the hash bucket */
	struct entry *parent;     /* the folder that it is in; NULL: it is a shared folder */
	struct entry *next;       /* in a work queue, or among the files of one hash */
	struct entry *sibling;    /* the next entry in its folder */
	struct entry **listed_at; /* the child or sibling field that points to it */
	union {
		struct {
			uint64_t size;
			struct stamp stamp;
			uint32_t content;     /* an index for contents.h; 0: none */
			struct entry *before; /* the previous file with this hash */
			union {
				struct hmap_node by_inode; /* with ENTRY_KNOWN: in folders.inodes */
				struct link delay;         /* if is_delayed */
			};
		};
		struct {
			struct hmap_node by_watch; /* keyed by the watch descriptor */
			struct entry *child;       /* the first entry in the folder, or NULL */
			int fd;                    /* open for a shared folder; otherwise -1 */
			struct volume volume;      /* for the hash cache (beneath.h) */
			uint64_t place;            /* stands in for the inode number (beneath.h) */
		};
	};
	union {
		uint32_t again_s;   /* a file with errors: when to retry it */
		uint32_t cached_as; /* a shared folder: from hash_cache_folder() */
		uint32_t found_ms;  /* a fresh file: the low bits of the time when it was found */
	};
	uint16_t links; /* a file: names_count() when it was last seen */
	uint8_t errors; /* a file: how often reading it has failed since it last worked */
	enum age age;   /* a file: it decides how soon it is hashed */
	enum entry_state state;
	enum hashing hashing;       /* needs the lock */
	uint8_t round;              /* the number of the last full scan that has found it */
	enum beneath_kind kind;     /* of a folder */
	uint8_t mount;              /* a folder: hash_job.mount for its files */
	enum folders_reason reason; /* why it is left out */
	uint8_t error;              /* the errno behind reason, or 0 */
	uint8_t untold;             /* timer ticks until reason is reported to the user */
	bool held;                  /* a work queue or the hasher points to it: do not free it */
	/* A file: `delay` links it into a list of written, fresh or waiting files. */
	bool is_delayed;
	bool has_arrived; /* it, or a folder above it, was created or moved here while watched */
	bool gone;        /* removed from the tree; the queue that holds it frees it */
	bool hung;        /* it is on a mount that does not respond */
	bool restless;    /* a file: it was written while it was read */
	bool open;        /* a file: somebody has written to it, and not closed it */
	bool unsure;      /* a file: it may have changed without a new timestamp */
	char name[];      /* for a shared folder, the path that the user gave */
};

struct tree {
	struct entry **chains;
	size_t mask;
	size_t count;
	uint8_t key[KEYED_KEY_LEN];
};

/* Returns false when out of memory, or if getrandom() fails. */
bool tree_init(struct tree *t);

/* Frees all entries. */
void tree_fini(struct tree *t);

/* Returns the entry with this name in parent, or NULL. If parent is NULL, name is the path of a
 * shared folder. */
struct entry *tree_find(const struct tree *t, const struct entry *parent, const char *name);

/* Adds an entry that does not exist yet. All fields but parent, name and state start as zero, and a
 * folder's fd as -1. Returns NULL when out of memory. */
struct entry *tree_add(
	struct tree *t, struct entry *parent, const char *name, enum entry_state state);

/* Renames a folder, and moves it into parent. */
void tree_move(struct tree *t, struct entry *folder, struct entry *parent, const char *name);

/* Removes an entry from the table without freeing it. A folder must be empty. */
void tree_take(struct tree *t, struct entry *e);

/* Calls each() for every entry. The callback may remove the entry that it is given, and no
 * other. */
void tree_each(struct tree *t, void (*each)(void *arg, struct entry *e), void *arg);

/* Writes the entry's path relative to its shared folder, or "." for that folder itself. If the path
 * is longer than PATH_MAX, writes "" and returns false. */
bool tree_path(const struct entry *e, char path[static PATH_MAX]);

/* Writes the entry's path for messages, beginning with the folder as the user named it. Of a path
 * that is too long it writes only the last component. */
void tree_name(const struct entry *e, char path[static PATH_MAX]);

/* Returns the shared folder that the entry is in. */
const struct entry *tree_root(const struct entry *e);

#endif
