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
#include <time.h>
#include <unistd.h>

#include "folder/piece_store.h"
#include "folder/sha256_lanes.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/thread.h"

#define THREADS_MAX 32
#define READ_LEN    (128 * 1024)
#define SPEED       (256 << 20) /* the assumed reading speed, in bytes a second */
#define QUIET_S     60          /* a file unchanged for this long may be taken as complete */
#define COARSE_S    3           /* timestamps in whole seconds may move in steps of two (FAT) */
#define END_MS      3000        /* a thread that takes longer to exit counts as stuck */

#define TURN_READS  64 /* a turn is long enough that a rotating disk seldom seeks */
#define ROUND_TURNS 8  /* the last turn of each round is for older files */

/* A file that is being hashed. */
struct reading {
	struct reading *next; /* among the paused files */
	int fd;
	unsigned age;
	uint64_t place;
	struct piece_table *table; /* NULL if none is wanted */
	struct sha256_ctx state;   /* used if there is no table */
	struct hash_result result;
};

struct hasher {
	struct hasher_conf conf;
	pthread_mutex_t lock;
	pthread_cond_t woken;
	unsigned wakes; /* the number of hasher_wake() calls */
	uint64_t reads; /* decides whose turn it is */
	/* For each age, the smallest file first. Sizes halve, which keeps the lists short. Any
	 * thread may resume a file, because the thread that has paused it may be stuck on a hung
	 * mount. */
	struct reading *paused[HASHER_AGES];
	atomic_bool stopping;
	atomic_uint_fast64_t bytes; /* read so far from the files that are being hashed */
	unsigned count;
	pthread_t threads[THREADS_MAX];
};

/* ---- One file ---- */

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

/* Reports the result, and frees r. */
static void finish(struct hasher *h, struct reading *r, int error)
{
	r->result.error = error;
	if (error == 0)
		sha256_result(r->table ? &r->table->hash : &r->state, r->result.sha256);
	if (error == 0 && r->table)
		piece_store_save(h->conf.tables, r->result.sha256, r->table);
	fd_close(r->fd);
	atomic_fetch_sub(&h->bytes, r->result.bytes_read);
	h->conf.done(h->conf.arg, &r->result);
	free(r->table);
	free(r);
}

/* Returns 0 or an errno. */
static int open_job(struct hasher *h, const struct hash_job *job, struct reading *r)
{
	struct stat st;

	if (job->hung)
		return ETIMEDOUT;
	r->fd = h->conf.open_file ? h->conf.open_file(job, &st)
	                          : beneath_open_file(job->folder, job->path, &st);
	if (r->fd < 0)
		return errno;
	r->result.size = (uint64_t)st.st_size;
	r->result.stamp = stamp_of(&st, job->place);
	if (!h->conf.as_is && is_busy(r->fd, &st, job, &r->result.unsure))
		return EAGAIN;
	sha256_init(&r->state);
	if (h->conf.tables && r->result.size >= PIECES_FILE_MIN)
		r->table = malloc(sizeof(*r->table));
	if (r->table)
		piece_table_init(r->table);
	return 0;
}

/* Returns NULL if the job has failed. Its result is then reported. */
static struct reading *begin_job(struct hasher *h, const struct hash_job *job)
{
	struct reading *r = malloc(sizeof(*r));

	if (!r) {
		h->conf.done(
			h->conf.arg, &(struct hash_result){.file = job->file, .error = ENOMEM});
		return NULL;
	}
	*r = (struct reading){
		.fd = -1, .age = job->age, .place = job->place, .result.file = job->file};
	int error = open_job(h, job, r);
	if (error == 0)
		return r;
	finish(h, r, error);
	return NULL;
}

/* Hashes the next block of a big file, or all of a small file. Returns EINPROGRESS if there is more
 * to read, 0 at the end, or another errno. */
static int read_more(struct hasher *h, struct reading *r, uint8_t buffer[static READ_LEN])
{
	struct hash_result *out = &r->result;
	ssize_t n;

	do {
		if (atomic_load(&h->stopping))
			return ECANCELED;
		n = read(r->fd, buffer, READ_LEN);
		if (n < 0)
			return errno == EINTR ? EINPROGRESS : errno;
		if (r->table)
			piece_table_add(r->table, buffer, (size_t)n);
		else
			sha256_add(&r->state, (size_t)n, buffer);
		out->bytes_read += (uint64_t)n;
		atomic_fetch_add(&h->bytes, (uint64_t)n);
	} while (n > 0 && out->size <= READ_LEN);
	if (!h->conf.as_is && has_changed(r->fd, r->place, &out->stamp))
		return EAGAIN;
	if (n > 0)
		return EINPROGRESS;
	bool has_stated_size = out->bytes_read == out->size;
	return h->conf.as_is || has_stated_size ? 0 : EOPNOTSUPP;
}

/* ---- The order of the files ---- */

static void add_paused(struct reading **list, struct reading *r)
{
	while (*list && (*list)->result.size < r->result.size)
		list = &(*list)->next;
	r->next = *list;
	*list = r;
}

/* The age that goes first in this turn. The older ages get the last turn of a round in rotation. */
static unsigned favoured_age(uint64_t turn)
{
	if (turn % ROUND_TURNS < ROUND_TURNS - 1)
		return 0;
	return 1 + (unsigned)(turn / ROUND_TURNS % (HASHER_AGES - 1));
}

/* Returns the link to the first paused file of this age that may be read, or NULL. */
static struct reading **find_resumable(struct hasher *h, unsigned age)
{
	bool takes_any = !h->conf.is_hung || atomic_load(&h->stopping);

	for (struct reading **at = &h->paused[age]; *at; at = &(*at)->next)
		if (takes_any || !h->conf.is_hung(h->conf.arg, (*at)->result.file))
			return at;
	return NULL;
}

/* Pauses *current, unless it is NULL, and chooses what to read next. Returns true for a new job.
 * Otherwise *current is the file to resume, or NULL if there is no work. */
static bool choose(struct hasher *h, struct reading **current, struct hash_job *job)
{
	pthread_mutex_lock(&h->lock);
	struct hash_query query = {.first_age = favoured_age(h->reads++ / TURN_READS)};
	struct reading **best = NULL;

	if (*current)
		add_paused(&h->paused[(*current)->age], *current);
	for (unsigned i = 0; i < HASHER_AGES && !best; i++) {
		unsigned age = (query.first_age + i) % HASHER_AGES;
		best = find_resumable(h, age);
		query.below[age] = best ? (*best)->result.size / 2 : UINT64_MAX;
	}
	bool has_job = !atomic_load(&h->stopping) && h->conf.next(h->conf.arg, &query, job);
	*current = NULL;
	if (best && !has_job) {
		*current = *best;
		*best = (*best)->next;
	}
	pthread_mutex_unlock(&h->lock);
	return has_job;
}

/* The file joins the newest files for one read. If it is unchanged, it then returns to its age. */
void hasher_recheck(struct hasher *h, const void *file)
{
	pthread_mutex_lock(&h->lock);
	for (unsigned age = 1; age < HASHER_AGES; age++) {
		struct reading **at = &h->paused[age];
		while (*at && (*at)->result.file != file)
			at = &(*at)->next;
		struct reading *r = *at;
		if (r) {
			*at = r->next;
			add_paused(&h->paused[0], r);
		}
	}
	pthread_mutex_unlock(&h->lock);
}

static void hash_all(struct hasher *h)
{
	uint8_t buffer[READ_LEN];
	struct reading *r = NULL;
	struct hash_job job;

	while (choose(h, &r, &job) || r) {
		if (!r)
			r = begin_job(h, &job);
		if (!r)
			continue;
		int error = read_more(h, r, buffer);
		if (error != EINPROGRESS) {
			finish(h, r, error);
			r = NULL;
		}
	}
}

/* ---- Threads ---- */

void hasher_run_here(const struct hasher_conf *conf)
{
	hash_all(&(struct hasher){.conf = *conf, .lock = PTHREAD_MUTEX_INITIALIZER});
}

static void *work(void *hasher)
{
	struct hasher *h = hasher;

	if (h->conf.threads == 0)
		thread_lower_priority();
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
	hasher_wake(h); /* for the files that a stuck thread has paused */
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
		sha256_add(&state, (size_t)n, buffer);
	sha256_result(&state, found);
	return at == size && memcmp(found, sha256, sizeof(found)) == 0;
}
