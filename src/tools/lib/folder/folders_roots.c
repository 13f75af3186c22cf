/* SPDX-License-Identifier: BSD-2-Clause */
/* The roots: the folders and files that the user has named to be shared. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "folder/folders_impl.h"
#include "folder/privacy.h"

#define RENAMES_MAX 3 /* how often a file may be renamed during one check */

static const struct root *root_of(const struct folders *f, const struct entry *top)
{
	for (size_t i = 0; i < f->root_count; i++)
		if (f->roots[i].folder == top)
			return &f->roots[i];
	return NULL;
}

const char *roots_only(const struct folders *f, const struct entry *folder)
{
	const struct root *r = folder->parent ? NULL : root_of(f, folder);

	return r ? r->where.only : "";
}

static bool join(const char *folder, const char *name, char path[static PATH_MAX])
{
	const char *slash = name[0] && strcmp(folder, "/") != 0 ? "/" : "";

	return snprintf(path, PATH_MAX, "%s%s%s", folder, slash, name) < PATH_MAX;
}

bool roots_path(const struct folders *f, const struct entry *e, char path[static PATH_MAX])
{
	const struct root *r = root_of(f, tree_root(e));
	char below[PATH_MAX];

	return r && tree_path(e, below) && join(r->where.path, e->parent ? below : "", path);
}

bool roots_have(const struct folders *f, const struct entry *folder, const char *name)
{
	char in[PATH_MAX], path[PATH_MAX], named[PATH_MAX];

	if (roots_only(f, folder)[0])
		return false; /* this is the file that the user has named */
	for (size_t i = 0; i < f->root_count; i++) {
		const struct root_path *root = &f->roots[i].where;
		if (f->roots[i].folder &&
			strcmp(root->only[0] ? root->only : strrchr(root->path, '/') + 1, name) ==
				0 &&
			roots_path(f, folder, in) && join(in, name, path) &&
			join(root->path, root->only, named) && strcmp(path, named) == 0)
			return true;
	}
	return false;
}

/* Drops a shared path that has gone. Its files may also lie below another shared path, whose scan
 * has skipped them, so a full scan is scheduled. */
static void lose_top(struct folders *f, struct root *r)
{
	if (!r->folder)
		return;
	pthread_mutex_lock(&f->lock);
	r->shared = (struct folders_top){};
	pthread_mutex_unlock(&f->lock);
	files_lost(f, r->folder);
	r->folder = NULL;
	scan_all(f);
}

/* Whether the same folder or file is already open under another shared path. */
static bool is_double(const struct folders *f, const struct root *r)
{
	for (size_t i = 0; i < f->root_count; i++) {
		const struct root *other = &f->roots[i];
		if (other != r && other->folder && strcmp(other->where.path, r->where.path) == 0 &&
			strcmp(other->where.only, r->where.only) == 0)
			return true;
	}
	return false;
}

/* Adds an opened shared path to the tree, under the name that the user gave. Takes ownership of fd.
 * Returns 0 or an errno. */
static int add_top(struct folders *f, struct root *r, int fd)
{
	char name[PATH_MAX];

	if (is_double(f, r)) {
		close(fd);
		return 0;
	}
	if (r->fd < 0) {
		r->fd = fd;
	} else {
		(void)dup3(fd, r->fd, O_CLOEXEC);
		close(fd);
	}
	strcpy(name, r->where.given);
	pthread_mutex_lock(&f->lock);
	r->folder = tree_add(&f->tree, NULL, r->where.only[0] ? dirname(name) : name, ENTRY_FOLDER);
	if (r->folder)
		r->folder->fd = r->fd;
	if (r->folder && !r->where.only[0])
		r->shared = (struct folders_top){r->where.device, r->where.inode};
	pthread_mutex_unlock(&f->lock);
	if (!r->folder)
		return ENOMEM;
	r->folder->round = f->round;
	scan_add(f, r->folder);
	return 0;
}

static void check_root(struct folders *f, struct root *r)
{
	struct fs_thread *thread = f->fs;

	thread->where = r->where;
	if (r->folder)
		(void)fs_thread_set_base(thread, r->fd);
	if (!hang_call(f, r->folder ? fs_thread_check_root : fs_thread_open_root, NULL, r) ||
		!thread->is_new)
		return;
	lose_top(f, r);
	r->where = thread->where;
	int err = thread->error ? thread->error : add_top(f, r, thread->fd);
	thread->fd = -1;
	if (err && !r->told)
		events_send(f, &(struct folders_event){
				       .kind = FOLDERS_TROUBLE,
				       .reason = FOLDERS_UNREADABLE,
				       .path = r->where.given,
				       .text = strerror(err),
				       .error = err,
			       });
	f->counts.left_out[FOLDERS_UNREADABLE] += (err != 0) - (size_t)r->told;
	r->told = err != 0;
}

void roots_check(struct folders *f)
{
	for (size_t i = 0; i < f->root_count && !f->interrupted; i++)
		if (f->roots[i].where.given[0] && !hang_has_root(f, &f->roots[i]))
			check_root(f, &f->roots[i]);
}

/* ---- Other paths ---- */

static struct root *find_root(struct folders *f, const char *given)
{
	for (size_t i = 0; i < f->root_count; i++)
		if (strcmp(f->roots[i].where.given, given) == 0)
			return &f->roots[i];
	return NULL;
}

static void remove_root(struct folders *f, struct root *r)
{
	lose_top(f, r);
	/* Let go of the folder, so that its disk can be unmounted, but keep the number. */
	if (r->fd >= 0)
		(void)dup3(f->wake_fd, r->fd, O_CLOEXEC);
	for (size_t i = 0; i < f->hang_count; i++)
		if (f->hangs[i].root == r)
			f->hangs[i].root = NULL;
	f->counts.left_out[FOLDERS_UNREADABLE] -= r->told;
	r->told = false;
	r->where = (struct root_path){};
}

static void add_root(struct folders *f, const char *given)
{
	struct root *r = find_root(f, "");

	if (!r) {
		pthread_mutex_lock(&f->lock);
		r = &f->roots[f->root_count++];
		r->fd = -1;
		pthread_mutex_unlock(&f->lock);
	}
	snprintf(r->where.given, sizeof(r->where.given), "%s", given);
}

void folders_set_paths(struct folders *f, const char *const *paths, size_t count)
{
	for (struct root *r = f->roots; r < f->roots + f->root_count; r++) {
		size_t i = 0;
		while (i < count && strcmp(paths[i], r->where.given) != 0)
			i++;
		if (i == count && r->where.given[0])
			remove_root(f, r);
	}
	for (size_t i = 0; i < count; i++)
		if (!find_root(f, paths[i]))
			add_root(f, paths[i]);
	f->roots_ms = 1; /* check them at once */
}

/* ---- From any thread ---- */

size_t folders_tops(struct folders *f, struct folders_top *out, size_t most)
{
	pthread_mutex_lock(&f->lock);
	size_t count = f->root_count < most ? f->root_count : most;
	for (size_t i = 0; i < count; i++)
		out[i] = f->roots[i].shared;
	pthread_mutex_unlock(&f->lock);
	return count;
}

/* The descriptor of the i-th shared path if that is a folder, otherwise -1. Returns false if there
 * are fewer paths. */
static bool top_of(struct folders *f, size_t i, int *fd)
{
	pthread_mutex_lock(&f->lock);
	bool exists = i < f->root_count;
	*fd = exists && f->roots[i].shared.inode != 0 ? f->roots[i].fd : -1;
	pthread_mutex_unlock(&f->lock);
	return exists;
}

bool folders_stat_top(struct folders *f, size_t top, struct stat *st)
{
	int folder;
	bool exists = top_of(f, top, &folder);

	if (folder < 0 || fstat(folder, st) != 0)
		*st = (struct stat){};
	return exists;
}

int folders_open_below(struct folders *f, size_t top, const char *path)
{
	struct stat st;
	int folder;

	(void)top_of(f, top, &folder);
	errno = ENOENT;
	return folder >= 0 ? beneath_open_file(folder, path, &st) : -1;
}

/* Whether `path` is below the open folder, can be opened, and is the file `own`. */
static bool leads_to(int folder, const char *path, const struct stat *own, unsigned how)
{
	char top[PATH_MAX];
	struct stat st;

	if (!beneath_path_of(folder, top))
		return false;
	size_t len = strcmp(top, "/") == 0 ? 0 : strlen(top);
	if (strncmp(path, top, len) != 0 || path[len] != '/')
		return false;
	int fd = beneath_open_file(folder, path + len + 1, &st);
	if (fd < 0)
		return false;
	struct privacy_memo memo = {};
	bool qualifies = how == FOLDERS_ANY ||
	                 privacy_is_public(&memo, folder, path + len + 1, fd, &st);
	privacy_memo_fini(&memo);
	close(fd);
	return qualifies && st.st_dev == own->st_dev && st.st_ino == own->st_ino;
}

bool folders_hold(struct folders *f, int fd, unsigned how)
{
	char path[PATH_MAX], before[PATH_MAX] = "";
	struct stat own;
	int top;

	for (int n = 0; n < RENAMES_MAX && beneath_path_of(fd, path) && strcmp(path, before) != 0;
		n++) {
		for (size_t i = 0; top_of(f, i, &top); i++)
			if (top >= 0 && fstat(fd, &own) == 0 && leads_to(top, path, &own, how))
				return true;
		strcpy(before, path);
	}
	return false;
}
