/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/gate/limit.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/keyed.h"

#define SLOTS    65536u
#define ROW      4u
#define TAG_BITS 14
#define DUE_BITS (64 - TAG_BITS)
#define DUE_MASK ((UINT64_C(1) << DUE_BITS) - 1)

/* Due times are in quarters of a microsecond. That is exact for a million requests a second, and 50
 * bits last for 8 years of uptime. */
#define UNITS_PER_US 4u
#define UNITS_PER_S  (1000000u * UNITS_PER_US)

/* A slot is the source's TAG (14 bits) ‖ its due time (50 bits). */
struct limit {
	uint8_t secret[16];
	_Atomic(uint64_t) slots[SLOTS];
};

struct limit *limit_new(const uint8_t secret[static 16])
{
	struct limit *l = calloc(1, sizeof(*l));

	if (l)
		memcpy(l->secret, secret, sizeof(l->secret));
	return l;
}

void limit_free(struct limit *l)
{
	free(l);
}

static uint64_t source_fingerprint(const struct limit *l, const struct ip *ip, enum limit_kind kind)
{
	struct ip net = ip_source(ip);
	uint8_t who[sizeof(net.b) + 1];

	memcpy(who, net.b, sizeof(net.b));
	who[sizeof(net.b)] = (uint8_t)kind;
	return keyed_hash64(l->secret, who, sizeof(who));
}

static uint64_t tag_of(uint64_t slot)
{
	return slot >> DUE_BITS;
}

/* Searches a group of ROW slots. Returns the one with the source's tag, or else the one with the
 * earliest due time, to be evicted. */
static _Atomic(uint64_t) *find_slot(_Atomic(uint64_t) *row, uint64_t tag, uint64_t *value)
{
	_Atomic(uint64_t) *best = row;

	*value = atomic_load_explicit(row, memory_order_relaxed);
	for (size_t i = 1; i < ROW && tag_of(*value) != tag; i++) {
		uint64_t v = atomic_load_explicit(&row[i], memory_order_relaxed);
		if (tag_of(v) != tag && (v & DUE_MASK) >= (*value & DUE_MASK))
			continue;
		*value = v;
		best = &row[i];
	}
	return best;
}

bool limit_allow(struct limit *l, const struct ip *ip, enum limit_kind kind, uint32_t rate_per_s,
	uint64_t burst, uint64_t mono_us)
{
	assert(rate_per_s != 0);
	uint64_t fingerprint = source_fingerprint(l, ip, kind);
	uint64_t tag = fingerprint >> DUE_BITS;
	_Atomic(uint64_t) *row = &l->slots[fingerprint % (SLOTS / ROW) * ROW];
	uint64_t now = mono_us * UNITS_PER_US & DUE_MASK;
	uint64_t cost = 1 + (UNITS_PER_S - 1) / rate_per_s;
	uint64_t ahead = burst > rate_per_s ? burst * cost : UNITS_PER_S;
	uint64_t old = 0;

	/* Another worker may change the slot meanwhile. After three such collisions the request is
	 * allowed without being counted. */
	for (int try = 0; try < 3; try++) {
		_Atomic(uint64_t) *slot = find_slot(row, tag, &old);
		uint64_t due = tag_of(old) == tag ? old & DUE_MASK : 0;
		if (due < now)
			due = now;
		if (due - now >= ahead)
			return false;
		uint64_t next = tag << DUE_BITS | ((due + cost) & DUE_MASK);
		if (atomic_compare_exchange_strong_explicit(
			    slot, &old, next, memory_order_relaxed, memory_order_relaxed))
			return true;
	}
	return true;
}
