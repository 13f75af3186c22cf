/* SPDX-License-Identifier: BSD-2-Clause */
/* settings: the table of everything that dht.conf can set (conf/setting.h), and the struct that
 * receives the values. */
#ifndef DHT_DAEMON_CONF_SETTINGS_H
#define DHT_DAEMON_CONF_SETTINGS_H

#include "conf/setting.h"

#define DEFAULT_STORAGE_PATH "/var/lib/dht"

/* The values of all settings. Each field's C type follows from its setting's enum setting_type. */
struct config {
	struct {
		struct named_address address;
		/* The public address. Without an IP, `address` is used; with port 0, the ports
		 * below. */
		struct addr announce;
		struct ip_list client_addresses;
		uint64_t client_port, peer_port, keepalive_port;
		uint64_t client_reply_port, peer_reply_port;
		uint64_t workers;
		uint64_t max_datagram;
	} listen;
	char *password;
	char *password_file;
	struct {
		char *name;
		struct server_list seeds;
		char *key_file;
		bool insecure, confirm_misses;
		uint64_t replicas, write_quorum;
		char *zone;
		uint64_t weight;
		uint64_t keepalive_interval_ms, suspect_after_ms, drop_after_ms;
		uint64_t forget_after_ms, repair_interval_ms;
	} cluster;
	struct {
		uint64_t ttl_ms, max_ttl_ms, want_ttl_ms;
		uint64_t max_records;
		uint64_t max_memory;
		uint64_t max_providers_per_hash;
		char *blocked_file, *allowed_file;
	} records;
	struct {
		struct prefix_list allow, deny, trusted;
		bool third_party_put, base_put, require_auth;
		char *keys_file;
		uint64_t rate, burst;
	} clients;
	struct {
		char *path;
		uint64_t mode; /* enum storage_mode: off, batch or sync */
		uint64_t interval_ms;
	} storage;
	struct {
		char *socket; /* "": none */
		char *admin_group;
		char *read_group;
	} control;
	struct {
		bool enabled;
		uint64_t port;
		uint64_t interval_ms;
		uint64_t connection_ttl_ms;
		uint64_t max_peers_per_address;
	} tracker;
	struct {
		struct addr listen; /* port 0: none */
	} metrics;
	struct {
		uint64_t level;  /* enum log_level */
		uint64_t format; /* enum log_form, minus LOG_FORM_TEXT */
	} log;
};

extern const struct setting_table dhtd_settings;

/* Returns setting number i of dhtd_settings, or NULL if i is past the end. */
const struct setting *setting_at(size_t i);

/* Returns the setting's index in dhtd_settings. */
size_t setting_index(const struct setting *s);

/* Returns the setting with this path, such as "listen.address", or NULL. */
const struct setting *setting_find(const char *path);

#endif
