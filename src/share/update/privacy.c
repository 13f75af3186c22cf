/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks the providers which files are private, for a list that may not say so (update.lacks_modes).
 * The machine that sends a file cannot tell: its umask may have closed its copy of a public one. */
#include "session/connect.h"
#include "share/line/bulk.h"
#include "share/peers/fanout.h"
#include "share/update/update_impl.h"

#define ASKED_MAX 32 /* providers for one question */

struct question {
	struct item *items[BULK_FILES_MAX];
	struct dht_hash hashes[BULK_FILES_MAX];
	char body[BULK_FILES_MAX * BULK_LINE_MAX];
	struct fanout_target targets[ASKED_MAX];
	size_t count, target_count;
	bool has_gap; /* a provider does not know the question, and may have public copies */
};

bool update_lacks_privacy(const struct update *u, struct item *first)
{
	if (!u->lacks_modes || !item_first_wanted(first) || first->privacy >= ITEM_PRIVATE)
		return false;
	while (first && !update_follows_source(u, first))
		first = first->twin;
	return first;
}

static void add_target(struct question *q, struct lookup *l, struct addr at, const uint8_t *sha256)
{
	for (size_t i = 0; i < q->target_count; i++)
		if (addr_equal(&q->targets[i].at, &at))
			return;
	if (q->target_count < ASKED_MAX && at.port != 0 && !lookup_is_barred(l, &at, sha256))
		q->targets[q->target_count++].at = at;
}

static bool take_reply(void *arg, size_t, const char *text, size_t len)
{
	struct question *q = arg;
	size_t public_count = 0;

	q->has_gap |= !text;
	for (size_t i = 0; text && i < len && i < q->count; i++) {
		struct item *it = q->items[i];
		if (it->privacy != ITEM_PUBLIC && text[i] != BULK_ABSENT)
			it->privacy = text[i] == BULK_PUBLIC ? ITEM_PUBLIC : ITEM_PRIVATE;
		public_count += it->privacy == ITEM_PUBLIC;
	}
	return public_count == q->count;
}

static void ask(struct fetch *fetch, struct question *q)
{
	struct lookup *l = fetch->download.lookup;
	struct neighbours near = *fetch->near;
	struct dht_answer *answers = NULL;
	size_t len = 0;

	int err = dht_get(fetch->session->dht, q->hashes, q->count, &answers);
	fetch->unanswered = err == DHT_ERR_PARTIAL ? 0 : err;
	fetch->download.was_answered |= !fetch->unanswered;
	for (size_t i = 0; !fetch->unanswered && i < q->count; i++) {
		const struct dht_answer *a = &answers[i];
		q->items[i]->privacy = a->provider_count || a->error ? ITEM_UNKNOWN : ITEM_NOWHERE;
		for (size_t k = 0; k < a->provider_count; k++)
			add_target(q, l, lookup_address(&a->providers[k]), q->hashes[i].bytes);
		len += i > 0 ? bulk_write_line(q->hashes[i].bytes, 0, q->body + len) : 0;
	}
	dht_answers_free(answers, q->count);
	neighbours_default(&near);
	(void)fanout_ask(&(struct fanout_request){"privacy", q->hashes[0].bytes, q->body, &near,
				 take_reply, q, .repeats = true},
		q->targets, q->target_count);
	for (const struct fanout_target *t = q->targets; t < q->targets + q->target_count; t++)
		if (t->is_absent)
			lookup_bar(l, &(struct peer_error){t->at, PEER_ERR_SILENT, 0}, NULL, 0);
	for (size_t i = 0; q->has_gap && i < q->count; i++)
		if (q->items[i]->privacy == ITEM_PRIVATE)
			q->items[i]->privacy = ITEM_UNKNOWN;
}

void update_ask_privacy(struct update *u, size_t from, size_t to)
{
	struct fetch *fetch = &u->fetcher->fetch;

	if (!u->lacks_modes || u->is_dry || !fetch->download.lookup)
		return;
	while (from < to && !fetch->unanswered) {
		struct question q = {};
		for (; from < to && q.count < BULK_FILES_MAX; from++)
			if (update_lacks_privacy(u, &u->items[from])) {
				q.hashes[q.count] = item_hash(&u->items[from]);
				q.items[q.count++] = &u->items[from];
			}
		if (q.count > 0 && (fetch->session->dht || connect_open(fetch->session) == 0))
			ask(fetch, &q);
	}
	lookup_forget(fetch->download.lookup);
}
