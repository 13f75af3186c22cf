/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * keysave: writes the cluster keys that a running daemon uses into its key file, which it reads at
 * its start. Root can write that file even when the daemon cannot, because of its sandbox or the
 * permissions of /etc.
 */
#ifndef DHT_TOOLS_DHTCTL_KEYSAVE_H
#define DHT_TOOLS_DHTCTL_KEYSAVE_H

#include "tools/dhtctl/admin.h"

#define KEYSAVE_FILE_MAX 4096

/* Asks the daemon for its keys, which only root may do, and replaces the file `given`, or
 * cluster.key_file if that is NULL. Stores the name in `file`. Returns 0, or an exit status with
 * a->console.fault set. */
int keysave(struct admin *a, const char *given, char file[static KEYSAVE_FILE_MAX]);

#endif
