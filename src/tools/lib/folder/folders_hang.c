/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Handles mounts that hang.
 *
 * Renewals continue while a file system call is slow. After some seconds the helper thread that
 * makes the call is abandoned, and the mount counts as hung. Its files are then neither scanned,
 * read nor announced, but their hashes are kept. The mount is used again when the call returns.
 */
#include <mntent.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "sys/clock.h"
#include "folder/folders_impl.h"
#include "sys/fd.h"
#include "sys/path.h"

#define STEP_MS 50

/* One call counts at most this much towards the duration of a scan. The pause after a scan is a
 * multiple of that duration, so a file server's short stall would hide new files for minutes. */
#define COUNTED_MS 200

/* Timeouts for a file system call. After a late answer the long timeout applies for SLOW_FOR_MS.
 * Otherwise a mount that is always slow would never be read. */
#define PATIENCE_MS      8000
#define LONG_PATIENCE_MS 120000
#define SLOW_FOR_MS      1800000

/* Finds the mount point that path is on. It reads /proc/self/mounts, which cannot block on a hung
 * mount. Without that file the result is path itself. */
static void find_mount(const char *path, char mount[static PATH_MAX])
{
	FILE *list = setmntent("/proc/self/mounts", "re");
	char line[2 * PATH_MAX];
	struct mntent m;

	mount[0] = '\0';
	while (list && getmntent_r(list, &m, line, sizeof(line)))
		if (path_is_within(path, m.mnt_dir) && strlen(m.mnt_dir) > strlen(mount))
			snprintf(mount, PATH_MAX, "%s", m.mnt_dir);
	if (list)
		endmntent(list);
	if (!mount[0])
		snprintf(mount, PATH_MAX, "%s", path);
}

static bool hang_has_path(const struct folders *f, const char *path)
{
	for (size_t i = 0; i < f->hang_count; i++)
		if (path_is_within(path, f->hangs[i].path))
			return true;
	return false;
}

bool hang_has_folder(const struct folders *f, const struct entry *folder)
{
	char path[PATH_MAX];

	return f->hang_count > 0 && roots_path(f, folder, path) && hang_has_path(f, path);
}

bool hang_has_root(const struct folders *f, const struct root *r)
{
	for (size_t i = 0; i < f->hang_count; i++)
		if (f->hangs[i].root == r)
			return true;
	return hang_has_path(f, r->where.path);
}

/* ---- Files on hung mounts ---- */

static void mark_folder(void *folders, struct entry *e)
{
	if (e->state == ENTRY_FOLDER)
		e->hung = hang_has_folder(folders, e);
}

static void mark_file(void *folders, struct entry *e)
{
	if (e->state != ENTRY_FOLDER && e->hung != e->parent->hung)
		files_set_hung(folders, e, e->parent->hung);
}

static void mark_all(struct folders *f)
{
	tree_each(&f->tree, mark_folder, f);
	tree_each(&f->tree, mark_file, f);
	f->counts.hung_mounts = f->hang_count;
	hasher_set_hung_mounts(f->hasher, (unsigned)f->hang_count);
}

static void tell_hang(struct folders *f, const struct hang *h, bool is_over)
{
	events_send(
		f, &(struct folders_event){
			   .kind = FOLDERS_NOTE,
			   .reason = FOLDERS_HUNG,
			   .path = h->root ? h->root->where.given : h->path,
			   .text = is_over ? "the mount answers again"
	                                   : "the mount does not answer: its files are left out",
		   });
}

void hang_check(struct folders *f, uint64_t now_ms)
{
	for (size_t i = f->hang_count; i-- > 0;) {
		struct hang *h = &f->hangs[i];
		if (!fs_thread_wait(h->fs, 0))
			continue;
		fs_thread_free(h->fs);
		tell_hang(f, h, true);
		*h = f->hangs[--f->hang_count];
		f->slow_until_ms = now_ms + SLOW_FOR_MS;
		mark_all(f);
		f->has_missed = true;
		scan_all(f);
	}
}

/* ---- Calls ---- */

/* Abandons the blocked helper thread, marks its mount as hung, and starts a new helper thread.
 * Returns false if no new helper thread can be started. */
static bool give_up(struct folders *f, const struct entry *folder, const struct root *r)
{
	struct fs_thread *next = f->hang_count < HANGS_MAX ? fs_thread_new(f->inotify_fd) : NULL;
	char path[PATH_MAX];

	if (!next)
		return false;
	struct hang *h = &f->hangs[f->hang_count++];
	*h = (struct hang){.fs = f->fs, .root = r};
	f->fs = next;
	if (folder && roots_path(f, folder, path))
		find_mount(path, h->path);
	else if (r && r->where.path[0] && r->where.links == 0)
		find_mount(r->where.path, h->path);
	else if (r) /* the path has a link, so the hang may be on another mount */
		strcpy(h->path, r->where.path);
	mark_all(f);
	tell_hang(f, h, false);
	return true;
}

static bool call_in_thread(
	struct folders *f, fs_thread_call *call, const struct entry *folder, const struct root *r)
{
	uint64_t began_ms = clock_boot_ms(), now_ms = began_ms;
	uint64_t patience_ms = began_ms < f->slow_until_ms ? LONG_PATIENCE_MS : PATIENCE_MS;

	fs_thread_start(f->fs, call);
	while (!fs_thread_wait(f->fs, STEP_MS)) {
		now_ms = clock_boot_ms();
		(void)folders_announce(f, now_ms);
		f->interrupted = fd_is_ready(f->interrupt_fd, POLLIN, 0);
		if (f->interrupted) {
			fs_thread_free(f->fs);
			f->fs = NULL;
			return false;
		}
		if (now_ms - began_ms >= patience_ms && give_up(f, folder, r))
			return false;
	}
	if (now_ms - began_ms >= PATIENCE_MS)
		f->slow_until_ms = now_ms + SLOW_FOR_MS;
	return true;
}

bool hang_call(
	struct folders *f, fs_thread_call *call, const struct entry *folder, const struct root *r)
{
	if (f->once) {
		call(f->fs);
		return true;
	}
	uint64_t began_ms = clock_boot_ms();
	bool has_returned = call_in_thread(f, call, folder, r);
	uint64_t took_ms = clock_boot_ms() - began_ms;
	if (took_ms > COUNTED_MS)
		f->began_ms += has_returned ? took_ms - COUNTED_MS : took_ms;
	return has_returned;
}
