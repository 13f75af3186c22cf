/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs batch.h on the fleet of bed.h, which says what the letters mean. */
#ifndef DHT_TESTS_PUBLISH_TURNS_H
#define DHT_TESTS_PUBLISH_TURNS_H

#include "share/publish/batch.h"
#include "bed.h"

static struct batch batch;
static uint64_t reboot_ms; /* half of --wait */

static inline void begin(uint32_t size)
{
	bed_init();
	bed_spread(staged(5, 'b', 'a'));
	batch = (struct batch){size, .former = 4};
	reboot_ms = 0;
}

static inline const struct batch *after(const char *letters)
{
	hear(letters);
	for (size_t i = 0; i < bed.view.count; i++)
		batch_note_absence(&bed.machines[i], reboot_ms, bed.now_ms);
	batch_observe(&batch, &bed.view, bed.now_ms);
	return &batch;
}

/* The machines answer like this now, and still do after so much time. */
static inline const struct batch *after_lasting(const char *letters, uint64_t ms)
{
	after(letters);
	bed.now_ms += ms;
	return after(letters);
}

static inline enum batch_step next(const char *letters)
{
	after(letters);
	enum batch_step step = batch_next(&batch, &bed.view, bed.now_ms);
	if (step == BATCH_TURNS)
		batch_give_turns(&batch, &bed.view);
	return step;
}

static inline bool is_given(const struct verdict_machine *m)
{
	return turn_is_given(m->turn);
}

/* Gives all turns that these answers allow. Returns who has had one so far, "finish" or "stop". */
static inline const char *turns(const char *letters)
{
	for (int round = 0; round < 4; round++) {
		enum batch_step step = next(letters);
		if (step == BATCH_FINISH || step == BATCH_STOP)
			return step == BATCH_FINISH ? "finish" : "stop";
	}
	return bed_marks(is_given);
}

#endif
