/* SPDX-License-Identifier: BSD-2-Clause */
/* Draws and judges fleets whose machines come and go during a rollout without --expect. */
#include "sim.h"

#define FOR_GOOD_MS (NEVER / 2)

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
	w->has_reboots = true;
	w->batch = (uint32_t)world_between(w, 1, 2);
	w->ignores_unreachable = !all_stay_down && one_in(w, 3);
	w->is_calm = !one_stays_down || w->ignores_unreachable;
	w->wait_ms = w->is_calm ? 600000 : (uint32_t)world_between(w, 10000, 120000);
	if (!w->ignores_unreachable && one_in(w, 2))
		draw_retry(w);
	return w;
}

/* The publisher has asked all machines after since_ms. */
void comings_judge_turns(struct world *w, uint64_t since_ms)
{
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++)
		if (w->has_reboots && !w->ignores_unreachable && m->power == SHUT_DOWN)
			oracle_expect(w, w->size > 1 && m->down_ms >= since_ms,
				"a turn is given while a machine is down in its turn");
}

static void judge_reboots(struct world *w, const struct job *j)
{
	enum lead_outcome outcome = lead_outcome(&j->lead, &j->view);
	bool vouches = outcome == OUTCOME_REVERTED ||
	               (outcome == OUTCOME_RELEASED && !w->ignores_unreachable);

	for (const struct machine *m = w->machines; m < w->machines + w->count; m++)
		oracle_expect(w, !vouches || m->power != SHUT_DOWN,
			"the outcome hides a machine that is down in its turn");
}

void comings_judge_end(struct world *w, const struct job *j)
{
	if (w->has_reboots)
		judge_reboots(w, j);
}
