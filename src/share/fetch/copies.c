/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/copies.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "session/session.h"
#include "share/line/bulk.h"
#include "share/peers/fanout.h"

#define ASKED_FIRST 32 /* providers; the others are asked only about what is not public then */
#define ASKED_MAX   4096

struct question {
	const struct dht_hash *hashes;
	enum copies *found;
	size_t count;
	bool is_about_list; /* the question is a GET, for copies_mark_all() */
	char body[BULK_FILES_MAX * BULK_LINE_MAX];
	const struct dht_answer *answers; /* the providers of each hash */
	struct fanout_target *targets;    /* room for ASKED_MAX */
	size_t target_count;
	void *known;  /* a tree of the targets' addresses, for tsearch() */
	bool has_gap; /* a provider does not know the question, and may have public copies */
};

static int by_address(const void *a, const void *b)
{
	const struct addr *x = a, *y = b;

	return x->port != y->port ? x->port - y->port : memcmp(&x->ip, &y->ip, sizeof(x->ip));
}

static void keep_address(void *)
{
}

/* Adds the providers of the files that are not known to be public, up to `most` in all. */
static void add_targets(struct question *q, struct lookup *l, size_t most)
{
	for (size_t i = 0; i < q->count; i++) {
		const struct dht_answer *a = &q->answers[i];
		size_t count = q->found[i] == COPIES_PUBLIC ? 0 : a->provider_count;
		for (size_t k = 0; k < count && q->target_count < most; k++) {
			struct addr *at = &q->targets[q->target_count].at;
			*at = lookup_address(&a->providers[k]);
			q->target_count += at->port != 0 && !tfind(at, &q->known, by_address) &&
			                   !lookup_is_barred(l, at, q->hashes[i].bytes) &&
			                   tsearch(at, &q->known, by_address);
		}
	}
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

static void ask_further(struct fetch *fetch, struct question *q, size_t most)
{
	struct lookup *l = fetch->download.lookup;
	struct neighbours near = *fetch->near;
	const size_t asked = q->target_count;

	add_targets(q, l, most);
	if (q->target_count == asked)
		return;
	neighbours_default(&near);
	(void)fanout_ask(
		&(struct fanout_request){"privacy", q->hashes[0].bytes,
			q->is_about_list ? NULL : q->body, &near, take_reply, q, .repeats = true},
		q->targets + asked, q->target_count - asked);
	for (size_t i = asked; i < q->target_count; i++)
		if (q->targets[i].is_absent)
			lookup_bar(l, &(struct peer_error){q->targets[i].at, PEER_ERR_SILENT, 0},
				NULL, 0);
}

static void ask(struct fetch *fetch, struct question *q)
{
	struct dht_answer *answers = NULL;
	size_t len = 0;

	if (fetch->unanswered)
		return;
	q->targets = calloc(ASKED_MAX, sizeof(*q->targets));
	int err = q->targets ? dht_get(fetch->session->dht, q->hashes, q->count, &answers)
	                     : DHT_ERR_MEMORY;
	fetch->unanswered = err == DHT_ERR_PARTIAL ? 0 : err;
	fetch->download.was_answered |= !fetch->unanswered;
	for (size_t i = 0; !fetch->unanswered && i < q->count; i++) {
		const struct dht_answer *a = &answers[i];
		q->found[i] = a->provider_count || a->error ? COPIES_UNKNOWN : COPIES_NOWHERE;
		len += i > 0 ? bulk_write_line(q->hashes[i].bytes, 0, q->body + len) : 0;
	}
	q->answers = answers;
	if (!fetch->unanswered) {
		ask_further(fetch, q, ASKED_FIRST);
		ask_further(fetch, q, ASKED_MAX);
	}
	for (size_t i = 0; q->has_gap && i < q->count; i++)
		if (q->found[i] == COPIES_PRIVATE)
			q->found[i] = COPIES_UNKNOWN;
	tdestroy(q->known, keep_address);
	dht_answers_free(answers, q->count);
	free(q->targets);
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

	for (size_t at = 0; at < sums->count && !fetch->unanswered;) {
		size_t count = 0;
		for (; at < sums->count && count < BULK_FILES_MAX; at++) {
			const struct sums_entry *e = &sums->entries[at];
			if (!sums_is_public_file(sums, e))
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

bool copies_mark_all(struct fetch *fetch, const struct dht_hash *list)
{
	enum copies found = COPIES_UNKNOWN;

	ask(fetch, &(struct question){list, &found, .count = 1, .is_about_list = true});
	return found == COPIES_PUBLIC;
}
