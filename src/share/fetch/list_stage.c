/* SPDX-License-Identifier: BSD-2-Clause */
/* Writes a list's files under their staged names, and gives them their final ones. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "share/fetch/list_impl.h"
#include "sys/fd.h"

static const mode_t denied_by[] = {[SUMS_GROUP] = S_IRWXO, [SUMS_OWNER] = S_IRWXG | S_IRWXO};

static void path_in_stage(const struct item *it, enum part_kind kind,
	const uint8_t sha256[static 32], size_t number, char out[static LIST_PATH_MAX])
{
	static const char *const stages[] = {[SUMS_PUBLIC] = HIDDEN_STAGE,
		[SUMS_GROUP] = HIDDEN_STAGE_GROUP,
		[SUMS_OWNER] = HIDDEN_STAGE_OWNER};
	char stage[LIST_PATH_MAX];

	snprintf(stage, sizeof(stage), "%.*s%s/", (int)it->stage_len, it->entry->name,
		stages[it->hidden]);
	part_name_format(out, LIST_PATH_MAX, stage, kind, sha256, number);
}

void list_staged_path(const struct item *it, char out[static LIST_PATH_MAX])
{
	path_in_stage(it, PART_STAGED, it->entry->sha256, it->ordinal, out);
}

void list_partial_path(const struct item *it, char out[static LIST_PATH_MAX])
{
	path_in_stage(it, PART_DOWNLOAD, it->entry->sha256, 0, out);
}

/* It is named like a partial file, so that dht share ignores it, and a later fetch removes it. */
static void backup_path(
	const struct release *r, const struct item *it, char out[static LIST_PATH_MAX])
{
	path_in_stage(it, PART_DOWNLOAD, (uint8_t[32]){0}, (size_t)(it - r->items), out);
}

const char *list_path(const struct item *it, char buffer[static LIST_PATH_MAX])
{
	if (it->state == ITEM_PLACED)
		return it->entry->name;
	list_staged_path(it, buffer);
	return buffer;
}

void list_note_stage(struct release *r, const char *path)
{
	char stage[LIST_PATH_MAX];

	snprintf(stage, sizeof(stage), "%.*s", (int)(dest_last_name(path) - path) - 1, path);
	if (r->stages.count == 0 || strcmp(r->stages.entries[r->stages.count - 1].name, stage) != 0)
		sums_add(&r->stages, &(struct sums_entry){.name = stage}, r->fault);
}

void list_remove_stages(struct release *r)
{
	for (size_t i = 0; i < r->stages.count && !r->conf->is_dry; i++)
		(void)dest_folder_remove(&r->target, r->stages.entries[i].name);
}

/* ---- Owners and modes ---- */

/* Adds what the list says to *a, which may be like the old file. */
static void add_listed(const struct release *r, const struct item *it, struct dest_access *a)
{
	const struct sums_entry *e = it->entry;

	a->denied = denied_by[e->access];
	a->mode &= ACCESSPERMS;
	if (sums_is_file(e) && e->size != SUMS_NO_SIZE)
		a->kind = e->kind == SUMS_EXECUTABLE ? DEST_EXECUTABLE : DEST_PLAIN;
	/* What a list has made private, a later one opens again. What the user has, stays so. */
	enum sums_access before = r->sums.is_index ? list_former_access(r, e->name) : SUMS_PUBLIC;
	if (before > e->access)
		a->mode |= (a->mode & S_IXUSR ? 0777 : 0666) & denied_by[before] & ~r->umask;
}

mode_t list_mode(const struct release *r, const struct item *it, mode_t old)
{
	struct dest_access a = {.is_like = true, .mode = old};

	add_listed(r, it, &a);
	return dest_access_mode(&a, old);
}

static struct dest_access file_access(struct release *r, const struct item *it)
{
	struct dest_access a = {0};
	const char *name;

	if (it->change == ITEM_REPLACED) {
		int folder = dest_folder_parent(&r->target, it->entry->name, false, &name);
		(void)dest_access_like(&a, folder, name);
	}
	add_listed(r, it, &a);
	return a;
}

/* ---- Giving names ---- */

/* Removes the file, link or folder that is in the item's way, unless that was done for another. */
static int clear_way(struct release *r, const struct item *it)
{
	const char *name = it->entry->name;
	size_t len = it->near_len + strcspn(name + it->near_len, "/");
	bool needs_folder = name[len] || it->entry->kind == SUMS_FOLDER;
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%.*s", (int)len, name);
	if (it->change != ITEM_KIND || beneath_stat(r->target.top, path, &st) != 0 ||
		S_ISDIR(st.st_mode) == needs_folder)
		return 0;
	return list_clear(r, path);
}

/* Two folders of one mount may still refuse a rename between them, as in a union of disks. */
static int move_by_copy(struct release *r, struct item *it, const char *staged)
{
	const struct dest_access access = file_access(r, it);
	const struct file_reading reading = list_reading(r, it->entry->name);
	char near[LIST_PATH_MAX];
	struct stat st;

	snprintf(near, sizeof(near), "%.*s" HIDDEN_TEMP,
		(int)(dest_last_name(it->entry->name) - it->entry->name), it->entry->name);
	int from = beneath_open_file(r->target.top, staged, &st);
	if (from < 0)
		return errno;
	int to = dest_folder_create(&r->target, near, &access);
	int error = to < 0 ? errno : file_copy(from, to, it->entry->sha256, &reading);
	if (to >= 0) {
		dest_access_apply(&access, to);
		error = error == 0 && fsync(to) != 0 ? errno : error;
		close(to);
	}
	close(from);
	if (error == 0)
		error = dest_folder_rename(&r->target, near, it->entry->name);
	(void)dest_folder_remove(&r->target, error ? near : staged);
	return error;
}

/* is_undone: back to the mode that it had. */
static int set_mode(struct release *r, const struct item *it, bool is_undone)
{
	const char *name = it->entry->name;
	struct stat st;
	int fd = it->entry->kind == SUMS_FOLDER ? beneath_open_folder(r->target.top, name)
	                                        : beneath_open_file(r->target.top, name, &st);

	if (fd < 0)
		return errno;
	int error = fstat(fd, &st) == 0 ? 0 : errno;
	const struct stamp now = stamp_of(&st, 0);
	/* It has to be the file that was verified, and must have no name outside the folder. */
	if (error == 0 && S_ISREG(st.st_mode) &&
		(st.st_nlink > 1 || !stamp_same_contents(&it->seen, &now)))
		error = ESTALE;
	mode_t special = S_ISDIR(st.st_mode) ? st.st_mode & 07000 : 0;
	mode_t mode = is_undone ? it->old_mode & 07777 : list_mode(r, it, st.st_mode) | special;
	if (error == 0 && (is_undone || !list_has_mode(r, it, &st)) && fchmod(fd, mode) != 0)
		error = errno;
	close(fd);
	/* The folder may be another user's. That is an error only for what must be private. */
	return it->entry->access == SUMS_PUBLIC && (error == EPERM || error == ENOTSUP) ? 0 : error;
}

static int place_file(struct release *r, struct item *it)
{
	char staged[LIST_PATH_MAX];

	list_staged_path(it, staged);
	int error = dest_folder_rename(&r->target, staged, it->entry->name);
	return error == EXDEV ? move_by_copy(r, it, staged) : error;
}

static int place_link(struct release *r, const struct item *it)
{
	char staged[LIST_PATH_MAX];
	const char *name;

	list_staged_path(it, staged);
	int folder = dest_folder_parent(&r->target, staged, true, &name);
	if (folder < 0)
		return errno;
	unlinkat(folder, name, 0);
	if (symlinkat(it->entry->target, folder, name) != 0)
		return errno;
	int error = dest_folder_rename(&r->target, staged, it->entry->name);
	if (error != 0)
		(void)dest_folder_remove(&r->target, staged);
	return error;
}

static int place_folder(struct release *r, const struct item *it)
{
	const char *name;
	int folder = dest_folder_parent(&r->target, it->entry->name, true, &name);

	if (folder >= 0 && mkdirat(folder, name, 0777 & ~denied_by[it->entry->access]) == 0)
		return 0;
	return folder >= 0 && errno == EEXIST ? set_mode(r, it, false) : errno;
}

/* Makes the item's change. Returns whether it has worked. */
static bool place(struct release *r, struct item *it)
{
	int error = clear_way(r, it);

	if (error == 0)
		error = it->change == ITEM_MODE          ? set_mode(r, it, false)
		        : it->entry->kind == SUMS_FOLDER ? place_folder(r, it)
		        : it->entry->kind == SUMS_LINK   ? place_link(r, it)
		                                         : place_file(r, it);
	if (error != 0) {
		list_write_failed(r, it, error);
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
static int undo(struct release *r, struct item *it)
{
	const char *name = it->entry->name;
	char staged[LIST_PATH_MAX], backup[LIST_PATH_MAX];

	if (it->change == ITEM_MODE)
		return set_mode(r, it, true);
	list_staged_path(it, staged);
	backup_path(r, it, backup);
	it->state = ITEM_MISSING;
	if (it->change == ITEM_NEW)
		return sums_is_file(it->entry) ? dest_folder_rename(&r->target, name, staged)
		                               : dest_folder_remove(&r->target, name);
	if (sums_is_file(it->entry))
		(void)dest_folder_link(&r->target, name, staged);
	return dest_folder_rename(&r->target, backup, name);
}

/* Removes the folders that were made for the item, as far as they are empty. Somebody may have put
 * a file or link in the place of one since the plan. */
static void unmake_folders(struct release *r, const struct item *it)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s", it->entry->name);
	for (char *slash; (slash = strrchr(path, '/')) && slash - path > it->near_len;) {
		*slash = '\0';
		if (beneath_stat(r->target.top, path, &st) == 0 && S_ISDIR(st.st_mode))
			(void)dest_folder_remove(&r->target, path);
	}
}

static void undo_all(struct release *r)
{
	for (enum step step = STEP_NONE; step-- > 0;)
		for (struct item *it = r->items + r->count; it-- > r->items;) {
			if (it->is_changed && turn_of(it) == step)
				it->is_changed = undo(r, it) != 0;
			if (it->change == ITEM_NEW && turn_of(it) == step)
				unmake_folders(r, it);
		}
}

/* With a second name, the old file can come back, and a rename need not wait for its blocks to be
 * freed. */
static void back_up(struct release *r)
{
	char backup[LIST_PATH_MAX];

	for (struct item *it = r->items; it < r->items + r->count; it++) {
		if (it->change != ITEM_REPLACED || step_of(it) == STEP_NONE)
			continue;
		backup_path(r, it, backup);
		(void)dest_folder_remove(&r->target, backup);
		it->has_backup = dest_folder_link(&r->target, it->entry->name, backup) == 0;
	}
}

void list_commit(struct release *r)
{
	bool may_undo = r->is_staging, goes_on = true;
	const size_t deleted = r->deleted;
	char backup[LIST_PATH_MAX];

	if (r->is_staging)
		back_up(r);
	for (enum step step = 0; step < STEP_NONE; step++)
		for (struct item *it = r->items; it < r->items + r->count && goes_on; it++) {
			if (step_of(it) != step)
				continue;
			goes_on = place(r, it) || (!r->is_staging && r->fault->status == 0);
			if (goes_on && (it->change == ITEM_KIND || it->change == ITEM_REPLACED))
				may_undo = may_undo && it->has_backup;
		}
	if (!goes_on && may_undo && r->deleted == deleted)
		undo_all(r);
	for (struct item *it = r->items; it < r->items + r->count; it++)
		if (it->has_backup) {
			backup_path(r, it, backup);
			(void)dest_folder_remove(&r->target, backup);
		}
}

/* All other changes can be made twice. */
void list_take_over(struct release *r)
{
	char path[LIST_PATH_MAX];
	struct stat st;

	for (struct item *it = r->items; it < r->items + r->count; it++) {
		list_staged_path(it, path);
		if (it->state != ITEM_STAGED || beneath_stat(r->target.top, path, &st) == 0)
			continue;
		it->state = ITEM_PLACED;
		it->is_changed = true;
		backup_path(r, it, path);
		it->has_backup = beneath_stat(r->target.top, path, &st) == 0;
	}
}

void list_make_way(struct release *r)
{
	/* The top folder is the last item, and has to hide the others. */
	if (r->sums.top != SUMS_PUBLIC && step_of(&r->items[r->count - 1]) != STEP_NONE)
		place(r, &r->items[r->count - 1]);
	for (struct item *it = r->items; it < r->items + r->count && r->fault->status == 0; it++) {
		int error = it->code ? 0 : clear_way(r, it);
		if (error != 0)
			list_write_failed(r, it, error);
		else if ((step_of(it) != STEP_NONE && it->entry->kind == SUMS_FOLDER &&
				 it->entry->access != SUMS_PUBLIC) ||
			 (it->state == ITEM_STAGED && !it->code && list_check_staged(r, it)))
			place(r, it);
	}
}

/* ---- Arrivals ---- */

void list_resume(struct release *r, struct item *it)
{
	const struct sums_entry *e = it->entry;
	char path[LIST_PATH_MAX];
	uint8_t sha256[32];
	struct stat st;

	list_staged_path(it, path);
	int fd = beneath_open_file(r->target.top, path, &st);
	if (fd < 0)
		return;
	const struct dest_access access = file_access(r, it);
	/* Another user could change the file after it is verified. */
	if ((st.st_uid == geteuid() || (access.is_like && st.st_uid == access.uid)) &&
		st.st_nlink == 1 && list_hash(r, path, fd, &st, sha256, &it->stamp) == 0 &&
		memcmp(sha256, e->sha256, sizeof(sha256)) == 0) {
		if (!r->conf->is_dry)
			dest_access_apply(&access, fd);
		it->state = ITEM_STAGED;
		r->arrived++;
	}
	close(fd);
}

bool list_adopt(struct release *r, struct item *it, const char *path, char to[static LIST_PATH_MAX])
{
	bool is_whole = part_name_parse(path, NULL) == PART_STAGED;
	struct stat st;

	(is_whole ? list_staged_path : list_partial_path)(it, to);
	if (beneath_stat(r->target.top, to, &st) == 0 || !list_is_stale(r, path) ||
		dest_folder_rename(&r->target, path, to) != 0)
		return false;
	/* dht 0.4.0 has hidden the files of a private folder by their own modes. */
	int fd = it->is_in_private && !hidden_is_own(path) && it->change != ITEM_REPLACED
	                 ? beneath_open_file(r->target.top, to, &st)
	                 : -1;
	if (fd >= 0 && st.st_nlink == 1 && st.st_uid == geteuid())
		(void)fchmod(fd, 0666 & ~r->umask & ~denied_by[it->entry->access]);
	fd_close(fd);
	if (is_whole)
		list_resume(r, it);
	return true;
}

int list_prepare(struct release *r, struct item *it, struct dest_access *a)
{
	char staged[LIST_PATH_MAX];

	*a = file_access(r, it);
	list_staged_path(it, staged);
	dest_folder_forget(&r->target);
	return dest_find_staged(&r->fetch.dest, &r->target, staged);
}

/* Outside an update the file gets its name at once. is_fresh: it was made just now. */
static void arrive(struct release *r, struct item *it, const char *path, bool is_fresh)
{
	it->state = ITEM_STAGED;
	it->code = NULL;
	r->arrived++;
	if (!r->is_staging && (is_fresh || list_check_staged(r, it)) && !place(r, it))
		(void)dest_folder_remove(&r->target, path);
}

uint64_t list_arrived(struct release *r, struct item *it, struct stamp verified)
{
	char path[LIST_PATH_MAX];
	struct stat st = {0};

	list_staged_path(it, path);
	(void)beneath_stat(r->target.top, path, &st);
	it->seen = stamp_of(&st, 0);
	it->stamp = stamp_same_contents(&verified, &it->seen) ? it->seen : (struct stamp){0};
	arrive(r, it, path, false);
	return (uint64_t)st.st_size;
}

/* Sets the mtime of a small file back by a nanosecond, so that even a write in this tick of the
 * clock changes its stamp. Returns that, or zeros. A large file waits for the next tick instead. */
static struct stamp seal(int fd, struct stat *st)
{
	const struct timespec times[] = {
		{.tv_nsec = UTIME_OMIT}, {st->st_mtim.tv_sec, st->st_mtim.tv_nsec - 1}};

	return futimens(fd, times) == 0 && fstat(fd, st) == 0 ? stamp_of(st, 0) : (struct stamp){0};
}

/* Makes the staged file, from `data` or else from `source`. */
static int make_file(struct release *r, struct item *it, const void *data, size_t len, int source)
{
	const struct dest_access access = file_access(r, it);
	const struct file_reading reading = list_reading(r, it->entry->name);
	char path[LIST_PATH_MAX];
	struct stat st = {0};

	list_staged_path(it, path);
	int fd = dest_folder_create(&r->target, path, &access);
	if (fd < 0)
		return errno;
	int error = data ? file_write(fd, data, len)
	                 : file_copy(source, fd, it->entry->sha256, &reading);
	if (error == 0)
		dest_access_apply(&access, fd);
	(void)fstat(fd, &st);
	bool is_small = st.st_size < USER_CACHE_MIN && st.st_mtim.tv_nsec > 0;
	bool needs_stamp = r->is_staging || list_is_quick(r, it);
	it->stamp = is_small && needs_stamp ? seal(fd, &st) : user_cache_stamp(&st);
	it->seen = stamp_of(&st, 0);
	if (close(fd) != 0 && error == 0)
		error = errno;
	if (error == 0)
		arrive(r, it, path, true);
	else
		(void)dest_folder_remove(&r->target, path);
	return error;
}

void list_write(struct release *r, struct item *it, const void *data, size_t len)
{
	int error = make_file(r, it, data, len, -1);

	if (error != 0)
		list_write_failed(r, it, error);
}

bool list_copy(struct release *r, struct item *it, int source)
{
	int error = make_file(r, it, NULL, 0, source);

	if (error != 0 && error != ESTALE)
		list_write_failed(r, it, error);
	return error != ESTALE;
}

void list_remember(struct release *r)
{
	char buffer[LIST_PATH_MAX];

	for (const struct item *it = r->items; it < r->items + r->count; it++)
		if (it->state != ITEM_MISSING && it->change != ITEM_SAME &&
			it->entry->size >= USER_CACHE_MIN)
			fetch_remember(&r->fetch, r->target.top, list_path(it, buffer), &it->stamp,
				it->entry->sha256, it->change != ITEM_MODE);
}
