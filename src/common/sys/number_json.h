/* SPDX-License-Identifier: BSD-2-Clause */
/* number_json: converts an unsigned count, time or size to JSON. Jansson's integers are signed, but
 * none of our numbers reaches 2^63. */
#ifndef DHT_SYS_NUMBER_JSON_H
#define DHT_SYS_NUMBER_JSON_H

#include <jansson.h>
#include <stdint.h>

/* Returns a new value, or NULL if out of memory. */
static inline json_t *number_json(uint64_t n)
{
	return json_integer((json_int_t)n);
}

#endif
