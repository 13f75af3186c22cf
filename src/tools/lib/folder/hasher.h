/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hasher: a pool of threads that compute the SHA-256 of files.
 *
 * The owner supplies the files through a callback, and gives each an age, which is a priority
 * class. Newer files go first, and among files of one age the smaller ones. A thread chooses again
 * after each read. It pauses a big file in favour of a newer file, or of a file with the same age
 * and less than half its size. Reads are grouped into turns, and in every eighth turn one of the
 * older ages goes first, so that new files cannot starve old ones.
 *
 * The files are spread evenly over the threads. A thread hashes several files at once, one block of
 * each in a lane (sha256_lanes.h). Whenever a lane becomes free, it chooses a file for that lane. A
 * pipe or a remote file gets a thread to itself, because a read from it may block.
 *
 * Only one thread at a time reads from a FUSE or network mount, because concurrent reads would make
 * the disk behind it seek. With hasher_conf.as_is, this limit applies only to FUSE.
 */
#ifndef DHT_FOLDER_HASHER_H
#define DHT_FOLDER_HASHER_H

#include <limits.h>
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
	/* A hash of the path, if the file system has no stable inode numbers; otherwise 0. */
	uint64_t place;
	/* Identifies the disk. A thread hashes files together only if they are on the same disk, so
	 * that a stalled disk does not hold up the files of others. */
	uint32_t disk;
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

/* Describes which files a thread is willing to start now. */
struct hash_query {
	unsigned first_age; /* the order of preference: this age, the older ones, then from 0 on */
	/* For each age, a file must have fewer bytes than this. UINT64_MAX means no limit. */
	uint64_t below[HASHER_AGES + 1];
	bool is_taken[HASHER_MOUNTS]; /* another thread reads that mount, so its files wait */
};

/* Returns the age at position `rank` in the query's order of preference. rank is from 0 to
 * HASHER_AGES. */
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
	/* Hash each file as it is, even if it is being written. This is for an owner that waits
	 * until all files are done. No file is urgent then, so a thread may hash a large file
	 * together with a small one. */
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

/* Call it when a mount begins or ceases to hang. A thread may be blocked on each hung mount, so the
 * hasher runs one extra thread for each. */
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
