/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pace: decides when to switch to a provider that may be faster. Pure.
 *
 * Only trying another provider shows whether the current one is slow, or this machine's own link. A
 * switch loses no bytes, because the next provider resumes the download. So while much of the file
 * is left, each provider is measured for PACE_WINDOW_MS, and the fastest then sends the rest. The
 * more providers were tried, the more must be left to try another. The table of peers keeps a
 * measurement for PACE_MEMORY_MS, so it also holds for the next file.
 */
#ifndef DHT_SHARE_PEERS_PACE_H
#define DHT_SHARE_PEERS_PACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PACE_WINDOW_MS 1000
#define PACE_MEMORY_MS 60000
#define PACE_LINK_MIN  3000 /* fewer bytes per second are always blamed on the provider */

/* The measured speed of one provider. Initialize it with zeros. */
struct pace {
	uint64_t rate;     /* bytes per second */
	uint64_t until_ms; /* when the measurement expires */
};

void pace_note(struct pace *p, uint64_t bytes, uint64_t took_ms, uint64_t now_ms);
bool pace_is_known(const struct pace *p, uint64_t now_ms);

/* Returns the index in `others` of the provider to switch to, or `count` to stay. `current` has
 * just been measured. left: the bytes still to download. worth_ms: an unmeasured provider is tried
 * only if the rest would take longer than this, times the number of providers tried. */
size_t pace_choose(const struct pace *current, const struct pace *others, size_t count,
	uint64_t left, uint32_t worth_ms, uint64_t now_ms);

/* For a request that is slower than usual: whether to give it up. `link` has the speed of the last
 * request that was given up. If the next one is about as fast, the cause is probably this machine's
 * own link, and each further change of provider would only lose the bytes in flight. */
bool pace_gives_up(struct pace *link, uint64_t rate, uint64_t now_ms);

#endif
