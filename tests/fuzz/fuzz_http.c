/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Fuzz target: the HTTP headers that this project reads itself; libmicrohttpd reads the rest.
 *
 *     SIZE u8 (the file has SIZE² bytes), then lines: Range, If-Range, If-Match, If-None-Match,
 *     Host, Origin, Accept. A line "-" stands for a header that is missing.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "http/exposition.h"
#include "http/csrf.h"
#include "http/range.h"

#include "fuzz.h"

#define ETAG    "\"abc\""
#define HEADERS 7

static void check_part(const struct range_asked *asked, uint64_t size)
{
	struct range p = range_find(asked, ETAG, size);

	switch (p.status) {
	case 200: assert(p.first == 0 && p.length == size); break;
	case 206: assert(p.length > 0 && p.first < size && p.length <= size - p.first); break;
	default: assert(p.length == 0 && (p.status == 304 || p.status == 412 || p.status == 416));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *headers[HEADERS] = {};

	if (size == 0)
		return 0;
	char *text = strndup((const char *)data + 1, size - 1), *rest = text;
	assert(text);
	for (size_t i = 0; i < HEADERS && rest; i++) {
		const char *line = strsep(&rest, "\n");
		headers[i] = strcmp(line, "-") == 0 ? NULL : line;
	}
	struct range_asked asked = {headers[0], headers[1], headers[2], headers[3]};
	check_part(&asked, (uint64_t)data[0] * data[0]);
	(void)csrf_foreign_host(headers[4]);
	(void)csrf_foreign_origin(headers[5], headers[4]);
	(void)exposition_form_of(headers[6]);
	free(text);
	return 0;
}
