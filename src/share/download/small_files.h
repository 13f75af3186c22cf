/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * small_files: downloads many small files in parallel, into memory.
 *
 * It has up to SMALL_SLOTS requests at once, over kept-alive connections. A provider that supports
 * bulk requests (line/bulk.h) gets one request at a time, for many files. Providers are not checked
 * with HEAD first: a wrong response costs less than SMALL_FILE_MAX bytes. peers/sources.h picks the
 * provider for each file. A provider that does not respond is skipped for a while
 * (peers/peer_table.h).
 *
 * In the line of a release (download/release.h), files are requested from the upstream machine or
 * the head, in their order. That needs no directory. Outside a line, or once the head has failed,
 * files are looked up, SMALL_LOOKUP at a time.
 *
 * If files were passed on only when complete, each machine of a line would add a delay as long as
 * the download of the largest file. So if a file is slow to arrive, the caller gets its bytes as
 * they come, and can pass them on. That file is called the growing file.
 *
 * If a request ends in the middle of a file, the next one asks only for the rest.
 *
 * This is only the fast path. Files that it fails to get are left to download.h, which can wait and
 * retry, and reports what is wrong. The calling thread does the work, and blocks meanwhile.
 */
#ifndef DHT_SHARE_DOWNLOAD_SMALL_FILES_H
#define DHT_SHARE_DOWNLOAD_SMALL_FILES_H

#include "share/download/release.h"

#define SMALL_FILE_MAX LINE_FILE_MIN
#define SMALL_LOOKUP   512
#define SMALL_SLOTS    16

enum small_files_result {
	SMALL_LEFT,   /* no provider has delivered it */
	SMALL_LARGE,  /* a provider reports a size of SMALL_FILE_MAX or more */
	SMALL_NOBODY, /* no machine has announced it */
	SMALL_DONE,
};

struct small_file {
	const uint8_t *sha256;
	void *arg;
	enum small_files_result result; /* SMALL_LEFT at the start */
	uint64_t size;                  /* UINT64_MAX: not known */
	uint64_t step;       /* its number in the release's order; the jobs are sorted by it */
	struct old_file old; /* zeros: there is none */
	unsigned privacy;    /* 0: everybody may read it; higher: fewer users may */
};

struct small_files_conf {
	struct dht *dht;
	struct download *download; /* for its lookups, its rate limit, and its line */
	/* Receives each verified file. Returns false to stop the batch. */
	bool (*take)(void *arg, const struct small_file *job, const void *data, size_t len,
		const struct addr *from);
	/* Called regularly, with the bytes of the files that are still arriving. */
	void (*progress)(void *arg, uint64_t bytes, const struct addr *from);
	void (*note)(void *arg, const char *line); /* logs wrong bytes */
	/* Receives the first `len` of the `total` bytes of the growing file. They are not verified
	 * yet. */
	void (*grow)(void *arg, const struct small_file *job, const uint8_t *data, size_t len,
		size_t total);
	/* Called when the growing file has ended: after its take(), or when its request has
	 * ended. */
	void (*end_growth)(void *arg);
	void *arg;
};

/* Returns 0, the enum dht_error of a failed lookup, or DHT_ERR_MEMORY. */
int small_files_fetch(const struct small_files_conf *conf, struct small_file *jobs, size_t count);

#endif
