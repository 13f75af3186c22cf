/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * keeper: decides what of the table is written to the disk, and brings it back at a start.
 *
 *     lanes ── journals ──▶ keeper_plan() ──▶ a batch of puts and deletes ──▶ one transaction
 *     table ── scans ─────▶                   keeper_done() ◀──────────────── which has ended
 *
 * It does no I/O. The disk holds an ordered map of short keys and values, which is changed a batch
 * at a time:
 *
 *     'c'                           the clock: the file's time, and what else has to be known
 *                                   before anything is read
 *     'i' PARTITION u16 NUMBER u64  a page (saved.h) of a partition's image
 *     'j' NUMBER u64                a page of the journal
 *
 * An image is a snapshot of a partition; the journal has the changes since. Reading back merges
 * both, in any order, but a server that uses the table before everything is read needs the journal
 * first. The pages of a new image are numbered after those of the old one, which are deleted when
 * the new image is complete:
 *
 *     3 4 5 6   ──▶   3 4 5 6 7 8   ──▶   7 8 9 10
 *
 * A partition gets a new image
 * - when a journal (journal.h) had no room for a change of it;
 * - when the journal on the disk is longer than a share of the images: the partitions take turns,
 *   so that its oldest pages can be deleted;
 * - when the oldest pages of the journal still have records that this server has handed over to
 *   others;
 * - within KEEPER_ROUND_MS, when it had refreshes that were too small to be written each (table.h).
 *
 * What always holds after each batch that was written, even if others failed:
 * - All that was in the table when the batch was planned comes back. It never ends later than it
 *   should, and at most a small refresh earlier. Anything else on the disk is an older version or
 *   has expired.
 * - Pages of the journal are deleted only when every partition with a change in them has a newer
 *   image.
 * - A batch that was not written loses nothing: what it contained is read from the table again.
 *
 * Expiry times are in the file's own time: milliseconds that go on while no server runs. They
 * follow the boot's clock until the machine is booted again, and the wall clock after that. When
 * the wall clock then stands before the file's last moment, nobody knows how long ago that was.
 * Nothing of the file can be used then, for expired records might come back. A wall clock that is
 * behind by less, as that of a machine without a battery, shows only later: see keeper_skip().
 *
 * Only the storage thread calls it, except where a function says otherwise. Memory: 4 MB for a
 * batch, and 50 bytes for each partition.
 */
#ifndef DHT_CORE_KEEP_KEEPER_H
#define DHT_CORE_KEEP_KEEPER_H

#include "core/state/journal.h"
#include "core/serve/server.h"

#define KEEPER_VALUE_MAX 2000
#define KEEPER_KEY_MAX   11
#define KEEPER_OPS       4096
#define KEEPER_PAGES     2048 /* operations with a value */

/* The first byte of a key. */
#define KEEPER_CLOCK   'c'
#define KEEPER_IMAGE   'i'
#define KEEPER_JOURNAL 'j'

#define KEEPER_ROUND_MS (UINT64_C(10) * 60 * 1000)

/* How far the wall clock may stand before the file's last moment. */
#define KEEPER_BACK_MS 5000

struct keeper_op {
	uint8_t key_len;
	uint8_t key[KEEPER_KEY_MAX];
	struct span value; /* len 0: delete the key, if it is there */
};

struct keeper_batch {
	size_t count;
	struct keeper_op ops[KEEPER_OPS];
};

/* A moment, by the boot's clock and by the wall clock. */
struct keeper_moment {
	uint64_t boot_ms, wall_ms;
	uint8_t boot[16]; /* identifies the boot; all zero: not known */
};

struct keeper;

/* Makes the lanes of s record their changes. first: a lane also holds back its answer to a change
 * until a start would find the change on the disk, which keeper_settled() tells it (hold.h).
 * Borrows s; NULL when there is no memory. */
struct keeper *keeper_new(struct server *s, bool first);
/* Ends that. To be called before s is freed, and while no lane runs. */
void keeper_free(struct keeper *k);

/* Returns the next batch, or NULL when there is nothing to write. *more: another batch should
 * follow at once. The batch is valid until keeper_done(), which must be called before the next
 * keeper_plan(). */
const struct keeper_batch *keeper_plan(
	struct keeper *k, const struct keeper_moment *at, uint64_t now_ms, bool *more);

/* How long to wait after the last batch, at most most_ms. It is so short that no journal fills up
 * at the recent pace; a partition with a change that finds its journal full is written as a
 * whole. */
uint64_t keeper_rest_ms(const struct keeper *k, uint64_t most_ms);

/* Whether the next batch is due now: changes come faster than keeper_rest_ms() expected, or another
 * server waits until its records are saved here. */
bool keeper_is_pressed(const struct keeper *k);

/* Ends the batch. written: all of it is on the disk for good; otherwise nothing of it is. */
void keeper_done(struct keeper *k, bool written);

/* hurries: from now on only what the disk lacks is planned, and no images just to shorten the
 * journal. */
void keeper_hurry(struct keeper *k, bool hurries);

/* The disk has nothing, or no longer has anything: plans to write everything again. */
void keeper_restart(struct keeper *k);

/* To be called when the file was read back late, while lanes ran: plans to write what else is in
 * the table, which the disk does not have. */
void keeper_catch_up(struct keeper *k);

/* A start would find everything that was written up to now: lanes may send the answers that waited
 * for it. */
void keeper_settled(struct keeper *k);

/* Tells lanes whose answers wait for unwritten changes that these will not be on the disk in time.
 * keeper_done() does this for a batch that was not written. */
void keeper_give_up(struct keeper *k);

struct keeper_usage {
	uint64_t images, journal; /* pages */
	uint64_t waiting;         /* partitions that need a new image */
};

struct keeper_usage keeper_usage(const struct keeper *k);

/* ---- Reading back. Lanes may run meanwhile; when they ran before it began, call keeper_catch_up()
 * after it ---- */

/* The pages of an image, or of the journal, have the numbers from `first` up to, but without,
 * `next`. */
struct keeper_place {
	uint64_t first, next;
};

/* Where pages were found. */
struct keeper_found {
	uint64_t images, journals; /* pages */
	struct keeper_place journal, places[TABLE_PARTITIONS];
	uint64_t since[TABLE_PARTITIONS]; /* the first journal page with a change of it; 0: none */
};

/* What one reading thread keeps. All zero at first, except found. */
struct keeper_load {
	struct keeper_found *found; /* NULL: another thread notes where pages are */
	uint64_t pages, malformed;
	uint64_t records, over, refused; /* records read, expired, and refused by the table */
	uint64_t unread;                 /* refused because the table was full */
	uint64_t aged;                   /* got a version from long ago */
	int64_t alive;                   /* new records, minus those that withdrawals removed */
	bool begun;
	struct table_filling filling;
};

/* Computes the file's time now from the value of 'c' (empty: there is none). Versions that this
 * server makes from then on are newer than all that it has written. DHT_EMALFORMED; DHT_EINVAL when
 * the wall clock has gone back. */
int keeper_clock(
	struct keeper *k, struct span value, const struct keeper_moment *at, uint64_t now_ms);

/*
 * Loads one key and its value. To be called after keeper_clock(); without a clock, pages are
 * malformed. Several threads may load, each with a load of its own, and a page may be read twice.
 *
 * Until all loads have ended, the table's only limit is that of its memory, raised by an eighth:
 * records that were acknowledged within the limits come back. (Where even that was too little, the
 * next start may find a little less room: memory is never packed in the same way twice.) As soon as
 * one record finds no room, only records that are in the table already are changed. The caller then
 * has to read the journal once more before any image: a withdrawal that was read before the record
 * that it withdraws finds that record in the table now.
 */
void keeper_load(const struct keeper *k, struct keeper_load *l, struct span key, struct span value,
	const struct now *now);

/* Ends a thread's load. */
void keeper_load_end(const struct keeper *k, struct keeper_load *l);

/* Lets threads use the table once the journal is read. One that needs a partition loads its image
 * itself, unless that is there. The images are all loaded once more in their turn. */
struct keeper_early {
	struct table_source source;
	const struct keeper *keeper;
	/* Loads the pages of a partition's image. 0 or an error. Any thread may call this. */
	int (*read)(struct keeper_early *e, struct keeper_load *l, uint32_t partition);
	_Atomic(uint32_t) readers; /* threads that load at this moment */
	_Atomic(bool) over;
	_Atomic(int64_t) alive; /* as in keeper_load */
	struct marks has;       /* partitions that are in the table */
};

/* e is all zero but for `read`, and outlives every user of the table. */
void keeper_begin_early(const struct keeper *k, struct keeper_early *e);

/* All images are loaded. False: a thread still loads one; to be called again. */
bool keeper_end_early(struct keeper_early *e);

/* Whether the records that were read back are from before a boot, so that their ends depend on the
 * wall clock. */
bool keeper_relies_on_wall(const struct keeper *k);

/* The machine was off for ms longer than the wall clock has said: ends the records from before the
 * boot so much earlier, in the table and on the disk. Reads the whole table. Not between
 * keeper_plan() and keeper_done(). */
void keeper_skip(struct keeper *k, uint64_t ms, uint64_t now_ms);

/* What keeper_look() has found in a file, without a server. All zero at first. */
struct keeper_survey {
	uint64_t pages, malformed;
	bool timed;
	struct keeper_found found;
};

/* survey: a struct keeper_survey. */
void keeper_look(void *survey, struct span key, struct span value);

/* Whether all the pairs that keeper_look() has seen are good, and none is missing. */
bool keeper_looks_good(const struct keeper_survey *s);

/* Ends the loads of all threads, each with a `found` of its own. The first load gets the sums of
 * all. DHT_EFULL: the table had no room for everything. DHT_EMALFORMED: pages are damaged or
 * missing. Then nothing is known of where pages are, and the file cannot be written to. */
int keeper_loaded(struct keeper *k, struct keeper_load *loads, size_t n);

#endif
