/* SPDX-License-Identifier: BSD-2-Clause */
/* Passes the files to the hasher, by age and size, and applies its results. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "folder/folders_impl.h"
#include "sys/clock.h"

/* The hasher wakes the thread of folders_process() after this many results. A wakeup for each
 * result would cost more than hashing a small file. */
#define RESULTS_TOLD 64
#define BIG          (1 << 20) /* pending results are delivered before such a file is hashed */

#define TABLE_TRIES 3 /* if the file that is read for a table changes or goes */

#define MINUTE_S 60
#define HOUR_S   3600
#define DAY_S    86400

/* A hash whose table of pieces is to be made. It names no entry, so its files may come and go. */
struct missing_table {
	struct link link;
	uint8_t sha256[32];
	uint64_t size;
	unsigned failures;
};

static unsigned bits(uint64_t size)
{
	return size ? 64 - (unsigned)__builtin_clzll(size) : 0;
}

static const struct entry *first_file(const struct folders *f, const uint8_t sha256[static 32])
{
	return f->contents.items[contents_find(&f->contents, sha256)].files;
}

static unsigned add_mount(struct folders *f, dev_t device)
{
	for (size_t age = 0; age <= HASHER_AGES; age++)
		for (size_t i = 0; i < SIZE_CLASSES; i++)
			link_init(&f->waiting[f->mount_count][age][i]);
	f->mount_devices[f->mount_count] = device;
	return f->mount_count++;
}

/* A struct volume would not tell mounts apart, because all NFS mounts have the same f_fsid. */
unsigned hash_mount(struct folders *f, enum beneath_kind kind, dev_t device)
{
	if (kind != BENEATH_REMOTE || f->once)
		return 0;
	for (unsigned i = 1; i < f->mount_count; i++)
		if (f->mount_devices[i] == device || i == HASHER_MOUNTS - 1)
			return i;
	return add_mount(f, device);
}

void hash_init(struct folders *f)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME_COARSE, &now);
	f->start_us = clock_us_of(now);
	add_mount(f, 0);
}

/* The ctime counts, because tar and rsync give new files an old mtime. A ctime far in the future
 * is from before the clock was set back. */
enum age hash_age(const struct folders *f, const struct entry *e, const struct stat *st)
{
	int64_t ago_s = llabs((int64_t)time(NULL) - st->st_ctim.tv_sec);

	if (ago_s < HOUR_S && clock_us_of(st->st_ctim) >= f->start_us)
		return AGE_NEW;
	/* Moving a folder here leaves the ctime of its files as it is. */
	if (ago_s < MINUTE_S || e->has_arrived)
		return AGE_MINUTE;
	if (ago_s < HOUR_S)
		return AGE_HOUR;
	return ago_s < DAY_S ? AGE_DAY : AGE_OLD;
}

void hash_soon(struct folders *f, struct entry *e)
{
	e->held = e->is_delayed = true;
	link_append(&f->waiting[e->parent->mount][e->age][bits(e->size)], &e->delay);
	f->more = true;
}

static void queue_table(struct folders *f, struct missing_table *table)
{
	pthread_mutex_lock(&f->lock);
	f->missing_tables++;
	const struct entry *file = first_file(f, table->sha256);
	unsigned mount = file ? file->parent->mount : 0;
	link_append(&f->waiting[mount][HASHER_FOR_TABLE][bits(table->size)], &table->link);
	pthread_mutex_unlock(&f->lock);
}

void hash_for_table(struct folders *f, const struct hash_result *r)
{
	const struct entry *first = r->size >= PIECES_FILE_MIN ? first_file(f, r->sha256) : NULL;

	/* If another file has the hash, the table was asked for when that file was found. */
	if (!f->tables || !first || first->next || piece_store_has(f->tables, r->sha256) ||
		f->missing_tables >= MISSING_TABLES_MAX)
		return;
	struct missing_table *table = malloc(sizeof(*table));
	if (!table)
		return;
	*table = (struct missing_table){.size = r->size};
	memcpy(table->sha256, r->sha256, sizeof(table->sha256));
	queue_table(f, table);
	f->more = true;
}

/* ---- In the hasher's threads ---- */

void hash_wake(struct folders *f)
{
	(void)eventfd_write(f->wake_fd, 1);
}

/* Takes the last item out of the first queue of job->age that matches the query, and sets
 * job->mount. Returns NULL if there is none. */
static struct link *take(struct folders *f, const struct hash_query *query, struct hash_job *job)
{
	uint64_t below = query->below[job->age];
	unsigned end = below == UINT64_MAX ? SIZE_CLASSES : bits(below);

	for (unsigned i = 0; i < end; i++)
		for (unsigned mount = 0; mount < f->mount_count; mount++) {
			struct link *last = f->waiting[mount][job->age][i].prev;
			if (query->is_taken[mount] || link_alone(last))
				continue;
			link_remove(last);
			job->mount = mount;
			return last;
		}
	return NULL;
}

/* Takes a file of job->age out of its queue, and sets job->file. Returns the entry to be read, or
 * NULL. */
static const struct entry *take_file(
	struct folders *f, const struct hash_query *query, struct hash_job *job)
{
	for (struct link *l; (l = take(f, query, job));) {
		if (job->age != HASHER_FOR_TABLE) {
			struct entry *e = container_of(l, struct entry, delay);
			job->file = e;
			e->is_delayed = false;
			e->hashing = HASHING_NOW;
			return e;
		}
		struct missing_table *table = container_of(l, struct missing_table, link);
		const struct entry *e = first_file(f, table->sha256);
		f->missing_tables--;
		/* A file that has failed may still be listed, so each try takes a later one. */
		for (unsigned i = 0; e && e->next && i < table->failures; i++)
			e = e->next;
		if (e) {
			job->file = table;
			return e;
		}
		free(table);
	}
	return NULL;
}

bool hash_next(void *folders, const struct hash_query *query, struct hash_job *job)
{
	struct folders *f = folders;
	const struct entry *e = NULL;
	bool told;

	pthread_mutex_lock(&f->lock);
	for (unsigned i = 0; i <= HASHER_AGES && !e; i++) {
		job->age = hash_query_age(query, i);
		e = take_file(f, query, job);
	}
	if (e) {
		job->folder = tree_root(e)->fd;
		job->place = beneath_place_of(e->parent->place, e->name);
		job->disk = e->parent->volume.id[0];
		job->open = e->open;
		job->restless = e->restless;
		job->remote = e->parent->kind == BENEATH_REMOTE;
		job->hung = e->hung;
		(void)tree_path(e, job->path);
	}
	told = f->result_count == 0 || (e && e->size < BIG);
	pthread_mutex_unlock(&f->lock);
	if (!told)
		hash_wake(f);
	return e;
}

bool hash_is_hung(void *folders, const void *file, unsigned age)
{
	struct folders *f = folders;
	const struct entry *e = file;

	pthread_mutex_lock(&f->lock);
	if (age == HASHER_FOR_TABLE) { /* any file with the hash may be the one that is open */
		const struct missing_table *table = file;
		for (e = first_file(f, table->sha256); e && !e->hung;)
			e = e->next;
	}
	bool is_hung = e && e->hung;
	pthread_mutex_unlock(&f->lock);
	return is_hung;
}

void hash_done(void *folders, const struct hash_result *result)
{
	struct folders *f = folders;
	struct hash_result r = *result;
	bool enough;

	if (r.age == HASHER_FOR_TABLE) { /* only a wrong hash is passed on, and without a file */
		struct missing_table *table = r.file;
		if ((r.error == EAGAIN || r.error == ENOENT) && ++table->failures < TABLE_TRIES) {
			queue_table(f, table);
			return;
		}
		memcpy(r.sha256, table->sha256, sizeof(r.sha256));
		free(table);
		r.file = NULL;
		/* After any other error, the next start tries again. */
		if (r.error != 0 || memcmp(r.sha256, result->sha256, sizeof(r.sha256)) == 0)
			return;
	}
	pthread_mutex_lock(&f->lock);
	while (f->result_count == RESULTS_MAX && !f->closing)
		pthread_cond_wait(&f->room, &f->lock);
	if (!f->closing)
		f->results[f->result_count++] = r;
	else if (r.file && ((struct entry *)r.file)->gone)
		free(r.file);
	enough = f->result_count == RESULTS_TOLD;
	pthread_mutex_unlock(&f->lock);
	if (enough)
		hash_wake(f);
}

/* ---- In the thread of folders_process() ---- */

void hash_fini(struct folders *f)
{
	const struct hash_query all = {.below[HASHER_FOR_TABLE] = UINT64_MAX};
	struct hash_job job = {.age = HASHER_FOR_TABLE};

	for (struct link *l; (l = take(f, &all, &job));)
		free(container_of(l, struct missing_table, link));
}

static void take_result(struct folders *f, const struct hash_result *r)
{
	struct entry *e = r->file;
	bool again;

	pthread_mutex_lock(&f->lock);
	again = !e->gone &&
	        (e->hashing == HASHING_AGAIN || (e->hashing == HASHING_CLOSED && r->unsure));
	e->hashing = HASHING_NOT;
	e->held = false;
	e->restless = r->error == EAGAIN;
	if (again)
		hash_soon(f, e);
	pthread_mutex_unlock(&f->lock);
	if (again)
		return;
	if (e->gone) {
		free(e);
	} else if (e->state == ENTRY_WRITTEN || r->error == EAGAIN) {
		if (r->error == EAGAIN)
			events_left_out(f, e, FOLDERS_WRITTEN, 0);
		files_written(f, e);
	} else if (r->error == 0) {
		f->learned = true;
		files_read(f, e, r);
	} else if (r->error == ENOENT || r->error == ELOOP || r->error == ENOTDIR) {
		/* The path no longer leads to the file: it was deleted or replaced, or a folder
		 * above it was renamed. */
		char name[NAME_MAX + 1];
		snprintf(name, sizeof(name), "%s", e->name); /* e may be freed */
		files_written(f, e);
		scan_name(f, e->parent, name, true);
	} else {
		files_refused(f, e, r->error);
	}
}

void hash_results(struct folders *f)
{
	struct hash_result results[RESULTS_MAX];
	size_t count;

	pthread_mutex_lock(&f->lock);
	count = f->result_count;
	memcpy(results, f->results, count * sizeof(results[0]));
	f->result_count = 0;
	pthread_cond_broadcast(&f->room);
	pthread_mutex_unlock(&f->lock);
	for (size_t i = 0; i < count; i++)
		if (results[i].age == HASHER_FOR_TABLE)
			files_refute(f, results[i].sha256, &results[i].stamp);
		else
			take_result(f, &results[i]);
}
