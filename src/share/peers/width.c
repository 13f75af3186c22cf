/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/width.h"

#include <sys/param.h>

#define PERIOD_MS     150
#define PERIOD_MAX_MS 1000
#define PROBE_PERIODS 3 /* a new connection has to shake hands, and starts slowly */
#define WORTH_PERIODS 6 /* a download that ends sooner gets no probe */
#define LEFT_MIN      ((uint64_t)4 << 20)
#define WIDE_MIN      ((uint64_t)64 << 20) /* fewer bytes take little longer than the slow start */
#define TRIP_BYTES    ((uint64_t)1 << 20)  /* what one connection carries in each round trip */
#define EARLY_MS      1000
#define LATE_MS       60000
#define DOUBLINGS_MAX 6 /* of those two */
#define WORSE_MS      3000
#define JITTER_MS     10
/* A range takes so many round trips, as it wastes one. It takes no longer than it has to, because
 * the next machine of a line gets only what has no hole before it. */
#define RANGE_TRIPS 8
#define RANGE_MIN   ((uint64_t)128 << 10)

static uint64_t clamp(uint64_t value, uint64_t least, uint64_t most)
{
	return value < least ? least : value < most ? value : most;
}

static bool is_faster(uint64_t rate, uint64_t other)
{
	return 4 * rate > 5 * other;
}

uint64_t width_period_ms(const struct width *w)
{
	return clamp(4 * w->trip_ms, PERIOD_MS, PERIOD_MAX_MS);
}

/* What all connections together receive while a range arrives. */
static uint64_t round_bytes(const struct width *w)
{
	return w->rate * clamp(RANGE_TRIPS * w->trip_ms, PERIOD_MS, LATE_MS) / 1000;
}

uint64_t width_range(const struct width *w)
{
	return clamp(round_bytes(w) / w->count, RANGE_MIN, WIDTH_WINDOW / (w->count + 1));
}

void width_begin_wide(struct width *w, uint64_t left)
{
	if (w->rate != 0 || w->is_narrow || left < WIDE_MIN)
		return;
	w->rate = TRIP_BYTES * 1000 / w->trip_ms;
	w->before = 1;
	w->count = w->most;
}

static void go_back(struct width *w, unsigned count, uint64_t pause_ms, uint64_t now_ms)
{
	w->early_ms = now_ms + (pause_ms << w->failures);
	w->late_ms = now_ms + ((uint64_t)LATE_MS << w->failures);
	w->failures += w->before != 0 && w->failures < DOUBLINGS_MAX;
	w->futile_rate = w->rate;
	w->count = count;
	w->before = 0;
}

void width_refused(struct width *w, uint64_t now_ms)
{
	go_back(w, w->count > 1 ? w->count - 1 : 1, LATE_MS, now_ms);
}

static bool waits_for_network(const struct width_sample *s)
{
	return 2 * s->waited_ms >= s->ms;
}

static bool has_queue(const struct width *w, const struct width_sample *s)
{
	return s->trip_ms > w->trip_ms * 3 / 2 + JITTER_MS;
}

static bool is_worth_a_probe(const struct width *w, const struct width_sample *s, uint64_t now_ms)
{
	bool has_changed = is_faster(w->rate, w->futile_rate) || is_faster(w->futile_rate, w->rate);

	if (w->count == w->most || now_ms < (has_changed ? w->early_ms : w->late_ms))
		return false;
	/* More connections help neither with a server that has stopped, nor with a busy machine. */
	if (s->bytes == 0 || !waits_for_network(s))
		return false;
	if (has_queue(w, s))
		return false;
	return s->left >= LEFT_MIN && s->left > w->rate * WORTH_PERIODS * width_period_ms(w) / 1000;
}

/* A probe has not failed while new connections are gaining speed, or the machine is too busy. */
static void count_miss(
	struct width *w, const struct width_sample *s, bool is_rising, uint64_t now_ms)
{
	if (is_rising || !waits_for_network(s) || ++w->misses < PROBE_PERIODS)
		return;
	if (w->is_warm)
		go_back(w, w->before, EARLY_MS, now_ms);
	else /* it has begun wide, and knows nothing of one connection */
		*w = (struct width){w->most, 1, w->trip_ms, .is_narrow = true};
}

void width_judge(struct width *w, const struct width_sample *s, uint64_t now_ms)
{
	uint64_t rate = s->bytes * 1000 / s->ms;
	bool has_gained = is_faster(rate, w->rate), is_rising = is_faster(rate, w->last_rate);

	w->last_rate = rate;
	if (w->before != 0 && !has_gained) {
		count_miss(w, s, is_rising, now_ms);
		return;
	}
	bool is_settled = w->is_warm && w->before == 0;
	w->rate = has_gained && !is_settled ? rate : (3 * w->rate + rate) / 4;
	w->is_warm = w->is_warm || !has_gained;
	w->before = w->misses = 0;
	/* A server that limits requests may delay them instead of refusing them. */
	bool is_worse = w->count > 1 && waits_for_network(s) && is_faster(w->single_rate, w->rate);
	w->worse_ms = is_worse ? w->worse_ms + s->ms : 0;
	if (w->worse_ms >= WORSE_MS)
		go_back(w, 1, LATE_MS, now_ms);
	/* While the average lags behind a speed that has fallen, a probe would seem to fail. */
	bool is_steady = w->is_warm && !is_faster(w->rate, rate);
	if (!is_steady || !is_worth_a_probe(w, s, now_ms))
		return;
	/* If the window keeps the ranges short, two connections lose too much in round trips. */
	unsigned factor = w->trip_ms * RANGE_TRIPS * w->rate / 1000 > WIDTH_WINDOW / 2 ? 4 : 2;
	if (w->count == 1)
		w->single_rate = w->rate;
	w->before = w->count;
	w->count = (unsigned)clamp((uint64_t)w->count * factor, 1, w->most);
}
