/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * proxy: follows a redirect for a local program, which cannot do so itself because it lacks the
 * share key.
 *
 *     a provider ── TLS ──▶ a buffer ─▶ http_stream ─▶ the client
 *
 * Unlike relay.h, it loads only what the client wants, and nothing for HEAD. So resuming a large
 * file, or loading its parts in parallel, costs what it does after a redirect.
 *
 * A client keeps what it was sent, and may resume behind it. So a whole file, and the rest of one
 * ("Range: bytes=N-"), are verified before they are sent: piece by piece, or as a whole up to
 * PROXY_WHOLE_MAX bytes. A provider that has sent wrong bytes is avoided for a minute. A larger
 * file without a table of pieces can be verified only at its end, and only if all of it is wanted.
 * If it is wrong, the client does not get the last bytes. Other ranges are not verified.
 *
 * A table may be false too, and only its last piece shows that. So a response that was cut short is
 * resumed only with the same table. After wrong bytes, or two tables that differ, nobody may resume
 * that file for an hour.
 *
 * If a provider fails, the next one resumes. One at its connection limit is asked again for half a
 * minute. None of the client's headers reaches a provider. The connection's thread does all the
 * work, so the limit of connections is the only one.
 */
#ifndef DHT_SHARE_SERVE_PROXY_H
#define DHT_SHARE_SERVE_PROXY_H

#include "http/http.h"
#include "share/peers/lookup.h"

#define PROXY_WHOLE_MAX ((uint64_t)4 << 20)

struct proxy_job {
	struct http_request *request;
	const uint8_t *sha256;
	const char *etag; /* the response's */
	const struct lookup_answer *found;
	/* These two are borrowed for as long as the stream is read. */
	struct lookup *lookup;
	_Atomic(uint64_t) *loaded; /* counter of downloaded bytes */
};

/* Makes the stream for the response, and sets the file's size. It does not block. Returns NULL, or
 * a static line that says why there is no stream. */
const char *proxy_open(const struct proxy_job *job, struct http_stream *stream, uint64_t *size);

#endif
