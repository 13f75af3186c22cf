/* SPDX-License-Identifier: BSD-2-Clause */
/* Lists the shared files in the order of their paths. */
#include <stdlib.h>
#include <string.h>

#include "folder/folders_impl.h"

struct known_files {
	const struct entry **items;
	size_t count;
};

static void add_known(void *list, struct entry *e)
{
	struct known_files *l = list;

	if (e->state == ENTRY_KNOWN)
		l->items[l->count++] = e;
}

static size_t depth(const struct entry *e)
{
	size_t n = 0;

	while ((e = e->parent))
		n++;
	return n;
}

/* Compares two files by the first names in which their paths differ. Shared folders are
 * compared by their descriptors, which are in the order in which the user gave them. */
static int compare_paths(const void *one, const void *other)
{
	const struct entry *a = *(const struct entry *const *)one;
	const struct entry *b = *(const struct entry *const *)other;
	size_t deep_a = depth(a), deep_b = depth(b);

	for (; deep_a > deep_b; deep_a--)
		a = a->parent;
	for (; deep_b > deep_a; deep_b--)
		b = b->parent;
	while (a->parent != b->parent) {
		a = a->parent;
		b = b->parent;
	}
	return a->parent ? strcmp(a->name, b->name) : a->fd - b->fd;
}

int folders_list(struct folders *f,
	void (*each)(void *arg, const char *path, const uint8_t sha256[32], uint8_t status),
	void *arg)
{
	struct known_files list = {.items = calloc(f->tree.count + 1, sizeof(*list.items))};

	if (!list.items)
		return DHT_ERR_MEMORY;
	tree_each(&f->tree, add_known, &list);
	if (list.count > 0)
		qsort(list.items, list.count, sizeof(*list.items), compare_paths);
	for (size_t i = 0; i < list.count; i++) {
		uint32_t content = list.items[i]->content;
		char path[PATH_MAX];

		tree_name(list.items[i], path);
		each(arg, path, f->contents.items[content].sha256,
			announcer_status(&f->announcer, content));
	}
	free(list.items);
	return 0;
}
