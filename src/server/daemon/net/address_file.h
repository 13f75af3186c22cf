/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * address_file: tells clients on this machine where the local server listens.
 *
 * The file is FOLDER/address. It is world-readable and has one line, ADDRESS:PORT. A client reads
 * /run/dht/address if no server is configured, so it needs neither dht.conf nor the control socket,
 * which most users cannot open.
 *
 * FOLDER/servers has the cluster's other servers, in the format of client/server_names.h.
 *
 * Both files stay when the server stops. A client reads them only once, and may start during a
 * restart. Removing the package or the archive deletes the address.
 */
#ifndef DHT_DAEMON_NET_ADDRESS_FILE_H
#define DHT_DAEMON_NET_ADDRESS_FILE_H

#include "daemon/conf/settings.h"

/* Writes the file. It prefers a loopback address, which never changes. Returns 0, or -1 with
 * errno. */
int address_file_write(const char *folder, const struct config *c);

#define ADDRESS_FILE_SERVERS 8

/* The client addresses of other members, the live ones first. */
struct other_servers {
	struct addr at[ADDRESS_FILE_SERVERS];
	size_t count;
};

/* Writes FOLDER/servers. Returns like address_file_write(). */
int address_file_write_servers(
	const char *folder, const struct config *c, const struct other_servers *others);

#endif
