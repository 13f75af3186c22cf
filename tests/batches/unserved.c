/* SPDX-License-Identifier: BSD-2-Clause */
/* Imitates a follower that takes no turns, as one without a dht share. */
#include "sim.h"

#define RETRY_MS 4000

static bool runs(const struct machine *m, const struct record *r)
{
	return course_is_same(m->current, course_release_of(r));
}

static const struct record *to_run(const struct machine *m)
{
	const struct channel_current current = {
		m->current.sequence, letter_of(m->current) == m->state.record.list[0]};
	const struct record *r = channel_state_to_run(&m->state, &m->at, current);

	return r && !runs(m, r) ? r : NULL;
}

static void describe(struct machine *m)
{
	const struct record *goal = channel_state_goal(&m->state);
	struct follower_status s = {m->current.sequence, goal->sequence, {goal->list[0]},
		.report.state = REPORT_COMPLETE, .record_s = goal->time_s};
	bool is_failing = to_run(m) ? m->fetch_has_failed : m->command_has_failed;

	if (to_run(m) || m->owes_command || goal->sequence == 0)
		s.report.state = REPORT_WAITING;
	if (is_failing)
		s.report.state = REPORT_FAILED;
	m->status = s;
}

/* ---- The command ---- */

static void end_command(struct world *w, struct machine *m)
{
	if (!machine_end_command(w, m))
		return;
	m->unserved.retry_ms = m->command_has_failed ? w->now_ms + RETRY_MS : 0;
	if (!m->command_has_failed)
		machine_note_success(m);
}

static void start_command(struct world *w, struct machine *m)
{
	if (!m->owes_command || m->command_ms != 0 || w->now_ms < m->unserved.retry_ms)
		return;
	m->unserved.stop_ms = 0;
	if (m->has_command)
		machine_start_command(w, m);
	else
		end_command(w, m);
}

/* ---- The files ---- */

static void switch_to(struct world *w, struct machine *m, const struct record *r)
{
	if (m->command_ms != 0 && m->unserved.stop_ms == 0)
		m->unserved.stop_ms = w->now_ms + STEPS_PATIENCE_MS;
	if (m->command_ms != 0 && w->now_ms < m->unserved.stop_ms)
		return;
	m->unserved = (struct unserved_follower){};
	machine_switch(w, m, course_release_of(r));
}

static void advance_files(struct world *w, struct machine *m)
{
	const struct record *r = to_run(m);
	const struct course_release target = r ? course_release_of(r) : (struct course_release){};

	if (!course_is_same(target, m->unserved.target)) {
		m->unserved.target = target;
		m->job_ms = 0;
		m->fetch_has_failed = false;
	}
	if (!r)
		return;
	if (m->job_ms != 0 && w->now_ms >= m->job_ms) {
		if (!machine_end_fetch(w, m, r))
			return;
		m->unserved.ready = target;
	}
	if (course_is_same(m->unserved.ready, target))
		switch_to(w, m, r);
	else if (m->job_ms == 0 && !m->fetch_has_failed)
		machine_start_fetch(w, m, r);
}

void unserved_follower_tick(struct world *w, struct machine *m)
{
	channel_state_merge(&m->state, &m->held, &m->at);
	if (m->command_ms != 0 && w->now_ms >= m->command_ms)
		end_command(w, m);
	if (m->power != UP)
		return;
	advance_files(w, m);
	start_command(w, m);
	describe(m);
}
