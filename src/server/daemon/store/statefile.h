/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * statefile: an ordered key-value store in a file, with atomic transactions.
 *
 *     FOLDER/state        the store (LMDB, one file)
 *     FOLDER/state.new    its replacement, until that is complete
 *     FOLDER/lock         locked by the daemon that uses the folder; contains its address
 *
 * LMDB is copy-on-write: it never overwrites pages that the last transaction needs, and writes the
 * meta page that commits a transaction only after all other pages are on the disk. So after a crash
 * the file has the state of the last transaction that was reported as committed, or of the one in
 * progress. Every commit is synced (MDB_NOSYNC and similar flags are not used).
 *
 * What always holds:
 * - LMDB does not validate its file. If it crashes on a damaged one, only that call fails, not the
 *   process (guard.h), and the file is never written again. The whole structure of the file is
 *   checked before the first write (statefile_is_whole()).
 * - A file that cannot be opened, belongs to another cluster or has a newer format is *set aside*:
 *   renamed to state.aside-1 to -9, and never written. A new file takes its place.
 * - After a failed fsync a file is never written again: the kernel has dropped the dirty pages, and
 *   the next fsync would report success ("Can Applications Recover from fsync Failures?", Rebello
 *   and others, 2020). Everything is then written to a new file, which replaces the old one when it
 *   is complete. Until then a start would find the old one.
 *
 * Errors are errno values, or LMDB's own (negative); statefile_error() has texts for both. Only one
 * thread may use a statefile, except for statefile_each().
 */
#ifndef DHT_DAEMON_STORE_STATEFILE_H
#define DHT_DAEMON_STORE_STATEFILE_H

#include "core/keep/checkpoint.h"

#define STATEFILE_WHY_MAX   320
#define STATEFILE_OWNER_MAX 64

struct statefile;

/* The outcome of opening a file. Both `aside` and `fault` may be set: an unusable old file was
 * renamed (set aside), and a new one could not be created. */
struct statefile_found {
	bool aside;                    /* a file was set aside */
	char why[STATEFILE_WHY_MAX];   /* why it was set aside */
	char name[64];                 /* the file's new name */
	char fault[STATEFILE_WHY_MAX]; /* why nothing could be opened */
	bool out_of_memory;            /* the fault is a lack of memory or address space */
	bool is_too_large; /* the records exceed what the process may load (policy.max_restored) */
	/* The address of the other running server that has locked the folder, or "" if there is
	 * none or it is unknown. */
	char owner[STATEFILE_OWNER_MAX];
};

/* Opens or creates folder/state for this cluster. self is this server's address. Returns NULL if
 * the folder cannot be used now; found->fault says why. */
struct statefile *statefile_open(
	const char *folder, const char *cluster, const char *self, struct statefile_found *found);
void statefile_close(struct statefile *f);

/* Renames an unusable file to NAME.aside-1 to -9, so that an administrator can still repair it.
 * Nothing is overwritten. If `stays` is true, it makes a hard link instead where the file system
 * allows, so that a starting server still finds the file until its replacement is in place. Stores
 * `why` and the new name in *found. Returns 0 or an errno value; EEXIST means that all nine names
 * are taken. */
int statefile_set_aside(
	int folder, const char *name, const char *why, bool stays, struct statefile_found *found);

/* For a server whose storage is turned off. An existing state file would become stale, because
 * records that are withdrawn later would stay in it. So this renames the file (sets it aside), and
 * reports that, or why it failed, in *found. Returns a statefile that holds the folder's lock but
 * has no file, or NULL if the folder is another server's or is not writable. */
struct statefile *statefile_retire(
	const char *folder, const char *self, struct statefile_found *found);

/* Opens the file read-only, and changes nothing. If it returns NULL, *found says why. found->fault
 * is set if the file cannot be used now, and found->why if a starting server would set it aside as
 * unusable. If neither is set, there is no file, or another dhtd is using it. Of a file in use,
 * only the cluster name is checked. */
struct statefile *statefile_peek(
	const char *folder, const char *cluster, struct statefile_found *found);

/* Whether another process uses the folder. statefile_peek() does not lock it, so another dhtd may
 * start meanwhile; what is read then may be half written. */
bool statefile_is_used(const struct statefile *f);

/* Writes the batch as one atomic transaction. Returns 0 or an error. It sleeps for pause_us (may be
 * 0) after every STATEFILE_BREATH changes, so that other threads on this CPU need not wait for the
 * whole write. */
int statefile_write(struct statefile *f, const struct checkpoint_batch *b, uint32_t pause_us);

#define STATEFILE_BREATH 16

/* Checks that the open file has not been deleted or replaced, because writes to such a file are
 * lost when the process exits. Returns 0, or an error, after which the file must not be written
 * (statefile_is_spent()). */
int statefile_find(struct statefile *f);

/* A file is *spent* after an error that makes further writes unsafe. statefile_renew() then starts
 * a new, empty one, and returns 0 or an error. */
bool statefile_is_spent(const struct statefile *f);
int statefile_renew(struct statefile *f);

/* Whether writes go to the file that the next start would open. That is false if the file is spent,
 * or is still named state.new. */
bool statefile_is_settled(const struct statefile *f);

/* Renames state.new over the old file; call it once the new file is complete. If somebody else has
 * put a file named "state" there, that file is set aside and reported in *found. On entry *found
 * must be all zero, or as statefile_open() left it. Does nothing if the new file is already in
 * place. */
int statefile_settle(struct statefile *f, struct statefile_found *found);

/* No valid value is longer than CHECKPOINT_VALUE_MAX. A longer one in a damaged file is truncated
 * to this size. */
#define STATEFILE_VALUE_MAX (CHECKPOINT_VALUE_MAX + 1)

/* Calls the callback `pair` for all pairs with first <= key < last, in order. If `first` or `last`
 * is empty, that side has no bound. Key and value are copies, valid during the call. Several
 * threads may do this while nobody writes. Returns 0 or an error. */
typedef void statefile_pair(void *arg, struct span key, struct span value);
int statefile_each(
	struct statefile *f, struct span first, struct span last, statefile_pair *pair, void *arg);

/* The number of pairs according to the file's header. If its keys are damaged, a reader finds
 * fewer. */
uint64_t statefile_count(const struct statefile *f);

/* Checks the file's structure (statepages.h), whose damage reading alone does not reveal. A file
 * that fails may be read, but must not be written. */
bool statefile_is_whole(const struct statefile *f);

/* Whether the page cache holds as many bytes of the file as are in use. If so, reading it hardly
 * waits for the disk. */
bool statefile_is_in_memory(const struct statefile *f);

/* Asks the kernel to read the whole file ahead. */
void statefile_want(const struct statefile *f);

/* Frees LMDB's buffers and unmaps the file's pages (they stay in the page cache), to lower the
 * resident memory. No thread may be reading. Returns 0, or an error, after which the file must not
 * be written (statefile_is_spent()). */
int statefile_forget(struct statefile *f);

/* Compacts the file, which never shrinks by itself, by replacing it with a copy without the free
 * pages. That happens only if the file is larger than 64 MB, and its data is less than a quarter of
 * that size and at most 512 MB. The file stays as it is if the disk has no space for the copy, or
 * if *stop is set meanwhile. The file must have passed statefile_is_whole(), and no thread may be
 * reading. */
void statefile_shrink(struct statefile *f, const _Atomic(bool) *stop);

/* Whether the disk has too little free space for a long journal (checkpoint_spare_room()). */
bool statefile_lacks_room(const struct statefile *f);

/* The file's size in bytes. */
uint64_t statefile_size(const struct statefile *f);

/* Marks the file as unusable for the reason `why`, a string that must stay valid. The file is never
 * written again, and is set aside when a new one replaces it. */
void statefile_condemn(struct statefile *f, const char *why);

const char *statefile_error(int error);

#endif
