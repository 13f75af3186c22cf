/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * folders: finds the files in shared folders, hashes them, and keeps their hashes announced while
 * files come, change and go.
 *
 *     folders ─┬─▶ tree.h       every file and folder below the shared ones
 *              ├─▶ fs_thread.h  a thread that reads folders, so that only it blocks on a hung mount
 *              ├─▶ hasher.h     threads that hash files, new and small ones first
 *              ├─▶ hash_cache.h keeps the hashes over a restart
 *              ├─▶ piece_store.h  beside it, the tables of pieces of large files
 *              ├─▶ contents.h   the distinct hashes, and the files that have each
 *              └─▶ announcer.h  announces them to the directory, through libdht
 *
 * A hash is announced only after a file with these contents was read here, or after a download has
 * "vouched" for the file: it has verified the hash, and said so (folders_vouch()). The hash is
 * withdrawn when the last such file has gone or changed.
 *
 * dht fetch vouches for a single file of 1 MiB or more, and for the files of a list that has 32 KiB
 * or more to download. It does so only if the disk is local, it runs as root or as the service's
 * user, and no other program had the file open for writing.
 *
 * A file whose hash is in the cache is announced at once. If its table of pieces is missing, the
 * file is read later, when no other file is waiting. The status does not count that work.
 *
 * Changes that inotify reports are seen at once. inotify does not report changes on network file
 * systems. If there is one, all folders are scanned every two seconds, or less often if scanning
 * would take over 2% of the time. inotify also misses writes through a hard link outside the
 * folders, so all folders are always scanned every ten minutes.
 *
 * A file whose ctime has changed is hashed again, unless a rename or a hard link within the folders
 * explains the change. Until then, folders_open() verifies such a file itself if it has up to 64
 * MiB, and does not return a larger one. So after a hard link outside the folders is made or
 * removed, the next request for a file above 64 MiB finds nothing.
 *
 * Every entry of a folder is either shared, or counted with the reason why it is left out. The
 * exception is the partial files of downloads. A hung mount delays the work on other mounts by some
 * seconds, but never delays the renewal of their announcements.
 *
 * One thread waits for folders_fd() and calls folders_process(). Other threads may call only the
 * functions that say so.
 */
#ifndef DHT_FOLDER_FOLDERS_H
#define DHT_FOLDER_FOLDERS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "client/dht.h"

#define FOLDERS_PATHS_MAX 256

struct folders;
struct piece_table;
struct privacy_memo;
struct stamp;

enum folders_event_kind {
	FOLDERS_HASHED,  /* a file's hash is known */
	FOLDERS_TROUBLE, /* something cannot be shared or watched; text says why */
	FOLDERS_NOTE,    /* a notice for the user, which is no error; text has it */
};

/* Why something is left out. */
enum folders_reason : uint8_t {
	FOLDERS_NO_REASON,
	FOLDERS_UNREADABLE, /* a file that cannot be read, or such a folder with all in it */
	FOLDERS_WRITTEN,    /* somebody has it open for writing */
	FOLDERS_LINK,       /* a symbolic link that may lead out of the shared folder */
	FOLDERS_SPECIAL,    /* a device, a socket or a FIFO */
	FOLDERS_HUNG,       /* its mount does not respond */
	FOLDERS_INNER_LINK, /* a link within the shared folder: its target is shared anyway */
	FOLDERS_REASONS,
};

/* What the event callback receives. The pointers are valid only during the call. */
struct folders_event {
	enum folders_event_kind kind;
	const char *path; /* begins with the folder as the caller has named it; or NULL */
	const char *text; /* the message of FOLDERS_TROUBLE or FOLDERS_NOTE; otherwise NULL */
	int error;        /* for FOLDERS_TROUBLE, the errno that text explains, or 0 */
	enum folders_reason reason; /* set if the event is about something that is left out */
};

struct folders_conf {
	const char *const *paths; /* files and folders; copied */
	size_t path_count;
	const char *cache_file; /* hash_cache.h; NULL: no cache */
	struct dht *dht; /* borrowed; folders_process() drives it. NULL: nothing is announced */
	const struct dht_put_options *places; /* the provider addresses to announce; copied */
	size_t place_count;
	void (*event)(void *arg, const struct folders_event *e);
	void *arg;
	unsigned threads; /* for hashing; 0: up to four, at low priority */
	/* Scan only once, and do not watch for changes. Files that are being written are then
	 * hashed as they are. */
	bool once;
};

struct folders_status {
	size_t files, hashed;
	uint64_t bytes, hashed_bytes; /* the size of all files, and how much of it is hashed */
	size_t unreadable;            /* files that could not be hashed */
	size_t left_out[FOLDERS_REASONS];
	/* The number of hung mounts. left_out counts only those of their files that were known
	 * before the hang. */
	size_t hung_mounts;
	size_t hashes, announced; /* distinct hashes, and how many of them are announced */
	uint32_t ttl_s;           /* the shortest TTL that a server has granted; 0: none yet */
	int error;                /* enum dht_error of the last failed request; 0: none */
	bool asking;              /* requests to the directory are queued or in flight */
	bool settled;             /* no work is in progress; what has failed is retried later */
	bool complete; /* every file is hashed and announced, except those being written */
};

/* Starts to share the paths. A path that is missing or unreadable does not make this fail: it is
 * reported as FOLDERS_TROUBLE and retried later. Returns 0, DHT_ERR_MEMORY, or DHT_ERR_SYSTEM with
 * errno. */
int folders_new(struct folders **out, const struct folders_conf *conf);

/* Replaces the shared paths by up to FOLDERS_PATHS_MAX others, each shorter than PATH_MAX. Paths
 * that were already shared are not read again. The files of removed paths are withdrawn, but
 * descriptors from folders_open() stay valid. Call it between calls of folders_process(). */
void folders_set_paths(struct folders *f, const char *const *paths, size_t count);

/* A change of the provider addresses, or of their TTL. No ip in it is NULL. */
struct folders_move {
	const struct dht_put_options *places; /* announce for these from now on */
	size_t place_count;                   /* 0: announce nothing */
	const struct dht_put_options *gone;   /* earlier ones, to be withdrawn */
	size_t gone_count;
};

/* Changes the provider addresses, and announces all files again. dht is the handle from
 * folders_conf, or a new handle if that was NULL. Returns 0, DHT_ERR_MEMORY, or DHT_ERR_SYSTEM with
 * errno; after an error the old addresses stay. */
int folders_move(struct folders *f, struct dht *dht, const struct folders_move *move);

/* Returns a descriptor that is readable when folders_process() has work to do. */
int folders_fd(const struct folders *f);

/* Returns the timeout for waiting on folders_fd(), after which folders_process() has to be called
 * anyway; -1: no timeout. */
int folders_timeout_ms(const struct folders *f);

/* Sets a descriptor, such as a signalfd, that interrupts folders_process() while it waits for a
 * hung file system. After an interruption no file is accessed again, because the caller is about to
 * exit. */
void folders_interrupt_by(struct folders *f, int fd);

/* Does the work that is due. That takes some tens of milliseconds, unless the file system is slow.
 * Returns 0, or DHT_ERR_SYSTEM with errno; it may be called again after an error. */
int folders_process(struct folders *f);

/* Copies the status as of the last folders_process(). Any thread may call this. */
void folders_status(struct folders *f, struct folders_status *out);

/* Calls each() for every file that was hashed, sorted by path. status is the directory's last reply
 * for the hash (enum dht_status), or DHT_NO_ANSWER if there is none. Only the thread of
 * folders_process() may call this. Returns 0 or DHT_ERR_MEMORY. */
int folders_list(struct folders *f,
	void (*each)(void *arg, const char *path, const uint8_t sha256[32], uint8_t status),
	void *arg);

/* Which copies of a file qualify. */
enum {
	FOLDERS_ANY = 0,
	FOLDERS_PUBLIC = 1, /* only the public ones (privacy.h) */
	/* None on a mount inside a shared folder, unless that is known to be a local disk. A
	 * volume's server may have fallen silent since the last scan. */
	FOLDERS_PROMPTLY = 2,
};

/* Opens a shared file with this hash for reading. Only files that were hashed here and have not
 * changed since qualify. Returns a descriptor, or -1 with ENOENT, or with EACCES if it has passed
 * over a private copy. size may be NULL. Any thread may call this. */
int folders_open(struct folders *f, const uint8_t sha256[static 32], uint64_t *size, unsigned how);

/* The same, for one of the many files of a request. */
int folders_open_next(struct folders *f, const uint8_t sha256[static 32], uint64_t *size,
	unsigned how, struct privacy_memo *m);

/* Whether a file with this hash is shared. It does no disk I/O. Any thread may call this. */
bool folders_has(struct folders *f, const uint8_t sha256[static 32]);

struct folders_top {
	dev_t device;
	ino_t inode;
};

/* Writes the device and inode of each shared path to out, for at most `most` paths, and returns
 * their number. A single file, or a folder that is missing, gets zeros. Any thread may call
 * this. */
size_t folders_tops(struct folders *f, struct folders_top *out, size_t most);

/* Writes the status of the shared folder with the index top; zeros for a single file, or a folder
 * that is missing. Returns false if there is no such index. Any thread may call this. */
bool folders_stat_top(struct folders *f, size_t top, struct stat *st);

/* Opens a regular file below the shared folder with the index top, whether or not the file was
 * hashed. Follows no link. Returns a descriptor, or -1 with errno. Any thread may call this. */
int folders_open_below(struct folders *f, size_t top, const char *path);

/* Whether the open file is now below a shared folder, under any name, and could be opened there.
 * `how` is FOLDERS_ANY or FOLDERS_PUBLIC. Any thread may call this. */
bool folders_hold(struct folders *f, int fd, unsigned how);

/* Records that a download has verified the file with this stamp: it has this hash and this table of
 * pieces. table may be NULL. When the file appears under its final name, it is announced without
 * being read. Any thread may call this. */
void folders_vouch(struct folders *f, const struct stamp *stamp, const uint8_t sha256[static 32],
	const struct piece_table *table);

/* These call piece_store_has() and piece_store_load() for the hash. Any thread may call them. */
bool folders_has_table(const struct folders *f, const uint8_t sha256[static 32]);
uint8_t *folders_table(const struct folders *f, const uint8_t sha256[static 32], size_t *len);

/* Withdraws all that is announced, and waits for the answers, for wait_ms at most. Nothing is
 * announced after this. */
void folders_withdraw(struct folders *f, uint32_t wait_ms);

/* f may be NULL. Hashes that were not withdrawn stay in the directory until they expire. */
void folders_free(struct folders *f);

#endif
