/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/conf_check.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/err.h"
#include "conf/secret.h"
#include "conf/value.h"
#include "daemon/conf/client_keys.h"
#include "daemon/conf/key_file.h"
#include "daemon/conf/policy.h"
#include "sys/accounts.h"
#include "sys/readable.h"
#include "sys/unit.h"

/* The highest Argon2 cost that is accepted for a password hash: KiB of memory times passes.
 * Verifying such a hash takes a second or two (libsodium's "sensitive" level). The daemon cannot
 * exit meanwhile, and anybody can trigger it with an EXIT. */
#define HASH_COST_MAX (4u << 20)

static bool is_bad(const struct conf *conf, const char *path)
{
	return conf->src.bad[setting_index(setting_find(path))];
}

static uint64_t number(const struct conf *conf, const char *path)
{
	return value_number(setting_find(path), &conf->c);
}

static unsigned nth(const struct conf *conf, const char *path)
{
	return conf->src.nth[setting_index(setting_find(path))];
}

/* Pairs of settings where `low` must be less than `high`. */
static const struct order {
	const char *low, *high;
	bool alike;                   /* they may also be equal */
	const char *low_is, *high_is; /* error wording, for blaming `low` or `high` */
} orders[] = {
	{"records.ttl", "records.max_ttl", true, "longer than", "shorter than"},
	{"cluster.write_quorum", "cluster.replicas", true, "more than", "less than"},
	{"cluster.keepalive_interval", "cluster.suspect_after", false, "not shorter than",
		"not longer than"},
	{"cluster.suspect_after", "cluster.drop_after", false, "not shorter than",
		"not longer than"},
};

/* Adds an error such as "records.ttl: VALUE is longer than records.max_ttl, VALUE". `is` supplies
 * the words "longer than". */
static void add_comparison(const struct conf *conf, const char *path, const char *is,
	const char *other, struct faults *f)
{
	char *value = value_text(setting_find(path), &conf->c);
	char *other_value = value_text(setting_find(other), &conf->c);

	if (value && other_value)
		faults_add(f, conf_place(conf, path), path, "%s is %s %s, %s", value, is, other,
			other_value);
	else
		faults_add(f, conf_place(conf, path), path, "%s", err_text(DHT_ENOMEM));
	free(value);
	free(other_value);
}

static void check_order(const struct conf *conf, const struct order *o, struct faults *f)
{
	uint64_t low = number(conf, o->low), high = number(conf, o->high);

	if (is_bad(conf, o->low) || is_bad(conf, o->high) || low < high ||
		(low == high && o->alike))
		return;
	/* Report the error for the setting that the user wrote, not for one at its default. */
	if (nth(conf, o->low))
		add_comparison(conf, o->low, o->low_is, o->high, f);
	else
		add_comparison(conf, o->high, o->high_is, o->low, f);
}

/* These ports must differ, because all are UDP ports on the same addresses. */
static const char *const ports[] = {"listen.ports.client", "listen.ports.peer",
	"listen.ports.keepalive", "listen.ports.client_reply", "listen.ports.peer_reply",
	"tracker.port"};

#define PORTS countof(ports)

/* Whether the configuration asks for a cluster, and so needs the ports for other servers. */
static bool wants_cluster(const struct conf *conf)
{
	return conf->c.cluster.seeds.count || conf->c.cluster.key_file[0] != '\0' ||
	       conf->c.cluster.insecure;
}

/* Whether this port setting is checked for conflicts with the others. A port that is at its default
 * and not needed is exempt, because the server can run without it. */
static bool port_counts(const struct conf *conf, const char *path)
{
	bool clients = strncmp(path, "listen.ports.client", strlen("listen.ports.client")) == 0;

	if (is_bad(conf, path) || number(conf, path) == 0)
		return false;
	if (strcmp(path, "tracker.port") == 0)
		return conf->c.tracker.enabled || nth(conf, path);
	return clients || nth(conf, path) || wants_cluster(conf);
}

static bool is_port(const char *path)
{
	for (size_t i = 0; i < PORTS; i++)
		if (strcmp(ports[i], path) == 0)
			return true;
	return false;
}

bool conf_port_is_idle(const struct conf *conf, const char *path)
{
	if (!is_port(path) || port_counts(conf, path))
		return false;
	for (size_t i = 0; i < PORTS; i++)
		if (port_counts(conf, ports[i]) && number(conf, ports[i]) == number(conf, path))
			return true;
	return false;
}

static void check_port(const struct conf *conf, const char *a, const char *b, struct faults *f)
{
	if (number(conf, a) != number(conf, b) || !port_counts(conf, a) || !port_counts(conf, b))
		return;
	const char *later = nth(conf, a) > nth(conf, b) ? a : b;
	const char *sooner = later == a ? b : a;
	/* The reply ports may be 0, so suggest that. */
	bool optional = setting_find(later)->min == 0;
	faults_add(f, conf_place(conf, later), later, "%" PRIu64 " is already used by %s%s",
		number(conf, later), sooner,
		optional ? "; with 0, replies use the port that received the request" : "");
}

static void check_addresses(const struct conf *conf, struct faults *f)
{
	const struct ip_list *more = &conf->c.listen.client_addresses;
	const char *setting = "listen.client_addresses";
	char text[IP_TEXT_MAX];

	if (is_bad(conf, "listen.address") || is_bad(conf, setting))
		return;
	for (size_t i = 0; i < more->count; i++) {
		bool twice = ip_equal(&more->v[i], &conf->c.listen.address.ip);
		for (size_t j = 0; j < i; j++)
			twice |= ip_equal(&more->v[i], &more->v[j]);
		if (!twice)
			continue;
		ip_format(&more->v[i], text);
		faults_add(f, conf_place(conf, setting), setting,
			"%s is listed twice, or equals listen.address", text);
	}
}

/* The control socket's path must fit into sockaddr_un. An existing file there must be a socket,
 * because dhtd replaces nothing else. */
static void check_socket(const struct conf *conf, struct faults *f)
{
	const char *setting = "control.socket";
	size_t max = sizeof(((struct sockaddr_un *)NULL)->sun_path) - 1;
	struct stat st;

	if (lstat(conf->c.control.socket, &st) == 0 && !S_ISSOCK(st.st_mode))
		faults_add(f, conf_place(conf, setting), setting,
			"%s exists and is not a socket: remove it, or name another file",
			conf->c.control.socket);
	else if (strlen(conf->c.control.socket) > max)
		faults_add(f, conf_place(conf, setting), setting,
			"%s is longer than %zu bytes, the most that a socket's name can have",
			conf->c.control.socket, max);
}

/* Returns the cost of verifying an Argon2 hash, whose syntax libsodium has already checked. */
static uint64_t hash_cost(const char *hash)
{
	uint64_t memory = 0, passes = 0;
	const char *cost = strstr(hash, "$m=");

	if (!cost || sscanf(cost, "$m=%" SCNu64 ",t=%" SCNu64, &memory, &passes) != 2)
		return UINT64_MAX;
	return memory * passes;
}

/* Validates the password. `at` is where it was set, for error messages. */
static void check_password(
	const struct conf *conf, struct place at, const char *setting, struct faults *f)
{
	size_t len = strlen(conf->password);

	if (len == 0)
		faults_add(f, at, setting, "the password is empty");
	else if (len > SECRET_PASSWORD_MAX)
		faults_add(f, at, setting, "the password is longer than %d bytes",
			SECRET_PASSWORD_MAX);
	else if (secret_is_hash(conf->password) &&
		 (len >= crypto_pwhash_STRBYTES ||
			 crypto_pwhash_str_needs_rehash(conf->password, crypto_pwhash_OPSLIMIT_MIN,
				 crypto_pwhash_MEMLIMIT_MIN) < 0))
		faults_add(f, at, setting, "starts like an Argon2 hash, but is not a valid one");
	else if (secret_is_hash(conf->password) && hash_cost(conf->password) > HASH_COST_MAX)
		faults_add(f, at, setting,
			"the hash costs too much to check: Argon2's m times t is above %u (use "
			"dhtctl hash-password)",
			HASH_COST_MAX);
}

/* Reads the password: the file's only line, without the newline. dht exit --password-file reads the
 * file in the same way. */
static void read_password_file(
	struct conf *conf, const char *file, struct place at, const char *setting, struct faults *f)
{
	if (secret_read(file, at, setting, &conf->password, f) != 0)
		return;
	size_t len = strlen(conf->password);
	while (len > 0 && strchr("\r\n", conf->password[len - 1]))
		conf->password[--len] = '\0';
	if (strchr(conf->password, '\n'))
		faults_add(f, at, setting, "%s has more than one line", file);
	else
		check_password(conf, at, setting, f);
}

/* Returns the path of a systemd credential, which the caller frees, or NULL if there is none. */
static char *find_credential(const char *folder, const char *name)
{
	char *file;

	if (!folder || asprintf(&file, "%s/%s", folder, name) < 0)
		return NULL;
	if (access(file, F_OK) == 0)
		return file;
	free(file);
	return NULL;
}

/* Finds the password. A setting takes precedence over a credential, because it is easier for an
 * administrator to see. */
static void find_password(struct conf *conf, const char *credentials, struct faults *f)
{
	bool plain = conf->c.password[0] != '\0', in_file = conf->c.password_file[0] != '\0';
	struct place at = conf_place(conf, "password");
	struct place file_at = conf_place(conf, "password_file");
	char *credential = find_credential(credentials, CONF_CREDENTIAL);

	if (plain && in_file) {
		faults_add(f, file_at, "password_file", "must not be set together with password");
	} else if (plain) {
		conf->password = strdup(conf->c.password);
		if (conf->password)
			check_password(conf, at, "password", f);
		else
			faults_add(f, at, "password", "%s", err_text(DHT_ENOMEM));
	} else if (in_file) {
		read_password_file(conf, conf->c.password_file, file_at, "password_file", f);
	} else if (credential) {
		read_password_file(conf, credential, (struct place){}, CONF_CREDENTIAL, f);
	}
	free(credential);
}

static void find_keys(struct conf *conf, struct faults *f)
{
	const char *setting = "clients.keys_file", *file = conf->c.clients.keys_file;
	int err = 0;

	if (file[0] != '\0')
		err = client_keys_read(
			file, conf_place(conf, setting), setting, &conf->keys, &conf->key_count, f);
	if (err == 0 && !is_bad(conf, setting) && conf->c.clients.require_auth &&
		conf->key_count == 0)
		faults_add(f, conf_place(conf, "clients.require_auth"), "clients.require_auth",
			"there is no key in clients.keys_file, so nobody could announce anything");
}

/* Reads the cluster's keys from cluster.key_file or, if that is not set, from a credential. */
static void find_cluster_keys(struct conf *conf, const char *credentials, struct faults *f)
{
	const char *setting = "cluster.key_file", *file = conf->c.cluster.key_file;
	struct place at = conf_place(conf, setting);
	char *credential = find_credential(credentials, CONF_KEY_CREDENTIAL);

	if (file[0] != '\0' && access(file, F_OK) != 0 && errno == ENOENT &&
		!readable_may_be_hidden(file))
		faults_add(f, at, setting,
			"there is no %s (dhtctl keygen makes a key, the same for all servers)",
			file);
	else if (file[0] != '\0')
		key_file_read(file, at, setting, &conf->cluster_keys, f);
	else if (credential)
		key_file_read(credential, (struct place){.file = credential}, setting,
			&conf->cluster_keys, f);
	free(credential);
}

/* A port in listen.announce shifts all three ports by the same amount. Check that they stay in
 * range. */
static void check_announced(const struct conf *conf, struct faults *f)
{
	const struct addr *a = &conf->c.listen.announce;
	const char *setting = "listen.announce";
	const uint64_t others[] = {conf->c.listen.client_port, conf->c.listen.keepalive_port};
	const struct ip *own = &conf->c.listen.address.ip;

	if (ip_is_unspecified(&a->ip) || is_bad(conf, setting) || is_bad(conf, "listen.address"))
		return;
	/* If listen.address is an interface without an address yet, its family is unknown. */
	if (!ip_is_dummy(own) && ip_is_v4(&a->ip) != ip_is_v4(own))
		faults_add(f, conf_place(conf, setting), setting,
			"must be an IPv%d address, as listen.address is one",
			ip_is_v4(&a->ip) ? 6 : 4);
	for (size_t i = 0; a->port && i < countof(others); i++) {
		int64_t moved = (int64_t)(others[i] + a->port) - (int64_t)conf->c.listen.peer_port;
		if (moved < 1 || moved > UINT16_MAX)
			faults_add(f, conf_place(conf, setting), setting,
				"public port %u for port %u would shift port %u to %d, which is "
				"out of range",
				a->port, (unsigned)conf->c.listen.peer_port, (unsigned)others[i],
				(int)moved);
	}
}

/* Refuses an unencrypted cluster beyond loopback, unless cluster.insecure is set. Without a key,
 * servers trust every datagram that reaches their ports. */
static void check_clear(const struct conf *conf, struct faults *f)
{
	const char *setting = "cluster.seeds";
	char text[NAMED_ADDRESS_MAX];

	if (conf->c.cluster.seeds.count == 0 || conf->cluster_keys.count != 0 ||
		conf->c.cluster.insecure || ip_is_loopback(&conf->c.listen.address.ip) ||
		is_bad(conf, "cluster.key_file") || is_bad(conf, "listen.address") ||
		conf->c.cluster.key_file[0] != '\0')
		return;
	named_address_format(&conf->c.listen.address, text);
	faults_add(f, conf_place(conf, setting), setting,
		"listen.address %s is not loopback, so other servers need cluster.key_file (dhtctl "
		"keygen makes a key), or cluster.insecure = true; a key that systemd passes with "
		"LoadCredential= is there only while the unit runs",
		text);
}

static void find_hashes(struct conf *conf, const char *setting, const char *file,
	struct hashset **out, struct faults *f)
{
	if (file[0] != '\0')
		*out = conf_read_hashes(file, conf_place(conf, setting), setting, f);
}

static void check_tracker(const struct conf *conf, struct faults *f)
{
	if (!conf->c.tracker.enabled)
		return;
	if (conf->c.clients.require_auth)
		faults_note(f, "tracker.enabled: BitTorrent clients can only scrape, because "
			       "clients.require_auth demands signed announcements");
	if (conf->c.records.max_ttl_ms <= POLICY_SLOW_CLIENT_S * UINT64_C(1100))
		faults_note(f,
			"records.max_ttl: some BitTorrent clients announce only every %d s, "
			"whatever tracker.interval says, and are forgotten in between; set it to "
			"\"8m\" or more",
			POLICY_SLOW_CLIENT_S);
}

void conf_check(struct conf *conf, const char *credentials, struct faults *f)
{
	check_addresses(conf, f);
	check_announced(conf, f);
	for (size_t i = 0; i < PORTS; i++)
		for (size_t j = 0; j < i; j++)
			check_port(conf, ports[j], ports[i], f);
	for (size_t i = 0; i < countof(orders); i++)
		check_order(conf, &orders[i], f);
	if (named_address_may_be_host(&conf->c.listen.address))
		faults_note(f,
			"listen.address: there is no interface %s, and host names are not resolved "
			"here: unless it comes later, write an address or a network",
			conf->c.listen.address.name);
	check_socket(conf, f);
	find_cluster_keys(conf, credentials, f);
	check_clear(conf, f);
	find_password(conf, credentials, f);
	find_keys(conf, f);
	find_hashes(conf, "records.blocked_file", conf->c.records.blocked_file, &conf->blocked, f);
	find_hashes(conf, "records.allowed_file", conf->c.records.allowed_file, &conf->allowed, f);
	if (conf->allowed && hashset_count(conf->allowed) == 0)
		faults_note(f, "records.allowed_file: %s has no hash, so all hashes are blocked",
			conf->c.records.allowed_file);
	check_tracker(conf, f);
}

int conf_check_groups(const struct conf *conf, struct faults *f)
{
	const struct {
		const char *setting, *group;
	} named[] = {
		{"control.admin_group", conf->c.control.admin_group},
		{"control.read_group", conf->c.control.read_group},
	};
	size_t before = faults_count(f);

	for (size_t i = 0; conf->c.control.socket[0] && i < countof(named); i++) {
		if (!conf_is_written(conf, named[i].setting) || !named[i].group[0])
			continue;
		gid_t gid = accounts_group(named[i].group, ACCOUNTS_WAIT);
		if (gid == ACCOUNTS_NONE)
			faults_add(f, conf_place(conf, named[i].setting), named[i].setting,
				"there is no group %s", named[i].group);
		else if (gid == ACCOUNTS_SILENT)
			faults_note(f,
				"%s: the user database does not answer, so the group %s is "
				"unchecked",
				named[i].setting, named[i].group);
	}
	return faults_count(f) == before ? 0 : DHT_EINVAL;
}

static void check_file(const struct unit *u, const char *file, struct faults *f)
{
	char why[READABLE_TEXT_MAX], seen_as[PATH_MAX];
	const char *hidden_by = unit_hides(u, file, seen_as);

	if (hidden_by) {
		faults_add(f, (struct place){.file = file}, NULL,
			"%s hides it from the service: move the file itself to " DHT_SYSCONFDIR
			"/dht",
			hidden_by);
	} else if (readable_try(seen_as) == EACCES) {
		readable_error(why, file, EACCES);
		faults_add(f, (struct place){.file = file}, NULL, "cannot open: %s", why);
	}
}

static void check_files(const struct conf *conf, const struct unit *u, struct faults *f)
{
	char *folder;

	for (const struct conf_name *n = conf->src.names; n; n = n->next)
		check_file(u, n->name, f);
	if (conf->src.main_file && asprintf(&folder, "%s.d", conf->src.main_file) >= 0) {
		check_file(u, folder, f);
		free(folder);
	}
	check_file(u, conf->c.password_file, f);
	check_file(u, conf->c.clients.keys_file, f);
	check_file(u, conf->c.cluster.key_file, f);
	check_file(u, conf->c.records.blocked_file, f);
	check_file(u, conf->c.records.allowed_file, f);
}

int conf_check_reader(const struct conf *conf, const char *user, struct faults *f)
{
	size_t before = faults_count(f);
	struct unit u;

	unit_ask(&u, CONF_SERVICE_UNIT, user);
	if (unit_become(&u)) {
		check_files(conf, &u, f);
		unit_return_to_root();
	}
	unit_fini(&u);
	return faults_count(f) == before ? 0 : DHT_EINVAL;
}
