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

#include "share/update/update_impl.h"

#define BLOCK_MAX 4096 /* network file systems report blocks that small files do not fill */
#define ACL_MAX   512
#define TRAIL_MAX 16 /* deeper folders are examined again for each folder below them */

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
static int find_opened(struct update *u)
{
	for (size_t i = 0; i < u->former->sums.count; i++) {
		struct sums_entry e = u->former->sums.entries[i];
		if (e.kind != SUMS_FOLDER || e.access == SUMS_PUBLIC || !u->sums->is_index ||
			sums_find(u->sums, e.name) || !sums_has_below(u->sums, e.name) ||
			sums_find(&u->opened, e.name))
			continue;
		e.access = SUMS_PUBLIC;
		if (sums_add(&u->opened, &e, u->fault) != 0)
			break;
	}
	if (u->sums->top != SUMS_PUBLIC)
		sums_add(&u->opened,
			&(struct sums_entry){.name = (char[]){"."},
				.size = SUMS_NO_SIZE,
				.kind = SUMS_FOLDER,
				.access = u->sums->top},
			u->fault);
	return u->fault->status;
}

/* Makes the items, and links those with equal hashes. */
static int make_items(struct update *u)
{
	size_t count = u->sums->count + u->opened.count;

	u->by_hash = calloc(count + 1, sizeof(struct item *));
	u->items = calloc(count + 1, sizeof(*u->items));
	if (!u->by_hash || !u->items)
		return fetcher_memory_fault(u->fetcher);
	for (; u->count < count; u->count++) {
		const struct sums_entry *e =
			u->count < u->sums->count ? &u->sums->entries[u->count]
						  : &u->opened.entries[u->count - u->sums->count];
		bool is_large = e->size >= SMALL_FILE_MAX && e->size != SUMS_NO_SIZE;
		u->items[u->count] = (struct item){
			e, .batched = is_large ? SMALL_LARGE : SMALL_LEFT};
		if (sums_is_file(e))
			u->by_hash[u->files++] = &u->items[u->count];
	}
	qsort(u->by_hash, u->files, sizeof(struct item *), by_hash);
	for (size_t i = 1; i < u->files; i++) {
		struct item *before = u->by_hash[i - 1], *it = u->by_hash[i];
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

void update_measure_disk(struct update_disk *disk)
{
	struct statvfs fs;

	if (fstatvfs(disk->folder, &fs) != 0 || fs.f_blocks == 0 || fs.f_frsize == 0)
		return;
	disk->free = (uint64_t)(geteuid() == 0 ? fs.f_bfree : fs.f_bavail) * fs.f_frsize;
	disk->block = fs.f_frsize < BLOCK_MAX ? fs.f_frsize : BLOCK_MAX;
}

uint8_t update_find_disk(struct update *u, int folder)
{
	struct update_disk disk = {.free = UINT64_MAX, .block = 1};
	struct stat st;

	if (fstat(folder, &st) != 0)
		return UPDATE_DISKS;
	for (size_t i = 0; i < u->disk_count; i++)
		if (u->disks[i].device == st.st_dev)
			return (uint8_t)i;
	if (u->disk_count == UPDATE_DISKS || (disk.folder = fcntl(folder, F_DUPFD_CLOEXEC, 0)) < 0)
		return UPDATE_DISKS;
	disk.device = st.st_dev;
	disk.volume = beneath_volume(folder);
	disk.is_local = beneath_kind(folder) == BENEATH_LOCAL && beneath_place(folder) == 0;
	update_measure_disk(&disk);
	u->disks[u->disk_count] = disk;
	return (uint8_t)u->disk_count++;
}

/* Opens the deepest folder of the trail that is on the way to `folder`, and cuts the trail there.
 */
static int turn_back(struct update *u, struct trail *t, const char *folder)
{
	int fd = -1;

	for (; t->count > 1; t->count--) {
		size_t len = t->levels[t->count - 1].len;
		t->path[len - 1] = '\0';
		if (strncmp(t->path, folder, len - 1) == 0 && folder[len - 1] == '/' &&
			(fd = beneath_open_folder(u->target->top, t->path)) >= 0)
			break;
	}
	if (t->count == 0) {
		t->levels[t->count++] = (struct level){.disk = update_find_disk(u, u->target->top)};
		get_likeness(u->target->top, &t->levels[0].likeness);
	}
	strcpy(t->path, folder);
	return fd >= 0 ? fd : u->target->top;
}

/* Goes down the folders that exist. A file is staged in the highest one that is like its own:
 * programs would take a strange name among their refs or manifests for one of those. */
static void descend(struct update *u, struct way *w, struct trail *t)
{
	int at = turn_back(u, t, w->folder);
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
		if (at != u->target->top)
			close(at);
		at = next;
		get_likeness(at, &l.likeness);
		l.len += len + 1;
		l.disk = l.likeness.device == above.device ? l.disk : update_find_disk(u, at);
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
	if (at != u->target->top)
		close(at);
}

static void note_private(
	struct update *u, struct way *w, const char *folder, enum sums_access access)
{
	mode_t open = access == SUMS_OWNER ? S_IRWXG | S_IRWXO : S_IRWXO;
	struct stat st;

	w->is_in_private = w->is_in_private || access != SUMS_PUBLIC;
	if (access > w->hidden && (beneath_stat(u->target->top, folder, &st) != 0 ||
					  !S_ISDIR(st.st_mode) || (st.st_mode & open)))
		w->hidden = access;
}

static void find_way(struct update *u, struct way *w, const char *name, size_t len)
{
	*w = (struct way){.disk = UPDATE_DISKS};
	memcpy(w->folder, name, len);
	note_private(u, w, ".", u->sums->top);
	for (char *slash = w->folder; (slash = strchr(slash, '/')); *slash++ = '/') {
		*slash = '\0';
		const struct sums_entry *e = sums_find(u->sums, w->folder);
		note_private(u, w, w->folder, e ? e->access : SUMS_PUBLIC);
	}
}

/* ---- What has the item's name ---- */

static enum item_change compare_file(
	struct update *u, struct item *it, int folder, const char *name, struct stat st)
{
	const struct sums_entry *e = it->entry;
	const struct user_cache_key key = update_quick_key(u, it, &st);
	uint8_t sha256[32];

	it->was_read = e->size == (uint64_t)st.st_size &&
	               user_cache_find(&u->fetcher->fetch.cache, &key, sha256);
	if (!it->was_read) {
		int fd = beneath_open_file(folder, name, &st);
		if (fd < 0)
			return ITEM_REPLACED;
		it->was_read = (e->size == SUMS_NO_SIZE || e->size == (uint64_t)st.st_size) &&
		               fetcher_hash(u->fetcher, e->name, fd, &st, sha256, &it->stamp) == 0;
		close(fd);
	}
	it->seen = stamp_of(&st, 0);
	it->is_world_readable = st.st_mode & S_IROTH;
	if (it->was_read && memcmp(sha256, e->sha256, sizeof(sha256)) == 0) {
		if (update_has_mode(u, it, &st))
			return ITEM_SAME;
		/* Do not chmod a file with several hard links: one may be outside the folder. */
		if (st.st_nlink == 1 && (st.st_uid == geteuid() || geteuid() == 0))
			return ITEM_MODE;
	}
	if (it->was_read)
		update_offer(u, e->name, sha256);
	it->stamp = (struct stamp){};
	it->old_size = (uint64_t)st.st_blocks * 512;
	return ITEM_REPLACED;
}

/* Compares an item whose folder exists. Sets *blocked if something is in its way. */
static enum item_change compare(struct update *u, struct item *it, int *blocked)
{
	const struct sums_entry *e = it->entry;
	const char *name;
	struct stat st;

	int folder = dest_folder_parent(u->target, e->name, false, &name);
	if (folder < 0 || fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return ITEM_NEW;
	if (S_ISDIR(st.st_mode) != (e->kind == SUMS_FOLDER)) {
		*blocked = S_ISDIR(st.st_mode) ? ENOTEMPTY : S_ISLNK(st.st_mode) ? ELOOP : ENOTDIR;
		return ITEM_KIND;
	}
	if (!u->target->is_new && (S_ISDIR(st.st_mode) || S_ISREG(st.st_mode)))
		it->old_mode = st.st_mode;
	if (e->kind == SUMS_FOLDER)
		return update_has_mode(u, it, &st) ? ITEM_SAME : ITEM_MODE;
	if (sums_is_file(e))
		return S_ISREG(st.st_mode) ? compare_file(u, it, folder, name, st) : ITEM_REPLACED;
	return dest_is_link_to(folder, name, e->target) ? ITEM_SAME : ITEM_REPLACED;
}

/* Returns the errno with which replacing the item, or making its folder private, would fail. */
static int foresee(struct update *u, const struct item *it)
{
	const char *name;
	struct statx file;
	struct stat above;
	int folder = dest_folder_parent(u->target, it->entry->name, false, &name);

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

static void plan_item(struct update *u, struct item *it, const struct way *w)
{
	const char *name = it->entry->name;
	char obstacle[PATH_MAX];
	int error = w->blocked;

	it->near_len = (uint16_t)w->near_len;
	it->stage_len = (uint16_t)w->stage_len;
	it->disk = w->disk;
	it->is_in_private = w->is_in_private;
	it->change = error ? ITEM_KIND : w->folder[w->near_len] ? ITEM_NEW : compare(u, it, &error);
	it->hidden = hiding_of(it, w);
	if (it->change == ITEM_REPLACED || it->change == ITEM_MODE)
		error = foresee(u, it);
	if (it->change == ITEM_REPLACED || (it->change == ITEM_MODE && error != 0))
		u->is_staging = true;
	if (it->change == ITEM_SAME || (it->change == ITEM_MODE && error == 0)) {
		it->state = ITEM_PLACED;
		return;
	}
	if (error == ELOOP || error == ENOTDIR || error == ENOTEMPTY) {
		snprintf(obstacle, sizeof(obstacle), "%.*s",
			(int)(w->near_len + strcspn(name + w->near_len, "/")), name);
		error = former_may_clear(u->former, obstacle) ? 0 : error;
	}
	if (error != 0 || w->read_only != 0)
		update_write_failed(u, it, error ? error : w->read_only);
	else if (it->change == ITEM_KIND)
		u->is_staging = true;
}

/* A file that the caller has verified needs no stage, and so no look at its folder. */
static bool take_vouched(struct update *u, struct item *it)
{
	if (!u->verified || !sums_is_file(it->entry) || !stamp_is_set(&u->verified[it - u->items]))
		return false;
	it->seen = u->verified[it - u->items];
	it->change = ITEM_SAME;
	it->state = ITEM_PLACED;
	it->disk = UPDATE_DISKS;
	it->was_read = it->is_vouched = true;
	return true;
}

/* Returns false after an error, or if it has stopped at the first difference. */
static bool plan_items(struct update *u, bool stops_early)
{
	char staged[DEST_PATH_MAX];
	struct trail trail = {};
	struct way way = {.folder = "/"}; /* no name begins with a slash */

	if (find_opened(u) != 0 || make_items(u) != 0)
		return false;
	u->is_staging = u->former->sums.count > 0;
	for (struct item *it = u->items; it < u->items + u->count; it++) {
		assert(it->entry);
		if (take_vouched(u, it))
			continue;
		const char *name = it->entry->name;
		size_t len = (size_t)(dest_last_name(name) - name);
		bool is_new = strncmp(way.folder, name, len) != 0 || way.folder[len];
		if (is_new)
			find_way(u, &way, name, len);
		if (is_new && u->target->top >= 0)
			descend(u, &way, &trail);
		plan_item(u, it, &way);
		if (stops_early && it->change != ITEM_SAME)
			return false;
		if (is_new || it[-1].is_vouched || it->hidden != it[-1].hidden) {
			item_staged_path(it, staged);
			update_note_stage(u, staged);
		}
	}
	update_check_case(u);
	update_retry_modes(u);
	return u->fault->status == 0;
}

bool update_matches(struct update *u)
{
	return plan_items(u, true) && !update_has_changes(u);
}

bool update_plan(struct update *u)
{
	struct fetch *fetch = &u->fetcher->fetch;

	reuse_init(&u->reuse, fetch->session, u->target->path, fetch->rate);
	u->reuse.reporter = fetch->reporter;
	update_note_stage(u, HIDDEN_STAGE "/");
	if (!plan_items(u, false))
		return false;
	update_ask_privacy(u, 0, u->count);
	update_resume_all(u);
	return u->fault->status == 0;
}
