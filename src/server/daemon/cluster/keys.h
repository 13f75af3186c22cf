/* SPDX-License-Identifier: BSD-2-Clause */
/* keys: puts the cluster's keys to use, derives other secrets from them, and checks the files that
 * hold secrets. */
#ifndef DHT_DAEMON_CLUSTER_KEYS_H
#define DHT_DAEMON_CLUSTER_KEYS_H

#include "daemon/state.h"

/* Switches to the keys in d->conf, and tells the other members which keys this server has. */
void daemon_seal_changed(struct daemon *d);

/* Derives the master keys for cookies and for the tracker's connection ids from the cluster's key.
 * So each server accepts the cookies and ids that the others have issued. */
void daemon_secrets(
	const struct seal_keys *keys, uint8_t cookies[static 32], uint8_t connections[static 32]);

/* For a server without a cluster key: derives the master key for connection ids from the boot id,
 * which other machines do not know. The ids then stay valid across restarts, and at all servers on
 * this machine, until it reboots. Leaves master unchanged if the boot id is unknown. */
void daemon_boot_secret(uint8_t master[static 32]);

/* Whether the keys come from cluster.key_file, and not from a systemd credential. */
bool daemon_keys_are_in_file(const struct conf *conf);

/* Returns cluster.key_file, or the credential's path, which it writes into path. */
const char *daemon_keys_path(const struct daemon *d, char path[static PATH_MAX]);

/* Writes a message if the next start would load cluster keys that differ from those in use, or else
 * "". */
void daemon_keys_trouble(const struct daemon *d, char told[static HEALTH_FAULT_MAX]);

/* Writes which secret file other users can read and how to fix that, or "" if there is none. */
void daemon_secrets_trouble(const struct daemon *d, char told[static HEALTH_FAULT_MAX]);

/* Call this before a reload applies the configuration `next`. A systemd credential keeps its old
 * contents until a restart, so reloading it would undo all key changes since the start. If the keys
 * come from a credential, this therefore copies the keys in use into `next`. */
void daemon_keep_keys(const struct daemon *d, struct conf *next);

#endif
