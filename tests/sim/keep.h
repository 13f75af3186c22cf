/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * keep: simulates a server's disk, and the storage thread that writes the table to it.
 *
 *     core/keep/flusher.h ── a step ──▶ some time ──▶ disk.h
 *
 * A batch takes some time, and is then on the disk whole or not at all, also when the power fails
 * meanwhile. A full disk takes nothing. After an input error the thread begins a new file, which
 * replaces the old one once it has everything; until then a start finds the old one.
 *
 * The oracle relies on what a disk has when its server dies:
 *
 *     KEEP_OFF     nothing
 *     KEEP_WHOLE   everything: the disk finishes its work at that moment
 *     KEEP_BATCH   all that was there when the last whole batch began
 *     KEEP_SYNC    the same, and all that it has ever acknowledged, to clients and other servers
 */
#ifndef DHT_TESTS_SIM_KEEP_H
#define DHT_TESTS_SIM_KEEP_H

#include "disk.h"
#include "sim.h"

struct lane;
struct node;

enum keep_mode { KEEP_NONE, KEEP_OFF, KEEP_WHOLE, KEEP_BATCH, KEEP_SYNC };

/* What a server finds on its disk when it restarts. */
enum keep_back {
	KEEP_LAST, /* what was written */
	KEEP_OLD,  /* an old state */
	KEEP_TORN, /* what was written, with damage */
	KEEP_LOST, /* nothing */
};

#define KEEP_LOADS 4 /* simulated threads that load the records at a start */

/* What is wrong with a disk. */
enum keep_trouble { TROUBLE_SLOW, TROUBLE_FULL, TROUBLE_BROKEN, TROUBLES };

struct keep {
	struct sim *sim;
	struct event event; /* the storage thread's next wakeup */
	enum keep_mode mode;
	struct rng rng;
	struct checkpoint *checkpoint; /* NULL: the server is down, or has no storage */
	struct flusher flusher;
	enum flusher_file state;
	struct disk file;    /* the file that a start would read */
	struct disk renewed; /* a new file, until it replaces the old one */
	bool owes_members;   /* the member list in `said` is not written yet */
	bool poked;          /* a lane waits for a write */
	uint64_t begun_us;   /* when the last batch was planned */
	uint64_t slow_until_us, full_until_us;
	bool breaks;            /* the next batch fails with an I/O error */
	uint32_t machine, boot; /* the machine's number; counts its boots */
	struct disk old;        /* an earlier state of the file */
	/* The cluster's member list: as last handed to the storage thread, as written, and as in
	 * `old`. */
	struct disk said, members, old_members;
	uint64_t loaded; /* records that the last start has read */
	/* For reading back. Some starts do not wait for the snapshots. */
	struct checkpoint_load loads[KEEP_LOADS];
	struct checkpoint_found *found;
	struct checkpoint_early early;
};

void keep_init(struct sim *s, struct node *n);
void keep_fini(struct node *n);

/* Moves the disk and the machine of `from` to n. Both servers are down. */
void keep_move(struct node *n, struct node *from);

/* Whether the machine may reboot before n starts. It may not if its wall clock was set back while
 * it was down, by less than the downtime: no server could detect that. */
bool keep_may_reboot(const struct sim *s, const struct node *n);

/* Loads the records from the disk. Call it after the server is created, before its lanes run. */
void keep_start(struct sim *s, struct node *n);

/* The server dies without warning. A batch that is being written may or may not reach the disk. */
void keep_cut(struct sim *s, struct node *n);

/* Flushes everything before a clean stop, as far as the disk works. */
void keep_flush(struct sim *s, struct node *n);

/* Wakes the storage thread if a request or another server now waits for the disk. Call it after
 * each call of a lane, or with NULL of the cluster's thread. */
void keep_look(struct sim *s, struct node *n, const struct lane *lane);

/* Hands the member list to the storage thread, as storage_keep_members() does: it is copied, and
 * written within FLUSHER_LOOK_MS (in mode "sync" at once). keep_members_found() returns the list
 * that a start would read, which may be empty. */
void keep_members(struct sim *s, struct node *n, struct span bytes);
struct span keep_members_found(const struct node *n);

/* Saves a copy of the disk's state, which KEEP_OLD restores. */
void keep_remember(struct sim *s, struct node *n);

/* After keep_cut(), sets what the next start finds on the disk. Returns the time from which changes
 * may be lost; SIM_NEVER if none are. */
uint64_t keep_back(struct node *n, enum keep_back how);

void keep_trouble(struct sim *s, struct node *n, enum keep_trouble what, uint64_t until_us);

/* Ends the disk's injected faults. */
void keep_heal(struct sim *s, struct node *n);

/* Flushes everything, and checks that a restart would load all that the table has. */
void keep_check(struct sim *s, struct node *n);

/* Whether a restart would load all that the table has now. */
bool keep_is_whole(const struct sim *s, const struct node *n);

/* Whether the server writes a change to its disk before it acknowledges it. */
bool keep_saves_first(const struct node *n);

/* Whether a restart would load a record or a tombstone for this hash and provider. */
bool keep_has(const struct node *n, const struct hash *hash, const struct addr *provider);

#endif
