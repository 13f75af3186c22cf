/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Watches the folders with inotify. If a folder cannot be watched, or events were lost, a full scan
 * is done instead.
 *
 * One folder may have several entries in the tree: it may be shared directly and as part of another
 * folder, or be mounted twice. It still has only one watch descriptor, so each event is applied to
 * all of these entries.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/link.h"
#include "sys/clock.h"
#include "folder/folders_impl.h"
#include "folder/part_name.h"

#define SLICE_MS     20
#define MUTE_MS      50
#define PAIR_WAIT_MS 2 /* how long IN_MOVED_TO may lag behind its IN_MOVED_FROM */

/* After BURST events within BURST_MS, inotify is muted for that time, because a wakeup costs more
 * than an event. The time is too short for the kernel's queue to overflow. */
#define BURST    32
#define BURST_MS 5

void watch_add(struct folders *f, struct entry *folder, int watch)
{
	f->blind |= folder->kind == BENEATH_REMOTE;
	if (watch == (int)folder->by_watch.fingerprint)
		return;
	/* A new watch descriptor means that the folder was replaced. A full scan drops the files of
	 * the old one. */
	if (folder->by_watch.fingerprint != 0)
		scan_all(f);
	watch_remove(f, folder);
	if (watch > 0) {
		hmap_add(&f->watches, &folder->by_watch, (uint64_t)watch);
		return;
	}
	if (!f->told_blind)
		events_trouble(f, folder, 0,
			watch == -ENOSPC
				? "the limit of inotify watches is reached "
				  "(fs.inotify.max_user_watches): changes are seen later"
				: "inotify cannot watch this folder: changes are seen later");
	f->blind = f->told_blind = true;
}

void watch_remove(struct folders *f, struct entry *folder)
{
	uint64_t watch = folder->by_watch.fingerprint;

	if (watch == 0)
		return;
	hmap_remove(&f->watches, &folder->by_watch);
	folder->by_watch.fingerprint = 0;
	if (!hmap_first(&f->watches, watch))
		(void)inotify_rm_watch(f->inotify_fd, (int)watch);
}

/* ---- One event ---- */

/* Drops an entry that was renamed, and checks its old name again. The name may still exist: inotify
 * reports RENAME_EXCHANGE as two moves, and the second seems to remove what the first has put
 * there. */
static void moved_away(struct folders *f, struct entry *e)
{
	struct entry *folder = e->parent;
	char name[NAME_MAX + 1];

	snprintf(name, sizeof(name), "%s", e->name);
	files_lost(f, e);
	scan_name(f, folder, name, true);
}

static void lose_moved(struct folders *f)
{
	struct entry *e = f->moved;

	f->moved = NULL;
	if (e)
		moved_away(f, e);
}

/* Applies the renaming of the folder f->moved. The files below it keep their hashes.
 *
 * A folder that has the new name already was either empty, and is gone, or the two were exchanged.
 * So it gets the old name, and that name is checked. */
static void move_folder(struct folders *f, struct entry *to, const char *name)
{
	struct entry *moved = f->moved, *from = moved->parent;
	struct entry *there = tree_find(&f->tree, to, name);
	bool swaps = there && there->state == ENTRY_FOLDER;
	char old_name[NAME_MAX + 1];

	snprintf(old_name, sizeof(old_name), "%s", moved->name);
	f->moved = NULL;
	scan_leave(f);
	if (there && !swaps)
		files_lost(f, there);
	pthread_mutex_lock(&f->lock);
	tree_move(&f->tree, moved, to, name);
	if (swaps)
		tree_move(&f->tree, there, from, old_name);
	pthread_mutex_unlock(&f->lock);
	f->exchanged = swaps ? moved->by_watch.fingerprint : 0;
	moved->round = f->round;
	scan_add(f, moved); /* a full scan in progress could otherwise miss it */
	scan_name(f, from, old_name, true);
}

static bool is_within(const struct entry *e, const struct entry *folder)
{
	while (e && e != folder)
		e = e->parent;
	return e;
}

/* Whether f->moved is a folder that can take the place of `there`, which may be NULL. A scan can be
 * ahead of the events, and then the tree may have one of the two places inside the other. */
static bool can_move(const struct folders *f, const struct entry *to, const struct entry *there)
{
	return f->moved && f->moved->state == ENTRY_FOLDER && !is_within(to, f->moved) &&
	       !is_within(f->moved, there);
}

/* Whether IN_MOVED_FROM of this entry begins the second half of an exchange, which move_folder()
 * has applied with the first half. */
static bool ends_exchange(const struct folders *f, const struct entry *e)
{
	return f->exchanged != 0 && e->state == ENTRY_FOLDER &&
	       e->by_watch.fingerprint == f->exchanged;
}

static void changed_name(struct folders *f, struct entry *folder, const struct inotify_event *ev)
{
	struct entry *e = tree_find(&f->tree, folder, ev->name);
	bool is_folder = e && e->state == ENTRY_FOLDER;

	if (ev->mask & IN_DELETE && e)
		names_deleted(f, e);
	if (ev->mask & IN_MOVED_FROM && e && ends_exchange(f, e)) {
		f->exchanged = 0;
		scan_name(f, folder, ev->name, true);
	} else if (ev->mask & (IN_MOVED_FROM | IN_DELETE)) {
		/* The entry may already be a newer one of another kind with the same name, so
		 * compare the kinds. */
		if (ev->mask & IN_MOVED_FROM && e && !f->moved &&
			is_folder == !!(ev->mask & IN_ISDIR))
			f->moved = e;
		else if (ev->mask & IN_MOVED_FROM && e)
			moved_away(f, e);
		else if (e)
			files_lost(f, e);
	} else if (ev->mask & IN_MOVED_TO && can_move(f, folder, e)) {
		move_folder(f, folder, ev->name);
	} else if (!(ev->mask & IN_MODIFY)) {
		if (e && !is_folder && ev->mask & (IN_CLOSE_WRITE | IN_MOVED_TO))
			files_closed(f, e, ev->mask & IN_MOVED_TO);
		scan_name(f, folder, ev->name, !(ev->mask & IN_CREATE));
	} else if (e && !is_folder) {
		files_modified(f, e);
	}
}

static void changed(struct folders *f, struct entry *folder, const struct inotify_event *ev)
{
	/* Forget the files after an unmount: the next file system there may have other contents
	 * with the same stamps. */
	if (ev->mask & IN_UNMOUNT && folder->parent)
		files_lost(f, folder);
	else if (ev->len > 0 && scan_is_shared(f, folder, ev->name))
		changed_name(f, folder, ev);
	else if (ev->len == 0 && ev->mask & IN_ATTRIB)
		scan_add(f, folder); /* it may be readable now */
}

/* ---- All events ---- */

static void take_event(struct folders *f, const struct inotify_event *ev)
{
	struct hmap_node *n;
	unsigned count = 0;

	if (ev->mask & (IN_Q_OVERFLOW | IN_UNMOUNT))
		scan_all(f);
	for (n = hmap_first(&f->watches, (uint64_t)ev->wd); n; n = hmap_next(n))
		count++;
	/* Handling the event may remove an entry from the list, so walk the list from its start for
	 * each entry. */
	for (unsigned i = count; i > 0; i--) {
		n = hmap_first(&f->watches, (uint64_t)ev->wd);
		for (unsigned k = 1; k < i && n; k++)
			n = hmap_next(n);
		if (n)
			changed(f, container_of(n, struct entry, by_watch), ev);
	}
}

/* Returns whether a download has written to its partial file. */
static bool take_events(struct folders *f, const char *bytes, size_t len)
{
	bool downloads = false;

	while (len > 0) {
		const struct inotify_event *ev = (const void *)bytes;
		size_t size = sizeof(*ev) + ev->len;
		bool second = ev->mask & IN_MOVED_TO && ev->cookie == f->cookie;
		if (!second)
			lose_moved(f);
		take_event(f, ev);
		if (second)
			lose_moved(f);
		f->cookie = ev->cookie;
		f->burst++;
		downloads |= ev->mask & IN_MODIFY && ev->len > 0 && part_name_is_unshared(ev->name);
		bytes += size;
		len -= size;
	}
	return downloads;
}

/* inotify cannot leave out a name, and a fast download writes thousands of times a second. While
 * nobody reads the events, the kernel merges equal ones. The vouch for a small file follows its
 * events, so the delay also lets that arrive. */
static void mute(struct folders *f, uint64_t until_ms)
{
	struct epoll_event event = {.events = until_ms ? 0 : EPOLLIN};

	if (!until_ms != !f->muted_ms)
		(void)epoll_ctl(f->epoll_fd, EPOLL_CTL_MOD, f->inotify_fd, &event);
	f->muted_ms = until_ms;
}

void watch_run(struct folders *f)
{
	alignas(struct inotify_event) char bytes[16384];
	struct pollfd fd = {.fd = f->inotify_fd, .events = POLLIN};
	uint64_t end_ms = clock_boot_ms() + SLICE_MS;
	bool downloads = fetched_expects_more(f), is_drained = false;

	if (clock_boot_ms() < f->muted_ms)
		return;
	if (clock_boot_ms() >= f->burst_ms + BURST_MS) {
		f->burst_ms = clock_boot_ms();
		f->burst = 0;
	}
	while (f->moved || (!f->interrupted && clock_boot_ms() < end_ms)) {
		if (f->moved || f->exchanged)
			(void)poll(&fd, 1, PAIR_WAIT_MS);
		scan_leave(f);
		ssize_t len = read(f->inotify_fd, bytes, sizeof(bytes));
		is_drained = len <= 0;
		if (is_drained)
			break;
		downloads |= take_events(f, bytes, (size_t)len);
	}
	lose_moved(f);
	if (is_drained)
		f->exchanged = 0;
	files_take_fresh(f, clock_boot_ms());
	bool pauses = is_drained && (downloads || f->burst >= BURST);
	mute(f, pauses ? clock_boot_ms() + (downloads ? MUTE_MS : BURST_MS) : 0);
}
