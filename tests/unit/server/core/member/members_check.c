/* SPDX-License-Identifier: BSD-2-Clause */
#include "members_check.h"

#include <assert.h>

#include "../../../common/base/heap_check.h"
#include "core/member/member_impl.h"

uint64_t members_digest(const struct members *m)
{
	return m->digest;
}

static void check_member(const struct members *m, uint16_t slot)
{
	const struct member *x = &m->all[slot];

	assert(x->slot == slot && x->id.port != 0);
	assert(x->state == PEER_ALIVE || x->state == PEER_SUSPECT || x->state == PEER_DEAD ||
		x->state == PEER_LEFT);
	assert(x->up == member_is_up(x));
	assert(x->base_up == (x->up && x->start == 0));
	assert(!x->recalled || x->state == PEER_DEAD);
	assert(link_alone(&x->news) || x->told < MEMBER_NEWS_MAX);
	assert(slot == 0 ? x->timer.at == 0 : true);
	assert(x->state != PEER_DEAD || x->timer.at == 0);
	assert(!x->up || (x->unanswered_us == 0 && !x->ask_now) == (x->timer.at == 0));
	assert(x->state != PEER_LEFT || x->timer.at != 0);
}

static void check_news(const struct members *m)
{
	for (uint8_t i = 0; i < MEMBER_NEWS_MAX; i++) {
		for (struct link *l = m->news[i].next; l != &m->news[i]; l = l->next) {
			const struct member *x = container_of(l, struct member, news);
			assert(x->told == i && x->id.port != 0 && x->slot != 0);
		}
	}
}

void members_check(const struct members *m)
{
	uint64_t digest = 0;
	uint32_t up = 0, base_up = 0, used = 0;

	assert(m->count >= 1 && m->count <= m->slots && m->slots <= RING_SLOTS);
	for (uint16_t i = 0; i < m->count; i++) {
		const struct member *x = &m->all[m->sorted[i]];
		assert(i == 0 || addr_cmp(&m->all[m->sorted[i - 1]].id, &x->id) < 0);
		check_member(m, m->sorted[i]);
		digest += x->mix;
		up += x->up;
		base_up += x->base_up;
	}
	for (uint32_t i = 0; i < RING_SLOTS; i++)
		used += m->all[i].id.port != 0;
	assert(used == m->count && digest == m->digest);
	assert(up == m->up && base_up == m->base_up);
	assert(m->all[0].state == PEER_ALIVE && addr_equal(&m->all[0].id, &m->conf.self));
	assert(m->help_count <= MEMBER_HELPS_MAX && m->health <= MEMBER_HEALTH_MAX);
	heap_check(&m->timers);
	check_news(m);
}
