/* SPDX-License-Identifier: BSD-2-Clause */
/* sandbox: asks systemd where the sandbox of dht.service lets the server write, for --check. */
#ifndef DHT_DAEMON_SERVICE_SANDBOX_H
#define DHT_DAEMON_SERVICE_SANDBOX_H

/* Whether the unit, with its drop-ins, keeps the server from writing to this folder. False if that
 * is not known, as without systemd or D-Bus. */
bool sandbox_forbids_writing(const char *folder);

#endif
