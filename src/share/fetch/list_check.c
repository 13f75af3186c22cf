/* SPDX-License-Identifier: BSD-2-Clause */
/* Checks that the folder is what the fetch takes it to be. Other programs may have changed it since
 * the plan, and its file system may take two names for one. */
#include <dirent.h>
#include <fcntl.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

#include "base/exitcode.h"
#include "base/keyed.h"
#include "share/fetch/list_impl.h"

#define LOSSES_MAX 3 /* how often a file is fetched if others keep changing it */

/* ---- Names that differ only in case ---- */

struct folded {
	uint64_t key; /* a hash of the name in lower case */
	struct item *item;
};

static uint64_t fold(const struct release *r, const char *name)
{
	static const uint8_t key[KEYED_KEY_LEN];
	locale_t before = uselocale(r->utf8);
	wchar_t lower[PATH_MAX];
	size_t count = 0;

	for (size_t len; *name && count < PATH_MAX; name += len, count++) {
		wchar_t c = (unsigned char)*name;
		len = c < 0x80 ? 1 : mbrtowc(&c, name, strnlen(name, 4), &(mbstate_t){0});
		len = len > 4 ? 1 : len;
		lower[count] = (wchar_t)towlower((wint_t)c);
	}
	uselocale(before);
	return keyed_hash64(key, lower, count * sizeof(*lower));
}

static int by_key(const void *a, const void *b)
{
	uint64_t x = ((const struct folded *)a)->key, y = ((const struct folded *)b)->key;

	return (x > y) - (x < y);
}

/* Whether each folder on the way lists the next component with exactly these letters. */
static bool is_spelled_so(const struct release *r, const char *path)
{
	char folder[PATH_MAX];
	bool is_found = true;

	for (const char *at = path; is_found && *at; at += *at == '/') {
		size_t len = strcspn(at, "/");
		snprintf(folder, sizeof(folder), "%.*s.", (int)(at - path), path);
		int fd = beneath_open_folder(r->target.top, folder);
		DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
		is_found = false;
		for (const struct dirent *d; dir && !is_found && (d = readdir(dir));)
			is_found = strncmp(d->d_name, at, len) == 0 && d->d_name[len] == '\0';
		if (fd >= 0)
			(void)(dir ? closedir(dir) : close(fd));
		at += len;
	}
	return is_found;
}

/* Whether two names that differ only in case lead to one file. Inode numbers cannot tell that
 * everywhere: FUSE gives each spelling its own. */
static bool are_one(struct release *r, const char *a, const char *b)
{
	const char *name;
	struct stat x, y;

	if (beneath_stat(r->target.top, a, &x) != 0 || beneath_stat(r->target.top, b, &y) != 0)
		return false;
	int folder = dest_folder_parent(&r->target, a, false, &name);
	if (x.st_ino != y.st_ino && beneath_kind(folder) == BENEATH_LOCAL && !beneath_place(folder))
		return false;
	return !is_spelled_so(r, a) || !is_spelled_so(r, b);
}

static bool ignores_case(struct release *r, const struct item *it)
{
	char path[LIST_PATH_MAX];
	const char *name;
	struct stat st;

	list_staged_path(it, path);
	if (r->conf->is_dry || dest_folder_parent(&r->target, path, true, &name) < 0)
		return false;
	path[name - path - 1] = '\0';
	path[it->stage_len + 1] = 'D';
	return beneath_stat(r->target.top, path, &st) == 0;
}

void list_check_case(struct release *r)
{
	r->utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	r->folded = calloc(r->sums.count + 1, sizeof(*r->folded));
	if (!r->folded) {
		list_memory_fault(r);
		return;
	}
	for (size_t i = 0; i < r->sums.count; i++)
		r->folded[i] = (struct folded){fold(r, r->items[i].entry->name), &r->items[i]};
	qsort(r->folded, r->sums.count, sizeof(*r->folded), by_key);
	for (size_t i = 1; i < r->sums.count; i++) {
		struct item *a = r->folded[i - 1].item, *b = r->folded[i].item;
		struct fault f = {0};
		if (r->folded[i - 1].key != r->folded[i].key ||
			(a->entry->kind == SUMS_FOLDER && b->entry->kind == SUMS_FOLDER) ||
			!(are_one(r, a->entry->name, b->entry->name) ||
				(b->change == ITEM_NEW && ignores_case(r, b)) ||
				(a->change == ITEM_NEW && ignores_case(r, a))))
			continue;
		fault_set(&f, EXIT_FAILED, "file", NULL,
			"the file system of %s ignores case, and the list has %s too",
			r->conf->folder, a->entry->name);
		list_give_up(b, &f);
		b->change = ITEM_KIND;
		b->state = ITEM_MISSING;
	}
}

bool list_has_alias(struct release *r, const char *name)
{
	const struct folded wanted = {fold(r, name), NULL};
	const struct folded *f = bsearch(&wanted, r->folded, r->sums.count, sizeof(*f), by_key);

	while (f && f > r->folded && f[-1].key == wanted.key)
		f--;
	for (; f && f < r->folded + r->sums.count && f->key == wanted.key; f++)
		if (are_one(r, name, f->item->entry->name))
			return true;
	return false;
}

/* ---- Contents ---- */

/* Whether the file is right. It is read, unless its stamp is still `known`, which may be zeros. */
static bool has_contents(struct release *r, struct item *it, const char *path, struct stamp known)
{
	uint8_t sha256[32];
	struct stat st;
	int fd = beneath_open_file(r->target.top, path, &st);

	if (fd < 0)
		return false;
	it->seen = stamp_of(&st, 0);
	bool is_right = it->state != ITEM_STAGED ||
	                (st.st_nlink == 1 && beneath_writers(fd) != BENEATH_WRITTEN);
	if (is_right && !stamp_equal(&known, &it->seen)) {
		it->stamp = (struct stamp){0};
		is_right = list_hash(r, path, fd, &st, sha256, &it->stamp) == 0 &&
		           memcmp(sha256, it->entry->sha256, sizeof(sha256)) == 0;
	}
	close(fd);
	return is_right;
}

/* Whether the item's name has what the list says. Sets *st. */
static bool is_in_place(struct release *r, struct item *it, struct stat *st)
{
	const struct sums_entry *e = it->entry;
	const char *name;
	int folder = dest_folder_parent(&r->target, e->name, false, &name);

	if (folder < 0 || fstatat(folder, name, st, AT_SYMLINK_NOFOLLOW) != 0)
		return false;
	if (!sums_is_file(e))
		return e->kind == SUMS_LINK ? dest_is_link_to(folder, name, e->target)
		                            : S_ISDIR(st->st_mode);
	/* A rename or chmod of ours has changed the ctime. */
	const struct stamp now = stamp_of(st, 0);
	return (it->is_changed ? stamp_same_contents : stamp_equal)(&it->seen, &now) ||
	       has_contents(r, it, e->name, (struct stamp){0});
}

static void give_up_changed(struct release *r, struct item *it)
{
	struct fault f = {0};

	fault_set(&f, EXIT_FAILED, "file", "run the fetch again",
		"another program has changed %s/%s", r->conf->folder, it->entry->name);
	list_give_up(it, &f);
	it->state = ITEM_MISSING;
}

static void lose(struct release *r, struct item *it)
{
	it->state = ITEM_MISSING;
	if (++it->losses == LOSSES_MAX)
		give_up_changed(r, it);
	else
		list_note(r, "%s has changed or gone during the fetch: getting it again",
			it->entry->name);
	if (r->total > 0 && sums_is_file(it->entry))
		r->total += it->entry->size;
}

bool list_check_staged(struct release *r, struct item *it)
{
	char path[LIST_PATH_MAX];

	list_staged_path(it, path);
	if (has_contents(r, it, path, it->stamp))
		return true;
	(void)dest_folder_remove(&r->target, path);
	lose(r, it);
	return false;
}

bool list_check_before(struct release *r)
{
	bool is_whole = true;
	struct stat st;

	dest_folder_forget(&r->target);
	for (struct item *it = r->items; it < r->items + r->count; it++) {
		if (it->state == ITEM_STAGED) {
			is_whole = list_check_staged(r, it) && is_whole;
		} else if (it->state == ITEM_PLACED && !is_in_place(r, it, &st)) {
			it->change = it->entry->kind == SUMS_FOLDER ? ITEM_NEW : ITEM_REPLACED;
			lose(r, it);
			is_whole = false;
		}
	}
	return is_whole;
}

void list_check_after(struct release *r)
{
	struct stat st;

	dest_folder_forget(&r->target);
	for (struct item *it = r->items; it < r->items + r->count; it++) {
		if (it->state != ITEM_PLACED || it->code)
			continue;
		if (!is_in_place(r, it, &st)) {
			give_up_changed(r, it);
		} else if (it->is_changed && it->entry->kind != SUMS_LINK) {
			r->modes_changed += it->old_mode != 0 && it->old_mode != st.st_mode;
			(void)list_has_mode(r, it, &st); /* it finds a disk without modes */
			const struct user_cache_key key = list_quick_key(r, it, &st);
			if (stamp_same_contents(&it->stamp, &key.stamp))
				user_cache_keep(&r->fetch.cache, &key, it->entry->sha256);
		}
	}
}
