/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pace: decides when to switch to a provider that may be faster. Pure.
 *
 * Only trying another provider shows whether the current one is slow, or this machine's own link.
 * The next provider resumes the download. So while much of the file is left, each provider is
 * measured for PACE_WINDOW_MS, and the fastest then sends the rest. The more providers were tried,
 * the more must be left to try another. The table of peers keeps a measurement for PACE_MEMORY_MS,
 * so it also holds for the next file.
 *
 * A switch to a far provider costs PACE_START_TRIPS round trips, until its transfer has gained
 * speed. All tests together may cost a tenth of the time that is left. Bytes that have come ahead
 * of the file's end are lost with a switch, so the old provider may first fill the gaps.
 */
#ifndef DHT_SHARE_PEERS_PACE_H
#define DHT_SHARE_PEERS_PACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PACE_WINDOW_MS   1000
#define PACE_START_TRIPS 20
#define PACE_MEMORY_MS   60000
#define PACE_LINK_MIN    3000 /* fewer bytes per second are always blamed on the provider */

/* The measured speed of one provider. Initialize it with zeros. */
struct pace {
	uint64_t rate;     /* bytes per second */
	uint64_t until_ms; /* when the measurement expires */
	uint32_t trip_ms; /* the provider's distance, also without a measurement; the caller sets it
	                   */
};

void pace_note(struct pace *p, uint64_t bytes, uint64_t took_ms, uint64_t now_ms);
bool pace_is_known(const struct pace *p, uint64_t now_ms);

/* Returns the index in `others` of the provider to switch to, or `count` to stay. `current` has
 * just been measured. left: the bytes still to download. worth_ms: an unmeasured provider is tried
 * only if the rest would take longer than this, times the number of providers tried. */
size_t pace_choose(const struct pace *current, const struct pace *others, size_t count,
	uint64_t left, uint32_t worth_ms, uint64_t now_ms);

/* How long to wait for the current provider before a switch to `next`; 0: not at all. asked: the
 * bytes beyond the file's end that it was asked for. missing: how many of them have not come. */
uint64_t pace_drain_ms(const struct pace *current, const struct pace *next, uint64_t asked,
	uint64_t missing, uint64_t now_ms);

/* For a request that is slower than usual: whether to give it up. `link` has the speed of the last
 * request that was given up. If the next one is about as fast, the cause is probably this machine's
 * own link, and each further change of provider would only lose the bytes in flight. */
bool pace_gives_up(struct pace *link, uint64_t rate, uint64_t now_ms);

#endif
