/* SPDX-License-Identifier: BSD-2-Clause */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/update/update_impl.h"

void update_init(struct update *u)
{
	u->fault = u->fetcher->fault;
	u->reuse.share = u->reuse.claim = -1;
	u->umask = umask(0077);
	umask(u->umask);
	pthread_sigmask(SIG_BLOCK, NULL, &u->blocked);
}

void update_fini(struct update *u)
{
	for (size_t i = 0; i < u->disk_count; i++)
		close(u->disks[i].folder);
	for (size_t i = 0; i < u->count; i++) {
		free(u->items[i].why);
		free(u->items[i].source);
	}
	free(u->items);
	free(u->by_hash);
	update_free_aliases(u);
	sums_free(&u->opened);
	sums_free(&u->partial);
	sums_free(&u->stages);
	reuse_fini(&u->reuse);
}

/* ---- Questions ---- */

bool update_wants_any(const struct update *u)
{
	for (const struct item *it = u->items; it < u->items + u->count; it++)
		if (item_is_wanted(it))
			return u->fault->status == 0;
	return false;
}

bool update_has_changes(const struct update *u)
{
	for (const struct item *it = u->items; it < u->items + u->count; it++)
		if (it->change != ITEM_SAME)
			return true;
	return false;
}

struct item *update_find_hash(const struct update *u, const uint8_t sha256[static 32])
{
	size_t low = 0, high = u->files;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (memcmp(u->by_hash[middle]->entry->sha256, sha256, 32) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low < u->files && memcmp(u->by_hash[low]->entry->sha256, sha256, 32) == 0
	               ? u->by_hash[low]
	               : NULL;
}

bool update_has_traces(const struct update *u)
{
	struct stat st;
	bool has = u->partial.count > 0 || beneath_stat(u->target->top, HIDDEN_LOCK, &st) == 0;

	for (size_t i = 0; i < u->stages.count; i++)
		has = has || beneath_stat(u->target->top, u->stages.entries[i].name, &st) == 0;
	for (size_t i = 0; i < u->disk_count; i++)
		has = has || u->disks[i].modes != MODES_UNTRIED;
	return has;
}

/* ---- Failures ---- */

void update_write_failed(struct update *u, struct item *it, int error)
{
	struct fault f = {};
	bool is_in_the_way = error == ELOOP || error == ENOTDIR || error == ENOTEMPTY;

	fault_set(fault_because(error == ENOSPC || error == EDQUOT ? u->fault : &f, error),
		EXIT_FAILED, "file",
		is_in_the_way ? "move away what dht has not written, or what was changed since"
		: it->change == ITEM_MODE && error == EPERM
			? "the list has it private: fetch into a folder of your own"
			: NULL,
		"cannot write %s/%s: %s", u->target->path, it->entry->name,
		error == ELOOP       ? "a symbolic link is in the way"
		: error == ENOTDIR   ? "a file is in the way"
		: error == ENOTEMPTY ? "a folder is in the way"
				     : strerror(error));
	item_give_up(it, f.status ? &f : u->fault);
}

size_t update_count_missing(const struct update *u)
{
	size_t count = 0;

	for (const struct item *it = u->items; it < u->items + u->count; it++)
		count += item_has_failed(it);
	return count;
}

bool update_is_going_well(const struct update *u)
{
	return u->fault->status == 0 && update_count_missing(u) == 0;
}

int update_missing_fault(const struct update *u, struct fault *f)
{
	const struct item *named = NULL;

	for (size_t i = 0; i < u->count; i++) {
		const struct item *it = &u->items[i];
		if (item_has_failed(it) && (!named || (it->cause != 0 && named->cause == 0)))
			named = it;
	}
	if (!named)
		return f->status;
	return fault_set(fault_because(f, named->cause), EXIT_PARTIAL, "missing", NULL,
		"%zu missing, such as %s: %s", update_count_missing(u), named->entry->name,
		named->why ? named->why : "out of memory");
}

/* ---- The steps ---- */

void update_add_up_sizes(struct update *u)
{
	bool has_sizes = true;

	for (struct item *it = u->items; it < u->items + u->count; it++)
		if (sums_is_file(it->entry) && it->ordinal == 0 && it->entry->size != SUMS_NO_SIZE)
			u->fetcher->size += it->entry->size;
	for (struct item *it = u->items; it < u->items + u->count; it++)
		if (item_first_wanted(it)) {
			has_sizes = has_sizes && it->entry->size != SUMS_NO_SIZE;
			u->fetcher->total += it->entry->size;
		}
	u->fetcher->total = has_sizes ? u->fetcher->total : 0;
	u->fetcher->size = has_sizes ? u->fetcher->size : 0;
	fetcher_report(u->fetcher, 0, NULL);
	fetcher_wipe(u->fetcher);
}

static int sync_disks(struct update *u)
{
	if (u->disk_count == UPDATE_DISKS)
		sync();
	for (size_t i = 0; i < u->disk_count; i++)
		if (syncfs(u->disks[i].folder) != 0)
			return fetcher_folder_fault(u->fetcher, u->target, errno);
	return 0;
}

/* Whether an update has all its files, on the disk and unchanged. Gets those again that are not. */
static bool is_ready(struct update *u)
{
	while (update_is_going_well(u)) {
		if (u->arrived == 0 || (sync_disks(u) == 0 && update_check_before(u)))
			return true;
		update_reuse_all(u);
		if (update_is_going_well(u))
			update_load(u);
	}
	return false;
}

bool update_gather(struct update *u)
{
	if (!u->is_dry)
		update_keep_reader(u);
	if (!u->is_staging && !u->is_dry)
		update_make_way(u);
	update_reuse_all(u);
	if (u->is_dry)
		return false;
	update_add_up_sizes(u);
	if (u->fault->status == 0)
		update_load(u);
	return u->fault->status == 0 && (!u->is_staging || is_ready(u));
}

void update_confirm(struct update *u, bool always)
{
	bool is_due = always || u->former->deleted > 0;

	for (const struct item *it = u->items; it < u->items + u->count; it++)
		is_due = is_due || it->is_changed;
	if (!is_due)
		return;
	sync_disks(u);
	update_check_after(u);
}

void update_leave(struct update *u)
{
	fetcher_wipe(u->fetcher);
	update_remove_stages(u);
	/* The next fetch may begin now, and has to find what this one has read in the cache. */
	fetcher_save_hashes(u->fetcher);
	dest_folder_close(u->target);
	pthread_sigmask(SIG_SETMASK, &u->blocked, NULL);
}

/* The child shares the folder's lock, and learns of the fetch's death by the end of the pipe. */
[[noreturn]] static void stand_by(
	struct update *u, const int ends[static 2], void (*finish)(void *arg), void *arg)
{
	char byte;

	close(ends[1]);
	if (read(ends[0], &byte, 1) == 0) {
		update_take_over(u);
		update_commit(u);
		finish(arg);
		update_leave(u);
	}
	_exit(EXIT_DONE);
}

/* A signal would leave a mix of two releases, so all are blocked from now on. SIGKILL cannot be, so
 * a child in another process group stands by to finish an update. */
void update_switch(struct update *u, void (*finish)(void *arg), void *arg)
{
	sigset_t all;
	int ends[2];

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	bool has_pipe = u->is_staging && update_has_changes(u) && pipe2(ends, O_CLOEXEC) == 0;
	pid_t child = has_pipe ? fork() : -1;
	if (child == 0)
		stand_by(u, ends, finish, arg);
	if (child > 0)
		(void)setpgid(child, child);
	update_commit(u);
	finish(arg);
	if (child > 0 && kill(child, SIGKILL) == 0)
		(void)waitpid(child, NULL, 0);
	for (size_t i = 0; i < 2 && has_pipe; i++)
		close(ends[i]);
}

void update_hand_over(struct update *u)
{
	char buffer[DEST_PATH_MAX];

	reuse_release(&u->reuse, u->target->top, ".");
	/* update_check_after() does this for the small files. */
	for (const struct item *it = u->items; it < u->items + u->count; it++)
		if (it->state != ITEM_MISSING && it->change != ITEM_SAME &&
			it->entry->size >= USER_CACHE_MIN)
			fetch_remember(&u->fetcher->fetch, u->target->top, item_path(it, buffer),
				&it->stamp, it->entry->sha256, it->change != ITEM_MODE);
	fetcher_wipe(u->fetcher);
}

static void confirm_only(void *update)
{
	update_confirm(update, false);
}

int update_run(struct update *u)
{
	if (!update_plan(u))
		return u->fault->status;
	if (update_wants_any(u) && !u->skips_survey)
		update_survey(u, false);
	bool can_end = !u->is_staging || update_is_going_well(u);
	if (can_end && update_plan_space(u, NULL) && update_gather(u))
		update_switch(u, confirm_only, u);
	update_hand_over(u);
	return u->fault->status ? u->fault->status : update_missing_fault(u, u->fault);
}
