/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * checkpoint: the checkpointer decides which records are written to the disk, and loads them at a
 * start.
 *
 *     lanes ── journals ─┬─▶ checkpoint_plan() ──▶ a batch of puts and deletes ──▶ one transaction
 *     table ── scans ────┘   checkpoint_done() ◀── committed or failed ───────────────────┘
 *
 * The checkpointer does no I/O. The disk holds an ordered map of short keys and values, which is
 * changed one batch at a time:
 *
 *     'c'                           the clock record: the file's time, and what else must be known
 *                                   before anything is read
 *     'i' PARTITION u16 NUMBER u64  a page (saved.h) of a partition's snapshot
 *     'j' NUMBER u64                a page of the journal
 *
 * A snapshot has the records of one partition; the journal has the changes since. Loading merges
 * both, in any order, but a server that uses the table before everything is loaded needs the
 * journal first. The pages of a new snapshot are numbered after those of the old one, which are
 * deleted when the new snapshot is complete:
 *
 *     3 4 5 6   ──▶   3 4 5 6 7 8   ──▶   7 8 9 10
 *
 * A partition gets a new snapshot
 * - when one of its changes did not fit into a lane's journal (journal.h);
 * - when the journal on the disk is too long compared with the snapshots: the partitions take
 * turns, so that its oldest pages can be deleted;
 * - when the oldest pages of the journal still have records that this server has handed over to
 *   others;
 * - within CHECKPOINT_ROUND_MS, when it had refreshes that were too small to be journaled
 * (table.h).
 *
 * What always holds after each batch that was written, even if others failed:
 * - A restart restores every record that was in the table when the batch was planned. It never
 *   expires later than it should, and at most a small refresh earlier. Anything else on the disk is
 *   an older version or has expired.
 * - Pages of the journal are deleted only when every partition with a change in them has a newer
 *   snapshot.
 * - A failed batch loses nothing: its contents are read from the table again.
 *
 * Expiry times are in the *file's time*: milliseconds that keep counting while no server runs. They
 * follow the boot clock until the machine reboots, and the wall clock across a reboot. If the wall
 * clock is then earlier than the file's last write, the downtime is unknown. Nothing in the file
 * can be used then, because expired records might come back. A wall clock that is behind by less,
 * as on a machine without a battery, is only noticed later: see checkpoint_skip().
 *
 * Only the storage thread calls this module, except where a function says otherwise. Memory: 4 MB
 * for a batch, and 50 bytes for each partition.
 */
#ifndef DHT_CORE_KEEP_CHECKPOINT_H
#define DHT_CORE_KEEP_CHECKPOINT_H

#include "core/state/journal.h"
#include "core/serve/server.h"

#define CHECKPOINT_VALUE_MAX 2000
#define CHECKPOINT_KEY_MAX   11
#define CHECKPOINT_OPS       4096
#define CHECKPOINT_PAGES     2048 /* the most puts in a batch */

/* The first byte of a key. */
#define CHECKPOINT_CLOCK    'c'
#define CHECKPOINT_SNAPSHOT 'i'
#define CHECKPOINT_JOURNAL  'j'

#define CHECKPOINT_ROUND_MS (UINT64_C(10) * 60 * 1000)

/* At a start, the wall clock may be this much behind the time of the file's last write. */
#define CHECKPOINT_BACK_MS 5000

struct checkpoint_op {
	uint8_t key_len;
	uint8_t key[CHECKPOINT_KEY_MAX];
	struct span value; /* len 0: delete the key, if it is there */
};

struct checkpoint_batch {
	size_t count;
	struct checkpoint_op ops[CHECKPOINT_OPS];
};

/* A point in time, by the clock that counts from the machine's boot and by the wall clock. */
struct checkpoint_moment {
	uint64_t boot_ms, wall_ms;
	uint8_t boot[16]; /* identifies the boot; all zero: not known */
};

struct checkpoint;

/* Creates the checkpointer, and makes the lanes of s journal their changes. If `first` is set, a
 * lane also delays its reply to a change until checkpoint_settled() reports that the change is
 * durable (pending_acks.h). Borrows s. Returns NULL if memory runs out. */
struct checkpoint *checkpoint_new(struct server *s, bool first);
/* Stops the journaling. Call this before s is freed, and while no lane runs. */
void checkpoint_free(struct checkpoint *cp);

/* Returns the next batch, or NULL when there is nothing to write. *more: another batch should
 * follow at once. The batch is valid until checkpoint_done(), which must be called before the next
 * checkpoint_plan(). */
const struct checkpoint_batch *checkpoint_plan(
	struct checkpoint *cp, const struct checkpoint_moment *at, uint64_t now_ms, bool *more);

/* Returns how long to wait after the last batch, at most most_ms. The pause is short enough that no
 * journal overflows at the recent rate of changes. An overflow would force a whole partition to be
 * rewritten. */
uint64_t checkpoint_rest_ms(const struct checkpoint *cp, uint64_t most_ms);

/* Whether the next batch is due now: changes come faster than checkpoint_rest_ms() expected, or
 * another server waits until its records are saved here. */
bool checkpoint_is_pressed(const struct checkpoint *cp);

/* Ends the batch. written: it was committed; otherwise none of it is on the disk. */
void checkpoint_done(struct checkpoint *cp, bool written);

/* While `hurries` is true, as at a shutdown, batches contain only what the disk lacks, and the
 * journal is not compacted. */
void checkpoint_hurry(struct checkpoint *cp, bool hurries);

/* While `lacks_room` is true, the journal is compacted at a sixteenth of the snapshots' size. That
 * keeps the file small, but writes several times as much. A journal that is longer already is
 * compacted at the usual pace. Call this before each round of batches. */
void checkpoint_spare_room(struct checkpoint *cp, bool lacks_room);

/* Call this when the file is new or was lost. Schedules the whole table for writing. */
void checkpoint_restart(struct checkpoint *cp);

/* Call this if the file was loaded late, while lanes were already running. Schedules all partitions
 * with records for writing, because the disk lacks the changes of that time. */
void checkpoint_catch_up(struct checkpoint *cp);

/* Call this when everything written so far would survive a restart. The lanes may then send the
 * replies that waited for it. */
void checkpoint_settled(struct checkpoint *cp);

/* Tells lanes whose answers wait for unwritten changes that these will not be on the disk in time.
 * checkpoint_done() does this for a batch that was not written. */
void checkpoint_give_up(struct checkpoint *cp);

struct checkpoint_usage {
	uint64_t snapshots, journal; /* their sizes on the disk, in pages */
	uint64_t waiting;            /* partitions that need a new snapshot */
};

struct checkpoint_usage checkpoint_usage(const struct checkpoint *cp);

/* Loading. Lanes may run meanwhile. If they have run before the load began, call
 * checkpoint_catch_up() after the load. */

/* The page numbers of a snapshot or of the journal: first … next - 1. */
struct checkpoint_place {
	uint64_t first, next;
};

/* The page numbers of the snapshots and of the journal, as found while reading a file. */
struct checkpoint_found {
	uint64_t snapshots, journals; /* how many pages of each kind were found */
	struct checkpoint_place journal, places[TABLE_PARTITIONS];
	/* Per partition: the first journal page with one of its changes; 0: none. */
	uint64_t since[TABLE_PARTITIONS];
};

/* The state of one loading thread. Zero it first, except for `found`. */
struct checkpoint_load {
	struct checkpoint_found *found; /* NULL: another thread notes where pages are */
	uint64_t pages, malformed;
	uint64_t records, over, refused; /* records read, expired, and refused by the table */
	uint64_t unread;                 /* refused because the table was full */
	uint64_t aged;      /* records whose version was moved back (checkpoint_aged()) */
	int64_t alive;      /* new records, minus those that withdrawals removed */
	bool out_of_memory; /* set by the caller: it lacked the memory to read some pages */
	bool begun;
	struct table_filling filling;
};

/* Reads the file's clock record (the value of the key 'c'; empty if there is none), and sets the
 * time base for the expiry times in the file. Versions that this server makes from then on are
 * newer than all that it has written. Returns 0, DHT_EMALFORMED, or DHT_EINVAL if the wall clock
 * has gone back. */
int checkpoint_clock(struct checkpoint *cp, struct span value, const struct checkpoint_moment *at,
	uint64_t now_ms);

/*
 * Loads one key and its value. Call checkpoint_clock() first; without a clock record, all pages
 * count as malformed. Several threads may load, each with its own l, and a page may be loaded
 * twice.
 *
 * Until all loads have ended, the table's only limit is that of its memory, raised by an eighth, so
 * that records that were acknowledged within the limits fit again. (If even that was too little,
 * the next start may fit slightly fewer: memory is never packed in the same way twice.) Once a
 * record does not fit, only records that are already in the table are changed. The caller must then
 * load the journal once more before any snapshot, so that a withdrawal that was read before its
 * record now finds that record in the table.
 */
void checkpoint_load(const struct checkpoint *cp, struct checkpoint_load *l, struct span key,
	struct span value, const struct now *now);

/* Ends a thread's load. */
void checkpoint_load_end(const struct checkpoint *cp, struct checkpoint_load *l);

/* Lets threads use the table as soon as the journal is loaded. A thread loads a missing partition
 * on demand. The regular load still reads every snapshot later. */
struct checkpoint_early {
	struct table_source source;
	const struct checkpoint *checkpoint;
	/* Loads the pages of a partition's snapshot. 0 or an error. Any thread may call this. */
	int (*read)(struct checkpoint_early *e, struct checkpoint_load *l, uint32_t partition);
	_Atomic(uint32_t) readers; /* threads that load at this moment */
	_Atomic(bool) over;
	_Atomic(int64_t) alive; /* as in struct checkpoint_load */
	struct marks has;       /* partitions that were loaded on demand */
};

/* Starts loading on demand. e must be zeroed except for `read`, and must outlive every user of the
 * table. */
void checkpoint_begin_early(const struct checkpoint *cp, struct checkpoint_early *e);

/* Stops loading on demand, once all snapshots are loaded. Returns false if a thread is still
 * loading one; call it again then. */
bool checkpoint_end_early(struct checkpoint_early *e);

/* Whether the loaded records are from before a reboot, so that their expiry times depend on the
 * wall clock. */
bool checkpoint_relies_on_wall(const struct checkpoint *cp);

/* Call this when the machine was off for ms longer than the wall clock said. Moves the expiry of
 * all records from before the reboot that much earlier, in the table and on the disk. Scans the
 * whole table. Must not be called between checkpoint_plan() and checkpoint_done(). */
void checkpoint_skip(struct checkpoint *cp, uint64_t ms, uint64_t now_ms);

/* The result of checking a file with checkpoint_look(), which needs no server. Zero it first. */
struct checkpoint_survey {
	uint64_t pages, malformed;
	bool timed;
	struct checkpoint_found found;
};

/* Validates one key and value of a file without loading it. survey points to a struct
 * checkpoint_survey. */
void checkpoint_look(void *survey, struct span key, struct span value);

/* Whether all the pairs that checkpoint_look() has seen are good, and none is missing. */
bool checkpoint_looks_good(const struct checkpoint_survey *s);

/* Ends the loads of all threads, each with a `found` of its own, and sums them up in loads[0].
 * Returns DHT_EFULL if not all records fit into the table, or DHT_EMALFORMED if pages are damaged
 * or missing. DHT_ENOMEM says that the process got too little memory: the file may be sound, and
 * can be loaded again later. So does DHT_ESPACE, if the limit was policy.max_restored, which nobody
 * has chosen. After an error the page numbers are unknown, and the file must not be written to. */
int checkpoint_loaded(struct checkpoint *cp, struct checkpoint_load *loads, size_t n);

#endif
