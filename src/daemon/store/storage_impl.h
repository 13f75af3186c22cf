/* SPDX-License-Identifier: BSD-2-Clause */
/* storage_impl: what storage.c (the thread), storage_open.c (reading back), storage_clock.c and
 * storage_members.c share. */
#ifndef DHT_DAEMON_STORE_STORAGE_IMPL_H
#define DHT_DAEMON_STORE_STORAGE_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include "core/keep/flusher.h"
#include "daemon/store/boot_id.h"
#include "daemon/store/complaint.h"
#include "daemon/store/membersfile.h"
#include "daemon/store/readback.h"
#include "daemon/store/statefile.h"
#include "daemon/store/storage.h"
#include "daemon/store/waiters.h"

/* How far the first opening of the file is. OPENS: the start waits for it. OPENS_LATE: the start
 * has gone on without it. USABLE: the server can answer while the rest is read. OPENED: it is over.
 * NOT_KEPT: there is nothing to keep records in. */
enum opening { OPENS, OPENS_LATE, USABLE, OPENED, NOT_KEPT };

/* How long the main thread has waited for a disk that gives nothing. */
struct patience {
	uint64_t seen, since_us; /* the last progress, and since when it has not changed */
	uint64_t told_us;        /* when systemd was last told to wait */
};

/* The list of the cluster's members: first what the disk had, then what was given. */
struct storage_members {
	_Atomic(bool) is_read; /* what the disk had */
	/* Guarded by the storage's lock. */
	bool is_due; /* the disk does not have the list yet */
	size_t len;
	uint8_t bytes[MEMBERSFILE_MAX];
	/* The storage thread's. What is wrong with the file is in the storage's members_why. */
	uint8_t copy[MEMBERSFILE_MAX];
	struct complaint complaint;
	uint32_t failures; /* in a row */
};

/* What is known of the wall clock after a boot. */
struct storage_clock {
	struct keeper_moment read;   /* when the records were read back */
	uint64_t skipped_ms;         /* by so much they were ended earlier since */
	_Atomic(bool) doubted;       /* the main thread has not told of other clocks yet */
	_Atomic(uint64_t) behind_ms; /* what it has told, until that is dealt with; 0: nothing */
};

struct storage {
	struct waiters waiters; /* lanes that wait for a write; none but in mode "sync" */
	_Atomic(bool) poked;
	_Atomic(bool) stopping; /* set with the lock held, for threads that sleep */
	char *folder, *cluster, *self;
	char owner[STATEFILE_OWNER_MAX]; /* another server that has the folder; "": none */
	_Atomic(uint64_t) interval_ms;
	uint32_t readers;
	bool optional;
	bool first;                 /* mode "sync": answers wait for each write */
	_Atomic(uint64_t) progress; /* counts up while records are read back */
	uint8_t boot[BOOT_ID_LEN];
	struct server *server;
	struct keeper *keeper; /* NULL: mode "off" */
	struct flusher flusher;
	struct statefile *file; /* NULL: it could not be opened */
	struct readback_early early;
	struct storage_clock clock;
	uint64_t forget_us, early_us;
	uint64_t usable_us; /* when the table could be used early; 0: it could not */
	struct complaint complaint;
	bool remembers; /* LMDB has memory from the last write */
	struct storage_members *members;
	struct beat beat;
	pthread_t thread;
	bool runs;

	pthread_mutex_t lock; /* guards what follows */
	pthread_cond_t woken;
	enum opening opening;
	struct patience patience;
	bool ended;                /* the thread has written for the last time */
	uint64_t last_us;          /* of a stop: no write begins after this */
	uint64_t waiting_since_us; /* for the disk; 0: it does not wait */
	const char *waiting_for;
	struct storage_state state;
	char members_why[STORAGE_WHY_MAX]; /* why the members cannot be written; "": they can */
};

/* The thread is about to call the disk, which may take as long as it likes. what: the call's name
 * in storage_state(). */
void storage_begin_wait(struct storage *st, const char *what);
/* That call is over. */
void storage_end_wait(struct storage *st);

/* The present moment, by the clocks that the file's time depends on. */
struct keeper_moment storage_moment(const struct storage *st);

/* For the thread: the records can be used, which were read back at clock.read. */
void storage_doubt_clock(struct storage *st);
/* For the thread, between two batches: ends the records earlier if the wall clock was behind. */
void storage_check_clock(struct storage *st);

/* For the thread, when it has the folder: reads the members that are there, the first time only. */
void storage_read_members(struct storage *st);
/* Whether the disk does not have the members that were given last. */
bool storage_owes_members(struct storage *st);
/* Writes the members that were given since, unless they are there. */
void storage_write_members(struct storage *st);
/* Has the members written again, as the folder may be another one. */
void storage_miss_members(struct storage *st);

void storage_say_aside(struct storage *st, const struct statefile_found *found);

/* Opens the file and reads it back; a file that cannot be used is set aside. False, with
 * found->fault, when there is no file to write to. */
bool storage_open_file(struct storage *st, struct statefile_found *found);

/* For mode "off": sets aside the file that is there, and reads the members. Without st->file the
 * folder cannot be used. */
void storage_retire_file(struct storage *st);

#endif
