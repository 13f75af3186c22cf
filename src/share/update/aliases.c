/* SPDX-License-Identifier: BSD-2-Clause */
/* Names that differ only in case, which some file systems take for one name. */
#include <dirent.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

#include "base/exitcode.h"
#include "base/keyed.h"
#include "share/update/update_impl.h"

struct folded {
	uint64_t key; /* a hash of the name in lower case */
	struct item *item;
};

struct aliases {
	locale_t utf8;
	struct folded folded[]; /* the entries, sorted by key */
};

static uint64_t fold(const struct update *u, const char *name)
{
	static const uint8_t key[KEYED_KEY_LEN];
	locale_t before = uselocale(u->aliases->utf8);
	wchar_t lower[PATH_MAX];
	size_t count = 0;

	for (size_t len; *name && count < PATH_MAX; name += len, count++) {
		wchar_t c = (unsigned char)*name;
		len = c < 0x80 ? 1 : mbrtowc(&c, name, strnlen(name, 4), &(mbstate_t){});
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
static bool is_spelled_so(const struct update *u, const char *path)
{
	char folder[PATH_MAX];
	bool is_found = true;

	for (const char *at = path; is_found && *at; at += *at == '/') {
		size_t len = strcspn(at, "/");
		snprintf(folder, sizeof(folder), "%.*s.", (int)(at - path), path);
		int fd = beneath_open_folder(u->target->top, folder);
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
static bool are_one(struct update *u, const char *a, const char *b)
{
	const char *name;
	struct stat x, y;

	if (beneath_stat(u->target->top, a, &x) != 0 || beneath_stat(u->target->top, b, &y) != 0)
		return false;
	int folder = dest_folder_parent(u->target, a, false, &name);
	if (x.st_ino != y.st_ino && beneath_kind(folder) == BENEATH_LOCAL && !beneath_place(folder))
		return false;
	return !is_spelled_so(u, a) || !is_spelled_so(u, b);
}

static bool ignores_case(struct update *u, const struct item *it)
{
	char path[DEST_PATH_MAX];
	const char *name;
	struct stat st;

	item_staged_path(it, path);
	if (u->is_dry || dest_folder_parent(u->target, path, true, &name) < 0)
		return false;
	path[name - path - 1] = '\0';
	path[it->stage_len + 1] = 'D';
	return beneath_stat(u->target->top, path, &st) == 0;
}

void update_check_case(struct update *u)
{
	u->aliases = calloc(1, sizeof(*u->aliases) + u->sums->count * sizeof(struct folded));
	if (!u->aliases) {
		fetcher_memory_fault(u->fetcher);
		return;
	}
	u->aliases->utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	struct folded *all = u->aliases->folded;
	for (size_t i = 0; i < u->sums->count; i++)
		all[i] = (struct folded){fold(u, u->items[i].entry->name), &u->items[i]};
	qsort(all, u->sums->count, sizeof(*all), by_key);
	for (size_t i = 1; i < u->sums->count; i++) {
		struct item *a = all[i - 1].item, *b = all[i].item;
		struct fault f = {};
		if (all[i - 1].key != all[i].key ||
			(a->entry->kind == SUMS_FOLDER && b->entry->kind == SUMS_FOLDER) ||
			!(are_one(u, a->entry->name, b->entry->name) ||
				(b->change == ITEM_NEW && ignores_case(u, b)) ||
				(a->change == ITEM_NEW && ignores_case(u, a))))
			continue;
		fault_set(&f, EXIT_FAILED, "file", NULL,
			"the file system of %s ignores case, and the list has %s too",
			u->target->path, a->entry->name);
		item_give_up(b, &f);
		b->change = ITEM_KIND;
		b->state = ITEM_MISSING;
	}
}

static bool has_alias(struct update *u, const char *name)
{
	const struct folded wanted = {fold(u, name), NULL}, *all = u->aliases->folded;
	const struct folded *f = bsearch(&wanted, all, u->sums->count, sizeof(*f), by_key);

	while (f && f > all && f[-1].key == wanted.key)
		f--;
	for (; f && f < all + u->sums->count && f->key == wanted.key; f++)
		if (are_one(u, name, f->item->entry->name))
			return true;
	return false;
}

bool update_is_listed(struct update *u, const char *name)
{
	return sums_find(u->sums, name) || sums_has_below(u->sums, name) || has_alias(u, name);
}

void update_free_aliases(struct update *u)
{
	if (u->aliases && u->aliases->utf8)
		freelocale(u->aliases->utf8);
	free(u->aliases);
}
