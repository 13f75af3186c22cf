/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * storage: the thread that keeps the table on a disk, and reads it back at the start.
 *
 *     keeper.h ── a batch ──▶ statefile.h ── is it on the disk? ──▶ keeper.h
 *
 * It writes a batch every interval. In a server that saves before it acknowledges (mode "sync") it
 * writes as soon as somebody waits for it (storage_hurry()); changes that come meanwhile go into
 * the next batch.
 *
 * No request waits for this thread, except for the answers to changes in mode "sync". When a disk
 * is full, slow, broken or gone, storage_state() says so, and the thread tries again every
 * FLUSHER_RETRY_MS. A disk that can be written to again gets all that it has missed. A write may
 * take as long as the disk needs: the thread excuses itself to the watchdog meanwhile, and the
 * state says how long it has taken. A stop waits for a write only as long as the stop itself may
 * take.
 *
 * A start waits until the table can be used (readback.h), as long as the disk gives something. When
 * the disk gives nothing for 5 s, the server starts without the records and gets them later. A file
 * that cannot be read is set aside; that is logged, and the server starts with what it has.
 */
#ifndef DHT_DAEMON_STORE_STORAGE_H
#define DHT_DAEMON_STORE_STORAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/serve/server.h"
#include "sys/beat.h"

#define STORAGE_WHY_MAX 240
#define STORAGE_STOP_MS 2000 /* a stop takes no longer; after 3/4 of it no other write begins */
#define STORAGE_SLOW_US UINT64_C(10000000)
#define STORAGE_STEP_MS (UINT64_C(15) * 60 * 1000)
#define STORAGE_SKEW_MS 2000 /* a clock that is behind by less counts as right */

/* The words of storage.mode, in the same order. */
enum storage_mode { STORAGE_OFF, STORAGE_BATCH, STORAGE_SYNC };

struct storage_conf {
	const char *folder;
	const char *cluster; /* whose records these are */
	const char *self;    /* this server's address; it tells other servers whose the folder is */
	uint64_t interval_ms;
	uint32_t threads; /* threads that read back; in mode "sync" also the lanes that wait */
	bool first;       /* mode "sync": save a change before it is acknowledged */
	/* Mode "off": what is there is set aside, and from then on only the list of members is
	 * kept, if the folder can be used. */
	bool off;
	/* When a start finds no folder, or another server's, it keeps nothing, and that is no
	 * fault. */
	bool optional;
};

struct storage_state {
	char why[STORAGE_WHY_MAX];   /* what does not work; "": everything does */
	char aside[STORAGE_WHY_MAX]; /* the last file that was set aside, and why; "": none */
	uint64_t loaded;             /* records read back */
	uint64_t file_bytes;
	uint64_t waiting;  /* partitions with changes that are still to be written */
	uint64_t write_us; /* how long the last write took */
};

struct storage;

/* Starts the thread, which reads back into s what is there. The lanes of s must not run before this
 * returns. Only for the main thread, as it tells systemd when this takes long. conf's texts are
 * copied. 0, with *out NULL when storage is off or optional and nothing is kept; or an errno
 * value. */
int storage_new(struct storage **out, struct server *s, const struct storage_conf *conf);

/* Whether the server is ready: everything was read back, or the disk gives nothing. The main thread
 * calls this every now and then. */
bool storage_is_read(struct storage *st);

/* After a boot the ends of the records depend on the wall clock, which may have stood still while
 * the machine was off. The records are withheld from other servers (parts.h) until the main thread
 * tells by how much the others' clocks are ahead. They end so much earlier then. They also do so
 * when the clock is set forward within STORAGE_STEP_MS after they were read. */
bool storage_doubts_clock(struct storage *st);
void storage_clock_is_behind(struct storage *st, int64_t ms);

/* Applies from now on. */
void storage_set_interval(struct storage *st, uint64_t interval_ms);

/* Writes what is not on the disk and ends the thread, within ms; no lane may run any more. First it
 * waits for what is being read back, as long as the disk gives something. False: a write is still
 * under way, and nobody can end it. Then st and the server belong to that thread until the process
 * ends. */
bool storage_stop(struct storage *st, uint64_t ms);
/* st may be NULL. */
void storage_free(struct storage *st);

/* Has the thread write at once. Any thread may call this. */
void storage_hurry(struct storage *st);

/* For mode "sync". A worker that holds answers calls storage_await(), and then checks whether they
 * still have to wait. It watches its descriptor. When that is readable the worker reads it:
 * something was written since, or will not be. -1: there is none. */
void storage_await(struct storage *st, uint32_t lane);
int storage_wake_fd(const struct storage *st, uint32_t lane);

/* Keeps the list of the cluster's members, up to 64 KB that mean nothing here. Any thread may call
 * this as often as it likes, and never waits for the disk. The bytes are copied. If they differ
 * from the stored list, the thread writes them within FLUSHER_LOOK_MS (in mode "sync" at once), not
 * after the interval: a server that has forgotten its members takes itself for a quorum. st may be
 * NULL: then nothing is kept. */
void storage_keep_members(struct storage *st, const uint8_t *bytes, size_t len);

/* Whether the list that the disk had at the start has been read. Until then the caller must not
 * give a new one, which would replace it. True when st is NULL. */
bool storage_has_read_members(struct storage *st);

/* Copies the list that the disk had at the start. Gives its length; 0: none that can be used, or
 * one longer than size. */
size_t storage_members(struct storage *st, uint8_t *to, size_t size);

/* Whether the next start would find the records that are kept in the folder (dhtd --check); the log
 * says why not. Reads everything and changes nothing. When another dhtd uses the file, that one has
 * read it already: then only the cluster is checked. */
bool storage_check(const char *folder, const char *cluster);

const char *storage_folder(const struct storage *st);

/* Any thread may call these. */
void storage_state(struct storage *st, struct storage_state *out);
const struct beat *storage_beat(const struct storage *st);

#endif
