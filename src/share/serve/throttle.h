/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * throttle: share.upload_rate. All files that this machine sends to others share one rate limit,
 * and take turns in small chunks. Such a file is a stream, and is not sent with sendfile().
 *
 * All functions are thread-safe.
 */
#ifndef DHT_SHARE_SERVE_THROTTLE_H
#define DHT_SHARE_SERVE_THROTTLE_H

#include <pthread.h>

#include "http/http.h"
#include "share/peers/ratelimit.h"

struct throttle {
	pthread_mutex_t lock;
	struct ratelimit limit;
};

/* rate: bytes per second; 0: no limit. */
void throttle_init(struct throttle *t, uint64_t rate);
void throttle_fini(struct throttle *t);

/* Changes the rate, also for the responses that are being throttled. */
void throttle_set_rate(struct throttle *t, uint64_t rate);

/* 0 if there is no limit, or t is NULL. */
uint64_t throttle_rate(struct throttle *t);

/* Makes a stream that keeps to the limit. Its bytes come from fd, or from `inner` if fd is -1. With
 * a valid fd, inner may be NULL. The new stream closes both. Returns false if out of memory, and
 * then closes nothing. */
bool throttle_wrap(
	struct throttle *t, int fd, const struct http_stream *inner, struct http_stream *out);

#endif
