/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <inttypes.h>

#include "daemon/log/log.h"
#include "daemon/store/storage_impl.h"

static void withhold(struct storage *st, bool withheld)
{
	atomic_store(&server_parts(st->server)->withheld, withheld);
}

void storage_doubt_clock(struct storage *st)
{
	bool doubted = checkpoint_relies_on_wall(st->checkpoint);

	withhold(st, doubted);
	atomic_store(&st->clock.doubted, doubted);
}

bool storage_doubts_clock(struct storage *st)
{
	return atomic_load(&st->clock.doubted);
}

/* Returns how far the wall clock was set forward since the records were loaded. Returns 0 once
 * STORAGE_STEP_MS have passed: a jump that late does not correct a clock that was wrong at boot,
 * and may be a mistake. */
static uint64_t step_ms(const struct checkpoint_moment *read, const struct checkpoint_moment *at)
{
	uint64_t passed_ms = at->boot_ms - read->boot_ms, due_ms = read->wall_ms + passed_ms;

	return passed_ms < STORAGE_STEP_MS && at->wall_ms > due_ms ? at->wall_ms - due_ms : 0;
}

/* Also checks whether our own clock was set forward. A clock that was just corrected agrees with
 * the other servers' clocks, but the records were loaded with the wrong time. */
void storage_clock_is_behind(struct storage *st, int64_t ms)
{
	struct checkpoint_moment at = storage_moment(st);
	int64_t stepped_ms = (int64_t)step_ms(&st->clock.read, &at);

	atomic_store(&st->clock.doubted, false);
	if (ms < STORAGE_SKEW_MS && stepped_ms < STORAGE_SKEW_MS) {
		withhold(st, false);
		return;
	}
	atomic_store(&st->clock.behind_ms, (uint64_t)(ms > stepped_ms ? ms : stepped_ms));
	storage_hurry(st);
}

/* How far the other servers' clocks are ahead, and how far ours was set forward, measure the same
 * error. So use the larger of the two, not their sum. */
void storage_check_clock(struct storage *st)
{
	struct storage_clock *c = &st->clock;
	struct checkpoint_moment at = storage_moment(st);
	uint64_t told_ms = atomic_exchange(&c->behind_ms, 0), stepped_ms = step_ms(&c->read, &at);
	uint64_t ms = told_ms > stepped_ms ? told_ms : stepped_ms;

	if (checkpoint_relies_on_wall(st->checkpoint) && ms >= c->skipped_ms + STORAGE_SKEW_MS) {
		storage_begin_wait(st, "a clock correction");
		checkpoint_skip(st->checkpoint, ms - c->skipped_ms, at.boot_ms);
		storage_end_wait(st);
		c->skipped_ms = ms;
		log_warning("storage: the clock was %" PRIu64
			    " s behind at the start: records from before the boot expire that much "
			    "earlier",
			ms / 1000);
	}
	if (told_ms)
		withhold(st, false);
}
