/* SPDX-License-Identifier: BSD-2-Clause */
/* The small files that wait for a request, and their providers. */
#include <stdlib.h>
#include <string.h>

#include "share/download/small_files_impl.h"

#define START_MIN 8192 /* fewer bytes are not worth a request of their own for the rest */

/* ---- Wishes ---- */

void wish_keep_start(struct small_batch *b, struct wish *w, const uint8_t *data, size_t len)
{
	if (len < START_MIN || b->start_count == SMALL_SLOTS || !(w->start = malloc(len)))
		return;
	memcpy(w->start, data, len);
	w->start_len = len;
	b->start_count++;
}

void wish_drop_start(struct small_batch *b, struct wish *w)
{
	b->start_count -= w->start != NULL;
	free(w->start);
	w->start = NULL;
}

void wish_end(struct small_batch *b, struct wish *w)
{
	wish_drop_start(b, w);
	link_remove(&w->link);
	free(w);
}

void wishes_add(struct small_batch *b)
{
	for (size_t i = 0; i < SMALL_LOOKUP && b->job_count > 0; i++, b->job_count--) {
		struct wish *w = malloc(sizeof(*w));
		if (!w) {
			small_out_of_memory(b);
			return;
		}
		*w = (struct wish){.job = b->jobs++};
		link_append(&b->waiting, &w->link);
	}
}

void wishes_put_back(struct small_batch *b, struct small_slot *s)
{
	struct wish *later = wish_first(&b->waiting);

	for (struct wish *w; (w = wish_first(&s->wishes));) {
		while (later && later->job < w->job)
			later = wish_after(&b->waiting, &later->link);
		link_remove(&w->link);
		link_append(later ? &later->link : &b->waiting, &w->link);
	}
}

/* ---- Looking up ---- */

static bool is_preferred(const struct small_batch *b, const struct addr *provider)
{
	const struct sources *s = &b->sources;

	if (b->download->release)
		return small_is_head(b, provider);
	for (const struct provider *one = s->all; one < s->all + s->round.count; one++)
		if (one->has_delivered && addr_equal(&one->at, provider))
			return true;
	return false;
}

/* Picks the providers to try for a file. The directory returns them in random order, so the first
 * ones are taken. For the last pick, the line's head is preferred, or else a provider that has
 * already delivered a file. */
static void pick_candidates(struct small_batch *b, struct wish *w, const struct dht_answer *a)
{
	size_t count = 0;

	w->is_looked_up = true;
	w->is_unannounced = a->provider_count == 0 && a->error == 0;
	/* A head whose dht share is being restarted announces nothing. */
	if (a->provider_count == 0 && b->download->release)
		w->candidates[0] = b->download->line.head;
	else if (w->is_unannounced)
		w->job->result = SMALL_NOBODY;
	for (size_t i = 0; i < a->provider_count; i++) {
		const struct addr one = lookup_address(&a->providers[i]);
		if (one.port == 0 || !lookup_allows(b->lookup, &one.ip) ||
			lookup_is_barred(b->lookup, &one, w->job->sha256))
			continue;
		bool is_good = is_preferred(b, &one);
		if (count < CANDIDATES)
			w->candidates[count++] = one;
		else if (is_good)
			w->candidates[CANDIDATES - 1] = one;
		if (count == CANDIDATES && is_good)
			return;
	}
	/* A sample seldom has the head. */
	if (a->provider_count == LOOKUP_SAMPLE && b->download->release)
		w->candidates[CANDIDATES - 1] = b->download->line.head;
}

void wishes_look_up(struct small_batch *b, struct wish *w)
{
	static const struct dht_answer lost = {.error = DHT_ERR_TIMEOUT};
	struct wish *wishes[SMALL_LOOKUP];
	struct dht_hash hashes[SMALL_LOOKUP];
	struct dht_answer *answers = NULL;
	size_t count = 0;

	for (; w && count < SMALL_LOOKUP; w = wish_after(&b->waiting, &w->link)) {
		wishes[count] = w;
		hashes[count].len = 32;
		memcpy(hashes[count].bytes, w->job->sha256, 32);
		count += !w->is_looked_up;
	}
	int err = b->error ? b->error
	                   : dht_sample(b->conf->dht, hashes, count, LOOKUP_SAMPLE, &answers);
	bool is_lost = !answers || (err != 0 && err != DHT_ERR_PARTIAL);
	/* A line goes on with its head, and asks the directory again when that fails again. */
	b->doubts_head = b->doubts_head && !is_lost;
	if (is_lost && !b->download->release) {
		b->error = err;
		b->job_count = 0;
	}
	for (size_t i = 0; i < count; i++)
		pick_candidates(b, wishes[i], is_lost ? &lost : &answers[i]);
	dht_answers_free(answers, count);
}
