/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * transfer: exports all records of the table to an administrator's file, and imports them.
 *
 *     table ─▶ table_scan()    ─▶ export_next() ─▶ {"page": …} ─▶ dhtctl export
 *     table ◀─ server_import() ◀─ import_page() ◀─ {"page": …} ◀─ dhtctl import
 *
 * A page is one of wire/saved.h in base64. Its expiry times are by the wall clock, so that
 * they mean the same on another server and on another day. An export is no snapshot: it has all
 * records that exist from its start to its end. Those that come or go meanwhile may be missing, or
 * be in it, even twice.
 *
 * Both run in the main thread, so they work in pieces of a millisecond. An export's next piece is
 * made when the client has taken the last one. It scans the table EXPORT_SCANS times at most, so an
 * item may have no page. A piece of an import is one call. Memory: 110 kB for each export under
 * way.
 */
#ifndef DHT_DAEMON_CONTROL_TRANSFER_H
#define DHT_DAEMON_CONTROL_TRANSFER_H

#include <jansson.h>

#include "core/serve/server.h"

#define EXPORT_SCANS 128

struct export;

/* Borrows s until export_free(). cluster and address: the origin of the records, which the first
 * item tells. NULL when out of memory. */
struct export *export_new(
	struct server *s, const char *cluster, const char *address, const struct now *now);
void export_free(void *export);

/* The next item of Export, without its page. New; NULL when out of memory, and then the export
 * cannot go on. *last: there are no more items. */
json_t *export_next(struct export *e, bool *last, const struct now *now);

/* The page of that item in base64, valid until the next item; NULL: it has none. */
const char *export_page(void *export);

/* Merges the records of a page (base64), or none when the page is damaged; force as for
 * server_import(). Returns the reply to Import, new. NULL with *malformed set when this is no page
 * of an export, otherwise out of memory. */
json_t *import_page(
	struct server *s, const char *text, bool force, bool *malformed, const struct now *now);

#endif
