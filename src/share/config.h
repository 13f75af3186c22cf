/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * config: what `dht share` offers, to which networks, and at which addresses.
 *
 * The settings come from share.conf, and the command line overrides that file's lists. Both are
 * parsed by src/common/conf, so the same mistake gets the same message. If neither sets a share key
 * or share.users, the value comes from the machine's default share.conf. So a dht share that is
 * started by hand does not send unencrypted by accident.
 */
#ifndef DHT_SHARE_CONFIG_H
#define DHT_SHARE_CONFIG_H

#include <limits.h>

#include "client/dht.h"
#include "client/resolve.h"
#include "conf/reader.h"
#include "http/http.h"
#include "share/tls/encryption.h"
#include "share/settings.h"
#include "cli/console.h"
#include "cli/opts.h"

#define SHARE_FOLDERS_MAX 256
#define SHARE_LISTEN_MAX  HTTP_LISTEN_MAX
#define SHARE_SERVERS_MAX 8
#define SHARE_AWAITED_MAX 160

/* The options of `dht share`. */
struct share_args {
	struct opt_texts to, listen, metrics, neighbours;
	uint32_t ttl_s;
	const char *zone, *wait_for_first, *key_file, *encryption;
	const char *config; /* NULL: no file if folders are given, otherwise the default file */
	bool check, print_config, wait_for_servers;
	uint32_t reload; /* the process to reload; 0: none */
};

struct share_config {
	struct share_values conf;
	struct conf_sources sources;
	struct encryption_conf encryption; /* with --print-config it has no keys */
	bool from_file;                    /* --config was given */
	bool may_have_credential; /* for --check: the service may get its key from systemd */
	const char *folders[SHARE_FOLDERS_MAX];
	size_t folder_count;
	struct addr listen[SHARE_LISTEN_MAX];
	size_t listen_count;
	/* The addresses to announce. They point into `announced`. */
	struct dht_put_options places[SHARE_LISTEN_MAX];
	struct ip announced[SHARE_LISTEN_MAX];
	size_t place_count;
	/* The machine's name: the announced address that identifies it in the status of a rollout
	 * (channel/verdict.h). Zeros if nothing is announced. */
	struct addr name;
	/* The first announced address is written out in share.listen, so it is the name. */
	bool has_given_name;
	struct resolved servers[SHARE_SERVERS_MAX];
	size_t server_count;
};

/* Reads the configuration file and the options. folders: the `count` operands. Returns 0, or the
 * exit status of the last error; earlier errors are printed. Call share_config_fini() either way.
 */
int share_config_read(struct share_config *config, const struct share_args *args,
	char *const *folders, size_t count, struct console *c);

/* Reads a file with share keys, and prints its warnings. For the messages, `setting` is the name of
 * the setting that has the file's path, or NULL, and `at` is its position in the configuration.
 * Returns 0, or the exit status of the last error. */
int share_config_read_keys(const char *file, struct place at, const char *setting,
	struct share_keys *keys, struct console *c);

/* Determines the addresses to listen at and to announce. Without allowed networks nothing is
 * announced. Returns 0, or the exit status of an error, as when this machine has no address in any
 * network of --to. */
int share_config_locate(struct share_config *config, struct fault *f);

/* Whether share.listen has this address, but this machine does not. It may then be another
 * machine's, so nothing is announced or withdrawn for it. */
bool share_config_lacks(const struct share_config *config, const struct ip *ip);

/* Chooses config->name; call it after share_config_locate(). If share.listen gives the first
 * announced address explicitly, that is the name. Otherwise it is the address from which this
 * machine reaches the dht servers. servers: as in client.ini, or NULL. It may block to resolve
 * them. */
void share_config_choose_name(struct share_config *config, const char *servers);

/* Whether this machine currently has no address in the allowed network with this index (the setting
 * share.to). That network is then not served. */
bool share_config_is_away(const struct share_config *config, size_t network);

/* Whether this machine has a new address to announce, as after a new DHCP lease, or has lost a
 * virtual IP or an address of share.listen, or would now choose another config->name. Sharing must
 * then restart, beginning with share_config_locate(). */
bool share_config_has_moved(const struct share_config *config);

/* Whether share.to names networks, but this machine now has no address to announce to them. That
 * includes an address that has gone since share_config_locate(). */
bool share_config_needs_address(const struct share_config *config);

/* Lists the configured addresses, users and groups that this machine lacks, as "; waiting for A,
 * B", or writes "". A name that has become known is gone from a later call. */
void share_config_awaited(const struct share_config *config, char out[static SHARE_AWAITED_MAX]);

/* Adds networks to the default neighbours (peers/neighbours.h): those in `to`, which is the setting
 * share.to, and those that dht join has saved from its token. */
void share_config_use_networks(const struct prefix_list *to);

/* If the encryption mode sends by TLS, makes this process use the configured share keys for its
 * requests to other machines, and creates the marker file of share_settings_mark(). Otherwise it
 * clears the keys that the process has used, and removes the marker file. */
void share_config_use_keys(const struct share_config *config);

/* Refuses a reload that would turn TLS off because the share key has gone, unless share.encryption
 * is "accept". Returns 0, or the exit status of the error in *f. */
int share_config_check_change(
	const struct share_config *config, const struct share_config *next, struct fault *f);

/* Logs each setting whose value changes, and replaces config by next, which must not be used again.
 * A setting that is not marked as live keeps its old value, and gets a warning. */
void share_config_replace(
	struct share_config *config, struct share_config *next, const struct console *c);

/* Writes to gone the addresses that config announces and next does not, and returns their number.
 * They point into config. */
size_t share_config_gone(const struct share_config *config, const struct share_config *next,
	struct dht_put_options gone[static SHARE_LISTEN_MAX]);

void share_config_fini(struct share_config *config);

/* Writes the path of the cache of file hashes: in systemd's state folder for the service, otherwise
 * in the user's cache. Returns false if there is no such place. */
bool share_config_cache_file(char out[static PATH_MAX]);

#endif
