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
#include <sys/param.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "folder/io/disks.h"
#include "folder/piece_store.h"
#include "folder/sha256_lanes.h"
#include "sys/clock.h"
#include "sys/own_limits.h"
#include "sys/thread.h"

#define THREADS_MAX    32
#define BACKGROUND_MAX 4           /* threads, if the owner names no number */
#define READ_LEN       (64 * 1024) /* the blocks of all lanes together stay in the CPU's cache */
#define CACHE_LINE     64
#define SPEED          (256 << 20) /* the assumed reading speed, in bytes a second */
#define QUIET_S        60          /* a file unchanged for this long may be taken as complete */
#define COARSE_S       3           /* timestamps in whole seconds may move in steps of two (FAT) */
#define END_MS         3000        /* a thread that takes longer to exit counts as stuck */

#define AHEAD_PART 16 /* all lanes together read ahead by at most 1/16 of the memory */

#define TURN_READS  128 /* a turn is long enough that a rotating disk seldom seeks */
#define ROUND_TURNS 8   /* the last turn of each round is for older files */
#define SIZE_RATIO  16  /* a file does not join the lanes beside a file 1/16 of its size */

static_assert(PIECE_MIN % READ_LEN == 0, "no block reaches beyond the end of a piece");

/* A file that is being hashed. */
struct reading {
	struct reading *next; /* among the paused files */
	struct disk_file in;
	uint64_t place;
	uint32_t disk;
	unsigned mount;
	bool is_read_whole; /* it is read to its end under the lock of its disk */
	bool is_alone;  /* a read may block for long, so no other file waits in a lane meanwhile */
	uint8_t *block; /* what was read last, while it is in a lane */
	size_t block_len;
	struct piece_table *table; /* NULL if none is wanted */
	struct sha256_ctx state;
	struct hash_result result;
};

/* What one thread is hashing: a block of one file in each busy lane. */
struct worker {
	struct sha256_lanes lanes;
	uint8_t *spare[SHA256_LANES_MAX]; /* the buffers from lanes.busy on are free */
	size_t counted;                   /* its part of hasher.in_lanes */
	unsigned number;                  /* of its thread, from 0 on */
	unsigned mount;                   /* of the file that it has chosen last */
	dev_t device;                     /* of the file that it has opened last, with as_is */
	bool is_remote, is_fuse;          /* the kind of that device's file system */
};

struct hasher {
	struct hasher_conf conf;
	pthread_mutex_t lock;
	pthread_cond_t woken;
	unsigned wakes; /* how often the threads were woken */
	uint64_t reads; /* decides whose turn it is */
	/* For each age, the smallest file first. A file pauses others only if it has less than half
	 * their size, which keeps the lists short. Any thread may resume a file, because the thread
	 * that has paused it may be stuck on a hung mount. */
	struct reading *paused[HASHER_AGES + 1];
	const struct worker *readers[HASHER_MOUNTS]; /* who reads each mount; NULL: nobody */
	atomic_size_t in_lanes; /* the files that all threads are hashing; set under the lock */
	atomic_bool stopping;
	atomic_uint_fast64_t bytes; /* read so far from the files that are being hashed */
	uint64_t memory;            /* that this process may use */
	unsigned wanted, count;     /* threads; more are started to make up for stuck ones */
	unsigned spares;            /* how many threads beyond `wanted` may work at the moment */
	unsigned numbered;          /* the threads that have taken their number */
	pthread_t threads[THREADS_MAX];
};

/* ---- One file ---- */

static bool is_for_table(const struct reading *r)
{
	return r->result.age == HASHER_FOR_TABLE;
}

/* For a table the ctime does not count. A table is saved under the hash of the bytes that were
 * read, so a missed write does no harm. */
static bool has_changed(const struct reading *r)
{
	struct stat st;

	if (fstat(r->in.fd, &st) != 0)
		return true;
	struct stamp now = stamp_of(&st, r->place);
	if (is_for_table(r))
		return st.st_nlink == 0 || !stamp_same_contents(&r->result.stamp, &now);
	return !stamp_equal(&r->result.stamp, &now);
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
		sha256_result(&r->state, r->result.sha256);
	if (error == 0 && r->table)
		piece_store_save(h->conf.tables, r->result.sha256, r->table);
	disks_close(&r->in);
	if (!is_for_table(r))
		atomic_fetch_sub(&h->bytes, r->result.bytes_read);
	h->conf.done(h->conf.arg, &r->result);
	free(r->table);
	free(r);
}

/* Returns 0 or an errno. */
static int open_job(
	struct hasher *h, struct worker *w, const struct hash_job *job, struct reading *r)
{
	struct stat st;

	if (job->hung)
		return ETIMEDOUT;
	if (is_for_table(r) && h->conf.tables && !piece_store_has_room(h->conf.tables))
		return ENOSPC;
	r->in.fd = h->conf.open_file ? h->conf.open_file(job, &st)
	                             : beneath_open_file(job->folder, job->path, &st);
	if (r->in.fd < 0)
		return errno;
	r->result.size = r->in.size = (uint64_t)st.st_size;
	r->result.stamp = stamp_of(&st, job->place);
	if (!h->conf.as_is && !is_for_table(r) && is_busy(r->in.fd, &st, job, &r->result.unsure))
		return EAGAIN;
	r->in.device = st.st_dev;
	/* Asking for the kind of file system for each file would cost a request to its server. */
	if (h->conf.as_is && w->device != st.st_dev) {
		w->device = st.st_dev;
		w->is_remote = beneath_kind(r->in.fd) == BENEATH_REMOTE;
		w->is_fuse = beneath_is_fuse(r->in.fd);
	}
	r->is_alone = job->remote || w->is_remote || !S_ISREG(st.st_mode);
	r->is_read_whole = w->is_fuse && S_ISREG(st.st_mode);
	sha256_init(&r->state);
	if (h->conf.tables && r->result.size >= PIECES_FILE_MIN)
		r->table = malloc(sizeof(*r->table));
	if (r->table)
		piece_table_init(r->table);
	return 0;
}

/* Returns NULL if the job has failed. Its result is then reported. */
static struct reading *begin_job(struct hasher *h, struct worker *w, const struct hash_job *job)
{
	struct hash_result result = {.file = job->file, .age = job->age};
	struct reading *r = malloc(sizeof(*r));

	if (!r) {
		result.error = ENOMEM;
		h->conf.done(h->conf.arg, &result);
		return NULL;
	}
	*r = (struct reading){
		.in.fd = -1, .place = job->place, .disk = job->disk, .result = result};
	r->mount = job->mount;
	int error = open_job(h, w, job, r);
	if (error == 0)
		return r;
	finish(h, r, error);
	return NULL;
}

/* Fills r->block, unless the file ends first. Returns 0 or an errno. */
static int read_block(struct hasher *h, struct reading *r)
{
	size_t files = atomic_load(&h->in_lanes);

	if (files > 1 && !r->is_alone && r->result.size > READ_LEN)
		disks_read_ahead(
			&r->in, r->result.bytes_read, h->memory / AHEAD_PART / files, h->wanted);
	for (r->block_len = 0; r->block_len < READ_LEN;) {
		if (atomic_load(&h->stopping))
			return ECANCELED;
		ssize_t n = read(r->in.fd, r->block + r->block_len, READ_LEN - r->block_len);
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n < 0 ? errno : 0;
		r->block_len += (size_t)n;
		r->result.bytes_read += (uint64_t)n;
		if (!is_for_table(r))
			atomic_fetch_add(&h->bytes, (uint64_t)n);
	}
	return 0;
}

/* Reads the file's next block into a free lane. After an error it reports the result. */
static void begin_block(struct hasher *h, struct worker *w, struct reading *r)
{
	r->block = w->spare[w->lanes.busy];
	int error = read_block(h, r);
	if (error == 0)
		sha256_lanes_begin(&w->lanes, r, &r->state, r->block, r->block_len);
	else
		finish(h, r, error);
}

/* Hashes until a block ends. Returns its file if there is more to read. Otherwise it reports the
 * result, and returns NULL. */
static struct reading *end_block(struct hasher *h, struct worker *w)
{
	struct sha256_ctx state;
	struct reading *r = sha256_lanes_end(&w->lanes, &state);
	const struct hash_result *out = &r->result;

	w->spare[w->lanes.busy] = r->block;
	r->state = state;
	if (r->table)
		piece_table_note(r->table, &state, r->block_len);
	if (!h->conf.as_is && has_changed(r))
		finish(h, r, EAGAIN);
	else if (r->block_len < READ_LEN)
		finish(h, r, h->conf.as_is || out->bytes_read == out->size ? 0 : EOPNOTSUPP);
	else
		return r;
	return NULL;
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
	for (struct reading **at = &h->paused[age]; *at; at = &(*at)->next) {
		bool is_hung = h->conf.is_hung &&
		               h->conf.is_hung(h->conf.arg, (*at)->result.file, age);
		if (atomic_load(&h->stopping) || (!is_hung && !h->readers[(*at)->mount]))
			return at;
	}
	return NULL;
}

static bool is_on_other_disk(const struct worker *w, uint32_t disk)
{
	return w->lanes.busy > 0 && ((const struct reading *)w->lanes.owners[0])->disk != disk;
}

/* Returns the link to a paused table whose file has changed or gone, or NULL. A deleted file keeps
 * its disk space while it is open. For a remote file even fstat() may hang, so it is left out. */
static struct reading **find_stale_table(struct hasher *h)
{
	for (struct reading **at = &h->paused[HASHER_FOR_TABLE]; *at; at = &(*at)->next)
		if (!(*at)->is_alone && has_changed(*at))
			return at;
	return NULL;
}

/* The caller has the lock. Waking only one thread might wake a spare thread that has to rest. */
static void wake_all(struct hasher *h)
{
	h->wakes++;
	pthread_cond_broadcast(&h->woken);
}

/* A spare thread works only while a mount hangs. Otherwise the next hang could block it too. */
static bool has_to_rest(struct hasher *h, const struct worker *w)
{
	return w->number >= h->wanted + h->spares && !atomic_load(&h->stopping);
}

/* Whether a thread has more files than the average thread. It then leaves further files to the
 * others, because a file is hashed fastest by a thread that has no other file. */
static bool has_fair_share(const struct hasher *h, size_t own, size_t others)
{
	return own * MIN(h->count, h->wanted) > own + others;
}

/* Fills in which new files the thread would start. Returns the link to the paused file that it
 * would resume otherwise, or NULL. Files in the lanes share the disk and the CPU, so none may join
 * a file that has a more urgent age, or is much smaller. */
static struct reading **make_query(struct hasher *h, const struct worker *w, struct hash_query *q)
{
	bool is_in_lanes[HASHER_AGES + 1] = {};
	uint64_t below = UINT64_MAX;

	for (size_t i = 0; i < w->lanes.busy; i++) {
		const struct reading *r = w->lanes.owners[i];
		is_in_lanes[r->result.age] = true;
		if (!h->conf.as_is && r->result.size < below / SIZE_RATIO)
			below = MIN(below, MAX(r->result.size, READ_LEN) * SIZE_RATIO);
	}
	*q = (struct hash_query){.first_age = favoured_age(h->reads / TURN_READS)};
	for (size_t i = 0; i < HASHER_MOUNTS; i++)
		q->is_taken[i] = h->readers[i];
	for (unsigned i = 0; i <= HASHER_AGES; i++) {
		unsigned age = hash_query_age(q, i);
		struct reading **best = find_resumable(h, age);
		q->below[age] = is_in_lanes[age] ? below : UINT64_MAX;
		if (best) {
			uint64_t size = (*best)->result.size;
			bool may_join = size < q->below[age] && !(*best)->is_alone &&
			                !is_on_other_disk(w, (*best)->disk);
			q->below[age] = MIN(q->below[age], size / 2);
			return may_join || w->lanes.busy == 0 ? best : NULL;
		}
		if (is_in_lanes[age])
			break;
	}
	return NULL;
}

/* Pauses *current, unless it is NULL, and chooses the file for a free lane. Returns true for a new
 * job. Otherwise *current is the file to resume, or NULL if the lane stays free. */
static bool choose(
	struct hasher *h, struct worker *w, struct reading **current, struct hash_job *job)
{
	struct reading *last = *current, **best = NULL;
	struct hash_query query;
	bool has_job = false;

	pthread_mutex_lock(&h->lock);
	if (last)
		add_paused(&h->paused[last->result.age], last);
	if (h->readers[w->mount] == w)
		h->readers[w->mount] = NULL;
	size_t others = atomic_load(&h->in_lanes) - w->counted;
	if (h->reads % TURN_READS == 0)
		best = find_stale_table(h); /* it ends after one more block */
	if (!best && !has_to_rest(h, w) && !has_fair_share(h, w->lanes.busy, others)) {
		best = make_query(h, w, &query);
		has_job = !atomic_load(&h->stopping) && h->conf.next(h->conf.arg, &query, job);
	}
	*current = best && !has_job ? *best : NULL;
	if (*current)
		*best = (*best)->next;
	unsigned mount = has_job ? job->mount : *current ? (*current)->mount : 0;
	/* Another thread may take the file or the mount that this thread leaves. */
	if ((last && last != *current) || (w->mount && w->mount != mount))
		wake_all(h);
	w->mount = mount;
	if (mount)
		h->readers[mount] = w;
	bool has_file = has_job || *current;
	h->reads += has_file;
	w->counted = w->lanes.busy + has_file;
	atomic_store(&h->in_lanes, others + w->counted);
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

/* Frees all lanes before a call that may block, so that other threads can resume their files. */
static void pause_all(struct hasher *h, struct worker *w)
{
	while (w->lanes.busy > 0) {
		struct reading *r = end_block(h, w);
		if (!r)
			continue;
		pthread_mutex_lock(&h->lock);
		add_paused(&h->paused[r->result.age], r);
		wake_all(h);
		pthread_mutex_unlock(&h->lock);
	}
}

/* Hashes a file of a FUSE mount while the other threads wait for that mount. That is only for
 * as_is, where the owner does not number the mounts, and no file is urgent. */
static void read_whole(struct hasher *h, struct worker *w, struct reading *r)
{
	pthread_mutex_t *turn = disks_lock_of(r->in.device);

	pause_all(h, w);
	pthread_mutex_lock(turn);
	do
		begin_block(h, w, r);
	while (w->lanes.busy > 0 && end_block(h, w));
	pthread_mutex_unlock(turn);
}

/* Returns the file for a free lane, or NULL if there is none. Pauses r, unless it is NULL. */
static struct reading *next_reading(struct hasher *h, struct worker *w, struct reading *r)
{
	struct hash_job job;

	while (choose(h, w, &r, &job)) {
		if (job.remote || is_on_other_disk(w, job.disk))
			pause_all(h, w);
		struct reading *begun = begin_job(h, w, &job);
		if (begun && !begun->is_read_whole)
			return begun;
		if (begun)
			read_whole(h, w, begun);
	}
	return r;
}

/* Each busy lane holds a descriptor. The lanes of all threads get a quarter of the limit. */
static size_t usable_lanes(const struct hasher *h)
{
	struct rlimit limit = {.rlim_cur = RLIM_INFINITY};

	(void)getrlimit(RLIMIT_NOFILE, &limit);
	return (size_t)MIN(sha256_lanes_count(), MAX(limit.rlim_cur / 4 / h->wanted, 1));
}

/* The buffers of all lanes would overflow a small stack. The first is there all the same, so that
 * hashing goes on when the heap is full. */
static void hash_all(struct hasher *h, unsigned number)
{
	alignas(CACHE_LINE) uint8_t first[READ_LEN];
	uint8_t *others = aligned_alloc(CACHE_LINE, (SHA256_LANES_MAX - 1) * sizeof(first));
	struct worker w = {.spare = {first}, .number = number};
	struct reading *r = NULL;
	size_t lanes = others ? usable_lanes(h) : 1;

	for (size_t i = 1; i < lanes; i++)
		w.spare[i] = others + (i - 1) * sizeof(first);
	while ((r = next_reading(h, &w, r)) || w.lanes.busy > 0) {
		bool wants_more = r && !r->is_alone;
		if (r && (r->is_alone || is_on_other_disk(&w, r->disk)))
			pause_all(h, &w);
		if (r)
			begin_block(h, &w, r);
		bool is_filling = wants_more && w.lanes.busy < lanes;
		r = is_filling || w.lanes.busy == 0 ? NULL : end_block(h, &w);
	}
	free(others);
}

/* ---- Threads ---- */

void hasher_run_here(const struct hasher_conf *conf)
{
	struct hasher h = {.conf = *conf, .memory = own_memory(), .wanted = 1};

	pthread_mutex_init(&h.lock, NULL);
	hash_all(&h, 0);
}

static void *work(void *hasher)
{
	struct hasher *h = hasher;

	thread_name("hasher");
	if (h->conf.threads == 0)
		thread_lower_priority();
	pthread_mutex_lock(&h->lock);
	unsigned number = h->numbered++;
	while (!atomic_load(&h->stopping)) {
		unsigned wakes = h->wakes;
		pthread_mutex_unlock(&h->lock);
		hash_all(h, number);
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
	pthread_mutex_lock(&h->lock);
	do
		err = pthread_create(&h->threads[h->count], NULL, work, h);
	while (err == 0 && ++h->count < wanted);
	pthread_mutex_unlock(&h->lock);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return h->count > 0 ? 0 : err;
}

struct hasher *hasher_new(const struct hasher_conf *conf)
{
	struct hasher *h = calloc(1, sizeof(*h));
	int err;

	if (!h)
		return NULL;
	h->conf = *conf;
	h->memory = own_memory();
	h->wanted = conf->threads ? MIN(conf->threads, THREADS_MAX)
	                          : MIN(hasher_cpus(), BACKGROUND_MAX);
	pthread_mutex_init(&h->lock, NULL);
	pthread_cond_init(&h->woken, NULL);
	err = start_threads(h, h->wanted);
	if (err == 0)
		return h;
	hasher_free(h);
	errno = err;
	return NULL;
}

unsigned hasher_cpus(void)
{
	cpu_set_t cpus;

	if (sched_getaffinity(0, sizeof(cpus), &cpus) != 0)
		return 1;
	return own_cpus_in("", (unsigned)CPU_COUNT(&cpus));
}

void hasher_wake(struct hasher *h)
{
	pthread_mutex_lock(&h->lock);
	wake_all(h);
	pthread_mutex_unlock(&h->lock);
}

uint64_t hasher_bytes(const struct hasher *h)
{
	return atomic_load(&h->bytes);
}

void hasher_set_hung_mounts(struct hasher *h, unsigned count)
{
	unsigned wanted = h->wanted + count;

	if (h->count < wanted && wanted <= THREADS_MAX)
		(void)start_threads(h, wanted);
	pthread_mutex_lock(&h->lock);
	h->spares = count;
	/* A blocked thread must not keep its mount. The others take theirs again at once. */
	memset(h->readers, 0, sizeof(h->readers));
	wake_all(h);
	pthread_mutex_unlock(&h->lock);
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
	uint8_t buffer[READ_LEN / 2], found[SHA256_DIGEST_SIZE];
	struct sha256_ctx state;
	off_t at = 0;
	ssize_t n;

	sha256_init(&state);
	for (; at <= size && (n = pread(fd, buffer, sizeof(buffer), at)) > 0; at += n)
		sha256_add(&state, (size_t)n, buffer);
	sha256_result(&state, found);
	return at == size && memcmp(found, sha256, sizeof(found)) == 0;
}
