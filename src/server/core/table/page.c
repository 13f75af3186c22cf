/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/page.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/table/version.h"
#include "wire/list.h"

static uint32_t cursor_of(const struct record *r)
{
	return provider_cursor(&r->ip, r->port);
}

static int compare_numbers(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

/* Sorts in the order of pages. Of several copies of one provider, the newest comes first. */
static int compare(const void *left, const void *right)
{
	const struct record *a = left, *b = right;
	int order = compare_numbers(cursor_of(a), cursor_of(b));

	if (order == 0)
		order = memcmp(&a->ip, &b->ip, sizeof(a->ip));
	if (order == 0)
		order = compare_numbers(a->port, b->port);
	if (order == 0)
		order = compare_numbers(version_order(b->version), version_order(a->version));
	return order;
}

static bool same_provider(const struct record *a, const struct record *b)
{
	return a->port == b->port && ip_equal(&a->ip, &b->ip);
}

void page_shuffle(struct rng *rng, struct record *records, size_t n)
{
	for (size_t i = n; i > 1; i--) {
		size_t j = rng_below(rng, (uint32_t)i);
		struct record r = records[j];
		records[j] = records[i - 1];
		records[i - 1] = r;
	}
}

size_t page_cut(const struct record *records, size_t n, size_t max, uint32_t *next)
{
	if (n <= max)
		return n;
	assert(max > 0);
	uint32_t cursor = cursor_of(&records[max]);
	size_t whole = max, behind = max;

	while (whole > 0 && cursor_of(&records[whole - 1]) == cursor)
		whole--;
	if (whole > 0) {
		*next = cursor;
		return whole;
	}
	while (behind < n && cursor_of(&records[behind]) == cursor)
		behind++;
	if (behind < n)
		*next = cursor_of(&records[behind]);
	return max;
}

size_t page_unite(struct record *records, size_t n, size_t max, uint32_t *next)
{
	struct record last = {};
	size_t count = 0;

	qsort(records, n, sizeof(*records), compare);
	for (size_t i = 0; i < n; i++) {
		struct record r = records[i];
		if (*next != 0 && cursor_of(&r) >= *next)
			break;
		bool older = i > 0 && same_provider(&last, &r);
		last = r;
		if (!older && !version_is_withdrawal(r.version))
			records[count++] = r;
	}
	return page_cut(records, count, max, next);
}
