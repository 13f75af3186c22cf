/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * meter: shows the progress of a fetch on a terminal.
 *
 *     model.bin  12.0 MiB/40.0 MiB  4.7 MiB/s  6s left  from 192.0.2.7:8480
 *
 * The speed is averaged over the last few seconds. On a narrow terminal the start of the name is
 * cut first, and then the end of the line.
 */
#ifndef DHT_SHARE_FETCH_METER_H
#define DHT_SHARE_FETCH_METER_H

#include "share/fetch/fetcher.h"
#include "tools/common/terminal.h"

#define METER_TEXT_MAX 1024

/* Initialize it with zeros. */
struct meter {
	struct progress progress;
	bool is_on, has_bytes;
	struct meter_sample {
		uint64_t ms, bytes;
	} older, newer;
};

/* The `progress` callback for struct fetcher: draws the progress line, or clears it if p is NULL.
 * `meter` is a struct meter. */
void meter_show(void *meter, const struct fetcher_progress *p);

/* Formats the progress line, in fewer than `width` columns. rate: bytes per second. */
void meter_format(const struct fetcher_progress *p, uint64_t rate, size_t width,
	char out[static METER_TEXT_MAX]);

#endif
