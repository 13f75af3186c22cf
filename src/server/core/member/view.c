/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/member/view.h"

#include <assert.h>
#include <stdlib.h>

uint16_t view_find(const struct view *v, const struct addr *id)
{
	for (uint16_t i = 0; id->port && i < v->slots; i++)
		if (addr_equal(&v->members[i].id, id))
			return i;
	return RING_NONE;
}

struct view *view_new(uint16_t slots, uint8_t row_len)
{
	size_t members_len = slots * sizeof(struct view_member);
	size_t rows_len = (size_t)TABLE_PARTITIONS * row_len * sizeof(uint16_t);
	struct view *v = calloc(1, sizeof(*v) + members_len + rows_len);

	assert(slots >= 1 && slots <= RING_SLOTS);
	assert(row_len > RING_NEXT && row_len <= RING_ROW_MAX);
	if (!v)
		return NULL;
	v->slots = slots;
	v->row_len = row_len;
	v->members = (struct view_member *)(v + 1);
	v->rows = (uint16_t *)(v->members + slots);
	return v;
}

void view_free(struct view *v)
{
	free(v);
}
