/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * await: `dht fetch --wait`. Between two attempts, waits until some machine announces the file.
 *
 * All files share one time budget, and attempts that bring a file are not charged to it. While a
 * file is announced only by machines that do not deliver it, it is retried every AWAIT_PAUSE_MS.
 */
#ifndef DHT_SHARE_FETCH_AWAIT_H
#define DHT_SHARE_FETCH_AWAIT_H

#include "share/fetch/fetcher.h"

#define AWAIT_HASHES   1024 /* most hashes to watch; further ones are polled every few seconds */
#define AWAIT_PAUSE_MS 1000

/* The caller sets fetcher and left_ms, and zeros the rest. */
struct await {
	struct fetcher *fetcher;
	uint64_t left_ms;
	bool was_told; /* an earlier wait has ended, and no file has arrived since */
};

/* Whether this error from fetcher_get() may go away once another machine has the file. */
bool await_may_help(const struct fault *f);

/* Waits after an attempt that has left `missing` files unfetched. hashes: the first AWAIT_HASHES of
 * them. idle_ms: how long the attempt took, or 0 if it brought a file. Returns true to try again,
 * and false if the time is over or the session has an error. */
bool await_more(struct await *a, const struct dht_hash *hashes, size_t missing, uint64_t idle_ms);

/* Retries fetcher_get() while there is time left. The URL is used only when the time is over, or
 * when the directory does not answer. */
int await_get(struct await *a, const struct dht_hash *hash, const char *to, const char *url);

#endif
