/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/range.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Whether a header's list of ETags contains `etag`, or is "*". weak: a weak ETag (W/) with the same
 * text matches too. */
static bool has_tag(const char *list, const char *etag, bool weak)
{
	const char *at = strstr(list, etag);

	if (strcmp(list, "*") == 0)
		return true;
	return at && (weak || at - list < 2 || strncmp(at - 2, "W/", 2) != 0);
}

static const char *skip_blanks(const char *at)
{
	return at + strspn(at, " \t");
}

/* Parses digits, if there are any. A number that is too large becomes UINT64_MAX. */
static const char *read_number(const char *at, uint64_t *out, bool *found)
{
	size_t digits = strspn(at, "0123456789");

	*found = digits > 0;
	*out = *found ? strtoull(at, NULL, 10) : 0;
	return at + digits;
}

/* Reads "bytes=0-499", "bytes=500-" or "bytes=-500" (the last 500). False for anything else. */
static bool read_range(const char *text, uint64_t size, struct range *out)
{
	uint64_t from, to;
	bool has_from, has_to;

	if (strncasecmp(text, "bytes=", 6) != 0)
		return false;
	text = read_number(skip_blanks(text + 6), &from, &has_from);
	if (*text++ != '-')
		return false;
	text = read_number(text, &to, &has_to);
	if (*skip_blanks(text) || !(has_from || has_to) || (has_from && has_to && to < from))
		return false;
	if (!has_from) {
		from = to < size ? size - to : 0;
		has_to = false;
	}
	if (from >= size) {
		*out = (struct range){.status = 416};
		return true;
	}
	if (!has_to || to >= size)
		to = size - 1;
	*out = (struct range){.status = 206, .first = from, .length = to - from + 1};
	return true;
}

struct range range_find(const struct range_asked *asked, const char *etag, uint64_t size)
{
	struct range part;

	if (asked->if_match && !has_tag(asked->if_match, etag, false))
		return (struct range){.status = 412};
	if (asked->if_none_match && has_tag(asked->if_none_match, etag, true))
		return (struct range){.status = 304};
	if (asked->range && (!asked->if_range || strcmp(asked->if_range, etag) == 0) &&
		read_range(asked->range, size, &part))
		return part;
	return (struct range){.status = 200, .length = size};
}
