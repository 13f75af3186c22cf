/* SPDX-License-Identifier: BSD-2-Clause */
#include "subscriptions_check.h"

#include <assert.h>

#include "../../../common/base/heap_check.h"
#include "core/subscribe/subscriptions_impl.h"

void subscriptions_check(const struct subscriptions *i)
{
	size_t chained = 0, waiting = 0;

	heap_check(&i->heap);
	for (size_t n = 0; n < SUBSCRIPTION_CHAINS; n++)
		for (struct hmap_node *node = i->chains[n]; node; node = node->next) {
			const struct entry *e = container_of(node, struct entry, by_id);
			assert((e->to_ask | e->to_look | e->noted) >> e->owners == 0);
			chained++;
		}
	assert(chained == i->heap.count);
	for (const struct link *l = i->waiting.next; l != &i->waiting; l = l->next)
		waiting++;
	assert(waiting == i->waiting_count);
}
