/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs lead.h on the fleet of bed.h, which says what the letters mean. */
#ifndef DHT_TESTS_PUBLISH_LEADING_H
#define DHT_TESTS_PUBLISH_LEADING_H

#include "share/publish/lead.h"
#include "bed.h"

#define WAIT_MS 30000

static struct lead lead;

/* Begins to publish a list; 'z' is a rollback. size: that of a batch, or 0. */
static inline void publish(uint8_t list, uint32_t size)
{
	const struct plan_request request = {
		{list}, list == 'z', .in_batches = size != 0, .id = {{7}}};
	const struct plan plan = plan_release(&bed.view, &request, BED_NOW_S);

	lead = (struct lead){request.id, WAIT_MS, .batch.number = size};
	lead_begin(&lead, &bed.view, &plan);
	bed_spread(plan.record);
}

static inline void begin(uint32_t size)
{
	bed_init();
	publish('b', size);
}

/* Makes one round, signs what is to be signed, and waits until the next round is due. */
static inline enum lead_step next(const char *letters)
{
	hear(letters);
	enum lead_step step = lead_next(&lead, &bed.view, bed.now_ms, BED_NOW_S);
	if (step == LEAD_POLL)
		bed.now_ms = lead.poll_ms;
	else if (step != LEAD_END)
		bed_spread(step == LEAD_STAGE ? lead.next.staged : lead.next.record);
	return step;
}

/* The machines answer like this until the publisher does something else than to ask them. */
static inline enum lead_step outcome(const char *letters)
{
	enum lead_step step = LEAD_POLL;

	for (int round = 0; step == LEAD_POLL && round < 1000; round++)
		step = next(letters);
	return step;
}

static inline enum lead_end ending(const char *letters)
{
	assert_int_equal(outcome(letters), LEAD_END);
	return lead.end;
}

static inline void poll_for(const char *letters, uint64_t ms)
{
	uint64_t end_ms = bed.now_ms + ms;

	for (int round = 0; bed.now_ms < end_ms; round++) {
		assert_true(round < 1000);
		assert_int_equal(next(letters), LEAD_POLL);
	}
}

static inline bool gets_turn(const struct verdict_machine *m)
{
	return lead_gives_turn(&lead, m);
}

/* Returns whose requests carry a turn, when all have been heard to answer like this. */
static inline const char *turns(const char *letters)
{
	poll_for(letters, 3000);
	return bed_marks(gets_turn);
}

/* Returns whom the round after this one asks. */
static inline const char *asked(const char *letters)
{
	assert_int_equal(next(letters), LEAD_POLL);
	return bed_marks(verdict_is_to_be_asked);
}

static inline void assert_signed(uint32_t sequence, uint8_t list, bool is_staged)
{
	assert_int_equal(lead.own.sequence, sequence);
	assert_int_equal(lead.own.list[0], list);
	assert_int_equal(lead.own.is_staged, is_staged);
}

static inline void begin_revert(void)
{
	begin(1);
	assert_int_equal(outcome("ccfr"), LEAD_STAGE);
	assert_signed(6, 'a', true);
	bed.current = 5;
}

static inline bool is_awaited(const struct verdict_machine *m)
{
	return lead_awaits_recovery(&lead, &bed.view, m);
}

static inline void begin_hold(uint32_t stop_after)
{
	begin(1);
	lead.batch.stops = true;
	lead.batch.stop_after = stop_after;
}

#endif
