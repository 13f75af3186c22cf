/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/roll_call.h"

#include <stdlib.h>

struct roll_call_machine {
	struct addr at; /* first, for addr_cmp(); port 0: it has no dht share */
	bool is_follower, is_holder;
	bool is_silent;             /* status.report then says why */
	bool has_status;            /* its dht share knows of a follower */
	uint8_t record[RECORD_LEN]; /* the one that it has answered with */
	struct follower_status status;
};

static int by_address(const void *a, const void *b)
{
	return addr_cmp(a, b);
}

static struct roll_call_machine *find_machine(
	const struct roll_call *c, size_t count, struct addr at)
{
	return count ? bsearch(&at, c->machines, count, sizeof(*c->machines), by_address) : NULL;
}

/* ---- The directory ---- */

static int add_named(struct roll_call *c, enum record_role role, uint32_t number)
{
	const struct dht_hash key = record_key(c->channel, role, number);
	struct dht_answer *a = NULL;
	size_t known = c->count;
	int err = dht_get(c->dht, &key, 1, &a);
	void *more = err ? NULL
	                 : reallocarray(c->machines, known + a->provider_count + 1,
				   sizeof(*c->machines));

	c->machines = more ? more : c->machines;
	for (size_t i = 0; more && i < a->provider_count; i++) {
		const struct addr at = rollout_address(&a->providers[i]);
		struct roll_call_machine *m = find_machine(c, known, at);
		if (!m)
			*(m = &c->machines[c->count++]) = (struct roll_call_machine){.at = at};
		m->is_follower = m->is_follower || role == RECORD_FOLLOWER;
		m->is_holder = m->is_holder || role == RECORD_HOLDER;
		if (role == RECORD_DONE && at.port == 0) {
			m->status = (struct follower_status){c->newest.sequence, c->newest.sequence,
				.report.state = REPORT_COMPLETE};
			memcpy(m->status.list, c->newest.list, sizeof(m->status.list));
		}
	}
	if (more)
		qsort(c->machines, c->count, sizeof(*c->machines), by_address);
	dht_answers_free(a, 1);
	return err ? err : more ? 0 : DHT_ERR_MEMORY;
}

/* ---- The machines ---- */

static bool is_ignored(const struct roll_call *c, const struct roll_call_machine *m)
{
	return c->ignored && prefixes_contain(c->ignored->networks, c->ignored->count, &m->at.ip);
}

static bool is_to_be_asked(const struct roll_call *c, const struct roll_call_machine *m)
{
	return m->at.port != 0 && !is_ignored(c, m) && !follower_has(&m->status, &c->newest) &&
	       (m->is_follower || m->has_status || !m->is_silent);
}

static bool take_answer(void *arg, struct rollout_machine *asked, const char *text, size_t len)
{
	struct roll_call *c = arg;
	struct roll_call_machine *m = find_machine(c, c->count, asked->at);
	struct message answer;

	if (!m)
		return false;
	if (!text || !message_read(&answer, text, len, c->channel))
		answer = (struct message){0};
	asked->report.state = REPORT_NONE;
	record_take(&c->newest, &answer.record);
	memcpy(m->record, answer.record.bytes, RECORD_LEN);
	m->has_status = answer.has_follower;
	m->status = answer.follower;
	return false;
}

static int ask_machines(struct roll_call *c, bool pushes)
{
	struct rollout_machine *asked = calloc(c->count + 1, sizeof(*asked));
	char body[MESSAGE_MAX];
	size_t count = 0;

	if (!asked)
		return DHT_ERR_MEMORY;
	for (size_t i = 0; i < c->count; i++)
		if (is_to_be_asked(c, &c->machines[i]))
			asked[count++].at = c->machines[i].at;
	message_write(&(struct message){*c->channel, .record = c->newest}, body);
	int err = rollout_ask(asked, count,
		&(struct rollout_question){MESSAGE_ROUTE, c->channel->id, pushes ? body : NULL,
			c->near, take_answer, c});
	for (size_t i = 0; i < count; i++) {
		struct roll_call_machine *m = find_machine(c, c->count, asked[i].at);
		m->is_silent = asked[i].report.state == REPORT_UNREACHABLE;
		if (m->is_silent)
			m->status.report = asked[i].report;
	}
	free(asked);
	return err;
}

/* ---- The result ---- */

/* A follower with --once announces nothing. It counts for a release that it has begun. */
static bool counts(const struct roll_call *c, const struct roll_call_machine *m)
{
	bool has_begun = m->has_status && m->status.is_once &&
	                 m->status.sequence == c->newest.sequence;
	const struct roll_call_machine *next = m + 1;

	/* The follower has started before its dht share, and could not withdraw this entry. */
	if (m->at.port == 0 && next < c->machines + c->count && next->is_follower &&
		ip_equal(&m->at.ip, &next->at.ip))
		return false;
	return !is_ignored(c, m) && (m->is_follower || has_begun);
}

static struct report judge(const struct roll_call *c, const struct roll_call_machine *m)
{
	const struct follower_status *s = &m->status;
	struct report r = {.state = REPORT_WAITING};
	bool has_failed = s->is_once && s->report.state == REPORT_FAILED;

	memcpy(r.zone, s->report.zone, sizeof(r.zone));
	if (m->is_silent || follower_has(s, &c->newest))
		return s->report;
	if (m->at.port == 0) {
		strcpy(r.reason, "it has not finished, and has no dht share that could say why");
	} else if (!m->has_status || (s->is_gone && !has_failed)) {
		r.state = REPORT_INTERRUPTED;
		strcpy(r.reason, "dht follow does not run there");
	} else if (s->sequence != c->newest.sequence || s->report.state == REPORT_COMPLETE) {
		snprintf(r.reason, sizeof(r.reason), "it has not begun release %u",
			c->newest.sequence);
	} else {
		return s->report;
	}
	return r;
}

static int sum_up(struct roll_call *c)
{
	struct rollout *found = &c->followers;

	rollout_fini(found);
	if (!(found->machines = calloc(c->count + 1, sizeof(*found->machines))))
		return DHT_ERR_MEMORY;
	c->holders = c->silent = 0;
	for (const struct roll_call_machine *m = c->machines; m < c->machines + c->count; m++) {
		c->silent += m->is_silent;
		c->holders += c->newest.sequence != 0 &&
		              memcmp(m->record, c->newest.bytes, RECORD_LEN) == 0;
		if (!counts(c, m))
			continue;
		/* It has a release, and no dht share that could say which. */
		c->silent += c->newest.sequence == 0 && m->at.port == 0 && m->is_holder;
		struct rollout_machine *row = &found->machines[found->count++];
		*row = (struct rollout_machine){
			.at = m->at, .release = m->status.current, .report = judge(c, m)};
		row->percent = report_percent(&row->report);
	}
	rollout_sort(found);
	return 0;
}

int roll_call_take(struct roll_call *c, bool pushes)
{
	bool has_unserved = false;
	int err = add_named(c, RECORD_HOLDER, 0);

	if (err == 0)
		err = add_named(c, RECORD_FOLLOWER, 0);
	int asked = ask_machines(c, pushes);
	for (size_t i = 0; i < c->count; i++)
		has_unserved = has_unserved || c->machines[i].at.port == 0;
	if (err == 0 && has_unserved)
		err = add_named(c, RECORD_DONE, record_tag(&c->newest));
	int summed = sum_up(c);
	return err ? err : asked ? asked : summed;
}

bool roll_call_may_miss(const struct roll_call *c)
{
	struct dht_hash keys[RECORD_KEYS_MAX];
	struct dht_answer *answers = NULL;
	size_t count = c->silent ? record_newer_keys(c->channel, c->newest.sequence, keys) : 0;
	bool may = count > 0 && dht_get(c->dht, keys, count, &answers) != 0;

	for (size_t key = 0; answers && key < count; key++)
		for (size_t i = 0; i < answers[key].provider_count; i++) {
			const struct roll_call_machine *m = find_machine(
				c, c->count, rollout_address(&answers[key].providers[i]));
			may = may || (m && m->is_silent);
		}
	dht_answers_free(answers, count);
	return may;
}

void roll_call_fini(struct roll_call *c)
{
	rollout_fini(&c->followers);
	free(c->machines);
	c->machines = NULL;
	c->count = 0;
}
