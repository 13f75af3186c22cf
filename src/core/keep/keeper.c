/* SPDX-License-Identifier: BSD-2-Clause */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/keyed.h"
#include "base/mutant.h"
#include "core/keep/keeper_impl.h"
#include "core/state/lane.h"
#include "core/state/store.h"

#define SCAN          64   /* records at a time */
#define JOURNAL_MIN   1024 /* pages that the journal may always have */
#define JOURNAL_OPS   1024 /* journal pages in a batch, at most */
#define DELETE_OPS    1024
#define REST_PAGES    1024  /* rate limit: image pages a second, to compact the journal */
#define ROUND_PAGES   4096  /* the same limit while the journal is too long */
#define CLOCK_MS      60000 /* the clock record is written at least this often */
#define CLOCK_STEP_MS 1000
#define REST_MIN_MS   10 /* shortest pause between batches, and window for the change rate */
#define OPS_SPARE     4

_Static_assert(SCAN >= TABLE_SCAN_MIN, "a scan gives all");

struct keeper *keeper_new(struct server *s, bool first)
{
	struct keeper *k = calloc(1, sizeof(*k));

	if (!k)
		return NULL;
	k->server = s;
	k->table = s->table;
	k->lanes = s->lane_count + 1;
	k->least = k->next = 1;
	k->fresh = true;
	k->pushed = calloc(k->lanes, sizeof(k->pushed[0]));
	if (!k->pushed || server_record_changes(s, first) != 0) {
		keeper_free(k);
		return NULL;
	}
	atomic_store(&s->unread, true);
	return k;
}

void keeper_free(struct keeper *k)
{
	if (!k)
		return;
	server_forget_changes(k->server);
	free(k->pushed);
	free(k);
}

/* ---- A batch ---- */

static size_t ops_left(const struct keeper *k)
{
	return KEEPER_OPS - OPS_SPARE - k->batch.count;
}

static size_t pages_left(const struct keeper *k)
{
	size_t pages = (sizeof(k->bytes) - k->used) / KEEPER_VALUE_MAX;

	return pages < ops_left(k) ? pages : ops_left(k);
}

static struct keeper_op *op_add(struct keeper *k, const uint8_t *key, size_t len)
{
	assert(k->batch.count < KEEPER_OPS && len <= KEEPER_KEY_MAX);
	struct keeper_op *op = &k->batch.ops[k->batch.count++];

	op->key_len = (uint8_t)len;
	memcpy(op->key, key, len);
	op->value = (struct span){.p = k->bytes + k->used};
	return op;
}

static struct keeper_op *op_image(struct keeper *k, uint32_t partition, uint64_t number)
{
	uint8_t key[11] = {KEEPER_IMAGE};

	store_be16(key + 1, (uint16_t)partition);
	store_be64(key + 3, number);
	return op_add(k, key, sizeof(key));
}

static struct keeper_op *op_journal(struct keeper *k, uint64_t number)
{
	uint8_t key[9] = {KEEPER_JOURNAL};

	store_be64(key + 1, number);
	return op_add(k, key, sizeof(key));
}

/* Ends the page that begin_page() has begun, and makes it the value of op. */
static void op_take(struct keeper *k, struct keeper_op *op, struct saved_writer *w)
{
	op->value.len = saved_end(w);
	k->used += op->value.len;
}

static void begin_page(struct keeper *k, struct saved_writer *w, enum saved_kind kind)
{
	assert(k->used + KEEPER_VALUE_MAX <= sizeof(k->bytes));
	saved_begin(w, kind, k->bytes + k->used, KEEPER_VALUE_MAX);
}

/* Saves the partition's `since` and `places` for undo. Call this before a batch changes them. */
static void touch(struct keeper *k, uint32_t partition)
{
	if (partset_has(&k->undo.touched, partition))
		return;
	partset_put(&k->undo.touched, partition, true);
	k->undo.since[partition] = k->since[partition];
	k->undo.places[partition] = k->places[partition];
}

static struct record to_file(const struct keeper *k, const struct record *r)
{
	struct record out = *r;

	out.expiry_ms += k->time_ms;
	return out;
}

/* ---- The journal ---- */

static void note_change(struct keeper *k, uint32_t partition)
{
	touch(k, partition);
	if (k->since[partition] == 0)
		k->since[partition] = k->next;
	if (k->imaging.active && k->imaging.partition == partition)
		k->imaging.changed = true;
}

static void end_journal_page(struct keeper *k, struct saved_writer *w)
{
	if (w->count == 0)
		return;
	op_take(k, op_journal(k, k->next), w);
	k->next++;
}

static void add_change(struct keeper *k, struct saved_writer *w, const struct table_item *item)
{
	struct span hash = {.p = item->hash, .len = item->hash_len};
	struct record r = to_file(k, &item->record);

	if (MUTANT(40) && version_is_withdrawal(r.version))
		return;
	if (!saved_add(w, hash, &r)) {
		end_journal_page(k, w);
		begin_page(k, w, SAVED_JOURNAL);
		saved_add(w, hash, &r);
	}
	note_change(k, table_key_of(hash).partition);
}

/* Moves changes from the lanes' journals into journal pages of the batch, as many as fit. Returns
 * true if more are left. */
static bool plan_journal(struct keeper *k)
{
	uint64_t first = k->next;
	struct saved_writer w;
	struct table_item item;
	bool more = false;

	begin_page(k, &w, SAVED_JOURNAL);
	k->is_whole = true;
	for (uint32_t i = 0; i < k->lanes; i++) {
		struct journal *j = k->server->journals[i];
		while (k->next - first < JOURNAL_OPS && journal_take(j, &item))
			add_change(k, &w, &item);
		k->is_whole &= journal_taken(j) >= k->pushed[i];
		more |= journal_pushed(j) != journal_taken(j);
	}
	end_journal_page(k, &w);
	return more;
}

/* Deletes the oldest pages of the journal, if every change in them is in an image; true when there
 * are more to delete. */
static bool plan_deletes(struct keeper *k)
{
	uint64_t least = k->next;

	/* The partition that needed the oldest page last time still needs it. */
	if (k->since[k->oldest] == k->least)
		return false;
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		if (k->since[p] == 0 || k->since[p] >= least || MUTANT(36))
			continue;
		least = k->since[p];
		k->oldest = p;
	}
	for (size_t n = 0; k->least < least && n < DELETE_OPS && ops_left(k); n++)
		op_journal(k, k->least++);
	return k->least < least;
}

/* ---- Images ---- */

/* Call this before clearing the partition's dirty marks, so that server_is_saved() always sees
 * either a mark or that the partition is being written. */
static void begin_image(struct keeper *k, uint32_t partition)
{
	atomic_store_explicit(&k->server->imaging, partition, memory_order_seq_cst);
	k->imaging = (struct imaging){.active = true,
		.partition = partition,
		.first = k->places[partition].next,
		.from = k->next};
}

static void end_image(struct keeper *k)
{
	k->imaging.active = false;
	atomic_store_explicit(&k->server->imaging, TABLE_PARTITIONS, memory_order_seq_cst);
}

/* Deletes the pages of the partition's old image. Returns false if the batch is full before all are
 * deleted. */
static bool delete_old(struct keeper *k)
{
	struct keeper_place *place = &k->places[k->imaging.partition];

	while (place->first < k->imaging.first) {
		if (!ops_left(k))
			return false;
		op_image(k, k->imaging.partition, place->first++);
		k->images--;
	}
	return true;
}

static void put_page(struct keeper *k, struct saved_writer *w)
{
	uint32_t p = k->imaging.partition;

	if (w->count == 0)
		return;
	op_take(k, op_image(k, p, k->places[p].next++), w);
	k->images++;
}

static void add_items(
	struct keeper *k, struct saved_writer *w, const struct table_item *items, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct span hash = {.p = items[i].hash, .len = items[i].hash_len};
		struct record r = to_file(k, &items[i].record);
		if (MUTANT(40) && version_is_withdrawal(r.version))
			continue;
		if (saved_add(w, hash, &r))
			continue;
		put_page(k, w);
		begin_page(k, w, SAVED_IMAGE);
		saved_add(w, hash, &r);
	}
}

/* Continues the image that was begun; true when it is done. The last page in a batch may have fewer
 * records than fit, which does no harm. */
static bool go_on_imaging(struct keeper *k, uint64_t now_ms)
{
	struct imaging *m = &k->imaging;
	struct table_item items[SCAN];
	struct saved_writer w;

	touch(k, m->partition);
	begin_page(k, &w, SAVED_IMAGE);
	/* The records of one scan fill fewer than SCAN pages. */
	while (!m->whole && pages_left(k) > SCAN) {
		size_t n = table_scan(k->table, m->partition, &m->cursor, items, SCAN, now_ms);
		add_items(k, &w, items, n);
		m->whole = m->cursor == 0;
	}
	put_page(k, &w);
	if (!m->whole || !delete_old(k))
		return false;
	if (k->since[m->partition] && table_is_empty(k->table, m->partition))
		k->gone = m->from;
	k->since[m->partition] = m->changed ? m->from : 0;
	end_image(k);
	return true;
}

/* Returns the next partition that is marked for rewriting, round-robin. Otherwise, on a slow disk,
 * the first ones would be marked again and the last ones would starve. */
static uint32_t next_missed(const struct keeper *k)
{
	uint32_t p = marks_next(&k->server->missed, k->missed_at);

	return p < TABLE_PARTITIONS ? p : marks_next(&k->server->missed, 0);
}

/* Begins the image of a dirty partition: one with a change that did not fit into a lane's journal,
 * or else one with unwritten small refreshes whose turn has come. Returns false if there is
 * none. */
static bool begin_marked(struct keeper *k, uint64_t now_ms)
{
	uint32_t p = next_missed(k);

	if (p < TABLE_PARTITIONS) {
		k->missed_at = (p + 1) % TABLE_PARTITIONS;
		begin_image(k, p);
		marks_take(&k->server->missed, p);
		marks_take(&k->server->small, p);
		return true;
	}
	uint64_t step = KEEPER_ROUND_MS / TABLE_PARTITIONS;
	while (now_ms - k->small_ms >= step) {
		p = k->small_at;
		k->small_at = (p + 1) % TABLE_PARTITIONS;
		k->small_ms += step;
		if (marks_take(&k->server->small, p)) {
			begin_image(k, p);
			return true;
		}
	}
	return false;
}

/* After a restart, the server answers no request until it has read the journal. So the journal
 * should stay below an eighth of the size of the images, and is compacted to a sixteenth when there
 * is time. Writing the images for that takes CPU time from the workers. So under heavy load it is
 * rate-limited, and the journal grows for as long as one round through all images takes. When the
 * load is over, batches follow each other without a pause. */
static bool journal_exceeds(const struct keeper *k, uint64_t pages)
{
	uint64_t has = k->next - k->least;

	return has > JOURNAL_MIN && has > pages;
}

static bool is_too_long(const struct keeper *k)
{
	return journal_exceeds(k, k->images / 8);
}

static bool is_rush(const struct keeper *k)
{
	return k->changes_s > JOURNAL_SIZE / 8;
}

/* Refills the token bucket (`credit`) that limits how many pages of images are written just to
 * compact the journal. */
static void earn(struct keeper *k, uint64_t now_ms)
{
	bool too_long = is_too_long(k);
	uint64_t each_s = too_long ? ROUND_PAGES : REST_PAGES;
	uint64_t earned = (now_ms - k->earned_ms) * each_s / 1000;

	if (earned) {
		k->credit += earned;
		k->earned_ms = now_ms;
	}
	if (k->credit > each_s || (too_long && !is_rush(k)))
		k->credit = each_s;
}

/* Begins the image of a partition that keeps old journal pages alive. Pages with records that were
 * handed over to other servers must be deleted even if the journal is short: the others may
 * withdraw such a record, and this server would serve it again if it restarted alone. */
static bool begin_round(struct keeper *k)
{
	bool too_long = journal_exceeds(k, k->images / 16);

	if (k->hurries || k->credit == 0 || (!too_long && k->least >= k->gone))
		return false;
	for (uint32_t n = 0; n < TABLE_PARTITIONS; n++) {
		uint32_t p = k->round;
		k->round = (p + 1) % TABLE_PARTITIONS;
		if (k->since[p] == 0 || (!too_long && k->since[p] >= k->gone))
			continue;
		marks_take(&k->server->small, p);
		begin_image(k, p);
		return true;
	}
	return false;
}

/* Adds pages of images to the batch, as many as fit. Returns true if more are due at once. */
static bool plan_images(struct keeper *k, uint64_t now_ms)
{
	while (pages_left(k) > SCAN) {
		if (!k->imaging.active && !begin_marked(k, now_ms) && !begin_round(k))
			return false;
		const struct keeper_place *place = &k->places[k->imaging.partition];
		uint64_t before = place->next;
		bool done = go_on_imaging(k, now_ms);
		uint64_t pages = place->next - before;
		k->credit -= k->credit < pages ? k->credit : pages;
		if (!done)
			return true;
	}
	return true;
}

/* ---- The clock ---- */

static const uint8_t clock_key[KEYED_KEY_LEN] = "dht: the clock";

static void plan_clock(struct keeper *k, const struct keeper_moment *at, uint64_t now_ms)
{
	struct keeper_op *op = op_add(k, &(uint8_t){KEEPER_CLOCK}, 1);
	struct writer w = writer_of(k->bytes + k->used, KEEPER_CLOCK_LEN);

	write_u64(&w, now_ms + k->time_ms);
	write_u64(&w, at->boot_ms);
	write_u64(&w, at->wall_ms);
	write_copy(&w, at->boot, sizeof(at->boot));
	/* The server's clock has seen every version in the table. */
	write_u64(&w, atomic_load_explicit(&k->server->clock.last, memory_order_relaxed));
	write_u64(&w, table_usage(k->table).hashes);
	write_u64(&w, keyed_hash64(clock_key, w.start, writer_used(&w)));
	op->value.len = writer_used(&w);
	k->used += op->value.len;
	k->clock_ms = now_ms;
	k->clock_wall_ms = at->wall_ms;
	k->fresh = false;
}

/* Whether the clock record must be written: it is old, or the wall clock has jumped since. */
static bool clock_is_due(const struct keeper *k, const struct keeper_moment *at, uint64_t now_ms)
{
	uint64_t wall_ms = k->clock_wall_ms + (now_ms - k->clock_ms);

	return k->fresh || now_ms - k->clock_ms >= CLOCK_MS ||
	       at->wall_ms + CLOCK_STEP_MS < wall_ms || at->wall_ms > wall_ms + CLOCK_STEP_MS;
}

/* All zero means that the boot is not known. */
static bool is_same_boot(const uint8_t a[static 16], const uint8_t b[static 16])
{
	static const uint8_t unknown[16];

	return memcmp(a, b, 16) == 0 && memcmp(a, unknown, 16) != 0;
}

int keeper_read_clock(struct span value, const struct keeper_moment *at, struct keeper_clock *out)
{
	struct reader r = reader_of(value.p, value.len);

	out->time_ms = read_u64(&r);
	uint64_t boot_ms = read_u64(&r), wall_ms = read_u64(&r);
	struct span boot = read_span(&r, sizeof(at->boot));
	bool old = value.len == KEEPER_CLOCK_OLD;
	out->newest = old ? 0 : read_u64(&r);
	out->hashes = old ? 0 : read_u64(&r);
	uint64_t check = read_u64(&r);
	if (reader_done(&r) != 0 || check != keyed_hash64(clock_key, value.p, value.len - 8))
		return DHT_EMALFORMED;
	out->by_wall = !is_same_boot(boot.p, at->boot) || at->boot_ms < boot_ms;
	if (!out->by_wall) {
		out->time_ms += at->boot_ms - boot_ms;
	} else {
		if (at->wall_ms + KEEPER_BACK_MS < wall_ms && !MUTANT(39))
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

int keeper_clock(
	struct keeper *k, struct span value, const struct keeper_moment *at, uint64_t now_ms)
{
	struct keeper_clock clock;

	atomic_store(&k->server->restored_full, false);
	k->time_ms = k->booted_after = 0;
	k->timed = value.len != 0;
	if (value.len == 0)
		return 0;
	int err = keeper_read_clock(value, at, &clock);
	struct now wall = {.wall_ms = at->wall_ms};
	/* The file may be read later, when the wall clock is right. Changes made until then must
	 * win against its records, so advance our version clock. But not if its versions are so far
	 * ahead that other servers would refuse ours. */
	if (err == DHT_EINVAL && !lane_version_ahead(clock.newest, &wall))
		server_observe_restored(k->server, clock.newest);
	if (err)
		return err;
	/* The difference may be negative: it is modulo 2^64, like the sums that use it. */
	k->time_ms = MUTANT(35) ? 0 : clock.time_ms - now_ms;
	k->expected = expected_in_each(clock.hashes);
	k->aged = lane_version_ahead(clock.newest, &wall);
	k->booted_after = clock.by_wall && !k->aged ? clock.newest : 0;
	server_observe_restored(k->server, k->aged ? keeper_aged(clock.newest) : clock.newest);
	return 0;
}

/* ---- Batches ---- */

/* Records each lane's journal position, up to which this batch should read. Also measures the
 * change rate of the busiest journal. */
static void note_pushed(struct keeper *k, uint64_t now_ms)
{
	uint64_t most = 0, passed_ms = now_ms - k->sampled_ms;

	for (uint32_t i = 0; i < k->lanes; i++) {
		uint64_t pushed = journal_pushed(k->server->journals[i]);
		if (pushed - k->pushed[i] > most)
			most = pushed - k->pushed[i];
		k->pushed[i] = pushed;
	}
	k->came += most;
	if (passed_ms < REST_MIN_MS)
		return;
	k->changes_s = k->came * 1000 / passed_ms;
	k->sampled_ms = now_ms;
	k->came = 0;
}

uint64_t keeper_rest_ms(const struct keeper *k, uint64_t most_ms)
{
	uint64_t ms = k->changes_s ? JOURNAL_SIZE / 4 * 1000 / k->changes_s : most_ms;

	if (ms < REST_MIN_MS)
		ms = REST_MIN_MS;
	return ms < most_ms ? ms : most_ms;
}

bool keeper_is_pressed(const struct keeper *k)
{
	for (uint32_t i = 0; i < k->lanes; i++) {
		const struct journal *j = k->server->journals[i];
		if (journal_pushed(j) - journal_taken(j) > JOURNAL_SIZE / 4)
			return true;
	}
	return atomic_load(&k->server->awaited);
}

const struct keeper_batch *keeper_plan(
	struct keeper *k, const struct keeper_moment *at, uint64_t now_ms, bool *more)
{
	assert(!k->planned);
	k->batch.count = k->used = 0;
	k->undo.touched = (struct partset){0};
	k->undo.least = k->least;
	k->undo.next = k->next;
	k->undo.images = k->images;
	if (k->fresh)
		k->small_ms = k->earned_ms = now_ms;
	atomic_store(&k->server->awaited, false);
	k->number = saving_begin(&k->server->saving);
	note_pushed(k, now_ms);
	*more = plan_journal(k);
	earn(k, now_ms);
	*more |= plan_images(k, now_ms);
	bool goes_on = plan_deletes(k) || (is_too_long(k) && !is_rush(k));
	*more |= goes_on && !k->hurries;
	if (k->batch.count == 0 && !clock_is_due(k, at, now_ms)) {
		k->whole = k->number;
		return NULL;
	}
	plan_clock(k, at, now_ms);
	k->planned = true;
	return &k->batch;
}

/* Undoes the batch: its partitions are marked, to be read from the table again. */
static void take_back(struct keeper *k)
{
	struct partset *touched = &k->undo.touched;

	k->least = k->undo.least;
	k->next = k->undo.next;
	k->images = k->undo.images;
	while (touched->count) {
		uint32_t p = partset_next(touched, 0);
		partset_put(touched, p, false);
		k->since[p] = k->undo.since[p];
		k->places[p] = k->undo.places[p];
		if (!MUTANT(37))
			marks_set(&k->server->missed, p);
	}
	end_image(k);
	k->fresh = true;
}

void keeper_done(struct keeper *k, bool written)
{
	assert(k->planned);
	k->planned = false;
	if (written && k->is_whole)
		k->whole = k->number;
	if (written)
		return;
	take_back(k);
	keeper_give_up(k);
}

void keeper_hurry(struct keeper *k, bool hurries)
{
	k->hurries = hurries;
}

void keeper_settled(struct keeper *k)
{
	saving_done(&k->server->saving, k->whole);
}

void keeper_give_up(struct keeper *k)
{
	saving_give_up(&k->server->saving);
}

void keeper_catch_up(struct keeper *k)
{
	assert(!k->planned);
	end_image(k);
	k->fresh = true;
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		if (!table_is_empty(k->table, p) && !MUTANT(38))
			marks_set(&k->server->missed, p);
}

void keeper_restart(struct keeper *k)
{
	k->least = k->next;
	k->images = 0;
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		k->since[p] = 0;
		k->places[p] = (struct keeper_place){0};
	}
	atomic_store(&k->server->unread, false);
	keeper_catch_up(k);
}

struct keeper_usage keeper_usage(const struct keeper *k)
{
	struct keeper_usage u = {.images = k->images, .journal = k->next - k->least};

	for (size_t i = 0; i < TABLE_PARTITIONS / 64; i++)
		u.waiting += (uint64_t)__builtin_popcountll(
			atomic_load_explicit(&k->server->missed.word[i], memory_order_relaxed));
	return u;
}
