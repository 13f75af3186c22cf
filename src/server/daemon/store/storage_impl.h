/* SPDX-License-Identifier: BSD-2-Clause */
/* storage_impl: what storage.c (the thread) shares with the other storage_*.c files. */
#ifndef DHT_DAEMON_STORE_STORAGE_IMPL_H
#define DHT_DAEMON_STORE_STORAGE_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include "core/keep/flusher.h"
#include "daemon/store/boot_id.h"
#include "daemon/store/error_log.h"
#include "daemon/store/membersfile.h"
#include "daemon/store/readback.h"
#include "daemon/store/statefile.h"
#include "daemon/store/storage.h"
#include "daemon/store/waiters.h"

/* The state of the first opening and loading of the file:
 * - OPENS: in progress, and the start waits for it.
 * - OPENS_LATE: in progress, but the server has started without it.
 * - USABLE: the server can answer while the rest is loaded.
 * - OPENED: finished.
 * - NOT_KEPT: the server runs without storage. */
enum opening { OPENS, OPENS_LATE, USABLE, OPENED, NOT_KEPT };

/* The main thread's state for detecting a stalled disk during the start. */
struct patience {
	uint64_t seen, since_us; /* the last value of `progress`, and when it changed */
	uint64_t told_us;        /* when systemd's start timeout was last extended */
};

/* The list of the cluster's members: first as loaded, then as passed to storage_keep_members(). */
struct storage_members {
	_Atomic(bool) is_read; /* the stored list has been loaded */
	/* Guarded by the storage's lock. */
	bool is_due; /* the disk does not have the list yet */
	size_t len;
	uint8_t bytes[MEMBERSFILE_MAX];
	/* Only the storage thread uses these. Its errors go to members_why in struct storage. */
	uint8_t copy[MEMBERSFILE_MAX];
	struct error_log error_log;
	uint32_t failures; /* consecutive failed writes */
};

/* What is known of the wall clock after a boot. */
struct storage_clock {
	struct checkpoint_moment read; /* when the records were read back */
	uint64_t skipped_ms;           /* by how much their expiry has been brought forward */
	_Atomic(bool) doubted;         /* waiting for storage_clock_is_behind() */
	_Atomic(uint64_t) behind_ms;   /* the clock error, until it is applied; 0: none */
};

struct storage {
	struct waiters waiters; /* workers that wait for a write, in mode "sync" */
	_Atomic(bool) poked;
	_Atomic(bool) stopping; /* set under the lock, so that no wakeup is lost */
	char *folder, *cluster, *self;
	char owner[STATEFILE_OWNER_MAX]; /* another server that has locked the folder; "": none */
	_Atomic(uint64_t) interval_ms;
	uint32_t readers;
	bool optional;
	bool sync_mode;             /* mode "sync": answers wait for each write */
	_Atomic(uint64_t) progress; /* counts up while records are read back */
	uint8_t boot[BOOT_ID_LEN];
	struct server *server;
	struct checkpoint *checkpoint; /* NULL: mode "off" */
	struct flusher flusher;
	struct statefile *file; /* NULL: it could not be opened */
	struct readback_early early;
	struct storage_clock clock;
	uint64_t forget_us, early_us;
	uint64_t usable_us; /* when loading on demand began; 0: it was not used */
	struct error_log error_log;
	bool may_not_start; /* the error that is being logged may also end the start */
	bool remembers;     /* LMDB still holds memory from the last write */
	struct storage_members *members;
	struct heartbeat heartbeat;
	pthread_t thread;
	bool runs;

	pthread_mutex_t lock; /* guards what follows */
	pthread_cond_t woken;
	enum opening opening;
	struct patience patience;
	bool ended;                /* the thread has written for the last time */
	uint64_t last_us;          /* during a stop: no write starts after this time */
	uint64_t waiting_since_us; /* start of the current disk call; 0: none */
	const char *waiting_for;
	struct storage_state state;
	char members_why[STORAGE_WHY_MAX]; /* why the member list cannot be written; "": it can */
};

/* Call this before a disk operation that may block for any time. `what` names the operation in the
 * message of storage_state(). */
void storage_begin_wait(struct storage *st, const char *what);
/* Call this after that operation. */
void storage_end_wait(struct storage *st);

/* Returns the current time by the boot clock and the wall clock, with the boot id. */
struct checkpoint_moment storage_moment(const struct storage *st);

/* For the storage thread, once the loaded records are usable. If their expiry depends on the wall
 * clock, which may be wrong after a reboot, it withholds them from other servers. */
void storage_doubt_clock(struct storage *st);
/* For the storage thread, between two batches: makes the records expire earlier if the wall clock
 * was behind. */
void storage_check_clock(struct storage *st);

/* For the storage thread, once it has locked the folder: loads the member list, unless that is
 * done. */
void storage_read_members(struct storage *st);
/* Whether the newest member list has yet to be written. */
bool storage_owes_members(struct storage *st);
/* Writes the member list, if it has changed. */
void storage_write_members(struct storage *st);
/* Marks the member list as unwritten, because the folder may have been replaced. */
void storage_miss_members(struct storage *st);

void storage_say_aside(struct storage *st, const struct statefile_found *found);

/* Opens the state file and loads its records; an unusable file is renamed (set aside). Returns
 * false, with the reason in found->fault, if there is no file to write to. */
bool storage_open_file(struct storage *st, struct statefile_found *found);

/* For mode "off": sets aside an existing state file, and loads the member list. st->file stays NULL
 * if the folder cannot be used. */
void storage_retire_file(struct storage *st);

#endif
