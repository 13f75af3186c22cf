/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch_list/leftovers.h"

#include <errno.h>
#include <string.h>

#include "cli/console.h"
#include "share/update/space.h"

#define NAMES_TOLD 10 /* most leftovers that the note names */

static bool count_entry(void *count, const char *, unsigned char)
{
	++*(size_t *)count;
	return false;
}

bool leftovers_has(const struct leftovers *l, const struct sums_entry *e)
{
	struct update *u = l->update;
	size_t inside = 0;
	struct stat st;

	if (update_is_listed(u, e->name) || beneath_stat(u->target->top, e->name, &st) != 0)
		return false;
	if (e->kind != SUMS_FOLDER)
		return e->kind == SUMS_LINK ? S_ISLNK(st.st_mode) : S_ISREG(st.st_mode);
	return S_ISDIR(st.st_mode) &&
	       dest_folder_walk(u->target, e->name, count_entry, NULL, &inside) && inside == 0;
}

/* Like leftovers_has(), but true only once for a name. */
static bool is_first_leftover(const struct leftovers *l, const struct sums_entry *e)
{
	struct update *u = l->update;

	for (const struct sums_entry *other = sums_find(&u->former->sums, e->name); other < e;
		other++)
		if (leftovers_has(l, other))
			return false;
	return leftovers_has(l, e);
}

/* Returns the bytes that leftovers_delete() would free on this disk. */
static uint64_t count_bytes(void *leftovers, dev_t device)
{
	const struct leftovers *l = leftovers;
	struct update *u = l->update;
	uint64_t bytes = 0;
	struct stat st;

	for (size_t i = 0; i < u->former->sums.count; i++) {
		const struct sums_entry *e = &u->former->sums.entries[i];
		if (sums_is_file(e) && is_first_leftover(l, e) &&
			beneath_stat(u->target->top, e->name, &st) == 0 && st.st_dev == device &&
			former_is_unchanged(u->former, e->name, false))
			bytes += space_freed_by(u->target->top, e->name);
	}
	return bytes;
}

/* Removes the folders above a path, as far as they are empty and not in the list. */
static void prune(struct update *u, const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s", name);
	for (char *slash; !u->is_dry && (slash = strrchr(path, '/'));) {
		*slash = '\0';
		if (update_is_listed(u, path))
			return;
		if (beneath_stat(u->target->top, path, &st) == 0 &&
			(!S_ISDIR(st.st_mode) || dest_folder_remove(u->target, path) != 0))
			return;
	}
}

static void delete_one(const struct leftovers *l, const char *path)
{
	struct update *u = l->update;
	const char *name;

	if (u->is_dry) {
		l->would_delete(l->arg, path);
		return;
	}
	/* so that this disk is synced too */
	(void)update_find_disk(u, dest_folder_parent(u->target, path, false, &name));
	int error = dest_folder_remove(u->target, path);
	if (error == 0)
		u->former->deleted++;
	else if (error != ENOENT)
		fault_set(u->fault, fault_file_status(error), "file", NULL,
			"cannot delete %s/%s: %s", u->target->path, path, strerror(error));
}

static bool are_siblings(const char *a, const char *b)
{
	size_t len = (size_t)(dest_last_name(a) - a);

	return strncmp(a, b, len) == 0 && !strchr(b + len, '/');
}

void leftovers_delete(const struct leftovers *l, bool warns)
{
	struct update *u = l->update;

	/* Backwards, so that a folder comes after its contents. */
	for (size_t i = u->former->sums.count; i-- > 0;) {
		const struct sums_entry *e = &u->former->sums.entries[i];
		if (!is_first_leftover(l, e)) {
			/* A fetch that was killed may have removed the name, but not its folder. */
		} else if (e->kind == SUMS_FOLDER ||
			   former_is_unchanged(u->former, e->name, true)) {
			delete_one(l, e->name);
		} else if (warns) {
			fetcher_wipe(u->fetcher);
			console_warn(u->fetcher->console,
				"%s/%s is not in the list, but was changed, so it stays",
				u->target->path, e->name);
		}
		/* Trying to remove a folder reads it, so that is not done for each file. */
		bool ends_folder = i == 0 || !are_siblings(e->name, e[-1].name);
		if (ends_folder && !update_is_listed(u, e->name))
			prune(u, e->name);
	}
}

static void delete_early(void *leftovers)
{
	const struct leftovers *l = leftovers;

	update_stage_renamed(l->update);
	leftovers_delete(l, false); /* the end of the fetch warns */
}

bool leftovers_plan_space(struct leftovers *l)
{
	const struct update_spare spare = {count_bytes, delete_early, l};

	return update_plan_space(l->update, l->deletes ? &spare : NULL);
}

/* Whether no fetch can use this partial file once the folder has the list. Only the partial files
 * of other releases are worth keeping. */
static bool is_spent(const struct update *u, const struct sums_entry *e)
{
	uint8_t key[32];

	line_release_key(u->sha256, key);
	return update_find_hash(u, e->sha256) || memcmp(e->sha256, u->sha256, 32) == 0 ||
	       memcmp(e->sha256, key, 32) == 0 || part_name_parse(e->name, NULL) == PART_LIST ||
	       memcmp(e->sha256, (uint8_t[32]){}, 32) == 0; /* a temporary name, or a backup */
}

void leftovers_delete_partial(const struct leftovers *l, bool spent)
{
	struct update *u = l->update;

	for (size_t i = 0; i < u->partial.count; i++) {
		const struct sums_entry *e = &u->partial.entries[i];
		if (is_spent(u, e) != spent || strcmp(e->name, l->download) == 0 ||
			!former_is_stale(u->former, e->name))
			continue;
		if (spent)
			(void)dest_folder_remove(u->target, e->name);
		else
			delete_one(l, e->name);
		if (l->deletes)
			prune(u, e->name);
	}
}

size_t leftovers_tell(const struct leftovers *l)
{
	struct update *u = l->update;
	char names[PATH_MAX] = "";
	size_t count = 0, len = 0;

	for (size_t i = 0; i < u->former->sums.count + u->partial.count; i++) {
		bool is_former = i < u->former->sums.count;
		const struct sums_entry *e =
			is_former ? &u->former->sums.entries[i]
				  : &u->partial.entries[i - u->former->sums.count];
		if (is_former ? !is_first_leftover(l, e)
			      : is_spent(u, e) || !former_is_stale(u->former, e->name))
			continue;
		if (count++ < NAMES_TOLD)
			len += (size_t)snprintf(names + len, sizeof(names) - len, "%s%.200s",
				len > 0 ? ", " : "", e->name);
	}
	if (count > NAMES_TOLD)
		snprintf(names + len, sizeof(names) - len, " and %zu more", count - NAMES_TOLD);
	if (count > 0)
		fetcher_note(u->fetcher,
			"left over from earlier releases in %s: %s; --delete removes %s if "
			"unchanged",
			u->target->path, names, count > 1 ? "them" : "it");
	return count;
}
