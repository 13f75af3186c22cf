/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hasher: a pool of threads that compute the SHA-256 of files.
 *
 * The owner supplies the files through a callback, and gives each an age. Newer files go first, and
 * among files of one age the smaller ones. A thread chooses again after each read, and pauses a big
 * file for a newer file, or for a file of the same age and less than half its size. Every eighth
 * turn starts at one of the older ages, so that new files cannot starve the old ones.
 *
 * The threads share the files evenly. A thread hashes its files side by side, a block of each in a
 * lane (sha256_lanes.h), and chooses a file for each lane that ends. A pipe or a remote file has
 * its thread to itself, because a read from it may block.
 *
 * The disk behind a FUSE or network mount would seek between files that are read at once. So only
 * one thread at a time reads from such a mount. With as_is that holds only for FUSE.
 */
#ifndef DHT_FOLDER_HASHER_H
#define DHT_FOLDER_HASHER_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "folder/beneath.h"

#define HASHER_AGES 5
/* The age of a file whose hash is known, and which is read only for its table of pieces. It always
 * comes last, and hasher_bytes() does not count it. A rename or a new link does not stop it. If
 * there is no room for the table, the file is not read, and the result is ENOSPC. */
#define HASHER_FOR_TABLE HASHER_AGES

#define HASHER_MOUNTS 16 /* hash_job.mount is below this */

struct hash_result {
	void *file; /* copied from the job, like age */
	unsigned age;
	int error; /* 0, or errno; EAGAIN: the file is being written */
	uint64_t size;
	uint64_t bytes_read; /* differs from size for a pipe, and after an error */
	struct stamp stamp;
	uint8_t sha256[32];
	bool unsure; /* a writer may change the file without a new timestamp (mmap) */
};

struct hash_job {
	void *file;   /* the owner's handle, returned in the result */
	unsigned age; /* up to HASHER_FOR_TABLE; the newest files have 0 */
	int folder;   /* a descriptor of the folder that path is relative to */
	char path[PATH_MAX];
	uint64_t place; /* stands in for the inode number, or 0; see beneath_place() */
	uint32_t disk;  /* files share the lanes only if this is equal, because a disk may stall */
	/* The owner's number for the file's FUSE or network mount, from 1 on. It is 0 for a local
	 * file, and with as_is. */
	unsigned mount;
	/* Somebody has written to the file and not closed it. If the kernel cannot say whether
	 * there is a writer, the file is hashed only once it is closed, or unchanged for a
	 * minute. */
	bool open;
	/* The file changed during the last attempt to hash it. It is hashed only once it has been
	 * unchanged for as long as reading it takes. Otherwise a big file might be read over and
	 * over. */
	bool restless;
	bool remote; /* on a network file system, where inotify misses changes */
	bool hung;   /* its mount does not respond: the result is ETIMEDOUT */
};

/* The files that a thread would start now. */
struct hash_query {
	unsigned first_age; /* it prefers this age, then the older ones, then those from 0 on */
	uint64_t below[HASHER_AGES + 1]; /* a file must have fewer bytes; UINT64_MAX: no limit */
	bool is_taken[HASHER_MOUNTS];    /* another thread reads that mount, so its files wait */
};

/* The age that the query prefers in this place, from 0 to HASHER_AGES. */
static inline unsigned hash_query_age(const struct hash_query *query, unsigned rank)
{
	return rank < HASHER_AGES ? (query->first_age + rank) % HASHER_AGES : HASHER_FOR_TABLE;
}

struct hasher_conf {
	/* Fills in job with the next file that matches the query. Returns false if there is none at
	 * the moment. It runs under the hasher's lock, so the owner must not call the hasher while
	 * it holds a lock that next() takes. */
	bool (*next)(void *arg, const struct hash_query *query, struct hash_job *job);
	/* Whether a paused file's mount does not respond, so that it has to stay paused. It runs
	 * under the same lock. May be NULL. */
	bool (*is_hung)(void *arg, const void *file, unsigned age);
	void (*done)(void *arg, const struct hash_result *result);
	/* Opens job->file and fills in st. Returns a descriptor, or -1 with errno. If this is NULL,
	 * the regular file job->path is opened beneath job->folder. */
	int (*open_file)(const struct hash_job *job, struct stat *st);
	void *arg;          /* any of the threads may call the callbacks */
	unsigned threads;   /* 0: up to four of hasher_cpus(), at low priority */
	const char *tables; /* where to keep the tables of large files (piece_store.h); or NULL */
	/* Files that are being written are hashed too. The owner waits for all files together, so a
	 * large file may share the lanes with a small one. */
	bool as_is;
};

struct hasher;

/* Starts the threads. Returns NULL with errno if not even one can be started. */
struct hasher *hasher_new(const struct hasher_conf *conf);

/* Hashes files in the caller's thread until next() has no more. */
void hasher_run_here(const struct hasher_conf *conf);

/* The number of CPUs that this process may use, by its affinity and by cpu.max. More threads than
 * that do not hash faster. */
unsigned hasher_cpus(void);

/* Wakes the threads. Call it when next() has new files. */
void hasher_wake(struct hasher *h);

/* Call it when a job's file may have changed or gone. If the file is paused, a thread checks it
 * soon, so that the result does not wait for other files. */
void hasher_recheck(struct hasher *h, const void *file);

/* Returns the bytes read so far from the files that are being hashed. */
uint64_t hasher_bytes(const struct hasher *h);

/* Call it when a mount begins or ceases to hang. Threads may be blocked there, so one spare thread
 * works for each hung mount. */
void hasher_set_hung_mounts(struct hasher *h, unsigned count);

/* Stops the threads, also in the middle of a file, and frees h. Returns false if a thread is stuck
 * in a system call and was abandoned. That thread may still call back, so the owner must not free
 * what the callbacks use. */
bool hasher_free(struct hasher *h);

/* Like hasher_free(), but waits for the threads however long they take. */
void hasher_join(struct hasher *h);

/* Whether the open file has this size and hash. Reads it in the caller's thread. */
bool hasher_confirms(int fd, off_t size, const uint8_t sha256[static 32]);

#endif
