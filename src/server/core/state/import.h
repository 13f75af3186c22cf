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

/* An imported record is skipped if the table has the same version of it, unless the import would
 * extend its life by more than this. */
#define SERVER_IMPORT_SLACK_MS 1000

/*
 * Merges a record that was exported from this server or another. Any thread may call this.
 *
 * `told` has its expiry time in Unix milliseconds; its TTL is cut to the policy's maximum. A
 * version without a timestamp (0, or 1 for a withdrawal) gets the current time. With `force`, a
 * record that was withdrawn here after the export gets a new version, and so comes back.
 *
 * Watchers are notified, the change is written to the disk, and repair copies it to the other
 * owners.
 */
enum server_imported server_import(struct server *s, const struct table_key *key,
	const struct record *told, bool force, const struct now *now);

#endif
