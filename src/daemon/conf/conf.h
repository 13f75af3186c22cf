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

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "conf/reader.h"
#include "core/gate/auth.h"
#include "core/seal/seal.h"
#include "core/table/hashset.h"
#include "daemon/conf/settings.h"

/* The systemd credential that is the password where no setting says otherwise. */
#define CONF_CREDENTIAL "dht.password"
/* … and the cluster's keys where cluster.key_file does not say. */
#define CONF_KEY_CREDENTIAL "dht.cluster_key"

struct conf {
	struct config c;
	struct conf_sources src;
	bool no_peers; /* in no cluster, because its ports were taken */

	/* From the files that the settings name. */
	char *password; /* for EXIT, from wherever it came; NULL: none */
	struct auth_key *keys;
	size_t key_count;
	struct seal_keys cluster_keys;     /* none: servers send unencrypted, or not at all */
	struct hashset *blocked, *allowed; /* NULL: the setting names no file */
};

/* Whether this server talks to other servers. */
enum conf_cluster {
	CONF_CLUSTER_NONE,   /* nobody asked for it, and on a network it would be unencrypted */
	CONF_CLUSTER_READY,  /* nobody asked for it, but on loopback it costs nothing */
	CONF_CLUSTER_WANTED, /* asked for by seeds, keys, `insecure`, or ports on loopback */
};

/* Fills conf, which need not be initialised, from file. file NULL: from the default file, if there
 * is one. A relative name counts from the working directory. credentials: the folder of systemd's
 * credentials, or NULL. 0, or DHT_EINVAL with faults added. The caller calls conf_fini() in any
 * case. This can be called while another conf is in use. */
int conf_load(struct conf *conf, const char *file, const char *credentials, struct faults *f);

/* The same, with settings that go before those of the files. words: "PATH=VALUE" each, with a NULL
 * at the end. */
int conf_load_with(struct conf *conf, const char *file, const char *const *words,
	const char *credentials, struct faults *f);

/*
 * Reads a list of hashes, in the format of opentracker's access lists:
 *
 *     # a comment
 *     0123456789abcdef0123456789abcdef01234567 anything after the hash is a comment too
 *
 * A hash has 1 to 64 bytes. One of 32 bytes also stands for its first 20: clients announce the
 * info-hash of a BitTorrent v2 torrent so (BEP 52). Other lines are skipped, as opentracker does,
 * but with a note: a hash with a typing error blocks nothing.
 *
 * The caller frees the set. NULL, with a fault of this setting, when the file cannot be read.
 */
struct hashset *conf_read_hashes(
	const char *file, struct place at, const char *setting, struct faults *f);

void conf_fini(struct conf *conf);

/* Where this setting was written. For a default, the main file, which could set it. path must be in
 * the table. */
struct place conf_place(const struct conf *conf, const char *path);

/* Whether this setting was written somewhere, and so must work as it says. path must be in the
 * table. */
bool conf_is_written(const struct conf *conf, const char *path);

enum conf_cluster conf_cluster(const struct conf *conf);

/* The addresses that others know this server by: listen.announce, or where it listens. A port in
 * announce is the peers' port; the other two are as far from it as they are here. */
struct conf_self {
	struct addr client, peer, keepalive;
};
struct conf_self conf_self(const struct config *c);

/* Prints every setting with its value and where it comes from, but no secrets. libconfig can read
 * the output. 0 or DHT_ENOMEM. */
int conf_print(const struct conf *conf, FILE *out);

#endif
