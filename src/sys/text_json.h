/* SPDX-License-Identifier: BSD-2-Clause */
/* text_json: text from files, other servers and the system as JSON, which is UTF-8. */
#ifndef DHT_SYS_TEXT_JSON_H
#define DHT_SYS_TEXT_JSON_H

#include <jansson.h>

/* File names need not be UTF-8, and a message can be cut in the middle of a character. Each byte
 * that is not part of a valid character becomes a '?'. A NULL text gives JSON's null. Gives NULL
 * when there is no memory. */
json_t *text_json(const char *text);

#endif
