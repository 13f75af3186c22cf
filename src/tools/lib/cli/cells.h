/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * cells: reads the fields of a JSON reply, and formats them as table cells (render.h).
 *
 * Fields that are missing, or of another type than expected, read as empty or zero.
 */
#ifndef DHT_CLI_CELLS_H
#define DHT_CLI_CELLS_H

#include <jansson.h>
#include <stdint.h>

/* Returns a string field, borrowed; "" if the field is not a string. */
const char *reply_text(const json_t *object, const char *key);

/* Returns an integer field; 0 if the field is not an integer, or is negative. */
uint64_t reply_number(const json_t *object, const char *key);

/* reply_flag() returns whether a field is true. reply_is() returns whether a field equals
 * `text`. */
bool reply_flag(const json_t *object, const char *key);
bool reply_is(const json_t *object, const char *key, const char *text);

/* ---- Cell formatters: each returns a new string, or NULL for an empty cell ---- */

/* The text, unless it is empty. */
json_t *cell_text(const json_t *row, const char *key);

/* Formats the IP address in the field `key` together with the row's field "port", for example
 * "[2001:db8::7]:8000". A text that is not an address is returned unchanged. */
json_t *cell_place(const json_t *row, const char *key);

/* Format seconds with text_duration(). cell_time_left() treats 0 as unknown, and returns NULL. */
json_t *cell_duration(const json_t *row, const char *key);
json_t *cell_time_left(const json_t *row, const char *key);

/* Format microseconds with text_micros(), and bytes with text_bytes(). */
json_t *cell_micros(const json_t *row, const char *key);
json_t *cell_bytes(const json_t *row, const char *key);

#endif
