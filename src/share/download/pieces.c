/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/pieces.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "folder/hasher.h"
#include "folder/sha256_lanes.h"
#include "sys/thread.h"

#define CHUNK      ((size_t)128 << 10)   /* read at a time, for all lanes; it stays in the cache */
#define SERIAL_MIN ((uint64_t)256 << 10) /* without a table, fewer new bytes wake no thread */
#define SERIAL_MAX ((uint64_t)1 << 20)
/* Writing to the disk starts after so many bytes, so that the last sync has little left to do. */
#define WRITEBACK ((uint64_t)8 << 20)

enum piece_state { PIECE_OPEN, PIECE_GOOD, PIECE_BAD };

/* file->lock guards it. Without a table, `table` belongs to the thread that is hashing. */
struct pieces {
	struct partial *file;
	uint8_t sha256[32];
	pthread_cond_t work;
	unsigned thread_count, threads_max, idle, busy;
	pthread_t threads[PIECES_THREADS];
	size_t lanes;     /* pieces that a thread verifies at once */
	bool is_draining; /* the writer is waiting: take even the smallest job */
	bool is_paused, is_stopping;
	int error;          /* the errno of a read that has failed */
	uint64_t writeback; /* has been started for everything before this offset */
	size_t next;        /* the first piece that no thread has taken */
	size_t good;        /* the first piece that is not good */
	size_t bad_count;
	uint8_t states[PIECES_MAX];
	struct piece_table table;
};

/* With a table: `count` pieces, which are equally long. Otherwise the next bytes. */
struct job {
	size_t piece, count;
	uint64_t at, len;
	bool fits[SHA256_LANES_MAX];
};

/* ---- Jobs ---- */

/* Finds the next job, but does not take it. */
static bool find_job(const struct pieces *p, struct job *job)
{
	const struct partial *file = p->file;
	const struct piece_table *t = &p->table;

	if (p->is_paused || p->error)
		return false;
	if (!file->has_table) {
		uint64_t left = file->size - file->checked;
		*job = (struct job){.at = file->checked, .len = MIN(left, SERIAL_MAX)};
		return p->busy == 0 && left >= (p->is_draining ? 1 : SERIAL_MIN);
	}
	size_t full = (size_t)(file->size / t->piece);
	bool is_whole = file->size == t->size;
	if (p->next >= full + is_whole)
		return false;
	*job = (struct job){.piece = p->next,
		.count = p->next < full ? MIN(full - p->next, p->lanes) : 1,
		.at = p->next * t->piece,
		.len = piece_table_length(t, p->next)};
	/* A piece waits until all lanes have one, unless somebody waits for the piece. */
	return job->count == p->lanes || is_whole || p->is_draining || file->ring_size > 0;
}

static int hash_in_order(struct pieces *p, const struct job *job, uint8_t *buffer)
{
	for (uint64_t done = 0; done < job->len;) {
		size_t n = (size_t)MIN(job->len - done, CHUNK);
		const uint8_t *data = partial_view(p->file, job->at + done, &n, buffer);
		if (!data)
			return errno;
		piece_table_add(&p->table, data, n);
		done += n;
	}
	return 0;
}

/* A piece never straddles the end of a ring, so each view is whole. */
static int verify_pieces(const struct pieces *p, struct job *job, uint8_t *buffer)
{
	struct sha256_ctx states[SHA256_LANES_MAX] = {};
	const uint8_t *data[SHA256_LANES_MAX] = {};
	size_t each = job->count > 1 ? CHUNK / p->lanes : CHUNK;

	for (size_t i = 0; i < job->count; i++)
		piece_table_start(&p->table, job->piece + i, &states[i]);
	for (uint64_t done = 0; done < job->len; done += each) {
		size_t n = (size_t)MIN(job->len - done, each);
		for (size_t i = 0; i < job->count; i++) {
			data[i] = partial_view(
				p->file, job->at + i * job->len + done, &n, buffer + i * each);
			if (!data[i])
				return errno;
		}
		sha256_lanes_update(job->count, states, data, n);
	}
	for (size_t i = 0; i < job->count; i++)
		job->fits[i] = piece_table_fits(&p->table, job->piece + i, &states[i], p->sha256);
	return 0;
}

/* Moves `good` and the file's `checked` over the good pieces. */
static void advance(struct pieces *p)
{
	while (p->good < p->next && p->states[p->good] == PIECE_GOOD)
		p->good++;
	p->file->checked = MIN(p->good * p->table.piece, p->table.size);
}

static void record(struct pieces *p, const struct job *job)
{
	for (size_t i = 0; i < job->count; i++) {
		p->states[job->piece + i] = job->fits[i] ? PIECE_GOOD : PIECE_BAD;
		p->bad_count += !job->fits[i];
	}
	if (job->count > 0)
		advance(p);
	else
		p->file->checked += job->len;
}

static void start_writeback(struct pieces *p)
{
	uint64_t from = p->writeback, end = p->file->checked;

	if (p->file->ring_size > 0 || end < from + WRITEBACK)
		return;
	p->writeback = end;
	pthread_mutex_unlock(&p->file->lock);
	(void)sync_file_range(p->file->fd, (off_t)from, (off_t)(end - from), SYNC_FILE_RANGE_WRITE);
	pthread_mutex_lock(&p->file->lock);
}

/* ---- Threads. All of this runs with the lock, which a job releases. ---- */

static void *run_worker(void *arg);

/* Gets another thread to work, if there is a job. */
static void recruit(struct pieces *p)
{
	struct job job;

	if (!find_job(p, &job))
		return;
	if (p->threads_max == 0)
		p->threads_max = MIN(hasher_cpus(), PIECES_THREADS);
	if (p->idle > 0)
		pthread_cond_signal(&p->work);
	/* A writer that waits is one of the threads. */
	else if (p->thread_count + p->is_draining < (p->file->has_table ? p->threads_max : 1) &&
		 thread_start(&p->threads[p->thread_count], run_worker, p) == 0)
		p->thread_count++;
}

/* Does the next job. Returns false if there is none. */
static bool work(struct pieces *p)
{
	alignas(64) uint8_t buffer[CHUNK];
	struct job job;

	if (!find_job(p, &job))
		return false;
	p->next += job.count;
	p->busy++;
	recruit(p);
	pthread_mutex_unlock(&p->file->lock);
	int error = job.count > 0 ? verify_pieces(p, &job, buffer) : hash_in_order(p, &job, buffer);
	pthread_mutex_lock(&p->file->lock);
	p->busy--;
	if (error)
		p->error = error;
	else
		record(p, &job);
	pthread_cond_broadcast(&p->file->changed);
	start_writeback(p);
	return true;
}

static void *run_worker(void *arg)
{
	struct pieces *p = arg;

	thread_name("verify");
	pthread_mutex_lock(&p->file->lock);
	while (!p->is_stopping) {
		if (work(p))
			continue;
		p->idle++;
		pthread_cond_wait(&p->work, &p->file->lock);
		p->idle--;
	}
	pthread_mutex_unlock(&p->file->lock);
	return NULL;
}

/* Waits until no thread is in a job, and keeps it so until resume(). Returns with the lock. */
static void pause_all(struct pieces *p)
{
	pthread_mutex_lock(&p->file->lock);
	p->is_paused = true;
	while (p->busy > 0)
		pthread_cond_wait(&p->file->changed, &p->file->lock);
}

static void resume(struct pieces *p)
{
	p->is_paused = false;
	recruit(p);
	pthread_cond_broadcast(&p->file->changed);
	pthread_mutex_unlock(&p->file->lock);
}

/* ---- The writer's side ---- */

struct pieces *pieces_new(struct partial *file, const uint8_t sha256[static 32])
{
	struct pieces *p = malloc(sizeof(*p));

	if (!p)
		return NULL;
	memset(p, 0, offsetof(struct pieces, table));
	p->file = file;
	memcpy(p->sha256, sha256, sizeof(p->sha256));
	pthread_cond_init(&p->work, NULL);
	piece_table_init(&p->table);
	return p;
}

void pieces_free(struct pieces *p)
{
	if (!p)
		return;
	pthread_mutex_lock(&p->file->lock);
	p->is_paused = p->is_stopping = true;
	pthread_cond_broadcast(&p->work);
	pthread_mutex_unlock(&p->file->lock);
	for (unsigned i = 0; i < p->thread_count; i++)
		pthread_join(p->threads[i], NULL);
	pthread_cond_destroy(&p->work);
	free(p);
}

void pieces_wake(struct pieces *p)
{
	pthread_mutex_lock(&p->file->lock);
	recruit(p);
	pthread_mutex_unlock(&p->file->lock);
}

int pieces_drain(struct pieces *p)
{
	pthread_mutex_lock(&p->file->lock);
	p->is_draining = true;
	for (;;) {
		if (work(p))
			continue;
		if (p->busy == 0)
			break;
		pthread_cond_wait(&p->file->changed, &p->file->lock);
	}
	p->is_draining = false;
	int error = p->error;
	pthread_mutex_unlock(&p->file->lock);
	errno = error;
	return error ? -1 : 0;
}

void pieces_await_room(struct pieces *p)
{
	struct partial *file = p->file;

	pthread_mutex_lock(&file->lock);
	while (partial_room(file) == 0 && p->bad_count == 0 && !file->is_closed)
		if (!work(p))
			pthread_cond_wait(&file->changed, &file->lock);
	pthread_mutex_unlock(&file->lock);
}

bool pieces_are_right(struct pieces *p, uint8_t digest[static 32])
{
	bool is_right;

	memset(digest, 0, 32);
	pthread_mutex_lock(&p->file->lock);
	if (p->file->has_table) {
		is_right = p->good == piece_table_count(&p->table);
	} else {
		sha256_result(&p->table.hash, digest);
		is_right = memcmp(digest, p->sha256, 32) == 0;
	}
	is_right = is_right && !p->error;
	pthread_mutex_unlock(&p->file->lock);
	return is_right;
}

const struct piece_table *pieces_table(const struct pieces *p)
{
	return &p->table;
}

/* Forgets what is known about this piece and all later ones. */
static void reopen(struct pieces *p, size_t piece)
{
	for (; p->next > piece; p->next--) {
		p->bad_count -= p->states[p->next - 1] == PIECE_BAD;
		p->states[p->next - 1] = PIECE_OPEN;
	}
	p->good = MIN(p->good, piece);
	advance(p);
}

void pieces_use_table(struct pieces *p, const struct piece_table *table)
{
	pause_all(p);
	if (table != &p->table)
		p->table = *table;
	p->lanes = sha256_lanes_count();
	p->file->has_table = true;
	reopen(p, 0);
	resume(p);
}

void pieces_drop_table(struct pieces *p)
{
	pause_all(p);
	piece_table_rewind(&p->table, p->file->checked);
	reopen(p, 0);
	p->file->checked = p->table.size;
	p->file->has_table = false;
	resume(p);
}

size_t pieces_bad(struct pieces *p, size_t *first)
{
	pthread_mutex_lock(&p->file->lock);
	size_t count = p->bad_count;
	*first = count > 0 ? p->good : PIECES_NONE;
	while (count > 0 && p->states[*first] != PIECE_BAD)
		++*first;
	pthread_mutex_unlock(&p->file->lock);
	return count;
}

void pieces_repaired(struct pieces *p, size_t piece)
{
	pthread_mutex_lock(&p->file->lock);
	p->states[piece] = PIECE_GOOD;
	p->bad_count--;
	advance(p);
	pthread_cond_broadcast(&p->file->changed);
	pthread_mutex_unlock(&p->file->lock);
}

int pieces_cut(struct pieces *p, uint64_t at)
{
	struct partial *file = p->file;

	pause_all(p);
	uint64_t start = at - at % p->table.piece;
	bool was_hashed = at < file->checked;
	/* Hashing goes on at the start of the piece, which a ring may have lost. */
	if (was_hashed && start < file->lost)
		at = start;
	pthread_mutex_unlock(&file->lock);
	int result = partial_cut(file, at), error = errno;
	pthread_mutex_lock(&file->lock);
	if (result == 0 && file->has_table) {
		reopen(p, (size_t)(at / p->table.piece));
	} else if (result == 0 && was_hashed) {
		piece_table_rewind(&p->table, at);
		file->checked = p->table.size;
	}
	p->writeback = MIN(p->writeback, at);
	resume(p);
	errno = error;
	return result;
}
