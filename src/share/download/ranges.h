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
 * A transfer begins with one request for all the rest, the lead. The caller ends that only when a
 * range continues the file, so a server that does not serve ranges loses nothing. Each range begins
 * with the last bytes before it, its seam, and is used only if the file has the same. A range that
 * fails is asked for again. When one connection is left, the caller starts a new lead, whose
 * response says what is wrong.
 *
 * Two more requests keep a download from a web server from being worse than with the lead alone:
 *
 * - The probe asks for a few bytes near the file's end, and no range begins before they have come.
 *   A cache that is still loading the file has to wait, and would load it anew for each range.
 * - The spare asks for all the rest, and is not read. When one connection is left it goes on in
 *   place of a new lead, which the server may refuse. A new spare replaces it every few seconds,
 *   so that it is never far behind, and the server does not close it.
 */
#ifndef DHT_SHARE_DOWNLOAD_RANGES_H
#define DHT_SHARE_DOWNLOAD_RANGES_H

#include "share/download/partial.h"
#include "share/download/width.h"
#include "share/peers/request.h"

struct ranges;

/* Begins beside a lead that runs, and whose response has said that the file has `total` bytes.
 * Borrows everything, also what the lead has asked with; `file` is on the disk. Returns
 * NULL if out of memory. */
struct ranges *ranges_new(const struct peer_request *lead, const struct partial *file,
	uint64_t total, struct width *width);

/* Cancels all requests. Accepts NULL. */
void ranges_free(struct ranges *r);

/* Returns how many bytes at *data continue the file. The caller ends the lead, and appends them. */
size_t ranges_next(struct ranges *r, const uint8_t **data, uint64_t now_ms);

/* Measures, and starts requests. Call it after each run of the pool, when ranges_next() has no
 * more. Returns false if the rest of the file needs a lead. */
bool ranges_advance(struct ranges *r, uint64_t now_ms);

#endif
