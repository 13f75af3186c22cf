/* SPDX-License-Identifier: BSD-2-Clause */
/* receiver: makes the requests that choice.h plans, in virtual time. */
#ifndef DHT_TESTS_CODING_RECEIVER_H
#define DHT_TESTS_CODING_RECEIVER_H

#include <sys/param.h>

#include "unit/unit.h"
#include "share/coding/choice.h"

#define MB        UINT64_C(1000000)
#define SECOND_US UINT64_C(1000000)
#define LINK      (10 * MB)
#define HUGE_SIZE (100000 * MB)

/* A receiver with one source. */
struct bed {
	struct choice choice;
	struct choice_file file;
	uint64_t at, now_us;
	uint64_t link; /* bytes per second */
	/* What a window sends and copies, in percent of its bytes: */
	uint64_t sent, copied;
	/* Its times, in percent of the plain time: */
	uint64_t scan, sender, receiver, storing, waiting;
	int64_t shift;
	bool refuses;
};

static inline void begin_file(struct bed *b, uint64_t size, bool has_old)
{
	b->file = (struct choice_file){size, .has_old = has_old};
	b->at = 0;
}

static inline struct choice_plan plan_of(const struct bed *b)
{
	return choice_next(&b->choice, &b->file, b->at);
}

static inline struct choice_window window_of(const struct bed *b, uint64_t bytes, bool has_names)
{
	uint64_t plain_us = bytes * SECOND_US / b->link, scan = has_names ? b->scan : 0;
	uint64_t cpu = MAX(b->sender, b->receiver);

	return (struct choice_window){.first = b->at,
		.bytes = bytes,
		.transferred = bytes * b->sent / 100,
		.has_names = has_names,
		.copied = has_names ? bytes * b->copied / 100 : 0,
		.shift = b->shift,
		.prepare_us = plain_us * scan / 100,
		.sender_us = plain_us * b->sender / 100,
		.receiver_us = plain_us * b->receiver / 100,
		.storing_us = plain_us * b->storing / 100,
		.all_us = plain_us * (scan + MAX(cpu, b->sent) + b->waiting) / 100};
}

/* Makes the next request, and returns its plan. */
static inline struct choice_plan request(struct bed *b)
{
	const struct choice_plan plan = plan_of(b);
	uint64_t bytes = MIN(plan.bytes, b->file.size - b->at);
	struct choice_window w = window_of(b, bytes, plan.kind == CHOICE_DELTA);

	assert_true(bytes > 0);
	if (!choice_is_coded(&plan)) {
		w.all_us = bytes * SECOND_US / b->link;
		choice_plain(&b->choice, bytes, 0, w.all_us);
	} else if (b->refuses) {
		w = (struct choice_window){.prepare_us = w.prepare_us, .all_us = w.prepare_us};
		choice_failed(&b->choice, &w);
	} else {
		choice_coded(&b->choice, &b->file, &w);
	}
	b->at += w.bytes;
	b->now_us += w.all_us;
	return plan;
}

/* Returns how many bytes come before the next request of this kind, which it makes too. */
static inline uint64_t bytes_before(struct bed *b, unsigned kind)
{
	uint64_t bytes = 0;

	for (struct choice_plan plan; (plan = request(b)).kind != kind;)
		bytes += plan.bytes;
	return bytes;
}

static inline struct bed bed_of(uint64_t link)
{
	return (struct bed){
		{.is_offered = true}, {.size = HUGE_SIZE}, .link = link, .sent = 30, .copied = 50};
}

static inline struct bed sampled_bed_of(uint64_t link, bool has_old)
{
	struct bed b = bed_of(link);

	while (plan_of(&b).kind == CHOICE_SAMPLE)
		request(&b);
	begin_file(&b, HUGE_SIZE, has_old);
	return b;
}

static inline bool stays_plain(const struct bed *b)
{
	return plan_of(b).kind == CHOICE_PLAIN && plan_of(b).bytes == UINT64_MAX;
}

#define FAR_MS 80

static inline struct bed far_bed(void)
{
	struct bed b = sampled_bed_of(LINK, true);

	b.file.connections = 8;
	b.file.trip_ms = FAR_MS;
	return b;
}

/* Windows that were under way together, with so many round trips of work each. */
static inline void end_lanes(struct bed *b, uint64_t bytes, uint64_t trips)
{
	b->file.asked = b->at + CHOICE_LANES * bytes;
	for (int i = 0; i < CHOICE_LANES; i++, b->at += bytes) {
		struct choice_window w = window_of(b, bytes, true);
		w.trip_us = FAR_MS * UINT64_C(1000);
		w.prepare_us = trips * w.trip_us;
		w.all_us += w.prepare_us;
		w.is_lane = true;
		choice_coded(&b->choice, &b->file, &w);
	}
}

static inline unsigned lanes_of(struct bed b, unsigned connections, uint32_t trip_ms)
{
	b.file.connections = connections;
	b.file.trip_ms = trip_ms;
	return choice_lanes(&b.choice, &b.file);
}

static inline bool scout_pays(struct bed *b, uint64_t sent)
{
	b->sent = sent;
	const struct choice_window w = window_of(b, CHOICE_SCOUT, true);
	return choice_scouted(&b->choice, &b->file, &w);
}

/* A window that has saved a third, and whose sender has worked all the time. */
static inline struct choice_window lane_of(uint64_t bytes, uint64_t us)
{
	return (struct choice_window){.bytes = bytes,
		.transferred = bytes * 2 / 3,
		.sender_us = us,
		.all_us = us,
		.is_lane = true};
}

static inline unsigned samples_among(struct bed *b, unsigned windows)
{
	unsigned samples = 0;

	for (unsigned i = 0; i < windows; i++)
		samples += bytes_before(b, CHOICE_COMPRESS) > 0;
	return samples;
}

static inline bool trial_pays(struct bed b)
{
	request(&b);
	return plan_of(&b).kind == CHOICE_COMPRESS && plan_of(&b).bytes > CHOICE_TRIAL;
}

/* A window times out after five seconds. Returns the plain bytes before the next coded request. */
static inline uint64_t times_out(struct bed *b, bool is_sending_names)
{
	uint64_t bytes = 0;

	choice_failed(&b->choice, &(struct choice_window){.futile_us = 5 * SECOND_US,
					  .is_sending_names = is_sending_names});
	while (plan_of(b).kind == CHOICE_PLAIN)
		bytes += request(b).bytes;
	return bytes;
}

static inline uint64_t file_bytes_after(uint64_t sent)
{
	struct bed b = sampled_bed_of(LINK, true);

	b.sent = sent;
	request(&b);
	return choice_file_bytes(&b.choice, 1000);
}

/* Promise 21, for a release of 100 files that neither shrink nor resemble their old versions. */
static inline void check_futile_release(uint64_t link, uint64_t file_size, bool refuses)
{
	struct bed b = bed_of(link);
	uint64_t plain_us = 0;

	b.sent = 100;
	b.copied = 0;
	b.scan = 1 + 100 * link / (300 * MB);
	b.sender = 100 * link / (150 * MB);
	b.refuses = refuses;
	for (int i = 0; i < 100; i++) {
		for (begin_file(&b, file_size, true); b.at < file_size;)
			request(&b);
		plain_us += file_size * SECOND_US / link;
		assert_in_range(b.now_us, 0, plain_us + plain_us / 20 + SECOND_US);
	}
}

#endif
