/* SPDX-License-Identifier: BSD-2-Clause */
/* What earlier fetches have left in the folder. Only this file removes anything but dht's own
 * temporary files, and only what a former list names and nobody has changed. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "share/fetch/list_impl.h"
#include "sys/fd.h"
#include "session/session.h"

#define NAMES_TOLD 10 /* most leftovers that the note names */

enum verdict { VERDICT_OPEN, VERDICT_UNCHANGED, VERDICT_CHANGED };

/* ---- Walking ---- */

struct walk {
	list_visitor *enter, *leave;
	void *arg;
	char path[PATH_MAX];
};

static bool walk_below(struct release *r, struct walk *w, size_t len)
{
	int fd = beneath_open_folder(r->target.top, len > 0 ? w->path : ".");
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
	bool is_whole = dir != NULL;
	struct stat st;

	if (!dir && fd >= 0)
		close(fd);
	for (const struct dirent *d; dir && (d = readdir(dir));) {
		unsigned char type = d->d_type;
		if (strcmp(d->d_name, ".") == 0 || strcmp(d->d_name, "..") == 0)
			continue;
		size_t end = len + (size_t)snprintf(w->path + len, sizeof(w->path) - len, "%s%s",
					   len > 0 ? "/" : "", d->d_name);
		if (type == DT_UNKNOWN && fstatat(fd, d->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0)
			type = (unsigned char)IFTODT(st.st_mode);
		if (end >= sizeof(w->path)) {
			is_whole = false;
		} else if (w->enter(r, w->path, type, w->arg) && type == DT_DIR) {
			is_whole = walk_below(r, w, end) && is_whole;
			if (w->leave)
				w->leave(r, w->path, type, w->arg);
		}
	}
	if (dir)
		closedir(dir);
	w->path[len] = '\0';
	return is_whole;
}

bool list_walk(
	struct release *r, const char *folder, list_visitor *enter, list_visitor *leave, void *arg)
{
	struct walk w = {enter, leave, arg, ""};

	snprintf(w.path, sizeof(w.path), "%s", folder);
	return walk_below(r, &w, strlen(w.path));
}

/* ---- Whose a name is ---- */

bool list_is_partial(const char *path, uint8_t sha256[static 32])
{
	memset(sha256, 0, 32);
	enum part_kind kind = part_name_parse(path, sha256);
	return kind == PART_DOWNLOAD || kind == PART_LIST || kind == PART_STAGED ||
	       strcmp(dest_last_name(path), HIDDEN_TEMP) == 0;
}

static bool is_named(const struct release *r, const struct sums_entry *e, const char *name)
{
	return e && e < r->former.entries + r->former.count && strcmp(e->name, name) == 0;
}

enum sums_access list_former_access(const struct release *r, const char *name)
{
	enum sums_access access = SUMS_PUBLIC;

	for (const struct sums_entry *e = sums_find(&r->former, name); is_named(r, e, name); e++)
		access = e->access > access ? e->access : access;
	return access;
}

/* Compares a file or link with the former entries of its name, from `first` on. */
static bool matches_former(struct release *r, const struct sums_entry *first)
{
	const char *path = first->name, *name;
	uint8_t sha256[32];
	struct stat st;
	bool is_hashed = false, is_same = false;
	int fd = beneath_open_file(r->target.top, path, &st);
	int folder = fd < 0 ? dest_folder_parent(&r->target, path, false, &name) : -1;

	for (const struct sums_entry *e = first; is_named(r, e, path) && !is_same; e++) {
		if (e->kind == SUMS_LINK)
			is_same = folder >= 0 && dest_is_link_to(folder, name, e->target);
		if (fd < 0 || !sums_is_file(e) ||
			(e->size != SUMS_NO_SIZE && e->size != (uint64_t)st.st_size))
			continue;
		is_hashed = is_hashed || list_hash(r, path, fd, &st, sha256, NULL) == 0;
		is_same = is_hashed && memcmp(sha256, e->sha256, sizeof(sha256)) == 0;
	}
	fd_close(fd);
	return is_same;
}

/* Whether a former list names this file or link as it is. Before a removal `is_fresh` is set,
 * because hours may have passed since the plan. */
static bool is_unchanged(struct release *r, const char *path, bool is_fresh)
{
	const struct sums_entry *first = sums_find(&r->former, path);

	if (!first)
		return false;
	uint8_t *verdict = &r->verdicts[first - r->former.entries];
	if (is_fresh || *verdict == VERDICT_OPEN)
		*verdict = matches_former(r, first) ? VERDICT_UNCHANGED : VERDICT_CHANGED;
	return *verdict == VERDICT_UNCHANGED;
}

bool list_is_stale(const struct release *r, const char *path)
{
	struct stat st;
	int fd = beneath_open_file(r->target.top, path, &st);

	if (fd < 0)
		return beneath_stat(r->target.top, path, &st) == 0 && S_ISLNK(st.st_mode);
	bool is_free = flock(fd, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK;
	close(fd);
	return is_free;
}

/* ---- What is in the way ---- */

struct clearing {
	bool removes;
	int error;
};

static bool clear_one(struct release *r, const char *path, unsigned char type, void *arg)
{
	struct clearing *c = arg;
	uint8_t sha256[32];

	if (type == DT_DIR || c->error != 0)
		return c->error == 0;
	if (list_is_partial(path, sha256) ? !list_is_stale(r, path)
					  : !is_unchanged(r, path, c->removes))
		c->error = ENOTEMPTY;
	else if (c->removes && (c->error = dest_folder_remove(&r->target, path)) == 0)
		r->deleted++;
	return true;
}

static bool clear_folder(struct release *r, const char *path, unsigned char type, void *arg)
{
	struct clearing *c = arg;

	(void)type;
	if (c->removes && c->error == 0)
		c->error = dest_folder_remove(&r->target, path);
	return true;
}

static int clear(struct release *r, const char *path, bool removes)
{
	struct clearing c = {.removes = removes};
	struct stat st;

	if (beneath_stat(r->target.top, path, &st) != 0)
		return errno;
	if (!S_ISDIR(st.st_mode)) {
		clear_one(r, path, DT_REG, &c);
		return c.error == ENOTEMPTY ? ENOTDIR : c.error;
	}
	if (!list_walk(r, path, clear_one, clear_folder, &c) && c.error == 0)
		c.error = ENOTEMPTY;
	clear_folder(r, path, DT_DIR, &c);
	return c.error;
}

bool list_may_clear(struct release *r, const char *path)
{
	return clear(r, path, false) == 0;
}

int list_clear(struct release *r, const char *path)
{
	/* All or nothing: a file may have been changed since the plan. */
	memset(r->verdicts, VERDICT_OPEN, r->former.count);
	int error = clear(r, path, false);
	return error ? error : clear(r, path, true);
}

/* ---- Leftovers ---- */

static bool is_listed(struct release *r, const char *name)
{
	return sums_find(&r->sums, name) || sums_has_below(&r->sums, name) ||
	       list_has_alias(r, name);
}

static bool count_entry(struct release *r, const char *path, unsigned char type, void *count)
{
	(void)r, (void)path, (void)type;
	++*(size_t *)count;
	return false;
}

bool list_is_leftover(struct release *r, const struct sums_entry *e)
{
	size_t inside = 0;
	struct stat st;

	if (is_listed(r, e->name) || beneath_stat(r->target.top, e->name, &st) != 0)
		return false;
	if (e->kind != SUMS_FOLDER)
		return e->kind == SUMS_LINK ? S_ISLNK(st.st_mode) : S_ISREG(st.st_mode);
	return S_ISDIR(st.st_mode) && list_walk(r, e->name, count_entry, NULL, &inside) &&
	       inside == 0;
}

/* Like list_is_leftover(), but true only once for a name. */
static bool is_first_leftover(struct release *r, const struct sums_entry *e)
{
	for (const struct sums_entry *other = sums_find(&r->former, e->name); other < e; other++)
		if (list_is_leftover(r, other))
			return false;
	return list_is_leftover(r, e);
}

uint64_t list_leftover_bytes(struct release *r, const struct list_disk *disk)
{
	uint64_t bytes = 0;
	struct stat st;

	for (size_t i = 0; i < r->former.count; i++) {
		const struct sums_entry *e = &r->former.entries[i];
		if (sums_is_file(e) && is_first_leftover(r, e) &&
			beneath_stat(r->target.top, e->name, &st) == 0 &&
			st.st_dev == disk->device && is_unchanged(r, e->name, false))
			bytes += list_freed_by(r, e->name);
	}
	return bytes;
}

/* Removes the folders above a path, as far as they are empty and not in the list. */
static void prune(struct release *r, const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s", name);
	for (char *slash; !r->conf->is_dry && (slash = strrchr(path, '/'));) {
		*slash = '\0';
		if (is_listed(r, path))
			return;
		if (beneath_stat(r->target.top, path, &st) == 0 &&
			(!S_ISDIR(st.st_mode) || dest_folder_remove(&r->target, path) != 0))
			return;
	}
}

static void delete_one(struct release *r, const char *path)
{
	if (r->conf->is_dry) {
		list_differs(r, "delete", path);
		return;
	}
	const char *name;
	(void)list_find_disk(
		r, dest_folder_parent(&r->target, path, false, &name)); /* to flush it */
	int error = dest_folder_remove(&r->target, path);
	if (error == 0)
		r->deleted++;
	else if (error != ENOENT)
		fault_set(r->fault, fault_file_status(error), "file", NULL,
			"cannot delete %s/%s: %s", r->conf->folder, path, strerror(error));
}

void list_delete(struct release *r, bool warns)
{
	/* Backwards, so that a folder comes after its contents. */
	for (size_t i = r->former.count; i-- > 0;) {
		const struct sums_entry *e = &r->former.entries[i];
		if (!is_first_leftover(r, e)) {
			/* A fetch that was killed may have removed the name, but not its folder. */
		} else if (e->kind == SUMS_FOLDER || is_unchanged(r, e->name, true)) {
			delete_one(r, e->name);
		} else if (warns) {
			list_wipe(r);
			console_warn(&r->session->console,
				"%s/%s is not in the list, but was changed, so it stays",
				r->conf->folder, e->name);
		}
		if (!is_listed(r, e->name))
			prune(r, e->name);
	}
}

void list_delete_early(struct release *r)
{
	char staged[LIST_PATH_MAX];

	for (struct item *first = r->items; first < r->items + r->count; first++) {
		struct item *it = first->source ? list_first_wanted(first) : NULL;
		if (!it || is_listed(r, first->source) || !is_unchanged(r, first->source, false))
			continue;
		list_staged_path(it, staged);
		if (dest_folder_rename(&r->target, first->source, staged) != 0)
			continue;
		list_resume(r, it);
		/* If it cannot be taken as it is, it is copied from there. */
		free(first->source);
		first->source = strdup(staged);
	}
	list_delete(r, false); /* the end of the fetch warns */
}

/* Whether no fetch can use this partial file once the folder has the list. Only the partial files
 * of other releases are worth keeping. */
static bool is_spent(const struct release *r, const struct sums_entry *e)
{
	uint8_t key[32];

	line_release_key(r->own_sha256, key);
	return list_find_hash(r, e->sha256) || memcmp(e->sha256, r->own_sha256, 32) == 0 ||
	       memcmp(e->sha256, key, 32) == 0 || part_name_parse(e->name, NULL) == PART_LIST ||
	       memcmp(e->sha256, (uint8_t[32]){0}, 32) == 0; /* a temporary name, or a backup */
}

void list_delete_partial(struct release *r, bool spent)
{
	for (size_t i = 0; i < r->partial.count; i++) {
		const struct sums_entry *e = &r->partial.entries[i];
		if (is_spent(r, e) != spent || !list_is_stale(r, e->name))
			continue;
		if (spent)
			(void)dest_folder_remove(&r->target, e->name);
		else
			delete_one(r, e->name);
		if (r->conf->deletes)
			prune(r, e->name);
	}
}

static bool tell_extra(struct release *r, const char *path, unsigned char type, void *arg)
{
	const struct sums_entry *old = sums_find(&r->former, path);
	uint8_t sha256[32];

	(void)arg;
	if (hidden_is_own(path) || strcmp(path, "lost+found") == 0)
		return false;
	if (type == DT_DIR || is_listed(r, path) || list_is_partial(path, sha256) ||
		(old && is_unchanged(r, path, false)) || list_own_may_replace(r, path))
		return true;
	if (r->conf->deletes)
		list_differs(r, "extra", path);
	else
		list_note(r, "%s/%s is in no list", r->conf->folder, path);
	return true;
}

void list_tell_extras(struct release *r)
{
	if (r->target.top >= 0 && !list_walk(r, "", tell_extra, NULL, NULL))
		list_note(r, "not all folders in %s can be read: they may have further files",
			r->conf->folder);
}

size_t list_tell_leftovers(struct release *r)
{
	char names[PATH_MAX] = "";
	size_t count = 0, len = 0;

	for (size_t i = 0; i < r->former.count + r->partial.count; i++) {
		bool is_former = i < r->former.count;
		const struct sums_entry *e = is_former ? &r->former.entries[i]
		                                       : &r->partial.entries[i - r->former.count];
		if (is_former ? !is_first_leftover(r, e)
			      : is_spent(r, e) || !list_is_stale(r, e->name))
			continue;
		if (count++ < NAMES_TOLD)
			len += (size_t)snprintf(names + len, sizeof(names) - len, "%s%.200s",
				len > 0 ? ", " : "", e->name);
	}
	if (count > NAMES_TOLD)
		snprintf(names + len, sizeof(names) - len, " and %zu more", count - NAMES_TOLD);
	if (count > 0)
		list_note(r,
			"left over from earlier releases in %s: %s; --delete removes %s if "
			"unchanged",
			r->conf->folder, names, count > 1 ? "them" : "it");
	return count;
}
