/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * value_hint: guesses what was meant by a value that cannot be used.
 *
 * Each function writes what follows the error message, beginning with ": ", or "" when it has no
 * guess. It knows the frequent mistakes in addresses, durations and sizes.
 */
#ifndef DHT_CONF_VALUE_HINT_H
#define DHT_CONF_VALUE_HINT_H

#include <stdbool.h>

#define VALUE_HINT_MAX 240

/* For text that should be an address or a prefix and is not. */
const char *value_hint_address(const char *text);

/* For a prefix that has bits set after its length. */
void value_hint_prefix(const char *text, char hint[static VALUE_HINT_MAX]);

/* For a duration or size that cannot be read. */
void value_hint_scaled(const char *text, bool is_time, char hint[static VALUE_HINT_MAX]);

#endif
