/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * list_file: gets a list (list/sums.h) by its hash or by its path, and reads it.
 *
 * A downloaded list is kept in the staging folder (folder/hidden.h) of the folder that the list is
 * for, so that dht share can pass it on. Functions that return an int return 0, or the exit status
 * of the session's error.
 */
#ifndef DHT_SHARE_FETCH_LIST_FILE_H
#define DHT_SHARE_FETCH_LIST_FILE_H

#include "list/sums.h"
#include "share/fetch/fetcher.h"

struct list_file {
	struct sums sums;
	uint8_t sha256[32];
	bool is_public; /* it was downloaded from a machine that has a public copy */
	int fd; /* the file with that hash; -1: there is none, or the list was given by its path */
	/* The folder that holds the downloaded list, or NULL. */
	struct dest_folder *folder;
	char path[sizeof(HIDDEN_STAGE) + PART_NAME_MAX]; /* of the download, in that folder */
	struct old_file old; /* the previous list, for a delta; the caller may set it */
};

/* sha256: the list's hash, or NULL for list_file_read(). */
void list_file_init(struct list_file *l, const uint8_t *sha256);
void list_file_fini(struct list_file *l);

/* Reads the list at this path, or standard input for "-". Its hash is that of list_file_hash(). */
int list_file_read(struct list_file *l, struct console *c, const char *path);

/* Whether the open folder already has this list, as SUMS_NAME or SUMS_OTHER_NAME. If so, l->fd is
 * that file. */
bool list_file_is_in(struct list_file *l, struct fetcher *f, int folder);

/* Reads the list with the hash, and first downloads it unless the folder has it. For a download
 * the caller locks the folder, and calls list_file_discard() before closing it. If folder is NULL,
 * a temporary one is used. url: the fallback if no machine has the list, or NULL. */
int list_file_get(struct list_file *l, struct fetcher *f, struct dest_folder *folder,
	const struct origin_url *url);

/* Closes the list's file, and removes it if it was downloaded. l->sums stays valid. */
void list_file_discard(struct list_file *l);

/* Leaves the download in its folder, so that dht share goes on passing it on. The caller removes
 * it. */
static inline void list_file_keep(struct list_file *l)
{
	l->folder = NULL;
}

/* Opens the file `name` in the folder, and hashes it. Returns its descriptor, or -1 if it cannot be
 * read or is too large for a list. */
int list_file_open(struct fetcher *f, int folder, const char *name, uint8_t sha256[static 32]);

/* Hashes a list as sums_write() writes it. Returns false when out of memory. */
bool list_file_hash(const struct sums *sums, uint8_t sha256[static 32]);

#endif
