/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares a list with its folder, before anything is written. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "share/fetch/list_impl.h"
#include "tools/common/text.h"
#include "tools/dht/session.h"

#define BLOCK_MAX 4096 /* network file systems report blocks that small files do not fill */
#define ACL_MAX   512

int list_hash(struct release *r, const char *path, int fd, const struct stat *st,
	uint8_t sha256[static 32], struct stamp *stamp)
{
	const struct user_cache_key key = user_cache_key(fd, st);
	const struct dest_reading reading = list_reading(r, path);
	struct stat after;

	if (stamp && key.may_keep)
		*stamp = stamp_of(st, 0);
	if (!r->conf->verifies && user_cache_find(&r->cache, &key, sha256))
		return 0;
	int error = dest_hash(fd, &reading, sha256);
	if (error == 0 && key.may_keep && fstat(fd, &after) == 0) {
		const struct stamp old = stamp_of(st, 0), now = stamp_of(&after, 0);
		if (stamp_equal(&old, &now))
			user_cache_keep(&r->cache, &key, sha256);
	}
	return error;
}

/* ---- Items ---- */

static int by_hash(const void *a, const void *b)
{
	const struct item *x = *(struct item *const *)a, *y = *(struct item *const *)b;
	int order = memcmp(x->entry->sha256, y->entry->sha256, sizeof(x->entry->sha256));

	return order ? order : (x > y) - (x < y);
}

/* A list does not name a folder that has contents and is not private. So such a folder gets an
 * entry here if it was private before. */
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
	char acls[2][ACL_MAX];
};

/* What is known about the folder that an item is in. */
struct way {
	char folder[PATH_MAX]; /* with its slash */
	size_t near_len, stage_len;
	uint8_t disk;
	enum sums_access hidden;
	int blocked;   /* ELOOP or ENOTDIR: a link or file is at near_len; or another errno */
	int read_only; /* why nothing can be written at near_len, or 0 */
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
	(void)fgetxattr(folder, "system.posix_acl_access", out->acls[0], ACL_MAX);
	(void)fgetxattr(folder, "system.posix_acl_default", out->acls[1], ACL_MAX);
}

static bool are_alike(const struct likeness *a, const struct likeness *b)
{
	return a->device == b->device && a->mount == b->mount && a->mode == b->mode &&
	       a->uid == b->uid && a->gid == b->gid &&
	       memcmp(a->acls, b->acls, sizeof(a->acls)) == 0;
}

/* Returns the index of the folder's file system, or LIST_DISKS if its space is not known. */
static uint8_t find_disk(struct release *r, int folder, dev_t device)
{
	struct statvfs fs;

	for (size_t i = 0; i < r->disk_count; i++)
		if (r->disks[i].device == device)
			return (uint8_t)i;
	if (r->disk_count == LIST_DISKS || fstatvfs(folder, &fs) != 0 || fs.f_blocks == 0 ||
		fs.f_frsize == 0)
		return LIST_DISKS;
	r->disks[r->disk_count] = (struct list_disk){device,
		(uint64_t)(geteuid() == 0 ? fs.f_bfree : fs.f_bavail) * fs.f_frsize,
		fs.f_frsize < BLOCK_MAX ? fs.f_frsize : BLOCK_MAX};
	return (uint8_t)r->disk_count++;
}

/* Goes down the folders that exist. A small file is staged in the highest one that is like its own:
 * programs would take a strange name among their refs or manifests for one of those. */
static void descend(struct release *r, struct way *w)
{
	struct likeness above, here;
	char name[NAME_MAX + 1];
	struct stat st;
	int at = r->target.top;

	get_likeness(at, &above);
	for (size_t len; (len = strcspn(w->folder + w->near_len, "/")) > 0; above = here) {
		snprintf(name, sizeof(name), "%.*s", (int)len, w->folder + w->near_len);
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
		get_likeness(at, &here);
		w->near_len += len + 1;
		w->stage_len = are_alike(&above, &here) ? w->stage_len : w->near_len;
	}
	if (faccessat(at, ".", W_OK | X_OK, 0) != 0)
		w->read_only = errno;
	w->disk = find_disk(r, at, above.device);
	if (at != r->target.top)
		close(at);
}

static void find_way(struct release *r, struct way *w, const char *name, size_t len)
{
	*w = (struct way){.disk = LIST_DISKS};
	memcpy(w->folder, name, len);
	for (char *slash = w->folder; (slash = strchr(slash, '/')); *slash++ = '/') {
		*slash = '\0';
		const struct sums_entry *e = sums_find(&r->sums, w->folder);
		if (e && e->access > w->hidden)
			w->hidden = e->access;
	}
	if (r->target.top >= 0)
		descend(r, w);
}

/* ---- What has the item's name ---- */

static bool has_mode(const struct release *r, const struct item *it, const struct stat *st)
{
	const struct dest_access access = list_access(r, it, st);

	return dest_access_mode(&access, st->st_mode) == (st->st_mode & ACCESSPERMS);
}

static enum item_change compare_file(
	struct release *r, struct item *it, int folder, const char *name)
{
	const struct sums_entry *e = it->entry;
	uint8_t sha256[32];
	struct stat st;
	int fd = beneath_open_file(folder, name, &st);

	if (fd < 0)
		return ITEM_REPLACED;
	it->was_read = (e->size == SUMS_NO_SIZE || e->size == (uint64_t)st.st_size) &&
	               list_hash(r, e->name, fd, &st, sha256, &it->stamp) == 0;
	close(fd);
	if (it->was_read && memcmp(sha256, e->sha256, sizeof(sha256)) == 0) {
		if (has_mode(r, it, &st))
			return ITEM_SAME;
		/* Do not chmod a file with several hard links: one may be outside the folder. */
		if (st.st_nlink == 1 && (st.st_uid == geteuid() || geteuid() == 0))
			return ITEM_MODE;
	}
	if (it->was_read)
		list_offer(r, e->name, sha256);
	it->stamp = (struct stamp){0};
	it->old_size = st.st_nlink == 1 ? (uint64_t)st.st_blocks * 512 : 0;
	return ITEM_REPLACED;
}

/* Compares an item whose folder exists. Sets *blocked if something is in its way. */
static enum item_change compare(struct release *r, struct item *it, int *blocked)
{
	const struct sums_entry *e = it->entry;
	char target[PATH_MAX];
	const char *name;
	struct stat st;
	int folder = dest_folder_parent(&r->target, e->name, false, &name);

	if (folder < 0 || fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return ITEM_NEW;
	if (S_ISDIR(st.st_mode) != (e->kind == SUMS_FOLDER)) {
		*blocked = S_ISDIR(st.st_mode) ? ENOTEMPTY : S_ISLNK(st.st_mode) ? ELOOP : ENOTDIR;
		return ITEM_KIND;
	}
	if (e->kind == SUMS_FOLDER)
		return has_mode(r, it, &st) ? ITEM_SAME : ITEM_MODE;
	if (sums_is_file(e))
		return S_ISREG(st.st_mode) ? compare_file(r, it, folder, name) : ITEM_REPLACED;
	ssize_t len = readlinkat(folder, name, target, sizeof(target));
	return len == (ssize_t)strlen(e->target) && memcmp(target, e->target, (size_t)len) == 0
	               ? ITEM_SAME
	               : ITEM_REPLACED;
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
	if (it->change == ITEM_MODE)
		return is_foreign && it->entry->access != SUMS_PUBLIC ? EPERM : 0;
	if (file.stx_attributes & STATX_ATTR_MOUNT_ROOT)
		return EBUSY;
	bool is_sticky = (above.st_mode & S_ISVTX) && above.st_uid != geteuid();
	return (is_foreign && is_sticky) || (file.stx_attributes & STATX_ATTR_IMMUTABLE) ? EPERM
	                                                                                 : 0;
}

static void plan_item(struct release *r, struct item *it, const struct way *w)
{
	const char *name = it->entry->name;
	char obstacle[PATH_MAX];
	bool is_small = it->entry->size < SMALL_FILE_MAX || it->entry->kind == SUMS_LINK;
	int error = w->blocked;

	it->near_len = (uint16_t)w->near_len;
	it->stage_len = (uint16_t)(is_small ? w->stage_len : w->near_len);
	it->disk = w->disk;
	it->hidden = w->hidden;
	it->change = error ? ITEM_KIND : w->folder[w->near_len] ? ITEM_NEW : compare(r, it, &error);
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
	struct way way;

	if (find_opened(r) != 0 || make_items(r) != 0)
		return r->fault->status;
	r->is_staging = r->former.count > 0;
	find_way(r, &way, "", 0);
	for (struct item *it = r->items; it < r->items + r->count; it++) {
		const char *name = it->entry->name, *slash = strrchr(name, '/');
		size_t len = slash ? (size_t)(slash - name) + 1 : 0;
		if (strncmp(way.folder, name, len) != 0 || way.folder[len])
			find_way(r, &way, name, len);
		plan_item(r, it, &way);
	}
	for (struct item *it = r->items; it < r->items + r->count; it++)
		if (list_is_wanted(it))
			list_resume(r, it);
	return r->fault->status;
}

/* ---- Space ---- */

struct demand {
	uint64_t all;  /* for all missing files beside the old ones */
	uint64_t peak; /* if each one replaces the old one as it arrives */
	uint64_t sure; /* the same, without guesses for files whose size is not known */
};

static uint64_t sum_of(uint64_t a, uint64_t b)
{
	return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}

/* Returns the bytes that the item still needs. Without a size, it is taken to be as large as the
 * file that it replaces. */
static uint64_t space_of(struct release *r, const struct item *it, uint64_t block)
{
	const struct sums_entry *e = it->entry;
	uint64_t size = e->size == SUMS_NO_SIZE ? it->old_size
	                                        : (e->size + block - 1) / block * block;
	char path[LIST_PATH_MAX], hex[65];
	struct stat st;

	if (size < SMALL_FILE_MAX || it->ordinal > 0)
		return size;
	hex_encode(e->sha256, sizeof(e->sha256), hex);
	snprintf(path, sizeof(path), "%.*s%s.part", (int)it->near_len, e->name, hex);
	uint64_t had = beneath_stat(r->target.top, path, &st) == 0 ? (uint64_t)st.st_blocks * 512
	                                                           : 0;
	return size > had ? size - had : 0;
}

/* Adds up in the order of the downloads: small files, then large ones. */
static struct demand demand_of(struct release *r, uint8_t disk, uint64_t block, bool tries_reflinks)
{
	struct demand d = {0};
	uint64_t freed = 0;

	for (size_t i = 0; i < 2 * r->count; i++) {
		struct item *it = &r->items[i % r->count];
		bool is_large = it->batched == SMALL_LARGE;
		if (it->disk != disk || !list_is_wanted(it) || is_large != (i >= r->count) ||
			(is_large && tries_reflinks && list_can_reflink(r, it)))
			continue;
		d.all = sum_of(d.all, space_of(r, it, block));
		if (d.all > freed && d.all - freed > d.peak)
			d.peak = d.all - freed;
		d.sure = it->entry->size == SUMS_NO_SIZE ? d.sure : d.peak;
		freed += it->old_size;
	}
	return d;
}

/* Whether each large file that has to be downloaded has a provider now. */
static bool are_available(struct release *r)
{
	struct lookup *lookup = r->fetch.download.lookup;
	struct lookup_answer answer;

	for (struct item *it = r->items; it < r->items + r->count; it++) {
		const struct lookup_wish wish = {.sha256 = it->entry->sha256, .patient = true};
		if (list_first_wanted(it) && it->batched == SMALL_LARGE && !it->source &&
			(!lookup || lookup_wait(lookup, &wish, &answer) != 0 || answer.count == 0))
			return false;
	}
	return true;
}

static void plan_disk(struct release *r, uint8_t index)
{
	struct list_disk *disk = &r->disks[index];
	struct demand d = demand_of(r, index, disk->block, false);
	char needed[TEXT_DURATION_MAX], free[TEXT_DURATION_MAX];
	const struct console *c = &r->session->console;

	if (d.all > disk->free && !r->conf->is_dry)
		d = demand_of(r, index, disk->block, true);
	r->space = sum_of(r->space, d.all);
	if (d.all <= disk->free)
		return;
	bool deletes_first = d.peak > disk->free && r->conf->deletes;
	uint64_t room = disk->free + (deletes_first ? list_leftover_bytes(r, disk) : 0);
	text_bytes(d.peak <= room ? d.all : d.peak, needed);
	text_bytes(disk->free, free);
	list_wipe(r);
	if (d.peak <= room && deletes_first && !r->conf->is_dry && !are_available(r)) {
		console_warn(c,
			"%s has room only without its old files, which stay until all "
			"new ones have a provider",
			r->conf->folder);
	} else if (d.peak <= room) {
		console_warn(c,
			"%s needs %s for the new files, and has %s free: they replace the old ones "
			"one by one, so it has a mix of both until the fetch has ended",
			r->conf->folder, needed, free);
		r->is_staging = false;
		if (deletes_first && !r->conf->is_dry)
			list_delete_early(r);
	} else if (r->conf->is_dry) {
		console_warn(c, "%s needs %s, and has only %s free", r->conf->folder, needed, free);
	} else if (d.sure > room) {
		fault_set(r->fault, EXIT_FAILED, "file",
			r->conf->deletes || r->former.count == 0 ? NULL
								 : "make room, or try --delete",
			"cannot write to %s: %s: it needs %s, and has %s free", r->conf->folder,
			strerror(ENOSPC), needed, free);
	}
}

void list_plan_space(struct release *r)
{
	for (size_t i = 0; i < r->disk_count && r->fault->status == 0; i++)
		plan_disk(r, (uint8_t)i);
	r->space = sum_of(r->space, demand_of(r, LIST_DISKS, 1, false).all);
}
