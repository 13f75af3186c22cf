/* SPDX-License-Identifier: BSD-2-Clause */
/* A machine. Its steps are those of src/share/follow/follower_steps.c and follower_switch.c. */
#include "share/follow/follower.h"
#include "sim.h"

#define RETRY_MS 4000

/* ---- What each version decides ---- */

static struct course course_of(const struct machine *m)
{
	return (struct course){&m->state, m->at, m->has_command, m->current, m->probation};
}

static void note(struct machine *m, enum course_event event)
{
	const struct course c = course_of(m);

	if (m->version == THIS_VERSION)
		m->probation = course_after(&c, event);
}

static const struct record *to_run(const struct machine *m)
{
	const struct course c = course_of(m);

	if (m->version == THIS_VERSION)
		return course_to_run(&c);
	const struct record *r = channel_state_to_run(&m->state, &m->at,
		(struct channel_current){m->current.sequence,
			m->current.list == course_release_of(&m->state.record).list});
	return r && !course_is_same(m->current, course_release_of(r)) ? r : NULL;
}

static bool is_behind(const struct machine *m)
{
	const struct course c = course_of(m);

	if (m->version == THIS_VERSION)
		return course_is_behind(&c);
	if (channel_state_is_staged(&m->state))
		return !course_is_same(m->current, course_release_of(&m->state.staged));
	return to_run(m) != NULL;
}

static const struct record *to_prefetch(const struct machine *m)
{
	const struct course c = course_of(m);

	if (m->version == THIS_VERSION)
		return course_to_prefetch(&c);
	return channel_state_is_staged(&m->state) && is_behind(m) ? &m->state.staged : NULL;
}

static bool may_run_command(const struct machine *m)
{
	const struct course c = course_of(m);
	const struct record *next = to_run(m);

	if (m->version != THIS_VERSION)
		return !m->command_has_failed ||
		       !course_is_same(m->current, course_release_of(&m->state.staged));
	return !course_must_go_back(&c) && !(next && m->kept & list_bit(next->list[0]));
}

/* ---- The status ---- */

static enum command_state describe_command(const struct machine *m)
{
	const struct course c = course_of(m);

	if (!m->has_command)
		return COMMAND_NONE;
	if (!m->owes_command)
		return COMMAND_SUCCEEDED;
	return m->command_has_failed || course_must_go_back(&c) ? COMMAND_FAILED : COMMAND_RUNNING;
}

static void describe(struct machine *m)
{
	const struct course c = course_of(m);
	const struct record *goal = channel_state_goal(&m->state);
	struct follower_status s = {.takes_turns = m->version != VERSION_050};

	course_describe(&c, &s);
	s.is_ready = to_prefetch(m) == goal && course_is_same(m->ready, course_release_of(goal)) &&
	             to_run(m) != goal;
	s.is_failing = s.has_failed_turn ||
	               (is_behind(m) ? m->fetch_has_failed : m->command_has_failed);
	s.report.state = is_behind(m) || m->owes_command || goal->sequence == 0 ? REPORT_WAITING
	                                                                        : REPORT_COMPLETE;
	if (s.is_failing)
		s.report.state = REPORT_FAILED;
	if (m->state.record.sequence != 0 && m->worked & list_bit(m->state.record.list[0]))
		s.worked = m->state.record.sequence;
	if (m->version == THIS_VERSION)
		s.command = describe_command(m);
	else
		s.record_s = 0;
	if (m->version == VERSION_050)
		s.is_failing = false;
	m->status = s;
}

static void lie(struct machine *m)
{
	const struct record *goal = channel_state_goal(&m->held);
	bool has_turn = channel_state_has_turn(&m->held, &m->at);

	m->status = (struct follower_status){goal->sequence, goal->sequence, {goal->list[0]},
		.report.state = REPORT_COMPLETE, .takes_turns = true};
	if (m->version != SAYS_BEHIND)
		return;
	m->status.current = 1;
	m->status.is_ready = !has_turn;
	m->status.is_failing = has_turn;
	m->status.report.state = has_turn ? REPORT_FAILED : REPORT_WAITING;
}

/* ---- The command ---- */

static enum outcome outcome_of(const struct world *w, const struct machine *m)
{
	bool is_outage = w->now_ms >= w->outage_from_ms && w->now_ms < w->outage_until_ms;

	if (m->crashes_going_back && m->is_going_back)
		return CRASHES;
	if (is_outage || m->is_flaky || w->now_ms < m->set_up_ms ||
		(w->fails_hotfix && letter_of(m->current) == HOTFIX))
		return FAILS;
	if (m->fails_always || (m->fails_former && letter_of(m->current) == FORMER))
		return FAILS;
	return letter_of(m->current) == RELEASE ? m->outcome : SUCCEEDS;
}

static void end_command(struct world *w, struct machine *m)
{
	enum outcome outcome = m->has_command ? outcome_of(w, m) : SUCCEEDS;

	if (outcome == HANGS) /* it has started during an outage */
		outcome = FAILS;
	m->command_ms = 0;
	m->is_flaky = false;
	oracle_command_ends(w, m, outcome);
	if (outcome == CRASHES) {
		m->crashes_going_back = false;
		machine_halt(w, m, CRASHED, world_between(w, 3000, 30000));
		return;
	}
	m->command_has_failed = m->owes_command = outcome == FAILS;
	note(m, outcome == FAILS ? COURSE_COMMAND_FAILED : COURSE_COMMAND_SUCCEEDED);
	m->retry_ms = outcome == FAILS ? w->now_ms + RETRY_MS : 0;
	if (outcome != FAILS)
		m->worked |= list_bit(letter_of(m->current));
	if (outcome == KILLS)
		m->dies_ms = w->now_ms + 1000;
}

static void start_command(struct world *w, struct machine *m)
{
	if (!m->owes_command || m->command_ms != 0 || w->now_ms < m->retry_ms ||
		!may_run_command(m))
		return;
	if (!m->has_command) {
		end_command(w, m);
		return;
	}
	m->command_ms = outcome_of(w, m) == HANGS
	                        ? NEVER
	                        : w->now_ms + world_between(w, w->command_ms / 6, w->command_ms);
	m->stop_ms = 0;
	note(m, COURSE_COMMAND_STARTS);
	oracle_command_starts(w, m);
}

/* ---- The link ---- */

static void switch_to(struct world *w, struct machine *m, struct course_release r)
{
	const struct course_release from = m->current;

	m->current = r;
	m->owes_command = true;
	m->command_has_failed = false;
	m->command_ms = m->retry_ms = m->dies_ms = 0;
	oracle_switches(w, m, from);
}

static void go_back_if_due(struct world *w, struct machine *m)
{
	const struct course c = course_of(m);

	if (course_must_go_back(&c) && m->probation.former.sequence != 0)
		switch_to(w, m, m->probation.former);
}

/* A slow disk blocks the follower between its decision and the switch. */
static void begin_switch(struct world *w, struct machine *m, const struct record *r)
{
	const struct course c = course_of(m);

	if (m->command_ms != 0 && m->stop_ms == 0)
		m->stop_ms = w->now_ms + FOLLOWER_PATIENCE_MS;
	if (m->command_ms != 0 && w->now_ms < m->stop_ms)
		return;
	if (m->version == THIS_VERSION)
		m->probation = course_before_switch(&c, r);
	m->command_ms = 0;
	m->ready = m->target = (struct course_release){0};
	if (m->has_slow_disk)
		m->switching = *r;
	else
		switch_to(w, m, course_release_of(r));
}

/* A release that was prefetched is verified once more in the turn. */
static void advance_files(struct world *w, struct machine *m)
{
	const struct record *next = to_run(m), *r = next ? next : to_prefetch(m);
	const struct course_release target = r ? course_release_of(r) : (struct course_release){0};

	if (!course_is_same(target, m->target)) {
		m->target = target;
		m->fetch_ms = 0;
		m->fetch_has_failed = false;
	}
	if (!r)
		return;
	bool is_kept = m->kept & list_bit(r->list[0]);
	if (m->fetch_ms != 0 && w->now_ms >= m->fetch_ms) {
		m->fetch_ms = 0;
		m->fetch_has_failed = m->has_full_disk && !is_kept;
		if (m->fetch_has_failed) {
			m->down_ms = w->now_ms;
			return;
		}
		m->kept |= list_bit(r->list[0]);
		m->ready = target;
		m->is_verified = next != NULL;
	}
	bool is_ready = course_is_same(m->ready, target);
	if (is_ready && next && m->is_verified)
		begin_switch(w, m, next);
	else if (m->fetch_ms == 0 && !m->fetch_has_failed && (!is_ready || next))
		m->fetch_ms = w->now_ms + world_between(w, TICK_MS, is_kept ? 100 : 5000);
}

/* ---- The machine ---- */

void machine_receive(struct world *w, struct machine *m, const struct channel_state *s)
{
	struct channel_state known = *s;

	if (m->version == VERSION_050)
		known.staged = (struct record){0};
	if (!channel_state_merge(&m->held, &known, &m->at))
		return;
	world_announce(w, &m->held);
	if (is_liar(m))
		lie(m);
	world_wake(w, m, w->now_ms);
}

void machine_halt(struct world *w, struct machine *m, enum power how, uint64_t lasts_ms)
{
	world_trace(w, "machine %zu halts (%d) for %llu ms", (size_t)(m - w->machines), how,
		(unsigned long long)lasts_ms);
	if (how != CRASHED && m->switching.sequence != 0)
		switch_to(w, m, course_release_of(&m->switching));
	if (how != CRASHED)
		note(m, COURSE_STOP);
	if (how == SHUT_DOWN)
		m->named_ms = w->now_ms + RECORD_LEAVING_S * UINT64_C(1000);
	m->power = how;
	m->has_failed = m->has_failed || how == CRASHED;
	m->is_excused = true;
	m->down_ms = w->now_ms;
	m->wake_ms = w->now_ms + lasts_ms;
	m->fetch_ms = m->command_ms = m->retry_ms = m->dies_ms = 0;
	m->fetch_has_failed = m->command_has_failed = false;
	m->ready = m->target = (struct course_release){0};
	m->switching = (struct record){0};
	m->status = (struct follower_status){m->status.current, m->status.sequence,
		{m->status.list[0]}, .report.state = REPORT_INTERRUPTED, .is_gone = true,
		.takes_turns = m->status.takes_turns};
}

void machine_boot(struct world *w, struct machine *m)
{
	m->power = UP;
	m->renews_ms = m->wake_ms = w->now_ms;
	note(m, COURSE_NEW_RECORDS);
	note(m, COURSE_START);
	go_back_if_due(w, m);
}

static void announce(struct world *w, struct machine *m)
{
	if (w->now_ms < m->cut_ms || w->now_ms < w->server_ms)
		return;
	if (w->gossip.record.sequence > m->held.record.sequence)
		machine_receive(w, m, &w->gossip);
	if (w->now_ms < m->renews_ms)
		return;
	m->named_ms = w->now_ms + RECORD_TTL_S * UINT64_C(1000);
	m->renews_ms = w->now_ms + RECORD_RENEW_MS;
}

static void plan_wake(struct world *w, struct machine *m)
{
	const uint64_t events[] = {m->fetch_ms, m->command_ms, m->retry_ms, m->stop_ms, m->dies_ms};

	bool has_missed = m->renews_ms <= w->now_ms ||
	                  w->gossip.record.sequence > m->held.record.sequence;

	m->wake_ms = has_missed ? w->now_ms + 1000 : m->renews_ms;
	for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++)
		if (events[i] > w->now_ms && events[i] < m->wake_ms)
			m->wake_ms = events[i];
}

void machine_tick(struct world *w, struct machine *m)
{
	if (m->power != UP)
		machine_boot(w, m);
	announce(w, m);
	if (m->switching.sequence != 0)
		switch_to(w, m, course_release_of(&m->switching));
	m->switching = (struct record){0};
	if (channel_state_merge(&m->state, &m->held, &m->at))
		note(m, COURSE_NEW_RECORDS);
	if (m->version == VERSION_060 && m->state.staged.sequence == m->state.record.sequence)
		m->state.staged = (struct record){0};
	if (m->dies_ms != 0 && w->now_ms >= m->dies_ms) {
		m->killed_ms = w->now_ms;
		machine_halt(w, m, CRASHED, 200000);
	} else if (m->command_ms != 0 && w->now_ms >= m->command_ms) {
		end_command(w, m);
	}
	if (m->power != UP)
		return;
	if (!is_liar(m)) {
		go_back_if_due(w, m);
		advance_files(w, m);
	}
	if (m->switching.sequence != 0) {
		m->wake_ms = w->now_ms + world_between(w, 100, 800);
		return;
	}
	if (!is_liar(m)) {
		start_command(w, m);
		describe(m);
	}
	plan_wake(w, m);
}
