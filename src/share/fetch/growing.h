/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * growing: lets this machine's dht share pass a small file on while it arrives.
 *
 * A small file is received into memory (download/small_files.h). If that takes a while, its bytes
 * are also written to a partial file, which is made and offered as that of a large file is. When
 * the hash is right, the partial file is renamed, so the next machine can go on reading it.
 *
 * The last byte is offered only after the hash is verified. So a corrupt file from upstream never
 * reaches the next machine in full. If it did, that machine would blame this one for the
 * corruption.
 *
 * Only one file is passed on like this at a time. Errors are not reported. The partial file is
 * removed, and the caller writes the whole file in the usual way. A lasting error is reported then.
 */
#ifndef DHT_SHARE_FETCH_GROWING_H
#define DHT_SHARE_FETCH_GROWING_H

#include "share/fetch/agent_client.h"
#include "share/fetch/dest.h"

/* Initialize it with zeros. */
struct growing {
	struct dest dest; /* is_found: a file is growing */
	struct dest_access access;
	struct agent_client agent;
	size_t len, total;
	uint64_t again_ms; /* no file is offered before this time */
};

/* Begins a file of `total` bytes. staged: the temporary name that it is to get, as a path relative
 * to `folder`. is_public: as in struct agent_client. */
void growing_begin(struct growing *g, struct dest_folder *folder, const char *staged,
	const struct dest_access *access, size_t total, bool is_public);

/* The following functions do nothing if no file is growing. */

/* `data` has the file's first `len` bytes. Writes and offers those that are new since the last
 * call. */
void growing_extend(struct growing *g, const uint8_t *data, size_t len);

/* Completes the file with its verified contents, and gives it its owner, mode and staged name.
 * Returns whether that has worked. *stamp is then the file's stamp, if any later write is sure to
 * change that stamp; otherwise it is zeros. */
bool growing_finish(struct growing *g, const uint8_t *data, size_t len, struct stamp *stamp);

/* Removes the file. The machines that read it are disconnected, and ask again. */
void growing_cancel(struct growing *g);

#endif
