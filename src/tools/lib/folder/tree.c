/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/tree.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define CHAINS_MIN 64

static struct entry **chain_of(const struct tree *t, const struct entry *parent, const char *name)
{
	uint64_t fingerprint = keyed_hash64(t->key, name, strlen(name));

	/* Mix the parent in, because many folders have files of the same name, such as
	 * index.html. */
	fingerprint += (uint64_t)(uintptr_t)parent * UINT64_C(0x9e3779b97f4a7c15) >> 16;
	return &t->chains[fingerprint & t->mask];
}

bool tree_init(struct tree *t)
{
	*t = (struct tree){.mask = CHAINS_MIN - 1};
	if (getrandom(t->key, sizeof(t->key), 0) != sizeof(t->key))
		return false;
	t->chains = calloc(CHAINS_MIN, sizeof(*t->chains));
	return t->chains;
}

static void free_entry(void *, struct entry *e)
{
	free(e);
}

void tree_fini(struct tree *t)
{
	if (t->chains)
		tree_each(t, free_entry, t);
	free(t->chains);
	*t = (struct tree){};
}

struct entry *tree_find(const struct tree *t, const struct entry *parent, const char *name)
{
	struct entry *e = *chain_of(t, parent, name);

	while (e && (e->parent != parent || strcmp(e->name, name) != 0))
		e = e->chain;
	return e;
}

static void put(struct tree *t, struct entry *e)
{
	struct entry **chain = chain_of(t, e->parent, e->name);

	e->chain = *chain;
	*chain = e;
}

static void remove_from_chain(struct tree *t, struct entry *e)
{
	struct entry **at = chain_of(t, e->parent, e->name);

	while (*at != e) {
		assert(*at);
		at = &(*at)->chain;
	}
	*at = e->chain;
}

static void add_to_folder(struct entry *e)
{
	e->listed_at = &e->parent->child;
	e->sibling = e->parent->child;
	if (e->sibling)
		e->sibling->listed_at = &e->sibling;
	e->parent->child = e;
}

static void remove_from_folder(struct entry *e)
{
	*e->listed_at = e->sibling;
	if (e->sibling)
		e->sibling->listed_at = e->listed_at;
}

/* Doubles the number of hash buckets. If memory runs out, the table only gets slower. */
static void grow(struct tree *t)
{
	size_t count = t->mask + 1;
	struct entry **old = t->chains, **chains = calloc(count * 2, sizeof(*chains));

	if (!chains)
		return;
	t->chains = chains;
	t->mask = count * 2 - 1;
	for (size_t i = 0; i < count; i++)
		for (struct entry *e = old[i], *next; e; e = next) {
			next = e->chain;
			put(t, e);
		}
	free(old);
}

struct entry *tree_add(
	struct tree *t, struct entry *parent, const char *name, enum entry_state state)
{
	size_t len = strlen(name) + 1, room = len;

	/* Reserve space for the longest name: a folder may be renamed, and its entry cannot move,
	 * because its children point to it. */
	if (state == ENTRY_FOLDER && len <= NAME_MAX)
		room = NAME_MAX + 1;
	size_t size = offsetof(struct entry, name) + room;
	struct entry *e = calloc(1, size > sizeof(*e) ? size : sizeof(*e));

	if (!e)
		return NULL;
	memcpy(e->name, name, len);
	e->parent = parent;
	e->state = state;
	if (state == ENTRY_FOLDER)
		e->fd = -1;
	if (parent)
		add_to_folder(e);
	if (t->count++ > t->mask)
		grow(t);
	put(t, e);
	return e;
}

void tree_move(struct tree *t, struct entry *folder, struct entry *parent, const char *name)
{
	assert(folder->parent && strlen(name) <= NAME_MAX);
	remove_from_chain(t, folder);
	remove_from_folder(folder);
	folder->parent = parent;
	add_to_folder(folder);
	strcpy(folder->name, name);
	put(t, folder);
}

void tree_take(struct tree *t, struct entry *e)
{
	remove_from_chain(t, e);
	t->count--;
	e->gone = true;
	if (e->parent)
		remove_from_folder(e);
}

void tree_each(struct tree *t, void (*each)(void *arg, struct entry *e), void *arg)
{
	for (size_t i = 0; i <= t->mask; i++)
		for (struct entry *e = t->chains[i], *next; e; e = next) {
			next = e->chain;
			each(arg, e);
		}
}

/* Builds the path of e backwards from the end of the buffer. with_root includes the shared folder's
 * name. Returns where the path begins, or NULL if it does not fit. */
static char *write_names(const struct entry *e, char path[static PATH_MAX], bool with_root)
{
	char *at = path + PATH_MAX - 1;

	*at = '\0';
	for (; e && (e->parent || with_root); e = e->parent) {
		size_t len = strlen(e->name);
		bool slash = *at != '\0' && (len == 0 || e->name[len - 1] != '/');
		if ((size_t)(at - path) < len + slash)
			return NULL;
		if (slash)
			*--at = '/';
		at -= len;
		memcpy(at, e->name, len);
	}
	return at;
}

bool tree_path(const struct entry *e, char path[static PATH_MAX])
{
	const char *from = e->parent ? write_names(e, path, false) : ".";

	memmove(path, from ? from : "", from ? strlen(from) + 1 : 1);
	return from;
}

void tree_name(const struct entry *e, char path[static PATH_MAX])
{
	const char *from = write_names(e, path, true);

	/* The path is longer than PATH_MAX: show only its last component. */
	if (!from)
		from = e->name;
	memmove(path, from, strlen(from) + 1);
}

const struct entry *tree_root(const struct entry *e)
{
	while (e->parent)
		e = e->parent;
	return e;
}
