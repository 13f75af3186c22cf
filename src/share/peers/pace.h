/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pace: decides when to switch to a provider that may be faster. Pure.
 *
 * A download may be slow because of the provider, or because of this machine's own link. Only
 * trying another provider shows which. That provider resumes at the same offset. So while much of
 * the file is left, each provider is measured for PACE_WINDOW_MS, and the fastest then sends the
 * rest. Each provider that was tried raises the remaining download time that is needed to justify
 * another test. The table of peers keeps a measurement for PACE_MEMORY_MS, so it also holds for the
 * next file.
 *
 * A switch costs PACE_START_TRIPS round trips for TCP's slow start, which matters if the latency is
 * high. All tests together may cost a tenth of the remaining time. A switch also discards the
 * ranges that have arrived out of order, so the old provider may first get time to fill the gaps
 * between them.
 */
#ifndef DHT_SHARE_PEERS_PACE_H
#define DHT_SHARE_PEERS_PACE_H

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
	/* The round-trip time to the provider. The caller sets it, even if the speed has not been
	 * measured. */
	uint32_t trip_ms;
};

void pace_note(struct pace *p, uint64_t bytes, uint64_t took_ms, uint64_t now_ms);
bool pace_is_known(const struct pace *p, uint64_t now_ms);

/* Returns the index in `others` of the provider to switch to, or `count` to stay. `current` has
 * just been measured. left: the bytes still to download. worth_ms: an unmeasured provider is tried
 * only if the rest would take longer than this, times the number of providers tried. */
size_t pace_choose(const struct pace *current, const struct pace *others, size_t count,
	uint64_t left, uint32_t worth_ms, uint64_t now_ms);

/* How long to let the current provider finish its open ranges before a switch to `next`; 0: switch
 * at once. asked: the bytes that it was asked for and that are not in the partial file yet.
 * missing: how many of those have not arrived. */
uint64_t pace_drain_ms(const struct pace *current, const struct pace *next, uint64_t asked,
	uint64_t missing, uint64_t now_ms);

/* Returns whether to abort a request that is below the minimum speed. Below PACE_LINK_MIN it is
 * always aborted. Otherwise it goes on if it is at least half as fast as the speed in `link`: the
 * cause is then probably this machine's own link, so another provider would be no faster, and a
 * switch would lose the bytes in flight. If it is slower, or `link` has no recent speed, it is
 * aborted, and its speed is stored in `link` for PACE_MEMORY_MS. */
bool pace_gives_up(struct pace *link, uint64_t rate, uint64_t now_ms);

#endif
