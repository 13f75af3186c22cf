/* SPDX-License-Identifier: BSD-2-Clause */
/* Builds the join token from the running server's settings, and parses a cluster's network. */
#include "tools/dhtctl/setup/server_setup.h"

#include <stdlib.h>

#include "base/exitcode.h"
#include "setup/keytext.h"
#include "setup/machine.h"
#include "setup/effective_config.h"

static bool has_loopback(const struct prefix *network)
{
	struct ip v4, v6;

	(void)ip_parse("127.0.0.1", &v4);
	(void)ip_parse("::1", &v6);
	return ip_is_loopback(&network->ip) || prefix_contains(network, &v4) ||
	       prefix_contains(network, &v6);
}

int setup_read_network(const char *text, struct prefix *out, struct fault *f)
{
	char own[PREFIX_TEXT_MAX] = "192.0.2.0/24";
	struct prefix subnet;
	struct ip ip;

	if (text && token_is_in(text))
		return fault_set(f, EXIT_USAGE, "usage", "pass it to 'dhtctl join'",
			"that is a token, not a network");
	if (!text)
		fault_set(f, EXIT_USAGE, "usage", NULL, "no network is given");
	else if (!strchr(text, '/') || prefix_parse(text, out) != 0)
		fault_set(f, EXIT_USAGE, "usage", NULL, "'%.200s' is not a network", text);
	else if (has_loopback(out))
		fault_set(f, EXIT_USAGE, "usage", NULL,
			"%s has loopback addresses, which other machines cannot reach", text);
	else
		return 0;
	if (machine_address(NULL, &ip, &subnet))
		prefix_format(&subnet, own);
	fault_hint(f, "give the subnet of the cluster's machines, such as %s", own);
	return f->status;
}

/* The value of a setting in the answer to GetConfig. */
static const char *value_of(const json_t *config, const char *path)
{
	const json_t *settings = json_object_get(config, "settings");

	for (size_t i = 0; i < json_array_size(settings); i++)
		if (reply_is(json_array_get(settings, i), "path", path))
			return reply_text(json_array_get(settings, i), "value");
	return "";
}

static unsigned long number_of(const json_t *config, const char *path)
{
	return strtoul(value_of(config, path), NULL, 10);
}

static int find_network(const json_t *config, struct token *t, struct fault *f)
{
	char text[PREFIX_TEXT_MAX];

	effective_config_unquote(value_of(config, "listen.address"), text, sizeof(text));
	if (strchr(text, '/') && prefix_parse(text, &t->network) == 0)
		return 0;
	if (machine_has_address(&t->servers[0].peer.ip, &t->network))
		return 0;
	return fault_set(f, EXIT_USAGE, "usage", "dhtctl token NETWORK",
		"cannot derive the cluster's network from this server's address");
}

/* Copies the cluster's settings into the token. If listen.announce has a port, it shifts the client
 * port by the same offset as the peer port. */
static void take_settings(const json_t *config, struct token *t)
{
	char text[ADDR_TEXT_MAX];
	unsigned long peer_port = number_of(config, "listen.ports.peer");
	struct addr announced;

	effective_config_unquote(value_of(config, "listen.announce"), text, sizeof(text));
	t->servers[0].peer.port = (uint16_t)peer_port;
	if (addr_parse(text, t->servers[0].peer.port, &announced) == 0)
		t->servers[0].peer = announced;
	t->servers[0].client_port = (uint16_t)(number_of(config, "listen.ports.client") +
					       t->servers[0].peer.port - peer_port);
	effective_config_unquote(value_of(config, "cluster.name"), t->name, sizeof(t->name));
	t->replicas = (uint8_t)number_of(config, "cluster.replicas");
	t->write_quorum = (uint8_t)number_of(config, "cluster.write_quorum");
}

static int ask_key(struct admin *a, struct token *t)
{
	struct fault why = {}, *f = &a->console.fault;
	json_t *reply = varlink_call(&a->varlink, CONTROL "GetKeyFile", NULL, &why);
	bool found = keytext_first(reply_text(reply, "text"), t->key);

	json_decref(reply);
	if (found)
		return 0;
	if (why.status == EXIT_NOT_PERMITTED && strcmp(why.code, "notPermitted") == 0)
		fault_hint(&why, "only root may read the keys: sudo dhtctl token");
	else if (!why.status || strcmp(why.code, "refused") == 0)
		return fault_set(f, EXIT_FAILED, "noCluster", "dhtctl init NETWORK creates one",
			"this server is in no cluster with a key");
	*f = why;
	return f->status;
}

static int add_share_keys(struct admin *a, struct token *t)
{
	struct fault why = {};
	json_t *share = plan_read_settings(SETUP_SHARE, -1, &why);

	if (setup_read_share_keys(share, t, &a->console.fault) == 0 && t->share_key_count == 0 &&
		!share && machine_has_program("dht-share"))
		console_warn(&a->console,
			"warning: the token has no share key, even if share.key_file is set: %s",
			why.message);
	if (t->share_key_count > 0 && setup_allows_plain(share))
		console_warn(&a->console, "warning: the switch to the share key is not finished: a "
					  "machine that joins with this token exchanges files only "
					  "with those that use it");
	json_decref(share);
	return a->console.fault.status;
}

/* Adds the other members that are alive and will stay. If this server is being drained, they
 * take its place. */
static void add_members(struct admin *a, bool is_leaving, struct token *t)
{
	json_t *reply = admin_ask(a, CONTROL "ListPeers", NULL);
	const json_t *peers = json_object_get(reply, "peers");
	struct token_server self = t->servers[0];

	t->server_count = is_leaving ? 0 : 1;
	for (size_t i = 0; i < json_array_size(peers) && t->server_count < TOKEN_SERVERS_MAX; i++) {
		const json_t *peer = json_array_get(peers, i);
		struct token_server one = {.peer.port = (uint16_t)reply_number(peer, "port"),
			.client_port = (uint16_t)reply_number(peer, "clientPort")};

		if (reply_is(peer, "state", "alive") && one.client_port != 0 &&
			ip_parse(reply_text(peer, "address"), &one.peer.ip) == 0)
			t->servers[t->server_count++] = one;
	}
	if (t->server_count == 0)
		t->servers[t->server_count++] = self;
	json_decref(reply);
}

int setup_ask_token(struct admin *a, const struct prefix *network, struct token *out)
{
	struct fault *f = &a->console.fault;

	*out = (struct token){.for_client = out->for_client};
	if ((!out->for_client && ask_key(a, out) != 0) || add_share_keys(a, out) != 0)
		return f->status;
	json_t *status = admin_ask(a, CONTROL "GetStatus", NULL);
	json_t *config = status ? admin_ask(a, CONTROL "GetConfig", NULL) : NULL;
	(void)ip_parse(reply_text(status, "address"), &out->servers[0].peer.ip);
	take_settings(config, out);
	if (ip_is_dummy(&out->servers[0].peer.ip))
		fault_set(f, EXIT_FAILED, "noAddress", FAULT_NO_ADDRESS_HINT, FAULT_NO_ADDRESS);
	if (network)
		out->network = *network;
	else if (config)
		find_network(config, out, f);
	if (ip_is_loopback(&out->servers[0].peer.ip))
		fault_set(f, EXIT_FAILED, "noCluster", "dhtctl init NETWORK changes that",
			"this server listens on loopback, where no other machine can join it");
	if (ip_is_v4(&out->servers[0].peer.ip) != ip_is_v4(&out->network.ip))
		fault_set(f, EXIT_USAGE, "usage", NULL, "this server needs an IPv%d network",
			ip_is_v4(&out->servers[0].peer.ip) ? 4 : 6);
	if (f->status == 0)
		add_members(a, reply_flag(status, "leaving"), out);
	json_decref(status);
	json_decref(config);
	return f->status;
}
