/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * restart: finds out whether systemd is stopping this process in order to restart it.
 *
 *   GetUnitByPID(0) ─▶ unit: Job ─▶ job: JobType = "restart"
 *
 * Neither SIGTERM nor the environment shows that, but the type of systemd's job for this unit does.
 * dhtd queries it on the system bus (D-Bus, the package dbus), because systemd's private socket is
 * only for root. The type is "restart" until the process has exited, for 'systemctl restart',
 * try-restart and package upgrades.
 *
 * Without a bus, after a timeout, or under a per-user systemd, dhtd assumes a plain stop. SIGUSR2
 * can announce a restart instead: systemd/examples/without-dbus.conf sends it, as root.
 */
#ifndef DHT_DAEMON_SERVICE_RESTART_H
#define DHT_DAEMON_SERVICE_RESTART_H

/* The timeout for connecting to the bus, and for each of the three calls. */
#define RESTART_ASK_MS 100

/* Returns whether this stop is a restart. has_notice means that SIGUSR2 has announced one, so
 * systemd need not be asked. Always returns false without systemd, as nothing would keep the
 * sockets. */
bool restart_is_meant(bool has_notice);

#endif
