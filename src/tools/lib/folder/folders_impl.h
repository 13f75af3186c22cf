/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * folders_impl: the fields of struct folders, and the functions that the files behind folders.h
 * share.
 *
 * Only the thread of folders_process() changes the state, except that the hasher's threads take
 * waiting files and add results. A thread holds the lock while it changes something, and while it
 * reads what another thread may change. The lock is never held during a system call or a callback.
 */
#ifndef DHT_FOLDER_FOLDERS_IMPL_H
#define DHT_FOLDER_FOLDERS_IMPL_H

#include <pthread.h>
#include <stdatomic.h>
#include <sys/inotify.h>

#include "base/link.h"
#include "folder/announcer.h"
#include "folder/contents.h"
#include "folder/folders.h"
#include "folder/hasher.h"
#include "folder/hash_cache.h"
#include "folder/piece_store.h"
#include "folder/io/fs_thread.h"
#include "folder/tree.h"

#define SIZE_CLASSES       65     /* one queue for each power of two of the file size */
#define MISSING_TABLES_MAX 100000 /* further tables are left to the next start */
#define RESULTS_MAX        256
#define VOUCHES_MAX        131072 /* a further one evicts the oldest, whose file is then hashed */
#define VOUCH_CHAINS       8192
#define WATCH_CHAINS       65536
#define HANGS_MAX          16 /* with more hung mounts, everything but renewals blocks */

/* A path that the user has named to be shared: a folder, or a single file. A root keeps its
 * position in the array, because other threads refer to it by its index. The slot is unused if
 * where.given is empty. */
struct root {
	struct root_path where;
	struct entry *folder; /* NULL: the path does not exist at the moment */
	/* The open folder. The descriptor keeps its number when the folder is reopened, because
	 * other threads may be using it. */
	int fd;
	bool told;                 /* the user was told that it cannot be opened */
	struct folders_top shared; /* needs the lock; zeros for a single file, or if missing */
};

/* A file system call that has timed out and is still blocked. */
struct hang {
	struct fs_thread *fs;
	char path[PATH_MAX];     /* nothing below this path is accessed; may be "" */
	const struct root *root; /* the root that the call was checking, or NULL */
};

struct folders {
	pthread_mutex_t lock;
	struct tree tree;
	struct contents contents;
	struct hmap inodes; /* the known files, by stamp_key(); only this thread uses it */
	struct announcer announcer;
	struct hash_cache cache;
	char *tables;                 /* the folder of piece_store.h; NULL: none */
	struct folders_status counts; /* only the counters of files are used */
	size_t pending;               /* files that are waiting or being hashed */
	struct folders_status status; /* the copy that other threads read */
	struct root *roots;
	size_t root_count;
	uid_t user; /* the effective user of this process */
	bool once;
	bool started;     /* the first scan is hashed and announced */
	uint64_t tell_ms; /* when to report entries that are still left out; 0: no timer */

	/* Calls that may hang. */
	struct fs_thread *fs; /* NULL once interrupted */
	struct hang hangs[HANGS_MAX];
	size_t hang_count;
	uint64_t slow_until_ms; /* use the long timeout until then: a mount was slow */
	bool has_missed;        /* a hung mount has recovered, and no full scan has begun since */
	int interrupt_fd;
	bool interrupted; /* shutting down: no file is accessed any more */

	/* Scanning folders. */
	struct entry *unread;  /* the folders that wait for a scan, linked by next */
	struct entry *reading; /* the folder being scanned, which the helper thread has open */
	uint64_t last_place;   /* that folder's path hash (beneath.h) at its previous scan */
	bool reread;           /* that folder has to be scanned once more */
	uint8_t round;
	bool all;          /* a full scan is running; entries that it does not find are removed */
	uint64_t roots_ms; /* when to check the shared folders themselves; 0: never */
	uint64_t scan_ms;  /* when the next full scan starts; 0: not scheduled */
	uint64_t began_ms, took_ms;
	uint64_t rest_ms;            /* no full scan starts before this time */
	const struct entry *visited; /* the folder that scan_name() keeps open, or NULL */
	int visited_fd;

	/* Watching for changes. */
	int inotify_fd;
	int mounts_fd; /* /proc/self/mounts: poll() reports when it changes */
	struct hmap watches;
	struct hmap_node *watch_chains[WATCH_CHAINS];
	bool blind;          /* some folders cannot be watched */
	bool planned_blind;  /* the value of `blind` when the next scan was scheduled */
	bool told_blind;     /* the user was warned of unwatched folders */
	bool told_seldom;    /* the user was warned of slow scans */
	struct entry *moved; /* had IN_MOVED_FROM, and waits for its IN_MOVED_TO */
	uint32_t cookie;     /* the last inotify cookie, which pairs the events of a rename */
	uint64_t exchanged;  /* the watch of a folder that was just swapped with another; or 0 */
	struct link later;   /* files that may still be written */
	uint64_t later_ms;   /* when to check those files again; 0: no check is scheduled */
	struct link fresh;   /* the files in the state ENTRY_FRESH, the oldest first */
	uint64_t fresh_ms;   /* when to check the fresh files; 0: no check is scheduled */
	uint64_t muted_ms;   /* inotify events are not read until this time; 0: not muted */
	uint64_t burst_ms;   /* when burst was last reset */
	size_t burst;        /* the events since then */
	atomic_bool doubt;   /* folders_open() has found a changed file: scan again */

	/* Hashing. */
	struct hasher *hasher;
	uint64_t start_us; /* the time of folders_new(), by the clock that stamps files */
	/* The queues of work for the hasher, by mount (hash_job.mount), age and size. The queues of
	 * the age HASHER_FOR_TABLE hold hashes whose table of pieces is missing. The others hold
	 * entries. */
	struct link waiting[HASHER_MOUNTS][HASHER_AGES + 1][SIZE_CLASSES];
	dev_t mount_devices[HASHER_MOUNTS];
	unsigned mount_count; /* includes number 0, which has the local files */
	/* The number of items in the queues of HASHER_FOR_TABLE. */
	atomic_size_t missing_tables;
	struct hash_result results[RESULTS_MAX];
	size_t result_count;
	pthread_cond_t room; /* signalled when results has free slots again */
	struct hmap vouches; /* what folders_vouch() was told, by the stamps */
	struct hmap_node *vouch_chains[VOUCH_CHAINS];
	struct link vouch_order; /* the oldest first */
	size_t vouch_count;
	_Atomic(uint64_t) vouched_ms; /* the time of the last folders_vouch() */
	bool closing;
	bool more;        /* there are new files for the hasher */
	bool learned;     /* the cache file needs saving: a record is missing or out of date */
	bool saved_all;   /* the cache was saved after the first scan was hashed */
	uint64_t save_ms; /* when to save the cache next */

	int epoll_fd;
	int wake_fd; /* an eventfd with which other threads wake this one */
	void (*event)(void *arg, const struct folders_event *e);
	void *arg;
};

/* ---- folders_files.c: the state of each file ---- */

/* Returns the entry with this name, and creates it if it is missing or of another kind. kind is
 * ENTRY_FOLDER, ENTRY_OTHER, or ENTRY_IDLE for a regular file. Returns NULL when out of memory. */
struct entry *files_entry(
	struct folders *f, struct entry *folder, const char *name, enum entry_state kind);

/* Records a regular file that was found. If it is new or has changed, it will be hashed, unless a
 * download vouches for it. `complete` is false after IN_CREATE, because writes may follow. */
void files_found(struct folders *f, struct entry *folder, const char *name, const struct stat *st,
	bool complete);

/* Marks the file as being written. It is checked again when it is closed, or after a second,
 * because some changes are not followed by a close event. */
void files_written(struct folders *f, struct entry *e);

/* Handles IN_MODIFY: somebody has written to the file. */
void files_modified(struct folders *f, struct entry *e);

/* Handles IN_CLOSE_WRITE: a writer has closed the file. With moved, it handles IN_MOVED_TO: another
 * file has replaced this one. */
void files_closed(struct folders *f, struct entry *e, bool moved);

/* Records the hash that was computed for the file, and has it announced. */
void files_read(struct folders *f, struct entry *e, const struct hash_result *r);

/* Reports that the file with this stamp has turned out not to have this hash. The file is hashed
 * again, under each of its hard links. */
void files_refute(struct folders *f, const uint8_t sha256[static 32], const struct stamp *stamp);

/* Marks the file as unreadable. If the error may be transient, like an I/O or network error, a
 * later scan of its folder retries it, with exponential backoff. */
void files_refused(struct folders *f, struct entry *e, int error);

/* Queues the files that files_written() has delayed for hashing, once the delay is over. */
void files_try_again(struct folders *f, uint64_t now_ms);

/* Processes the files in the state ENTRY_FRESH whose short wait is over. If a download has vouched
 * for a file meanwhile, the file gets that hash. Otherwise it is queued for hashing. If the file is
 * in fact still being written, the later inotify event restarts the hashing. */
void files_take_fresh(struct folders *f, uint64_t now_ms);

/* Removes a file or folder that no longer exists, with everything below it. */
void files_lost(struct folders *f, struct entry *e);

/* Removes all entries below a shared folder that the last full scan has not found. */
void files_sweep(struct folders *f, struct entry *top);

/* Records a name that exists, but for which stat() has failed with this error. */
void files_found_closed(struct folders *f, struct entry *folder, const char *name, int error);

/* Records that the file's mount hangs, or responds again. */
void files_set_hung(struct folders *f, struct entry *e, bool hung);

bool files_may_read(const struct entry *e);

/* ---- folders_names.c: files with several names (hard links) ---- */

/* Returns the file's number of hard links. Returns 0 if a hash must not be copied between its
 * links, for example because the file system has no stable inode numbers. */
uint16_t names_count(const struct entry *folder, const struct stat *st);

/* Gives f->inodes a size that suits the tree. Returns false when out of memory. */
bool names_resize(struct folders *f);

/* These add a file to f->inodes when its hash becomes known, and remove it when the hash is
 * forgotten. */
void names_add(struct folders *f, struct entry *e);
void names_remove(struct folders *f, struct entry *e);

/* Returns another hard link of the file with this stamp: an entry other than e whose hash is known.
 * The ctime is not compared. Returns NULL if there is none. */
struct entry *names_other(const struct folders *f, const struct entry *e, const struct stamp *s);

/* Whether the file with r->stamp is already known under another hard link, and its new ctime is
 * explained by a link that was added or removed. If so, copies its hash to r, and updates the stamp
 * of the other links. */
bool names_explain(
	struct folders *f, struct entry *e, const struct stat *st, struct hash_result *r);

/* Call it before files_lost() when a name was deleted. It checks the file's other hard links, whose
 * ctime has changed without an inotify event. */
void names_deleted(struct folders *f, struct entry *e);

/* ---- folders_fetched.c ---- */

/* Whether a download has vouched for the local file with r->stamp; if so, copies its hash to r. st
 * may be NULL, which costs a system call. */
bool fetched_is_vouched(
	struct folders *f, const struct entry *e, const struct stat *st, struct hash_result *r);

/* Whether a download has just vouched for a file, so that more vouches are likely. */
bool fetched_expects_more(const struct folders *f);

/* Drops the vouch for the file with this stamp. Call it when somebody writes to the file, because
 * the writer may restore the mtime, and the vouch would then still match. */
void fetched_forget(struct folders *f, const struct stamp *stamp);

/* Drops the vouches that have expired by now_ms, and the oldest one if the table is full. The
 * caller holds the lock. */
void fetched_expire(struct folders *f, uint64_t now_ms);

/* ---- folders_events.c: events for the user ---- */

void events_send(struct folders *f, const struct folders_event *event);

/* Like events_send(), and sets the event's path to that of the entry. */
void events_about(struct folders *f, const struct entry *e, struct folders_event event);

/* Reports FOLDERS_TROUBLE at once. If text is NULL, the message is strerror(error). */
void events_trouble(struct folders *f, const struct entry *e, int error, const char *text);

/* Records why the entry is left out; FOLDERS_NO_REASON means that it no longer is. error is the
 * errno for FOLDERS_UNREADABLE. */
void events_left_out(struct folders *f, struct entry *e, enum folders_reason reason, int error);

/* Reports the entries that have been left out for some seconds. */
void events_run(struct folders *f, uint64_t now_ms);

/* ---- folders.c ---- */

/* Sends the requests that are due, and processes the directory's replies. Changes no entry. Returns
 * the same as folders_process(). */
int folders_announce(struct folders *f, uint64_t now_ms);

/* ---- folders_hang.c: mounts that hang ---- */

/* Makes a file system call in the thread of f->fs, and waits for it. The call accesses `folder`, or
 * the shared path r if folder is NULL. Returns false if it has timed out or was interrupted; f->fs
 * is then a new helper thread, or NULL. No entry is added or freed during the wait. */
bool hang_call(
	struct folders *f, fs_thread_call *call, const struct entry *folder, const struct root *r);

/* Whether the folder or root is on a hung mount, and so must not be accessed. */
bool hang_has_folder(const struct folders *f, const struct entry *folder);
bool hang_has_root(const struct folders *f, const struct root *r);

/* Resumes sharing on the hung mounts whose blocked call has returned. */
void hang_check(struct folders *f, uint64_t now_ms);

/* ---- folders_roots.c: the paths that the user has named ---- */

/* Opens the shared paths that have appeared, and drops those that have gone. No inotify event
 * reports either. */
void roots_check(struct folders *f);

/* Returns the name of the only file in the folder that is shared, or "" if the whole folder is
 * shared. */
const char *roots_only(const struct folders *f, const struct entry *folder);

/* Whether the user has also named this entry of the folder as a shared path of its own. */
bool roots_have(const struct folders *f, const struct entry *folder, const char *name);

/* Writes the entry's absolute path, which has no symbolic links. Returns false if it is too
 * long. */
bool roots_path(const struct folders *f, const struct entry *e, char path[static PATH_MAX]);

/* ---- folders_hash.c: between the files and the hasher ---- */

static_assert(AGE_OLD + 1 == HASHER_AGES, "the hasher has a list for each age");

void hash_init(struct folders *f);
void hash_fini(struct folders *f);

/* Returns hash_job.mount for the files of a folder. When all numbers are in use, further mounts
 * share the last one. The caller holds the lock. */
unsigned hash_mount(struct folders *f, enum beneath_kind kind, dev_t device);

/* Returns the age of a file that has just been found. */
enum age hash_age(const struct folders *f, const struct entry *e, const struct stat *st);

/* Queues the file for hashing. The caller holds the lock. */
void hash_soon(struct folders *f, struct entry *e);

/* Call it after files_read() if the hash came from the cache. Such a hash may have no table of
 * pieces, because dht index saves none. If the table is missing, the file is queued to be read when
 * no other file is waiting. */
void hash_for_table(struct folders *f, const struct hash_result *r);

/* Applies the results that the hasher's threads have delivered. */
void hash_results(struct folders *f);

/* Wakes the thread of folders_process(). Any thread may call this. */
void hash_wake(struct folders *f);

/* The hasher's callbacks. */
bool hash_next(void *folders, const struct hash_query *query, struct hash_job *job);
bool hash_is_hung(void *folders, const void *file, unsigned age);
void hash_done(void *folders, const struct hash_result *result);

/* ---- folders_scan.c: scanning folders ---- */

/* Queues a folder for a scan. */
void scan_add(struct folders *f, struct entry *folder);

/* Schedules a full scan of all folders as soon as one is allowed. */
void scan_all(struct folders *f);

/* Continues scanning for some tens of milliseconds. */
void scan_run(struct folders *f, uint64_t now_ms);

/* Calls stat() on one name in the folder, and updates its entry. `complete` is passed to
 * files_found(). */
void scan_name(struct folders *f, struct entry *folder, const char *name, bool complete);

/* Closes the folder that scan_name() has kept open for the next name. Call it before newer events
 * are read, and before waiting, as an open folder keeps its disk from being unmounted. */
void scan_leave(struct folders *f);

/* Whether this name is shared. If the user has named a single file, the other names in its folder
 * are not. Nor is the partial file of a download. */
bool scan_is_shared(const struct folders *f, const struct entry *folder, const char *name);

static inline bool scan_done(const struct folders *f)
{
	return !f->unread && !f->reading;
}

/* ---- folders_watch.c: inotify ---- */

#define WATCH_EVENTS                                                                               \
	(IN_ATTRIB | IN_CLOSE_WRITE | IN_CREATE | IN_DELETE | IN_MODIFY | IN_MOVED_FROM |          \
		IN_MOVED_TO | IN_EXCL_UNLINK | IN_ONLYDIR)

/* Registers the folder's inotify watch. watch is the watch descriptor, or a negative errno if
 * adding it has failed. */
void watch_add(struct folders *f, struct entry *folder, int watch);
void watch_remove(struct folders *f, struct entry *folder);

/* Reads the pending inotify events, and applies them. */
void watch_run(struct folders *f);

#endif
