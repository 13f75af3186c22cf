/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hasher: threads that compute the SHA-256 of files.
 *
 * The owner decides which file is next. While a thread reads a big file it asks for smaller ones
 * after each piece, and hashes those first, so that nobody waits for the big one.
 */
#ifndef DHT_FOLDER_HASHER_H
#define DHT_FOLDER_HASHER_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "folder/beneath.h"

struct hash_result {
	void *file; /* the owner's, from the job */
	int error;  /* 0, or errno; EAGAIN: the file is being written */
	uint64_t size;
	uint64_t bytes_read; /* differs from size for a pipe, and after an error */
	struct stamp stamp;
	uint8_t sha256[32];
	bool unsure; /* somebody may have it open, and change it without a new time (mmap) */
};

struct hash_job {
	void *file; /* the owner's */
	int folder; /* the file is beneath it */
	char path[PATH_MAX];
	uint64_t place; /* as in beneath.h */
	/* Somebody has written to the file, and not closed it. Where it cannot be known that nobody
	 * else does so, it is left alone until it is closed, or quiet for a minute. */
	bool open;
	/* The file was written while it was read. It is left alone until it has been quiet for as
	 * long as reading it takes; otherwise we might read a big file all the time. */
	bool restless;
	bool remote; /* inotify does not tell of all changes there */
	bool hung;   /* its mount does not answer: the result is ETIMEDOUT */
};

struct hasher_conf {
	/* Gives the next file that is smaller than below; false: there is none now. */
	bool (*next)(void *arg, uint64_t below, struct hash_job *job);
	void (*done)(void *arg, const struct hash_result *result);
	/* Opens job->file and fills in st. Returns a descriptor, or -1 with errno. If this is NULL,
	 * the regular file job->path is opened beneath job->folder. */
	int (*open_file)(const struct hash_job *job, struct stat *st);
	void *arg;        /* any of the threads may call the callbacks */
	unsigned threads; /* 0: a single one, at low priority */
	bool as_is;       /* files that are being written are hashed too */
};

struct hasher;

/* Starts the threads. Returns NULL with errno if not even one can be started. */
struct hasher *hasher_new(const struct hasher_conf *conf);

/* Hashes files in the caller's thread until next() has no more. */
void hasher_run_here(const struct hasher_conf *conf);

/* The number of CPUs that this process may use. More threads than that do not hash faster. */
unsigned hasher_cpus(void);

/* There is something for next() to give. */
void hasher_wake(struct hasher *h);

/* How much was read of the files that are being hashed. */
uint64_t hasher_bytes(const struct hasher *h);

/* So many threads may be stuck on mounts that hang: starts more, if there are not enough. */
void hasher_add_thread(struct hasher *h, unsigned stuck);

/* Ends the threads, without waiting for big files. False: one is stuck in a call, and was left
 * behind. It may still call back, so the owner has to keep all that the callbacks use. */
bool hasher_free(struct hasher *h);

/* Like hasher_free(), but waits for the threads however long they take. */
void hasher_join(struct hasher *h);

/* Whether the open file has this hash. Reads all of it, in the caller's thread. */
bool hasher_confirms(int fd, const uint8_t sha256[static 32]);

#endif
