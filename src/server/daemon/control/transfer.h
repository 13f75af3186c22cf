/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * transfer: exports all records of the table to an administrator's file, and imports them.
 *
 *     table ─▶ table_scan()    ─▶ export_next() ─▶ {"page": …} ─▶ dhtctl export
 *     table ◀─ server_import() ◀─ import_page() ◀─ {"page": …} ◀─ dhtctl import
 *
 * A page is a block of records in the format of wire/saved.h, in base64. Its expiry times are
 * wall-clock times, so that they mean the same on another server and on another day. An export is
 * not an atomic snapshot: it has all records that exist from its start to its end. Records that are
 * added or removed meanwhile may be missing, or appear once or twice.
 *
 * Both run in the main thread, so they work in steps of about a millisecond. An export's next item
 * is built when the client has read the last one. One step calls table_scan() at most EXPORT_SCANS
 * times, so an item may have no page. An import handles one page per call. Each running export uses
 * 110 kB.
 */
#ifndef DHT_DAEMON_CONTROL_TRANSFER_H
#define DHT_DAEMON_CONTROL_TRANSFER_H

#include <jansson.h>

#include "core/serve/server.h"

#define EXPORT_SCANS 128

struct export;

/* Starts an export. It borrows s until export_free(). cluster and address identify this server in
 * the first item. Returns NULL when out of memory. */
struct export *export_new(
	struct server *s, const char *cluster, const char *address, const struct now *now);

/* Whether the table has the stored records. */
enum export_load { EXPORT_LOADED, EXPORT_LOADING, EXPORT_NOT_LOADED, EXPORT_SET_ASIDE };

/* Holds back the records while ask() says EXPORT_LOADING, because a load can still fail. The items
 * have no page meanwhile. If it then says EXPORT_NOT_LOADED, that item has "notLoaded"; for
 * EXPORT_SET_ASIDE it has "setAside". */
void export_await_load(struct export *e, enum export_load (*ask)(void *owner), void *owner);

/* True once after each such item, if the load still runs: the next item can wait a while. */
bool export_pauses(void *export);

void export_free(void *export);

/* Returns the next reply of the Export method as a new reference; export_page() has its records.
 * Sets *last for the last reply. Returns NULL when out of memory; the export cannot continue
 * then. */
json_t *export_next(struct export *e, bool *last, const struct now *now);

/* Returns the block of records, in base64, that belongs to the last result of export_next(), or
 * NULL if there is none. It is valid until the next export_next(). */
const char *export_page(void *export);

/* Merges the records of a page (in base64) into the table, or none if the page is damaged. force is
 * as for server_import(). Returns the reply to Import as a new reference. Returns NULL if the page
 * is invalid (then *malformed is set), or when out of memory. */
json_t *import_page(
	struct server *s, const char *text, bool force, bool *malformed, const struct now *now);

#endif
