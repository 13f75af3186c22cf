/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/text_json.h"

#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"

json_t *text_json(const char *text)
{
	size_t len = text ? strlen(text) : 0;

	if (!text)
		return json_null();
	if (utf8_valid((const uint8_t *)text, len))
		return json_stringn(text, len);
	char *copy = strdup(text);
	if (!copy)
		return NULL;
	for (size_t at = 0, n; at < len; at += n ? n : 1) {
		n = utf8_character((const uint8_t *)copy + at, len - at);
		if (n == 0)
			copy[at] = '?';
	}
	json_t *json = json_stringn(copy, len);
	free(copy);
	return json;
}
