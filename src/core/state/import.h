/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * import: merges the records of a backup (dhtctl import) into the table.
 */
#ifndef DHT_CORE_STATE_IMPORT_H
#define DHT_CORE_STATE_IMPORT_H

#include "core/state/lane.h"

/* The result for a record that an administrator imports. */
enum server_imported {
	SERVER_IMPORT_NEW,
	SERVER_IMPORT_REFRESHED,
	SERVER_IMPORT_WITHDRAWN, /* the table has a tombstone of it now */
	SERVER_IMPORT_KEPT,      /* the table's own record is as new, or newer */
	SERVER_IMPORT_KEPT_OUT,  /* refused: it was withdrawn later */
	SERVER_IMPORT_OVER,      /* it has expired */
	SERVER_IMPORT_AHEAD,     /* refused: its version is too far in the future */
	SERVER_IMPORT_ADDRESS,   /* refused: no host can have this address */
	SERVER_IMPORT_BLOCKED,   /* refused: by the policy's filter */
	SERVER_IMPORT_FULL,      /* refused: at a limit, or no memory */
	SERVER_IMPORT_COUNT,
};

/* If the table has the same version, and it ends at most this much later than the imported one, it
 * stays as it is. */
#define SERVER_IMPORT_SLACK_MS 1000

/* Merges a record that was in a table once, of this server or another. told's end is by the wall
 * clock, in milliseconds since 1970; its lifetime is cut to the policy's longest. A version without
 * a stamp (0, or 1 for a withdrawal) gets a stamp of now. Watchers are told, the checkpointer
 * writes the change down, and repair brings it to the other owners. force: a record that was
 * withdrawn here later gets a version of now, and so is back. Any thread. */
enum server_imported server_import(struct server *s, const struct table_key *key,
	const struct record *told, bool force, const struct now *now);

#endif
