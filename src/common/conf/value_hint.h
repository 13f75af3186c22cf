/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * value_hint: guesses what the user meant by an invalid address, duration or size.
 *
 * Each function produces a suffix for the error message that begins with ": ", or "" if it has no
 * guess.
 */
#ifndef DHT_CONF_VALUE_HINT_H
#define DHT_CONF_VALUE_HINT_H

#define VALUE_HINT_MAX 240

/* Returns a hint for text that is not a valid address or prefix. */
const char *value_hint_address(const char *text);

/* Writes a hint for a prefix that has bits set beyond its length. */
void value_hint_prefix(const char *text, char hint[static VALUE_HINT_MAX]);

/* Writes a hint for a duration or size that cannot be parsed. */
void value_hint_scaled(const char *text, bool is_time, char hint[static VALUE_HINT_MAX]);

#endif
