/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * edited: detects that the configuration files may have changed since they were read.
 *
 * An administrator who edits the files and forgets to reload gets other settings at the next start,
 * perhaps months later. So the daemon checks every few seconds, which costs one stat(2) per file,
 * and parses the files again if one was changed, added or removed.
 */
#ifndef DHT_DAEMON_CONF_EDITED_H
#define DHT_DAEMON_CONF_EDITED_H

#include <stdint.h>

#include "daemon/conf/conf.h"

/* Initialize it to all zero. */
struct edited {
	uint64_t stamp; /* sum of the files' ctimes at the last check */
};

/* Returns true if the files of conf may have changed since the last call, so that they have to be
 * parsed again. now_s is the current Unix time. */
bool edited_look(struct edited *e, const struct conf *conf, int64_t now_s);

#endif
