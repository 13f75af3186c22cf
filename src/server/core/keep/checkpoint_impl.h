/* SPDX-License-Identifier: BSD-2-Clause */
/* checkpoint_impl: what checkpoint.c (writing) and checkpoint_load.c (reading back) share. */
#ifndef DHT_CORE_KEEP_CHECKPOINT_IMPL_H
#define DHT_CORE_KEEP_CHECKPOINT_IMPL_H

#include "core/state/journal.h"
#include "core/keep/checkpoint.h"
#include "core/member/partset.h"
#include "wire/saved.h"
#include "core/table/version.h"

/* The partition whose snapshot is being written. */
struct snapshot {
	bool active, changed; /* changed: one of its records was journaled meanwhile */
	bool whole;           /* the scan is done, so the old snapshot can be deleted */
	uint32_t partition;
	uint64_t first; /* number of its first page */
	uint64_t cursor;
	uint64_t from; /* the next page of the journal when the snapshot was begun */
};

/* What a batch has changed in struct checkpoint, so that it can be undone. */
struct undo {
	struct partset touched;
	uint64_t since[TABLE_PARTITIONS];
	struct checkpoint_place places[TABLE_PARTITIONS];
	uint64_t least, next, snapshots;
};

struct checkpoint {
	struct server *server;
	struct table *table;
	uint32_t lanes; /* number of journals */

	/* The state of the disk once the planned batch is written. */
	/* the journal has the page numbers from least to next - 1 */
	uint64_t least, next;
	/* Per partition: the first journal page with a change that its snapshot lacks; 0: none. */
	uint64_t since[TABLE_PARTITIONS];
	struct checkpoint_place places[TABLE_PARTITIONS];
	uint64_t snapshots; /* total pages of all snapshots */
	uint32_t oldest;    /* the partition that last needed the journal's oldest page */

	uint64_t gone; /* journal pages below this number must go: their records are obsolete */
	/* The fewest pages that the journal has had since the disk lacks room. */
	uint64_t shrunk_to;

	bool hurries;    /* no snapshot is written just to shorten the journal */
	bool lacks_room; /* the journal is kept short, so that the file does not grow */
	bool planned;
	bool fresh;             /* the next batch must write the clock record */
	bool timed;             /* the file that is being loaded has a clock record */
	uint64_t time_ms;       /* the file's time minus the caller's clock */
	bool aged;              /* loaded versions are moved back: see checkpoint_aged() */
	uint64_t booted_after;  /* the newest version from before the reboot; 0: none */
	uint32_t expected;      /* hashes to expect in each partition while reading back */
	uint64_t clock_ms;      /* when the clock record was last written */
	uint64_t clock_wall_ms; /* when it was last written, by the wall clock */
	uint64_t credit;    /* pages of snapshots that may be written just to shorten the journal */
	uint64_t earned_ms; /* the time up to which credit was computed */
	uint32_t round;     /* round-robin cursor over the partitions, for compaction */
	uint32_t missed_at; /* round-robin cursor over the partitions marked for rewriting */
	uint32_t small_at;  /* round-robin cursor over those with unwritten small refreshes */
	uint64_t small_ms;  /* when small_at was reached */
	struct snapshot snapshot; /* may go on over several batches */
	struct undo undo;
	uint64_t *pushed; /* how far each journal was filled when the batch began */
	/* for measuring the change rate of the busiest journal */
	uint64_t sampled_ms, came, changes_s;
	uint64_t number; /* the batch's sequence number, which lanes wait for (pending_acks.h) */
	uint64_t whole;  /* the last written batch that had all changes from before it began */
	bool is_whole;   /* the present batch has all changes from before it began */

	struct checkpoint_batch batch;
	size_t used; /* how much of `bytes` the batch uses */
	uint8_t bytes[CHECKPOINT_PAGES * CHECKPOINT_VALUE_MAX];
};

static inline uint64_t place_pages(const struct checkpoint_place *p)
{
	return p->next - p->first;
}

/*
 * Moves a version back to the years before 2005. checkpoint_load() does this to all records of a
 * file that has versions from the future, because the wall clock was ahead then or is behind now.
 * Unchanged, such versions would win against every later change, and other servers would refuse
 * them.
 *
 * The new versions are older than every real one. So a record stays until it expires, unless
 * another server knows any other change of it, such as a withdrawal that this server missed or
 * refused. All records of the file are moved, because it may have several versions of one record,
 * and the newest must still win. Versions are far enough apart for that (version.c). All servers
 * move them alike, so equal copies stay equal.
 */
static inline uint64_t checkpoint_aged(uint64_t version)
{
	return (version >> 4 & ~UINT64_C(7)) | (version & 7);
}

/* The clock record: the value of the key 'c'. */
struct checkpoint_clock {
	uint64_t time_ms; /* the file's time at the moment given to checkpoint_read_clock() */
	uint64_t newest;  /* no version in the file is newer */
	uint64_t hashes;  /* how many hashes the table had at the last write */
	bool by_wall;     /* the machine has rebooted, so time_ms relies on the wall clock */
};

#define CHECKPOINT_CLOCK_LEN 64
/* The length in an older format, without `newest` and `hashes`. */
#define CHECKPOINT_CLOCK_OLD 48

/* Parses the clock record (the value of the key 'c'). Returns 0, DHT_EMALFORMED, or DHT_EINVAL if
 * the wall clock has gone back. */
int checkpoint_read_clock(
	struct span value, const struct checkpoint_moment *at, struct checkpoint_clock *out);

#endif
