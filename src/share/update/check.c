/* SPDX-License-Identifier: BSD-2-Clause */
/* Checks that the folder is what the update takes it to be. Other programs may have changed it
 * since the plan. */
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/update/update_impl.h"

#define LOSSES_MAX 3 /* how often a file is fetched if others keep changing it */

/* Whether the file is right. It is read, unless its stamp is still `known`, which may be zeros. */
static bool has_contents(struct update *u, struct item *it, const char *path, struct stamp known)
{
	uint8_t sha256[32];
	struct stat st;
	int fd = beneath_open_file(u->target->top, path, &st);

	if (fd < 0)
		return false;
	it->seen = stamp_of(&st, 0);
	bool is_right = it->state != ITEM_STAGED ||
	                (st.st_nlink == 1 && beneath_writers(fd) != BENEATH_WRITTEN);
	if (is_right && !stamp_equal(&known, &it->seen)) {
		it->stamp = (struct stamp){};
		is_right = fetcher_hash(u->fetcher, path, fd, &st, sha256, &it->stamp) == 0 &&
		           memcmp(sha256, it->entry->sha256, sizeof(sha256)) == 0;
	}
	close(fd);
	return is_right;
}

/* Whether the item's name has what the list says. Sets *st. */
static bool is_in_place(struct update *u, struct item *it, struct stat *st)
{
	const struct sums_entry *e = it->entry;
	const char *name;
	int folder = dest_folder_parent(u->target, e->name, false, &name);

	if (folder < 0 || fstatat(folder, name, st, AT_SYMLINK_NOFOLLOW) != 0)
		return false;
	if (!sums_is_file(e))
		return e->kind == SUMS_LINK ? dest_is_link_to(folder, name, e->target)
		                            : S_ISDIR(st->st_mode);
	it->is_world_readable = st->st_mode & S_IROTH;
	/* A rename or chmod of ours has changed the ctime. */
	const struct stamp now = stamp_of(st, 0);
	return (it->is_changed ? stamp_same_contents : stamp_equal)(&it->seen, &now) ||
	       has_contents(u, it, e->name, (struct stamp){});
}

static void give_up_changed(struct update *u, struct item *it)
{
	struct fault f = {};

	fault_set(&f, EXIT_FAILED, "file", "run the fetch again",
		"another program has changed %s/%s", u->target->path, it->entry->name);
	item_give_up(it, &f);
	it->state = ITEM_MISSING;
}

static void lose(struct update *u, struct item *it)
{
	it->state = ITEM_MISSING;
	if (++it->losses == LOSSES_MAX)
		give_up_changed(u, it);
	else
		fetcher_note(u->fetcher,
			"%s has changed or gone during the fetch: getting it again",
			it->entry->name);
	if (u->fetcher->total > 0 && sums_is_file(it->entry))
		u->fetcher->total += it->entry->size;
}

bool update_check_staged(struct update *u, struct item *it)
{
	char path[DEST_PATH_MAX];

	item_staged_path(it, path);
	if (has_contents(u, it, path, it->stamp))
		return true;
	(void)dest_folder_remove(u->target, path);
	lose(u, it);
	return false;
}

bool update_check_before(struct update *u)
{
	bool is_whole = true;
	struct stat st;

	dest_folder_forget(u->target);
	for (struct item *it = u->items; it < u->items + u->count; it++) {
		if (it->state == ITEM_STAGED) {
			is_whole = update_check_staged(u, it) && is_whole;
		} else if (it->state == ITEM_PLACED && !is_in_place(u, it, &st)) {
			it->change = it->entry->kind == SUMS_FOLDER ? ITEM_NEW : ITEM_REPLACED;
			lose(u, it);
			is_whole = false;
		}
	}
	return is_whole;
}

void update_check_after(struct update *u)
{
	struct stat st;

	dest_folder_forget(u->target);
	for (struct item *it = u->items; it < u->items + u->count; it++) {
		if (it->state != ITEM_PLACED || it->code || (it->is_vouched && !it->is_changed))
			continue;
		if (!is_in_place(u, it, &st)) {
			give_up_changed(u, it);
		} else if (it->is_changed && it->entry->kind != SUMS_LINK) {
			u->modes_changed += it->old_mode != 0 && it->old_mode != st.st_mode;
			(void)update_has_mode(u, it, &st); /* it finds a disk without modes */
			const struct user_cache_key key = update_quick_key(u, it, &st);
			if (stamp_same_contents(&it->stamp, &key.stamp))
				user_cache_keep(&u->fetcher->fetch.cache, &key, it->entry->sha256);
		}
	}
}
