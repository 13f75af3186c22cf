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

/* What a server finds on its disk when it comes back. */
enum keep_back {
	KEEP_LAST, /* what was written */
	KEEP_OLD,  /* an old state */
	KEEP_TORN, /* what was written, with damage */
	KEEP_LOST, /* nothing */
};

#define KEEP_LOADS 4 /* threads that read back */

/* What is wrong with a disk. */
enum keep_trouble { TROUBLE_SLOW, TROUBLE_FULL, TROUBLE_BROKEN, TROUBLES };

struct keep {
	struct sim *sim;
	struct event event; /* the thread's next turn */
	enum keep_mode mode;
	struct rng rng;
	struct checkpoint *checkpoint; /* NULL: the server is down, or keeps nothing */
	struct flusher flusher;
	enum flusher_file state;
	struct disk file;    /* what a start finds */
	struct disk renewed; /* a new file, until it replaces the old one */
	bool owes_members;   /* the disk does not have `said` yet */
	bool poked;          /* a lane waits for a write */
	uint64_t begun_us;   /* when the last batch was planned */
	uint64_t slow_until_us, full_until_us;
	bool breaks;            /* the next batch meets an input error */
	uint32_t machine, boot; /* the machine's number; counts its boots */
	struct disk old;        /* an earlier state of the file */
	/* The cluster's members: as last given to the disk, as written, and in the earlier
	 * state. */
	struct disk said, members, old_members;
	uint64_t loaded; /* records that the last start has read */
	/* For reading back. Some starts do not wait for the snapshots. */
	struct checkpoint_load loads[KEEP_LOADS];
	struct checkpoint_found *found;
	struct checkpoint_early early;
};

void keep_init(struct sim *s, struct node *n);
void keep_fini(struct node *n);

/* Gives n the disk and the machine of another server. Both are down. */
void keep_move(struct node *n, struct node *from);

/* Whether the machine may reboot before n starts. It may not when its wall clock was set back while
 * it was down, by so little that no server could notice. */
bool keep_may_reboot(const struct sim *s, const struct node *n);

/* Reads back what the disk has. To be called when the server is made, before its lanes run. */
void keep_start(struct sim *s, struct node *n);

/* The server dies without warning. */
void keep_cut(struct sim *s, struct node *n);

/* Writes everything, if the disk lets it, before the server ends in order. */
void keep_flush(struct sim *s, struct node *n);

/* To be called after each call of a lane, or of the cluster's thread (NULL): a request or another
 * server may wait for the disk now. */
void keep_look(struct sim *s, struct node *n, const struct lane *lane);

/* Gives the disk the list of members, as storage_keep_members() does: it is copied, and written
 * within FLUSHER_LOOK_MS (in mode "sync" at once). keep_members_found() returns what a start finds
 * of it; empty: nothing. */
void keep_members(struct sim *s, struct node *n, struct span bytes);
struct span keep_members_found(const struct node *n);

/* Remembers the disk's state, which KEEP_OLD brings back. */
void keep_remember(struct sim *s, struct node *n);

/* Decides what the next start finds, after keep_cut(). Returns since when changes of the table may
 * be lost; SIM_NEVER: none are. */
uint64_t keep_back(struct node *n, enum keep_back how);

void keep_trouble(struct sim *s, struct node *n, enum keep_trouble what, uint64_t until_us);

/* Ends the disk's troubles. */
void keep_heal(struct sim *s, struct node *n);

/* Writes everything, and checks that a start would find it. */
void keep_check(struct sim *s, struct node *n);

/* Whether a start would find all that the table has now. */
bool keep_is_whole(const struct sim *s, const struct node *n);

/* Whether the server writes a change to its disk before it acknowledges it. */
bool keep_saves_first(const struct node *n);

/* Whether a start would find a record or a tombstone of a provider of a hash. */
bool keep_has(const struct node *n, const struct hash *hash, const struct addr *provider);

#endif
