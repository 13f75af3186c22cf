/* SPDX-License-Identifier: BSD-2-Clause */
/* access: checks that the folders to be shared can be read, also by the user of dht-share.service
 * from inside its sandbox. No check waits for long if a mount hangs. */
#ifndef DHT_SHARE_ACCESS_H
#define DHT_SHARE_ACCESS_H

#include "share/config.h"

/* Returns why the path cannot be shared, or NULL. Also NULL if its mount does not respond in time:
 * that is reported later. */
const char *access_fault_of(const char *path);

/* For --check: warns of each folder that is missing or cannot be read, and returns 0 or the exit
 * status. If root checks the default share.conf, the process becomes the user of dht-share.service
 * for good. It then also warns of configuration and key files that the service cannot read. */
int access_check(const struct share_config *config, struct console *c);

#endif
