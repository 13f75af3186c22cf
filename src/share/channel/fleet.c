/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/fleet.h"

#include <stdlib.h>
#include <time.h>

#include "share/peers/fanout.h"
#include "share/peers/lookup.h"
#include "sys/clock.h"

/* What verdict.h need not know of a machine. */
struct fleet_note {
	bool is_holder;
	bool is_named, is_done; /* in this round's lookups */
	uint32_t ttl_s;
	bool is_old;          /* its dht share is of version 0.5.0 */
	struct record record; /* the goal that it has answered with, */
	bool has_turn;        /* and whether that is a staged record which names it */
	char silence[FANOUT_WHY_MAX];
};

/* Returns c->count if there is no such machine. */
static size_t index_of(const struct fleet *c, struct addr at)
{
	size_t i = 0;

	while (i < c->count && !addr_equal(&c->machines[i].at, &at))
		i++;
	return i;
}

/* ---- The directory ---- */

static bool make_room(struct fleet *c, size_t more)
{
	void *machines = reallocarray(c->machines, c->count + more + 1, sizeof(*c->machines));

	c->machines = machines ? machines : c->machines;
	void *notes = reallocarray(c->notes, c->count + more + 1, sizeof(*c->notes));
	c->notes = notes ? notes : c->notes;
	return machines && notes;
}

static int add_named(struct fleet *c, enum record_role role, uint32_t number)
{
	const struct dht_hash key = record_key(c->channel, role, number);
	struct dht_answer *a = NULL;
	int err = dht_get(c->dht, &key, 1, &a);

	if (err == 0 && !make_room(c, a->provider_count))
		err = DHT_ERR_MEMORY;
	for (size_t i = 0; err == 0 && i < a->provider_count; i++) {
		const struct addr at = lookup_address(&a->providers[i]);
		size_t index = index_of(c, at);
		struct fleet_note *note = &c->notes[index];
		if (index == c->count) {
			c->machines[c->count++] = (struct verdict_machine){.at = at};
			*note = (struct fleet_note){0};
		}
		note->is_holder = note->is_holder || role == RECORD_HOLDER;
		note->is_done = note->is_done || role == RECORD_DONE;
		note->is_named = note->is_named || role == RECORD_FOLLOWER;
		note->ttl_s = role == RECORD_FOLLOWER ? a->providers[i].ttl_s : note->ttl_s;
	}
	dht_answers_free(a, 1);
	return err;
}

/* A follower that has started before its dht share may have left an entry without a port. */
static bool is_ignored(const struct fleet *c, const struct verdict_machine *m)
{
	for (size_t i = 0; m->at.port == 0 && i < c->count; i++)
		if (c->machines[i].at.port != 0 && c->machines[i].is_follower &&
			ip_equal(&c->machines[i].at.ip, &m->at.ip))
			return true;
	return c->ignored && prefixes_contain(c->ignored->networks, c->ignored->count, &m->at.ip);
}

/* The uptime is asked for afterwards, so that a restart in between shows. */
static int look_up(struct fleet *c)
{
	struct dht_server_info server = {0};
	uint64_t began_ms = clock_ms();

	for (size_t i = 0; i < c->count; i++)
		c->notes[i].is_named = c->notes[i].is_done = false;
	int err = add_named(c, RECORD_HOLDER, 0);
	if (err == 0)
		err = add_named(c, RECORD_FOLLOWER, 0);
	for (size_t i = 0; i < c->count; i++)
		verdict_note_lookup(&c->machines[i],
			err ? c->machines[i].is_named : c->notes[i].is_named, c->notes[i].ttl_s);
	for (size_t i = 0; i < c->count; i++)
		c->machines[i].is_ignored = is_ignored(c, &c->machines[i]);
	c->question.has_lookup = err == 0 && dht_ping(c->dht, &server) == 0;
	uint64_t took_s = (clock_ms() - began_ms) / 1000;
	c->question.uptime_s = server.uptime_s > took_s ? server.uptime_s - (uint32_t)took_s : 0;
	c->began_s = time(NULL) - (time_t)took_s;
	return err;
}

/* Only the directory speaks for a follower without a dht share. */
static int look_up_unserved(struct fleet *c)
{
	const struct record *goal = channel_state_goal(&c->state);
	struct follower_status done = {
		goal->sequence, goal->sequence, .report.state = REPORT_COMPLETE};
	size_t unserved = 0;

	for (size_t i = 0; i < c->count; i++)
		unserved += c->machines[i].at.port == 0;
	int err = unserved > 0 ? add_named(c, RECORD_DONE, record_tag(goal)) : 0;
	memcpy(done.list, goal->list, sizeof(done.list));
	for (size_t i = 0; i < c->count; i++)
		if (c->machines[i].at.port == 0) {
			c->machines[i].is_fresh = true;
			c->machines[i].status = c->notes[i].is_done ? done
			                                            : (struct follower_status){0};
		}
	return err;
}

/* ---- The machines ---- */

void fleet_receive(struct fleet *c, const struct message *answer)
{
	const struct record *oldest = answer->state.before.sequence ? &answer->state.before
	                                                            : &answer->state.record;
	time_t since_s = time(NULL) - (answer->known_s ? (time_t)answer->known_s - 1 : 0);

	if (oldest->sequence != 0 && (time_t)oldest->time_s < since_s)
		since_s = (time_t)oldest->time_s;
	if (c->since_s == 0 || since_s < c->since_s)
		c->since_s = since_s;
	channel_state_merge(&c->state, &answer->state, NULL);
}

static bool is_to_be_asked(
	const struct fleet *c, const struct verdict_machine *m, enum fleet_round round)
{
	if (m->at.port == 0 || m->is_ignored)
		return false;
	if (m->is_silent)
		return m->is_follower || m->has_status;
	return !follower_has(&m->status, channel_state_goal(&c->state)) ||
	       (round == FLEET_CONFIRM && m->is_follower) || (m->status.is_gone && m->is_follower);
}

static bool take_answer(void *arg, size_t target, const char *text, size_t len)
{
	struct fleet *c = arg;
	size_t index = index_of(c, c->asked[target].at);
	struct verdict_machine *m = &c->machines[index];
	struct message answer;

	if (!text || !message_read(&answer, text, len, c->channel))
		answer = (struct message){0};

	fleet_receive(c, &answer);
	verdict_note_answer(m, answer.has_follower ? &answer.follower : NULL);
	c->notes[index].record = *channel_state_goal(&answer.state);
	c->notes[index].is_old = answer.known_s == 0;
	c->notes[index].has_turn = channel_state_has_turn(&answer.state, &m->at);
	return false;
}

/* Returns the message that lets this machine switch, or NULL. The caller frees it. */
static char *turn_of(const struct fleet *c, const struct verdict_machine *m)
{
	struct message turn = {*c->channel, .state = c->state};
	char *text = m->is_admitted && c->secret && channel_state_is_staged(&c->state) &&
	                             record_equal(&c->state.staged, &c->tried)
	                     ? malloc(MESSAGE_MAX)
	                     : NULL;

	if (!text)
		return NULL;
	turn.state.staged.machine = m->at;
	record_sign(&turn.state.staged, c->channel, c->secret);
	message_write(&turn, text);
	return text;
}

static int ask_machines(struct fleet *c, enum fleet_round round)
{
	struct fanout_target *asked = c->asked = calloc(c->count + 1, sizeof(*asked));
	char body[MESSAGE_MAX];
	size_t count = 0;

	if (!asked)
		return DHT_ERR_MEMORY;
	for (const struct verdict_machine *m = c->machines; m < c->machines + c->count; m++)
		if (is_to_be_asked(c, m, round))
			asked[count++] = (struct fanout_target){m->at, .body = turn_of(c, m)};
	message_write(&(struct message){*c->channel, .state = c->state}, body);
	int err = fanout_ask(&(struct fanout_request){MESSAGE_ROUTE, c->channel->id,
				     round == FLEET_LISTEN ? NULL : body, c->near, take_answer, c},
		asked, count);
	for (size_t i = 0; i < count; i++) {
		size_t index = index_of(c, asked[i].at);
		c->machines[index].is_silent = !asked[i].has_answered;
		strcpy(c->notes[index].silence, asked[i].why_not);
		free((void *)asked[i].body);
	}
	free(asked);
	return err;
}

/* ---- The result ---- */

static struct report report_of(const struct fleet *c, size_t index, enum verdict_state state)
{
	const struct report *own = &c->machines[index].status.report;
	struct report r = {.state = REPORT_WAITING};

	memcpy(r.zone, own->zone, sizeof(r.zone));
	if (state == VERDICT_SILENT) {
		r = (struct report){.state = REPORT_UNREACHABLE};
		strcpy(r.reason, c->notes[index].silence);
	} else if (state == VERDICT_UNSERVED) {
		strcpy(r.reason, "it has not finished, and has no dht share that could say why");
	} else if (state == VERDICT_STOPPED) {
		r.state = REPORT_INTERRUPTED;
		strcpy(r.reason, "dht follow does not run there: start it, or run dht follow "
				 "CHANNEL --remove");
	} else if (state == VERDICT_NOT_BEGUN) {
		snprintf(r.reason, sizeof(r.reason), "it has not begun release %u",
			c->question.goal->sequence);
	} else {
		return *own;
	}
	return r;
}

static void count_holder(struct fleet *c, size_t index)
{
	const struct record *goal = c->question.goal, *has = &c->notes[index].record;
	struct verdict_machine *m = &c->machines[index];
	bool has_number = goal->sequence != 0 && has->sequence == goal->sequence;
	bool has_goal = has_number && record_has_list(has, goal->list);

	c->silent += m->is_silent;
	c->holders += has_goal;
	c->has_tie = c->has_tie || (has_number && !has_goal && c->notes[index].is_old);
	if (has_goal && goal->is_staged && c->notes[index].has_turn)
		m->is_admitted = true;
}

static int sum_up(struct fleet *c)
{
	struct rollout *found = &c->followers;

	rollout_fini(found);
	c->question.goal = channel_state_goal(&c->state);
	c->question.channel_age_s = c->since_s && c->began_s > c->since_s
	                                    ? (uint64_t)(c->began_s - c->since_s)
	                                    : 0;
	if (!(found->machines = calloc(c->count + 1, sizeof(*found->machines))))
		return DHT_ERR_MEMORY;
	c->holders = c->silent = 0;
	c->has_tie = false;
	for (size_t i = 0; i < c->count; i++) {
		const struct verdict_machine *m = &c->machines[i];
		enum verdict_state state = verdict_state(&c->question, m);
		count_holder(c, i);
		if (state == VERDICT_OUT)
			continue;
		/* It has a release, and no dht share that could say which. */
		c->silent += c->question.goal->sequence == 0 && m->at.port == 0 &&
		             c->notes[i].is_holder;
		struct rollout_machine *row = &found->machines[found->count++];
		*row = (struct rollout_machine){.at = m->at,
			.release = m->status.current,
			.report = report_of(c, i, state)};
		row->percent = report_percent(&row->report);
	}
	rollout_sort(found);
	return 0;
}

int fleet_poll(struct fleet *c, enum fleet_round round)
{
	int err = look_up(c), asked = ask_machines(c, round);

	if (err == 0)
		err = look_up_unserved(c);
	c->question.has_lookup = c->question.has_lookup && err == 0 && asked == 0;
	int summed = sum_up(c);
	return err ? err : asked ? asked : summed;
}

bool fleet_may_miss(const struct fleet *c)
{
	struct dht_hash keys[RECORD_KEYS_MAX];
	struct dht_answer *answers = NULL;
	size_t count = c->silent ? record_newer_keys(c->channel, c->state.record.sequence, keys)
	                         : 0;
	bool may = count > 0 && dht_get(c->dht, keys, count, &answers) != 0;

	for (size_t key = 0; answers && key < count; key++)
		for (size_t i = 0; i < answers[key].provider_count; i++) {
			size_t index = index_of(c, lookup_address(&answers[key].providers[i]));
			may = may || (index < c->count && c->machines[index].is_silent);
		}
	dht_answers_free(answers, count);
	return may;
}

void fleet_fini(struct fleet *c)
{
	rollout_fini(&c->followers);
	free(c->machines);
	free(c->notes);
	c->machines = NULL;
	c->notes = NULL;
	c->count = 0;
}
