/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/update/old_files.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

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
	guess_fini(&o->guess);
	free(o->notes);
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

/* Returns the most private access that a list gives the name, or a folder between it and the top.
 */
static enum sums_access inner_access(const struct sums *sums, const char *name)
{
	enum sums_access access = SUMS_PUBLIC;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", name);
	do
		access = stricter(access, former_access(sums, path));
	while (go_up(path));
	return access;
}

static enum sums_access listed_access(const struct sums *sums, const char *name)
{
	return stricter(sums->top, inner_access(sums, name));
}

/* The inner access by the modes on the disk, which the user may have changed. */
static enum sums_access found_access(int top, const char *name, struct stat st)
{
	enum sums_access access = sums_access_of(st.st_mode);
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", name);
	while (go_up(path)) {
		bool is_there = fstatat(top, path, &st, AT_SYMLINK_NOFOLLOW) == 0;
		access = stricter(access, is_there ? sums_access_of(st.st_mode) : SUMS_OWNER);
	}
	return access;
}

static enum sums_access inner_privacy(const struct old_files *o, const struct item *it)
{
	const struct update *u = o->update;
	mode_t mode = S_ISREG(it->old_mode) ? update_mode(u, it, it->old_mode) : 0666 & ~u->umask;

	return stricter(inner_access(o->base.sums, it->entry->name), sums_access_of(mode));
}

unsigned old_files_privacy(const struct old_files *o, const struct item *it)
{
	return o->base.sums->top + inner_privacy(o, it);
}

/* ---- The guess ---- */

/* What guesses have found out about a former entry, as many of them compare the same. */
struct old_note {
	bool is_known, stays;
	uint8_t access; /* the inner one */
};

struct guessing {
	struct old_files *files;
	enum sums_access most_private;
};

static enum guess_fate judge_old(void *arg, const struct sums_entry *old)
{
	const struct guessing *g = arg;
	const struct old_files *o = g->files;
	const struct sums *sums = &o->base.former->sums;
	struct old_note *note = &o->notes[old - sums->entries];

	/* A file that has only moved stays too. */
	if (!note->is_known)
		*note = (struct old_note){true,
			sums_find(o->base.sums, old->name) ||
				update_find_hash(o->update, old->sha256),
			(uint8_t)inner_access(sums, old->name)};
	if (note->access > g->most_private)
		return GUESS_BARRED;
	return note->stays ? GUESS_STAYS : GUESS_VANISHES;
}

/* Returns NULL if there is none. */
static const struct sums_entry *guess_old(struct old_files *o, const struct item *it)
{
	const struct sums *old = &o->base.former->sums;
	struct guessing g = {o, MIN(old->top, inner_access(o->base.sums, it->entry->name))};

	if (!o->notes && (o->notes = calloc(old->count, sizeof(*o->notes))))
		guess_init(&o->guess, old);
	return guess_pick(&o->guess, it->entry, judge_old, &g);
}

/* Whether the guess is likely enough to tell the user if it gives no delta. */
static bool replaces_large_file(struct old_files *o, const struct item *it)
{
	const struct sums_entry *e = it->batched == SMALL_LARGE ? guess_old(o, it) : NULL;

	return e && !o->notes[e - o->base.former->sums.entries].stays;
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
	enum sums_access usual = sums_access_of(0666 & ~o->update->umask);
	bool is_public = listed == SUMS_PUBLIC && found <= usual;
	bool may_guess = found <= stricter(usual, o->base.former->sums.top) &&
	                 found <= inner_privacy(o, it);
	bool is_more_private = listed > listed_access(o->base.sums, it->entry->name) ||
	                       found > stricter(o->base.sums->top, inner_privacy(o, it));

	if (is_more_private || (!may_guess && !has_old_name(o, it)))
		return false;
	return exposure_is_served(&o->update->fetcher->fetch.exposure, fd) ||
	       (is_public && is_as_listed(o, name, fd, st));
}

static int open_old(void *arg, const void *item)
{
	struct old_files *o = arg;
	const struct item *it = item;
	const struct sums_entry *e = has_old_name(o, it) ? it->entry : guess_old(o, it);
	const struct dest_folder *old = o->base.former->folder;
	struct stat st;

	if (!e)
		return -1;
	int fd = old->avoids_mounts ? beneath_open_file_in_mount(old->top, e->name, &st)
	                            : beneath_open_file(old->top, e->name, &st);
	if (fd >= 0 && !may_use(o, it, e->name, fd, &st))
		fd_clear(&fd);
	return fd;
}

struct old_file old_files_find(struct old_files *o, const struct item *it)
{
	bool is_new = !has_old_name(o, it);

	if (is_new && o->base.former->sums.count == 0)
		return (struct old_file){};
	return (struct old_file){open_old, o, it, is_new && !replaces_large_file(o, it)};
}
