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

/* ---- New machines ---- */

#define NOTICE_MS 3000 /* by then a publisher has seen that a download has ended */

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

void comings_judge_promotion(struct world *w, const struct job *j)
{
	for (const struct machine *m = w->machines; w->join_ms != 0 && m < w->machines + w->count;
		m++) {
		bool is_due = m->loaded_ms != 0 &&
		              m->loaded_ms + NOTICE_MS < j->start_ms + w->wait_ms;
		oracle_expect(w, !is_due || (letter_of(m->current) == RELEASE && !m->is_out),
			"a new machine has had the files, but has not succeeded");
	}
}

static void judge_new_machines(struct world *w, const struct job *j)
{
	oracle_expect(w, !w->spares_release || !lead_is_reverting(&j->lead),
		"new machines keep a good release from the fleet");
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++)
		if (j->lead.end == LEAD_DONE && m->renews_ms != 0 &&
			m->renews_ms < j->round_ms + RECORD_RENEW_MS)
			oracle_expect(w, letter_of(m->current) == RELEASE,
				"status 0 hides a new machine");
}

void comings_judge_end(struct world *w, const struct job *j)
{
	if (w->has_reboots)
		judge_reboots(w, j);
	if (w->join_ms != 0)
		judge_new_machines(w, j);
}
