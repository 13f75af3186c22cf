/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf_check: validation that needs all settings at once.
 *
 * It finds settings that conflict, and reads the files that settings name. So a missing or
 * world-readable secret is reported by --check and at the start, not at its first use.
 */
#ifndef DHT_DAEMON_CONF_CONF_CHECK_H
#define DHT_DAEMON_CONF_CONF_CHECK_H

#include "base/secretfile.h"
#include "daemon/conf/conf.h"

/* Loads conf's password and keys, and adds an error to f for everything that is wrong. A setting
 * that already has an error is not compared with others. */
void conf_check(struct conf *conf, const char *credentials, struct faults *f);

/* Checks that the groups named in conf exist, as a start would fail without them. Returns 0, or
 * DHT_EINVAL with errors added to f. If the user database does not answer, f gets a note. */
int conf_check_groups(const struct conf *conf, struct faults *f);

/* The service, and the user that it runs as. */
#define CONF_SERVICE_UNIT "dht.service"
#define CONF_SERVICE_USER SECRETFILE_SERVICE

/* Where root finds the credentials of dht.service while it runs. */
#define CONF_SERVICE_CREDENTIALS "/run/credentials/dht.service"

/* Checks that `user` can read all configuration files and the files that they name. Root may run
 * the check, but the server runs as another user, in the sandbox of its unit. Returns 0, also if
 * there is no such user or this process cannot switch to it; or DHT_EINVAL with errors added to f.
 * Call it only while the process has one thread. */
int conf_check_reader(const struct conf *conf, const char *user, struct faults *f);

/* Whether this port setting is unused: it is at its default, and another setting has the same port
 * number. Writing the default into the file would then be rejected as a conflict. */
bool conf_port_is_idle(const struct conf *conf, const char *path);

#endif
