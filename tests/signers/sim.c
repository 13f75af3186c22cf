/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Simulates a channel with signers, with the pure modules and real signatures. A seed draws changes
 * of signers, releases, holds, rollbacks, restarts and machines that are off. Removed keys sign
 * whatever they can. Records and histories travel and are stored as text.
 *
 * The checks use only what the simulation itself has noted: who signed a record, which list of
 * signers the owner gave, and which of those changes a machine has been told.
 *
 *     sim FIRST LAST      prints the first finding, and then exits with 1
 */
#include <sodium.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/rng.h"
#include "share/publish/plan.h"
#include "share/steps/course.h"

enum { OWNER, PEOPLE = 5, MACHINES = 4, STEPS = 80 };
enum { HONEST = 1, FORGED }; /* the first byte of a list */

struct person {
	uint8_t key[32], secret[64];
	char name[8];
	struct grant kept; /* the last grant that the owner has signed for this person */
};

struct machine {
	struct addr at;
	bool is_off;
	size_t told; /* the newest change of signers that it has been told */
	struct channel_state state;
	struct history history;
	struct record current;
};

static struct {
	unsigned long seed;
	struct rng rng;
	struct channel channel;
	struct person people[PEOPLE];
	struct machine machines[MACHINES];
	bool is_listed[STEPS + 1][PEOPLE]; /* after each change */
	size_t changes;
	uint64_t now_s;
	uint8_t files; /* counts the lists */
} world;

static void check(bool holds, const char *finding)
{
	if (holds)
		return;
	printf("seed %lu: %s\n", world.seed, finding);
	exit(1);
}

static uint32_t draw(uint32_t bound)
{
	return rng_below(&world.rng, bound);
}

/* A record's time says who has signed it. */
static uint64_t time_for(size_t person)
{
	return (world.now_s += PEOPLE) + person;
}

static size_t author_of(const struct record *r)
{
	return r->time_s % PEOPLE;
}

/* ---- Machines ---- */

static struct record carry(const struct record *r)
{
	struct record arrived = {};
	char text[RECORD_LINE];

	return record_parse(&arrived, &world.channel, text, record_write(r, text))
	               ? arrived
	               : (struct record){};
}

static void carry_state(
	struct channel_state *to, const struct channel_state *from, const struct addr *self)
{
	channel_state_merge(to,
		&(struct channel_state){.record = carry(&from->record),
			.before = carry(&from->before),
			.staged = carry(&from->staged)},
		self);
}

static void carry_history(struct history *to, const struct history *from)
{
	char text[HISTORY_TEXT_MAX];

	(void)history_read(to, &world.channel, text, history_write_all(from, text));
}

/* A machine without a release takes the one before the newest if it gets that first. */
static void follow(struct machine *m)
{
	const struct course course = {
		&m->state, .self = m->at, .current = course_release_of(&m->current)};
	const struct record *r = course_to_run(&course), *second = course_to_prefetch(&course);

	if (second && !second->is_staged && draw(2))
		r = second;
	if (!r)
		return;
	check(world.is_listed[m->told][author_of(r)], "a machine installs a removed key's record");
	m->current = *r;
}

static void tell(struct machine *m, const struct channel_state *s, size_t change)
{
	carry_state(&m->state, s, &m->at);
	history_add_state(&m->history, &m->state);
	m->told = change > m->told ? change : m->told;
	follow(m);
}

static void ask_another(struct machine *m)
{
	const struct machine *other = &world.machines[draw(MACHINES)];

	if (m->is_off || other->is_off)
		return;
	tell(m, &other->state, other->told);
	carry_history(&m->history, &other->history);
}

static void restart(struct machine *m)
{
	const struct machine saved = *m;

	*m = (struct machine){saved.at, .told = saved.told, .current = saved.current};
	carry_history(&m->history, &saved.history);
	if (draw(4) == 0) /* somebody has deleted its releases */
		m->current = (struct record){};
	tell(m, &saved.state, 0);
}

/* ---- Commands ---- */

struct command {
	size_t person;
	struct fleet_view view;
	struct history history;
	struct grant grant;
	struct plan_request request;
};

/* Returns false if no machine that is up knows the last change: dht publish then refuses. */
static bool listen_to_fleet(struct command *c)
{
	bool is_known = false;

	c->view.question.goal = &c->view.state.record;
	for (struct machine *m = world.machines; m < world.machines + MACHINES; m++) {
		if (m->is_off)
			continue;
		carry_state(&c->view.state, &m->state, NULL);
		carry_history(&c->history, &m->history);
		is_known = is_known || m->told == world.changes;
	}
	return is_known;
}

static void sign(const struct command *c, struct record *r)
{
	r->grant = c->grant;
	r->time_s = time_for(c->person);
	record_sign(r, &world.channel, world.people[c->person].secret);
}

/* A machine that has missed a change fetches the history from the others. */
static void spread(struct command *c, const struct channel_state *next)
{
	channel_state_merge(&c->view.state, next, NULL);
	for (struct machine *m = world.machines; m < world.machines + MACHINES; m++) {
		bool has_missed = m->told != world.changes && !c->request.opens_term;
		if (m->is_off)
			continue;
		tell(m, &c->view.state, world.changes);
		if (has_missed)
			carry_history(&m->history, &c->history);
	}
}

static void choose_earlier_files(struct command *c)
{
	const struct record *r = &c->history.records[draw((uint32_t)c->history.count)];

	check(r->list[0] != FORGED,
		"a rollback leads to files that a key signed after its removal");
	memcpy(c->request.list, r->list, sizeof(r->list));
	c->request.is_rollback = true;
}

static void hold(struct command *c, struct record staged)
{
	struct machine *canary = &world.machines[draw(MACHINES)];

	sign(c, &staged);
	spread(c, &(struct channel_state){.staged = staged});
	staged.machine = canary->at;
	record_sign(&staged, &world.channel, world.people[c->person].secret);
	if (!canary->is_off)
		tell(canary, &(struct channel_state){.staged = staged}, 0);
}

static void publish(size_t person)
{
	struct command c = {person, .request.list = {HONEST, ++world.files}};

	if (!listen_to_fleet(&c))
		return;
	const struct grant *g = grants_find(&c.history.signers, world.people[person].key);
	bool is_listed = world.is_listed[world.changes][person];
	check(!g || is_listed, "the list of signers has a removed key");
	if (!is_listed)
		return;
	check(g || person == OWNER, "a listed signer is locked out");
	c.grant = g ? *g : (struct grant){};
	if (c.history.count > 0 && draw(4) == 0)
		choose_earlier_files(&c);
	else if (channel_state_is_staged(&c.view.state) && draw(2)) /* --continue */
		memcpy(c.request.list, c.view.state.staged.list, sizeof(c.request.list));
	else
		c.request.in_batches = c.history.count > 0 && draw(3) == 0;
	struct plan plan = plan_release(&c.view, &c.request, world.now_s);
	if (plan.step == PLAN_STAGE)
		hold(&c, plan.record);
	if (plan.step != PLAN_RELEASE)
		return;
	sign(&c, &plan.release.record);
	if (draw(2)) /* the publisher may not know the release before */
		plan.release.before = (struct record){};
	spread(&c, &plan.release);
	for (struct machine *m = world.machines; m < world.machines + MACHINES; m++)
		check(m->is_off || m->state.record.sequence == plan.record.sequence,
			"a listed signer is locked out");
}

static void check_history(const struct history *before, const struct history *after)
{
	for (const struct record *r = before->records; r < before->records + before->count; r++) {
		const struct record *kept = history_find(after, r->sequence);
		check(kept != NULL, "a change loses the history");
		check(strcmp(record_signer(kept), world.people[author_of(kept)].name) == 0,
			"the history names the wrong signer");
	}
}

static void grant_signers(struct history *h, uint32_t term)
{
	for (size_t i = OWNER + 1; i < PEOPLE; i++) {
		struct person *p = &world.people[i];
		if (!world.is_listed[world.changes][i])
			continue;
		memcpy(p->kept.key, p->key, sizeof(p->key));
		strcpy(p->kept.name, p->name);
		grant_sign(&p->kept, term, &world.channel, world.people[OWNER].secret);
		history_add_signer(h, &p->kept);
	}
}

static void change_signers(void)
{
	struct command c = {OWNER, .request.opens_term = true};
	struct record had[MACHINES];

	if (!listen_to_fleet(&c) || c.view.state.record.sequence == 0)
		return;
	memcpy(c.request.list, c.view.state.record.list, sizeof(c.request.list));
	if (channel_state_is_staged(&c.view.state) || draw(3) == 0)
		choose_earlier_files(&c);
	world.changes++;
	for (size_t i = 0; i < PEOPLE; i++)
		world.is_listed[world.changes][i] = i == OWNER || draw(2);
	for (size_t i = 0; i < MACHINES; i++)
		had[i] = world.machines[i].current;
	struct plan plan = plan_release(&c.view, &c.request, world.now_s);
	const struct history before = c.history;
	history_confirm(&c.history, &world.channel, world.people[OWNER].secret);
	sign(&c, &plan.release.record);
	spread(&c, &plan.release);
	history_add_state(&c.history, &c.view.state);
	grant_signers(&c.history, grant_term_of(plan.record.sequence));
	for (struct machine *m = world.machines; m < world.machines + MACHINES; m++) {
		const struct record *old = &had[m - world.machines];
		if (m->is_off)
			continue;
		carry_history(&m->history, &c.history);
		check_history(&before, &m->history);
		check(record_has_list(&m->current, c.request.list), "a change has other files");
		check(!record_has_list(old, c.request.list) || record_equal(old, &m->current),
			"a machine switches for a change");
	}
}

/* ---- A removed key ---- */

static uint32_t draw_number(const struct machine *m, uint32_t term)
{
	const uint32_t newest = channel_state_goal(&m->state)->sequence, first = term * 10000;
	const uint32_t numbers[] = {
		first + 1, first + 2, first + 9999, first + 10000, newest, newest + 1};

	return numbers[draw(countof(numbers))];
}

/* The person may also make a grant up, or give an old one the present term. */
static struct grant draw_grant(const struct person *p, const struct machine *m)
{
	uint32_t present = m->state.record.sequence / 10000;
	struct grant g = p->kept;

	switch (draw(6)) {
	case 0: grant_sign(&g, present, &world.channel, p->secret); return g;
	case 1: store_be16(g.term, (uint16_t)present); return g;
	case 2: return m->history.signers.all[0];
	default: return g;
	}
}

static void forge(size_t person, struct machine *m)
{
	const struct person *p = &world.people[person];
	struct command c = {person, .grant = draw_grant(p, m)};
	struct record r = {draw_number(m, grant_term(&p->kept)), .list = {FORGED}};
	struct history *offered = &c.history;
	struct channel_state s = {};

	if (m->is_off || !grant_exists(&p->kept) || world.is_listed[world.changes][person] ||
		m->told != world.changes)
		return;
	struct record *places[] = {&s.record, &s.before, &s.staged}, *place = places[draw(3)];
	if (place == &s.before) /* only the previous files can stand in */
		memcpy(r.list, m->state.record.previous, sizeof(r.list));
	r.is_staged = place == &s.staged;
	r.machine = r.is_staged ? m->at : r.machine;
	sign(&c, &r);
	*place = offered->records[offered->count++] = r;
	offered->signers = (struct grants){{c.grant}, 1};
	tell(m, &s, 0);
	carry_history(&m->history, offered);
	check(m->state.before.sequence == 0 ||
			world.is_listed[m->told][author_of(&m->state.before)],
		"a machine passes a removed key's record on");
	check(m->state.staged.sequence == 0 ||
			world.is_listed[m->told][author_of(&m->state.staged)],
		"a machine passes a removed key's record on");
}

/* ---- A seed ---- */

static void begin(unsigned long seed)
{
	memset(&world, 0, sizeof(world));
	world.seed = seed;
	rng_init(&world.rng, seed);
	for (size_t i = 0; i < PEOPLE; i++) {
		struct person *p = &world.people[i];
		crypto_sign_seed_keypair(p->key, p->secret, (uint8_t[32]){(uint8_t)i});
		snprintf(p->name, sizeof(p->name), i == OWNER ? "owner" : "p%zu", i);
	}
	memcpy(world.channel.key, world.people[OWNER].key, sizeof(world.channel.key));
	world.is_listed[0][OWNER] = true;
	for (struct machine *m = world.machines; m < world.machines + MACHINES; m++)
		m->at.port = (uint16_t)(1 + m - world.machines);
	publish(OWNER);
}

static void step(void)
{
	struct machine *m = &world.machines[draw(MACHINES)];

	switch (draw(8)) {
	case 0: change_signers(); break;
	case 1: m->is_off = true; break;
	case 2: restart(m); break;
	case 3: ask_another(m); break;
	case 4:
	case 5: publish(draw(PEOPLE)); break;
	default:
		for (size_t person = OWNER + 1; person < PEOPLE; person++)
			forge(person, m);
	}
}

int main(int argc, char **argv)
{
	if (argc != 3 || sodium_init() < 0)
		return 2;
	for (unsigned long seed = strtoul(argv[1], NULL, 10); seed <= strtoul(argv[2], NULL, 10);
		seed++) {
		begin(seed);
		for (int i = 0; i < STEPS; i++)
			step();
	}
	return 0;
}
