/* SPDX-License-Identifier: BSD-2-Clause */
/* Imitates the followers of dht 0.5.0 and 0.6.0. They have no probation, and 0.5.0 has no turns. */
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

static bool is_behind(const struct machine *m)
{
	return channel_state_is_staged(&m->state) ? !runs(m, &m->state.staged) : to_run(m) != NULL;
}

static const struct record *to_prefetch(const struct machine *m)
{
	return channel_state_is_staged(&m->state) && is_behind(m) ? &m->state.staged : NULL;
}

static void describe(struct machine *m)
{
	const struct record *goal = channel_state_goal(&m->state);
	struct follower_status s = {m->current.sequence, goal->sequence, {goal->list[0]},
		.report.state = REPORT_COMPLETE, .takes_turns = m->version != VERSION_050};
	bool is_failing = is_behind(m) ? m->fetch_has_failed : m->command_has_failed;

	s.is_ready = to_prefetch(m) == goal &&
	             course_is_same(m->old.ready, course_release_of(goal)) && to_run(m) != goal;
	s.is_failing = is_failing && m->version != VERSION_050;
	if (is_behind(m) || m->owes_command || goal->sequence == 0)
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
	m->old.retry_ms = m->command_has_failed ? w->now_ms + RETRY_MS : 0;
	if (!m->command_has_failed)
		machine_note_success(m);
}

/* In a turn the command gets a single try. */
static void start_command(struct world *w, struct machine *m)
{
	if (!m->owes_command || m->command_ms != 0 || w->now_ms < m->old.retry_ms)
		return;
	if (m->command_has_failed && runs(m, &m->state.staged))
		return;
	m->old.stop_ms = 0;
	if (m->has_command)
		machine_start_command(w, m);
	else
		end_command(w, m);
}

/* ---- The files ---- */

static void switch_to(struct world *w, struct machine *m, const struct record *r)
{
	if (m->command_ms != 0 && m->old.stop_ms == 0)
		m->old.stop_ms = w->now_ms + STEPS_PATIENCE_MS;
	if (m->command_ms != 0 && w->now_ms < m->old.stop_ms)
		return;
	m->old = (struct old_follower){0};
	machine_switch(w, m, course_release_of(r));
}

/* A release that was prefetched is verified once more in the turn. */
static void advance_files(struct world *w, struct machine *m)
{
	const struct record *next = to_run(m), *r = next ? next : to_prefetch(m);
	const struct course_release target = r ? course_release_of(r) : (struct course_release){0};

	if (!course_is_same(target, m->old.target)) {
		m->old.target = target;
		m->job_ms = 0;
		m->fetch_has_failed = false;
	}
	if (!r)
		return;
	if (m->job_ms != 0 && w->now_ms >= m->job_ms) {
		if (!machine_end_fetch(w, m, r))
			return;
		m->old.ready = target;
		m->old.is_verified = next != NULL;
	}
	bool is_ready = course_is_same(m->old.ready, target);
	if (is_ready && next && m->old.is_verified)
		switch_to(w, m, next);
	else if (m->job_ms == 0 && !m->fetch_has_failed && (!is_ready || next))
		machine_start_fetch(w, m, r);
}

void old_follower_tick(struct world *w, struct machine *m)
{
	channel_state_merge(&m->state, &m->held, &m->at);
	if (m->version == VERSION_060 && m->state.staged.sequence == m->state.record.sequence)
		m->state.staged = (struct record){0};
	if (m->command_ms != 0 && w->now_ms >= m->command_ms)
		end_command(w, m);
	if (m->power != UP)
		return;
	advance_files(w, m);
	start_command(w, m);
	describe(m);
}
