/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * old_chunks: cuts old files into chunks for one delta request. The request lists the chunks by
 * their hashes, which are called names (coding/format.h).
 *
 * Only one file is open at a time. It may change or vanish after its scan, so each chunk is checked
 * when it is read again. Chunks beyond CODING_NAMES_MAX are left out.
 */
#ifndef DHT_SHARE_DOWNLOAD_OLD_CHUNKS_H
#define DHT_SHARE_DOWNLOAD_OLD_CHUNKS_H

#include "share/coding/choice.h"

/* An older version of a file. The request lists this file's chunks, and the provider leaves them
 * out of its response. */
struct old_file {
	/* Returns a regular file that is open for reading, which the download closes; or -1. It is
	 * called only if a delta is worth trying, and perhaps several times. */
	int (*open)(void *arg, const void *file);
	void *arg;
	const void *file;
	bool is_doubtful; /* it may have nothing to do with the new file */
};

/* Initialize it with zeros, and set the seed. */
struct old_chunks {
	uint64_t seed;
	uint32_t count;
	uint64_t bytes; /* of all chunks */
	struct old_chunk {
		uint64_t name, at;
		uint32_t len, file;
	} chunks[CODING_NAMES_MAX];

	/* Private. */
	struct old_part {
		struct old_file old;
		struct choice_range left; /* the range that is still to be scanned */
	} files[CODING_FILES_MAX];
	uint32_t file_count, scanned;
	const struct old_part *opened; /* the file of fd, or NULL */
	int fd;
	uint8_t buffer[256 << 10];
};

/* Returns 0 if the file cannot be opened. */
uint64_t old_file_size(const struct old_file *old);

/* Adds a file to scan. The range may reach beyond its end. */
void old_chunks_add(struct old_chunks *o, const struct old_file *old, struct choice_range range);

/* Scans one buffer. Returns false if nothing was left to scan. */
bool old_chunks_scan(struct old_chunks *o);

/* Reads some of the *count chunks from the index *first on, and advances those. Returns how many
 * bytes are at *data; 0 if the file has changed. */
size_t old_chunks_read(
	struct old_chunks *o, uint32_t *first, uint32_t *count, const uint8_t **data);

void old_chunks_fini(struct old_chunks *o);

#endif
