/* SPDX-License-Identifier: BSD-2-Clause */
/* Writes a list's files under their staged names, or with no name until they are complete. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "folder/privacy.h"
#include "share/update/update_impl.h"
#include "sys/fd.h"

void update_note_stage(struct update *u, const char *path)
{
	char stage[DEST_PATH_MAX];

	snprintf(stage, sizeof(stage), "%.*s", (int)(dest_last_name(path) - path) - 1, path);
	if (u->stages.count == 0 || strcmp(u->stages.entries[u->stages.count - 1].name, stage) != 0)
		sums_add(&u->stages, &(struct sums_entry){.name = stage}, u->fault);
}

void update_remove_stages(struct update *u)
{
	for (size_t i = 0; i < u->stages.count && !u->is_dry; i++)
		(void)dest_folder_remove(u->target, u->stages.entries[i].name);
}

void update_resume(struct update *u, struct item *it)
{
	const struct sums_entry *e = it->entry;
	char path[DEST_PATH_MAX];
	uint8_t sha256[32];
	struct stat st;

	item_staged_path(it, path);
	int fd = beneath_open_file(u->target->top, path, &st);
	if (fd < 0)
		return;
	update_note_source(u, it, !privacy_is_open(st.st_mode));
	const struct dest_access access = update_access(u, it);
	/* Another user could change the file after it is verified. */
	if ((st.st_uid == geteuid() || (access.is_like && st.st_uid == access.uid)) &&
		st.st_nlink == 1 &&
		fetcher_hash(u->fetcher, path, fd, &st, sha256, &it->stamp) == 0 &&
		memcmp(sha256, e->sha256, sizeof(sha256)) == 0) {
		if (!u->is_dry)
			dest_access_apply(&access, fd);
		it->state = ITEM_STAGED;
		u->arrived++;
	}
	close(fd);
}

static bool note_staged(void *found, const char *path, unsigned char)
{
	*(bool *)found |= part_name_parse(path, NULL) == PART_STAGED;
	return false;
}

static bool may_have_staged_files(const struct update *u)
{
	bool found = false;
	struct stat st;

	for (size_t i = 0; i < u->stages.count && !found; i++) {
		const char *stage = u->stages.entries[i].name;
		if (beneath_stat(u->target->top, stage, &st) == 0 &&
			!dest_folder_walk(u->target, stage, note_staged, NULL, &found))
			return true;
	}
	return found;
}

void update_resume_all(struct update *u)
{
	if (!may_have_staged_files(u))
		return;
	for (struct item *it = u->items; it < u->items + u->count; it++)
		if (item_is_wanted(it))
			update_resume(u, it);
}

bool update_adopt(
	struct update *u, struct item *it, const char *path, char to[static DEST_PATH_MAX])
{
	bool is_whole = part_name_parse(path, NULL) == PART_STAGED;
	struct stat st;

	(is_whole ? item_staged_path : item_partial_path)(it, to);
	if (beneath_stat(u->target->top, to, &st) == 0 || !former_is_stale(u->former, path) ||
		dest_folder_rename(u->target, path, to) != 0)
		return false;
	/* dht 0.4.0 has hidden the files of a private folder by their own modes. */
	int fd = it->is_in_private && !hidden_is_own(path) && it->change != ITEM_REPLACED
	                 ? beneath_open_file(u->target->top, to, &st)
	                 : -1;
	if (fd >= 0 && st.st_nlink == 1 && st.st_uid == geteuid())
		(void)fchmod(fd, 0666 & ~u->umask & ~update_denied_by[it->entry->access]);
	fd_close(fd);
	if (is_whole)
		update_resume(u, it);
	return true;
}

int update_prepare(struct update *u, struct item *it, struct dest_access *a)
{
	char staged[DEST_PATH_MAX];

	(void)update_await_room(u, it);
	*a = update_access(u, it);
	item_staged_path(it, staged);
	dest_folder_forget(u->target);
	return dest_find_staged(&u->fetcher->fetch.dest, u->target, staged);
}

/* Unless all files are staged first, the file gets its name at once. is_fresh: it was made just
 * now. */
static void arrive(struct update *u, struct item *it, const char *path, bool is_fresh)
{
	it->state = ITEM_STAGED;
	it->code = NULL;
	u->arrived++;
	if (!u->is_staging && (is_fresh || update_check_staged(u, it)) && !update_place(u, it))
		(void)dest_folder_remove(u->target, path);
}

uint64_t update_arrived(struct update *u, struct item *it, struct stamp verified)
{
	char path[DEST_PATH_MAX];
	struct stat st = {};

	item_staged_path(it, path);
	(void)beneath_stat(u->target->top, path, &st);
	it->seen = stamp_of(&st, 0);
	it->stamp = stamp_same_contents(&verified, &it->seen) ? it->seen : (struct stamp){};
	arrive(u, it, path, false);
	return (uint64_t)st.st_size;
}

/* What a file is made of: verified bytes, or else an open file that may be wrong. */
struct material {
	const void *data;
	size_t len;
	int source;
};

/* Gives the item's new file its contents, owner and mode, and notes its stamps. Sets *st. */
static int fill(struct update *u, struct item *it, int fd, const struct dest_access *access,
	const struct material *from, struct stat *st)
{
	const struct file_reading reading = fetcher_reading(u->fetcher, it->entry->name);
	int error = from->data ? file_write(fd, from->data, from->len)
	                       : file_copy(from->source, fd, it->entry->sha256, &reading);

	if (error != 0)
		return error;
	bool has_access = !access->is_like && fstat(fd, st) == 0 &&
	                  dest_access_mode(access, st->st_mode) == (st->st_mode & 07777);
	if (!has_access) {
		dest_access_apply(access, fd);
		(void)fstat(fd, st);
	}
	bool is_small = st->st_size < USER_CACHE_MIN;
	bool needs_stamp = u->is_staging || update_is_quick(u, it);
	it->stamp = is_small && needs_stamp ? user_cache_seal(fd, st) : user_cache_stamp(st);
	it->seen = stamp_of(st, 0);
	return 0;
}

static int make_staged(struct update *u, struct item *it, const struct material *from)
{
	const struct dest_access access = update_access(u, it);
	char path[DEST_PATH_MAX];
	struct stat st = {};

	item_staged_path(it, path);
	int fd = dest_folder_create(u->target, path, &access);
	if (fd < 0)
		return errno;
	int error = fill(u, it, fd, &access, from, &st);
	if (close(fd) != 0 && error == 0)
		error = errno;
	if (error == 0)
		arrive(u, it, path, true);
	else
		(void)dest_folder_remove(u->target, path);
	return error;
}

/* Before Linux 6.10, only root may link a descriptor directly. */
static int link_unnamed(int fd, int folder, const char *name)
{
	if (linkat(fd, "", folder, name, AT_EMPTY_PATH) == 0)
		return 0;
	return linkat(AT_FDCWD, fd_link(fd).path, folder, name, AT_SYMLINK_FOLLOW) == 0 ? 0 : errno;
}

/* Makes the file in its own folder, where it has no name until it is complete. That saves the
 * staged name and the rename, and dht share has to look at one name only. */
static int make_unstaged(struct update *u, struct item *it, const struct material *from)
{
	const struct dest_access access = update_access(u, it);
	struct stat st = {};
	const char *name;
	int folder = dest_folder_parent(u->target, it->entry->name, true, &name);
	int fd = folder < 0 ? -1
	                    : openat(folder, ".", O_TMPFILE | O_RDWR | O_CLOEXEC,
				      dest_access_first(&access));

	if (fd < 0)
		return errno;
	int error = fill(u, it, fd, &access, from, &st);
	/* Before Linux 6.0, O_TMPFILE ignores the umask on a file system without ACLs. */
	if (error == 0)
		error = st.st_mode & u->umask ? EPERM : link_unnamed(fd, folder, name);
	close(fd);
	if (error != 0)
		return error;
	it->state = ITEM_PLACED;
	it->is_changed = true;
	it->code = NULL;
	u->arrived++;
	return 0;
}

static bool may_skip_stage(const struct update *u, const struct item *it)
{
	bool is_named_at_once = !u->is_staging && it->change == ITEM_NEW;
	bool is_public = it->entry->access == SUMS_PUBLIC && it->hidden == SUMS_PUBLIC;
	/* A network file system may report a failed write only at close(), after the link. */
	bool is_small_and_local = update_is_quick(u, it);

	return is_named_at_once && is_public && is_small_and_local &&
	       !u->disks[it->disk].needs_stage;
}

/* ESTALE: the source has other contents. */
static int make_file(struct update *u, struct item *it, const struct material *from)
{
	if (may_skip_stage(u, it)) {
		int error = make_unstaged(u, it, from);
		if (error == 0 || error == ESTALE)
			return error;
		/* The file system may lack O_TMPFILE or hard links. Other errors come again. */
		u->disks[it->disk].needs_stage = true;
	}
	int error = make_staged(u, it, from);
	return error == ENOSPC && update_await_room(u, it) ? make_staged(u, it, from) : error;
}

void update_write(struct update *u, struct item *it, const void *data, size_t len)
{
	int error = make_file(u, it, &(struct material){data, len, -1});

	if (error != 0)
		update_write_failed(u, it, error);
}

bool update_copy(struct update *u, struct item *it, int source)
{
	int error = make_file(u, it, &(struct material){.source = source});

	if (error != 0 && error != ESTALE)
		update_write_failed(u, it, error);
	return error != ESTALE;
}
