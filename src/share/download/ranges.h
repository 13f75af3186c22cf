/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * ranges: loads a file over several connections to one server, as many as width.h says.
 *
 *     0                size                                                  total
 *     |=================|##--|###-|#---|----|..................................|
 *        in the file      a window of neighbouring ranges, in memory
 *
 * The window moves through the file in order. So the file never has a hole, and is verified, passed
 * on and resumed as with one connection. But each range is a new request, for which a signature or
 * token has to be valid still.
 *
 * A transfer begins with one request for all the rest, the lead. That goes on until a range
 * continues the file, so a server that does not serve ranges loses nothing. Each range begins with
 * the last bytes before it, its seam, and is used only if the file has the same. A range that fails
 * is asked for again. When one connection is left, the caller needs a lead again.
 *
 * A web server is first asked for the tail, a few bytes near the file's end, and no range begins
 * before these have come. A cache that is still loading the file has to wait with its response, and
 * would load the file anew for each range.
 */
#ifndef DHT_SHARE_DOWNLOAD_RANGES_H
#define DHT_SHARE_DOWNLOAD_RANGES_H

#include "share/download/partial.h"
#include "share/peers/width.h"
#include "share/peers/request.h"

struct ranges;

/* Begins beside a lead that runs, and whose response has said that the file has `total` bytes.
 * Borrows `file`, which is on the disk, `width`, and what the lead has asked with. Returns
 * NULL if out of memory. */
struct ranges *ranges_new(const struct peer_request *lead, const struct partial *file,
	uint64_t total, struct width *width);

/* Cancels all requests. Accepts NULL. */
void ranges_free(struct ranges *r);

/* Returns how many bytes at *data continue the file. The caller stops the lead, and appends them.
 */
size_t ranges_next(struct ranges *r, const uint8_t **data, uint64_t now_ms);

/* Measures, and starts requests. Call it after each run of the pool, when ranges_next() has no
 * more. has_lead: the lead has not been stopped. has_scout: one of the most connections has to stay
 * free. Returns false if the rest of the file needs a lead. */
bool ranges_advance(struct ranges *r, bool has_lead, bool has_scout, uint64_t now_ms);

#endif
