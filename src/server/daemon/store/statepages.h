/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * statepages: validates the structure of an LMDB file.
 *
 * A disk or memory may flip a bit of the file. LMDB trusts its file, so the server would then crash
 * at each start, or overwrite records. If a page header, a node header or a list of free pages is
 * damaged, LMDB does not notice when it reads. When it writes, it overflows a heap buffer, or
 * allocates a page that is in use.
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
 * Not checked: values, which have checksums of their own (wire/saved.h), the older meta page's
 * trees, and the counts that only mdb_stat() reports.
 */
#ifndef DHT_DAEMON_STORE_STATEPAGES_H
#define DHT_DAEMON_STORE_STATEPAGES_H

#include <stddef.h>
#include <stdint.h>

/* The meta pages lie within this many bytes at the start of the file. */
#define STATEPAGES_METAS 65536

/* Returns what is wrong with the file, or NULL if it is valid or there is no memory to check it. If
 * metas_only is true, only the two meta pages are checked; if these are inconsistent, LMDB may use
 * an older transaction than the last. It never reads outside the len bytes, whatever they
 * contain. */
const char *statepages_fault(const uint8_t *bytes, size_t len, bool metas_only);

#endif
