/* SPDX-License-Identifier: BSD-2-Clause */
/* exec_share: runs dht-share for the commands that it implements. That program has a Debian package
 * of its own, and may be missing. */
#ifndef DHT_TOOLS_SESSION_EXEC_SHARE_H
#define DHT_TOOLS_SESSION_EXEC_SHARE_H

#include "tools/common/subcommand.h"

/* Executes c->program in place of this process, with the same arguments. The program must be in the
 * same folder as this executable. Returns only on failure, with the exit status of the error in
 * f. */
int exec_share(const struct subcommand *c, char *const *argv, struct fault *f);

#endif
