/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * proxy: downloads a file from another machine on behalf of a local program. With TLS, the program
 * could not follow a redirect to that machine, because it lacks the share key.
 *
 *     a provider ── TLS ──▶ a buffer ─▶ http_stream ─▶ the client
 *
 * Unlike relay.h, it downloads only the range that the client wants, and nothing for HEAD. So
 * resuming a large file, or downloading its parts in parallel, causes no more traffic than it would
 * after a redirect.
 *
 * A client keeps the bytes that it was sent, and may later resume after them. So a whole file, and
 * the rest of one ("Range: bytes=N-"), are verified before they are sent: piece by piece, or as a
 * whole up to PROXY_WHOLE_MAX bytes. A provider that has sent wrong bytes is avoided for a minute.
 * A larger file without a table of pieces can be verified only at its end, and only if all of it is
 * wanted. If it is wrong, the client does not get the last bytes. Other ranges are not verified.
 *
 * A provider's table of pieces may be wrong too, which shows only at the file's last piece. So a
 * response that was cut short is resumed only with the same table. After wrong bytes, or two tables
 * that differ, nobody may resume that file for an hour.
 *
 * If a provider fails, the next one resumes. A provider at its connection limit is retried for up
 * to 30 s. None of the client's headers reaches a provider. The connection's thread does all the
 * work, so the server's connection limit also limits the number of proxies.
 */
#ifndef DHT_SHARE_SERVE_PROXY_H
#define DHT_SHARE_SERVE_PROXY_H

#include "http/http.h"
#include "share/peers/lookup.h"

#define PROXY_WHOLE_MAX ((uint64_t)4 << 20)

struct proxy_job {
	struct http_request *request;
	const uint8_t *sha256;
	const char *etag; /* the response's ETag */
	const struct lookup_answer *found;
	/* These two are borrowed for as long as the stream is read. */
	struct lookup *lookup;
	_Atomic(uint64_t) *loaded; /* counter of downloaded bytes */
	bool is_for_guest;
};

/* Makes the stream for the response, and sets the file's size. It does not block. Returns NULL, or
 * a static line that says why there is no stream. */
const char *proxy_open(const struct proxy_job *job, struct http_stream *stream, uint64_t *size);

#endif
