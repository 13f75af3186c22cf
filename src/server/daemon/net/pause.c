/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/net/pause.h"

/* All workers share awake_us, so they update it only this often, to avoid cache contention. */
#define NOTE_EVERY_US 10000

void pause_init(struct pause *p, uint64_t now_us)
{
	atomic_store(&p->end_us, 0);
	atomic_store(&p->length_us, 0);
	atomic_store(&p->awake_us, now_us);
}

/* awake_us is stored last. A worker that sees the new value also sees the pause, and one that sees
 * the old value records the pause itself. */
void pause_note(struct pause *p, uint64_t now_us)
{
	uint64_t awake_us = atomic_load(&p->awake_us);

	if (now_us < awake_us + NOTE_EVERY_US)
		return;
	if (now_us >= awake_us + PAUSE_MIN_US) {
		atomic_store(&p->length_us, now_us - awake_us);
		atomic_store(&p->end_us, now_us);
	}
	atomic_compare_exchange_strong(&p->awake_us, &awake_us, now_us);
}

struct arrival pause_arrival(
	const struct pause *p, uint64_t now_us, uint64_t wall_us, uint64_t ago_us)
{
	uint64_t end_us = atomic_load(&p->end_us), at_us = now_us - earlier(ago_us, now_us);
	bool around = end_us && at_us + PAUSE_AROUND_US >= end_us &&
	              at_us < end_us + PAUSE_AROUND_US;
	uint64_t more_us = around ? atomic_load(&p->length_us) : 0;

	if (ago_us + more_us <= ARRIVAL_LATE_US)
		return (struct arrival){};
	return (struct arrival){.wall_us = wall_us > more_us ? wall_us - more_us : 1,
		.waited_us = ago_us,
		.is_vague = more_us >= PAUSE_LONG_US};
}

bool pause_is_recent(const struct pause *p, uint64_t now_us)
{
	uint64_t end_us = atomic_load(&p->end_us);

	return end_us && now_us < end_us + PAUSE_AROUND_US + ARRIVAL_LATE_US;
}
