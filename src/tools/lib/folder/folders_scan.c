/* SPDX-License-Identifier: BSD-2-Clause */
/* Scans folders for the files in them. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sys/clock.h"
#include "folder/folders_impl.h"
#include "folder/hidden.h"
#include "folder/part_name.h"
#include "sys/fd.h"

#define SLICE_MS 20

#define ROOTS_MS 2000 /* how often to check that the shared folders still exist */

/* The pause between full scans. It is BLIND_MS if some folders cannot be watched. Otherwise it is
 * SELDOM_MS, to catch what inotify misses, such as writes through a hard link outside the folders.
 * It is always at least AGAIN_TIMES the duration of the last scan. */
#define BLIND_MS    2000
#define SELDOM_MS   600000
#define AGAIN_TIMES 50
#define LATE_MS     60000 /* warn the user if the pause is longer than this */

void scan_add(struct folders *f, struct entry *folder)
{
	if (folder == f->reading)
		f->reread = true;
	if (folder->held)
		return;
	folder->held = true;
	folder->next = f->unread;
	f->unread = folder;
}

/* ---- Full scans ---- */

void scan_all(struct folders *f)
{
	f->scan_ms = f->rest_ms + 1;
}

static void begin(struct folders *f, uint64_t now_ms)
{
	f->scan_ms = 0;
	f->all = true;
	f->has_missed = false;
	f->round++;
	f->blind = false;
	f->began_ms = now_ms;
	for (size_t i = 0; i < f->root_count; i++)
		if (f->roots[i].folder) {
			f->roots[i].folder->round = f->round;
			scan_add(f, f->roots[i].folder);
		}
}

static void end(struct folders *f)
{
	uint64_t now_ms = clock_boot_ms();

	f->all = false;
	f->took_ms = now_ms - f->began_ms;
	f->rest_ms = now_ms + f->took_ms;
	for (size_t i = 0; i < f->root_count; i++)
		if (f->roots[i].folder)
			files_sweep(f, f->roots[i].folder);
}

static void plan_next(struct folders *f)
{
	uint64_t least_ms = f->blind ? BLIND_MS : SELDOM_MS, pause_ms = f->took_ms * AGAIN_TIMES;
	char text[160];
	uint64_t due_ms = clock_boot_ms() + (pause_ms > least_ms ? pause_ms : least_ms);

	if (f->scan_ms == 0 || due_ms < f->scan_ms)
		f->scan_ms = due_ms;
	f->planned_blind = f->blind;
	if (!f->blind || pause_ms < LATE_MS || f->told_seldom)
		return;
	f->told_seldom = true;
	snprintf(text, sizeof(text),
		"some folders do not report changes, and a scan of all folders takes long: new "
		"files there are seen after up to %u minutes",
		(unsigned)((pause_ms + f->took_ms) / 60000 + 1));
	events_send(f, &(struct folders_event){.kind = FOLDERS_NOTE, .text = text});
}

/* Schedules a full scan if the mount table has changed, which inotify does not report. On a machine
 * with containers mounts may change all the time, so these scans too are limited to 2% of the
 * time. */
static void check_mounts(struct folders *f)
{
	uint64_t due_ms = f->rest_ms + f->took_ms * AGAIN_TIMES + 1;

	if (fd_is_ready(f->mounts_fd, POLLPRI, 0) && (f->scan_ms == 0 || due_ms < f->scan_ms))
		f->scan_ms = due_ms;
}

/* ---- What is in a folder ---- */

bool scan_is_shared(const struct folders *f, const struct entry *folder, const char *name)
{
	const char *only = roots_only(f, folder);

	if (only[0])
		return strcmp(only, name) == 0;
	if (hidden_is_old_list(name))
		return false;
	return !part_name_is_unshared(name) && (!hidden_is_own(name) || hidden_is_stage(name));
}

static bool means_gone(int error)
{
	return error == ENOENT || error == ENOTDIR || error == ELOOP;
}

/* Tells the links that stay within the shared folder from those that may lead out of it. */
static enum folders_reason reason_of_link(const struct entry *folder, unsigned climb)
{
	for (; climb > 0 && folder->parent; climb--)
		folder = folder->parent;
	return climb == 0 ? FOLDERS_INNER_LINK : FOLDERS_LINK;
}

/* Handles one name in a folder. st and climb are valid only if error is 0. A path that the user has
 * also named directly is skipped here, so that it counts only once. */
static void found(struct folders *f, struct entry *folder, const char *name, const struct stat *st,
	unsigned climb, int error, bool complete)
{
	struct entry *e;

	if (means_gone(error) || !scan_is_shared(f, folder, name) || roots_have(f, folder, name)) {
		if ((e = tree_find(&f->tree, folder, name)))
			files_lost(f, e);
	} else if (error) {
		files_found_closed(f, folder, name, error);
	} else if (S_ISDIR(st->st_mode)) {
		if ((e = files_entry(f, folder, name, ENTRY_FOLDER)))
			scan_add(f, e);
	} else if (S_ISREG(st->st_mode)) {
		files_found(f, folder, name, st, complete);
	} else if ((e = files_entry(f, folder, name, ENTRY_OTHER))) {
		events_left_out(f, e,
			S_ISLNK(st->st_mode) ? reason_of_link(folder, climb) : FOLDERS_SPECIAL, 0);
	}
}

static bool is_remote(const struct entry *folder)
{
	while (folder && folder->kind != BENEATH_REMOTE)
		folder = folder->parent;
	return folder;
}

void scan_leave(struct folders *f)
{
	if (f->visited)
		fd_close(f->visited_fd);
	f->visited = NULL;
}

/* fstatat() with a whole path would follow symbolic links. So the folder is opened, and stays open,
 * because the next event is mostly about the same folder. Sets t->st and t->climb, and
 * returns 0 or an errno. */
static int stat_local(
	struct folders *f, const struct entry *folder, const char *name, struct fs_thread *t)
{
	char path[PATH_MAX];

	if (f->visited != folder) {
		scan_leave(f);
		(void)tree_path(folder, path);
		f->visited_fd = beneath_open_folder(tree_root(folder)->fd, path);
		if (f->visited_fd < 0)
			return errno;
		f->visited = folder;
	}
	if (fstatat(f->visited_fd, name, &t->st, AT_SYMLINK_NOFOLLOW) != 0)
		return errno;
	t->climb = fs_thread_link_climb(f->visited_fd, name, &t->st);
	return 0;
}

void scan_name(struct folders *f, struct entry *folder, const char *name, bool complete)
{
	struct fs_thread *t = f->fs;

	if (f->interrupted || folder->hung || !tree_path(folder, t->path))
		return;
	size_t len = strlen(t->path), room = sizeof(t->path) - len;
	if ((size_t)snprintf(t->path + len, room, "/%s", name) >= room)
		t->error = ENAMETOOLONG;
	/* a local inode that was just used is cached, and cannot block */
	else if (!is_remote(folder))
		t->error = stat_local(f, folder, name, t);
	else if (!fs_thread_set_base(t, tree_root(folder)->fd))
		t->error = errno;
	else if (!hang_call(f, fs_thread_stat, folder, NULL))
		return;
	found(f, folder, name, &t->st, t->climb, t->error, complete);
}

static void cannot_read(struct folders *f, struct entry *e, int err)
{
	if (means_gone(err)) {
		if (e->parent) /* a shared folder is handled by roots_check() */
			files_lost(f, e);
		return;
	}
	f->blind |= e->kind == BENEATH_REMOTE; /* no event comes when the error ends, so poll */
	if (e->child && e->reason == FOLDERS_NO_REASON)
		scan_all(f); /* the full scan drops the files that were in it */
	events_left_out(f, e, FOLDERS_UNREADABLE, err);
}

static void close_this(struct folders *f)
{
	struct entry *e = f->reading;

	f->reading = NULL;
	e->held = false;
	if (e->gone)
		free(e);
	else if (f->reread)
		scan_add(f, e);
	f->reread = false;
}

/* Processes the batch of names that the helper thread has read. */
static void take_names(struct folders *f)
{
	const struct fs_thread *t = f->fs;
	struct entry *folder = f->reading;

	for (const struct fs_thread_name *n = t->names; n < t->names + t->count; n++)
		found(f, folder, n->name, &n->st, n->climb, n->error, true);
	if (t->error)
		cannot_read(f, folder, t->error);
	else if (!t->dir)
		events_left_out(f, folder, FOLDERS_NO_REASON, 0);
	if (t->error || !t->dir)
		close_this(f);
}

static void take_folder(struct folders *f, struct entry *e)
{
	const struct fs_thread *t = f->fs;
	char path[PATH_MAX];

	if (!e->parent && !roots_only(f, e)[0] && roots_path(f, e, path))
		e->cached_as = hash_cache_folder(&f->cache, path, 0, t->kind, t->volume);
	pthread_mutex_lock(&f->lock);
	f->last_place = e->place;
	e->place = t->place;
	e->volume = t->volume;
	e->kind = t->kind;
	e->mount = (uint8_t)hash_mount(f, t->kind, t->device);
	pthread_mutex_unlock(&f->lock);
	if (!f->once)
		watch_add(f, e, t->watch);
}

/* Opens the next folder, and reads its first names. */
static void open_next(struct folders *f)
{
	struct entry *e = f->unread;
	struct fs_thread *t = f->fs;

	f->unread = e->next;
	e->next = NULL;
	f->reading = e;
	e->hung = !e->gone && hang_has_folder(f, e);
	if (e->gone || e->hung) {
		close_this(f);
		return;
	}
	t->events = f->once ? 0 : WATCH_EVENTS;
	strcpy(t->only, roots_only(f, e));
	errno = ENAMETOOLONG;
	if (!tree_path(e, t->path) || !fs_thread_set_base(t, tree_root(e)->fd)) {
		cannot_read(f, e, errno);
		close_this(f);
	} else if (!hang_call(f, fs_thread_open_folder, e, NULL)) {
		close_this(f);
	} else {
		if (t->count > 0 || !t->error)
			take_folder(f, e);
		take_names(f);
	}
}

static void read_on(struct folders *f)
{
	struct entry *e = f->reading;

	/* If the helper thread that had the folder open was abandoned in another call, read the
	 * folder again from its start. */
	f->reread |= !f->fs->dir;
	if (!e->gone && !e->hung && f->fs->dir && hang_call(f, fs_thread_read_folder, e, NULL))
		take_names(f);
	else
		close_this(f);
}

void scan_run(struct folders *f, uint64_t now_ms)
{
	uint64_t end_ms;

	if (f->roots_ms != 0 && f->roots_ms <= now_ms) {
		hang_check(f, now_ms);
		roots_check(f);
		check_mounts(f);
		f->roots_ms = f->once ? 0 : clock_boot_ms() + ROOTS_MS;
	}
	now_ms = clock_boot_ms();
	end_ms = now_ms + SLICE_MS;
	if (scan_done(f) && f->scan_ms != 0 && f->scan_ms <= now_ms)
		begin(f, now_ms);
	while (!scan_done(f) && !f->interrupted && clock_boot_ms() < end_ms)
		if (f->reading)
			read_on(f);
		else
			open_next(f);
	if (!scan_done(f) || f->interrupted)
		return;
	if (f->all)
		end(f);
	/* Schedule the next full scan. Schedule it sooner if a folder that cannot be watched has
	 * appeared meanwhile. */
	if (!f->once && (f->scan_ms == 0 || (f->blind && !f->planned_blind)))
		plan_next(f);
}
