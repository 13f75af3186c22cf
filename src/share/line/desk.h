/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * desk: the server side of lines, the chains of machines that pass a file on (rules.h). It runs in
 * dht share, assigns positions in a chain, and sends the file to downstream machines.
 *
 *     dht fetch ─▶ door.h ─┐                      ┌─▶ the next machine
 *                          ├─▶ a desk_part ─▶ desk ◀── joins, and requests for the status
 *     relay.h, its spool ──┘      folders.h ─────▶┘
 *
 * A part is a file that is still being downloaded. It is read from where it is being written. It is
 * sent only to requests with the Dht-Line header (talk.h), because those clients verify the hash
 * themselves. Once complete, it is kept for DESK_LINGER_MS after its last use, which bridges the
 * time until the shared folders have hashed it.
 *
 * The desk tracks up to DESK_FILES files. For further files it assigns no positions and accepts no
 * part; complete files are still sent. All functions are thread-safe.
 */
#ifndef DHT_SHARE_LINE_DESK_H
#define DHT_SHARE_LINE_DESK_H

#include "http/http.h"
#include "share/line/talk.h"

#define DESK_FILES     256
#define DESK_LINGER_MS 15000
#define DESK_HOLD_MS   500 /* a request waits this long before it gets TALK_LATER */

struct desk;
struct desk_part;

/* Returns NULL if out of memory. */
struct desk *desk_new(void);

/* Frees d, which may be NULL. Every desk_part and stream must be closed first. */
void desk_free(struct desk *d);

/* Frees the entries that are no longer in use. Call it about once a second. */
void desk_tidy(struct desk *d);

/* ---- Parts: files that are still being downloaded ---- */

/* Registers a file that is being downloaded, in the role LINE_JOINING. Takes ownership of fd, even
 * on failure. spooled: the bytes that it adds to the total of all temporary copies (spool.h), which
 * is limited to spool_max. Returns NULL if a limit is reached, or the file is already being
 * downloaded. */
struct desk_part *desk_open(struct desk *d, const uint8_t sha256[static 32], int fd,
	uint64_t spooled, uint64_t spool_max);
void desk_update(struct desk_part *p, const struct line_status *status);

/* Ends a download. Unless the file is complete, the machines that read it are disconnected. */
void desk_close(struct desk_part *p);

/*
 * ---- Requests from other machines ----
 *
 * Each function returns the HTTP status: 200, or one of those in talk.h.
 */

struct desk_request {
	const uint8_t *sha256;
	int fd; /* the verified file in a shared folder; -1: there is none */
	uint64_t size;
};

unsigned desk_status(struct desk *d, const struct desk_request *r, struct line_status *out);
unsigned desk_join(struct desk *d, const struct desk_request *r, const struct talk_join *join,
	struct line_ticket *out);

/* Opens a stream of the file for a downstream machine. If it returns 200, the stream owns r->fd,
 * and the caller must use or close the stream. Returns 0 if DESK_FILES files are tracked already:
 * the caller then sends the verified file as to any client. */
unsigned desk_read(struct desk *d, const struct desk_request *r, const struct talk_claim *claim,
	struct http_stream *stream, uint64_t *total);

#endif
