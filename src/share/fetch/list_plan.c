/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares a list with its folder, before anything is written. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "share/fetch/list_impl.h"
#include "session/session.h"

#define BLOCK_MAX 4096 /* network file systems report blocks that small files do not fill */
#define ACL_MAX   512
#define TRAIL_MAX 16 /* deeper folders are examined again for each folder below them */

int list_hash(struct release *r, const char *path, int fd, const struct stat *st,
	uint8_t sha256[static 32], struct stamp *stamp)
{
	const struct file_reading reading = list_reading(r, path);

	return file_hash(&r->fetch.cache, fd, st, &reading, sha256, stamp);
}

/* ---- Items ---- */

static int by_hash(const void *a, const void *b)
{
	const struct item *x = *(struct item *const *)a, *y = *(struct item *const *)b;
	int order = memcmp(x->entry->sha256, y->entry->sha256, sizeof(x->entry->sha256));

	return order ? order : (x > y) - (x < y);
}

/* A list does not name a folder that has contents and is not private. So such a folder gets an
 * entry here if it was private before. The top folder gets one if it is private. It is never opened
 * again, as lists of dht 0.4.0 do not say whether it is. */
static int find_opened(struct release *r)
{
	for (size_t i = 0; i < r->former.count; i++) {
		struct sums_entry e = r->former.entries[i];
		if (e.kind != SUMS_FOLDER || e.access == SUMS_PUBLIC || !r->sums.is_index ||
			sums_find(&r->sums, e.name) || !sums_has_below(&r->sums, e.name) ||
			sums_find(&r->opened, e.name))
			continue;
		e.access = SUMS_PUBLIC;
		if (sums_add(&r->opened, &e, r->fault) != 0)
			break;
	}
	if (r->sums.top != SUMS_PUBLIC)
		sums_add(&r->opened,
			&(struct sums_entry){.name = (char[]){"."},
				.size = SUMS_NO_SIZE,
				.kind = SUMS_FOLDER,
				.access = r->sums.top},
			r->fault);
	return r->fault->status;
}

/* Makes the items, and links those with equal hashes. */
static int make_items(struct release *r)
{
	size_t count = r->sums.count + r->opened.count;

	r->by_hash = calloc(count + 1, sizeof(struct item *));
	r->items = calloc(count + 1, sizeof(*r->items));
	if (!r->by_hash || !r->items)
		return list_memory_fault(r);
	for (; r->count < count; r->count++) {
		const struct sums_entry *e = r->count < r->sums.count
		                                     ? &r->sums.entries[r->count]
		                                     : &r->opened.entries[r->count - r->sums.count];
		bool is_large = e->size >= SMALL_FILE_MAX && e->size != SUMS_NO_SIZE;
		r->items[r->count] = (struct item){
			e, .batched = is_large ? SMALL_LARGE : SMALL_LEFT};
		if (sums_is_file(e))
			r->by_hash[r->files++] = &r->items[r->count];
	}
	qsort(r->by_hash, r->files, sizeof(struct item *), by_hash);
	for (size_t i = 1; i < r->files; i++) {
		struct item *before = r->by_hash[i - 1], *it = r->by_hash[i];
		if (memcmp(before->entry->sha256, it->entry->sha256, 32) == 0) {
			before->twin = it;
			it->ordinal = before->ordinal + 1;
		}
	}
	return 0;
}

/* ---- The way to an item ---- */

/* What a folder passes on to the files that are made in it, and who can reach them. */
struct likeness {
	dev_t device;
	uint64_t mount;
	mode_t mode;
	uid_t uid;
	gid_t gid;
	struct fsxattr attributes; /* such as its project, for quotas */
	char acls[2][ACL_MAX];
};

/* What is known about the folder that an item is in. */
struct way {
	char folder[PATH_MAX]; /* with its slash */
	size_t near_len, stage_len;
	uint8_t disk;
	enum sums_access hidden;
	bool is_in_private, has_other_writers;
	int blocked;   /* ELOOP or ENOTDIR: a link or file is at near_len; or another errno */
	int read_only; /* why nothing can be written at near_len, or 0 */
};

/* The existing parent folders of the previous path, from the top down. The next path mostly shares
 * them. */
struct trail {
	char path[PATH_MAX];
	size_t count;
	struct level {
		size_t len, stage_len; /* of its path with the slash, and of its stage's folder */
		uint8_t disk;
		struct likeness likeness;
	} levels[TRAIL_MAX];
};

static void get_likeness(int folder, struct likeness *out)
{
	struct statx mount;
	struct stat st;

	memset(out, 0, sizeof(*out));
	if (fstat(folder, &st) == 0) {
		out->device = st.st_dev;
		out->mode = st.st_mode;
		out->uid = st.st_uid;
		out->gid = st.st_gid;
	}
	if (statx(folder, "", AT_EMPTY_PATH, STATX_MNT_ID, &mount) == 0 &&
		(mount.stx_mask & STATX_MNT_ID))
		out->mount = mount.stx_mnt_id;
	(void)ioctl(folder, FS_IOC_FSGETXATTR, &out->attributes);
	(void)fgetxattr(folder, FILE_ACL_ACCESS, out->acls[0], ACL_MAX);
	(void)fgetxattr(folder, FILE_ACL_DEFAULT, out->acls[1], ACL_MAX);
}

static bool are_alike(const struct likeness *a, const struct likeness *b)
{
	return a->device == b->device && a->mount == b->mount && a->mode == b->mode &&
	       a->uid == b->uid && a->gid == b->gid &&
	       a->attributes.fsx_projid == b->attributes.fsx_projid &&
	       ((a->attributes.fsx_xflags ^ b->attributes.fsx_xflags) & ~FS_XFLAG_HASATTR) == 0 &&
	       memcmp(a->acls, b->acls, sizeof(a->acls)) == 0;
}

uint8_t list_find_disk(struct release *r, int folder)
{
	struct list_disk disk = {.free = UINT64_MAX, .block = 1};
	struct statvfs fs;
	struct stat st;

	if (fstat(folder, &st) != 0)
		return LIST_DISKS;
	for (size_t i = 0; i < r->disk_count; i++)
		if (r->disks[i].device == st.st_dev)
			return (uint8_t)i;
	if (r->disk_count == LIST_DISKS || (disk.folder = fcntl(folder, F_DUPFD_CLOEXEC, 0)) < 0)
		return LIST_DISKS;
	disk.device = st.st_dev;
	disk.volume = beneath_volume(folder);
	disk.is_local = beneath_kind(folder) == BENEATH_LOCAL && beneath_place(folder) == 0;
	if (fstatvfs(folder, &fs) == 0 && fs.f_blocks > 0 && fs.f_frsize > 0) {
		disk.free = (uint64_t)(geteuid() == 0 ? fs.f_bfree : fs.f_bavail) * fs.f_frsize;
		disk.block = fs.f_frsize < BLOCK_MAX ? fs.f_frsize : BLOCK_MAX;
	}
	r->disks[r->disk_count] = disk;
	return (uint8_t)r->disk_count++;
}

/* Opens the deepest folder of the trail that is on the way to `folder`, and cuts the trail there.
 */
static int turn_back(struct release *r, struct trail *t, const char *folder)
{
	int fd = -1;

	for (; t->count > 1; t->count--) {
		size_t len = t->levels[t->count - 1].len;
		t->path[len - 1] = '\0';
		if (strncmp(t->path, folder, len - 1) == 0 && folder[len - 1] == '/' &&
			(fd = beneath_open_folder(r->target.top, t->path)) >= 0)
			break;
	}
	if (t->count == 0) {
		t->levels[t->count++] = (struct level){.disk = list_find_disk(r, r->target.top)};
		get_likeness(r->target.top, &t->levels[0].likeness);
	}
	strcpy(t->path, folder);
	return fd >= 0 ? fd : r->target.top;
}

/* Goes down the folders that exist. A file is staged in the highest one that is like its own:
 * programs would take a strange name among their refs or manifests for one of those. */
static void descend(struct release *r, struct way *w, struct trail *t)
{
	int at = turn_back(r, t, w->folder);
	struct level l = t->levels[t->count - 1];
	char name[NAME_MAX + 1];
	struct stat st;

	for (size_t len; (len = strcspn(w->folder + l.len, "/")) > 0;) {
		const struct likeness above = l.likeness;
		snprintf(name, sizeof(name), "%.*s", (int)len, w->folder + l.len);
		int next = beneath_open_folder(at, name), error = errno;
		if (next < 0) {
			if (fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
				w->blocked = S_ISDIR(st.st_mode)   ? error
				             : S_ISLNK(st.st_mode) ? ELOOP
				                                   : ENOTDIR;
			break;
		}
		if (at != r->target.top)
			close(at);
		at = next;
		get_likeness(at, &l.likeness);
		l.len += len + 1;
		l.disk = l.likeness.device == above.device ? l.disk : list_find_disk(r, at);
		l.stage_len = are_alike(&above, &l.likeness) ? l.stage_len : l.len;
		if (t->count < TRAIL_MAX)
			t->levels[t->count++] = l;
	}
	w->near_len = l.len;
	w->stage_len = l.stage_len;
	w->disk = l.disk;
	w->has_other_writers = l.likeness.uid != geteuid() ||
	                       (l.likeness.mode & (S_IWGRP | S_IWOTH));
	if (faccessat(at, ".", W_OK | X_OK, 0) != 0)
		w->read_only = errno;
	if (at != r->target.top)
		close(at);
}

static void note_private(
	struct release *r, struct way *w, const char *folder, enum sums_access access)
{
	mode_t open = access == SUMS_OWNER ? S_IRWXG | S_IRWXO : S_IRWXO;
	struct stat st;

	w->is_in_private = w->is_in_private || access != SUMS_PUBLIC;
	if (access > w->hidden && (beneath_stat(r->target.top, folder, &st) != 0 ||
					  !S_ISDIR(st.st_mode) || (st.st_mode & open)))
		w->hidden = access;
}

static void find_way(struct release *r, struct way *w, const char *name, size_t len)
{
	*w = (struct way){.disk = LIST_DISKS};
	memcpy(w->folder, name, len);
	note_private(r, w, ".", r->sums.top);
	for (char *slash = w->folder; (slash = strchr(slash, '/')); *slash++ = '/') {
		*slash = '\0';
		const struct sums_entry *e = sums_find(&r->sums, w->folder);
		note_private(r, w, w->folder, e ? e->access : SUMS_PUBLIC);
	}
}

/* ---- What has the item's name ---- */

static bool takes_mode(int fd, mode_t mode)
{
	struct stat st;

	return fchmod(fd, mode) == 0 && fstat(fd, &st) == 0 && (st.st_mode & ACCESSPERMS) == mode;
}

/* Tries chmod on a new file. That stays if it has no effect, for dry runs, which may not try. */
static bool keeps_modes(const struct release *r, int folder)
{
	struct stat st;

	if (!r->conf->is_dry)
		unlinkat(folder, HIDDEN_NO_MODES, 0);
	int fd = r->conf->is_dry ? -1
	                         : openat(folder, HIDDEN_NO_MODES,
					   O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return !r->conf->is_dry || beneath_stat(folder, HIDDEN_NO_MODES, &st) != 0;
	bool keeps = takes_mode(fd, 0700) && takes_mode(fd, 0644);
	close(fd);
	if (keeps)
		unlinkat(folder, HIDDEN_NO_MODES, 0);
	return keeps;
}

bool list_has_mode(struct release *r, const struct item *it, const struct stat *st)
{
	bool has = list_mode(r, it, st->st_mode) == (st->st_mode & ACCESSPERMS);

	if (has || r->conf->is_bare)
		return true;
	if (it->disk == LIST_DISKS)
		return false;
	struct list_disk *disk = &r->disks[it->disk];
	if (disk->modes == MODES_UNTRIED)
		disk->modes = keeps_modes(r, disk->folder) ? MODES_KEPT : MODES_FIXED;
	if (disk->modes == MODES_FIXED && it->entry->access != SUMS_PUBLIC) {
		list_wipe(r);
		console_warn(&r->session->console,
			"%s/%s is private in the list, but its file system keeps no modes",
			r->conf->folder, it->entry->name);
		disk->modes = MODES_FIXED_AND_TOLD;
	}
	return disk->modes != MODES_KEPT;
}

static enum item_change compare_file(
	struct release *r, struct item *it, int folder, const char *name, struct stat st)
{
	const struct sums_entry *e = it->entry;
	const struct user_cache_key key = list_quick_key(r, it, &st);
	uint8_t sha256[32];

	it->was_read = e->size == (uint64_t)st.st_size &&
	               user_cache_find(&r->fetch.cache, &key, sha256);
	if (!it->was_read) {
		int fd = beneath_open_file(folder, name, &st);
		if (fd < 0)
			return ITEM_REPLACED;
		it->was_read = (e->size == SUMS_NO_SIZE || e->size == (uint64_t)st.st_size) &&
		               list_hash(r, e->name, fd, &st, sha256, &it->stamp) == 0;
		close(fd);
	}
	it->seen = stamp_of(&st, 0);
	if (it->was_read && memcmp(sha256, e->sha256, sizeof(sha256)) == 0) {
		if (list_has_mode(r, it, &st))
			return ITEM_SAME;
		/* Do not chmod a file with several hard links: one may be outside the folder. */
		if (st.st_nlink == 1 && (st.st_uid == geteuid() || geteuid() == 0))
			return ITEM_MODE;
	}
	if (it->was_read)
		list_offer(r, e->name, sha256);
	it->stamp = (struct stamp){0};
	it->old_size = (uint64_t)st.st_blocks * 512;
	return ITEM_REPLACED;
}

/* Compares an item whose folder exists. Sets *blocked if something is in its way. */
static enum item_change compare(struct release *r, struct item *it, int *blocked)
{
	const struct sums_entry *e = it->entry;
	const char *name;
	struct stat st;
	int folder = dest_folder_parent(&r->target, e->name, false, &name);

	if (folder < 0 || fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return ITEM_NEW;
	if (S_ISDIR(st.st_mode) != (e->kind == SUMS_FOLDER)) {
		*blocked = S_ISDIR(st.st_mode) ? ENOTEMPTY : S_ISLNK(st.st_mode) ? ELOOP : ENOTDIR;
		return ITEM_KIND;
	}
	if (!r->target.is_new && (S_ISDIR(st.st_mode) || S_ISREG(st.st_mode)))
		it->old_mode = st.st_mode;
	if (e->kind == SUMS_FOLDER)
		return list_has_mode(r, it, &st) ? ITEM_SAME : ITEM_MODE;
	if (sums_is_file(e))
		return S_ISREG(st.st_mode) ? compare_file(r, it, folder, name, st) : ITEM_REPLACED;
	return dest_is_link_to(folder, name, e->target) ? ITEM_SAME : ITEM_REPLACED;
}

/* Returns the errno with which replacing the item, or making its folder private, would fail. */
static int foresee(struct release *r, const struct item *it)
{
	const char *name;
	struct statx file;
	struct stat above;
	int folder = dest_folder_parent(&r->target, it->entry->name, false, &name);

	if (folder < 0 || fstat(folder, &above) != 0 ||
		statx(folder, name, AT_SYMLINK_NOFOLLOW, STATX_UID, &file) != 0)
		return 0;
	bool is_foreign = geteuid() != 0 && file.stx_uid != geteuid();
	/* A list must not close a folder like /tmp. */
	if (strcmp(name, ".") == 0 && (above.st_mode & S_ISVTX))
		return EPERM;
	if (it->change == ITEM_MODE)
		return is_foreign && it->entry->access != SUMS_PUBLIC ? EPERM : 0;
	if (file.stx_attributes & STATX_ATTR_MOUNT_ROOT)
		return EBUSY;
	bool is_sticky = (above.st_mode & S_ISVTX) && above.st_uid != geteuid();
	return (is_foreign && is_sticky) || (file.stx_attributes & STATX_ATTR_IMMUTABLE) ? EPERM
	                                                                                 : 0;
}

/* A staged name has the file's hash, which is enough to fetch it. So a private file gets a private
 * stage, unless others need to get in: another writer, to finish what this fetch leaves, or dht
 * share, by the group that the file keeps. */
static enum sums_access hiding_of(const struct item *it, const struct way *w)
{
	enum sums_access own = sums_is_file(it->entry) ? it->entry->access : SUMS_PUBLIC;
	bool keeps_group = own == SUMS_GROUP && it->change == ITEM_REPLACED;

	return own > w->hidden && !w->has_other_writers && !keeps_group ? own : w->hidden;
}

static void plan_item(struct release *r, struct item *it, const struct way *w)
{
	const char *name = it->entry->name;
	char obstacle[PATH_MAX];
	int error = w->blocked;

	it->near_len = (uint16_t)w->near_len;
	it->stage_len = (uint16_t)w->stage_len;
	it->disk = w->disk;
	it->is_in_private = w->is_in_private;
	it->change = error ? ITEM_KIND : w->folder[w->near_len] ? ITEM_NEW : compare(r, it, &error);
	it->hidden = hiding_of(it, w);
	if (it->change == ITEM_REPLACED || it->change == ITEM_MODE)
		error = foresee(r, it);
	if (it->change == ITEM_REPLACED || (it->change == ITEM_MODE && error != 0))
		r->is_staging = true;
	if (it->change == ITEM_SAME || (it->change == ITEM_MODE && error == 0)) {
		it->state = ITEM_PLACED;
		return;
	}
	if (error == ELOOP || error == ENOTDIR || error == ENOTEMPTY) {
		snprintf(obstacle, sizeof(obstacle), "%.*s",
			(int)(w->near_len + strcspn(name + w->near_len, "/")), name);
		error = list_may_clear(r, obstacle) ? 0 : error;
	}
	if (error != 0 || w->read_only != 0)
		list_write_failed(r, it, error ? error : w->read_only);
	else if (it->change == ITEM_KIND)
		r->is_staging = true;
}

int list_plan(struct release *r)
{
	char staged[LIST_PATH_MAX];
	struct trail trail = {0};
	struct way way;

	if (find_opened(r) != 0 || make_items(r) != 0)
		return r->fault->status;
	r->is_staging = r->former.count > 0;
	for (struct item *it = r->items; it < r->items + r->count; it++) {
		assert(it->entry);
		const char *name = it->entry->name;
		size_t len = (size_t)(dest_last_name(name) - name);
		bool is_new = it == r->items || strncmp(way.folder, name, len) != 0 ||
		              way.folder[len];
		if (is_new)
			find_way(r, &way, name, len);
		if (is_new && r->target.top >= 0)
			descend(r, &way, &trail);
		plan_item(r, it, &way);
		if (r->is_looking && it->change != ITEM_SAME)
			return r->fault->status;
		if (is_new || it->hidden != it[-1].hidden) {
			list_staged_path(it, staged);
			list_note_stage(r, staged);
		}
	}
	list_check_case(r);
	/* The mark may be from a crash, or have come with a copy of the folder. */
	for (struct list_disk *d = r->disks; d < r->disks + r->disk_count; d++)
		if (d->modes == MODES_UNTRIED &&
			faccessat(d->folder, HIDDEN_NO_MODES, F_OK, 0) == 0)
			d->modes = keeps_modes(r, d->folder) ? MODES_KEPT : MODES_FIXED;
	for (struct item *it = r->items; it < r->items + r->count; it++)
		if (list_is_wanted(it))
			list_resume(r, it);
	return r->fault->status;
}
