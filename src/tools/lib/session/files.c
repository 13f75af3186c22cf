/* SPDX-License-Identifier: BSD-2-Clause */
#include "session/files.h"

#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "folder/hasher.h"
#include "sys/clock.h"

/* Another thread pays for each THREAD_BYTES. Opening a file costs as much as hashing FILE_BYTES. */
#define THREAD_BYTES ((uint64_t)256 << 10)
#define FILE_BYTES   ((uint64_t)4 << 10)
#define PROGRESS_MS  100
#define STREAMS_MAX  256 /* more pipes than this are not compared, and get one thread */

static struct file *append(struct files *f, const char *path, struct fault *fault)
{
	struct file *item;

	if (f->count == FILES_MAX) {
		fault_set(fault, EXIT_FAILED, "tooMany",
			"run the command on one subfolder at a time", "more than %d files",
			FILES_MAX);
		return NULL;
	}
	if (f->count == f->capacity) {
		size_t capacity = f->capacity > 0 ? f->capacity * 2 : 64;
		struct file *items = reallocarray(f->items, capacity, sizeof(*items));

		if (!items)
			goto no_memory;
		f->items = items;
		f->capacity = capacity;
	}
	item = &f->items[f->count];
	*item = (struct file){.path = strdup(path)};
	if (!item->path)
		goto no_memory;
	f->count++;
	return item;
no_memory:
	fault_set(fault, EXIT_FAILED, "memory", NULL, "out of memory for %zu files", f->count);
	return NULL;
}

int files_add(struct files *f, const char *path, struct fault *fault)
{
	return append(f, path, fault) ? 0 : fault->status;
}

void files_free(struct files *f)
{
	for (size_t i = 0; i < f->count; i++)
		free(f->items[i].path);
	free(f->items);
	*f = (struct files){};
}

/* ---- Collecting ---- */

static int by_name(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

int files_visit(const char *dir, bool follows, files_visitor *visit, void *arg)
{
	char *const roots[] = {strdup(dir), NULL};
	int options = (follows ? FTS_LOGICAL : FTS_PHYSICAL) | FTS_COMFOLLOW | FTS_NOCHDIR;
	FTS *fts = roots[0] ? fts_open(roots, options, by_name) : NULL;
	FTSENT *e = NULL;

	while (fts && (e = fts_read(fts))) {
		int verdict = visit(arg, e);
		if (verdict == FILES_SKIP)
			fts_set(fts, e, FTS_SKIP);
		else if (verdict != 0)
			break;
	}
	int error = e ? 0 : errno;
	if (fts)
		fts_close(fts);
	free(roots[0]);
	return error;
}

/* Returns the errno that keeps this entry from being read, or 0. */
static int entry_error(const FTSENT *e)
{
	switch (e->fts_info) {
	case FTS_DNR:
	case FTS_ERR:
	case FTS_NS: return e->fts_errno;
	case FTS_D:
	case FTS_DP:
	case FTS_DC: return 0;
	default: return e->fts_level == FTS_ROOTLEVEL ? ENOTDIR : 0;
	}
}

struct walk {
	struct files *files;
	struct fault *fault;
};

static int add_entry(void *walk, FTSENT *e)
{
	const struct walk *w = walk;
	int error = entry_error(e);
	struct file *item;

	if (!error && e->fts_info != FTS_F)
		return 0;
	item = append(w->files, e->fts_path, w->fault);
	if (!item)
		return w->fault->status;
	item->error = error;
	item->walked = true;
	return 0;
}

int files_walk(struct files *f, const char *dir, struct fault *fault)
{
	int error = files_visit(dir, false, add_entry, &(struct walk){f, fault});

	if (error != 0)
		fault_set(fault, EXIT_FAILED, "system", NULL, "%s: %s", dir, strerror(error));
	return fault->status;
}

/* ---- Hashing ---- */

/* What the hasher's callbacks share. */
struct batch {
	struct files *files;
	atomic_size_t next;      /* the index of the next file to hash */
	atomic_size_t left;      /* files that have no result yet */
	_Atomic(uint64_t) bytes; /* total bytes read from the finished files */
	sem_t finished;          /* posted when left reaches 0 */
};

static bool is_stdin(const struct file *item)
{
	return !item->walked && strcmp(item->path, "-") == 0;
}

/* A file that the walk has found may have become a link or a pipe since: do not follow it, and do
 * not block on it. A file that the user has named may be anything that can be read. */
static int open_file(const struct hash_job *job, struct stat *st)
{
	const struct file *item = job->file;
	int guard = item->walked ? (item->is_link ? 0 : O_NOFOLLOW) | O_NONBLOCK : 0;
	int fd = is_stdin(item) ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
	                        : open(item->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | guard);

	if (fd < 0 || (fstat(fd, st) == 0 && (!item->walked || S_ISREG(st->st_mode))))
		return fd;
	close(fd);
	errno = ENOENT;
	return -1;
}

/* Gives the hasher the next file. The hasher may ask for a small file, to run ahead of
 * a big file. It gets none then, because our caller waits for all files anyway. */
static bool next_file(void *batch, const struct hash_query *query, struct hash_job *job)
{
	struct batch *b = batch;
	size_t i;

	while (query->below[0] == UINT64_MAX &&
		(i = atomic_fetch_add(&b->next, 1)) < b->files->count)
		if (b->files->items[i].error == 0) {
			struct file *item = &b->files->items[i];
			/* If standard input is named twice, two lanes must not read it in turn. */
			*job = (struct hash_job){.file = item, .remote = is_stdin(item)};
			return true;
		}
	return false;
}

static void store_result(void *batch, const struct hash_result *result)
{
	struct batch *b = batch;
	struct file *item = result->file;

	item->error = result->error;
	item->size = result->bytes_read;
	item->hash.len = sizeof(result->sha256);
	memcpy(item->hash.bytes, result->sha256, sizeof(result->sha256));
	atomic_fetch_add(&b->bytes, result->bytes_read);
	if (atomic_fetch_sub(&b->left, 1) == 1)
		sem_post(&b->finished);
}

/* Adds up the sizes of the files, and stops once it has `enough`. A pipe or a device states no
 * size, and counts as `unsized`. */
static uint64_t total_bytes(const struct files *f, uint64_t unsized, uint64_t enough)
{
	uint64_t total = 0;
	struct stat st;

	for (size_t i = 0; i < f->count && total < enough; i++)
		if (stat(f->items[i].path, &st) == 0)
			total += S_ISREG(st.st_mode) ? (uint64_t)st.st_size : unsized;
	return total;
}

/* Whether a read consumes the bytes, as with a pipe. If so, this fills *st. */
static bool is_stream(const struct file *item, struct stat *st)
{
	if (is_stdin(item))
		return fstat(STDIN_FILENO, st) == 0;
	return !item->walked && stat(item->path, st) == 0 && !S_ISREG(st->st_mode) &&
	       !S_ISDIR(st->st_mode);
}

/* Whether a stream may be named twice, such as by "-" and /dev/stdin. */
static bool may_repeat_a_stream(const struct files *f)
{
	struct stat seen[STREAMS_MAX], st;
	size_t count = 0;

	for (size_t i = 0; i < f->count; i++) {
		if (!is_stream(&f->items[i], &st))
			continue;
		for (size_t k = 0; k < count; k++)
			if (seen[k].st_dev == st.st_dev && seen[k].st_ino == st.st_ino)
				return true;
		if (count == STREAMS_MAX)
			return true;
		seen[count++] = st;
	}
	return false;
}

unsigned files_threads(const struct files *f, unsigned cpus)
{
	uint64_t work = f->count * FILE_BYTES, enough = (cpus - 1) * THREAD_BYTES;

	if (may_repeat_a_stream(f)) /* two threads would each get a part of it */
		return 1;
	if (work < enough)
		work += total_bytes(f, THREAD_BYTES, enough - work);
	return (unsigned)MIN(work / THREAD_BYTES + 1, MIN(cpus, MAX(f->count, 1)));
}

void files_hash(struct files *f, files_progress *progress, void *arg)
{
	struct batch b = {.files = f};
	const struct hasher_conf conf = {
		.next = next_file,
		.done = store_result,
		.open_file = open_file,
		.arg = &b,
		.threads = files_threads(f, hasher_cpus()),
		.as_is = true,
	};
	uint64_t total = progress ? total_bytes(f, 0, UINT64_MAX) : 0;

	for (size_t i = 0; i < f->count; i++)
		b.left += f->items[i].error == 0;
	sem_init(&b.finished, 0, 0);
	/* If one thread is enough, start it only so that this thread is free to report progress. */
	struct hasher *h = progress || conf.threads > 1 ? hasher_new(&conf) : NULL;
	if (!h)
		hasher_run_here(&conf);
	while (atomic_load(&b.left) > 0) {
		/* read before hasher_bytes(), so that no file counts twice */
		uint64_t done = atomic_load(&b.bytes);
		if (progress)
			progress(arg, done + hasher_bytes(h), total);
		struct timespec until = clock_deadline(CLOCK_REALTIME, PROGRESS_MS);
		(void)sem_timedwait(&b.finished, &until);
	}
	hasher_join(h);
	sem_destroy(&b.finished);
	if (progress)
		progress(arg, atomic_load(&b.bytes), total);
}
