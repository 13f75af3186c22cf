/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Fuzz target: what a server reads back from a file.
 *
 *     input = CLOCK_LEN u8, CLOCK, FLAGS u8, pair…
 *     pair  = OP u8, KEY_LEN u8, KEY, LEN u16, VALUE
 *
 *     FLAGS & 1: the clock gets a valid checksum; FLAGS & 2: the machine has rebooted
 *     OP & 1: the value gets the valid checksum of a page; OP & 2: the second load reads it
 *
 * Whatever the file has, the records that are read pass the table's checks, have addresses that a
 * host can have, and end within the longest life that a file can state. The checkpointer can then
 * write valid batches.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/checksum.h"
#include "base/keyed.h"
#include "core/keep/checkpoint.h"
#include "core/state/lane.h"
#include "wire/saved.h"

#include "fuzz.h"
#include "../unit/server/core/table/table_check.h"

#define MONO_MS UINT64_C(5000000)
#define WALL_MS UINT64_C(1750000000000)
#define LOADS   2
#define LIFE    64 /* inputs for one server */
#define BATCHES 20 /* to look at: a file may claim to have any number of pages */

static const uint8_t clock_key[KEYED_KEY_LEN] = "dht: the clock";

struct fuzz {
	struct policy policy;
	struct prefix any;
	struct now now;
	struct checkpoint_moment at;
	struct server *server;
	struct checkpoint *checkpoint;
	struct checkpoint_found found[LOADS];
	struct checkpoint_load loads[LOADS];
};

/* Copies to an allocation of exactly the size, for the sanitizers. */
static uint8_t *copy_of(struct span s)
{
	uint8_t *bytes = malloc(s.len ? s.len : 1);

	assert(bytes);
	if (s.len)
		memcpy(bytes, s.p, s.len);
	return bytes;
}

static void fit_page(uint8_t *page, size_t len)
{
	uint8_t head[12];

	if (len < SAVED_HEAD_LEN)
		return;
	page[0] = SAVED_FORMAT;
	memcpy(head, page, 4);
	store_be64(head + 4, checksum64(page + SAVED_HEAD_LEN, len - SAVED_HEAD_LEN));
	store_be64(page + 4, checksum64(head, sizeof(head)));
}

static void fit_clock(uint8_t *clock, size_t len)
{
	if (len > 8)
		store_be64(clock + len - 8, keyed_hash64(clock_key, clock, len - 8));
}

static void start(struct fuzz *f)
{
	static const struct server_seed seed = {.secret = {1}, .random = 2};

	memset(f, 0, sizeof(*f));
	f->policy = (struct policy){
		.ttl_s = 60,
		.max_ttl_s = 86400,
		.want_ttl_s = 30,
		.allow = &f->any,
		.allow_count = 1,
		.max_datagram = LANE_DATAGRAM_MIN,
		.name = "fuzz",
		.limits = {.max_providers_per_hash = 100, .grave_ms = 60000, .max_records = 5000},
	};
	f->now = (struct now){.mono_us = MONO_MS * 1000, .wall_ms = WALL_MS};
	f->at = (struct checkpoint_moment){.boot_ms = MONO_MS, .wall_ms = WALL_MS, .boot = {1}};
	f->server = server_new(&f->policy, &seed, 1, &f->now);
	assert(f->server);
	f->checkpoint = checkpoint_new(f->server, false);
	assert(f->checkpoint);
}

static void end(struct fuzz *f)
{
	checkpoint_free(f->checkpoint);
	server_free(f->server);
	f->server = NULL;
}

static struct span take(struct reader *r, size_t len)
{
	return read_span(r, len < reader_left(r) ? len : reader_left(r));
}

/* Returns false when nothing in the file may be used. */
static bool read_clock(struct fuzz *f, struct reader *r)
{
	struct span value = take(r, read_u8(r));
	uint8_t *clock = copy_of(value);
	uint8_t flags = read_u8(r);

	if (flags & 1)
		fit_clock(clock, value.len);
	f->at.boot[0] = flags & 2 ? 2 : 1;
	int err = checkpoint_clock(
		f->checkpoint, (struct span){.p = clock, .len = value.len}, &f->at, MONO_MS);
	free(clock);
	return err == 0;
}

static void read_pair(struct fuzz *f, struct reader *r)
{
	uint8_t op = read_u8(r);
	struct span key = take(r, read_u8(r)), value = take(r, read_u16(r));
	uint8_t *key_bytes = copy_of(key), *bytes = copy_of(value);

	if (op & 1)
		fit_page(bytes, value.len);
	checkpoint_load(f->checkpoint, &f->loads[op >> 1 & 1],
		(struct span){.p = key_bytes, .len = key.len},
		(struct span){.p = bytes, .len = value.len}, &f->now);
	free(bytes);
	free(key_bytes);
}

static void check_records(struct fuzz *f)
{
	struct record_item items[TABLE_SCAN_MIN];

	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		uint64_t cursor = 0;
		if (table_is_empty(server_table(f->server), p))
			continue;
		do {
			size_t n = table_scan(server_table(f->server), p, &cursor, items,
				TABLE_SCAN_MIN, MONO_MS);
			for (size_t i = 0; i < n; i++) {
				assert(ip_is_unicast(&items[i].record.ip));
				assert(items[i].record.expiry_ms > MONO_MS);
				assert(items[i].record.expiry_ms - MONO_MS <= SAVED_EXPIRY_MAX);
			}
		} while (cursor != 0);
	}
}

static void write_on(struct fuzz *f)
{
	bool more = true;

	for (int i = 0; more && i < BATCHES; i++) {
		const struct checkpoint_batch *b = checkpoint_plan(
			f->checkpoint, &f->at, MONO_MS, &more);
		if (!b)
			continue;
		assert(b->count > 0 && b->count <= CHECKPOINT_OPS);
		for (size_t n = 0; n < b->count; n++)
			assert(b->ops[n].key_len > 0 &&
				b->ops[n].value.len <= CHECKPOINT_VALUE_MAX);
		checkpoint_done(f->checkpoint, i % 4 != 3);
	}
}

static void read_pairs(struct fuzz *f, struct reader *r)
{
	bool good = true;

	memset(f->found, 0, sizeof(f->found));
	for (int i = 0; i < LOADS; i++)
		f->loads[i] = (struct checkpoint_load){.found = &f->found[i]};
	while (reader_left(r) > 0 && !r->failed)
		read_pair(f, r);
	for (int i = 0; i < LOADS; i++) {
		checkpoint_load_end(f->checkpoint, &f->loads[i]);
		assert(f->loads[i].malformed <= f->loads[i].pages);
		assert(f->loads[i].refused <= f->loads[i].records);
		good = good && f->loads[i].malformed == 0;
	}
	if (!good || checkpoint_loaded(f->checkpoint, f->loads, LOADS) != 0)
		checkpoint_restart(f->checkpoint);
}

/* A server that has read one file can read another, so that LIFE inputs share one. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct reader r = reader_of(data, size);
	static struct fuzz f;
	static unsigned inputs;

	if (!f.server)
		start(&f);
	if (read_clock(&f, &r))
		read_pairs(&f, &r);
	write_on(&f);
	if (inputs++ % LIFE != 0)
		return 0;
	check_records(&f);
	table_check(server_table(f.server));
	end(&f);
	return 0;
}
