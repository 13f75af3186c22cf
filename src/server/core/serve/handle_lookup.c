/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/coordinate/coordinate.h"
#include "core/reply/reply.h"
#include "core/serve/handlers.h"
#include "core/state/authority.h"

/* A source of pages for lookup_answer(): this server's table, where it may answer alone. */
struct own_source {
	const struct view *view;
	const struct table_key *keys;
	size_t enough; /* the number of providers that fills the reply */
};

static bool own_page(
	void *source, const struct request *rq, uint8_t index, size_t max, struct lookup_page *page)
{
	struct own_source *from = source;
	const struct view *v = from->view;
	const struct table_key *key = &from->keys[index];
	enum sure sure = authority_sure(&rq->server->parts, v, key->partition);

	if (sure == SURE_OF_NOTHING)
		return false;
	page->n = table_page(rq->server->table, key, rq->msg.lookup.cursor, max, rq->lane->records,
		&page->next, &page->total, rq->now_ms);
	return authority_still_sure(
		&rq->server->parts, v, key->partition, sure, page->total, from->enough);
}

enum stats_id handle_lookup(struct request *rq)
{
	const struct msg_lookup *m = &rq->msg.lookup;
	struct table_key keys[UINT8_MAX];
	struct own_source from = {request_view(rq), keys, SIZE_MAX};
	size_t least = PROVIDERS_HEAD_LEN + (size_t)m->hashes.count * MSG_SECTION_LEN;

	/* Do not read the table if even an empty reply would be longer than this source may get. */
	if (!request_may_send(rq, least) ||
		(least > rq->policy->max_datagram && !request_has_cookie(rq)))
		return request_challenge(rq);
	lane_keys_of(rq->lane, m->hashes.items, keys);
	enum stats_id outcome = lookup_answer(rq, own_page, &from);
	if (outcome != DISPATCH_NEXT)
		return outcome;
	/* Other servers are needed. */
	uint64_t fingerprint = request_fingerprint(rq, m->options);
	if (coordinator_again(rq, fingerprint) ||
		coordinator_lookup(rq, from.view, lookup_section_max(rq), fingerprint, NULL))
		return STATS_REQUEST_LOOKUP;
	/* Too busy to ask other servers. Return the providers that this server has, even if its
	 * table was full and may lack some. */
	from.enough = 1;
	outcome = lookup_answer(rq, own_page, &from);
	return outcome != DISPATCH_NEXT ? outcome
	                                : request_refuse(rq, ERROR_RATE_LIMITED, STATS_DROP_BUSY);
}
