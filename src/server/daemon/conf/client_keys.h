/* SPDX-License-Identifier: BSD-2-Clause */
/* client_keys: reads clients.keys_file, the keys with which clients sign their requests. */
#ifndef DHT_DAEMON_CONF_CLIENT_KEYS_H
#define DHT_DAEMON_CONF_CLIENT_KEYS_H

#include <stddef.h>

#include "conf/faults.h"
#include "core/gate/auth.h"

#define CLIENT_KEYS_MAX 4096

/* Reads the clients' keys: each line has a name and 64 hexadecimal digits. Empty lines and '#'
 * comments are ignored. The caller frees the array with client_keys_free(). */
int client_keys_read(const char *file, struct place at, const char *setting, struct auth_key **keys,
	size_t *count, struct faults *f);
void client_keys_free(struct auth_key *keys, size_t count);

#endif
