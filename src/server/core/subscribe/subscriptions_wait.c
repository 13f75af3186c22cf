/* SPDX-License-Identifier: BSD-2-Clause */
#include <stdlib.h>
#include <string.h>

#include "core/reply/reply.h"
#include "core/subscribe/subscriptions_impl.h"
#include "wire/list.h"

struct waiting *subscriptions_place(const struct subscriptions *i)
{
	return i->waiting_count < SUBSCRIPTION_WAITING ? malloc(sizeof(struct waiting)) : NULL;
}

/* Whether the reply to a WATCH need not wait for its hash number n: that hash is not watched, or
 * enough owners have confirmed the subscription. */
static bool is_ready(
	const struct subscriptions *i, const struct view *v, const struct waiting *w, unsigned n)
{
	const struct entry *e = entry_find(i, w->entries[n]);

	return w->statuses[n] != STATUS_STORED || !e || entry_is_told(e, v);
}

/* Whether all hashes are ready. A hash that was ready once is not checked again: if its owners
 * restart meanwhile, they are asked again anyway. */
static bool all_ready(const struct subscriptions *i, const struct view *v, struct waiting *w)
{
	while (w->ready < w->count && is_ready(i, v, w, w->ready))
		w->ready++;
	return w->ready == w->count;
}

/* Records in the table of watchers that the client must get all events from now on. */
static void promise(const struct subscriptions *i, const struct waiting *w, const struct now *now)
{
	for (unsigned n = 0; n < w->count; n++) {
		const struct entry *e = entry_find(i, w->entries[n]);
		if (w->statuses[n] > STATUS_BELOW_QUORUM || !e)
			continue;
		struct table_key key = entry_key(e);
		watch_promise(i->lane->server->watch, &key, now->wall_ms);
	}
}

bool subscriptions_wait(struct subscriptions *i, struct waiting *w, struct request *rq,
	uint32_t ttl_s, const uint8_t *statuses)
{
	const struct hash_list *hashes = &rq->msg.watch.hashes;
	struct span rest = hashes->items, hash;

	w->count = hashes->count;
	w->ready = 0;
	memcpy(w->statuses, statuses, w->count);
	for (unsigned n = 0; hash_list_next(&rest, &hash); n++) {
		struct table_key key = table_key_of(hash);
		w->entries[n] = entry_id_of(i, &key);
	}
	if (all_ready(i, subscriptions_view(i), w)) {
		promise(i, w, rq->now);
		free(w);
		return false;
	}
	w->end_ms = rq->now_ms + SUBSCRIPTION_WAIT_MS;
	w->client = request_client(rq);
	w->ttl_s = ttl_s;
	link_append(&i->waiting, &w->link);
	i->waiting_count++;
	return true;
}

/* Replies to a WATCH. A hash for which too few owners have confirmed the subscription is still
 * watched, but gets STATUS_BELOW_QUORUM. */
static void answer_watch(struct subscriptions *i, const struct view *v, struct waiting *w,
	const struct now *now, struct outbox *out)
{
	struct request rq = request_again(i->lane, &w->client, now, out);

	for (unsigned n = w->ready; n < w->count; n++)
		if (!is_ready(i, v, w, n))
			w->statuses[n] = STATUS_BELOW_QUORUM;
	promise(i, w, now);
	struct writer answer = done_start(&rq, w->ttl_s, w->count);
	write_copy(&answer, w->statuses, w->count);
	(void)done_push(&rq, &answer, STATS_REQUEST_WATCH);
}

static void end_wait(struct subscriptions *i, struct waiting *w)
{
	link_remove(&w->link);
	i->waiting_count--;
	free(w);
}

void subscriptions_answer(
	struct subscriptions *i, const struct view *v, const struct now *now, struct mail *mail)
{
	uint64_t now_ms = now_mono_ms(now);
	struct link *next;

	for (struct link *at = i->waiting.next; at != &i->waiting; at = next) {
		struct waiting *w = container_of(at, struct waiting, link);
		next = at->next;
		if (mail_room(mail) == 0)
			return;
		if (!all_ready(i, v, w) && now_ms < w->end_ms)
			continue;
		answer_watch(i, v, w, now, mail->out);
		mail->left--;
		end_wait(i, w);
	}
	i->heard = false;
}

bool subscriptions_is_waited_for(const struct subscriptions *i)
{
	return !link_alone(&i->waiting);
}

void subscriptions_finish(struct subscriptions *i)
{
	while (!link_alone(&i->waiting))
		end_wait(i, container_of(i->waiting.next, struct waiting, link));
}
