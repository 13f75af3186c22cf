/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * partial: a file that grows while others read it. It is the queue between the thread that
 * receives, the threads that verify (pieces.h), and the client of a relay.
 *
 * For `dht fetch` it is a file on the disk. For a relay it is a ring in memory, which keeps what is
 * not checked yet, and what the client has yet to take:
 *
 *     0        first       taken     checked    size     end       total
 *     |--------|-----------|=========|::::::::::|--------|----------|
 *       only     sent        may be    waits      to come  only hashed
 *       hashed               sent
 *
 * Without a table of pieces, nothing can be verified before the whole file has arrived, so the
 * client may take everything that has arrived. Either way, the last PARTIAL_HELD bytes of its range
 * are held back until the whole file is verified.
 *
 * One thread writes. The functions take the lock themselves.
 */
#ifndef DHT_SHARE_DOWNLOAD_PARTIAL_H
#define DHT_SHARE_DOWNLOAD_PARTIAL_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define PARTIAL_RING     ((size_t)4 << 20) /* or four pieces, if that is more */
#define PARTIAL_RING_MAX ((size_t)32 << 20)
#define PARTIAL_HELD     ((size_t)32 << 10)

struct partial {
	/* Only the writer changes these. */
	int fd;           /* borrowed; -1 for a ring */
	size_t ring_size; /* 0: there is no ring */
	uint8_t *ring;    /* followed by PARTIAL_HELD bytes, for the end of the client's range */

	pthread_mutex_t lock; /* guards what follows, and struct pieces */
	pthread_cond_t changed;
	uint64_t size;
	uint64_t checked; /* everything before this offset is hashed, or matches the table */
	uint64_t lost;    /* the ring has nothing before this offset */
	bool has_table;   /* the client takes only what is checked */

	uint64_t first, end; /* the range that the client wants */
	uint64_t taken;      /* it has read everything before this offset */
	bool is_right;       /* the file is verified: nothing is held back */
	bool is_ended;       /* no more bytes will come */
	bool is_closed;      /* the client has gone */
};

/* Continues the file `fd`, which has `size` bytes. With fd -1 it is a ring. */
void partial_init(struct partial *p, int fd, uint64_t size);
void partial_fini(struct partial *p);

/* ---- The writer ---- */

/* Enlarges the ring, if necessary, for pieces of this size. Returns false if the ring would be too
 * large, or has already been written to. */
bool partial_fit(struct partial *p, uint64_t piece);

/* Returns how many of the bytes were appended, which is fewer than len if the ring is full; or -1
 * with errno. EPIPE: the client has gone. */
ssize_t partial_append(struct partial *p, const void *data, size_t len);

/* How many bytes may be appended now. The caller holds the lock. */
uint64_t partial_room(const struct partial *p);

/* Whether the file has these bytes at offset `at`. False if it cannot be read there. */
bool partial_has(const struct partial *p, uint64_t at, const void *data, size_t len);

/* Replaces bytes that are not checked. Returns 1 if they were different, 0 if not, or -1 with
 * errno. */
int partial_rewrite(struct partial *p, uint64_t at, const void *data, size_t len);

/* Discards everything from offset `at` on. Returns 0, or -1 with errno; ESPIPE: the client has
 * taken some of that. */
int partial_cut(struct partial *p, uint64_t at);

/* ---- The threads that verify ---- */

/* Returns a pointer to *len unchecked bytes from offset `at` on. It points into the ring, or to
 * `buffer`, into which a file on the disk is read. *len is reduced only where the ring wraps
 * around. Returns NULL with errno if the file cannot be read. */
const uint8_t *partial_view(const struct partial *p, uint64_t at, size_t *len, uint8_t *buffer);

/* ---- The client of a ring ---- */

/* Sets the client's range, before it takes anything. Returns false if the ring has already
 * overwritten a part of that range. */
bool partial_want(struct partial *p, uint64_t first, uint64_t end);

/* Whether the client could take a byte. */
bool partial_is_ready(struct partial *p);

/* Copies up to max bytes from offset `at`, which is `taken` or later, and frees everything up to
 * their end. Waits up to wait_ms for them. Returns how many; -1: none will come. */
ssize_t partial_take(struct partial *p, uint64_t at, void *buffer, size_t max, unsigned wait_ms);

#endif
