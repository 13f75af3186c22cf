/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * range: decides which part of a file a request gets, from its Range and conditional headers (RFC
 * 9110, 13 and 14). Pure.
 */
#ifndef DHT_HTTP_RANGE_H
#define DHT_HTTP_RANGE_H

#include <stdint.h>

/* The request's relevant headers; NULL where one is absent. */
struct range_asked {
	const char *range; /* NULL for HEAD: ranges apply only to GET */
	const char *if_range;
	const char *if_match;
	const char *if_none_match;
};

struct range {
	/* 200: the whole file. 206: `length` bytes from offset `first`. 304: the client's copy is
	 * current. 412: If-Match does not match. 416: the range is outside the file. */
	unsigned status;
	uint64_t first, length; /* length is 0 with 304, 412 and 416 */
};

/* etag: the file's strong ETag, with its quotes. A Range header with several ranges, or one that
 * cannot be parsed, is ignored. */
struct range range_find(const struct range_asked *asked, const char *etag, uint64_t size);

#endif
