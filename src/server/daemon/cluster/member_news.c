/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/cluster/member_news.h"

#include <stdlib.h>

#include "base/err.h"
#include "core/member/ring.h"

int member_news_init(struct member_news *n, member_news_fn *tell, void *owner)
{
	*n = (struct member_news){
		.seen = calloc(RING_SLOTS, sizeof(*n->seen)), .tell = tell, .owner = owner};
	return n->seen ? 0 : DHT_ENOMEM;
}

void member_news_fini(struct member_news *n)
{
	free(n->seen);
}

static void tell_new(const struct member_news *n, const struct member_info *now)
{
	if (peer_state_is_up(now->state))
		n->tell(n->owner, MEMBER_EVENT_JOINED, &now->id);
}

static void tell_gone(const struct member_news *n, const struct member_seen *was)
{
	bool was_up = peer_state_is_up(was->state);

	n->tell(n->owner, was_up ? MEMBER_EVENT_LEFT : MEMBER_EVENT_FORGOTTEN, &was->id);
}

static void tell_change(
	const struct member_news *n, const struct member_seen *was, const struct member_info *now)
{
	bool calm = now->state == PEER_ALIVE || now->state == PEER_LEAVING;
	bool returned = calm && (was->state == PEER_SUSPECT || !peer_state_is_up(was->state));

	if (calm && was->start && now->start && was->start != now->start)
		n->tell(n->owner, MEMBER_EVENT_RESTARTED, &now->id);
	else if (returned)
		n->tell(n->owner, MEMBER_EVENT_RETURNED, &now->id);
	if (now->state == was->state)
		return;
	if (now->state == PEER_ALIVE && was->state == PEER_LEAVING && was->start == now->start)
		n->tell(n->owner, MEMBER_EVENT_STAYS, &now->id);
	else if (now->state == PEER_SUSPECT)
		n->tell(n->owner, MEMBER_EVENT_SUSPECTED, &now->id);
	else if (now->state == PEER_LEAVING && was->state == PEER_ALIVE)
		n->tell(n->owner, MEMBER_EVENT_LEAVING, &now->id);
	else if (now->state == PEER_DEAD)
		n->tell(n->owner, now->stopped ? MEMBER_EVENT_STOPPED : MEMBER_EVENT_DEAD,
			&now->id);
}

/* A merge step over two lists sorted by id. Returns a negative value if seen[i] comes first, a
 * positive one if all[k] does, and 0 if they are the same member. */
static int compare(const struct member_news *n, size_t i, const struct member_info *all,
	size_t count, size_t k)
{
	if (i == n->count)
		return 1;
	return k == count ? -1 : addr_cmp(&n->seen[i].id, &all[k].id);
}

void member_news_look(struct member_news *n, const struct member_info *all, size_t count)
{
	size_t i = 0, k = 0;

	while (i < n->count || k < count) {
		int order = compare(n, i, all, count, k);
		if (order == 0)
			tell_change(n, &n->seen[i++], &all[k++]);
		else if (order < 0)
			tell_gone(n, &n->seen[i++]);
		else
			tell_new(n, &all[k++]);
	}
	for (k = 0; k < count; k++)
		n->seen[k] = (struct member_seen){all[k].id, all[k].state, all[k].start};
	n->count = count;
}
