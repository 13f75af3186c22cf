/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * progress: shows the progress of a fetch on a terminal.
 *
 *     model.bin  12.0 MiB/40.0 MiB  4.7 MiB/s  6s left  from 192.0.2.7:8480
 *
 * The speed is averaged over the last few seconds. On a narrow terminal the start of the name is
 * cut first, and then the end of the line.
 */
#ifndef DHT_SHARE_FETCH_PROGRESS_H
#define DHT_SHARE_FETCH_PROGRESS_H

#include "cli/console.h"
#include "share/fetch/fetch_file.h"
#include "cli/terminal.h"

#define PROGRESS_BAR_MAX  1024
#define PROGRESS_GAIN_MAX 64

/* Initialize it with zeros. */
struct progress_bar {
	struct progress progress;
	bool is_on, has_bytes;
	struct progress_bar_sample {
		uint64_t ms, bytes;
	} older, newer;
};

/* The `progress` callback for struct fetch: draws the progress line, or clears it if p is NULL.
 * `bar` is a struct progress_bar. */
void progress_bar_show(void *bar, const struct fetch_progress *p);

/* Formats the progress line, in fewer than `width` columns. rate: bytes per second. */
void progress_bar_format(const struct fetch_progress *p, uint64_t rate, size_t width,
	char out[static PROGRESS_BAR_MAX]);

/* For a summary: writes ", 25.0 MiB transferred" if compression or deltas have made that clearly
 * less than the files' bytes, and "" otherwise. */
void progress_format_gain(uint64_t bytes, uint64_t transferred, char out[static PROGRESS_GAIN_MAX]);

/* For a summary: prints why files came without a delta, if any did. Prints nothing with JSON
 * output, which has a field for the reason. */
void progress_tell_no_delta(struct console *c, const struct no_delta *n);

#endif
