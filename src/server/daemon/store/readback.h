/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * readback: loads a state file into the table, with several threads.
 *
 *     journal     1, 2, 3 …     first: page N is merged by thread N % threads
 *     snapshots   0 … 16383     then: each thread reads a range of partitions
 *
 * The table can be used before loading is complete. Once the journal is read, any thread that needs
 * a partition loads its snapshot on demand (struct checkpoint_early); a loading thread reads that
 * snapshot again when it gets there. So requests wait only for the journal, which is at most a
 * ninth of the file, except after a burst of writes. Loading on demand is used only if the file is
 * in the page cache, as after a restart, because no request may wait for a disk. Otherwise
 * everything is loaded first.
 *
 * What always holds: every key-value pair of the file is read by one of the threads, or the file
 * counts as damaged. The readable part of a damaged file is loaded all the same.
 *
 * Limits: READBACK_THREADS threads, each with 400 KB while it reads.
 */
#ifndef DHT_DAEMON_STORE_READBACK_H
#define DHT_DAEMON_STORE_READBACK_H

#include <stdatomic.h>

#include "core/keep/checkpoint.h"
#include "daemon/store/statefile.h"

#define READBACK_THREADS 8

/* Reasons why a file was loaded only in part. */
#define READBACK_DAMAGED "a part of it is damaged, and the rest was read back"
#define READBACK_FULL    "it has more than records.max_memory allows, and only a part was read back"

/* The state for loading partitions on demand. */
struct readback_early {
	struct checkpoint_early early;
	struct statefile *file;
};

struct readback_job {
	struct checkpoint *checkpoint;
	struct statefile *file;
	uint32_t threads;
	struct checkpoint_moment at;
	_Atomic(uint64_t) *progress;  /* incremented while reading makes progress */
	struct readback_early *early; /* zeroed by the caller; must outlive the table's users */
	void (*usable)(void *arg);    /* called once partitions can be loaded on demand */
	void *arg;
};

struct readback {
	struct checkpoint_load sum; /* totals of all threads */
	const char *why;            /* the reason for a failure */
};

/*
 * Loads the job's whole file; nobody may write to it meanwhile. Returns 0, or:
 * - DHT_EMALFORMED if it is damaged, or DHT_EFULL if it exceeds the table's limits;
 * - DHT_EINVAL if it cannot be used until the wall clock is corrected;
 * - DHT_ENOMEM if the process lacks the memory to load all of it, or DHT_ESPACE if the records
 *   exceed policy.max_restored. The records that were loaded stay in the table, and the call may be
 *   repeated.
 *
 * For the first three, out->why has the reason.
 */
int readback(struct readback *out, const struct readback_job *job);

#endif
