/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * kept_files: keeps a shared file open between the requests of one download, so that the download
 * survives if the file is replaced or deleted. A single request would have survived that too.
 *
 * A file is kept open for a client address when that client asks for a range that ends before the
 * file does. It stays open while it is being sent to that address, and for KEPT_MS afterwards. It
 * is no longer served once it has been written to, has another owner or mode, or has been moved out
 * of the shared folders. A deleted file is also closed if it is on a local disk with little free
 * space.
 *
 * If KEPT_FILES files are open, a new one replaces the idle file that would expire first. If none
 * is idle, the new file is not kept. All functions are thread-safe.
 */
#ifndef DHT_SHARE_SERVE_KEPT_FILES_H
#define DHT_SHARE_SERVE_KEPT_FILES_H

#include "http/http.h"

#define KEPT_FILES 256
#define KEPT_MS    10000

struct folders;
struct kept_file;
struct kept_files;

/* Borrows folders. Returns NULL if out of memory. */
struct kept_files *kept_files_new(struct folders *folders);

/* Accepts NULL. No file may be in use. */
void kept_files_free(struct kept_files *all);

/* Closes the files that have been idle for KEPT_MS. It closes an idle file earlier if the file has
 * been deleted and its local disk is nearly full. Call it about once a second. */
void kept_files_tidy(struct kept_files *all);

struct kept_key {
	const uint8_t *sha256;
	struct ip client;
	bool is_guest; /* a guest gets no file that was kept for another user of that machine */
};

/* Opens the file that is kept for this client, as folders_open() would. Call it when the file is no
 * longer found in the shared folders. */
int kept_files_open(struct kept_files *all, const struct kept_key *key, uint64_t *size);

/* One response. Zeros: its file is not kept. */
struct kept_use {
	struct kept_files *all;
	struct kept_file *file;
};

/* Call it when a response begins to send the shared file fd, which is borrowed. has_more: the
 * response's range ends before the file does. */
struct kept_use kept_begin(
	struct kept_files *all, const struct kept_key *key, int fd, bool has_more);
void kept_end(struct kept_use use);

/* Returns a stream like `inner`, whose close() also calls kept_end(). inner may be NULL. */
struct http_stream kept_wrap(struct kept_use use, const struct http_stream *inner);

#endif
