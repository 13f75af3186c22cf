/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * batch: downloads many small files in parallel, into memory.
 *
 * It looks up BATCH_LOOKUP hashes at a time, and downloads up to BATCH_SLOTS files at once over
 * kept-alive connections. Providers are not checked with HEAD first, which would double the
 * requests: a wrong response costs less than BATCH_FILE_MAX bytes. Each file is requested from the
 * provider with the fewest open requests, so a slow one gets few. A provider that fails
 * BATCH_STRIKES times in a row is dropped.
 *
 * This is only the fast path. Files that it fails to get are left to download.h, which can wait and
 * retry, and reports what is wrong. The calling thread does the work, and blocks meanwhile.
 */
#ifndef DHT_SHARE_LIST_BATCH_H
#define DHT_SHARE_LIST_BATCH_H

#include "share/finder.h"
#include "share/line/rules.h"
#include "share/neighbours.h"

#define BATCH_FILE_MAX LINE_FILE_MIN
#define BATCH_LOOKUP   512
#define BATCH_SLOTS    16
#define BATCH_STRIKES  3

enum batch_result {
	BATCH_LEFT,   /* no provider has delivered it */
	BATCH_LARGE,  /* a provider reports a size of BATCH_FILE_MAX or more */
	BATCH_NOBODY, /* no machine has announced it */
	BATCH_DONE,
};

struct batch_job {
	const uint8_t *sha256;
	void *arg;
	enum batch_result result; /* BATCH_LEFT at the start */
};

struct batch_conf {
	struct dht *dht;
	const struct neighbours *near; /* the allowed networks; empty: the default */
	struct finder *finder;         /* records which providers sent wrong bytes */
	/* Receives each verified file. Returns false to stop the batch. */
	bool (*take)(void *arg, const struct batch_job *job, const void *data, size_t len,
		const struct addr *from);
	void (*note)(void *arg, const char *line); /* logs wrong bytes */
	void *arg;
};

/* Returns 0, the enum dht_error of a failed lookup, or DHT_ERR_MEMORY. */
int batch_run(const struct batch_conf *conf, struct batch_job *jobs, size_t count);

#endif
