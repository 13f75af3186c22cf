/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/store/readback.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/err.h"
#include "base/link.h"
#include "daemon/store/now.h"
#include "sys/thread.h"

/* Report progress each time this many pages have been read. */
#define STEP 64

/* The first key that a snapshot of this partition, or of a later one, can have. */
static struct span snapshot_start(uint32_t partition, uint8_t room[static 3])
{
	room[0] = CHECKPOINT_SNAPSHOT;
	store_be16(room + 1, (uint16_t)partition);
	return (struct span){room, 3};
}

/* ---- Loading a partition on demand ---- */

struct early_reader {
	const struct checkpoint *checkpoint;
	struct checkpoint_load *load;
	struct now now;
};

static void take_early(void *arg, struct span key, struct span value)
{
	struct early_reader *r = arg;

	checkpoint_load(r->checkpoint, r->load, key, value, &r->now);
}

static int read_early(struct checkpoint_early *e, struct checkpoint_load *l, uint32_t partition)
{
	struct early_reader r = {.checkpoint = e->checkpoint, .load = l, .now = clock_now()};
	uint8_t first[3], last[3];

	return statefile_each(container_of(e, struct readback_early, early)->file,
		snapshot_start(partition, first), snapshot_start(partition + 1, last), take_early,
		&r);
}

/* ---- Loading everything in order ---- */

struct reader_thread {
	/* Aligned to a cache line, because each thread keeps writing its counters. */
	alignas(64) const struct readback_job *job;
	struct checkpoint_load load;
	struct now now;
	uint32_t index, count;
	uint32_t next, end; /* the range of partitions that it has yet to read */
	uint32_t seen;      /* pages visited, including those that other threads load */
	void (*read)(struct reader_thread *r);
	pthread_t thread;
	bool runs;
	int err;
};

static void note_progress(struct reader_thread *r)
{
	if (++r->seen % STEP)
		return;
	atomic_fetch_add_explicit(r->job->progress, 1, memory_order_relaxed);
	r->now = clock_now();
}

static void take_pair(void *arg, struct span key, struct span value)
{
	struct reader_thread *r = arg;

	note_progress(r);
	checkpoint_load(r->job->checkpoint, &r->load, key, value, &r->now);
}

/* Every thread scans the whole journal and loads the pages whose number modulo the thread count is
 * its own. Ranges cannot be used, because the numbers in use are not known. */
static void take_dealt(void *arg, struct span key, struct span value)
{
	struct reader_thread *r = arg;

	if (key.len != 9 || load_be64(key.p + 1) % r->count == r->index)
		take_pair(arg, key, value);
	else
		note_progress(r);
}

/* Marks the partitions before this one as loaded, so that nobody loads them on demand. */
static void pass_to(struct reader_thread *r, uint32_t partition)
{
	for (; r->next < partition && r->next < r->end; r->next++)
		marks_set(&r->job->early->early.has, r->next);
}

static void take_snapshot(void *arg, struct span key, struct span value)
{
	if (key.len == CHECKPOINT_KEY_MAX && key.p[0] == CHECKPOINT_SNAPSHOT)
		pass_to(arg, load_be16(key.p + 1));
	take_pair(arg, key, value);
}

static void read_journal(struct reader_thread *r)
{
	static const uint8_t journal = CHECKPOINT_JOURNAL;

	r->err = statefile_each(
		r->job->file, (struct span){&journal, 1}, (struct span){}, take_dealt, r);
	r->load.out_of_memory |= r->err == ENOMEM;
}

/* Loads this thread's range of snapshots. So that no key is left out, the first thread also reads
 * the keys before all snapshots, and the last thread reads those between the snapshots and the
 * journal. After a damaged snapshot it continues with the next partition. */
static void read_snapshots(struct reader_thread *r)
{
	static const uint8_t journal = CHECKPOINT_JOURNAL;
	uint8_t first[3], last[3];
	struct span end = r->end == TABLE_PARTITIONS ? (struct span){&journal, 1}
	                                             : snapshot_start(r->end, last);

	while (r->next < r->end) {
		struct span start = r->next == 0 ? (struct span){} : snapshot_start(r->next, first);
		int err = statefile_each(r->job->file, start, end, take_snapshot, r);
		if (!err)
			pass_to(r, r->end);
		else
			r->err = err;
		r->load.out_of_memory |= err == ENOMEM;
		r->next += err != 0;
	}
}

static void *run_reader(void *arg)
{
	struct reader_thread *r = arg;

	r->read(r);
	return NULL;
}

static void run_readers(struct reader_thread *r, void (*read)(struct reader_thread *r))
{
	uint32_t n = r[0].count;

	for (uint32_t i = 0; i < n; i++)
		r[i].read = read;
	for (uint32_t i = 1; i < n; i++)
		r[i].runs = thread_start(&r[i].thread, run_reader, &r[i]) == 0;
	read(&r[0]);
	for (uint32_t i = 1; i < n; i++) {
		if (r[i].runs)
			pthread_join(r[i].thread, NULL);
		else
			read(&r[i]);
	}
}

static void keep_value(void *arg, struct span, struct span value)
{
	struct span *out = arg;

	out->len = value.len;
	memcpy((uint8_t *)(uintptr_t)out->p, value.p, value.len);
}

/* Reads the file's clock record, which relates the stored expiry times to the present
 * (checkpoint.h). */
static int read_clock(const struct readback_job *job, const char **why)
{
	static const uint8_t clock = CHECKPOINT_CLOCK, after = CHECKPOINT_CLOCK + 1;
	uint8_t room[STATEFILE_VALUE_MAX];
	struct span value = {.p = room};

	int err = statefile_each(
		job->file, (struct span){&clock, 1}, (struct span){&after, 1}, keep_value, &value);
	if (err == ENOMEM)
		return DHT_ENOMEM;
	if (!err)
		err = checkpoint_clock(job->checkpoint, value, &job->at, job->at.boot_ms);
	*why = err == DHT_EINVAL ? "the file is newer than the system clock" : "it is damaged";
	return err && err != DHT_EINVAL ? DHT_EMALFORMED : err;
}

/* Reads the journal a second time if its records did not all fit into the table the first time, as
 * checkpoint_load() requires. */
static void read_journal_again(struct reader_thread *r)
{
	uint64_t unread = 0;

	for (uint32_t i = 0; i < r[0].count; i++)
		unread += r[i].load.unread;
	if (!unread)
		return;
	for (uint32_t i = 0; i < r[0].count; i++) {
		struct checkpoint_load *l = &r[i].load;
		l->records = l->over = l->refused = 0;
	}
	run_readers(r, read_journal);
}

static void read_all(const struct readback_job *job, struct reader_thread *r)
{
	const struct timespec pause = {.tv_nsec = 100000};
	struct readback_early *e = job->early;
	/* Check this before statefile_want() starts readahead, which changes the answer. */
	bool early = statefile_is_in_memory(job->file);

	statefile_want(job->file);
	run_readers(r, read_journal);
	read_journal_again(r);
	/* The snapshots may have records that an unread page of the journal withdraws. */
	for (uint32_t i = 0; i < r[0].count; i++)
		if (r[i].load.out_of_memory)
			return;
	if (early) {
		e->early.read = read_early;
		e->file = job->file;
		checkpoint_begin_early(job->checkpoint, &e->early);
		job->usable(job->arg);
	}
	run_readers(r, read_snapshots);
	/* Wait until all on-demand loads have ended. After that no other thread uses the file. */
	while (early && !checkpoint_end_early(&e->early))
		nanosleep(&pause, NULL);
}

/* Adds up what the threads have found. */
static int add_up(struct readback *out, const struct readback_job *job, struct reader_thread *r)
{
	struct checkpoint_load loads[READBACK_THREADS];
	uint32_t n = r[0].count;
	bool good = true;

	for (uint32_t i = 0; i < n; i++) {
		loads[i] = r[i].load;
		good &= r[i].err == 0;
	}
	int err = checkpoint_loaded(job->checkpoint, loads, n);
	out->sum = loads[0];
	out->sum.found = NULL;
	out->sum.alive += atomic_exchange(&job->early->early.alive, 0);
	out->why = err == DHT_EFULL ? READBACK_FULL : READBACK_DAMAGED;
	good &= loads[0].pages == statefile_count(job->file);
	return err || good ? err : DHT_EMALFORMED;
}

static int read_pages(struct readback *out, const struct readback_job *job)
{
	uint32_t n = job->threads < READBACK_THREADS ? job->threads : READBACK_THREADS;
	struct checkpoint_found *found = calloc(n, sizeof(*found));
	struct reader_thread r[READBACK_THREADS] = {};

	if (!found)
		return DHT_ENOMEM;
	for (uint32_t i = 0; i < n; i++)
		r[i] = (struct reader_thread){.job = job,
			.load = {.found = &found[i]},
			.now = clock_now(),
			.index = i,
			.count = n,
			.next = i * TABLE_PARTITIONS / n,
			.end = (i + 1) * TABLE_PARTITIONS / n};
	read_all(job, r);
	atomic_fetch_add(job->progress, 1);
	int err = add_up(out, job, r);
	free(found);
	return err;
}

int readback(struct readback *out, const struct readback_job *job)
{
	*out = (struct readback){};
	int err = read_clock(job, &out->why);
	return err ? err : read_pages(out, job);
}
