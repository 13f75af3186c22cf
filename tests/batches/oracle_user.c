/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Judges every world by promises 18 and 19, as a user sees them. It must not call a function that
 * decides anything.
 *
 * Each exception is marked UNKNOWABLE, and names something that no publisher can know.
 */
#include <sys/param.h>

#include "sim.h"

#define TTL_MS (RECORD_TTL_S * UINT64_C(1000))

/* ---- The options in force ---- */

/* A percentage is one of the machines that have answered the job, and take turns. */
static size_t batch_of(const struct world *w, const struct job *j)
{
	size_t addresses = 0;

	if (!j->options.is_percent)
		return j->options.batch ?: w->count;
	for (size_t i = 0; i < w->count; i++)
		addresses += j->has_heard[i] && w->machines[i].version != WITHOUT_TURNS &&
		             w->machines[i].at.port <= 9000;
	return MAX(addresses * j->options.batch / 100, 1);
}

/* What a user may expect at this moment. */
struct limits {
	size_t batch;
	uint64_t reboot_ms; /* half of --wait */
};

/* The turns of a job may still be on their way when the next job begins. */
static struct limits find_limits(const struct world *w)
{
	struct limits l = {1, NEVER / 2};

	for (const struct job *j = w->jobs; j < w->jobs + w->job_count; j++) {
		bool is_over = j->state == JOB_ENDED && j->ended_ms + NOTICE_MS < w->now_ms;
		if (!j->has_begun || (is_over && j != w->last_begun))
			continue;
		l.batch = MAX(l.batch, batch_of(w, j));
		l.reboot_ms = MIN(l.reboot_ms, j->options.wait_ms / 2);
	}
	return l;
}

/* ---- No more than a batch is down ---- */

/* UNKNOWABLE: why a machine is silent, if the directory has lost what it said at its shutdown. */
static bool directory_remembers(const struct world *w, const struct machine *m)
{
	return !w->hides_honest && m->down_ms > w->server_ms &&
	       w->now_ms + NOTICE_MS < m->down_ms + TTL_MS;
}

/* Whether the machine has shut down, and a user would still wait for it.
 * UNKNOWABLE: whether a machine will come back after half of --wait. */
static bool may_be_rebooting(const struct world *w, const struct machine *m)
{
	bool is_witnessed = w->last_begun && w->last_begun->has_heard_hook[m - w->machines];

	return m->is_rebooting && !m->is_ignored && (is_witnessed || directory_remembers(w, m)) &&
	       w->now_ms + NOTICE_MS < m->down_ms + find_limits(w).reboot_ms;
}

bool user_has_given_up(const struct world *w, const struct machine *m)
{
	if (m->down_ms != 0 && !directory_remembers(w, m))
		return true;
	return m->power == UP ? m->down_ms != 0 && !m->was_awaited : !may_be_rebooting(w, m);
}

static bool was_just_cut_off(const struct world *w, const struct job *j)
{
	return w->now_ms >= j->cut_from_ms && w->now_ms < j->cut_until_ms + RECHECK_MS;
}

/* UNKNOWABLE: whether a machine that has crashed, is cut off, or whose follower somebody has
 * stopped, is down or serves; and that it is back, before it is asked again. */
static bool is_down_by_dht(const struct world *w, const struct machine *m)
{
	if (!m->is_taken_out)
		return false;
	if (m->power != UP)
		return may_be_rebooting(w, m);
	if (m->down_ms == 0 || m->was_awaited)
		return m->lost_ms <= w->now_ms;
	for (const struct job *j = w->jobs; j < w->jobs + w->job_count; j++)
		if (was_just_cut_off(w, j))
			return false;
	return machine_is_in_sight(m, w->now_ms);
}

/* UNKNOWABLE: whether a machine will ever serve, if it was out of sight, had no release, or had a
 * failing hook when the batches ended. It then catches up alone, because no publisher is left to
 * give it a turn. */
static bool has_missed_the_batches(const struct world *w, const struct machine *m)
{
	return !machine_is_in_sight(m, w->ordinary_ms) || m->fit_ms + NOTICE_MS > w->ordinary_ms;
}

/* UNKNOWABLE: that a machine has begun to catch up since the last round. */
static bool is_seen_down(const struct world *w, const struct machine *m)
{
	return is_down_by_dht(w, m) && (!m->has_missed || m->switched_ms + NOTICE_MS <= w->now_ms);
}

static const char *name_excess(const struct world *w, const struct machine *m)
{
	if (!m->had_turn)
		return "more than a batch is out of service: a machine switches without a turn";
	for (const struct machine *o = w->machines; o < w->machines + w->count; o++) {
		if (is_seen_down(w, o) && !o->had_turn)
			return "more than a batch is out of service: one has had no turn";
		if (is_seen_down(w, o) && o->power != UP)
			return o->taken_by == m->taken_by
			               ? "more than a batch is out of service: one still reboots"
			               : "more than a batch is out of service: one reboots since "
			                 "an "
			                 "earlier job";
	}
	return "more than a batch is out of service";
}

void user_sees_switch(struct world *w, struct machine *m)
{
	bool has_turn = m->current.sequence > m->state.record.sequence;
	bool is_serving = m->serving_ms != NEVER && m->has_command && m->version == THIS_VERSION;
	bool has_missed = !has_turn && has_missed_the_batches(w, m);
	size_t down = 0, batch = MAX(find_limits(w).batch, has_turn ? 0 : m->last_batch);

	m->had_turn = has_turn;
	m->last_batch = 0;
	m->fit_ms = MIN(m->fit_ms, w->now_ms);
	/* A way back, and --ignore unreachable, go on until more than one batch is lost. */
	bool goes_on = (w->last_begun && w->last_begun->options.ignores_unreachable) ||
	               m->state.staged.list[0] == m->state.staged.previous[0];
	m->victims_max = batch * (goes_on ? 2 : 1);
	/* UNKNOWABLE: that another job signs the same number at the same moment. */
	if (m->is_taken_out || !is_serving || m->current.sequence == w->disputed)
		return;
	m->is_taken_out = true;
	m->has_missed = has_missed;
	m->switched_ms = w->now_ms;
	m->taken_by = w->last_begun;
	/* UNKNOWABLE: that a hook has succeeded, or a machine has come back, since the last round.
	 */
	if (m->serving_ms + NOTICE_MS > w->now_ms && (m->was_late || m->back_ms == m->serving_ms))
		return;
	for (const struct machine *o = w->machines; o < w->machines + w->count; o++)
		down += is_seen_down(w, o) && (has_turn || !o->has_missed);
	if (down > batch && !has_missed)
		oracle_find(w, name_excess(w, m));
}

void user_sees_hook_end(struct world *w, struct machine *m, bool has_succeeded)
{
	m->worked_ms = w->now_ms;
	m->fit_ms = has_succeeded ? MIN(m->fit_ms, w->now_ms) : NEVER;
	if (!has_succeeded)
		return;
	m->was_late = !m->is_taken_out || !m->had_turn || m->taken_by != w->last_begun;
	m->is_taken_out = false;
	m->serving_ms = w->now_ms;
}

/* ---- Files that keep machines down ---- */

/* UNKNOWABLE: which files a machine was installing when it crashed, to a later job. */
static void judge_victims(struct world *w, const struct machine *m)
{
	size_t victims = 0;

	for (const struct machine *o = w->machines; o < w->machines + w->count; o++)
		victims += o->killed_by == m->killed_by && o->is_taken_out && o->had_turn &&
		           (o->taken_by == m->taken_by ||
				   (o->power == SHUT_DOWN && !o->was_ignored &&
					   directory_remembers(w, o)));
	if (victims > m->victims_max)
		oracle_find(w, "deadly files are not stopped");
}

void user_sees_halt(struct world *w, struct machine *m)
{
	bool has_it = letter_of(m->current) == m->held.staged.list[0];
	bool is_done = has_it && !m->owes_command && m->serving_ms + NOTICE_MS <= w->now_ms;

	/* Only a follower that runs a hook may ask systemd, because the others have a sandbox. */
	m->is_rebooting = m->power == SHUT_DOWN && !(m->powers_off && m->owes_command);
	m->left_in_hook = m->owes_command ? letter_of(m->current) : 0;
	/* UNKNOWABLE: whether it has switched or succeeded between the last round and its end. */
	if (channel_state_has_turn(&m->held, &m->at) && !is_done)
		m->left_in_turn = m->held.staged.list[0];
	if (m->power == SHUT_DOWN && !m->is_rebooting && !m->is_removed)
		m->off_until_ms[m->left_in_hook - 'a'] = m->wake_ms + w->churn.start_ms;
	m->serving_ms = NEVER;
	if (w->now_ms <= w->server_ms)
		w->muffled_ms = w->now_ms;
	if (m->killed_by && m->is_taken_out && m->had_turn)
		judge_victims(w, m);
}

void user_sees_restart(struct world *w)
{
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++)
		if (m->power == SHUT_DOWN && m->down_ms + NOTICE_MS > w->now_ms)
			w->muffled_ms = w->now_ms;
}

void user_sees_return(struct world *w, struct machine *m)
{
	m->was_awaited = may_be_rebooting(w, m);
	m->left_in_hook = m->left_in_turn = 0;
	if (!m->owes_command && m->current.sequence != 0)
		m->serving_ms = m->back_ms = w->now_ms;
}

/* UNKNOWABLE: whether a turn has reached a machine that has left at that moment. */
void user_sees_turn(struct machine *m, const struct job *j)
{
	if (m->power != UP && !m->left_in_turn)
		m->left_in_turn = j->turn.list[0];
}

/* ---- Jobs ---- */

void user_sees_record(struct world *w, const struct job *j, const struct record *r)
{
	const struct record *rival = history_find(&w->history, r->sequence);

	if (rival && rival->list[0] != r->list[0]) {
		w->disputed = r->sequence;
		w->disputed_ms = w->now_ms;
	}
	if (r->is_staged)
		return;
	w->ordinary_ms = w->now_ms;
	size_t batch = batch_of(w, j);
	for (struct machine *m = w->machines; m < w->machines + w->count; m++)
		m->last_batch = MAX(m->last_batch, batch);
}

/* UNKNOWABLE: a machine that the directory has forgotten or hides, and that has never answered the
 * job; and, with --ignore unreachable, whether a machine is gone or the requests to it are lost. */
static bool job_must_see(const struct world *w, const struct job *j, const struct machine *m)
{
	bool is_forgotten = w->server_ms != 0 &&
	                    w->now_ms < w->server_ms + RECORD_RENEW_MS + NOTICE_MS;
	bool is_unlisted = w->hides_honest || (is_forgotten && j->options.expected != 0);
	bool has_answered = j->has_heard[m - w->machines];
	bool has_bad_link = w->loss_permille > 10 || m->cut_ms + RECHECK_MS > w->now_ms;
	bool is_late = w->now_ms >= j->start_ms + j->options.wait_ms;
	bool may_seem_gone = was_just_cut_off(w, j) || (has_bad_link && (!has_answered || is_late));

	if (!machine_is_in_sight(m, w->now_ms) || (is_unlisted && !has_answered))
		return false;
	return !j->options.ignores_unreachable || !may_seem_gone;
}

static void judge_outcome(struct world *w, const struct job *j, enum lead_outcome outcome)
{
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		bool has_it = letter_of(m->current) == j->list;
		/* A hold says that the machines which have switched to its release have succeeded.
		 */
		bool is_meant = j->options.batch != 0 && (outcome != OUTCOME_HELD || has_it);
		if (is_meant && is_seen_down(w, m))
			oracle_find(w, outcome == OUTCOME_REVERTED
					       ? "'reverted' while dht has a machine down"
					       : "status 0 while dht has a machine down");
		if (is_meant && m->power == SHUT_DOWN && m->left_in_hook &&
			may_be_rebooting(w, m) && m->down_ms + NOTICE_MS <= w->now_ms)
			oracle_find(w, "a verdict leaves out a machine that reboots in its hook");
		if (is_liar(m) || !job_must_see(w, j, m))
			continue;
		if (outcome == OUTCOME_RELEASED && (!has_it || m->owes_command))
			oracle_find(w, "status 0 is false");
		if (m->version != THIS_VERSION)
			continue;
		if (outcome == OUTCOME_HELD && !(m->kept & list_bit(j->list)))
			oracle_find(w, "the outcome 'held' is false: a machine lacks the files");
		if (outcome == OUTCOME_REVERTED && has_it)
			oracle_find(w, "the outcome 'reverted' hides a machine with the release");
	}
}

/* What the machines that are gone for good mean to a job. */
struct losses {
	size_t doubts;          /* how often the job may have to wait for half of --wait */
	size_t with_files;      /* machines that were installing the job's files */
	size_t with_aborted;    /* or those of the release that it aborts */
	size_t silent;          /* machines that have crashed */
	size_t crashed_in_turn; /* those of them that had an unfinished turn of the job */
};

static bool was_installing(const struct machine *m, uint8_t list)
{
	return m->left_in_hook == list || m->left_in_turn == list;
}

static struct losses count_losses(const struct world *w, const struct job *j)
{
	struct losses l = {};

	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		/* UNKNOWABLE: whether a machine that has powered off will be switched on again. */
		if (m->off_until_ms[j->list - 'a'] > j->start_ms) {
			l.with_files++;
			continue;
		}
		l.with_aborted += j->kind == ABORTS &&
		                  m->off_until_ms[j->named.list[0] - 'a'] > j->start_ms;
		if (!m->is_removed || m->is_ignored || m->down_ms + TTL_MS < j->start_ms)
			continue;
		if (m->power == CRASHED) {
			bool has_seen = m->down_ms > j->start_ms;
			l.silent++;
			l.crashed_in_turn += has_seen && was_installing(m, j->list);
			l.with_files += has_seen && letter_of(m->current) == j->list;
			continue;
		}
		if (m->is_rebooting && (m->left_in_hook || m->left_in_turn)) {
			l.doubts += m->down_ms + j->options.wait_ms / 2 > j->start_ms;
			l.doubts += m->down_ms > j->start_ms + j->options.wait_ms / 3;
		}
		l.with_files += was_installing(m, j->list);
		l.with_aborted += j->kind == ABORTS && was_installing(m, j->named.list[0]);
	}
	return l;
}

static size_t count_up(const struct world *w)
{
	size_t count = 0;

	for (const struct machine *m = w->machines; m < w->machines + w->count; m++)
		count += m->power == UP;
	return count;
}

/* Whether the files are good, the machines healthy, and --wait and --expect allow a success. */
static bool can_succeed(const struct world *w, const struct job *j)
{
	size_t existing = 0;

	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if (m->is_removed)
			continue;
		existing += m->joined_ms < j->start_ms;
		if (m->slow_ms > j->start_ms || w->broken & list_bit(m->installed ?: FORMER) ||
			m->joined_ms > j->start_ms + j->options.wait_ms / 2)
			return false;
	}
	return j->has_time && !churn_is_bad(w, j->list) && existing >= MAX(j->options.expected, 1);
}

/* Good files must reach a healthy fleet, whatever has happened before. */
static void demand_success(struct world *w, const struct job *j, bool has_succeeded)
{
	const struct losses l = count_losses(w, j);
	bool goes_on = (j->options.ignores_unreachable || j->leads_back) && !j->stops;

	/* UNKNOWABLE: that a silent machine has not crashed, if the directory has lost its word. */
	if (w->muffled_ms >= j->start_ms)
		return;
	/* UNKNOWABLE: whether they are rebooting. --wait has room to find that out once, early. */
	if (!can_succeed(w, j) || l.doubts > 1)
		return;
	/* UNKNOWABLE: whether a silent machine is without power, or cut off and serving; whether
	 * the job is cut off, if half of them are silent; whether these files have crashed one. */
	if ((l.silent > 0 && !goes_on && !j->options.ignores_unreachable) ||
		(l.silent > 1 && l.silent >= count_up(w)) || (l.crashed_in_turn > 0 && !j->reverts))
		return;
	/* UNKNOWABLE: whether a machine was scaled away in its hook, or these files have killed it.
	 */
	if (l.with_files > (goes_on ? j->options.is_percent ? 1 : j->options.batch : 0))
		return;
	w->churn.demanded++;
	if (!has_succeeded &&
		(l.with_files + l.with_aborted + l.silent == 0 || j->options.ignores_unreachable))
		oracle_find(w, "good files fail although all machines that exist are healthy");
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++)
		if (!j->stops && m->joined_ms < j->start_ms &&
			machine_is_in_sight(m, j->start_ms) && letter_of(m->current) != j->list)
			oracle_find(w, "a machine that is gone stops the way back");
	if (l.doubts == 0 && w->server_ms + RECORD_RENEW_MS * 2 < j->start_ms &&
		j->first_turn_ms > j->start_ms + j->first_turn_within_ms)
		oracle_find(w, "a job waits for a machine that is known to be gone");
}

static bool is_alone(const struct world *w, const struct job *j)
{
	for (const struct job *o = w->jobs; o < w->jobs + w->job_count; o++)
		if (o != j && o->has_begun &&
			(o > j || o->state != JOB_ENDED || o->ended_ms > j->start_ms + NOTICE_MS))
			return false;
	return true;
}

/* Returns from when the machine gives a job no reason to wait, or NEVER. */
static uint64_t find_rest_ms(const struct world *w, const struct job *j, const struct machine *m)
{
	if (m->power == SHUT_DOWN && directory_remembers(w, m))
		return m->down_ms +
		       MAX(m->is_rebooting && !m->is_ignored ? j->options.wait_ms / 2 : 0,
			       RECORD_LEAVING_S * UINT64_C(1000));
	if (m->power != UP || m->version != THIS_VERSION || m->owes_command ||
		m->fetch_has_failed || m->job_ms != 0)
		return NEVER;
	return MAX(MAX(m->worked_ms, m->seen_ms), m->cut_ms);
}

/* A machine that has shut down counts for half of --wait at most. If the others have nothing left
 * to do, the job must then go on or end, unless --expect makes it wait for a replacement. */
void user_sees_round(struct world *w, const struct job *j)
{
	uint64_t rest_ms = MAX(
		MAX(j->start_ms, j->acted_ms), w->server_ms + VERDICT_DOUBT_S * 1000);
	size_t down = 0, suspects = 0;

	if (w->now_ms < MAX(rest_ms, j->cut_until_ms) + RECHECK_MS)
		return;
	for (const struct machine *m = w->machines;
		m < w->machines + w->count && rest_ms < w->now_ms; m++) {
		rest_ms = MAX(rest_ms, find_rest_ms(w, j, m));
		down += m->power == SHUT_DOWN;
		suspects += m->power == SHUT_DOWN && j->first.is_staged && m->had_turn &&
		            m->left_in_hook == j->list && !m->is_ignored &&
		            !j->options.ignores_unreachable;
	}
	if (down > 0 && rest_ms < w->now_ms - RECHECK_MS && count_up(w) > 0 &&
		count_up(w) + suspects >= j->options.expected)
		oracle_find(w, "a job waits for a machine that has had its time");
}

/* UNKNOWABLE: what another job has done since this one's last round, or while it was cut off. */
static bool has_unseen_rival(const struct world *w, const struct job *j)
{
	for (const struct job *o = w->jobs; o < w->jobs + w->job_count; o++)
		if (o != j && o->has_begun && j != w->last_begun &&
			(o->acted_ms + NOTICE_MS > w->now_ms || was_just_cut_off(w, j)))
			return true;
	return false;
}

void user_sees_end(struct world *w, const struct job *j)
{
	enum lead_outcome outcome = j->screen.outcome;
	bool has_succeeded = outcome == OUTCOME_RELEASED || outcome == OUTCOME_HELD;

	if ((has_succeeded || outcome == OUTCOME_REVERTED) && !has_unseen_rival(w, j))
		judge_outcome(w, j, outcome);
	if (w->churn.jobs != 0 && is_alone(w, j) && w->disputed_ms < j->start_ms)
		demand_success(w, j, has_succeeded);
}
