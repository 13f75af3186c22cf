/* SPDX-License-Identifier: BSD-2-Clause */
/* Plans the key, the server's settings, and the servers for this machine's clients. */
#include "tools/dhtctl/setup/server_setup_impl.h"

#include <sodium.h>

#include "base/exitcode.h"
#include "setup/keytext.h"
#include "setup/machine.h"
#include "setup/effective_config.h"

#define LOOPBACK "127.0.0.1"

enum keys {
	KEYS_NONE,
	KEYS_OTHER,
	KEYS_OURS,
};

/* Whether a file has no key, our cluster's key, or another. dhtctl init adopts the file's first
 * key, so that it never cuts a server off from its cluster. */
static enum keys look_at_keys(struct setup *s, const char *path)
{
	char *text = machine_read(path, s->fault);
	enum keys keys = text && *text ? KEYS_OTHER : KEYS_NONE;

	if (text &&
		(s->joins ? keytext_has(text, s->token.key) : keytext_first(text, s->token.key)))
		keys = KEYS_OURS;
	keytext_free(text);
	return keys;
}

static int other_key(struct setup *s, const char *path)
{
	if (s->args->force)
		return 0;
	return fault_set(s->fault, EXIT_BAD_CONFIG, "otherCluster",
		"--force replaces it; if the cluster's key was changed, get a new token instead",
		"%s has the key of another cluster", path);
}

static int adopt_key(struct setup *s)
{
	if (!s->joins)
		console_note(s->console, "using the key in " SETUP_KEY_FILE);
	return plan_key_access(s, SETUP_KEY);
}

/* Plans the key file. Sets *in_use if cluster.key_file has the cluster's key already. */
static int plan_key(struct setup *s, bool *in_use)
{
	char named[PATH_MAX], text[KEYTEXT_MAX];

	effective_config_text(s->server, "cluster.key_file", named, sizeof(named));
	*in_use = *named && look_at_keys(s, named) == KEYS_OURS;
	s->dhtd->leaves = *named && !*in_use;
	if (*in_use || (s->dhtd->leaves && other_key(s, named) != 0))
		return s->fault->status;
	enum keys keys = look_at_keys(s, SETUP_KEY_FILE);
	if (keys == KEYS_OURS)
		return adopt_key(s);
	if (keys == KEYS_OTHER && other_key(s, SETUP_KEY_FILE) != 0)
		return s->fault->status;
	/* Assume that the stored records belong to that other key's cluster. The server may have
	 * used the key as a systemd credential, or through settings since removed. */
	s->dhtd->leaves |= keys == KEYS_OTHER && s->joins;
	s->makes_cluster = !s->joins;
	if (s->makes_cluster)
		randombytes_buf(s->token.key, sizeof(s->token.key));
	keytext_format(s->token.key, "cluster", text);
	plan_file(s, SETUP_KEY, strdup(text), false);
	explicit_bzero(text, sizeof(text));
	return s->fault->status;
}

/* Whether listen.address is an address in the cluster's network, or a subnet of that network. */
static bool listens_in_network(struct setup *s)
{
	char text[PREFIX_TEXT_MAX];
	struct prefix named, subnet;
	struct ip own;

	effective_config_text(s->server, "listen.address", text, sizeof(text));
	if (prefix_parse(text, &named) != 0 || !machine_address(&named, &own, &subnet) ||
		!prefix_contains(&s->token.network, &own))
		return false;
	s->own = own;
	return true;
}

static void plan_listen(struct setup *s, bool listens)
{
	const char *more = "listen.client_addresses";
	char network[PREFIX_TEXT_MAX];

	prefix_format(&s->token.network, network);
	plan_setting(s, SETUP_SERVER, "listen.address", effective_config_quote(network), listens);
	plan_setting(s, SETUP_SERVER, more, json_string("( \"" LOOPBACK "\" )"),
		*effective_config_origin(s->server, more));
}

json_t *plan_seed_list(const struct setup *s)
{
	unsigned usual_port = effective_config_number(s->server, "listen.ports.peer", 0);
	char seed[ADDR_TEXT_MAX], list[TOKEN_SERVERS_MAX * (ADDR_TEXT_MAX + 4)] = "";
	size_t len = 0;

	for (size_t i = 0; i < s->dhtd->seed_count; i++) {
		addr_format_short(&s->dhtd->seeds[i].peer, usual_port, seed);
		len += (size_t)snprintf(
			list + len, sizeof(list) - len, "%s\"%s\"", i ? ", " : "", seed);
	}
	return json_sprintf("( %s )", list);
}

/* Plans the token's servers as seeds, unless one of them is a seed already. */
static void plan_seeds(struct setup *s)
{
	unsigned usual_port = effective_config_number(s->server, "listen.ports.peer", 0);
	char seed[ADDR_TEXT_MAX];
	bool has_one = false;

	for (size_t i = 0; i < s->dhtd->seed_count; i++) {
		addr_format_short(&s->dhtd->seeds[i].peer, usual_port, seed);
		has_one |= effective_config_has(s->server, "cluster.seeds", seed);
	}
	plan_setting(s, SETUP_SERVER, "cluster.seeds", plan_seed_list(s), has_one);
}

static void plan_cluster(struct setup *s, bool key_in_use)
{
	const struct token *t = &s->token;

	if (s->joins)
		plan_seeds(s);
	else
		plan_setting(s, SETUP_SERVER, "cluster.seeds", json_string("()"), key_in_use);
	plan_setting(s, SETUP_SERVER, "cluster.key_file",
		key_in_use ? json_string(effective_config_value(s->server, "cluster.key_file"))
			   : effective_config_quote(SETUP_KEY_FILE),
		false);
	if (!s->joins)
		return;
	s->dhtd->leaves |= !effective_config_has(s->server, "cluster.name", t->name);
	plan_setting(s, SETUP_SERVER, "cluster.name", effective_config_quote(t->name), false);
	plan_setting(s, SETUP_SERVER, "cluster.replicas", json_sprintf("%u", t->replicas), false);
	plan_setting(s, SETUP_SERVER, "cluster.write_quorum", json_sprintf("%u", t->write_quorum),
		false);
}

/* Names the local server for clients, then the token's servers as a fallback. */
static void name_servers(const struct setup *s, struct server_names *out)
{
	const char *more = "listen.client_addresses";
	struct addr here = {
		s->own, (uint16_t)effective_config_number(s->server, "listen.ports.client", 0)};
	char text[ADDR_TEXT_MAX];

	if (json_object_get(s->files[SETUP_SERVER].settings, more) ||
		effective_config_has(s->server, more, LOOPBACK))
		(void)ip_parse(LOOPBACK, &here.ip);
	addr_format(&here, text);
	server_names_add(out, text);
	for (size_t i = 0; i < s->dhtd->seed_count; i++) {
		const struct token_server *seed = &s->dhtd->seeds[i];

		addr_format(&(struct addr){seed->peer.ip, seed->client_port}, text);
		server_names_add(out, text);
	}
}

static int plan_clients(struct setup *s)
{
	struct server_names servers = {}, known;
	bool is_inside = false;

	if (plan_read_client(s, &s->client) != 0 || (s->client.server_place && s->dhtd->is_member))
		return s->fault->status;
	name_servers(s, &servers);
	/* A machine that has joined this cluster with dht join may become one of its servers. */
	plan_known_servers(s, &known);
	for (size_t i = 0; i < servers.count; i++)
		is_inside |= server_names_has(&known, servers.names[i]);
	return plan_client(s, &servers, is_inside && plan_client_is_ours(s));
}

static int plan_dhtd(struct setup *s)
{
	bool key_in_use, listens = listens_in_network(s);
	char own[IP_TEXT_MAX];

	if (plan_key(s, &key_in_use) != 0)
		return s->fault->status;
	/* Leave a member's settings alone, as the administrator may have edited them. */
	s->dhtd->is_member = key_in_use && listens;
	if (s->dhtd->is_member)
		return 0;
	ip_format(&s->token.servers[0].peer.ip, own);
	if (s->joins && s->dhtd->seed_count == 0)
		return fault_set(s->fault, EXIT_FAILED, "noSeed",
			"get a new token from a running server with 'dhtctl token'",
			"the token names no server but %s, which is this machine's address", own);
	plan_listen(s, listens);
	plan_cluster(s, key_in_use);
	return plan_file(
		s, SETUP_SERVER, plan_text(SETUP_SERVER, s->files[SETUP_SERVER].settings), false);
}

/* Fails if the setting has a network that holds the given one, and more. */
static int refuse_wider(struct setup *s, const json_t *settings, const char *path)
{
	const char *at = effective_config_value(settings, path);
	const struct prefix *given = &s->token.network;
	char text[PREFIX_TEXT_MAX];
	struct prefix one;

	while (effective_config_next(&at, text, sizeof(text)))
		if (prefix_parse(text, &one) == 0 && one.len < given->len &&
			prefix_contains(&one, &given->ip))
			return fault_set(s->fault, EXIT_BAD_CONFIG, "conflict",
				"give that network, or edit the setting first",
				"%s: %s has the wider network %s, which init does not narrow",
				effective_config_origin(settings, path), path, text);
	return 0;
}

/* A second init leaves a member's networks alone, so it must not seem to have narrowed them. */
static int check_network(struct setup *s)
{
	struct fault ignored = {};

	if (s->joins || !s->dhtd->is_member)
		return 0;
	json_t *share = plan_read_settings(SETUP_SHARE, s->interrupt_fd, &ignored);
	if (refuse_wider(s, share, "share.to") == 0)
		refuse_wider(s, s->server, "listen.address");
	json_decref(share);
	return s->fault->status;
}

static void name_ports(struct setup *s)
{
	unsigned client = effective_config_number(s->server, "listen.ports.client", DHT_PORT);
	unsigned peer = effective_config_number(s->server, "listen.ports.peer", DHT_PORT + 1);
	unsigned keepalive = effective_config_number(
		s->server, "listen.ports.keepalive", DHT_PORT - 1);
	char *ports = s->dhtd->ports;
	int len = peer == client + 1 && keepalive == client - 1
	                  ? snprintf(ports, SETUP_PORTS_MAX, "%u-%u/udp", keepalive, peer)
	                  : snprintf(ports, SETUP_PORTS_MAX, "%u/udp, %u/udp, %u/udp", client, peer,
				    keepalive);

	if (s->args->share.count > 0)
		snprintf(
			ports + len, SETUP_PORTS_MAX - (size_t)len, " and %s", plan_share_ports(s));
}

int plan_all(struct setup *s)
{
	struct dhtd_setup *d = s->dhtd;
	struct prefix subnet;

	if (plan_own_address(s, s->fault) != 0)
		return s->fault->status;
	for (size_t i = 0; i < s->token.server_count; i++)
		if (!machine_has_address(&s->token.servers[i].peer.ip, &subnet))
			d->seeds[d->seed_count++] = s->token.servers[i];
	s->server = plan_read_settings(SETUP_SERVER, s->interrupt_fd, s->fault);
	if (!s->server && s->fault->status == EXIT_BAD_CONFIG)
		fault_hint(s->fault, "fix that first; 'dhtd --check' lists all errors");
	if (!s->server || plan_dhtd(s) != 0 || check_network(s) != 0 || plan_clients(s) != 0 ||
		plan_share(s) != 0 || plan_share_key(s) != 0 || plan_follow(s) != 0)
		return s->fault->status;
	if (!s->joins && d->is_member && s->files[SETUP_SHARE_TLS].text)
		setup_warn(s,
			"machines that joined earlier exchange no files with this one until "
			"they join again, with a new token; see THE SHARE KEY in dht-security(7)");
	name_ports(s);
	return 0;
}
