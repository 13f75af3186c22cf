/* SPDX-License-Identifier: BSD-2-Clause */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/keyed.h"
#include "core/keep/checkpoint_impl.h"
#include "core/state/lane.h"
#include "core/state/apply.h"

#define SCAN          64    /* records per call of table_scan() */
#define JOURNAL_MIN   1024  /* a journal of up to this many pages is never too long */
#define JOURNAL_LONG  32768 /* a start reads this many pages in about a second */
#define PAGE_RECORDS  36    /* in a full page, with SHA-256 hashes and IPv4 addresses */
#define JOURNAL_OPS   1024  /* journal pages in a batch, at most */
#define DELETE_OPS    1024
#define REST_PAGES    1024  /* rate limit: snapshot pages a second, to compact the journal */
#define ROUND_PAGES   4096  /* snapshot pages a second while the journal is too long */
#define CLOCK_MS      60000 /* the clock record is written at least this often */
#define CLOCK_STEP_MS 1000
#define REST_MIN_MS   10 /* shortest pause between batches, and window for the change rate */
#define OPS_SPARE     4

static_assert(SCAN >= TABLE_SCAN_MIN, "table_scan() needs at least this much space");

struct checkpoint *checkpoint_new(struct server *s, bool first)
{
	struct checkpoint *cp = calloc(1, sizeof(*cp));

	if (!cp)
		return NULL;
	cp->server = s;
	cp->table = s->table;
	cp->lanes = s->lane_count + 1;
	cp->least = cp->next = 1;
	cp->fresh = true;
	cp->pushed = calloc(cp->lanes, sizeof(cp->pushed[0]));
	if (!cp->pushed || server_record_changes(s, first) != 0) {
		checkpoint_free(cp);
		return NULL;
	}
	atomic_store(&s->unread, true);
	return cp;
}

void checkpoint_free(struct checkpoint *cp)
{
	if (!cp)
		return;
	server_forget_changes(cp->server);
	free(cp->pushed);
	free(cp);
}

/* ---- A batch ---- */

static size_t ops_left(const struct checkpoint *cp)
{
	return CHECKPOINT_OPS - OPS_SPARE - cp->batch.count;
}

static size_t pages_left(const struct checkpoint *cp)
{
	size_t pages = (sizeof(cp->bytes) - cp->used) / CHECKPOINT_VALUE_MAX;

	return pages < ops_left(cp) ? pages : ops_left(cp);
}

static struct checkpoint_op *op_add(struct checkpoint *cp, const uint8_t *key, size_t len)
{
	assert(cp->batch.count < CHECKPOINT_OPS && len <= CHECKPOINT_KEY_MAX);
	struct checkpoint_op *op = &cp->batch.ops[cp->batch.count++];

	op->key_len = (uint8_t)len;
	memcpy(op->key, key, len);
	op->value = (struct span){.p = cp->bytes + cp->used};
	return op;
}

static struct checkpoint_op *op_snapshot(struct checkpoint *cp, uint32_t partition, uint64_t number)
{
	uint8_t key[11] = {CHECKPOINT_SNAPSHOT};

	store_be16(key + 1, (uint16_t)partition);
	store_be64(key + 3, number);
	return op_add(cp, key, sizeof(key));
}

static struct checkpoint_op *op_journal(struct checkpoint *cp, uint64_t number)
{
	uint8_t key[9] = {CHECKPOINT_JOURNAL};

	store_be64(key + 1, number);
	return op_add(cp, key, sizeof(key));
}

/* Ends the page that begin_page() has begun, and makes it the value of op. */
static void op_take(struct checkpoint *cp, struct checkpoint_op *op, struct saved_writer *w)
{
	op->value.len = saved_end(w);
	cp->used += op->value.len;
}

static void begin_page(struct checkpoint *cp, struct saved_writer *w, enum saved_kind kind)
{
	assert(cp->used + CHECKPOINT_VALUE_MAX <= sizeof(cp->bytes));
	saved_begin(w, kind, cp->bytes + cp->used, CHECKPOINT_VALUE_MAX);
}

/* Saves the partition's entries in cp->since and cp->places, so that a failed batch can be undone.
 * Call this before a batch changes them. */
static void touch(struct checkpoint *cp, uint32_t partition)
{
	if (partset_has(&cp->undo.touched, partition))
		return;
	partset_put(&cp->undo.touched, partition, true);
	cp->undo.since[partition] = cp->since[partition];
	cp->undo.places[partition] = cp->places[partition];
}

static struct record to_file(const struct checkpoint *cp, const struct record *r)
{
	struct record out = *r;

	out.expiry_ms += cp->time_ms;
	return out;
}

/* ---- The journal ---- */

static void note_change(struct checkpoint *cp, uint32_t partition)
{
	touch(cp, partition);
	if (cp->since[partition] == 0)
		cp->since[partition] = cp->next;
	if (cp->snapshot.active && cp->snapshot.partition == partition)
		cp->snapshot.changed = true;
}

static void end_journal_page(struct checkpoint *cp, struct saved_writer *w)
{
	if (w->count == 0)
		return;
	op_take(cp, op_journal(cp, cp->next), w);
	cp->next++;
}

static void add_change(
	struct checkpoint *cp, struct saved_writer *w, const struct record_item *item)
{
	struct span hash = {.p = item->hash, .len = item->hash_len};
	struct record r = to_file(cp, &item->record);

	if (!saved_add(w, hash, &r)) {
		end_journal_page(cp, w);
		begin_page(cp, w, SAVED_JOURNAL);
		saved_add(w, hash, &r);
	}
	note_change(cp, table_key_of(hash).partition);
}

/* Moves changes from the lanes' journals into journal pages of the batch, as many as fit. Returns
 * true if more are left. */
static bool plan_journal(struct checkpoint *cp)
{
	uint64_t first = cp->next;
	struct saved_writer w;
	struct record_item item;
	bool more = false;

	begin_page(cp, &w, SAVED_JOURNAL);
	cp->is_whole = true;
	for (uint32_t i = 0; i < cp->lanes; i++) {
		struct journal *j = cp->server->journals[i];
		while (cp->next - first < JOURNAL_OPS && journal_take(j, &item))
			add_change(cp, &w, &item);
		cp->is_whole &= journal_taken(j) >= cp->pushed[i];
		more |= journal_pushed(j) != journal_taken(j);
	}
	end_journal_page(cp, &w);
	return more;
}

/* Deletes the oldest pages of the journal, if every change in them is in a snapshot; true when
 * there are more to delete. */
static bool plan_deletes(struct checkpoint *cp)
{
	uint64_t least = cp->next;

	/* The partition that needed the oldest page last time still needs it. */
	if (cp->since[cp->oldest] == cp->least)
		return false;
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		if (cp->since[p] == 0 || cp->since[p] >= least)
			continue;
		least = cp->since[p];
		cp->oldest = p;
	}
	for (size_t n = 0; cp->least < least && n < DELETE_OPS && ops_left(cp); n++)
		op_journal(cp, cp->least++);
	return cp->least < least;
}

/* ---- Snapshots ---- */

/* Call this before clearing the partition's dirty marks, so that server_is_saved() always sees
 * either a mark or that the partition is being written. */
static void begin_snapshot(struct checkpoint *cp, uint32_t partition)
{
	atomic_store_explicit(&cp->server->snapshotting, partition, memory_order_seq_cst);
	cp->snapshot = (struct snapshot){.active = true,
		.partition = partition,
		.first = cp->places[partition].next,
		.from = cp->next};
}

static void end_snapshot(struct checkpoint *cp)
{
	cp->snapshot.active = false;
	atomic_store_explicit(&cp->server->snapshotting, TABLE_PARTITIONS, memory_order_seq_cst);
}

/* Deletes the pages of the partition's old snapshot. Returns false if the batch is full before all
 * are deleted. */
static bool delete_old(struct checkpoint *cp)
{
	struct checkpoint_place *place = &cp->places[cp->snapshot.partition];

	while (place->first < cp->snapshot.first) {
		if (!ops_left(cp))
			return false;
		op_snapshot(cp, cp->snapshot.partition, place->first++);
		cp->snapshots--;
	}
	return true;
}

static void put_page(struct checkpoint *cp, struct saved_writer *w)
{
	uint32_t p = cp->snapshot.partition;

	if (w->count == 0)
		return;
	op_take(cp, op_snapshot(cp, p, cp->places[p].next++), w);
	cp->snapshots++;
}

static void add_items(
	struct checkpoint *cp, struct saved_writer *w, const struct record_item *items, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct span hash = {.p = items[i].hash, .len = items[i].hash_len};
		struct record r = to_file(cp, &items[i].record);
		if (saved_add(w, hash, &r))
			continue;
		put_page(cp, w);
		begin_page(cp, w, SAVED_SNAPSHOT);
		saved_add(w, hash, &r);
	}
}

/* Continues the snapshot that was begun; true when it is done. The last page in a batch may have
 * fewer records than fit, which does no harm. */
static bool go_on_snapshotting(struct checkpoint *cp, uint64_t now_ms)
{
	struct snapshot *m = &cp->snapshot;
	struct record_item items[SCAN];
	struct saved_writer w;

	touch(cp, m->partition);
	begin_page(cp, &w, SAVED_SNAPSHOT);
	/* The records of one scan fill fewer than SCAN pages. */
	while (!m->whole && pages_left(cp) > SCAN) {
		size_t n = table_scan(cp->table, m->partition, &m->cursor, items, SCAN, now_ms);
		add_items(cp, &w, items, n);
		m->whole = m->cursor == 0;
	}
	put_page(cp, &w);
	if (!m->whole || !delete_old(cp))
		return false;
	if (cp->since[m->partition] && table_is_empty(cp->table, m->partition))
		cp->gone = m->from;
	cp->since[m->partition] = m->changed ? m->from : 0;
	end_snapshot(cp);
	return true;
}

/* Returns the next partition that is marked for rewriting, round-robin. Otherwise, on a slow disk,
 * the first ones would be marked again and the last ones would starve. */
static uint32_t next_missed(const struct checkpoint *cp)
{
	uint32_t p = marks_next(&cp->server->missed, cp->missed_at);

	return p < TABLE_PARTITIONS ? p : marks_next(&cp->server->missed, 0);
}

/* Begins the snapshot of a dirty partition. First come those with a change that did not fit into a
 * lane's journal. Then come those with TTL refreshes that were too small to be journaled, on a slow
 * round-robin schedule. Returns false if none is due. */
static bool begin_marked(struct checkpoint *cp, uint64_t now_ms)
{
	uint32_t p = next_missed(cp);

	if (p < TABLE_PARTITIONS) {
		cp->missed_at = (p + 1) % TABLE_PARTITIONS;
		begin_snapshot(cp, p);
		marks_take(&cp->server->missed, p);
		marks_take(&cp->server->small, p);
		return true;
	}
	uint64_t step = CHECKPOINT_ROUND_MS / TABLE_PARTITIONS;
	while (now_ms - cp->small_ms >= step) {
		p = cp->small_at;
		cp->small_at = (p + 1) % TABLE_PARTITIONS;
		cp->small_ms += step;
		if (marks_take(&cp->server->small, p)) {
			begin_snapshot(cp, p);
			return true;
		}
	}
	return false;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* The length at which the journal is compacted. Each compaction writes all snapshots again, which
 * wears the disk, so the journal may grow as long as the snapshots. Their pages are mostly empty in
 * a small table, so its records count instead. But after a restart the server answers no request
 * until it has read the journal. So in a large table it gets JOURNAL_LONG pages, or a sixteenth of
 * the snapshots if that is more. */
static uint64_t journal_limit(const struct checkpoint *cp)
{
	uint64_t filled = table_usage(cp->table).records / PAGE_RECORDS;
	uint64_t longest = smaller(smaller(cp->snapshots, filled), JOURNAL_LONG);
	uint64_t shortest = cp->snapshots / 16;

	return cp->lacks_room || longest < shortest ? shortest : longest;
}

static bool journal_exceeds(const struct checkpoint *cp, uint64_t pages)
{
	uint64_t has = cp->next - cp->least;

	return has > JOURNAL_MIN && has > pages;
}

/* Writing snapshots takes CPU time from the workers, so a compaction is rate-limited, and the
 * journal grows for as long as one round through all snapshots takes. If it grows by another
 * sixteenth of them, batches follow each other without a pause, as soon as the load allows it.
 * Those batches are large, and the file would have to grow for them. So a disk that has just filled
 * up lowers the limit only as far as the journal has shrunk. */
static bool is_too_long(const struct checkpoint *cp)
{
	uint64_t limit = journal_limit(cp);

	if (cp->lacks_room && limit < cp->shrunk_to)
		limit = cp->shrunk_to;
	return journal_exceeds(cp, limit + cp->snapshots / 16);
}

static bool is_rush(const struct checkpoint *cp)
{
	return cp->changes_s > JOURNAL_SIZE / 8;
}

/* Refills the token bucket (`credit`) that limits how many pages of snapshots are written just to
 * compact the journal. */
static void earn(struct checkpoint *cp, uint64_t now_ms)
{
	bool too_long = is_too_long(cp);
	uint64_t each_s = too_long ? ROUND_PAGES : REST_PAGES;
	uint64_t earned = (now_ms - cp->earned_ms) * each_s / 1000;

	if (earned) {
		cp->credit += earned;
		cp->earned_ms = now_ms;
	}
	if (cp->credit > each_s || (too_long && !is_rush(cp)))
		cp->credit = each_s;
}

/* Begins the snapshot of a partition that keeps old journal pages alive. Pages with records that
 * were handed over to other servers must be deleted even if the journal is short: the others may
 * withdraw such a record, and this server would serve it again if it restarted alone. */
static bool begin_round(struct checkpoint *cp)
{
	bool too_long = journal_exceeds(cp, journal_limit(cp));

	if (cp->hurries || cp->credit == 0 || (!too_long && cp->least >= cp->gone))
		return false;
	for (uint32_t n = 0; n < TABLE_PARTITIONS; n++) {
		uint32_t p = cp->round;
		cp->round = (p + 1) % TABLE_PARTITIONS;
		if (cp->since[p] == 0 || (!too_long && cp->since[p] >= cp->gone))
			continue;
		marks_take(&cp->server->small, p);
		begin_snapshot(cp, p);
		return true;
	}
	return false;
}

/* Adds pages of snapshots to the batch, as many as fit. Returns true if more are due at once. */
static bool plan_snapshots(struct checkpoint *cp, uint64_t now_ms)
{
	while (pages_left(cp) > SCAN) {
		if (!cp->snapshot.active && !begin_marked(cp, now_ms) && !begin_round(cp))
			return false;
		const struct checkpoint_place *place = &cp->places[cp->snapshot.partition];
		uint64_t before = place->next;
		bool done = go_on_snapshotting(cp, now_ms);
		uint64_t pages = place->next - before;
		cp->credit -= cp->credit < pages ? cp->credit : pages;
		if (!done)
			return true;
	}
	return true;
}

/* ---- The clock ---- */

static const uint8_t clock_key[KEYED_KEY_LEN] = "dht: the clock";

static void plan_clock(struct checkpoint *cp, const struct checkpoint_moment *at, uint64_t now_ms)
{
	struct checkpoint_op *op = op_add(cp, &(uint8_t){CHECKPOINT_CLOCK}, 1);
	struct writer w = writer_of(cp->bytes + cp->used, CHECKPOINT_CLOCK_LEN);

	write_u64(&w, now_ms + cp->time_ms);
	write_u64(&w, at->boot_ms);
	write_u64(&w, at->wall_ms);
	write_copy(&w, at->boot, sizeof(at->boot));
	/* The newest version in the file: the server's version clock is never behind a version in
	 * the table. */
	write_u64(&w, atomic_load_explicit(&cp->server->clock.last, memory_order_relaxed));
	write_u64(&w, table_usage(cp->table).hashes);
	write_u64(&w, keyed_hash64(clock_key, w.start, writer_used(&w)));
	op->value.len = writer_used(&w);
	cp->used += op->value.len;
	cp->clock_ms = now_ms;
	cp->clock_wall_ms = at->wall_ms;
	cp->fresh = false;
}

/* Whether the clock record must be written: it is old, or the wall clock has jumped since. */
static bool clock_is_due(
	const struct checkpoint *cp, const struct checkpoint_moment *at, uint64_t now_ms)
{
	uint64_t wall_ms = cp->clock_wall_ms + (now_ms - cp->clock_ms);

	return cp->fresh || now_ms - cp->clock_ms >= CLOCK_MS ||
	       at->wall_ms + CLOCK_STEP_MS < wall_ms || at->wall_ms > wall_ms + CLOCK_STEP_MS;
}

/* Compares two boot ids. An id of all zeros is unknown, and matches none. */
static bool is_same_boot(const uint8_t a[static 16], const uint8_t b[static 16])
{
	static const uint8_t unknown[16];

	return memcmp(a, b, 16) == 0 && memcmp(a, unknown, 16) != 0;
}

int checkpoint_read_clock(
	struct span value, const struct checkpoint_moment *at, struct checkpoint_clock *out)
{
	struct reader r = reader_of(value.p, value.len);

	out->time_ms = read_u64(&r);
	uint64_t boot_ms = read_u64(&r), wall_ms = read_u64(&r);
	struct span boot = read_span(&r, sizeof(at->boot));
	bool old = value.len == CHECKPOINT_CLOCK_OLD;
	out->newest = old ? 0 : read_u64(&r);
	out->hashes = old ? 0 : read_u64(&r);
	uint64_t check = read_u64(&r);
	if (reader_done(&r) != 0 || check != keyed_hash64(clock_key, value.p, value.len - 8))
		return DHT_EMALFORMED;
	out->by_wall = !is_same_boot(boot.p, at->boot) || at->boot_ms < boot_ms;
	if (!out->by_wall) {
		out->time_ms += at->boot_ms - boot_ms;
	} else {
		if (at->wall_ms + CHECKPOINT_BACK_MS < wall_ms)
			return DHT_EINVAL;
		out->time_ms += at->wall_ms > wall_ms ? at->wall_ms - wall_ms : 0;
	}
	return 0;
}

/* Hashes are spread evenly: one partition has about as many as another. */
static uint32_t expected_in_each(uint64_t hashes)
{
	uint64_t each = hashes / TABLE_PARTITIONS;

	return (uint32_t)(each < UINT16_MAX ? each + each / 16 : UINT16_MAX);
}

int checkpoint_clock(struct checkpoint *cp, struct span value, const struct checkpoint_moment *at,
	uint64_t now_ms)
{
	struct checkpoint_clock clock;

	atomic_store(&cp->server->restored_full, false);
	atomic_store(&cp->server->out_of_memory, false);
	atomic_store(&cp->server->outgrown, false);
	cp->time_ms = cp->booted_after = 0;
	cp->timed = value.len != 0;
	if (value.len == 0)
		return 0;
	int err = checkpoint_read_clock(value, at, &clock);
	struct now wall = {.wall_ms = at->wall_ms};
	/* The wall clock has gone back, so the file cannot be loaded now. It may be loaded later,
	 * when the clock is right. Changes made until then must win against its records, so advance
	 * our version clock. But not if the file's versions are so far ahead that other servers
	 * would refuse ours. */
	if (err == DHT_EINVAL && !lane_version_ahead(clock.newest, &wall))
		server_observe_restored(cp->server, clock.newest);
	if (err)
		return err;
	/* The difference may be negative: it is modulo 2^64, like the sums that use it. */
	cp->time_ms = clock.time_ms - now_ms;
	cp->expected = expected_in_each(clock.hashes);
	cp->aged = lane_version_ahead(clock.newest, &wall);
	cp->booted_after = clock.by_wall && !cp->aged ? clock.newest : 0;
	server_observe_restored(
		cp->server, cp->aged ? checkpoint_aged(clock.newest) : clock.newest);
	return 0;
}

/* ---- Batches ---- */

/* Records each lane's journal position, up to which this batch should read. Also measures the
 * change rate of the busiest journal. */
static void note_pushed(struct checkpoint *cp, uint64_t now_ms)
{
	uint64_t most = 0, passed_ms = now_ms - cp->sampled_ms;

	for (uint32_t i = 0; i < cp->lanes; i++) {
		uint64_t pushed = journal_pushed(cp->server->journals[i]);
		if (pushed - cp->pushed[i] > most)
			most = pushed - cp->pushed[i];
		cp->pushed[i] = pushed;
	}
	cp->came += most;
	if (passed_ms < REST_MIN_MS)
		return;
	cp->changes_s = cp->came * 1000 / passed_ms;
	cp->sampled_ms = now_ms;
	cp->came = 0;
}

uint64_t checkpoint_rest_ms(const struct checkpoint *cp, uint64_t most_ms)
{
	uint64_t ms = cp->changes_s ? JOURNAL_SIZE / 4 * 1000 / cp->changes_s : most_ms;

	if (ms < REST_MIN_MS)
		ms = REST_MIN_MS;
	return ms < most_ms ? ms : most_ms;
}

bool checkpoint_is_pressed(const struct checkpoint *cp)
{
	for (uint32_t i = 0; i < cp->lanes; i++) {
		const struct journal *j = cp->server->journals[i];
		if (journal_pushed(j) - journal_taken(j) > JOURNAL_SIZE / 4)
			return true;
	}
	return atomic_load(&cp->server->awaited);
}

const struct checkpoint_batch *checkpoint_plan(
	struct checkpoint *cp, const struct checkpoint_moment *at, uint64_t now_ms, bool *more)
{
	assert(!cp->planned);
	cp->batch.count = cp->used = 0;
	cp->undo.touched = (struct partset){};
	cp->undo.least = cp->least;
	cp->undo.next = cp->next;
	cp->undo.snapshots = cp->snapshots;
	if (cp->fresh)
		cp->small_ms = cp->earned_ms = now_ms;
	atomic_store(&cp->server->awaited, false);
	cp->number = saving_begin(&cp->server->saving);
	note_pushed(cp, now_ms);
	*more = plan_journal(cp);
	earn(cp, now_ms);
	*more |= plan_snapshots(cp, now_ms);
	bool goes_on = plan_deletes(cp) || (is_too_long(cp) && !is_rush(cp));
	*more |= goes_on && !cp->hurries;
	if (cp->batch.count == 0 && !clock_is_due(cp, at, now_ms)) {
		cp->whole = cp->number;
		return NULL;
	}
	plan_clock(cp, at, now_ms);
	cp->planned = true;
	return &cp->batch;
}

/* Undoes a batch that was not written, and marks its partitions to be rewritten from the table. */
static void take_back(struct checkpoint *cp)
{
	struct partset *touched = &cp->undo.touched;

	cp->least = cp->undo.least;
	cp->next = cp->undo.next;
	cp->snapshots = cp->undo.snapshots;
	while (touched->count) {
		uint32_t p = partset_next(touched, 0);
		partset_put(touched, p, false);
		cp->since[p] = cp->undo.since[p];
		cp->places[p] = cp->undo.places[p];
		marks_set(&cp->server->missed, p);
	}
	end_snapshot(cp);
	cp->fresh = true;
}

void checkpoint_done(struct checkpoint *cp, bool written)
{
	assert(cp->planned);
	cp->planned = false;
	if (written && cp->is_whole)
		cp->whole = cp->number;
	if (written)
		return;
	take_back(cp);
	checkpoint_give_up(cp);
}

void checkpoint_hurry(struct checkpoint *cp, bool hurries)
{
	cp->hurries = hurries;
}

void checkpoint_spare_room(struct checkpoint *cp, bool lacks_room)
{
	uint64_t has = cp->next - cp->least;

	cp->shrunk_to = cp->lacks_room ? smaller(cp->shrunk_to, has) : has;
	cp->lacks_room = lacks_room;
}

void checkpoint_settled(struct checkpoint *cp)
{
	saving_done(&cp->server->saving, cp->whole);
}

void checkpoint_give_up(struct checkpoint *cp)
{
	saving_give_up(&cp->server->saving);
}

void checkpoint_catch_up(struct checkpoint *cp)
{
	assert(!cp->planned);
	end_snapshot(cp);
	cp->fresh = true;
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		if (!table_is_empty(cp->table, p))
			marks_set(&cp->server->missed, p);
}

void checkpoint_restart(struct checkpoint *cp)
{
	cp->least = cp->next;
	cp->snapshots = 0;
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		cp->since[p] = 0;
		cp->places[p] = (struct checkpoint_place){};
	}
	atomic_store(&cp->server->unread, false);
	checkpoint_catch_up(cp);
}

struct checkpoint_usage checkpoint_usage(const struct checkpoint *cp)
{
	struct checkpoint_usage u = {.snapshots = cp->snapshots, .journal = cp->next - cp->least};

	for (size_t i = 0; i < TABLE_PARTITIONS / 64; i++)
		u.waiting += (uint64_t)__builtin_popcountll(
			atomic_load_explicit(&cp->server->missed.word[i], memory_order_relaxed));
	return u;
}
