/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether the new files fit beside the old ones, or only in their place. */
#include <errno.h>
#include <poll.h>
#include <string.h>

#include "base/exitcode.h"
#include "base/saturate.h"
#include "cli/console.h"
#include "cli/text.h"
#include "share/update/space.h"
#include "share/update/update_impl.h"
#include "sys/clock.h"

#define AWAIT_MS      15000 /* longer than dht share keeps a file open (serve/kept_files.h) */
#define AWAIT_STEP_MS 100
#define TRY_IN_PLACE  "make room, or try --in-place auto, which gives up the old files early"

/* ---- What is needed ---- */

struct demand {
	uint64_t all;  /* for all missing files beside the old ones */
	uint64_t peak; /* if each one replaces the old one as it arrives */
	uint64_t sure; /* the same, without guesses for files whose size is not known */
	uint64_t kept; /* bytes of old files that would not come free */
};

/* Returns the bytes that the item still needs. Without a size, it is taken to be as large as the
 * file that it replaces. */
static uint64_t space_of(struct update *u, const struct item *it, uint64_t block)
{
	const struct sums_entry *e = it->entry;
	uint64_t size = e->size == SUMS_NO_SIZE ? it->old_size
	                                        : (e->size + block - 1) / block * block;
	char path[DEST_PATH_MAX];
	struct stat st;

	if (size < SMALL_FILE_MAX || it->ordinal > 0)
		return size;
	item_partial_path(it, path);
	uint64_t had = beneath_stat(u->target->top, path, &st) == 0 ? (uint64_t)st.st_blocks * 512
	                                                            : 0;
	return size > had ? size - had : 0;
}

/* Adds up in the order of the downloads: small files, then large ones. is_tight: it is worth the
 * time to try reflinks, and to find out what comes free. */
static struct demand demand_of(struct update *u, uint8_t disk, uint64_t block, bool is_tight)
{
	bool frees = is_tight && u->in_place != IN_PLACE_NEVER;
	struct demand d = {};
	uint64_t freed = 0;

	/* What an earlier fetch has staged gets its name first. */
	for (const struct item *it = u->items; frees && it < u->items + u->count; it++)
		if (it->disk == disk && it->state == ITEM_STAGED && it->old_size > 0)
			freed += space_freed_by(u->target->top, it->entry->name);
	for (size_t i = 0; i < 2 * u->count; i++) {
		struct item *it = &u->items[i < u->count ? i : i - u->count];
		bool is_large = it->batched == SMALL_LARGE;
		if (it->disk != disk || !item_is_wanted(it) || is_large != (i >= u->count) ||
			(is_large && is_tight && !u->is_dry && update_can_reflink(u, it)))
			continue;
		d.all = saturate_add(d.all, space_of(u, it, block));
		if (d.all > freed && d.all - freed > d.peak)
			d.peak = d.all - freed;
		d.sure = it->entry->size == SUMS_NO_SIZE ? d.sure : d.peak;
		uint64_t bytes = frees && it->old_size > 0
		                         ? space_freed_by(u->target->top, it->entry->name)
		                         : 0;
		freed += bytes;
		d.kept += frees && it->old_size > bytes ? it->old_size - bytes : 0;
	}
	return d;
}

/* ---- The decision ---- */

struct decision {
	const struct update_spare *spare;
	bool is_in_place, deletes_first;
	char why[128]; /* continues the folder's name */
};

static const char *hint_for(const struct update *u, const struct demand *d, bool deletes)
{
	if (u->in_place == IN_PLACE_NEVER)
		return u->is_staging ? TRY_IN_PLACE : NULL;
	if (d->kept > 0)
		return "old files that may be open, or have other links, reflinks or a lower "
		       "layer, "
		       "free no space: make room, or try --in-place always";
	return deletes || u->former->sums.count == 0 ? NULL : "make room, or try --delete";
}

static void plan_disk(struct update *u, uint8_t index, struct decision *choice)
{
	struct update_disk *disk = &u->disks[index];
	struct demand d = demand_of(u, index, disk->block, false);
	char needed[TEXT_DURATION_MAX], free[TEXT_DURATION_MAX];
	bool fits = d.all <= disk->free || u->in_place == IN_PLACE_ALWAYS;

	if (!fits)
		d = demand_of(u, index, disk->block, true);
	u->space = saturate_add(u->space, d.all);
	if (fits || d.all <= disk->free)
		return;
	bool deletes_first = d.peak > disk->free && choice->spare && u->in_place != IN_PLACE_NEVER;
	uint64_t room = disk->free +
	                (deletes_first ? choice->spare->bytes(choice->spare->arg, disk->device)
				       : 0);
	text_bytes(d.peak <= room ? d.all : d.peak, needed);
	text_bytes(disk->free, free);
	fetcher_wipe(u->fetcher);
	if (d.peak <= room) {
		choice->is_in_place = true;
		choice->deletes_first |= deletes_first;
		snprintf(choice->why, sizeof(choice->why),
			"needs %s for the new files, and has %s free: they", needed, free);
	} else if (u->is_dry) {
		console_warn(u->fetcher->console, "%s needs %s, and has only %s free",
			u->target->path, needed, free);
	} else if (d.sure > room) {
		fault_set(fault_because(u->fault, ENOSPC), EXIT_FAILED, "file",
			hint_for(u, &d, choice->spare),
			"cannot write to %s: %s: it needs %s, and has %s free", u->target->path,
			strerror(ENOSPC), needed, free);
	} else if (u->in_place == IN_PLACE_NEVER) { /* the list has no sizes */
		console_warn(u->fetcher->console,
			"%s may need %s, and has %s free: if the fetch fails, " TRY_IN_PLACE,
			u->target->path, needed, free);
	}
}

bool update_plan_space(struct update *u, const struct update_spare *spare)
{
	bool is_forced = u->in_place == IN_PLACE_ALWAYS && u->is_staging && update_wants_any(u);
	struct decision choice = {
		spare, is_forced, is_forced && spare, "is updated in place: the new files"};

	for (size_t i = 0; i < u->disk_count && u->fault->status == 0; i++)
		plan_disk(u, (uint8_t)i, &choice);
	u->space = saturate_add(u->space, demand_of(u, UPDATE_DISKS, 1, false).all);
	if (u->fault->status != 0 || !choice.is_in_place)
		return u->fault->status == 0;
	if (!u->is_dry && !update_await_providers(u)) {
		fetcher_note(u->fetcher,
			"%s is updated in place only when all new files have a provider",
			u->target->path);
		return false;
	}
	console_warn(u->fetcher->console,
		"%s %s replace the old ones one by one, so it has a mix of both until the fetch "
		"has ended",
		u->target->path, choice.why);
	u->is_staging = false;
	u->awaits_room = true;
	if (spare && choice.deletes_first && !u->is_dry)
		spare->remove(spare->arg);
	return u->fault->status == 0;
}

/* ---- Space that comes free late ---- */

static bool fits_now(struct update *u, const struct item *it)
{
	struct update_disk disk = u->disks[it->disk];

	update_measure_disk(&disk);
	return space_of(u, it, disk.block) <= disk.free;
}

/* For some seconds after another machine has fetched an old file, dht share keeps it open in a way
 * that the plan cannot see. */
bool update_await_room(struct update *u, const struct item *it)
{
	uint64_t end_ms = clock_ms() + AWAIT_MS;

	if (!u->awaits_room || it->disk >= UPDATE_DISKS)
		return false;
	if (!fits_now(u, it))
		fetcher_note(u->fetcher, "waiting until the space of the old files comes free");
	while (u->awaits_room && !fits_now(u, it)) {
		poll(NULL, 0, AWAIT_STEP_MS);
		u->awaits_room = clock_ms() < end_ms;
	}
	return u->awaits_room;
}
