/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/hasher.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "folder/piece_store.h"
#include "sys/clock.h"

#define THREADS_MAX 32
#define READ_LEN    (128 * 1024)
#define SPEED       (256 << 20) /* the assumed reading speed, in bytes a second */
#define QUIET_S     60          /* a file unchanged for this long may be taken as complete */
#define COARSE_S    3           /* timestamps in whole seconds may move in steps of two (FAT) */
#define END_MS      3000        /* a thread that takes longer to exit counts as stuck */
#define LOW_NICE    10          /* gets about a tenth of a CPU that others compete for */

struct hasher {
	struct hasher_conf conf;
	pthread_mutex_t lock;
	pthread_cond_t woken;
	unsigned wakes; /* the number of hasher_wake() calls */
	atomic_bool stopping;
	atomic_uint_fast64_t bytes; /* read so far from the files that are being hashed */
	unsigned count;
	pthread_t threads[THREADS_MAX];
};

static void hash_one(struct hasher *h, const struct hash_job *job, uint8_t *buffer);

/* Called between two reads of a big file: hashes the waiting files of at most half its size first.
 * The halving bounds the depth of the recursion. */
static void hash_smaller(struct hasher *h, uint64_t size, uint8_t *buffer)
{
	struct hash_job job;

	while (!atomic_load(&h->stopping) && h->conf.next(h->conf.arg, size / 2, &job))
		hash_one(h, &job, buffer);
}

static bool has_changed(int fd, uint64_t place, const struct stamp *known)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return true;
	struct stamp now = stamp_of(&st, place);
	return !stamp_equal(known, &now);
}

static bool was_written_within(const struct stat *st, int64_t seconds)
{
	int64_t quiet_s = time(NULL) - st->st_mtim.tv_sec;

	/* time() lags by up to a tick, so the mtime of a file that was just written may be in the
	 * future. */
	return quiet_s > -COARSE_S && quiet_s < seconds;
}

/* Whether the file seems to be still being written, so that hashing it should wait. Sets *unsure if
 * the file could change without a new timestamp. */
static bool is_busy(int fd, const struct stat *st, const struct hash_job *job, bool *unsure)
{
	enum beneath_writers writers = beneath_writers(fd);

	/* A write through mmap sets no new timestamp while the page is still dirty, which can last
	 * half a minute. File systems without stable inode numbers may have coarse timestamps
	 * too. */
	*unsure = (writers == BENEATH_UNKNOWN || job->place) &&
	          time(NULL) - st->st_ctim.tv_sec < QUIET_S;
	/* With coarse timestamps and no inotify, a second write in the same second would go
	 * unnoticed. */
	if (job->remote && !stamp_lasts(st) && was_written_within(st, COARSE_S))
		return true;
	return writers == BENEATH_WRITTEN ||
	       (writers == BENEATH_UNKNOWN && job->open && was_written_within(st, QUIET_S)) ||
	       (job->restless && was_written_within(st, st->st_size / SPEED));
}

/* table: NULL if none is wanted. */
static int read_all(struct hasher *h, int fd, uint64_t place, struct hash_result *out,
	uint8_t *buffer, struct piece_table *table)
{
	struct sha256_ctx state;
	uint64_t bytes = 0;
	ssize_t n;

	sha256_init(&state);
	if (table)
		piece_table_init(table);
	while ((n = read(fd, buffer, READ_LEN)) != 0) {
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 || atomic_load(&h->stopping))
			break;
		if (table)
			piece_table_add(table, buffer, (size_t)n);
		else
			sha256_update(&state, (size_t)n, buffer);
		bytes += (uint64_t)n;
		atomic_fetch_add(&h->bytes, (uint64_t)n);
		if (out->size <= READ_LEN)
			continue;
		if (!h->conf.as_is && has_changed(fd, place, &out->stamp))
			break;
		hash_smaller(h, out->size, buffer);
	}
	atomic_fetch_sub(&h->bytes, bytes);
	out->bytes_read = bytes;
	sha256_result(table ? &table->hash : &state, out->sha256);
	if (n < 0)
		return errno;
	if (atomic_load(&h->stopping))
		return ECANCELED;
	if (h->conf.as_is)
		return 0;
	if (has_changed(fd, place, &out->stamp))
		return EAGAIN;
	return bytes == out->size ? 0 : EOPNOTSUPP; /* its length differs from st_size */
}

static int hash_file(
	struct hasher *h, const struct hash_job *job, struct hash_result *out, uint8_t *buffer)
{
	struct stat st;
	int fd = h->conf.open_file ? h->conf.open_file(job, &st)
	                           : beneath_open_file(job->folder, job->path, &st);
	int err;

	if (fd < 0)
		return errno;
	out->size = (uint64_t)st.st_size;
	out->stamp = stamp_of(&st, job->place);
	struct piece_table *table = h->conf.tables && out->size >= PIECES_FILE_MIN
	                                    ? malloc(sizeof(*table))
	                                    : NULL;
	if (!h->conf.as_is && is_busy(fd, &st, job, &out->unsure))
		err = EAGAIN;
	else
		err = read_all(h, fd, job->place, out, buffer, table);
	if (err == 0 && table)
		piece_store_save(h->conf.tables, out->sha256, table);
	free(table);
	close(fd);
	return err;
}

static void hash_one(struct hasher *h, const struct hash_job *job, uint8_t *buffer)
{
	struct hash_result result = {.file = job->file};

	result.error = job->hung ? ETIMEDOUT : hash_file(h, job, &result, buffer);
	h->conf.done(h->conf.arg, &result);
}

static void hash_all(struct hasher *h)
{
	uint8_t buffer[READ_LEN];
	struct hash_job job;

	while (!atomic_load(&h->stopping) && h->conf.next(h->conf.arg, UINT64_MAX, &job))
		hash_one(h, &job, buffer);
}

void hasher_run_here(const struct hasher_conf *conf)
{
	hash_all(&(struct hasher){.conf = *conf});
}

static void *work(void *hasher)
{
	struct hasher *h = hasher;

	if (h->conf.threads == 0)
		/* on Linux this affects only this thread */
		(void)setpriority(PRIO_PROCESS, 0, LOW_NICE);
	pthread_mutex_lock(&h->lock);
	while (!atomic_load(&h->stopping)) {
		unsigned wakes = h->wakes;
		pthread_mutex_unlock(&h->lock);
		hash_all(h);
		pthread_mutex_lock(&h->lock);
		while (wakes == h->wakes && !atomic_load(&h->stopping))
			pthread_cond_wait(&h->woken, &h->lock);
	}
	pthread_mutex_unlock(&h->lock);
	return NULL;
}

/* The threads block signals, which the owner's threads handle. SIGTTIN is the exception: if it is
 * blocked, a background job that reads its terminal gets EIO and is not stopped. */
static int start_threads(struct hasher *h, unsigned wanted)
{
	sigset_t all, before;
	int err;

	sigfillset(&all);
	sigdelset(&all, SIGTTIN);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	do
		err = pthread_create(&h->threads[h->count], NULL, work, h);
	while (err == 0 && ++h->count < wanted);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return h->count > 0 ? 0 : err;
}

struct hasher *hasher_new(const struct hasher_conf *conf)
{
	struct hasher *h = calloc(1, sizeof(*h));
	unsigned wanted = conf->threads < THREADS_MAX ? conf->threads : THREADS_MAX;
	int err;

	if (!h)
		return NULL;
	h->conf = *conf;
	pthread_mutex_init(&h->lock, NULL);
	pthread_cond_init(&h->woken, NULL);
	err = start_threads(h, wanted);
	if (err == 0)
		return h;
	hasher_free(h);
	errno = err;
	return NULL;
}

unsigned hasher_cpus(void)
{
	cpu_set_t cpus;

	return sched_getaffinity(0, sizeof(cpus), &cpus) == 0 ? (unsigned)CPU_COUNT(&cpus) : 1;
}

void hasher_wake(struct hasher *h)
{
	pthread_mutex_lock(&h->lock);
	h->wakes++;
	pthread_cond_broadcast(&h->woken);
	pthread_mutex_unlock(&h->lock);
}

uint64_t hasher_bytes(const struct hasher *h)
{
	return atomic_load(&h->bytes);
}

void hasher_add_thread(struct hasher *h, unsigned stuck)
{
	unsigned wanted = (h->conf.threads ? h->conf.threads : 1) + stuck;

	if (h->count < wanted && wanted <= THREADS_MAX)
		(void)start_threads(h, wanted);
}

/* Stops the threads and frees h. deadline is by CLOCK_REALTIME, or NULL for none. Returns false if
 * a thread has not exited by then; h then stays allocated. */
static bool stop(struct hasher *h, const struct timespec *deadline)
{
	bool ended = true;

	if (!h)
		return true;
	atomic_store(&h->stopping, true);
	hasher_wake(h);
	for (unsigned i = 0; i < h->count; i++)
		if (!deadline) {
			pthread_join(h->threads[i], NULL);
		} else if (pthread_timedjoin_np(h->threads[i], NULL, deadline) != 0) {
			pthread_detach(h->threads[i]);
			ended = false;
		}
	if (!ended)
		return false;
	pthread_cond_destroy(&h->woken);
	pthread_mutex_destroy(&h->lock);
	free(h);
	return true;
}

bool hasher_free(struct hasher *h)
{
	struct timespec end = clock_deadline(CLOCK_REALTIME, END_MS);

	return stop(h, &end);
}

void hasher_join(struct hasher *h)
{
	(void)stop(h, NULL);
}

bool hasher_confirms(int fd, off_t size, const uint8_t sha256[static 32])
{
	uint8_t buffer[READ_LEN / 4], found[SHA256_DIGEST_SIZE];
	struct sha256_ctx state;
	off_t at = 0;
	ssize_t n;

	sha256_init(&state);
	for (; at <= size && (n = pread(fd, buffer, sizeof(buffer), at)) > 0; at += n)
		sha256_update(&state, (size_t)n, buffer);
	sha256_result(&state, found);
	return at == size && memcmp(found, sha256, sizeof(found)) == 0;
}
