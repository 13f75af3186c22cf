/* SPDX-License-Identifier: BSD-2-Clause */
/* number_json: counts, times and sizes as JSON. Its integers are signed, but no such number of ours
 * reaches 2^63. */
#ifndef DHT_SYS_NUMBER_JSON_H
#define DHT_SYS_NUMBER_JSON_H

#include <jansson.h>
#include <stdint.h>

/* Gives a new value, or NULL when there is no memory. */
static inline json_t *number_json(uint64_t n)
{
	return json_integer((json_int_t)n);
}

#endif
