/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * restart: whether systemd stops this process in order to start it again.
 *
 *     GetUnitByPID(0) ─▶ unit: Job ─▶ job: JobType = "restart"
 *
 * Neither SIGTERM nor the environment says so, but systemd's job for this unit does. dhtd asks for
 * it on the system bus (D-Bus, the package dbus). A service's own user has no other way, because
 * systemd's private socket is for root. The job is a "restart" until the process has stopped, for
 * 'systemctl restart', for try-restart, and for the upgrade of a package.
 *
 * Without a bus, without an answer in time, or under a user's own systemd, dhtd takes it for a
 * stop. SIGUSR2 can announce a restart instead: systemd/examples/without-dbus.conf sends it, as
 * root.
 */
#ifndef DHT_DAEMON_SERVICE_RESTART_H
#define DHT_DAEMON_SERVICE_RESTART_H

#include <stdbool.h>

/* Limit for each of the three questions, and for getting onto the bus. */
#define RESTART_ASK_MS 100

/* has_notice: a SIGUSR2 has announced a restart, so systemd need not be asked. False when there is
 * no systemd to keep the sockets. */
bool restart_is_meant(bool has_notice);

#endif
