/* SPDX-License-Identifier: BSD-2-Clause */
/* text_json: JSON strings that Jansson would refuse, or would parse slowly. */
#ifndef DHT_SYS_TEXT_JSON_H
#define DHT_SYS_TEXT_JSON_H

#include <jansson.h>

/* Converts a C string, and replaces each byte that is not valid UTF-8 with '?'. File names need not
 * be UTF-8, and a truncated message can end in the middle of a character. Returns JSON's null if
 * text is NULL, and NULL if out of memory. */
json_t *text_json(const char *text);

/* Parses a message of the control socket, with the same result as json_loadb(). That would take
 * half of an export's time, so if a message goes on with a page of records after `start`, which is
 * its text up to "parameters", the page is only copied. */
json_t *text_json_load(
	const char *bytes, size_t len, const char *start, size_t flags, json_error_t *error);

#endif
