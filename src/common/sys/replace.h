/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * replace: replaces a file atomically, by writing a temporary file and renaming it.
 *
 * The caller sets the first four fields, calls replace_open(), writes, and always ends with
 * replace_finish(). The first error is kept in the struct, and makes the later steps do nothing, so
 * only the result of replace_finish() has to be checked. Readers see the old file or the new one,
 * never a part of it.
 *
 * A caller that creates the temporary file itself sets fd in place of calling replace_open().
 */
#ifndef DHT_SYS_REPLACE_H
#define DHT_SYS_REPLACE_H

#include <stdio.h>
#include <sys/stat.h>

struct replace {
	int folder;       /* name and temp are relative to this descriptor; may be AT_FDCWD */
	const char *name; /* the file to replace, which need not exist; borrowed */
	const char *temp; /* the temporary file, on the same file system; borrowed */
	bool sync;        /* fsync() the contents before the rename */

	int fd;     /* the temporary file; -1: it could not be created */
	FILE *file; /* a stream over fd, or NULL */
	int error;  /* the errno of the first step that has failed, or 0 */
};

/* Creates the temporary file with this mode, less the umask. A file or link that is left under that
 * name is removed first, so two processes must not use one name at the same time. */
void replace_open(struct replace *r, mode_t mode);

/* Appends bytes with a single write(), so that no buffer keeps a copy of a secret. A short write
 * counts as ENOSPC. */
void replace_write(struct replace *r, const void *bytes, size_t len);

/* Returns a stream to use in place of replace_write(), or NULL after an error. replace_finish()
 * checks it for errors, and closes it. */
FILE *replace_stream(struct replace *r);

/* Closes the temporary file, and renames it to r->name. After any error it is removed instead, and
 * the old file is unchanged. Returns 0, or the first errno. */
int replace_finish(struct replace *r);

/* Gives the open file fd the owner, mode and ACL of the file at `path`. `like` is the result of
 * stat() for that path. Returns 0 or an errno. */
int replace_copy_access(int fd, const char *path, const struct stat *like);

/* Syncs the folder that path is in, so that a rename survives a power cut. Errors are ignored,
 * because not every file system can sync a folder. */
void replace_sync_folder(const char *path);

/* Makes the folder for such files, as mkdir -p does. Returns 0 or an errno. */
int replace_make_folders(const char *path, mode_t mode);

/* Counts the folders at the end of the path that do not exist. A command that makes them, and then
 * fails, gives that count to replace_unmake_folders(), which removes those that are empty. */
size_t replace_count_missing(const char *path);
void replace_unmake_folders(const char *path, size_t count);

#endif
