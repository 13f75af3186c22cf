/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * seal_skew: converts times of another server's monotonic clock to ours. The result may be too
 * early, but never too late.
 *
 *     ours    ──── asked ───────────── now ────▶      a sample: we sent a request at `asked`, and
 *                      ╲              ╱               they replied at `time` on their clock. Our
 *     theirs  ────────── … ── time ──╱─────────▶      clock showed `asked` or more at that moment
 *
 * So their time t is at least asked + (t - time) on our clock, except for drift. Each clock may err
 * by half of SEAL_DRIFT_PPM in either direction, so the result is lowered by the most that the two
 * can have drifted since the sample. The best sample of this minute is kept, and the best of the
 * last minute that had any; the later of their results is used. If no more samples come, the last
 * one stays in use, and its result grows less exact.
 *
 * A clock that stood still (a virtual machine paused by its host) can make a sample wrong. This is
 * noticed and corrected when an envelope seems to come from the future; new samples do the rest.
 *
 * Not thread-safe: a session's lock guards it.
 */
#ifndef DHT_CORE_SEAL_SEAL_SKEW_H
#define DHT_CORE_SEAL_SEAL_SKEW_H

#include <stdint.h>

#define SKEW_PERIOD_US UINT64_C(60000000)
#define SKEW_OLD_US    (2 * SKEW_PERIOD_US) /* samples with an older asked_us are too inexact */

struct skew_sample {
	uint64_t asked_us; /* when we sent the request, on our clock */
	uint64_t time_us;  /* when they sent the reply, on their clock */
};

struct skew {
	struct skew_sample best[2]; /* the best sample of this period, and of the one before */
	uint64_t period_us;         /* when this period began */
};

void skew_init(struct skew *k, uint64_t now_us, const struct skew_sample *s);

/* Takes a sample into account. Ignores one from the future or from more than SKEW_OLD_US ago. */
void skew_learn(struct skew *k, uint64_t now_us, const struct skew_sample *s);

/* Converts the send time of an envelope that has arrived from the sender's clock to ours. The
 * result is never later than the true time. */
uint64_t skew_ours(struct skew *k, uint64_t now_us, uint64_t time_us);

#endif
