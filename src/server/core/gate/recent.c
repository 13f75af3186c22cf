/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/gate/recent.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/keyed.h"
#include "base/spin.h"

#define ROW         8u
#define ROWS        (RECENT_SLOTS / ROW)
#define LOCKS       64u
#define TIME_BITS   24
#define TIME_MASK   ((1u << TIME_BITS) - 1)
#define TICKS_PER_S 16u

/* Each worker reads the clock once per batch of datagrams, so another worker's timestamp may be
 * ahead of ours. A timestamp up to this far in the future counts as now. */
#define MAX_AHEAD (10 * TICKS_PER_S)

/* A slot is fingerprint (40 bits) ‖ time (24 bits); 0 is empty. */
struct recent {
	uint8_t secret[16];
	uint32_t window; /* how long entries are remembered, in ticks */
	struct spin locks[LOCKS];
	void *memory;
	_Atomic(uint64_t) (*rows)[ROW]; /* sets of slots, a cache line each; points into `memory` */
};

static_assert(ROW * sizeof(uint64_t) == 64, "a row must fill one cache line");

struct recent *recent_new(const uint8_t secret[static 16], uint32_t window_ms)
{
	struct recent *r = calloc(1, sizeof(*r));

	assert(window_ms <= RECENT_WINDOW_MAX_MS);
	if (!r)
		return NULL;
	/* Not aligned_alloc(): zeroing it would touch all of it, and most is never used. */
	r->memory = calloc(1, sizeof(*r->rows) * (ROWS + 1));
	if (!r->memory) {
		free(r);
		return NULL;
	}
	uintptr_t start = (uintptr_t)r->memory;
	r->rows = (void *)((start + 63) & ~(uintptr_t)63);
	memcpy(r->secret, secret, sizeof(r->secret));
	r->window = window_ms / 1000 * TICKS_PER_S;
	return r;
}

void recent_free(struct recent *r)
{
	if (r)
		free(r->memory);
	free(r);
}

uint64_t recent_fingerprint(const struct recent *r, const void *data, size_t len)
{
	return keyed_hash64(r->secret, data, len);
}

static uint32_t ticks_of(uint64_t mono_ms)
{
	return (uint32_t)(mono_ms * TICKS_PER_S / 1000) & TIME_MASK;
}

static uint32_t age_of(uint64_t slot, uint32_t now)
{
	uint32_t age = (now - (uint32_t)slot) & TIME_MASK;

	return age > TIME_MASK - MAX_AHEAD ? 0 : age;
}

/* The part of a fingerprint that a slot stores: its upper 40 bits, which do not choose the group of
 * slots. Never 0. */
static uint64_t mark_of(uint64_t fingerprint)
{
	uint64_t mark = fingerprint >> TIME_BITS;

	return mark ? mark : 1;
}

static _Atomic(uint64_t) *row_of(const struct recent *r, uint64_t fingerprint)
{
	return r->rows[fingerprint % ROWS];
}

bool recent_has(const struct recent *r, uint64_t fingerprint, uint64_t mono_ms)
{
	_Atomic(uint64_t) *row = row_of(r, fingerprint);
	uint32_t now = ticks_of(mono_ms);

	for (size_t i = 0; i < ROW; i++) {
		uint64_t slot = atomic_load_explicit(&row[i], memory_order_relaxed);
		if (slot >> TIME_BITS == mark_of(fingerprint))
			return age_of(slot, now) <= r->window;
	}
	return false;
}

/* Returns the slot for a fingerprint, within the group of slots that it hashes to: the one that
 * already has it, an empty one, or else the oldest one. */
static _Atomic(uint64_t) *slot_for(const struct recent *r, uint64_t fingerprint, uint32_t now)
{
	_Atomic(uint64_t) *row = row_of(r, fingerprint), *oldest = row;
	uint32_t oldest_age = 0;

	for (size_t i = 0; i < ROW; i++) {
		uint64_t slot = atomic_load_explicit(&row[i], memory_order_relaxed);
		if (slot == 0 || slot >> TIME_BITS == mark_of(fingerprint))
			return &row[i];
		if (age_of(slot, now) >= oldest_age) {
			oldest = &row[i];
			oldest_age = age_of(slot, now);
		}
	}
	return oldest;
}

bool recent_add(struct recent *r, uint64_t fingerprint, uint64_t mono_ms)
{
	struct spin *lock = &r->locks[fingerprint % ROWS % LOCKS];
	uint32_t now = ticks_of(mono_ms);

	spin_lock(lock);
	bool there = recent_has(r, fingerprint, mono_ms);
	if (!there)
		atomic_store_explicit(slot_for(r, fingerprint, now),
			mark_of(fingerprint) << TIME_BITS | now, memory_order_relaxed);
	spin_unlock(lock);
	return !there;
}
