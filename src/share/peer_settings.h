/* SPDX-License-Identifier: BSD-2-Clause */
/* peer_settings: applies this machine's settings to a command that asks other machines. They decide
 * where it gets its passes (tls/peer_tls.h), and add to its default neighbours. */
#ifndef DHT_SHARE_PEER_SETTINGS_H
#define DHT_SHARE_PEER_SETTINGS_H

#include "cli/console.h"

/* key_file: the value of --key-file, which is borrowed until the process ends; NULL: this machine's
 * dht share is asked. Returns 0, or the exit status of the error. */
int peer_settings_apply(const char *key_file, struct console *c);

/* Whether a running dht share offers this path to other machines, or the machine's service would
 * if it ran. The end of the path need not exist. */
bool peer_settings_shares(const char *path);

#endif
