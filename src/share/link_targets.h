/* SPDX-License-Identifier: BSD-2-Clause */
/* link_targets: checks where the links of --link lead, before a follower starts or is set up. */
#ifndef DHT_SHARE_LINK_TARGETS_H
#define DHT_SHARE_LINK_TARGETS_H

#include "share/follow/follower.h"

/* Refuses a target that --delete would delete, or that dht share would offer to other machines, and
 * warns of a missing one. Another follower's `current` is allowed. Returns 0, or the exit status of
 * the console's error. */
int link_targets_check(const struct follower_conf *conf, struct console *c);

#endif
