/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf: dhtd's configuration. conf/reader.h reads the files. This module then checks the settings
 * against each other, and reads the secrets. A configuration with any error is not used at all.
 *
 *     defaults ◀── dht.conf (with its @includes) ◀── dht.conf.d, in order ◀── --set ◀── secrets
 *
 * The module is not called config because of autoconf's config.h.
 */
#ifndef DHT_DAEMON_CONF_CONF_H
#define DHT_DAEMON_CONF_CONF_H

#include <stddef.h>
#include <stdio.h>

#include "conf/reader.h"
#include "core/gate/auth.h"
#include "core/seal/seal.h"
#include "core/table/hashset.h"
#include "daemon/conf/settings.h"

/* The systemd credential with the password, used if no setting has one. */
#define CONF_CREDENTIAL "dht.password"
/* The systemd credential with the cluster's keys, used if cluster.key_file is not set. */
#define CONF_KEY_CREDENTIAL "dht.cluster_key"

struct conf {
	struct config c;
	struct conf_sources src;
	bool no_peers; /* runs without a cluster, because the peer ports were in use */

	/* The contents of the files that the settings name. */
	char *password; /* for the EXIT message; from a setting, file or credential; NULL: none */
	struct auth_key *keys;
	size_t key_count;
	struct seal_keys cluster_keys;     /* may be empty: then there is no encryption */
	struct hashset *blocked, *allowed; /* hashes from records.*_file; NULL: no such file */
};

/* Whether the configuration lets this server be part of a cluster. */
enum conf_cluster {
	/* No cluster is configured, and the server listens on a network. It opens no peer ports,
	 * because they would be unencrypted. */
	CONF_CLUSTER_NONE,
	/* No cluster is configured, but the server listens on loopback, where it needs no
	 * encryption. It opens the peer ports if they are free, so that other servers can join
	 * it. */
	CONF_CLUSTER_READY,
	/* A cluster is configured: by seeds, by a cluster key, by cluster.insecure, or by setting
	 * the peer or keep-alive port of a server on loopback. */
	CONF_CLUSTER_WANTED,
};

/* Loads `file` into conf, which need not be initialised. If file is NULL it loads the default file,
 * if that exists. A relative path starts at the working directory. words is NULL, or a
 * NULL-terminated array of "PATH=VALUE" that override the files. credentials is the folder of
 * systemd's credentials, or NULL. Returns 0, or DHT_EINVAL with errors added to f. Call conf_fini()
 * in any case. Another conf may be in use meanwhile. */
int conf_load(struct conf *conf, const char *file, const char *const *words,
	const char *credentials, struct faults *f);

/*
 * Reads a list of hashes, in the format of opentracker's access lists:
 *
 *     # a comment
 *     0123456789abcdef0123456789abcdef01234567 anything after the hash is a comment too
 *
 * A hash has 1 to 64 bytes. One of 32 bytes also stands for its first 20, because that is how
 * clients announce a BitTorrent v2 torrent (BEP 52). Other lines are skipped, as opentracker does,
 * but with a note in f, because a mistyped hash blocks nothing.
 *
 * The caller frees the set. If the file cannot be read, it returns NULL and adds an error for
 * `setting` to f.
 */
struct hashset *conf_read_hashes(
	const char *file, struct place at, const char *setting, struct faults *f);

void conf_fini(struct conf *conf);

/* Returns the file and line where this setting was written. For a setting at its default, it
 * returns the main file. `path` must name a setting of dhtd_settings. */
struct place conf_place(const struct conf *conf, const char *path);

/* Whether this setting was set explicitly, rather than left at its default. Only then is failing to
 * apply it an error. `path` must name a setting of dhtd_settings. */
bool conf_is_written(const struct conf *conf, const char *path);

enum conf_cluster conf_cluster(const struct conf *conf);

/* The addresses by which others know this server: listen.announce if it is set, or else the address
 * that it listens on. A port in listen.announce is the public peer port. The client and keep-alive
 * ports are then shifted from their configured values by the same offset as the peer port. */
struct conf_self {
	struct addr client, peer, keepalive;
};
struct conf_self conf_self(const struct config *c);

/* Prints every setting with its value and where it comes from, but no secrets. libconfig can read
 * the output. 0 or DHT_ENOMEM. */
int conf_print(const struct conf *conf, FILE *out);

#endif
