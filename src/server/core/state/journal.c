/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/journal.h"

#include <stdlib.h>
#include <string.h>

struct journal *journal_new(void)
{
	return calloc(1, sizeof(struct journal));
}

void journal_free(struct journal *j)
{
	free(j);
}

bool journal_push(struct journal *j, struct span hash, const struct record *r)
{
	uint64_t at = atomic_load_explicit(&j->pushed, memory_order_relaxed);
	struct record_item *item = &j->ring[at % JOURNAL_SIZE];

	if (at - atomic_load_explicit(&j->taken, memory_order_acquire) == JOURNAL_SIZE)
		return false;
	item->hash_len = (uint8_t)hash.len;
	memcpy(item->hash, hash.p, hash.len);
	item->record = *r;
	atomic_store_explicit(&j->pushed, at + 1, memory_order_release);
	return true;
}

bool journal_take(struct journal *j, struct record_item *out)
{
	uint64_t at = atomic_load_explicit(&j->taken, memory_order_relaxed);

	if (at == journal_pushed(j))
		return false;
	*out = j->ring[at % JOURNAL_SIZE];
	atomic_store_explicit(&j->taken, at + 1, memory_order_release);
	return true;
}

void marks_set(struct marks *m, uint32_t partition)
{
	uint64_t bit = UINT64_C(1) << partition % 64;

	atomic_fetch_or(&m->word[partition / 64], bit);
}

bool marks_has(const struct marks *m, uint32_t partition)
{
	uint64_t word = atomic_load(&m->word[partition / 64]);

	return word >> partition % 64 & 1;
}

bool marks_take(struct marks *m, uint32_t partition)
{
	uint64_t bit = UINT64_C(1) << partition % 64;

	return atomic_fetch_and(&m->word[partition / 64], ~bit) & bit;
}

uint32_t marks_next(const struct marks *m, uint32_t from)
{
	uint64_t mask = UINT64_MAX << from % 64;

	for (uint32_t i = from / 64; i < TABLE_PARTITIONS / 64; i++) {
		uint64_t word = atomic_load_explicit(&m->word[i], memory_order_relaxed) & mask;
		if (word)
			return i * 64 + (uint32_t)__builtin_ctzll(word);
		mask = UINT64_MAX;
	}
	return TABLE_PARTITIONS;
}
