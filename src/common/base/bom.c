/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/bom.h"

#include <string.h>

#include "base/err.h"

/* Whether text is UTF-16. Without a byte order mark, it is recognised by the zero byte beside each
 * ASCII letter. */
static bool is_utf16(const char *text, size_t len)
{
	if (len < 2)
		return false;
	return memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0 ||
	       (!text[0] != !text[1] &&
		       (len < 4 || (!text[2] == !text[0] && !text[3] == !text[1])));
}

int bom_len(const char *text, size_t len)
{
	if (is_utf16(text, len))
		return DHT_EMALFORMED;
	return len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
}

bool bom_has_cr(const char *line, size_t len)
{
	const char *cr = len > 0 ? memchr(line, '\r', len) : NULL;

	/* Some programs end a line with CR CR LF. */
	while (cr && cr < line + len && (*cr == '\r' || *cr == '\n'))
		cr++;
	return cr && cr < line + len;
}
