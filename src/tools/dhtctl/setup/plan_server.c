/* SPDX-License-Identifier: BSD-2-Clause */
/* Plans the key, the server's settings, and client.ini. */
#include "tools/dhtctl/setup/setup_impl.h"

#include <grp.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/exitcode.h"
#include "base/secretfile.h"
#include "tools/dhtctl/keytext.h"
#include "tools/dhtctl/setup/client_ini.h"
#include "tools/dhtctl/setup/machine.h"
#include "tools/dhtctl/setup/printed.h"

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
	if (text)
		explicit_bzero(text, strlen(text));
	free(text);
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

/* Uses the existing key file. It is rewritten if the server cannot read it, or other users can. */
static int adopt_key(struct setup *s)
{
	const struct group *group = getgrnam(SECRETFILE_SERVICE);
	struct stat st;

	if (!s->joins)
		console_note(&s->admin->console, "using the key in " SETUP_KEY_FILE);
	if (!group || stat(SETUP_KEY_FILE, &st) != 0 || st.st_gid != group->gr_gid ||
		!(st.st_mode & S_IRGRP) || !secretfile_mode_ok(st.st_mode))
		s->files[SETUP_KEY].text = machine_read(SETUP_KEY_FILE, s->fault);
	return s->fault->status;
}

/* Plans the key file. Sets *in_use if cluster.key_file has the cluster's key already. */
static int plan_key(struct setup *s, bool *in_use)
{
	char named[PATH_MAX], text[KEYTEXT_MAX];

	printed_unquote(printed_value(s->server, "cluster.key_file"), named, sizeof(named));
	*in_use = *named && look_at_keys(s, named) == KEYS_OURS;
	s->leaves = *named && !*in_use;
	if (*in_use || (s->leaves && other_key(s, named) != 0))
		return s->fault->status;
	enum keys keys = look_at_keys(s, SETUP_KEY_FILE);
	if (keys == KEYS_OURS)
		return adopt_key(s);
	if (keys == KEYS_OTHER && other_key(s, SETUP_KEY_FILE) != 0)
		return s->fault->status;
	/* Assume that the stored records belong to that other key's cluster. The server may have
	 * used the key as a systemd credential, or through settings since removed. */
	s->leaves |= keys == KEYS_OTHER && s->joins;
	if (!s->joins)
		randombytes_buf(s->token.key, sizeof(s->token.key));
	keytext_format(s->token.key, text);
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

	printed_unquote(printed_value(s->server, "listen.address"), text, sizeof(text));
	if (prefix_parse(text, &named) != 0 || !machine_address(&named, &own, &subnet) ||
		!prefix_contains(&s->token.network, &own))
		return false;
	s->own = own;
	return true;
}

/* An address as people write it: with its port only if that is not the usual one. */
static void format_short(const struct addr *a, unsigned usual_port, char out[static ADDR_TEXT_MAX])
{
	if (a->port == usual_port)
		ip_format(&a->ip, out);
	else
		addr_format(a, out);
}

static json_t *list_of(const char *text)
{
	return json_sprintf("( \"%s\" )", text);
}

static void plan_listen(struct setup *s, bool listens)
{
	const char *more = "listen.client_addresses";
	char network[PREFIX_TEXT_MAX];

	prefix_format(&s->token.network, network);
	plan_setting(s, SETUP_SERVER, "listen.address", printed_quote(network), listens);
	plan_setting(s, SETUP_SERVER, more, list_of(LOOPBACK), *printed_place(s->server, more));
}

static void plan_cluster(struct setup *s, bool key_in_use)
{
	const struct token *t = &s->token;
	char seed[ADDR_TEXT_MAX];

	format_short(&t->server, printed_number(s->server, "listen.ports.peer", 0), seed);
	if (s->joins)
		plan_setting(s, SETUP_SERVER, "cluster.seeds", list_of(seed),
			printed_has(s->server, "cluster.seeds", seed));
	else
		plan_setting(s, SETUP_SERVER, "cluster.seeds", json_string("()"), key_in_use);
	plan_setting(s, SETUP_SERVER, "cluster.key_file",
		key_in_use ? json_string(printed_value(s->server, "cluster.key_file"))
			   : printed_quote(SETUP_KEY_FILE),
		false);
	if (!s->joins)
		return;
	s->leaves |= !printed_has(s->server, "cluster.name", t->name);
	plan_setting(s, SETUP_SERVER, "cluster.name", printed_quote(t->name), false);
	plan_setting(s, SETUP_SERVER, "cluster.replicas", json_sprintf("%u", t->replicas), false);
	plan_setting(s, SETUP_SERVER, "cluster.write_quorum", json_sprintf("%u", t->write_quorum),
		false);
}

/* Formats the server list for client.ini: the local server, then the token's server as a
 * fallback. */
static void name_servers(const struct setup *s, char *out, size_t size)
{
	const char *more = "listen.client_addresses";
	struct addr here = {s->own, (uint16_t)printed_number(s->server, "listen.ports.client", 0)};
	char first[ADDR_TEXT_MAX], second[ADDR_TEXT_MAX] = "";

	if (json_object_get(s->files[SETUP_SERVER].settings, more) ||
		printed_has(s->server, more, LOOPBACK))
		ip_parse(LOOPBACK, &here.ip);
	format_short(&here, DHT_PORT, first);
	if (s->has_seed)
		format_short(
			&(struct addr){s->token.server.ip, s->token.client_port}, DHT_PORT, second);
	snprintf(out, size, "%s%s%s", first, *second ? ", " : "", second);
}

static int plan_client(struct setup *s)
{
	char servers[2 * ADDR_TEXT_MAX + 2], place[sizeof(SETUP_CLIENT_FILE) + 16];
	char *old = machine_read(SETUP_CLIENT_FILE, s->fault);
	unsigned line;

	if (!old)
		return s->fault->status;
	name_servers(s, servers, sizeof(servers));
	char *text = client_ini_with(old, servers, &line);
	free(old);
	if (line && s->is_member) {
		free(text);
		return 0;
	}
	if (plan_file(s, SETUP_CLIENT, text, true) != 0 || !line || !s->files[SETUP_CLIENT].text)
		return s->fault->status;
	s->files[SETUP_CLIENT].replaces = true;
	snprintf(place, sizeof(place), SETUP_CLIENT_FILE ":%u", line);
	return plan_conflict(s, place, "another 'server ='");
}

int plan_server(struct setup *s)
{
	bool key_in_use, listens = listens_in_network(s);

	if (plan_key(s, &key_in_use) != 0)
		return s->fault->status;
	/* Leave a member's settings alone, as the administrator may have edited them. */
	s->is_member = key_in_use && listens;
	if (!s->is_member) {
		plan_listen(s, listens);
		plan_cluster(s, key_in_use);
		plan_file(s, SETUP_SERVER, plan_text(SETUP_SERVER, s->files[SETUP_SERVER].settings),
			false);
	}
	return s->fault->status ? s->fault->status : plan_client(s);
}
