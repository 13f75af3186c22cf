/* SPDX-License-Identifier: BSD-2-Clause */
/* key_choice: decides where `dht fetch` and `dht progress` get their passes (tls/peer_tls.h). */
#ifndef DHT_SHARE_KEY_CHOICE_H
#define DHT_SHARE_KEY_CHOICE_H

#include "tools/common/console.h"

/* key_file: the value of --key-file, which is borrowed until the process ends; NULL: this machine's
 * dht share is asked. Returns 0, or the exit status of the error. */
int key_choice_make(const char *key_file, struct console *c);

#endif
