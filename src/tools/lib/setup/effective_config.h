/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * effective_config: the settings that dhtd or dht-share would start with, from their
 * --print-config. So a setup needs no reader of its own for their files, and no server has to run.
 *
 * The result is an object of settings by their paths:
 *
 *     {"listen.ports.client": {"value": "8470", "from": ""},
 *      "cluster.seeds": {"value": "( \"192.0.2.11\" )", "from": "/etc/dht/dht.conf:61"}}
 *
 * A value is spelt as in the file. A setting that is not there reads as "".
 */
#ifndef DHT_SETUP_EFFECTIVE_CONFIG_H
#define DHT_SETUP_EFFECTIVE_CONFIG_H

#include <jansson.h>

/* Parses the output of --print-config. Returns a new object, or NULL when out of memory. */
[[nodiscard]] json_t *effective_config_parse(const char *text);

/* Return a setting's value, and its origin: "FILE:LINE", or "" for a default. Both are borrowed. */
const char *effective_config_value(const json_t *settings, const char *path);
const char *effective_config_origin(const json_t *settings, const char *path);

/* The value of a number; `otherwise` if the setting is not there. */
unsigned effective_config_number(const json_t *settings, const char *path, unsigned otherwise);

/* Whether the setting comes from this file. */
bool effective_config_is_from(const json_t *settings, const char *path, const char *file);

/* Whether the setting's value is this text, or a list that contains it. */
bool effective_config_has(const json_t *settings, const char *path, const char *text);

/* Quotes and escapes a text for a configuration file. Returns a new string; NULL when out of
 * memory. */
json_t *effective_config_quote(const char *text);

/* Undoes effective_config_quote(), truncating to size. Writes "" if the value is not a quoted
 * string. */
void effective_config_unquote(const char *value, char *out, size_t size);

/* Like effective_config_unquote(), for the value of the setting at `path`. */
void effective_config_text(const json_t *settings, const char *path, char *out, size_t size);

/* Unquotes the next string in a value, such as an item of a list, and moves *at behind it. Returns
 * false if there is none. */
bool effective_config_next(const char **at, char *out, size_t size);

#endif
