/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * statepages: checks whether the structure of an LMDB file is whole.
 *
 * It is for the user whose disk or memory has flipped a bit of the file: LMDB trusts its file, so
 * the server would crash at each start, or write over records. When a page's head, a node's head or
 * a list of free pages is damaged, LMDB's reader does not notice, and its writer copies over the
 * heap's end, or takes a page that is in use.
 *
 *     page 0, 1     meta pages: transaction N writes page N % 2, the higher number counts
 *     page 2 …      each is in one of two trees, or free
 *
 *     free tree     transaction ─▶ numbers of the pages that it left behind
 *     main tree     key ─▶ value
 *
 *     a page:   number, flags, LOWER, UPPER │ offsets … LOWER   free   UPPER … nodes │
 *
 * So each page is checked before the first write: its nodes fill it from UPPER on, its keys are in
 * order, and each page up to the last is reached exactly once. LMDB itself ensures this for a
 * finished transaction (mdb.c of 0.9.24: MDB_page, MDB_node, MDB_meta, mdb_audit(); format 1).
 *
 * Not checked: values, which have checksums of their own (wire/saved.h), and the older meta
 * page's trees. Counts that only mdb_stat() tells may be wrong.
 */
#ifndef DHT_DAEMON_STORE_STATEPAGES_H
#define DHT_DAEMON_STORE_STATEPAGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The meta pages are in a file's first bytes. */
#define STATEPAGES_METAS 65536

/* Returns what is wrong with the file, or NULL if it is valid or there is no memory to check it.
 * metas_only checks only the meta pages; if these are inconsistent, LMDB may use an older
 * transaction than the last. It never reads outside the len bytes, whatever they contain. */
const char *statepages_fault(const uint8_t *bytes, size_t len, bool metas_only);

#endif
