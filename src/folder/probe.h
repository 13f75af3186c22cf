/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * probe: makes file system calls in a thread that can be abandoned.
 *
 * A call on a mount whose server is gone may never return, and cannot be interrupted. So a probe
 * owns everything that its call reads and writes, including the descriptors. The caller fills in
 * the arguments, starts the call, and touches no field until the call has returned. The caller may
 * free the probe at any time.
 */
#ifndef DHT_FOLDER_PROBE_H
#define DHT_FOLDER_PROBE_H

#include <dirent.h>
#include <pthread.h>

#include "folder/beneath.h"
#include "folder/top.h"

#define PROBE_NAMES 64 /* the most names that one call reads from a folder */

struct probe;

typedef void probe_call(struct probe *p);

struct probe_name {
	char name[NAME_MAX + 1];
	struct stat st; /* for a folder only st_mode is set: stat() could hang on a mount point */
	int error;      /* why st is not known, or 0 */
};

struct probe {
	/* Arguments. */
	int base; /* the folder that path is relative to; see probe_set_base() */
	char path[PATH_MAX];
	char only[NAME_MAX + 1]; /* read only this name from the folder; "": all names */
	uint32_t events;         /* the mask for inotify; 0: do not watch the folder */
	struct top top;          /* the shared folder to open or check; the call updates it */

	/* Results. */
	int error;   /* an errno, or 0 */
	bool is_new; /* `top` now leads to a different folder than before */
	int fd;      /* that new folder, or -1; the caller takes it and sets -1 */
	struct stat st;
	enum beneath_kind kind;
	uint64_t place; /* stands in for the inode number; see beneath_place() */
	int watch;      /* the inotify watch descriptor, or a negative errno */
	struct probe_name names[PROBE_NAMES];
	size_t count;
	DIR *dir; /* NULL: there are no more names */

	/* Private. */
	int inotify_fd;
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	probe_call *call; /* NULL: no call is in progress */
	bool freed;
	bool is_left; /* it was freed during a call, so its thread has to clean up */
};

/* Starts the probe's thread. inotify_fd is duplicated, and may be -1. Returns NULL with errno on
 * failure. */
struct probe *probe_new(int inotify_fd);

/* Frees the probe without waiting for a call in progress. p may be NULL. */
void probe_free(struct probe *p);

/* Sets p->base to a duplicate of folder. Returns false with errno on failure. */
bool probe_set_base(struct probe *p, int folder);

/* Starts a call in the probe's thread. A call that cannot hang may be made directly instead. */
void probe_start(struct probe *p, probe_call *call);

/* Waits up to wait_ms for the call, and returns whether it has finished. */
bool probe_wait(struct probe *p, unsigned wait_ms);

/* ---- The calls, each with its arguments ─▶ results ---- */

probe_call probe_open_top;    /* top ─▶ is_new, top, fd, error */
probe_call probe_check_top;   /* like probe_open_top, but only if top has changed */
probe_call probe_stat;        /* base, path ─▶ st, error */
probe_call probe_open_folder; /* base, path, events ─▶ st, kind, place, watch, and as below */
probe_call probe_read_folder; /* p->only ─▶ names, count, dir, error */

#endif
