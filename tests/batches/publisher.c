/* SPDX-License-Identifier: BSD-2-Clause */
/* A publisher. Its steps are those of src/share/publish/waiting.c and channel/fleet.c. */
#include "share/peers/fanout.h"
#include "sim.h"

#define LOOKUP_FAILS_MS 3000
#define LAST_CALL_MS    200 /* as in fleet.h */

/* One request of a round. */
struct request {
	size_t index; /* in the publisher's view */
	uint64_t arrives_ms, ends_ms;
	bool has_turn, is_answered;
};

struct publisher {
	struct lead lead;
	struct fleet_view view;
	struct channel_state body; /* of the round */
	bool is_in_round;
	uint64_t wake_ms;
	size_t request_count;
	struct request requests[MACHINES_MAX];
	struct verdict_machine machines[MACHINES_MAX];
	struct machine *real[MACHINES_MAX]; /* by the index in the view */
};

static struct publisher publishers[JOBS_MAX]; /* of the one world that runs */

static bool is_cut(const struct world *w, const struct job *j)
{
	return w->now_ms >= j->cut_from_ms && w->now_ms < j->cut_until_ms;
}

bool job_reaches(const struct world *w, const struct job *j, const struct machine *m)
{
	if (m->power == SHUT_DOWN || m->power == CRASHED || w->now_ms < m->cut_ms)
		return false;
	return !is_cut(w, j) ||
	       (j->cut == CUT_FROM_MOST && (size_t)(m - w->machines) < w->honest / 3);
}

/* ---- A round ---- */

static bool is_named(const struct world *w, const struct machine *m)
{
	return m->named_ms > w->now_ms && (!w->hides_honest || is_liar(m));
}

/* Returns the TTL of an announcement that was made at that time, or 0 if it is gone. */
static uint32_t ttl_of(const struct world *w, uint64_t at_ms)
{
	uint64_t age_s = (w->now_ms - at_ms) / 1000;

	return at_ms > w->server_ms && age_s < RECORD_TTL_S ? RECORD_TTL_S - (uint32_t)age_s : 0;
}

static struct shutdown_ttls shutdown_of(
	const struct world *w, const struct job *j, const struct machine *m)
{
	uint32_t list = j->impl->view.files_tag >> 24;

	if (!j->impl->view.has_turns || w->hides_honest)
		return (struct shutdown_ttls){};
	return (struct shutdown_ttls){.turn_s = ttl_of(w, m->in_turn_ms),
		.files_s = list ? ttl_of(w, m->turn_files_ms[list - 'a']) : 0,
		.off_s = ttl_of(w, m->off_ms)};
}

/* Returns the time that it takes. */
static uint64_t look_up(struct world *w, struct job *j)
{
	struct fleet_view *v = &j->impl->view;
	bool answers = w->now_ms >= w->server_ms && !(is_cut(w, j) && j->cut == CUT_FROM_ALL);
	size_t first = rng_below(&w->rng, (uint32_t)w->count);

	for (size_t n = 0; answers && n < w->count; n++) {
		size_t i = (first + n) % w->count;
		if (j->is_listed[i] || (!is_named(w, &w->machines[i]) &&
					       shutdown_of(w, j, &w->machines[i]).turn_s == 0))
			continue;
		j->is_listed[i] = true;
		j->listed_count++;
		j->impl->real[v->count] = &w->machines[i];
		verdict_add_machine(v, w->machines[i].at);
	}
	for (size_t i = 0; i < v->count; i++) {
		struct verdict_machine *m = &v->machines[i];
		m->is_ignored = j->impl->real[i]->is_ignored;
		if (answers)
			verdict_note_shutdown(m, shutdown_of(w, j, j->impl->real[i]), RECORD_TTL_S);
		if (answers)
			verdict_note_lookup(m, is_named(w, j->impl->real[i]),
				(uint32_t)((j->impl->real[i]->named_ms - w->now_ms) / 1000));
		else
			verdict_note_lookup(m, m->is_named, m->is_leaving ? 0 : RECORD_TTL_S);
	}
	v->question.has_lookup = answers;
	v->question.uptime_s = answers ? (uint32_t)((w->now_ms - w->server_ms) / 1000) : 0;
	return answers ? 0 : LOOKUP_FAILS_MS;
}

/* A lost request costs the time until the next try. If only its response is lost, it has arrived.
 */
static struct request draw_request(struct world *w, size_t index, uint64_t start_ms)
{
	struct request r = {index, NEVER, .ends_ms = start_ms + FANOUT_MS};

	for (uint64_t try = 0; try < FANOUT_TRIES && !r.is_answered; try++) {
		uint64_t sent_ms = start_ms + try * FANOUT_HEDGE_MS + world_between(w, 1, 40);
		r.is_answered = rng_below(&w->rng, 1000) >= w->loss_permille;
		if (r.is_answered || (try == FANOUT_TRIES - 1 && rng_below(&w->rng, 2)))
			r.arrives_ms = sent_ms;
	}
	return r;
}

static void cut_short(struct request *r, uint64_t ends_ms)
{
	r->ends_ms = ends_ms;
	if (r->arrives_ms > ends_ms) {
		r->arrives_ms = NEVER;
		r->is_answered = false;
	}
}

/* Returns whether the network has not carried this turn before. */
static bool note_turn(struct world *w, struct job *j, const struct machine *m, uint32_t sequence)
{
	bool is_new = j->turn_for[m - w->machines] != sequence;

	j->turn_for[m - w->machines] = sequence;
	return is_new;
}

static void begin_round(struct world *w, struct job *j)
{
	struct publisher *p = j->impl;
	uint64_t start_ms = w->now_ms + look_up(w, j);
	bool gives_turns = false;

	p->is_in_round = true;
	j->round_ms = p->wake_ms = w->now_ms;
	p->body = j->state == JOB_LEADS ? p->view.state : (struct channel_state){};
	j->turn = p->lead.own;
	p->request_count = 0;
	for (size_t i = 0; i < p->view.count; i++) {
		struct verdict_machine *m = &p->machines[i];
		if (!verdict_is_to_be_asked(m))
			continue;
		struct request *r = &p->requests[p->request_count];
		*r = draw_request(w, i, start_ms + p->request_count++ / FANOUT_WIDTH * TICK_MS);
		if (p->view.is_last_call && m->is_silent)
			cut_short(r, start_ms + LAST_CALL_MS);
		r->has_turn = j->state == JOB_LEADS && lead_gives_turn(&p->lead, m);
		if (r->has_turn && note_turn(w, j, p->real[i], j->turn.sequence))
			gives_turns = true;
		m->asked_ms = start_ms;
	}
	if (gives_turns)
		oracle_gives_turns(w, j);
}

static void deliver(struct world *w, struct job *j, struct request *r)
{
	struct verdict_machine *m = &j->impl->machines[r->index];
	struct machine *real = j->impl->real[r->index];
	struct channel_state body = j->impl->body;

	if (r->has_turn)
		user_sees_turn(real, j);
	r->arrives_ms = NEVER;
	r->is_answered = r->is_answered && job_reaches(w, j, real);
	if (!job_reaches(w, j, real))
		return;
	if (r->has_turn) {
		body.staged = j->turn;
		body.staged.machine = real->at;
		world_sign(&body.staged);
	}
	machine_receive(w, real, &body);
	if (!r->is_answered)
		return;
	r->ends_ms = w->now_ms;
	channel_state_merge(&j->impl->view.state, &real->held, NULL);
	verdict_note_answer(m, real->power == REPLACED ? NULL : &real->status);
	m->record = *channel_state_goal(&real->held);
	channel_state_merge(&j->heard, &real->held, NULL);
	if (channel_state_has_turn(&real->held, &real->at))
		note_turn(w, j, real, real->held.staged.sequence);
	j->has_heard[real - w->machines] = true;
	j->heard_current[real - w->machines] = real->status.current;
	if (!real->status.is_gone)
		j->has_heard_hook[real - w->machines] = real->status.command == COMMAND_RUNNING;
	if (j->state == JOB_LISTENS && letter_of(real->current) == OLDEST &&
		real->status.current == real->current.sequence)
		j->has_heard_rollback = true;
	if (real->status.report.state == REPORT_COMPLETE && real->status.list[0] == j->list)
		j->has_heard_success[real - w->machines] = true;
}

/* Returns whether the round is over. */
static bool advance_round(struct world *w, struct job *j)
{
	j->impl->wake_ms = NEVER;
	for (struct request *r = j->impl->requests; r < j->impl->requests + j->impl->request_count;
		r++) {
		if (w->now_ms >= r->arrives_ms)
			deliver(w, j, r);
		uint64_t next_ms = r->arrives_ms != NEVER ? r->arrives_ms : r->ends_ms;
		if (next_ms > w->now_ms && next_ms < j->impl->wake_ms)
			j->impl->wake_ms = next_ms;
	}
	if (j->impl->wake_ms != NEVER)
		return false;
	bool has_waited = false;
	for (const struct request *r = j->impl->requests;
		r < j->impl->requests + j->impl->request_count; r++) {
		j->impl->machines[r->index].is_silent = !r->is_answered;
		has_waited = has_waited || !r->is_answered;
	}
	j->silent_rounds += has_waited && !j->impl->view.is_last_call;
	j->impl->view.question.goal = channel_state_goal(&j->impl->view.state);
	j->impl->is_in_round = false;
	return true;
}

/* ---- The steps ---- */

static void sign(struct world *w, struct job *j, struct channel_state next)
{
	struct record *r = next.record.sequence ? &next.record : &next.staged;

	world_sign(r);
	world_trace(w, "publisher %zu signs %u%c, previous %c%s", (size_t)(j - w->jobs),
		r->sequence, r->list[0], r->previous[0] ? r->previous[0] : '-',
		r->is_staged ? ", staged" : "");
	j->has_promoted = j->has_promoted || (!r->is_staged && r->list[0] == j->list);
	user_sees_record(w, j, r);
	history_add(&w->history, r);
	j->acted_ms = w->now_ms;
	channel_state_merge(&j->heard, &next, NULL);
	channel_state_merge(&j->impl->view.state, &next, NULL);
	channel_state_merge(&j->held, &j->impl->view.state, NULL);
	if (j->is_cut_at_revert && r->is_staged && lead_is_reverting(&j->impl->lead)) {
		j->cut_from_ms = w->now_ms;
		j->cut_until_ms = w->now_ms + world_between(w, 20000, 55000);
		w->jobs[1].start_ms = w->now_ms + 1000;
	}
}

static void end(struct world *w, struct job *j)
{
	j->state = JOB_ENDED;
	j->ended_ms = w->now_ms;
	if (j->is_repeated && channel_state_is_staged(&j->heard))
		j[1].start_ms = w->now_ms + world_between(w, 100, 90000);
}

/* Sets the request's list. Returns false if the job refuses. */
static bool choose_list(struct world *w, struct job *j, struct plan_request *request)
{
	if (j->kind != PUBLISHES) {
		j->named = j->number ? *history_find(&w->history, j->number) : w->jobs[0].first;
		const struct plan_name name = {j->named.sequence, .aborts = j->kind == ABORTS};
		if (plan_find_named(&j->impl->view, &w->history, &name, request) == PLAN_ALLOWED)
			return true;
		oracle_job_plans(w, j, NULL);
		return false;
	}
	const uint8_t *list = j->list ? &j->list : plan_rollback_list(&j->impl->view, &w->history);
	if (j->list == 0)
		oracle_job_rolls_back(w, j, list);
	if (!list || list[0] == 0)
		return false;
	request->is_rollback = j->list == 0 || j->number != 0;
	request->list[0] = list[0];
	return true;
}

static void note_begin(struct world *w, struct job *j, const struct record *own)
{
	const struct record *newest = channel_state_goal(&j->heard);

	/* A later job may have led the fleet away from the rollback. */
	if (newest->list[0] != OLDEST && newest->previous[0] != OLDEST)
		j->has_heard_rollback = false;
	j->has_begun = true;
	j->first = j->last = *own;
	j->screen.ways = way_out_of_lead(&j->impl->lead, &j->impl->view, &w->history);
	j->leads_back = own->list[0] == own->previous[0];
	j->reverts = j->leads_back && own->list[0] == j->impl->view.state.record.list[0];
	w->last_begun = j;
}

static void begin(struct world *w, struct job *j)
{
	struct plan_request request = {.in_batches = j->options.batch != 0};

	/* It knows no release, or cannot ask the directory. */
	if (j->impl->view.state.record.sequence == 0 || !j->impl->view.question.has_lookup ||
		!choose_list(w, j, &request)) {
		end(w, j);
		return;
	}
	j->list = request.list[0];
	j->is_rollback = request.is_rollback;
	request.id = plan_make_id(rng_u64(&w->rng));
	if (j->has_old_id)
		request.id.b[0] = 0;
	j->impl->lead = (struct lead){request.id, j->options.wait_ms,
		.batch = {j->options.batch, j->options.is_percent, j->stops,
			.stop_after = w->stop_after}};
	const struct plan plan = plan_release(
		&j->impl->view, &request, w->now_ms / 1000 - j->behind_s);
	j->was_refused = j->stops &&
	                 plan_check_hold(&j->impl->view, &plan, w->stop_after) != PLAN_ALLOWED;
	oracle_job_plans(w, j, j->was_refused ? NULL : &plan.record);
	if (j->was_refused) {
		end(w, j);
		return;
	}
	lead_begin(&j->impl->lead, &j->impl->view, &plan);
	j->state = JOB_LEADS;
	note_begin(w, j, &plan.record);
	oracle_job_begins(w, j);
	oracle_mishap_job_begins(w, j);
	if (plan.step != PLAN_NOTHING)
		sign(w, j,
			plan.record.is_staged ? (struct channel_state){.staged = plan.record}
					      : plan.release);
	j->impl->wake_ms = w->now_ms;
}

static void conclude(struct world *w, struct job *j)
{
	const struct publisher *p = j->impl;

	world_trace(w, "publisher %zu ends (%d, cause %d, hold %d)", (size_t)(j - w->jobs),
		p->lead.end, p->lead.cause, p->lead.batch.hold);
	j->has_concluded = true;
	j->screen.ways = way_out_of_lead(&p->lead, &p->view, &w->history);
	j->screen.end = p->lead.end;
	j->screen.outcome = lead_outcome(&p->lead, &p->view);
	user_sees_end(w, j);
	oracle_job_ends(w, j);
	oracle_mishap_job_ends(w, j);
	end(w, j);
}

static void decide(struct world *w, struct job *j)
{
	struct publisher *p = j->impl;
	bool had_cause = j->screen.cause != BATCH_NO_FAILURE;
	enum lead_step step = lead_next(
		&p->lead, &p->view, w->now_ms, w->now_ms / 1000 - j->behind_s);

	p->wake_ms = p->lead.poll_ms;
	j->screen.cause = p->lead.cause;
	j->screen.culprit = p->real[p->lead.culprit];
	if (!had_cause && j->screen.cause == BATCH_REFUSED)
		oracle_notes_refusal(w, j);
	if (step == LEAD_POLL) {
		user_sees_round(w, j);
	} else if (step == LEAD_END) {
		conclude(w, j);
	} else {
		j->last = p->lead.own;
		oracle_signs(w, j);
		sign(w, j, p->lead.next);
	}
}

static void start(struct world *w, struct job *j)
{
	struct publisher *p = j->impl = &publishers[j - w->jobs];

	memset(p, 0, offsetof(struct publisher, requests));
	j->state = JOB_LISTENS;
	j->options = (struct options){
		w->batch, w->wait_ms, w->expected, w->is_percent, w->ignores_unreachable};
	j->heard = w->gossip;
	p->view = (struct fleet_view){w->gossip,
		{NULL, w->expected, w->ignores_unreachable, .channel_age_s = 86400},
		.machines = p->machines};
}

void job_tick(struct world *w, struct job *j)
{
	/* Its dht share outlives it, and announces an ordinary record when it can. */
	if (!is_cut(w, j))
		world_announce(w, &j->held);
	if (j->late_ms != 0 && j->start_ms == NEVER && j[-1].state == JOB_ENDED &&
		w->jobs[0].state == JOB_ENDED)
		j->start_ms = w->now_ms + j->late_ms;
	if (j->state == JOB_ENDED || w->now_ms < j->start_ms)
		return;
	if (w->now_ms >= j->kill_ms) {
		world_trace(w, "publisher %zu is killed", (size_t)(j - w->jobs));
		end(w, j);
		return;
	}
	if (j->state == JOB_UNBORN)
		start(w, j);
	if (w->now_ms < j->impl->wake_ms)
		return;
	if (j->state == JOB_CHECKS_LIST)
		begin(w, j);
	if (j->state == JOB_ENDED)
		return;
	if (!j->impl->is_in_round)
		begin_round(w, j);
	if (!advance_round(w, j))
		return;
	if (j->state == JOB_LEADS) {
		decide(w, j);
		return;
	}
	j->state = JOB_CHECKS_LIST;
	j->impl->wake_ms = w->now_ms + world_between(w, 0, j->start_ms < START_MS + 200 ? 0 : 1000);
}
