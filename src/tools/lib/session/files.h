/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * files: a list of the files that a command names, and their SHA-256 hashes.
 *
 * The paths are collected first. Then the threads of folder/hasher.h hash them, up to one thread
 * for each CPU. The results stay in the order of the list, and a folder's files are sorted by name.
 *
 * Unlike folder/folders.h, this module leaves no file out. It includes duplicates and files that
 * are being written, and works on any file system.
 */
#ifndef DHT_SESSION_FILES_H
#define DHT_SESSION_FILES_H

#include <fts.h>
#include <stddef.h>
#include <stdint.h>

#include "client/dht.h"
#include "cli/fault.h"

#define FILES_MAX (1 << 24)

struct file {
	char *path;
	int error; /* 0, or the errno that kept it from being read */
	/* The file was found by walking a folder, not named by the user. It must be a regular
	 * file. */
	bool walked;
	/* Only if `walked`: the path may be a symbolic link, which is followed. */
	bool is_link;
	uint64_t size;        /* the bytes that files_hash() has read */
	struct dht_hash hash; /* valid after files_hash(), when error is 0 */
};

struct files {
	struct file *items;
	size_t count, capacity;
};

/* Appends a copy of path; "-" is standard input. Returns 0, or the exit status of the error in
 * fault. */
int files_add(struct files *f, const char *path, struct fault *fault);

/* Returns 0 to continue the walk, FILES_SKIP to continue it without entering this folder, and
 * anything else to stop it. */
typedef int files_visitor(void *arg, FTSENT *e);
#define FILES_SKIP (-1)

/* Calls visit for dir and for each entry below it, as fts(3) returns them, sorted by name. Unless
 * `follows` is set, it follows no symbolic link except dir itself. Returns 0, or the errno of a
 * walk that has failed. */
int files_visit(const char *dir, bool follows, files_visitor *visit, void *arg);

/* Appends each regular file below dir, not following symbolic links. An entry that cannot be read
 * is appended with its error, and so is dir if it is not a folder. Returns 0, or the exit status of
 * the error in fault. */
int files_walk(struct files *f, const char *dir, struct fault *fault);

/* done is the bytes hashed so far, total the size of all regular files at the start. */
typedef void files_progress(void *arg, uint64_t done, uint64_t total);

/* Returns how many threads are worth starting to hash these files, from 1 to `cpus`. The number
 * grows with the count and the total size of the files. */
unsigned files_threads(const struct files *f, unsigned cpus);

/* Hashes all files. progress may be NULL, and is called from this thread. */
void files_hash(struct files *f, files_progress *progress, void *arg);

void files_free(struct files *f);

#endif
