/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * contents: a table of the distinct SHA-256 hashes of the shared files, and for each hash the files
 * that have it.
 *
 * An entry's index stays valid until the entry is removed; index 0 means none. A pointer to an
 * entry is valid only until the next contents_add().
 */
#ifndef DHT_FOLDER_CONTENTS_H
#define DHT_FOLDER_CONTENTS_H

#include <stdint.h>

#include "base/keyed.h"

#define CONTENTS_HASH_LEN 32

struct entry;

struct content {
	uint8_t sha256[CONTENTS_HASH_LEN];
	struct entry *files; /* linked by next; NULL: no file has it now */
	uint32_t version;    /* while it stays, no file has left `files` */
	uint32_t chain;      /* the next index in the hash bucket, or in the free list */
	/* The fields below belong to announcer.c. */
	uint32_t next;     /* the next index in the announcer's queue */
	bool queued : 1;   /* is in the queue */
	bool kept : 1;     /* is in libdht's set */
	bool sent : 1;     /* was in the set, and is not known to be withdrawn */
	bool there : 1;    /* the directory has confirmed the announcement */
	bool withheld : 1; /* has files, but contents_is_offered() is false */
};

struct contents {
	struct content *items;
	uint32_t *chains;
	uint32_t mask;
	uint32_t end;      /* all indexes in use are below this */
	uint32_t capacity; /* the allocated length of `items` */
	uint32_t free;     /* the head of the free list */
	uint32_t count;
	uint32_t version; /* the newest of any entry */
	uint8_t key[KEYED_KEY_LEN];
};

/* Returns false when out of memory, or if getrandom() fails. */
bool contents_init(struct contents *c);
void contents_fini(struct contents *c);

uint32_t contents_find(const struct contents *c, const uint8_t sha256[static CONTENTS_HASH_LEN]);

/* Returns the index of the hash, and adds the hash if it is new. Returns 0 when out of memory. */
uint32_t contents_add(struct contents *c, const uint8_t sha256[static CONTENTS_HASH_LEN]);

void contents_remove(struct contents *c, uint32_t i);

/* These add a file to the list of a hash, and remove it. Both take constant time, because a folder
 * may have 200,000 empty files with the same hash. */
void contents_link(struct contents *c, uint32_t i, struct entry *file);
void contents_unlink(struct contents *c, struct entry *file);

/* Whether the hash should be announced. That needs at least one file with this hash that is neither
 * on a hung mount, nor in the staging folder of an update (hidden.h). A staged file is not
 * announced, but it is still served to the next machines in a line. */
bool contents_is_offered(const struct content *c);

/* A shortcut for contents_is_offered() that checks only the first file. True means that the hash is
 * offered; false means that it may or may not be. It takes constant time, even if an update has
 * staged thousands of equal files. */
bool contents_is_first_offered(const struct content *c);

#endif
