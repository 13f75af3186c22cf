/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * target: the folder that `dht fetch --list` writes into.
 *
 * Nothing below it is read or written through a symbolic link (folder/beneath.h). A file is written
 * as HASH.new.part in its final folder, and renamed once it is verified. So an existing file or
 * link is replaced, and never written to. A file keeps the owner and mode of the one that it
 * replaces. Nothing is synced before target_sync().
 *
 * Functions return 0 or an errno, unless they say otherwise. ELOOP: the path has a symbolic link.
 */
#ifndef DHT_SHARE_FETCH_TARGET_H
#define DHT_SHARE_FETCH_TARGET_H

#include <limits.h>

#include "tools/dht/sums.h"

struct target {
	const char *path;
	int top;
	int inner; /* cached descriptor of the last subfolder used; -1: none */
	char inner_name[PATH_MAX];
	/* Progress callback while an existing file is read. May be NULL. */
	void (*reading)(void *arg, const char *name, uint64_t done, uint64_t total);
	void *arg;
};

/* Opens the folder, and creates it if needed. Borrows path. Call target_close() either way. */
int target_open(struct target *t, const char *path);
void target_close(struct target *t);

/* Locks the folder against other fetches of a list, until target_close(). Returns false if it is
 * locked already and `waits` is false. */
bool target_lock(const struct target *t, bool waits);

/* Whether the file exists with the right hash. If so, its executable bit is set as in the list. */
bool target_has(struct target *t, const struct sums_entry *e);

/* Makes a file of these bytes, which the caller has checked. */
int target_write(struct target *t, const struct sums_entry *e, const void *data, size_t len);

/* Creates the file of entry e as a copy of the file of entry `from`. Returns ESTALE if the source
 * no longer has the right hash. */
int target_copy(struct target *t, const struct sums_entry *e, const struct sums_entry *from);

/* For a file that the caller writes itself: target_stage() returns a temporary path, and
 * target_commit() renames the file from there to its final name. */
int target_stage(struct target *t, const struct sums_entry *e, char path[static PATH_MAX]);
int target_commit(struct target *t, const struct sums_entry *e);

/* Creates an empty folder, or a symbolic link. */
int target_make(struct target *t, const struct sums_entry *e);

/* Flushes the folder's file system to the disk. */
int target_sync(const struct target *t);

#endif
