/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * ranges: downloads a file over several connections to one server, as many as width.h says.
 *
 *     0                size                                                  total
 *     |=================|##--|###-|#---|----|..................................|
 *        in the file      a window of neighbouring ranges, in memory
 *
 * The window moves through the file in order. So the file never has a hole, and is verified, passed
 * on and resumed as with one connection. But each range is a new request, for which a signature or
 * token has to be valid still.
 *
 * A transfer begins with one request for all the rest, the lead. The lead keeps running until a
 * range request has delivered the file's next bytes. So nothing is lost if the server does not
 * support ranges. Each range request also asks for a few bytes before its range, which are called
 * the seam. The range is used only if the seam matches the bytes that the file has there. A range
 * that fails is asked for again. When the number of connections is back to one, the caller has to
 * start a new lead.
 *
 * A web server is first asked for the tail, a few bytes near the file's end, and no range begins
 * before these have come. This detects a caching proxy that is still downloading the file: it
 * cannot send the tail yet, and it would download the file again for each range.
 */
#ifndef DHT_SHARE_DOWNLOAD_RANGES_H
#define DHT_SHARE_DOWNLOAD_RANGES_H

#include "share/download/partial.h"
#include "share/peers/width.h"
#include "share/peers/request.h"

struct ranges;

/* Call it while the lead is running, once its response has said that the file has `total` bytes.
 * Borrows `file`, which must be on the disk, `width`, and the pointers in lead->ask. Returns NULL
 * if out of memory. */
struct ranges *ranges_new(const struct peer_request *lead, const struct partial *file,
	uint64_t total, struct width *width);

/* Cancels all requests. Accepts NULL. */
void ranges_free(struct ranges *r);

/* Returns how many bytes at *data continue the file. The caller stops the lead, and appends them.
 */
size_t ranges_next(struct ranges *r, const uint8_t **data, uint64_t now_ms);

/* Measures, and starts requests. Call it after each run of the pool, when ranges_next() has no
 * more. has_lead: the lead has not been stopped. has_scout: one of the width->most connections has
 * to stay free for a scout (windows.h). Returns false if the rest of the file needs a lead. */
bool ranges_advance(struct ranges *r, bool has_lead, bool has_scout, uint64_t now_ms);

#endif
