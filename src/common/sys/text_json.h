/* SPDX-License-Identifier: BSD-2-Clause */
/* text_json: converts any C string to a JSON string, which must be valid UTF-8. */
#ifndef DHT_SYS_TEXT_JSON_H
#define DHT_SYS_TEXT_JSON_H

#include <jansson.h>

/* Replaces each byte that is not part of a valid character with '?'. File names need not be UTF-8,
 * and a truncated message can end in the middle of a character. Returns JSON's null if text is
 * NULL, and NULL if out of memory. */
json_t *text_json(const char *text);

#endif
