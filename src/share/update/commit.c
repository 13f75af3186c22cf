/* SPDX-License-Identifier: BSD-2-Clause */
/* Gives a list's entries their names, and takes that back if one of them fails. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "share/update/update_impl.h"

/* Removes the file, link or folder that is in the item's way, unless that was done for another. */
static int clear_way(struct update *u, const struct item *it)
{
	const char *name = it->entry->name;
	size_t len = it->near_len + strcspn(name + it->near_len, "/");
	bool needs_folder = name[len] || it->entry->kind == SUMS_FOLDER;
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%.*s", (int)len, name);
	if (it->change != ITEM_KIND || beneath_stat(u->target->top, path, &st) != 0 ||
		S_ISDIR(st.st_mode) == needs_folder)
		return 0;
	return former_clear(u->former, path);
}

/* Two folders of one mount may still refuse a rename between them, as in a union of disks. */
static int move_by_copy(struct update *u, struct item *it, const char *staged)
{
	const struct dest_access access = update_access(u, it);
	const struct file_reading reading = fetcher_reading(u->fetcher, it->entry->name);
	char near[DEST_PATH_MAX];
	struct stat st;

	snprintf(near, sizeof(near), "%.*s" HIDDEN_TEMP,
		(int)(dest_last_name(it->entry->name) - it->entry->name), it->entry->name);
	int from = beneath_open_file(u->target->top, staged, &st);
	if (from < 0)
		return errno;
	int to = dest_folder_create(u->target, near, &access);
	int error = to < 0 ? errno : file_copy(from, to, it->entry->sha256, &reading);
	if (to >= 0) {
		dest_access_apply(&access, to);
		error = error == 0 && fsync(to) != 0 ? errno : error;
		close(to);
	}
	close(from);
	if (error == 0)
		error = dest_folder_rename(u->target, near, it->entry->name);
	(void)dest_folder_remove(u->target, error ? near : staged);
	return error;
}

/* is_undone: back to the mode that it had. */
static int set_mode(struct update *u, const struct item *it, bool is_undone)
{
	const char *name = it->entry->name;
	struct stat st;
	int fd = it->entry->kind == SUMS_FOLDER ? beneath_open_folder(u->target->top, name)
	                                        : beneath_open_file(u->target->top, name, &st);

	if (fd < 0)
		return errno;
	int error = fstat(fd, &st) == 0 ? 0 : errno;
	const struct stamp now = stamp_of(&st, 0);
	/* It has to be the file that was verified, and must have no name outside the folder. */
	if (error == 0 && S_ISREG(st.st_mode) &&
		(st.st_nlink > 1 || !stamp_same_contents(&it->seen, &now)))
		error = ESTALE;
	mode_t special = S_ISDIR(st.st_mode) ? st.st_mode & 07000 : 0;
	mode_t mode = is_undone ? it->old_mode & 07777 : update_mode(u, it, st.st_mode) | special;
	if (error == 0 && (is_undone || !update_has_mode(u, it, &st)) && fchmod(fd, mode) != 0)
		error = errno;
	close(fd);
	/* The folder may be another user's. That is an error only for what must be private. */
	return it->entry->access == SUMS_PUBLIC && (error == EPERM || error == ENOTSUP) ? 0 : error;
}

static int place_file(struct update *u, struct item *it)
{
	char staged[DEST_PATH_MAX];

	item_staged_path(it, staged);
	int error = dest_folder_rename(u->target, staged, it->entry->name);
	return error == EXDEV ? move_by_copy(u, it, staged) : error;
}

static int place_link(struct update *u, const struct item *it)
{
	char staged[DEST_PATH_MAX];
	const char *name;

	item_staged_path(it, staged);
	int folder = dest_folder_parent(u->target, staged, true, &name);
	if (folder < 0)
		return errno;
	unlinkat(folder, name, 0);
	if (symlinkat(it->entry->target, folder, name) != 0)
		return errno;
	int error = dest_folder_rename(u->target, staged, it->entry->name);
	if (error != 0)
		(void)dest_folder_remove(u->target, staged);
	return error;
}

static int place_folder(struct update *u, const struct item *it)
{
	const char *name;
	int folder = dest_folder_parent(u->target, it->entry->name, true, &name);

	if (folder >= 0 && mkdirat(folder, name, 0777 & ~update_denied_by[it->entry->access]) == 0)
		return 0;
	return folder >= 0 && errno == EEXIST ? set_mode(u, it, false) : errno;
}

bool update_place(struct update *u, struct item *it)
{
	int error = clear_way(u, it);

	if (error == 0)
		error = it->change == ITEM_MODE          ? set_mode(u, it, false)
		        : it->entry->kind == SUMS_FOLDER ? place_folder(u, it)
		        : it->entry->kind == SUMS_LINK   ? place_link(u, it)
		                                         : place_file(u, it);
	if (error != 0) {
		update_write_failed(u, it, error);
		return false;
	}
	it->state = ITEM_PLACED;
	it->is_changed = true;
	return true;
}

/* The order of the changes. What others point to comes before what points to it: large files
 * before small ones such as manifests, and those before links. */
enum step {
	STEP_FOLDERS,
	STEP_NEW_LARGE,
	STEP_NEW_SMALL,
	STEP_NEW_LINKS,
	STEP_KINDS,
	STEP_LARGE,
	STEP_SMALL,
	STEP_LINKS,
	STEP_MODES,
	STEP_NONE,
};

static enum step turn_of(const struct item *it)
{
	const struct sums_entry *e = it->entry;
	unsigned order = e->kind == SUMS_LINK ? 2 : it->batched == SMALL_LARGE ? 0 : 1;

	if (it->change == ITEM_KIND)
		return STEP_KINDS;
	if (e->kind == SUMS_FOLDER && (it->change == ITEM_NEW || e->access != SUMS_PUBLIC))
		return STEP_FOLDERS;
	if (it->change == ITEM_MODE)
		return STEP_MODES;
	return (it->change == ITEM_NEW ? STEP_NEW_LARGE : STEP_LARGE) + order;
}

/* Returns STEP_NONE if there is nothing to do for the item, or nothing that can be done. */
static enum step step_of(const struct item *it)
{
	bool is_missing = sums_is_file(it->entry) && it->state == ITEM_MISSING;

	return it->change == ITEM_SAME || it->is_changed || it->code || is_missing ? STEP_NONE
	                                                                           : turn_of(it);
}

/* Takes back the item's change. A new file goes back to its stage, for the next fetch. */
static int undo(struct update *u, struct item *it)
{
	const char *name = it->entry->name;
	char staged[DEST_PATH_MAX], backup[DEST_PATH_MAX];

	if (it->change == ITEM_MODE)
		return set_mode(u, it, true);
	item_staged_path(it, staged);
	item_backup_path(it, (size_t)(it - u->items), backup);
	it->state = ITEM_MISSING;
	if (it->change == ITEM_NEW)
		return sums_is_file(it->entry) ? dest_folder_rename(u->target, name, staged)
		                               : dest_folder_remove(u->target, name);
	if (sums_is_file(it->entry))
		(void)dest_folder_link(u->target, name, staged);
	return dest_folder_rename(u->target, backup, name);
}

/* Removes the folders that were made for the item, as far as they are empty. Somebody may have put
 * a file or link in the place of one since the plan. */
static void unmake_folders(struct update *u, const struct item *it)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s", it->entry->name);
	for (char *slash; (slash = strrchr(path, '/')) && slash - path > it->near_len;) {
		*slash = '\0';
		if (beneath_stat(u->target->top, path, &st) == 0 && S_ISDIR(st.st_mode))
			(void)dest_folder_remove(u->target, path);
	}
}

static void undo_all(struct update *u)
{
	for (enum step step = STEP_NONE; step-- > 0;)
		for (struct item *it = u->items + u->count; it-- > u->items;) {
			if (it->is_changed && turn_of(it) == step)
				it->is_changed = undo(u, it) != 0;
			if (it->change == ITEM_NEW && turn_of(it) == step)
				unmake_folders(u, it);
		}
}

/* With a second name, the old file can come back, and a rename need not wait for its blocks to be
 * freed. */
static void back_up(struct update *u)
{
	char backup[DEST_PATH_MAX];

	for (struct item *it = u->items; it < u->items + u->count; it++) {
		if (it->change != ITEM_REPLACED || step_of(it) == STEP_NONE)
			continue;
		item_backup_path(it, (size_t)(it - u->items), backup);
		(void)dest_folder_remove(u->target, backup);
		it->has_backup = dest_folder_link(u->target, it->entry->name, backup) == 0;
	}
}

void update_commit(struct update *u)
{
	bool may_undo = u->is_staging, goes_on = true;
	const size_t deleted = u->former->deleted;
	char backup[DEST_PATH_MAX];

	if (u->is_staging)
		back_up(u);
	for (enum step step = 0; step < STEP_NONE; step++)
		for (struct item *it = u->items; it < u->items + u->count && goes_on; it++) {
			if (step_of(it) != step)
				continue;
			goes_on = update_place(u, it) || (!u->is_staging && u->fault->status == 0);
			if (goes_on && (it->change == ITEM_KIND || it->change == ITEM_REPLACED))
				may_undo = may_undo && it->has_backup;
		}
	if (!goes_on && may_undo && u->former->deleted == deleted)
		undo_all(u);
	for (struct item *it = u->items; it < u->items + u->count; it++)
		if (it->has_backup) {
			item_backup_path(it, (size_t)(it - u->items), backup);
			(void)dest_folder_remove(u->target, backup);
		}
}

/* All other changes can be made twice. */
void update_take_over(struct update *u)
{
	char path[DEST_PATH_MAX];
	struct stat st;

	for (struct item *it = u->items; it < u->items + u->count; it++) {
		item_staged_path(it, path);
		if (it->state != ITEM_STAGED || beneath_stat(u->target->top, path, &st) == 0)
			continue;
		it->state = ITEM_PLACED;
		it->is_changed = true;
		item_backup_path(it, (size_t)(it - u->items), path);
		it->has_backup = beneath_stat(u->target->top, path, &st) == 0;
	}
}

void update_make_way(struct update *u)
{
	/* The top folder is the last item, and has to hide the others. */
	if (u->sums->top != SUMS_PUBLIC && step_of(&u->items[u->count - 1]) != STEP_NONE)
		update_place(u, &u->items[u->count - 1]);
	for (struct item *it = u->items; it < u->items + u->count && u->fault->status == 0; it++) {
		int error = it->code ? 0 : clear_way(u, it);
		if (error != 0)
			update_write_failed(u, it, error);
		else if ((step_of(it) != STEP_NONE && it->entry->kind == SUMS_FOLDER &&
				 it->entry->access != SUMS_PUBLIC) ||
			 (it->state == ITEM_STAGED && !it->code && update_check_staged(u, it)))
			update_place(u, it);
	}
}
