/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * ingest: follows a download that containerd is writing into its content store.
 *
 *     STORE/ingest/ANY/ref     ends with sha256:HASH
 *     STORE/ingest/ANY/total   the blob's size
 *     STORE/ingest/ANY/data    grows in steps of 1 MiB; at the end it is renamed to
 *     STORE/blobs/sha256/HASH
 *
 * containerd does not guarantee this layout, so the caller must work without it if it is not found.
 * The files of an aborted download stay in the store. The abort is detected at once if inotify
 * reports that containerd has closed `data`, and otherwise when `data` has not grown for
 * INGEST_STALL_MS.
 *
 * Since version 2.1, containerd opens all files of a pull at once, and queues their downloads. So a
 * file that has not begun to grow does not count as stalled while other files in the store grow.
 */
#ifndef DHT_SHARE_CONTAINERD_INGEST_H
#define DHT_SHARE_CONTAINERD_INGEST_H

#include <stddef.h>
#include <stdint.h>

#define INGEST_STORES    4
#define INGEST_PATH_MAX  1024
#define INGEST_STALL_MS  8000
#define INGEST_COMMIT_MS 60000 /* for containerd to sync a complete file */

/* The paths that may be content stores. */
struct ingest_stores {
	char paths[INGEST_STORES][INGEST_PATH_MAX];
	size_t count;
};

/* Derives the paths of possible content stores from the shared folders. It goes by a folder's name:
 * that of a store itself, "blobs" or "sha256". Does no I/O. */
void ingest_find_stores(struct ingest_stores *out, const char *const *folders, size_t count);

/* Whether `stores` has at least one path, but none of them has a readable folder "blobs". */
bool ingest_lacks_store(const struct ingest_stores *stores);

enum ingest_state {
	INGEST_HIDDEN,  /* there is no store whose downloads can be read */
	INGEST_AWAITED, /* the download has not begun */
	INGEST_RUNNING,
	INGEST_DONE,    /* the blob is in the store */
	INGEST_STOPPED, /* it was aborted, has stalled or never began; or the blob has gone again */
};

struct ingest {
	enum ingest_state state;
	int fd; /* the file `data`; -1: it has not been found */
	uint64_t size, total;
	uint64_t grown_ms;
	bool is_queued; /* it has not grown since it was found */

	/* Private. */
	const struct ingest_stores *stores;
	char digest[sizeof("sha256:") + 64];
	int events;          /* inotify; or -1 */
	uint64_t excused_ms; /* when to look at the other downloads again */
	bool is_closed;
};

/* Borrows stores, and takes the first look. */
void ingest_init(
	struct ingest *i, const struct ingest_stores *stores, const uint8_t sha256[static 32]);

/* Waits for a change, for up to 100 ms, and updates the public fields. */
void ingest_advance(struct ingest *i);

void ingest_fini(struct ingest *i);

/* Whether containerd has opened this blob's download but written nothing yet, and is busy with
 * other downloads. */
bool ingest_is_queued(const struct ingest_stores *stores, const uint8_t sha256[static 32]);

#endif
