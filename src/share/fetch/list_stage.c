/* SPDX-License-Identifier: BSD-2-Clause */
/* Writes a list's files under their staged names, and gives them their final ones. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/hex.h"
#include "share/fetch/list_impl.h"

static const mode_t denied_by[] = {[SUMS_GROUP] = S_IRWXO, [SUMS_OWNER] = S_IRWXG | S_IRWXO};

static void staged_in(const struct item *it, size_t len, char out[static LIST_PATH_MAX])
{
	char hex[65], ordinal[16] = "";

	hex_encode(it->entry->sha256, sizeof(it->entry->sha256), hex);
	if (it->ordinal > 0)
		snprintf(ordinal, sizeof(ordinal), "%u", it->ordinal);
	snprintf(out, LIST_PATH_MAX, "%.*s%s.new%s.part", (int)len, it->entry->name, hex, ordinal);
}

static size_t folder_len(const struct item *it)
{
	const char *slash = strrchr(it->entry->name, '/');

	return slash ? (size_t)(slash - it->entry->name) + 1 : 0;
}

void list_staged_path(
	const struct release *r, const struct item *it, char out[static LIST_PATH_MAX])
{
	staged_in(it, r->is_staging || it->is_resumed ? it->stage_len : folder_len(it), out);
}

const char *list_path(
	const struct release *r, const struct item *it, char buffer[static LIST_PATH_MAX])
{
	if (it->state == ITEM_PLACED)
		return it->entry->name;
	list_staged_path(r, it, buffer);
	return buffer;
}

/* ---- Owners and modes ---- */

struct dest_access list_access(
	const struct release *r, const struct item *it, const struct stat *old)
{
	const struct sums_entry *e = it->entry;
	struct dest_access a = {.denied = denied_by[e->access]};

	if (sums_is_file(e) && e->size != SUMS_NO_SIZE)
		a.kind = e->kind == SUMS_EXECUTABLE ? DEST_EXECUTABLE : DEST_PLAIN;
	if (!old)
		return a;
	a.is_like = true;
	a.mode = old->st_mode & ACCESSPERMS;
	a.uid = old->st_uid;
	a.gid = old->st_gid;
	/* What a list has made private, a later one opens again. What the user has, stays so. */
	enum sums_access before = r->sums.is_index ? list_former_access(r, e->name) : SUMS_PUBLIC;
	if (before > e->access)
		a.mode |= (a.mode & S_IXUSR ? 0777 : 0666) & denied_by[before] & ~r->umask;
	return a;
}

/* Whether the staged file needs a stricter mode than its final one, because the private folder that
 * will hide it may not be there yet. */
static bool is_hidden(const struct release *r, const struct item *it)
{
	return (r->is_staging || it->is_resumed) && it->hidden > it->entry->access;
}

static struct dest_access file_access(struct release *r, const struct item *it, bool is_staged)
{
	struct stat st;
	bool has_old = it->change == ITEM_REPLACED &&
	               beneath_stat(r->target.top, it->entry->name, &st) == 0 &&
	               S_ISREG(st.st_mode);
	struct dest_access a = list_access(r, it, has_old ? &st : NULL);

	if (is_staged && is_hidden(r, it))
		a.denied |= denied_by[it->hidden];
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

/* Two folders of one mount may still refuse a rename between them, as with project quotas. */
static int move_by_copy(struct release *r, struct item *it, const char *staged)
{
	const struct dest_access access = file_access(r, it, true);
	const struct dest_reading reading = list_reading(r, it->entry->name);
	char near[LIST_PATH_MAX];
	struct stat st;

	staged_in(it, folder_len(it), near);
	int from = beneath_open_file(r->target.top, staged, &st);
	if (from < 0)
		return errno;
	int to = dest_folder_create(&r->target, near, &access);
	int error = to < 0 ? errno : dest_copy(from, to, it->entry->sha256, &reading);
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

static int set_mode(
	struct release *r, const struct item *it, const char *name, const struct dest_access *given)
{
	struct stat st;
	int fd = it->entry->kind == SUMS_FOLDER ? beneath_open_folder(r->target.top, name)
	                                        : beneath_open_file(r->target.top, name, &st);

	if (fd < 0)
		return errno;
	int error = fstat(fd, &st) == 0 ? 0 : errno;
	const struct dest_access access = given ? *given : list_access(r, it, &st);
	mode_t mode = dest_access_mode(&access, 0666 & ~r->umask);
	if (error == 0 && fchmod(fd, mode | (S_ISDIR(st.st_mode) ? st.st_mode & 07000 : 0)) != 0)
		error = errno;
	close(fd);
	/* Not every file system has modes. That is an error only for what must be private. */
	return it->entry->access == SUMS_PUBLIC && (error == EPERM || error == ENOTSUP) ? 0 : error;
}

static int place_file(struct release *r, struct item *it)
{
	char staged[LIST_PATH_MAX], inside[LIST_PATH_MAX];

	list_staged_path(r, it, staged);
	staged_in(it, folder_len(it), inside);
	/* A hidden file gets its mode inside its folder, but before its name: the next fetch would
	 * take a stricter mode for the user's wish. */
	if (is_hidden(r, it) && dest_folder_rename(&r->target, staged, inside) == 0) {
		const struct dest_access access = file_access(r, it, false);
		(void)set_mode(r, it, inside, &access);
		strcpy(staged, inside);
	}
	int error = dest_folder_rename(&r->target, staged, it->entry->name);
	return error == EXDEV ? move_by_copy(r, it, staged) : error;
}

static int place_link(struct release *r, const struct item *it)
{
	char staged[LIST_PATH_MAX];
	const char *name;

	staged_in(it, r->is_staging ? it->stage_len : folder_len(it), staged);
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
	return folder >= 0 && errno == EEXIST ? set_mode(r, it, it->entry->name, NULL) : errno;
}

/* Makes the item's change. Returns whether it has worked. */
static bool place(struct release *r, struct item *it)
{
	int error = clear_way(r, it);

	if (error == 0)
		error = it->change == ITEM_MODE          ? set_mode(r, it, it->entry->name, NULL)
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

static enum step step_of(const struct item *it)
{
	const struct sums_entry *e = it->entry;
	unsigned order = e->kind == SUMS_LINK ? 2 : it->batched == SMALL_LARGE ? 0 : 1;

	if (it->change == ITEM_SAME || it->is_changed || it->code ||
		(sums_is_file(e) && it->state == ITEM_MISSING))
		return STEP_NONE;
	if (it->change == ITEM_KIND)
		return STEP_KINDS;
	if (e->kind == SUMS_FOLDER && (it->change == ITEM_NEW || e->access != SUMS_PUBLIC))
		return STEP_FOLDERS;
	if (it->change == ITEM_MODE)
		return STEP_MODES;
	return (it->change == ITEM_NEW ? STEP_NEW_LARGE : STEP_LARGE) + order;
}

void list_commit(struct release *r)
{
	for (enum step step = 0; step < STEP_NONE; step++)
		for (struct item *it = r->items; it < r->items + r->count; it++)
			if (step_of(it) == step && !place(r, it) &&
				(r->is_staging || r->fault->status))
				return;
}

void list_make_way(struct release *r)
{
	for (struct item *it = r->items; it < r->items + r->count && r->fault->status == 0; it++) {
		int error = it->code ? 0 : clear_way(r, it);
		if (error != 0)
			list_write_failed(r, it, error);
		else if ((step_of(it) != STEP_NONE && it->entry->kind == SUMS_FOLDER &&
				 it->entry->access != SUMS_PUBLIC) ||
			 (it->state == ITEM_STAGED && !it->code))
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

	staged_in(it, it->stage_len, path);
	int fd = beneath_open_file(r->target.top, path, &st);
	if (fd < 0)
		return;
	it->is_resumed = true;
	const struct dest_access access = file_access(r, it, true);
	/* Another user could change the file after it is verified. */
	it->is_resumed = (st.st_uid == geteuid() || (access.is_like && st.st_uid == access.uid)) &&
	                 st.st_nlink == 1 && list_hash(r, path, fd, &st, sha256, &it->stamp) == 0 &&
	                 memcmp(sha256, e->sha256, sizeof(sha256)) == 0;
	if (it->is_resumed && !r->conf->is_dry)
		dest_access_apply(&access, fd);
	close(fd);
	it->state = it->is_resumed ? ITEM_STAGED : ITEM_MISSING;
	r->arrived += it->is_resumed;
}

int list_prepare(
	struct release *r, struct item *it, char path[static PATH_MAX], struct dest_access *a)
{
	char staged[LIST_PATH_MAX];
	const char *name;

	list_staged_path(r, it, staged);
	int folder = dest_folder_parent(&r->target, staged, true, &name);
	if (folder < 0 || (unlinkat(folder, name, 0) != 0 && errno != ENOENT))
		return errno;
	*a = file_access(r, it, true);
	return snprintf(path, PATH_MAX, "%s/%s", r->target.path, staged) < PATH_MAX ? 0
	                                                                            : ENAMETOOLONG;
}

void list_arrived(struct release *r, struct item *it)
{
	char path[LIST_PATH_MAX];
	struct stat st;

	it->state = ITEM_STAGED;
	it->code = NULL;
	it->stamp = (struct stamp){0};
	r->arrived++;
	list_staged_path(r, it, path);
	/* From the clock's next tick on, a write gives the file another stamp. */
	if (it->entry->size >= USER_CACHE_MIN && beneath_stat(r->target.top, path, &st) == 0 &&
		st.st_size >= USER_CACHE_MIN && user_cache_settle(&st.st_mtim))
		it->stamp = stamp_of(&st, 0);
	if (!r->is_staging && !place(r, it))
		(void)dest_folder_remove(&r->target, path);
}

/* Makes the staged file, from `data` or else from `source`. */
static int make_file(struct release *r, struct item *it, const void *data, size_t len, int source)
{
	const struct dest_access access = file_access(r, it, true);
	const struct dest_reading reading = list_reading(r, it->entry->name);
	char path[LIST_PATH_MAX];

	list_staged_path(r, it, path);
	int fd = dest_folder_create(&r->target, path, &access);
	if (fd < 0)
		return errno;
	int error = data ? dest_write(fd, data, len)
	                 : dest_copy(source, fd, it->entry->sha256, &reading);
	if (error == 0)
		dest_access_apply(&access, fd);
	if (close(fd) != 0 && error == 0)
		error = errno;
	if (error == 0)
		list_arrived(r, it);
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
	struct stat st;

	for (const struct item *it = r->items; it < r->items + r->count; it++) {
		if (it->state == ITEM_MISSING || it->change == ITEM_SAME ||
			stamp_same_contents(&it->stamp, &(struct stamp){0}))
			continue;
		int fd = beneath_open_file(r->target.top, list_path(r, it, buffer), &st);
		if (fd < 0)
			continue;
		const struct stamp now = stamp_of(&st, 0);
		struct user_cache_key key = user_cache_key(fd, &st);
		/* Nobody has had time to map a file that we have just made. */
		key.may_keep = key.may_keep || (key.may_find && it->change != ITEM_MODE &&
						       user_cache_settle(&st.st_ctim));
		if (stamp_same_contents(&it->stamp, &now))
			user_cache_keep(&r->cache, &key, it->entry->sha256);
		close(fd);
	}
}
