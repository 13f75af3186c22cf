/* SPDX-License-Identifier: BSD-2-Clause */
/* Draws fleets whose machines reboot or join during a rollout, and judges those that join. */
#include <sys/param.h>

#include "sim.h"

static bool one_in(struct world *w, uint32_t number)
{
	return rng_below(&w->rng, number) == 0;
}

/* ---- Shutdowns in a turn ---- */

/* The job is tried again or continued, after it has ended or has been cancelled. */
static void draw_retry(struct world *w)
{
	w->job_count = 2;
	w->jobs[1].kind = one_in(w, 2) ? CONTINUES : PUBLISHES;
	w->jobs[1].start_ms = NEVER;
	w->jobs[1].late_ms = world_between(w, 100, 60000);
	if (one_in(w, 2))
		w->jobs[0].kill_ms = START_MS + world_between(w, 3000, 40000);
}

/* The command reboots each machine. Perhaps one of them never comes back, or none does. */
struct world *world_of_reboots(uint64_t seed)
{
	struct world *w = world_new(seed);
	bool all_stay_down = one_in(w, 3), one_stays_down = all_stay_down || one_in(w, 2);

	for (size_t count = world_between(w, 3, 5); w->honest < count;)
		world_add_follower(w)->reboot_ms = all_stay_down ? FOR_GOOD_MS
		                                                 : world_between(w, 3000, 45000);
	if (one_stays_down)
		w->machines[0].reboot_ms = FOR_GOOD_MS;

	w->batch = (uint32_t)world_between(w, 1, 2);
	w->ignores_unreachable = one_in(w, 3);
	w->is_calm = !one_stays_down || (w->ignores_unreachable && !all_stay_down);
	w->wait_ms = w->is_calm ? 600000 : (uint32_t)world_between(w, 10000, 120000);
	if (one_in(w, 2))
		draw_retry(w);
	return w;
}

/* ---- New machines ---- */

/* The directory has just restarted, and first knows only the one machine that is not slow. */
static void draw_slow_founders(struct world *w)
{
	w->spares_release = false;
	for (size_t i = 1; i < w->count; i++)
		w->machines[i].load_ms = FOR_GOOD_MS;
	if (one_in(w, 2))
		return;
	w->server_ms = START_MS - 1000;
	for (size_t i = 1; i < w->count; i++)
		w->machines[i].named_ms = 0;
	w->wait_ms += VERDICT_DOUBT_S * 1000;
}

/* Machines join faster than they download, so that one of them is always not done. */
struct world *world_of_autoscaler(uint64_t seed)
{
	struct world *w = world_new(~seed);

	for (size_t count = world_between(w, 2, 4); w->honest < count;)
		world_add_follower(w);
	w->is_calm = false;
	w->spares_release = true;
	w->batch = (uint32_t)world_between(w, 1, 2);
	w->wait_ms = (uint32_t)world_between(w, 50000, 70000);
	w->join_pause_ms = world_between(w, 7000, 12000);
	w->join_ms = START_MS + world_between(w, 1000, 5000);
	w->stop_after = rng_below(&w->rng, 3);
	w->jobs[0].stops = one_in(w, 4);
	if (one_in(w, 5))
		draw_slow_founders(w);
	return w;
}

void comings_tick(struct world *w)
{
	if (w->join_ms == 0 || w->now_ms < w->join_ms || w->jobs[0].state == JOB_ENDED)
		return;
	struct machine *m = world_add_new_machine(w);
	w->join_ms += one_in(w, 2) ? 0 : w->join_pause_ms;
	m->load_ms = w->join_pause_ms + world_between(w, 0, 10000);
	if (!one_in(w, 40))
		return;
	m->outcome = one_in(w, 2) ? FAILS : HANGS;
	w->spares_release = false;
}

void comings_judge_promotion(struct world *w)
{
	for (const struct machine *m = w->machines; w->join_ms != 0 && m < w->machines + w->count;
		m++) {
		bool is_due = m->loaded_ms != 0 && m->loaded_ms + NOTICE_MS < w->now_ms;
		oracle_expect(w, !is_due || (letter_of(m->current) == RELEASE && !m->is_out),
			"a new machine has had the files, but has not succeeded");
	}
}

/* Whether the release could be finished with at most a batch of machines that have no turn. */
static bool could_finish(const struct world *w)
{
	size_t behind = 0;

	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if (letter_of(m->current) != FORMER)
			continue;
		if (m->loaded_ms != 0)
			return false;
		behind++;
	}
	return behind <= w->batch;
}

void comings_judge_end(struct world *w, const struct job *j)
{
	const struct record *newest = w->history.records;

	if (w->join_ms == 0 || !w->spares_release)
		return;
	oracle_expect(w, newest->list[0] == RELEASE, "new machines get a good release reverted");
	oracle_expect(w, j->stops || !newest->is_staged || !could_finish(w),
		"new machines keep a good release from the fleet");
	bool was_idle = !j->stops && j->turns_ms + 4 * NOTICE_MS < w->now_ms;
	for (const struct machine *m = w->machines; was_idle && m < w->machines + w->count; m++)
		if (m->loaded_ms != 0 && m->loaded_ms < j->start_ms + w->wait_ms + NOTICE_MS)
			oracle_expect(w, !newest->is_staged || letter_of(m->current) == RELEASE,
				"a new machine gets no turn in overtime");
	oracle_expect(w, w->now_ms < j->start_ms + 3 * MAX(w->wait_ms, LEAD_STEP_MS),
		"new machines keep a publisher from its end");
}
