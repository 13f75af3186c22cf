/* SPDX-License-Identifier: BSD-2-Clause */
/* peer_settings: applies this machine's share.conf to a command that sends requests to other
 * machines. The settings decide where the command gets its passes, which are its credentials for
 * TLS (peers/peer_tls.h). They also add networks to its default neighbours. */
#ifndef DHT_SHARE_PEER_SETTINGS_H
#define DHT_SHARE_PEER_SETTINGS_H

#include "cli/console.h"

/* key_file: the value of --key-file, which is borrowed until the process ends; NULL: the passes
 * come from this machine's dht share. Returns 0, or the exit status of the error. */
int peer_settings_apply(const char *key_file, struct console *c);

/* Whether this machine has a share key, even if it only accepts TLS so far. Providers with a key
 * say which of their files are private. */
bool peer_settings_have_key(void);

/* Whether a running dht share offers this path to other machines, or the machine's service would if
 * it ran. The path need not exist yet. */
bool peer_settings_shares(const char *path);

#endif
