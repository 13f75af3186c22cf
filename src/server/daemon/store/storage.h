/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * storage: the thread that writes the table to the disk, and loads it at the start.
 *
 *     checkpoint.h ── a batch ──▶ statefile.h ── is it on the disk? ──▶ checkpoint.h
 *
 * It writes a batch every interval. In mode "sync" it writes as soon as a reply waits for the disk
 * (storage_hurry()); changes that arrive meanwhile go into the next batch (group commit).
 *
 * No request waits for this thread, except for the replies to changes in mode "sync". If the disk
 * is full, slow, broken or gone, storage_state() reports it, and the thread retries every
 * FLUSHER_RETRY_MS. Once the disk works again, all missed changes are written. A write may take as
 * long as the disk needs: the thread is exempt from the watchdog meanwhile, and storage_state()
 * reports the delay. A stop waits for a write only until its own deadline.
 *
 * A start waits until the table can be used (readback.h), as long as reading makes progress. After
 * 5 s without progress the server starts without the records, and loads them later. An unreadable
 * file is set aside; that is logged, and the server starts with what it could read. If the process
 * lacks the memory for all records, the file stays as it is. The start then usually fails, because
 * no memory is left for the other threads. If the server does run, each retry loads the file again.
 */
#ifndef DHT_DAEMON_STORE_STORAGE_H
#define DHT_DAEMON_STORE_STORAGE_H

#include <stdint.h>

#include "core/serve/server.h"
#include "sys/heartbeat.h"

#define STORAGE_WHY_MAX 240
#define STORAGE_STOP_MS 2000 /* time limit for stopping; no write starts after 3/4 of it */
#define STORAGE_SLOW_US UINT64_C(10000000)
#define STORAGE_STEP_MS (UINT64_C(15) * 60 * 1000)
#define STORAGE_SKEW_MS 2000 /* a smaller clock error is ignored */

/* The values of storage.mode, in the same order. */
enum storage_mode { STORAGE_OFF, STORAGE_BATCH, STORAGE_SYNC };

struct storage_conf {
	const char *folder;
	const char *cluster; /* the cluster's name, which is stored in the files */
	const char *self;    /* this server's address, for the lock file */
	uint64_t interval_ms;
	uint32_t threads; /* threads for loading; in mode "sync" also the number of workers */
	bool sync_mode;   /* mode "sync": save a change before it is acknowledged */
	/* Mode "off": an existing state file is set aside. Only the member list is stored, if the
	 * folder can be used. */
	bool off;
	/* If the folder is missing at the start, or is another server's, store nothing and report
	 * no error. */
	bool optional;
};

struct storage_state {
	char why[STORAGE_WHY_MAX];   /* the current error; "": none */
	char aside[STORAGE_WHY_MAX]; /* the last file that was set aside, and why; "": none */
	uint64_t loaded;             /* records read back */
	uint64_t file_bytes;
	uint64_t waiting;  /* partitions with changes that are still to be written */
	uint64_t write_us; /* how long the last write took */
	/* The folder may have records of this server that are not loaded. False for a file that was
	 * set aside, because no retry loads that. */
	bool is_unloaded;
	bool is_too_large;  /* they are unloaded because they exceed policy.max_restored */
	bool has_set_aside; /* this process has set a state file aside, or is about to */
};

struct storage;

/* Starts the thread, which loads the stored records into the server s. No worker may use s before
 * this returns. Only the main thread may call it, because it asks systemd to extend the start
 * timeout. conf's strings are copied. Returns 0 or an errno value. *out is NULL if the folder
 * cannot be used and conf->off or conf->optional is set. */
int storage_new(struct storage **out, struct server *s, const struct storage_conf *conf);

/* Whether the server can report that it is ready: all records are loaded, or the disk has stalled.
 * The main thread polls this. */
bool storage_is_read(struct storage *st);

/* After a reboot, the expiry of the loaded records depends on the wall clock, which may have stood
 * still while the machine was off. storage_doubts_clock() then returns true, and the records are
 * withheld from other servers (partition_state.h). That ends when the main thread calls
 * storage_clock_is_behind() with how far the other servers' clocks are ahead; the records then
 * expire that much earlier. The same correction is made if our clock is set forward within
 * STORAGE_STEP_MS after loading. */
bool storage_doubts_clock(struct storage *st);
void storage_clock_is_behind(struct storage *st, int64_t ms);

/* Changes the write interval, with immediate effect. */
void storage_set_interval(struct storage *st, uint64_t interval_ms);

/* Flushes all changes and ends the thread, within `ms`. No worker may be running. If loading is
 * still in progress it waits for that first, unless the disk stalls. Returns false if a write is
 * still blocked, which cannot be cancelled. The thread then keeps using st and the server until the
 * process exits, so do not free them. */
bool storage_stop(struct storage *st, uint64_t ms);
/* st may be NULL. */
void storage_free(struct storage *st);

/* Makes the thread write at once. Any thread may call this. */
void storage_hurry(struct storage *st);

/* For mode "sync". A worker whose replies wait for the disk calls storage_await(), then checks
 * again whether they still have to wait, and polls storage_wake_fd(). That eventfd becomes readable
 * when a write has completed or failed, and the worker must read it. It is -1 in the other modes.
 * `lane` is the worker's index. */
void storage_await(struct storage *st, uint32_t lane);
int storage_wake_fd(const struct storage *st, uint32_t lane);

/* Stores the list of the cluster's members: up to 64 KB of opaque bytes, which are copied. Any
 * thread may call this at any rate; it never waits for the disk. A changed list is written within
 * FLUSHER_LOOK_MS (in mode "sync" at once), not after the interval, because a server that has
 * forgotten its members would consider itself a quorum. If st is NULL, nothing is stored. */
void storage_keep_members(struct storage *st, const uint8_t *bytes, size_t len);

/* Whether the stored member list has been loaded. Until then the caller must not pass a new one,
 * which would overwrite it. True if st is NULL. */
bool storage_has_read_members(struct storage *st);

/* Copies the member list that was loaded at the start, and returns its length. Returns 0 if there
 * is no usable one, or if it is longer than size. */
size_t storage_members(struct storage *st, uint8_t *to, size_t size);

/* For dhtd --check: whether the next start could load the records in the folder. If not, it logs
 * why. It reads the whole file and changes nothing. A file that another dhtd is using has already
 * been loaded successfully, so only its cluster name is checked. */
bool storage_check(const char *folder, const char *cluster);

const char *storage_folder(const struct storage *st);

/* Any thread may call these. */
void storage_state(struct storage *st, struct storage_state *out);
const struct heartbeat *storage_heartbeat(const struct storage *st);

#endif
