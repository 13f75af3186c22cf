/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/update/old_files.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "share/update/update_impl.h"
#include "sys/fd.h"

#define HASH_MAX (64 << 20) /* to read a larger file might take longer than its delta saves */

void old_files_init(struct old_files *o, struct update *u)
{
	*o = (struct old_files){u, .base = {u->former, u->sums}};
	if (u->base.former)
		o->base = u->base;
}

void old_files_fini(struct old_files *o)
{
	free(o->by_name);
	free(o->by_size);
}

/* ---- Privacy ---- */

static enum sums_access stricter(enum sums_access a, enum sums_access b)
{
	return a > b ? a : b;
}

/* Cuts off the last component. Returns false if there is only one. */
static bool go_up(char *path)
{
	char *slash = strrchr(path, '/');

	if (slash)
		*slash = '\0';
	return slash != NULL;
}

/* Returns the most private access that a list gives the name, or a folder above it. */
static enum sums_access listed_access(const struct sums *sums, const char *name)
{
	enum sums_access access = sums->top;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", name);
	do
		access = stricter(access, former_access(sums, path));
	while (go_up(path));
	return access;
}

/* The same by the modes on the disk, which the user may have changed. */
static enum sums_access found_access(int top, const char *name, struct stat st)
{
	enum sums_access access = exposure_of_mode(st.st_mode);
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", name);
	while (go_up(path)) {
		bool is_there = fstatat(top, path, &st, AT_SYMLINK_NOFOLLOW) == 0;
		access = stricter(access, is_there ? exposure_of_mode(st.st_mode) : SUMS_OWNER);
	}
	return access;
}

enum sums_access old_files_privacy(const struct old_files *o, const struct item *it)
{
	const struct update *u = o->update;
	mode_t mode = S_ISREG(it->old_mode) ? update_mode(u, it, it->old_mode) : 0666 & ~u->umask;

	return stricter(listed_access(o->base.sums, it->entry->name), exposure_of_mode(mode));
}

/* ---- The guess ---- */

static int by_size(const void *a, const void *b)
{
	const struct sums_entry *const *x = a, *const *y = b;

	return ((*x)->size > (*y)->size) - ((*x)->size < (*y)->size);
}

static int compare_last_names(const struct sums_entry *a, const struct sums_entry *b)
{
	return strcmp(dest_last_name(a->name), dest_last_name(b->name));
}

static int by_name(const void *a, const void *b)
{
	const struct sums_entry *const *x = a, *const *y = b;
	int order = compare_last_names(*x, *y);

	return order ? order : by_size(a, b);
}

/* A file that has only moved is no older version of another. Without memory, nothing is guessed. */
static void collect_vanished(struct old_files *o)
{
	const struct sums *old = &o->base.former->sums;

	o->is_collected = true;
	o->by_name = calloc(old->count + 1, sizeof(struct sums_entry *));
	o->by_size = calloc(old->count + 1, sizeof(struct sums_entry *));
	for (size_t i = 0; o->by_name && o->by_size && i < old->count; i++) {
		const struct sums_entry *e = &old->entries[i];
		if (!sums_is_file(e) || sums_find(o->base.sums, e->name) ||
			update_find_hash(o->update, e->sha256) ||
			listed_access(old, e->name) != SUMS_PUBLIC)
			continue;
		o->by_name[o->count] = o->by_size[o->count] = e;
		o->count++;
	}
}

/* Returns the vanished file of the nearest size, or NULL. is_namesake: it must have e's last name.
 */
static const struct sums_entry *find_nearest(
	const struct old_files *o, const struct sums_entry *e, bool is_namesake)
{
	const struct sums_entry **sorted = is_namesake ? o->by_name : o->by_size, *best = NULL;
	size_t low = 0, high = o->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if ((is_namesake ? by_name : by_size)(&sorted[middle], &e) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (size_t i = low > 0 ? low - 1 : 0; i <= low && i < o->count; i++) {
		if (is_namesake && compare_last_names(sorted[i], e) != 0)
			continue;
		if (!best || sorted[i]->size - e->size < e->size - best->size)
			best = sorted[i];
	}
	return best;
}

/* There must be a vanished file. */
static const char *guess_name(struct old_files *o, const struct sums_entry *e)
{
	if (!o->is_sorted) {
		qsort(o->by_name, o->count, sizeof(struct sums_entry *), by_name);
		qsort(o->by_size, o->count, sizeof(struct sums_entry *), by_size);
		o->is_sorted = true;
	}
	const struct sums_entry *namesake = find_nearest(o, e, true);
	return (namesake ? namesake : find_nearest(o, e, false))->name;
}

/* ---- Opening ---- */

static bool has_old_name(const struct old_files *o, const struct item *it)
{
	if (o->base.former->folder == o->update->target)
		return S_ISREG(it->old_mode);
	const struct sums_entry *e = sums_find(&o->base.former->sums, it->entry->name);
	return e && sums_is_file(e);
}

/* It checks the open file, because another user may put any file under that name at any time. */
static bool is_as_listed(struct old_files *o, const char *name, int fd, const struct stat *st)
{
	struct fetcher *f = o->update->fetcher;
	const struct user_cache_key key = user_cache_key(fd, st);
	uint8_t sha256[32];

	if (!former_has_file(o->base.former, name, (uint64_t)st->st_size, NULL))
		return false;
	bool is_known = st->st_size > HASH_MAX ? user_cache_find(&f->fetch.cache, &key, sha256)
	                                       : fetcher_hash(f, name, fd, st, sha256, NULL) == 0;
	return is_known && former_has_file(o->base.former, name, (uint64_t)st->st_size, sha256);
}

static bool may_use(
	struct old_files *o, const struct item *it, const char *name, int fd, const struct stat *st)
{
	enum sums_access listed = listed_access(&o->base.former->sums, name);
	enum sums_access found = found_access(o->base.former->folder->top, name, *st);
	/* The umask alone makes no file of a list private. */
	bool is_public = listed == SUMS_PUBLIC &&
	                 found <= exposure_of_mode(0666 & ~o->update->umask);
	bool is_more_private = listed > listed_access(o->base.sums, it->entry->name) ||
	                       found > old_files_privacy(o, it);

	if (is_more_private || (!is_public && !has_old_name(o, it)))
		return false;
	return exposure_is_served(&o->update->fetcher->fetch.exposure, fd) ||
	       (is_public && is_as_listed(o, name, fd, st));
}

static int open_old(void *arg, const void *item)
{
	struct old_files *o = arg;
	const struct item *it = item;
	const char *name = has_old_name(o, it) ? it->entry->name : guess_name(o, it->entry);
	struct stat st;
	int fd = beneath_open_file(o->base.former->folder->top, name, &st);

	if (fd >= 0 && !may_use(o, it, name, fd, &st))
		fd_clear(&fd);
	return fd;
}

struct old_file old_files_find(struct old_files *o, const struct item *it)
{
	bool is_new = !has_old_name(o, it);

	if (is_new && !o->is_collected)
		collect_vanished(o);
	return is_new && o->count == 0 ? (struct old_file){0} : (struct old_file){open_old, o, it};
}
