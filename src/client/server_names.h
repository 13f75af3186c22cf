/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * server_names: a list of servers as client.ini spells them, and the files in which this machine's
 * services keep the cluster's present servers for "discover = yes".
 *
 *     for 192.0.2.11, 192.0.2.12     the setting `server` that the list was found through
 *     192.0.2.12:8470                then one server on each line, the live servers first
 *     192.0.2.14:8470
 *
 * The first line keeps a list from being used after the machine was pointed at another cluster.
 * dhtd writes its own address there, and leaves itself out of the list. A missing file is an empty
 * list, and a line that is neither an address nor a host name of the setting is skipped.
 */
#ifndef DHT_CLIENT_SERVER_NAMES_H
#define DHT_CLIENT_SERVER_NAMES_H

#include <stddef.h>

#define SERVER_NAMES_DHTD_FILE    "/run/dht/servers"
#define SERVER_NAMES_SHARE_FOLDER "/var/lib/dht-share"
#define SERVER_NAMES_SHARE_FILE   SERVER_NAMES_SHARE_FOLDER "/servers"
#define SERVER_NAMES_MAX          32
#define SERVER_NAMES_ONE_MAX      256 /* with the NUL */
#define SERVER_NAMES_TEXT_MAX     (SERVER_NAMES_MAX * (SERVER_NAMES_ONE_MAX + 1))

/* All zero is an empty list. An address with the default port is written without it, so equal
 * addresses have equal names. */
struct server_names {
	char names[SERVER_NAMES_MAX][SERVER_NAMES_ONE_MAX];
	size_t count;
};

/* Appends the servers in "HOST[:PORT], …" that the list lacks, as far as there is room. text may
 * be NULL. */
void server_names_add(struct server_names *l, const char *text);

/* name is one of another list's names. */
bool server_names_has(const struct server_names *l, const char *name);

/* Writes "a, b, c". Servers that do not fit into size bytes are left out. */
void server_names_format(const struct server_names *l, char *out, size_t size);

/* Appends the servers in a file, if they were found through `setting`. Returns whether they
 * were. */
bool server_names_read(struct server_names *l, const char *path, const char *setting);

/* The servers to ask for the setting `server` with "discover = yes": this machine's own server if
 * the setting begins with it, then those of the two files, then the rest of the setting. */
void server_names_discovered(struct server_names *out, const char *setting, const char *dhtd_file,
	const char *share_file);

#endif
