/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/text_json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"

#define BASE64 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="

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

json_t *text_json_load(
	const char *bytes, size_t len, const char *start, size_t flags, json_error_t *error)
{
	char rest[256]; /* the message with an empty page */
	size_t from = (size_t)snprintf(rest, sizeof(rest), "%s\"parameters\":{\"page\":\"", start);
	const char *end = len > from && memcmp(bytes, rest, from) == 0
	                          ? memchr(bytes + from, '"', len - from)
	                          : NULL;
	size_t page_len = end ? (size_t)(end - bytes) - from : 0;

	if (!end || len - page_len > sizeof(rest) || strspn(bytes + from, BASE64) != page_len)
		return json_loadb(bytes, len, flags, error);
	memcpy(rest + from, end, len - from - page_len);
	json_t *message = json_loadb(rest, len - page_len, flags, error);
	json_t *page = json_object_get(json_object_get(message, "parameters"), "page");
	if (json_string_setn_nocheck(page, bytes + from, page_len) == 0)
		return message;
	json_decref(message);
	return json_loadb(bytes, len, flags, error);
}
