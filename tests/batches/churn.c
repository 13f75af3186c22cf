/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Draws the life of one fleet: several jobs, one after the other, while machines come and go. The
 * hook, the release, the command, its options and the events are drawn independently. No draw may
 * depend on what dht can cope with: oracle_user.c alone says what cannot be demanded.
 */
#include "sim.h"

#define REBOOT_MAX_MS 90000
#define JOINERS_MAX   6

static bool one_in(struct world *w, uint32_t number)
{
	return rng_below(&w->rng, number) == 0;
}

static struct machine *any_machine(struct world *w)
{
	return &w->machines[rng_below(&w->rng, (uint32_t)w->count)];
}

struct world *world_of_churn(uint64_t seed)
{
	struct world *w = world_new(seed * 3 + 1);
	struct churn *c = &w->churn;

	for (size_t count = world_between(w, 3, 6); w->honest < count;)
		world_add_follower(w)->installed = FORMER;

	w->is_calm = false;
	w->job_count = 0;

	c->jobs = world_between(w, 2, JOBS_MAX);
	c->hook_reboots = one_in(w, 2);
	c->tells_power_off = one_in(w, 2);
	c->reboot_ms = world_between(w, 5000, REBOOT_MAX_MS);
	c->start_ms = one_in(w, 3) ? world_between(w, 1000, 20000) : 0;
	c->next_list = RELEASE;
	rng_init(&c->power, ~seed);
	w->loss_permille = one_in(w, 4) ? 10 : 0;
	if (one_in(w, 6)) /* a machine does not survive a downgrade */
		*(one_in(w, 2) ? &c->shuts_down : &c->crashes) = list_bit(
			one_in(w, 2) ? OLDEST : FORMER);
	return w;
}

/* ---- Jobs ---- */

static uint8_t draw_list(struct world *w, bool is_good)
{
	uint8_t list = w->churn.next_list++;

	switch (is_good ? 0 : rng_below(&w->rng, 8)) {
	case 5: w->broken |= list_bit(list); break;
	case 6: w->churn.shuts_down |= list_bit(list); break;
	case 7: *(one_in(w, 2) ? &w->churn.shuts_down : &w->churn.crashes) |= list_bit(list); break;
	default: break;
	}
	return list;
}

static uint32_t find_last_rollout(const struct world *w)
{
	const struct record *r = w->history.records;

	while (r->sequence > 2 && (!r->is_staged || record_is_rollback(r)))
		r++;
	return r->sequence;
}

/* Any command may follow any outcome. dht may refuse it. */
static void draw_command(struct world *w, struct job *j, bool is_last)
{
	const struct record *newest = w->history.records;

	j->list = 0;
	switch (is_last ? 0 : rng_below(&w->rng, j == w->jobs ? 4 : 9)) {
	case 0:
	case 1: j->list = draw_list(w, is_last); break;
	case 2: j->list = draw_list(w, false), j->stops = true; break;
	case 3: j->list = OLDEST, j->number = 1; break; /* --rollback --to 1 */
	case 4: break;                                  /* --rollback */
	case 5: j->list = w->churn.next_list > RELEASE ? w->churn.next_list - 1 : OLDEST; break;
	case 6: j->kind = CONTINUES, j->number = newest->sequence; break;
	default: j->kind = ABORTS, j->number = find_last_rollout(w);
	}
}

static size_t count_existing(const struct world *w)
{
	size_t count = 0;

	for (const struct machine *m = w->machines; m < w->machines + w->count; m++)
		count += !m->is_removed;
	return count;
}

static uint64_t turn_ms(const struct world *w)
{
	const struct churn *c = &w->churn;

	return w->command_ms + 5000 +
	       (c->hook_reboots ? c->reboot_ms + c->start_ms + w->command_ms : 0);
}

/* The guide says to allow time for all the reboots. A short --wait has room for two. The user may
 * follow the advice to ignore the machines that are gone. */
static void draw_options(struct world *w, struct job *j)
{
	w->churn.ignores_addresses = one_in(w, 6);
	j->has_time = !one_in(w, 4);
	w->is_percent = one_in(w, 4);
	w->batch = (uint32_t)(w->is_percent ? world_between(w, 10, 50) : world_between(w, 1, 2));
	w->wait_ms = (uint32_t)(2 * turn_ms(w) * (j->has_time ? count_existing(w) + 5 : 1));
	w->ignores_unreachable = one_in(w, 3);
	w->expected = one_in(w, 4) ? (uint32_t)count_existing(w) : 0;
	w->stop_after = rng_below(&w->rng, 4);
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		m->is_ignored = m->is_removed && w->churn.ignores_addresses;
		m->was_ignored = m->was_ignored || m->is_ignored;
	}
}

static void draw_events(struct world *w, struct job *j)
{
	struct churn *c = &w->churn;
	uint32_t early_ms = 3 * (uint32_t)turn_ms(w);

	if (one_in(w, 5))
		j->kill_ms = j->start_ms + world_between(w, 1000, early_ms);
	/* A download that has outlasted the last job may end in the first turns of this one. */
	for (struct machine *m = w->machines; m < w->machines + w->count; m++)
		if (m->slow_ms > j->start_ms && m->job_ms == m->slow_ms && one_in(w, 2)) {
			m->job_ms = m->slow_ms = j->start_ms + world_between(w, 0, early_ms);
			world_wake(w, m, m->job_ms);
		}
	c->next_job_ms = one_in(w, 5) ? j->start_ms + world_between(w, 1, early_ms) : NEVER;
	for (enum churn_event e = 0; e < CHURN_EVENTS; e++) {
		uint64_t at_ms = world_between(w, 0, one_in(w, 3) ? w->wait_ms : early_ms);
		bool is_rare = e == LOSES_POWER || e == DIRECTORY_RESTARTS;
		c->event_ms[e] = one_in(w, is_rare ? 12 : 4) ? j->start_ms + at_ms : NEVER;
	}
}

/* A job that begins beside another one is from the same pipeline, and has the same options. */
static void draw_job(struct world *w, bool is_beside)
{
	struct job *j = &w->jobs[w->job_count++];

	draw_command(w, j, w->job_count == w->churn.jobs);
	if (is_beside)
		j->has_time = j[-1].has_time;
	else
		draw_options(w, j);
	j->start_ms = w->now_ms + world_between(w, 100, is_beside || one_in(w, 2) ? 5000 : 120000);
	j->first_turn_within_ms = 2 * (turn_ms(w) + RECORD_LEAVING_S * 1000) + w->churn.reboot_ms;
	draw_events(w, j);
	world_trace(w,
		"next job: kind %d, list %c, number %u, stops %d after %u, batch %u%s, wait %u ms, "
		"expect %u%s%s",
		j->kind, j->list ?: '-', j->number, j->stops, w->stop_after, w->batch,
		w->is_percent ? "%" : "", w->wait_ms, w->expected,
		w->ignores_unreachable ? ", ignores unreachable" : "",
		w->churn.ignores_addresses ? ", ignores addresses" : "");
}

/* ---- Machines ---- */

static void remove_machine(struct world *w, struct machine *m, enum power how)
{
	world_trace(w, "machine %zu is removed", (size_t)(m - w->machines));
	m->is_removed = true;
	/* A release that keeps its machine from booting has rebooted it. */
	m->powers_off = w->churn.tells_power_off && how == SHUT_DOWN &&
	                (!m->killed_by || one_in(w, 4));
	machine_halt(w, m, how, FOR_GOOD_MS);
}

/* Some machines power off, and are switched on again. */
static void reboot(struct world *w, struct machine *m, uint32_t off_one_in)
{
	m->powers_off = w->churn.tells_power_off && rng_below(&w->churn.power, off_one_in) == 0;
	machine_halt(w, m, SHUT_DOWN, w->churn.reboot_ms);
}

/* Machines that join together share a line, and so finish their downloads together. */
static void scale_out(struct world *w)
{
	uint64_t slow_ms = one_in(w, 2) ? w->now_ms + world_between(w, 0, w->wait_ms * 2) : 0;

	for (size_t n = world_between(w, 1, 3); n > 0 && w->count < w->honest + JOINERS_MAX; n--) {
		world_trace(w, "machine %zu joins", w->count);
		world_add_new_machine(w)->slow_ms = slow_ms;
	}
}

/* Returns false if the event has to wait for its moment. */
static bool happen(struct world *w, enum churn_event e)
{
	struct machine *m = any_machine(w);

	if (e == SCALES_OUT) {
		scale_out(w);
		return true;
	}
	if (e == DIRECTORY_RESTARTS) {
		world_trace(w, "the directory restarts");
		world_restart_directory(w, world_between(w, 0, 5000));
		return true;
	}
	if (m->power != UP || count_existing(w) <= 2 || (e == LEAVES_IN_HOOK && !m->command_ms))
		return false;
	if (e == REBOOTS)
		reboot(w, m, 2);
	else
		remove_machine(w, m, e == LOSES_POWER ? CRASHED : SHUT_DOWN);
	w->wake_ms = 0;
	return true;
}

bool churn_is_bad(const struct world *w, uint8_t list)
{
	return (w->broken | w->churn.shuts_down | w->churn.crashes) & list_bit(list);
}

/* As the guide's hook, it reboots for each list that is not installed yet. */
bool churn_hook_halts(struct world *w, struct machine *m)
{
	const struct churn *c = &w->churn;
	uint8_t list = letter_of(m->current);

	if (c->jobs == 0 || m->installed == list)
		return false;
	bool is_new_with_former = m->installed == 0 && list == FORMER;
	m->installed = list;
	if ((c->shuts_down | c->crashes) & list_bit(list) && !is_new_with_former) {
		m->killed_by = list;
		remove_machine(w, m, c->crashes & list_bit(list) ? CRASHED : SHUT_DOWN);
	} else if (c->hook_reboots) {
		reboot(w, m, 10);
	}
	return m->power != UP;
}

void churn_tick(struct world *w)
{
	struct churn *c = &w->churn;

	if (c->jobs == 0)
		return;
	bool is_idle = true;
	for (const struct job *j = w->jobs; j < w->jobs + w->job_count; j++)
		is_idle = is_idle && j->state == JOB_ENDED;
	if (w->job_count < c->jobs && (is_idle || w->now_ms >= c->next_job_ms))
		draw_job(w, !is_idle);
	for (enum churn_event e = 0; e < CHURN_EVENTS; e++)
		if (w->now_ms >= c->event_ms[e] && happen(w, e))
			c->event_ms[e] = NEVER;
}
