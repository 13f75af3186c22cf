/* SPDX-License-Identifier: BSD-2-Clause */
/* rates: formats the changes between two replies to GetStats as a line of a table. */
#ifndef DHT_TOOLS_DHTCTL_RATES_H
#define DHT_TOOLS_DHTCTL_RATES_H

#include <jansson.h>
#include <stdint.h>

#define RATES_LINE_MAX 128

/* The header line of the table. */
extern const char rates_head[];

/* Formats the rates per second between two samples, and the records and memory of the later one. A
 * counter that went down, as after a restart, has the rate 0. */
void rates_line(const json_t *before, const json_t *after, uint64_t elapsed_ms,
	char out[static RATES_LINE_MAX]);

#endif
