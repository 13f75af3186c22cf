/* SPDX-License-Identifier: BSD-2-Clause */
/* policy: extracts from the configuration the settings that the server's core needs. */
#ifndef DHT_DAEMON_CONF_POLICY_H
#define DHT_DAEMON_CONF_POLICY_H

#include "core/serve/server.h"
#include "daemon/conf/conf.h"

/* libtorrent (qBittorrent, Deluge) waits at least this long between announces, whatever the tracker
 * says. */
#define POLICY_SLOW_CLIENT_S 300

/* Builds the policy, which borrows conf's arrays and strings. A memory limit in percent is
 * converted to bytes of the machine's current memory. */
struct policy policy_of(const struct conf *conf);

#endif
