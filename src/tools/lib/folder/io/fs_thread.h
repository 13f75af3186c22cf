/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fs_thread: makes file system calls in a thread that can be abandoned.
 *
 * A call on a mount whose server is gone may never return, and cannot be interrupted. So the
 * thread owns everything that its call reads and writes, including the descriptors. The caller
 * fills in the arguments, starts the call, and touches no field until the call has returned. The
 * caller may free the struct at any time.
 */
#ifndef DHT_FOLDER_IO_FS_THREAD_H
#define DHT_FOLDER_IO_FS_THREAD_H

#include <dirent.h>
#include <pthread.h>

#include "folder/beneath.h"
#include "folder/root_path.h"

#define FS_THREAD_NAMES 64 /* the most names that one call reads from a folder */

struct fs_thread;

typedef void fs_thread_call(struct fs_thread *t);

struct fs_thread_name {
	char name[NAME_MAX + 1];
	struct stat st; /* for a folder only st_mode is set: stat() could hang on a mount point */
	int error;      /* why st is not known, or 0 */
	unsigned climb; /* from fs_thread_link_climb() */
};

struct fs_thread {
	/* Arguments. */
	int base; /* the folder that path is relative to; see fs_thread_set_base() */
	char path[PATH_MAX];
	char only[NAME_MAX + 1]; /* read only this name from the folder; "": all names */
	uint32_t events;         /* the mask for inotify; 0: do not watch the folder */
	struct root_path where;  /* the shared folder to open or check; the call updates it */

	/* Results. */
	int error;   /* an errno, or 0 */
	bool is_new; /* `where` now leads to a different folder than before */
	int fd;      /* that new folder, or -1; the caller takes it and sets -1 */
	struct stat st;
	unsigned climb; /* from fs_thread_link_climb() */
	enum beneath_kind kind;
	dev_t device; /* only for BENEATH_REMOTE; otherwise 0 */
	/* A hash of the folder's path if the file system has no stable inode numbers, or 0. */
	uint64_t place;
	struct volume volume; /* the file system's own ID */
	int watch;            /* the inotify watch descriptor, or a negative errno */
	struct fs_thread_name names[FS_THREAD_NAMES];
	size_t count;
	DIR *dir; /* NULL: there are no more names */

	/* Private. */
	int inotify_fd;
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	fs_thread_call *call; /* NULL: no call is in progress */
	bool freed;
	bool is_left; /* it was freed during a call, so its thread has to clean up */
};

/* Starts the thread. inotify_fd is duplicated, and may be -1. Returns NULL with errno on failure.
 */
struct fs_thread *fs_thread_new(int inotify_fd);

/* Frees t without waiting for a call in progress. t may be NULL. */
void fs_thread_free(struct fs_thread *t);

/* Sets t->base to a duplicate of folder. Returns false with errno on failure. */
bool fs_thread_set_base(struct fs_thread *t, int folder);

/* Starts a call in the thread. A call that cannot hang may be made directly instead. */
void fs_thread_start(struct fs_thread *t, fs_thread_call *call);

/* Waits up to wait_ms for the call, and returns whether it has finished. */
bool fs_thread_wait(struct fs_thread *t, unsigned wait_ms);

/* If st is that of a symbolic link at this path, returns path_climb() of its target. Otherwise, and
 * after an error, returns UINT_MAX. It runs in the caller's thread. */
unsigned fs_thread_link_climb(int folder, const char *path, const struct stat *st);

/* ---- The calls, each with its arguments ─▶ results ---- */

fs_thread_call fs_thread_open_root; /* where ─▶ is_new, where, fd, error */
/* Calls fs_thread_open_root() if `where` no longer leads to base, or base is stale. Otherwise it
 * clears is_new. It closes base in both cases. */
fs_thread_call fs_thread_check_root;
fs_thread_call fs_thread_stat; /* base, path ─▶ st, climb, error */
/* base, path, events ─▶ kind, device, place, watch, and the results of fs_thread_read_folder() */
fs_thread_call fs_thread_open_folder;
fs_thread_call fs_thread_read_folder; /* t->only ─▶ names, count, dir, error */

#endif
