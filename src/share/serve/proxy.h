/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * proxy: follows a redirect for a local program, which cannot do so itself because it lacks the
 * share key.
 *
 *     a provider ── TLS ──▶ a buffer ─▶ http_stream ─▶ the client
 *
 * Unlike relay.h, it loads only the range that the client wants, and nothing for HEAD. So resuming
 * a large file, or loading its parts in parallel, costs what it does after a redirect. A range
 * cannot be verified. A whole file is: the client gets its last bytes only if the hash is right,
 * and otherwise its providers are avoided for a minute.
 *
 * If a provider fails, the next one resumes. One at its connection limit is asked again for half a
 * minute. None of the client's headers reaches a provider. The connection's thread does all the
 * work, so the limit of connections is the only one.
 */
#ifndef DHT_SHARE_SERVE_PROXY_H
#define DHT_SHARE_SERVE_PROXY_H

#include "http/http.h"
#include "share/peers/lookup.h"

struct proxy_job {
	struct http_request *request;
	const uint8_t *sha256;
	const char *etag; /* the response's */
	const struct lookup_answer *found;
	/* These two are borrowed for as long as the stream is read. */
	struct lookup *lookup;
	_Atomic(uint64_t) *loaded; /* counter of downloaded bytes */
};

/* Makes the stream for the response, and sets the file's size. It does not block. Returns false if
 * no provider has reported a possible size, or memory is short. */
bool proxy_open(const struct proxy_job *job, struct http_stream *stream, uint64_t *size);

#endif
