/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reload: replaces the configuration of a running daemon. If the files have any error, nothing
 * changes. Settings that need a restart keep their old values, and the status lists them.
 */
#ifndef DHT_DAEMON_RELOAD_H
#define DHT_DAEMON_RELOAD_H

#include "daemon/state.h"

/* The handler of the control method Reload, which SIGHUP triggers too. Its argument `owner` is the
 * struct daemon. */
control_run daemon_reload;

#endif
