/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/catalog.h"

#include <stdcountof.h>
#include <stdlib.h>

#include "share/peers/fanout.h"
#include "share/peers/lookup.h"
#include "sys/clock.h"

/* An offer takes a lookup and two announcements, which is much for an idle machine. */
#define OFFER_MS (RECORD_TTL_S * 1000 / 2)

static_assert(CATALOG_PAGE * CHANNEL_TEXT_MAX < FANOUT_TEXT_MAX, "a page has to fit a response");

static struct dht_hash common_key(void)
{
	return record_key(&(struct channel){}, RECORD_SPEAKER, 0);
}

enum record_role catalog_standing(const struct follower_status *f, const struct record *goal)
{
	if (follower_has(f, goal))
		return RECORD_COMPLETE;
	bool has_stopped = f->is_gone || f->report.state == REPORT_INTERRUPTED;
	return follower_is_failing(f) || has_stopped ? RECORD_FAILING : RECORD_BEHIND;
}

struct offer {
	struct lookup *lookup;
	struct dht_hash keys[2]; /* the channel's, and the common one */
	struct addr self;
	_Atomic(uint64_t) *due_ms;
};

bool catalog_is_elected(const struct addr *self, const struct dht_answer *speakers)
{
	size_t lower = 0;
	bool is_listed = false;

	for (size_t i = 0; i < speakers->provider_count; i++) {
		const struct addr at = lookup_address(&speakers->providers[i]);
		is_listed = is_listed || addr_equal(&at, self);
		lower += addr_cmp(&at, self) < 0;
	}
	return (is_listed ? lower : speakers->provider_count) < CATALOG_SPEAKERS;
}

static void on_speakers(void *arg, int error, const struct dht_answer *speakers)
{
	struct offer *o = arg;
	const struct dht_put_options options = {o->self.ip.b, o->self.port, RECORD_TTL_S};

	if (error == 0)
		*o->due_ms = clock_ms() + OFFER_MS;
	if (error == 0 && catalog_is_elected(&o->self, speakers))
		for (size_t i = 0; i < countof(o->keys); i++)
			(void)lookup_put_one(o->lookup, false, &o->keys[i], &options, false);
	free(o);
}

void catalog_offer(struct lookup *lookup, const struct channel *c, const struct addr *self,
	bool follows, _Atomic(uint64_t) *due_ms)
{
	struct offer *o = malloc(sizeof(*o));

	if (!o)
		return;
	*o = (struct offer){lookup, {record_key(c, RECORD_SPEAKER, follows), common_key()},
		.self = *self, .due_ms = due_ms};
	lookup_list(lookup, &o->keys[0], on_speakers, o);
}

struct paging {
	struct catalog_query *query;
	bool has_more[CATALOG_MACHINES];
};

static bool take_page(void *arg, size_t index, const char *text, size_t len)
{
	struct paging *p = arg;
	char lines[FANOUT_TEXT_MAX + 1], *rest = lines;
	struct channel channel;
	size_t count = 0;

	snprintf(lines, sizeof(lines), "%.*s", (int)len, text ? text : "");
	for (char *line; count < CATALOG_PAGE && (line = strsep(&rest, "\n")) && *line; count++)
		if (channel_parse(&channel, line, &(struct fault){}) == 0)
			p->query->take(p->query->arg, &channel);
	p->has_more[index] = count == CATALOG_PAGE;
	return false;
}

int catalog_ask(struct catalog_query *q, struct dht *dht)
{
	const struct dht_hash key = common_key();
	struct fanout_target machines[CATALOG_MACHINES] = {};
	struct dht_answer *a = NULL;
	size_t count = 0;
	int err = dht_get(dht, &key, 1, &a);

	for (; err == 0 && count < a->provider_count && count < CATALOG_MACHINES; count++)
		machines[count].at = lookup_address(&a->providers[count]);
	q->silent = err == 0 ? a->provider_count - count : 0;
	dht_answers_free(a, 1);
	for (unsigned page = 0; err == 0 && count > 0 && page < CATALOG_PAGES; page++) {
		struct paging p = {.query = q};
		char route[32];
		size_t kept = 0;
		snprintf(route, sizeof(route), "channels/%u", page);
		err = fanout_ask(&(struct fanout_request){route, .near = q->near, .take = take_page,
					 .arg = &p},
			machines, count);
		for (size_t i = 0; i < count; i++) {
			q->silent += !machines[i].has_answered;
			if (p.has_more[i])
				machines[kept++].at = machines[i].at;
		}
		count = kept;
	}
	return err;
}
