/* SPDX-License-Identifier: BSD-2-Clause */
/* persistence: starts and stops the storage thread (store/storage.h) as the settings say, and
 * reports on it. */
#ifndef DHT_DAEMON_PERSISTENCE_H
#define DHT_DAEMON_PERSISTENCE_H

#include "daemon/state.h"

/* Call this before the workers start, because they use the stored records. Returns an enum
 * exit_code. */
int daemon_start_storage(struct daemon *d);
void daemon_stop_storage(struct daemon *d);

/* Returns a copy of the path of the folder in which the server stores its member list. Returns NULL
 * if it has none, or if memory runs out. */
char *daemon_members_folder(const struct conf *conf);

/* Whether all stored records have been loaded. Only then does the server report that it is ready.
 */
bool daemon_has_records(struct daemon *d);

/* Whether the next start is expected to find this server's current records on disk. */
bool daemon_keeps_records(struct daemon *d);

/* For dhtd --check: whether a start with this configuration could load the stored records. */
bool daemon_check_storage(const struct conf *conf);

/* For --check by root: warns and returns false if dht.service could not use storage.path. */
bool daemon_check_service_storage(const struct conf *conf);

/* After a boot, tells the storage thread how this machine's clock compares with those of the other
 * members (d->census). Returns true if that is not known yet: call again soon. */
bool daemon_compare_clocks(struct daemon *d);

/* Returns the storage's current state. All fields are 0 if records are not stored. */
struct storage_state daemon_storage_state(const struct daemon *d);

#endif
