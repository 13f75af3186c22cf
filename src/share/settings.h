/* SPDX-License-Identifier: BSD-2-Clause */
/* settings: the table of everything that share.conf can set (conf/setting.h), and the struct that
 * receives the values. */
#ifndef DHT_SHARE_SETTINGS_H
#define DHT_SHARE_SETTINGS_H

#include "conf/reader.h"
#include "share/tls/encryption.h"

#define SHARE_DEFAULT_TTL   "30m"
#define CONF_SHARE_FILE     DHT_SYSCONFDIR "/dht/share.conf"
#define CONF_SHARE_KEY_FILE DHT_SYSCONFDIR "/dht/share.key"
#define CONF_NETWORK_FILE   DHT_SYSCONFDIR "/dht/network" /* dht join writes it */

struct share_values {
	struct folder_list folders;
	struct prefix_list to;
	struct endpoint_list listen;
	struct prefix_list neighbours;
	char *zone;
	uint64_t patience_ms;
	uint64_t wait_for_first_ms;
	uint64_t ttl_ms;
	struct prefix_list announcers;
	struct server_list names;
	struct endpoint_list metrics;
	uint64_t connections, client_connections;
	uint64_t idle_ms;
	uint64_t upload_rate;
	bool compress;
	struct user_list users;
	char *key_file;
	uint64_t encryption; /* an enum encryption_mode */
};

extern const struct setting_table share_settings;

/* Loads the machine's default share.conf, as reader_load() does, for a program other than the
 * service. If it sets no key_file, that becomes CONF_SHARE_KEY_FILE, unless this file is known not
 * to exist.
 *
 * Returns false if the settings have errors or cannot be read. To be safe, v->encryption is then
 * "require" if there is a key file, or the marker file of share_settings_mark(). */
bool share_settings_load_machine(struct conf_sources *src, struct share_values *v);

/* Creates or removes a marker file, which says that the service sends its requests by TLS. A user
 * who cannot read share.conf does not know where the key is. While the service is down, the marker
 * is his only way to learn that TLS is in use. */
void share_settings_mark(bool encrypts);

/* Whether share.encryption is set to "use" or "require", which need a share key. It is false for
 * "accept", and for the default. */
bool share_settings_demand_key(const struct share_values *v);

/* The encryption mode to use if there is a share key. The default is "require". */
enum encryption_mode share_settings_mode(const struct share_values *v);

#endif
