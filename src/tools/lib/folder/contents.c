/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/contents.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "folder/hidden.h"
#include "folder/tree.h"

#define CAPACITY_MIN 64

static uint32_t *chain_of(const struct contents *c, const uint8_t *sha256)
{
	return &c->chains[keyed_hash64(c->key, sha256, CONTENTS_HASH_LEN) & c->mask];
}

bool contents_init(struct contents *c)
{
	*c = (struct contents){.end = 1, .capacity = CAPACITY_MIN, .mask = CAPACITY_MIN - 1};
	if (getrandom(c->key, sizeof(c->key), 0) != sizeof(c->key))
		return false;
	c->items = calloc(c->capacity, sizeof(*c->items));
	c->chains = calloc(c->capacity, sizeof(*c->chains));
	return c->items && c->chains;
}

void contents_fini(struct contents *c)
{
	free(c->items);
	free(c->chains);
	*c = (struct contents){};
}

uint32_t contents_find(const struct contents *c, const uint8_t sha256[static CONTENTS_HASH_LEN])
{
	uint32_t i = *chain_of(c, sha256);

	while (i && memcmp(c->items[i].sha256, sha256, CONTENTS_HASH_LEN) != 0)
		i = c->items[i].chain;
	return i;
}

static void put(struct contents *c, uint32_t i)
{
	uint32_t *chain = chain_of(c, c->items[i].sha256);

	c->items[i].chain = *chain;
	*chain = i;
}

/* Doubles the capacity of the table. Returns false when out of memory. */
static bool grow(struct contents *c)
{
	uint32_t capacity = c->capacity * 2;
	uint32_t *chains = capacity > c->capacity ? calloc(capacity, sizeof(*chains)) : NULL;
	struct content *items = chains ? reallocarray(c->items, capacity, sizeof(*items)) : NULL;

	if (!items) {
		free(chains);
		return false;
	}
	free(c->chains);
	c->chains = chains;
	c->items = items;
	c->capacity = capacity;
	c->mask = capacity - 1;
	/* Only a full table grows, so each index is in use. */
	for (uint32_t i = 1; i < c->end; i++)
		put(c, i);
	return true;
}

uint32_t contents_add(struct contents *c, const uint8_t sha256[static CONTENTS_HASH_LEN])
{
	uint32_t i = contents_find(c, sha256);

	if (i)
		return i;
	if (c->free) {
		i = c->free;
		c->free = c->items[i].chain;
	} else if (c->end < c->capacity || grow(c)) {
		i = c->end++;
	} else {
		return 0;
	}
	c->items[i] = (struct content){.version = ++c->version};
	memcpy(c->items[i].sha256, sha256, CONTENTS_HASH_LEN);
	put(c, i);
	c->count++;
	return i;
}

void contents_remove(struct contents *c, uint32_t i)
{
	uint32_t *at = chain_of(c, c->items[i].sha256);

	assert(!c->items[i].files);
	while (*at != i) {
		assert(*at);
		at = &c->items[*at].chain;
	}
	*at = c->items[i].chain;
	c->items[i].chain = c->free;
	c->free = i;
	c->count--;
}

void contents_link(struct contents *c, uint32_t i, struct entry *file)
{
	file->content = i;
	file->before = NULL;
	file->next = c->items[i].files;
	if (file->next)
		file->next->before = file;
	c->items[i].files = file;
}

void contents_unlink(struct contents *c, struct entry *file)
{
	struct entry **at = file->before ? &file->before->next : &c->items[file->content].files;

	assert(*at == file);
	c->items[file->content].version = ++c->version;
	*at = file->next;
	if (file->next)
		file->next->before = file->before;
	file->next = NULL;
	file->before = NULL;
	file->content = 0;
}

static bool is_withheld(const struct entry *e)
{
	return e->hung || (e->parent && hidden_is_stage(e->parent->name));
}

bool contents_is_offered(const struct content *c)
{
	const struct entry *e = c->files;

	while (e && is_withheld(e))
		e = e->next;
	return e;
}

bool contents_is_first_offered(const struct content *c)
{
	return c->files && !is_withheld(c->files);
}
