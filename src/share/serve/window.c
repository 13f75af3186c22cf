/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/window.h"

#include <stdlib.h>
#include <string.h>

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

bool window_want(struct window *w, uint64_t first, uint64_t end)
{
	bool has_passed = first < least(w->size, end); /* part of the range has arrived already */

	if (has_passed && (first != w->first || least(w->size, end) > w->end))
		return false;
	/* Allocating the full size is cheap: only the pages that are touched use memory. */
	if (!w->ring && first < end && !(w->ring = malloc(WINDOW_SIZE)))
		return false;
	w->first = w->taken = first;
	w->end = end;
	return true;
}

size_t window_add(struct window *w, const void *data, size_t len)
{
	size_t done = 0;

	while (done < len) {
		size_t n = len - done;
		if (w->size < w->first) {
			n = least(n, w->first - w->size);
		} else if (w->size < w->end) {
			size_t at = (w->size - w->first) % WINDOW_SIZE;
			n = least(least(n, w->end - w->size),
				least(WINDOW_SIZE - at, w->taken + WINDOW_SIZE - w->size));
			memcpy(w->ring + at, (const uint8_t *)data + done, n);
		}
		if (n == 0)
			break;
		w->size += n;
		done += n;
	}
	return done;
}

bool window_cut(struct window *w, uint64_t at)
{
	if (w->taken > w->first && at < w->taken)
		return false;
	w->size = at;
	return true;
}

uint64_t window_ready(const struct window *w)
{
	uint64_t held = w->right ? 0 : least(WINDOW_HELD, w->end - w->first);

	return w->size < w->first ? w->first : least(w->size, w->end - held);
}

size_t window_take(struct window *w, uint64_t at, void *buffer, size_t max)
{
	uint64_t ready = window_ready(w);

	if (at < w->taken || at >= ready)
		return 0;
	size_t place = (at - w->first) % WINDOW_SIZE;
	size_t n = least(least(max, ready - at), WINDOW_SIZE - place);
	memcpy(buffer, w->ring + place, n);
	w->taken = at + n;
	return n;
}

void window_fini(struct window *w)
{
	free(w->ring);
}
