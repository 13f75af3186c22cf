/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * page: merges, cuts and shuffles pages of one hash's providers.
 *
 * The order is that of table_page(), the same on all servers, and a cursor says where a page ends.
 * So pages from several servers that begin at the same cursor can be merged into one. Up to the
 * earliest of their ends, the merged page has every provider that any of these servers has.
 * Providers with the same cursor stay together.
 */
#ifndef DHT_CORE_TABLE_PAGE_H
#define DHT_CORE_TABLE_PAGE_H

#include "core/table/table.h"

/* Merges several servers' pages, given together in records[0 … n), in place. Sorts the records and
 * keeps only the newest version of each provider, or none if that is a withdrawal. Then drops the
 * providers at or after the cursor *next (0: no such limit), and shortens the result with
 * page_cut(). Returns how many are left. *next is then the cursor of the next page, or 0 at the
 * end. */
size_t page_unite(struct record *records, size_t n, size_t max, uint32_t *next);

/* Cuts a sorted page to max providers or fewer, but at least 1, and sets *next to the cursor of the
 * next page. When more than max providers have the same cursor, the page gets max of them and the
 * rest is skipped. */
size_t page_cut(const struct record *records, size_t n, size_t max, uint32_t *next);

/* Puts records[0 … n) in random order; each order is equally likely. */
void page_shuffle(struct rng *rng, struct record *records, size_t n);

#endif
