/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/copies.h"

#include <string.h>

#include "session/session.h"
#include "share/line/bulk.h"
#include "share/peers/fanout.h"

#define ASKED_MAX 32 /* providers for one question */

struct question {
	const struct dht_hash *hashes;
	enum copies *found;
	char body[BULK_FILES_MAX * BULK_LINE_MAX];
	struct fanout_target targets[ASKED_MAX];
	size_t count, target_count;
	bool has_gap; /* a provider does not know the question, and may have public copies */
};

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
		if (q->found[i] != COPIES_PUBLIC && text[i] != BULK_ABSENT)
			q->found[i] = text[i] == BULK_PUBLIC ? COPIES_PUBLIC : COPIES_PRIVATE;
		public_count += q->found[i] == COPIES_PUBLIC;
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
		q->found[i] = a->provider_count || a->error ? COPIES_UNKNOWN : COPIES_NOWHERE;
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
		if (q->found[i] == COPIES_PRIVATE)
			q->found[i] = COPIES_UNKNOWN;
}

void copies_ask(
	struct fetch *fetch, const struct dht_hash *hashes, size_t count, enum copies *found)
{
	ask(fetch, &(struct question){hashes, found, .count = count});
}

/* The question leaves a file open if it is not announced yet, or its provider is too old. */
static bool turns_out_public(
	struct fetch *fetch, const struct dht_hash *hash, enum copies found, uint32_t wait_ms)
{
	if (found == COPIES_NOWHERE && wait_ms > 0 &&
		dht_want(fetch->session->dht, hash, 1, wait_ms, NULL, NULL) == 0)
		copies_ask(fetch, hash, 1, &found);
	return found == COPIES_UNKNOWN ? fetch_has_public_copy(fetch, hash->bytes)
	                               : found == COPIES_PUBLIC;
}

bool copies_has_public(struct fetch *fetch, const struct dht_hash *hash)
{
	enum copies found = COPIES_UNKNOWN;

	copies_ask(fetch, hash, 1, &found);
	return !fetch->unanswered && turns_out_public(fetch, hash, found, 0);
}

const struct sums_entry *copies_find_unmarked(
	struct fetch *fetch, const struct sums *sums, uint32_t wait_ms)
{
	const struct sums_entry *files[BULK_FILES_MAX];
	struct dht_hash hashes[BULK_FILES_MAX];
	enum copies found[BULK_FILES_MAX] = {};

	for (size_t at = 0; sums->top == SUMS_PUBLIC && at < sums->count && !fetch->unanswered;) {
		size_t count = 0;
		for (; at < sums->count && count < BULK_FILES_MAX; at++) {
			const struct sums_entry *e = &sums->entries[at];
			if (!sums_is_file(e) || !sums_looks_public(sums, e->name) ||
				memcmp(e->sha256, sums_empty_hash, sizeof(e->sha256)) == 0)
				continue;
			hashes[count] = (struct dht_hash){.len = sizeof(e->sha256)};
			memcpy(hashes[count].bytes, e->sha256, sizeof(e->sha256));
			files[count++] = e;
		}
		if (count > 0)
			copies_ask(fetch, hashes, count, found);
		for (size_t i = 0; i < count && !fetch->unanswered; i++)
			if (!turns_out_public(fetch, &hashes[i], found[i], wait_ms))
				return files[i];
	}
	return NULL;
}
