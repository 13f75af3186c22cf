/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether the new files fit beside the old ones, or only in their place. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/fetch/list_impl.h"
#include "cli/text.h"
#include "session/session.h"

#define EXTENTS 64 /* to read at a time */

/* ---- What comes free ---- */

/* The kernel grants a write lease only if nobody else has the file open or mapped. It refuses for
 * other users' files and on file servers, where we cannot know. SIGURG is ignored by default. */
static bool is_only_ours(int fd)
{
	return fcntl(fd, F_SETSIG, SIGURG) == 0 && fcntl(fd, F_SETLEASE, F_WRLCK) == 0 &&
	       fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

/* overlayfs does not say which layer has a file. But a folder that several layers have counts one
 * link, and the lock file has put the top folder into the upper one. */
static bool may_be_in_lower_layer(const struct release *r, int fd)
{
	struct statfs fs;
	struct stat top;

	return fstatfs(fd, &fs) != 0 ||
	       (fs.f_type == OVERLAYFS_SUPER_MAGIC &&
		       (fstat(r->target.top, &top) != 0 || top.st_nlink < 2 ||
			       fstatfs(r->target.top, &fs) != 0 ||
			       fs.f_type != OVERLAYFS_SUPER_MAGIC));
}

/* Returns the bytes of the file's extents that have one of these flags. */
static uint64_t extent_bytes(int fd, uint32_t flags)
{
	union {
		struct fiemap map;
		char room[sizeof(struct fiemap) + EXTENTS * sizeof(struct fiemap_extent)];
	} u = {0};
	uint64_t bytes = 0;

	do {
		u.map.fm_length = FIEMAP_MAX_OFFSET - u.map.fm_start;
		u.map.fm_extent_count = EXTENTS;
		if (ioctl(fd, FS_IOC_FIEMAP, &u.map) != 0)
			break;
		for (size_t i = 0; i < u.map.fm_mapped_extents; i++) {
			const struct fiemap_extent *e = &u.map.fm_extents[i];
			if (e->fe_flags & flags)
				bytes += e->fe_length;
			u.map.fm_start = e->fe_logical + e->fe_length;
		}
	} while (u.map.fm_mapped_extents == EXTENTS);
	return bytes;
}

uint64_t list_freed_by(const struct release *r, const char *path)
{
	struct stat st;
	int fd = beneath_open_file(r->target.top, path, &st);

	if (fd < 0)
		return 0;
	uint64_t bytes = (uint64_t)st.st_blocks * 512, kept = bytes;
	/* Of a compressed extent, the size on the disk is not known. */
	if (st.st_nlink == 1 && is_only_ours(fd) && !may_be_in_lower_layer(r, fd))
		kept = extent_bytes(fd, FIEMAP_EXTENT_SHARED | FIEMAP_EXTENT_ENCODED);
	close(fd);
	return bytes > kept ? bytes - kept : 0;
}

uint64_t list_bytes_held(int fd, const struct stat *st)
{
	uint64_t bytes = (uint64_t)st->st_blocks * 512;

	if (!is_only_ours(fd) && errno == EAGAIN && beneath_kind(fd) == BENEATH_LOCAL)
		return bytes;
	return MIN(bytes, extent_bytes(fd, FIEMAP_EXTENT_SHARED));
}

/* ---- What is needed ---- */

struct demand {
	uint64_t all;  /* for all missing files beside the old ones */
	uint64_t peak; /* if each one replaces the old one as it arrives */
	uint64_t sure; /* the same, without guesses for files whose size is not known */
	uint64_t kept; /* bytes of old files that would not come free */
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
	char path[LIST_PATH_MAX];
	struct stat st;

	if (size < SMALL_FILE_MAX || it->ordinal > 0)
		return size;
	list_partial_path(it, path);
	uint64_t had = beneath_stat(r->target.top, path, &st) == 0 ? (uint64_t)st.st_blocks * 512
	                                                           : 0;
	return size > had ? size - had : 0;
}

/* Adds up in the order of the downloads: small files, then large ones. is_tight: it is worth the
 * time to try reflinks, and to find out what comes free. */
static struct demand demand_of(struct release *r, uint8_t disk, uint64_t block, bool is_tight)
{
	bool frees = is_tight && r->conf->in_place != LIST_IN_PLACE_NEVER;
	struct demand d = {0};
	uint64_t freed = 0;

	/* What an earlier fetch has staged gets its name first. */
	for (const struct item *it = r->items; frees && it < r->items + r->count; it++)
		if (it->disk == disk && it->state == ITEM_STAGED && it->old_size > 0)
			freed += list_freed_by(r, it->entry->name);
	for (size_t i = 0; i < 2 * r->count; i++) {
		struct item *it = &r->items[i < r->count ? i : i - r->count];
		bool is_large = it->batched == SMALL_LARGE;
		if (it->disk != disk || !list_is_wanted(it) || is_large != (i >= r->count) ||
			(is_large && is_tight && !r->conf->is_dry && list_can_reflink(r, it)))
			continue;
		d.all = sum_of(d.all, space_of(r, it, block));
		if (d.all > freed && d.all - freed > d.peak)
			d.peak = d.all - freed;
		d.sure = it->entry->size == SUMS_NO_SIZE ? d.sure : d.peak;
		uint64_t bytes = frees && it->old_size > 0 ? list_freed_by(r, it->entry->name) : 0;
		freed += bytes;
		d.kept += frees && it->old_size > bytes ? it->old_size - bytes : 0;
	}
	return d;
}

/* ---- The decision ---- */

struct choice {
	bool is_in_place, deletes_first;
	char why[128]; /* continues the folder's name */
};

static const char *hint_for(const struct release *r, const struct demand *d)
{
	if (r->conf->in_place == LIST_IN_PLACE_NEVER)
		return "make room, or try --in-place auto";
	if (d->kept > 0)
		return "old files that may be open, or have other links, reflinks or a lower "
		       "layer, "
		       "free no space: make room, or try --in-place always";
	return r->conf->deletes || r->former.count == 0 ? NULL : "make room, or try --delete";
}

static void plan_disk(struct release *r, uint8_t index, struct choice *choice)
{
	struct list_disk *disk = &r->disks[index];
	struct demand d = demand_of(r, index, disk->block, false);
	char needed[TEXT_DURATION_MAX], free[TEXT_DURATION_MAX];
	bool fits = d.all <= disk->free || r->conf->in_place == LIST_IN_PLACE_ALWAYS;

	if (!fits)
		d = demand_of(r, index, disk->block, true);
	r->space = sum_of(r->space, d.all);
	if (fits || d.all <= disk->free)
		return;
	bool deletes_first = d.peak > disk->free && r->conf->deletes &&
	                     r->conf->in_place != LIST_IN_PLACE_NEVER;
	uint64_t room = disk->free + (deletes_first ? list_leftover_bytes(r, disk) : 0);
	text_bytes(d.peak <= room ? d.all : d.peak, needed);
	text_bytes(disk->free, free);
	list_wipe(r);
	if (d.peak <= room) {
		choice->is_in_place = true;
		choice->deletes_first |= deletes_first;
		snprintf(choice->why, sizeof(choice->why),
			"needs %s for the new files, and has %s free: they", needed, free);
	} else if (r->conf->is_dry) {
		console_warn(&r->session->console, "%s needs %s, and has only %s free",
			r->conf->folder, needed, free);
	} else if (d.sure > room) {
		fault_set(fault_because(r->fault, ENOSPC), EXIT_FAILED, "file", hint_for(r, &d),
			"cannot write to %s: %s: it needs %s, and has %s free", r->conf->folder,
			strerror(ENOSPC), needed, free);
	}
}

void list_plan_space(struct release *r)
{
	bool is_forced = r->conf->in_place == LIST_IN_PLACE_ALWAYS && r->is_staging &&
	                 list_wants_any(r);
	struct choice choice = {
		is_forced, is_forced && r->conf->deletes, "is updated in place: the new files"};

	for (size_t i = 0; i < r->disk_count && r->fault->status == 0; i++)
		plan_disk(r, (uint8_t)i, &choice);
	r->space = sum_of(r->space, demand_of(r, LIST_DISKS, 1, false).all);
	if (r->fault->status != 0 || !choice.is_in_place)
		return;
	if (!r->conf->is_dry && !list_await_providers(r)) {
		list_note(r, "%s is updated in place only when all new files have a provider",
			r->conf->folder);
		r->is_refused = true;
		return;
	}
	console_warn(&r->session->console,
		"%s %s replace the old ones one by one, so it has a mix of both until the fetch "
		"has ended",
		r->conf->folder, choice.why);
	r->is_staging = false;
	if (choice.deletes_first && !r->conf->is_dry)
		list_delete_early(r);
}
