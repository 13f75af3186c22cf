/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/store/statepages.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define MAGIC    0xbeefc0deU
#define FORMAT   1
#define METAS    2
#define PAGE_MIN 4096
#define PAGE_MAX (STATEPAGES_METAS / METAS)
#define KEY_MAX  511
#define DEPTH    32 /* LMDB's CURSOR_STACK */
#define NO_PAGE  SIZE_MAX

/* LMDB's flags for pages, for nodes and for trees, in that order. */
enum { BRANCH = 1, LEAF = 2, OVERFLOW = 4, META = 8 };
enum { BIG = 1 };
enum { INTEGER_KEY = 0x08, ANY_ORDER = 0x7e };

/* LMDB's structures as they are in the file, in the machine's native byte order and sizes. */
struct page {
	size_t number;
	uint16_t unused, flags;
	union {
		struct {
			uint16_t lower, upper;
		};
		uint32_t pages; /* in a long value's first overflow page: the page count */
	};
	uint16_t offsets[]; /* where the nodes are, in the order of their keys */
};

struct [[gnu::packed, gnu::aligned(2)]] node {
	uint32_t low; /* in a leaf, the value's length; in a branch, a page number's low bits */
	uint16_t flags, key_len;
	uint8_t key[]; /* followed by the value, or by the number of its first overflow page */
};

struct tree {
	uint32_t page_size; /* set only in the tree of free pages */
	uint16_t flags, depth;
	size_t branches, leaves, overflows, entries, root;
};

struct meta {
	uint32_t magic, version;
	void *address;
	size_t map_size;
	struct tree free, main;
	size_t last, transaction;
};

struct walk {
	const uint8_t *bytes;
	size_t len, page_size;
	struct meta meta;
	uint64_t *reached;         /* a bit for each page up to the last */
	size_t count;              /* pages reached */
	bool in_free;              /* the tree of free pages is being checked */
	const struct node *before; /* the node with the previous key, or NULL */
	bool before_in_leaf;
	const char *why;
};

static bool fail(struct walk *w, const char *why)
{
	w->why = why;
	return false;
}

static const struct page *page_at(const struct walk *w, size_t number)
{
	return (const void *)(w->bytes + number * w->page_size);
}

static const struct node *node_at(const struct page *p, size_t offset)
{
	return (const void *)((const uint8_t *)p + offset);
}

/* Loads a size_t from an address that need not be aligned. */
static size_t load_size(const uint8_t *p)
{
	size_t v;

	memcpy(&v, p, sizeof(v));
	return v;
}

/* ---- Reaching each page exactly once ---- */

static bool reach(struct walk *w, size_t page)
{
	uint64_t bit = UINT64_C(1) << page % 64;

	if (page < METAS || page > w->meta.last)
		return fail(w, "a page's number is out of range");
	if (w->reached[page / 64] & bit)
		return fail(w, "a page is used twice");
	w->reached[page / 64] |= bit;
	w->count++;
	return true;
}

/* Marks a page that is in use as reached, and returns it; NULL if it is invalid. Free pages may lie
 * beyond the end of the file, but pages in use may not. */
static const struct page *enter(struct walk *w, size_t page)
{
	if (!reach(w, page))
		return NULL;
	if (page >= w->len / w->page_size)
		fail(w, "the file is too short");
	else if (page_at(w, page)->number != page)
		fail(w, "a page's header has the wrong page number");
	else
		return page_at(w, page);
	return NULL;
}

/* ---- One page ---- */

/* The size of a node. It is computed in 64 bits, because a damaged node may claim 4 GB. */
static uint64_t node_len(const struct node *n, bool is_leaf)
{
	uint64_t len = sizeof(*n) + n->key_len;

	if (is_leaf)
		len += n->flags & BIG ? sizeof(size_t) : n->low;
	return len + len % 2;
}

/* Whether the nodes exactly fill the page from p->upper to its end, and exactly one entry of
 * p->offsets points to each. */
static bool has_its_nodes(const struct page *p, size_t size, unsigned count)
{
	uint64_t starts[PAGE_MAX / 2 / 64];
	unsigned found = 0;

	memset(starts, 0, size / 2 / 8);
	for (size_t at = p->upper; at < size; found++) {
		if (size - at < sizeof(struct node))
			return false;
		uint64_t len = node_len(node_at(p, at), p->flags == LEAF);
		if (len > size - at)
			return false;
		starts[at / 128] |= UINT64_C(1) << at / 2 % 64;
		at += len;
	}
	for (unsigned i = 0; i < count; i++) {
		size_t at = p->offsets[i];
		uint64_t bit = UINT64_C(1) << at / 2 % 64;
		if (at >= size || at % 2 || !(starts[at / 128] & bit))
			return false;
		starts[at / 128] &= ~bit;
	}
	return found == count;
}

/* Validates a branch or leaf page, and returns its number of nodes; 0 if it is damaged. */
static unsigned check_page(struct walk *w, const struct page *p, unsigned flags)
{
	unsigned count = p->lower > sizeof(*p) ? (p->lower - (unsigned)sizeof(*p)) / 2 : 0;
	bool good = p->flags == flags && count > 0 && p->lower % 2 == 0 && p->upper % 2 == 0 &&
	            p->lower <= p->upper && p->upper < w->page_size;

	if (!good)
		fail(w, "a page's header is damaged");
	else if (!has_its_nodes(p, w->page_size, count))
		fail(w, "a page's nodes are damaged");
	else
		return count;
	return 0;
}

/* ---- Nodes ---- */

static int compare(const struct walk *w, const struct node *a, const struct node *b)
{
	if (w->in_free) {
		size_t x = load_size(a->key), y = load_size(b->key);
		return (x > y) - (x < y);
	}
	int order = memcmp(a->key, b->key, a->key_len < b->key_len ? a->key_len : b->key_len);
	return order ? order : (a->key_len > b->key_len) - (a->key_len < b->key_len);
}

/* Checks that keys are strictly ascending. Only the first key below a branch node may equal that
 * node's key. */
static bool take_key(struct walk *w, const struct node *n, bool in_leaf)
{
	if (w->in_free ? n->key_len != sizeof(size_t) : n->key_len == 0 || n->key_len > KEY_MAX)
		return fail(w, "a key has an impossible length");
	int order = w->before ? compare(w, w->before, n) : -1;
	if (order > 0 || (order == 0 && w->before_in_leaf))
		return fail(w, "keys are not in order");
	w->before = n;
	w->before_in_leaf = in_leaf;
	return true;
}

/* Checks the overflow pages of a long value, and returns the value. It may have more pages than it
 * needs, if it was longer once. */
static const uint8_t *enter_value(struct walk *w, size_t first, size_t len)
{
	const struct page *p = enter(w, first);

	if (!p)
		return NULL;
	size_t left = w->len / w->page_size - first;
	if (p->flags != OVERFLOW || p->pages > left ||
		(len + sizeof(*p) - 1) / w->page_size >= p->pages) {
		fail(w, "a long value's header is damaged");
		return NULL;
	}
	for (uint32_t i = 1; i < p->pages; i++)
		if (!reach(w, first + i))
			return NULL;
	return (const uint8_t *)(p + 1);
}

/* Checks a list of free pages: a count, then that many page numbers in descending order. */
static bool take_free(struct walk *w, const uint8_t *list, size_t len)
{
	size_t count = len >= sizeof(size_t) ? load_size(list) : SIZE_MAX, before = SIZE_MAX;

	if (count > len / sizeof(size_t) - 1)
		return fail(w, "a list of free pages is damaged");
	for (size_t i = 1; i <= count; i++) {
		size_t page = load_size(list + i * sizeof(size_t));
		if (page >= before)
			return fail(w, "a list of free pages is not in order");
		if (!reach(w, page))
			return false;
		before = page;
	}
	return true;
}

static bool take_value(struct walk *w, const struct node *n)
{
	const uint8_t *value = n->key + n->key_len;

	if (n->flags & ~BIG)
		return fail(w, "a node's flags are damaged");
	if (n->flags & BIG)
		value = enter_value(w, load_size(value), n->low);
	return value && (!w->in_free || take_free(w, value, n->low));
}

/* ---- Trees ---- */

/* Checks a page and all below it, in the order of the keys. The first node of a branch needs no
 * key: the parent's key says where the branch begins. */
static bool take_page(struct walk *w, size_t number, unsigned depth)
{
	const struct page *p = enter(w, number);
	bool is_leaf = depth == 1;
	unsigned count = p ? check_page(w, p, is_leaf ? LEAF : BRANCH) : 0;

	for (unsigned i = 0; i < count; i++) {
		const struct node *n = node_at(p, p->offsets[i]);
		size_t child = n->low | (size_t)((uint64_t)n->flags << 32);
		if ((is_leaf || i > 0) && !take_key(w, n, is_leaf))
			return false;
		if (!(is_leaf ? take_value(w, n) : take_page(w, child, depth - 1)))
			return false;
	}
	return count > 0;
}

static bool check_tree(struct walk *w, const struct tree *t)
{
	bool is_empty = t->root == NO_PAGE;

	w->in_free = t == &w->meta.free;
	w->before = NULL;
	if (is_empty != (t->depth == 0) || is_empty != (t->entries == 0) || t->depth > DEPTH)
		return fail(w, "a tree's root is damaged");
	return is_empty || take_page(w, t->root, t->depth);
}

static bool check_trees(struct walk *w)
{
	w->reached = calloc(w->meta.last / 64 + 1, sizeof(*w->reached));
	if (!w->reached)
		return true;
	bool good = check_tree(w, &w->meta.free) && check_tree(w, &w->meta.main) &&
	            (w->count == w->meta.last + 1 - METAS ||
			    fail(w, "a page is neither used nor free"));
	free(w->reached);
	return good;
}

/* ---- Meta pages ---- */

static bool read_meta(struct walk *w, size_t number, struct meta *m)
{
	const struct page *p = page_at(w, number);

	memcpy(m, p + 1, sizeof(*m));
	if (p->number != number || p->flags != META || m->magic != MAGIC || m->version != FORMAT ||
		m->free.page_size != w->page_size)
		return fail(w, "a meta page's header is damaged");
	if ((m->free.flags & ANY_ORDER) != INTEGER_KEY || m->main.flags & ANY_ORDER)
		return fail(w, "a tree's flags are damaged");
	if (m->transaction % METAS != number && m->transaction != 0)
		return fail(w, "a transaction's number is damaged");
	return true;
}

/* Reads both meta pages, and chooses the newer. Their transaction numbers must be consecutive, or
 * both 0. The last page number is bounded by the file's size, because each page is either in the
 * file, or is free and listed in it. */
static bool read_metas(struct walk *w)
{
	struct meta first, second;

	if (w->len < PAGE_MIN)
		return fail(w, "the file is too short");
	memcpy(&first, w->bytes + sizeof(struct page), sizeof(first));
	w->page_size = first.free.page_size;
	if (w->page_size < PAGE_MIN || w->page_size > PAGE_MAX || w->page_size & (w->page_size - 1))
		return fail(w, "the size of pages is damaged");
	if (w->len / w->page_size < METAS)
		return fail(w, "the file is too short");
	if (!read_meta(w, 0, &first) || !read_meta(w, 1, &second))
		return false;
	bool is_second = second.transaction > first.transaction;
	w->meta = is_second ? second : first;
	size_t older = is_second ? first.transaction : second.transaction;
	if (w->meta.transaction - older != (w->meta.transaction != 0))
		return fail(w, "a transaction's number is damaged");
	size_t most = w->len / w->page_size + w->len / sizeof(size_t);
	if (w->meta.last < METAS - 1 || w->meta.last > most)
		return fail(w, "the last page's number is damaged");
	return true;
}

const char *statepages_fault(const uint8_t *bytes, size_t len, bool metas_only)
{
	struct walk w = {.bytes = bytes, .len = len};

	return read_metas(&w) && (metas_only || check_trees(&w)) ? NULL : w.why;
}
