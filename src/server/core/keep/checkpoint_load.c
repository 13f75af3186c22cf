/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/err.h"
#include "base/link.h"
#include "core/keep/checkpoint_impl.h"
#include "core/state/lane.h"
#include "core/state/apply.h"

/* A tombstone on the disk is still applied at a start if it expired less than this long ago. Each
 * restart shortens TTLs by up to a tick. So a record that was written several restarts ago may
 * expire slightly later than the tombstone that deletes it. */
#define BURIED_MS UINT64_C(10000)

/* Turns an expired record into the tombstone that it leaves. Returns false if it leaves none. The
 * tombstone is needed because an older version of the record, with a longer TTL, may also be on the
 * disk, and may be loaded before or after it. A tombstone that has met that version is kept until
 * that version would expire. */
static bool remains(const struct checkpoint *cp, struct record *r, uint64_t ago_ms, uint64_t now_ms)
{
	if (table_remains(cp->table, r, ago_ms, now_ms))
		return true;
	bool just_over = version_is_withdrawal(r->version) && ago_ms < BURIED_MS;
	if (!just_over && !version_is_shortened(r->version))
		return false;
	if (!just_over)
		r->version = version_tombstone_before(r->version);
	r->expiry_ms = now_ms + BURIED_MS;
	return true;
}

/* Converts r's expiry from the file's time to our clock. An expired record may become a tombstone.
 * Returns false if nothing is left of it. */
static bool still_is(const struct checkpoint *cp, struct record *r, uint64_t now_ms)
{
	uint64_t ago_ms;

	return table_lives(r, now_ms + cp->time_ms, now_ms, &ago_ms) ||
	       remains(cp, r, ago_ms, now_ms);
}

static void load_record(const struct checkpoint *cp, struct checkpoint_load *l,
	const struct table_key *key, struct record *r, const struct now *now)
{
	/* The second condition catches versions from the future that an earlier run found, but did
	 * not rewrite before it stopped (renew_snapshots()). */
	if (cp->aged || lane_version_ahead(r->version, now)) {
		r->version = checkpoint_aged(r->version);
		l->aged++;
	}
	if (!still_is(cp, r, now_mono_ms(now))) {
		l->over++;
		return;
	}
	int change = server_restore(cp->server, &l->filling, key, r, now);
	l->records++;
	l->refused += change < 0;
	l->unread += change == DHT_EFULL || change == DHT_ENOMEM;
	l->alive += (change == TABLE_APPEARED) - (change == TABLE_WITHDRAWN);
}

static bool is_clock(struct span key)
{
	return key.len == 1 && key.p[0] == CHECKPOINT_CLOCK;
}

struct page_key {
	enum saved_kind kind;
	uint32_t partition; /* only for a page of a snapshot */
	uint64_t number;
};

static bool read_key(struct span key, struct page_key *k)
{
	struct reader r = reader_of(key.p, key.len);
	uint8_t first = read_u8(&r);

	if (first == CHECKPOINT_SNAPSHOT) {
		k->kind = SAVED_SNAPSHOT;
		k->partition = read_u16(&r);
		k->number = read_u64(&r);
		return reader_done(&r) == 0 && k->partition < TABLE_PARTITIONS &&
		       k->number < UINT64_MAX / 2;
	}
	k->kind = SAVED_JOURNAL;
	k->number = read_u64(&r);
	return first == CHECKPOINT_JOURNAL && reader_done(&r) == 0 && k->number > 0 &&
	       k->number < UINT64_MAX / 2;
}

/* How many records are read, and their table entries prefetched, at a time. */
#define BATCH 32

struct batch {
	size_t count;
	struct table_key keys[BATCH];
	struct record records[BATCH];
};

/* Reads the next records of a page into b. At the end of the page, b->count is 0. */
static void read_batch(struct saved_reader *page, struct batch *b)
{
	struct span hash;

	for (b->count = 0; b->count < BATCH; b->count++) {
		if (!saved_next(page, &hash, &b->records[b->count]))
			return;
		b->keys[b->count] = table_key_of(hash);
	}
}

/* Notes the first page of the journal with changes of each partition. */
static void note_changes(struct checkpoint_found *found, const struct batch *b, uint64_t number)
{
	for (size_t i = 0; found && i < b->count; i++) {
		uint64_t *since = &found->since[b->keys[i].partition];
		if (*since == 0 || *since > number)
			*since = number;
	}
}

static bool is_of(const struct batch *b, uint32_t partition)
{
	for (size_t i = 0; i < b->count; i++)
		if (b->keys[i].partition != partition)
			return false;
	return true;
}

static void load_batch(const struct checkpoint *cp, struct checkpoint_load *l, struct batch *b,
	const struct now *now)
{
	for (size_t i = 0; i < b->count; i++)
		load_record(cp, l, &b->keys[i], &b->records[i], now);
}

static void note_number(struct checkpoint_place *place, uint64_t number)
{
	if (place->next == 0 || place->first > number)
		place->first = number;
	if (place->next <= number)
		place->next = number + 1;
}

static void note_found(struct checkpoint_found *found, const struct page_key *key)
{
	if (key->kind == SAVED_SNAPSHOT) {
		found->snapshots++;
		note_number(&found->places[key->partition], key->number);
	} else {
		found->journals++;
		note_number(&found->journal, key->number);
	}
}

static bool load_snapshot(const struct checkpoint *cp, struct checkpoint_load *l,
	const struct page_key *key, struct span value, const struct now *now)
{
	uint32_t partition = key->partition;
	struct saved_reader page;
	struct batch b;

	if (saved_open(&page, value) != 0 || page.kind != SAVED_SNAPSHOT)
		return false;
	for (read_batch(&page, &b); b.count; read_batch(&page, &b)) {
		if (!is_of(&b, partition))
			return false;
		load_batch(cp, l, &b, now);
	}
	return true;
}

static bool load_journal(const struct checkpoint *cp, struct checkpoint_load *l, uint64_t number,
	struct span value, const struct now *now)
{
	struct saved_reader page;
	struct batch b;

	if (saved_open(&page, value) != 0 || page.kind != SAVED_JOURNAL)
		return false;
	for (read_batch(&page, &b); b.count; read_batch(&page, &b)) {
		table_prefetch(cp->table, b.keys, b.count);
		note_changes(l->found, &b, number);
		load_batch(cp, l, &b, now);
	}
	return true;
}

void checkpoint_load(const struct checkpoint *cp, struct checkpoint_load *l, struct span key,
	struct span value, const struct now *now)
{
	struct page_key page;
	bool good = is_clock(key);

	if (!l->begun) {
		server_restoring(cp->server, 1);
		l->filling.expected = cp->expected;
		l->begun = true;
	}
	if (cp->timed && read_key(key, &page)) {
		if (l->found)
			note_found(l->found, &page);
		good = page.kind == SAVED_SNAPSHOT ? load_snapshot(cp, l, &page, value, now)
		                                   : load_journal(cp, l, page.number, value, now);
	}
	l->pages++;
	l->malformed += !good;
}

void checkpoint_load_end(const struct checkpoint *cp, struct checkpoint_load *l)
{
	table_fill_end(cp->table, &l->filling);
	if (l->begun)
		server_restoring(cp->server, -1);
	l->begun = false;
}

/* ---- Loading a partition on demand ---- */

/* Loads one partition on demand. If that fails, the next thread that needs it tries again, and so
 * does the regular load. */
static void load_early(struct checkpoint_early *e, uint32_t partition)
{
	struct checkpoint_load l = {};
	int err = e->read(e, &l, partition);

	checkpoint_load_end(e->checkpoint, &l);
	atomic_fetch_add(&e->alive, l.alive);
	if (!err)
		marks_set(&e->has, partition);
}

static void fetch(struct table_source *s, uint32_t partition)
{
	struct checkpoint_early *e = container_of(s, struct checkpoint_early, source);

	if (marks_has(&e->has, partition))
		return;
	atomic_fetch_add(&e->readers, 1);
	if (!atomic_load(&e->over))
		load_early(e, partition);
	atomic_fetch_sub(&e->readers, 1);
}

void checkpoint_begin_early(const struct checkpoint *cp, struct checkpoint_early *e)
{
	e->checkpoint = cp;
	e->source.fetch = fetch;
	table_set_source(cp->table, &e->source);
}

bool checkpoint_end_early(struct checkpoint_early *e)
{
	atomic_store(&e->over, true);
	if (atomic_load(&e->readers))
		return false;
	table_set_source(e->checkpoint->table, NULL);
	return true;
}

/* ---- A wall clock that was behind ---- */

bool checkpoint_relies_on_wall(const struct checkpoint *cp)
{
	return cp->booted_after != 0;
}

/* Moves a record's expiry ms earlier by merging a copy of the same version. A merge ignores copies
 * that have already expired (table.h), so the shortest TTL that it sets is 1 ms. */
static bool shorten(struct checkpoint *cp, struct record_item *item, uint64_t ms, uint64_t now_ms)
{
	struct record *r = &item->record;

	if (version_is_withdrawal(r->version) || r->version > (cp->booted_after | 7))
		return false;
	struct table_key key = table_key_of((struct span){item->hash, item->hash_len});
	r->expiry_ms = r->expiry_ms > now_ms + ms ? r->expiry_ms - ms : now_ms + 1;
	return table_merge(cp->table, &key, r, true, now_ms) == TABLE_REFRESHED;
}

void checkpoint_skip(struct checkpoint *cp, uint64_t ms, uint64_t now_ms)
{
	struct record_item items[BATCH];

	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		uint64_t cursor = 0;
		do {
			size_t n = table_scan(cp->table, p, &cursor, items, BATCH, now_ms);
			for (size_t i = 0; i < n; i++)
				if (shorten(cp, &items[i], ms, now_ms))
					marks_set(&cp->server->missed, p);
		} while (cursor != 0);
	}
	cp->gone = cp->next; /* the journal has the old expiry times: compact it */
}

/* ---- What was found ---- */

void checkpoint_look(void *survey, struct span key, struct span value)
{
	struct checkpoint_survey *s = survey;
	struct saved_reader page;
	struct page_key k;
	struct checkpoint_clock clock;

	s->pages++;
	if (is_clock(key)) {
		s->timed = checkpoint_read_clock(value, &(struct checkpoint_moment){}, &clock) !=
		           DHT_EMALFORMED;
		s->malformed += !s->timed;
		return;
	}
	bool good = read_key(key, &k);
	if (good)
		note_found(&s->found, &k);
	s->malformed += !good || saved_open(&page, value) != 0 || page.kind != k.kind;
}

/* Extends the range of page numbers `to` by the range that another thread has found. */
static void join_place(struct checkpoint_place *to, const struct checkpoint_place *place)
{
	if (place->next == 0)
		return;
	note_number(to, place->first);
	note_number(to, place->next - 1);
}

static void join_found(struct checkpoint_found *to, const struct checkpoint_found *found)
{
	to->snapshots += found->snapshots;
	to->journals += found->journals;
	join_place(&to->journal, &found->journal);
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		join_place(&to->places[p], &found->places[p]);
		if (to->since[p] == 0 || (found->since[p] && found->since[p] < to->since[p]))
			to->since[p] = found->since[p];
	}
}

/* Whether the pages' numbers have no gaps. If one damaged key had a number far from all others,
 * deleting the pages between them would never end. */
static bool is_whole(const struct checkpoint_found *found)
{
	uint64_t left = found->snapshots;

	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		uint64_t pages = place_pages(&found->places[p]);
		if (pages > left)
			return false;
		left -= pages;
	}
	return left == 0 && place_pages(&found->journal) == found->journals;
}

bool checkpoint_looks_good(const struct checkpoint_survey *s)
{
	return s->malformed == 0 && (s->timed || s->pages == 0) && is_whole(&s->found);
}

/* Schedules all partitions for rewriting. The disk must not keep versions from the future, which
 * would win against the changes that are written from now on. */
static void renew_snapshots(struct checkpoint *cp)
{
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		if (place_pages(&cp->places[p]) || cp->since[p])
			marks_set(&cp->server->missed, p);
}

static void join_load(struct checkpoint_load *to, const struct checkpoint_load *l)
{
	join_found(to->found, l->found);
	to->pages += l->pages;
	to->malformed += l->malformed;
	to->records += l->records;
	to->over += l->over;
	to->refused += l->refused;
	to->unread += l->unread;
	to->aged += l->aged;
	to->alive += l->alive;
	to->out_of_memory |= l->out_of_memory;
}

int checkpoint_loaded(struct checkpoint *cp, struct checkpoint_load *loads, size_t n)
{
	struct checkpoint_found *found = loads[0].found;

	for (size_t i = 0; i < n; i++)
		checkpoint_load_end(cp, &loads[i]);
	for (size_t i = 1; i < n; i++)
		join_load(&loads[0], &loads[i]);
	if (loads[0].out_of_memory || atomic_load(&cp->server->out_of_memory))
		return DHT_ENOMEM;
	if (atomic_load(&cp->server->outgrown))
		return DHT_ESPACE;
	atomic_store(&cp->server->unread, false);
	if (loads[0].unread)
		return DHT_EFULL;
	if (loads[0].malformed || !is_whole(found))
		return DHT_EMALFORMED;
	memcpy(cp->places, found->places, sizeof(cp->places));
	memcpy(cp->since, found->since, sizeof(cp->since));
	cp->snapshots = found->snapshots;
	cp->least = found->journals ? found->journal.first : 1;
	cp->next = found->journals ? found->journal.next : 1;
	if (loads[0].aged)
		renew_snapshots(cp);
	return 0;
}
