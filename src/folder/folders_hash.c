/* SPDX-License-Identifier: BSD-2-Clause */
/* Passes the files to the hasher, smallest first, and applies its results. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "folder/folders_impl.h"

/* The hasher wakes the thread of folders_process() after this many results. A wakeup for each
 * result would cost more than hashing a small file. */
#define RESULTS_TOLD 64
#define BIG          (1 << 20) /* pending results are delivered before such a file is hashed */

static unsigned bits(uint64_t size)
{
	return size ? 64 - (unsigned)__builtin_clzll(size) : 0;
}

void hash_soon(struct folders *f, struct entry *e)
{
	struct entry **list = &f->waiting[bits(e->size)];

	e->held = true;
	e->next = *list;
	*list = e;
	f->more = true;
}

/* ---- In the hasher's threads ---- */

void hash_wake(struct folders *f)
{
	(void)eventfd_write(f->wake_fd, 1);
}

/* Pops the first file off a list, and frees those that have gone. Returns NULL if the list is
 * empty. */
static struct entry *take(struct entry **list)
{
	struct entry *e;

	while ((e = *list)) {
		*list = e->next;
		e->next = NULL;
		if (!e->gone)
			break;
		free(e);
	}
	return e;
}

bool hash_next(void *folders, uint64_t below, struct hash_job *job)
{
	struct folders *f = folders;
	unsigned end = below == UINT64_MAX ? SIZE_CLASSES : bits(below);
	struct entry *e = NULL;
	bool told;

	pthread_mutex_lock(&f->lock);
	for (unsigned i = 0; i < end && !e; i++)
		e = take(&f->waiting[i]);
	if (e) {
		e->hashing = HASHING_NOW;
		job->file = e;
		job->folder = tree_root(e)->fd;
		job->place = beneath_place_of(e->parent->place, e->name);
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

void hash_done(void *folders, const struct hash_result *result)
{
	struct folders *f = folders;
	bool enough;

	pthread_mutex_lock(&f->lock);
	while (f->result_count == RESULTS_MAX && !f->closing)
		pthread_cond_wait(&f->room, &f->lock);
	if (!f->closing)
		f->results[f->result_count++] = *result;
	else if (((struct entry *)result->file)->gone)
		free(result->file);
	enough = f->result_count == RESULTS_TOLD;
	pthread_mutex_unlock(&f->lock);
	if (enough)
		hash_wake(f);
}

/* ---- In the thread of folders_process() ---- */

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
		take_result(f, &results[i]);
}
