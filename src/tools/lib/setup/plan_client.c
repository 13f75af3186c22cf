/* SPDX-License-Identifier: BSD-2-Clause */
/* Plans the drop-in of client.ini that names the cluster's servers. */
#include "setup/setup.h"

#include <stdlib.h>

#include "base/exitcode.h"
#include "setup/machine.h"

#define SERVERS_TEXT_MAX 180 /* inih reads lines of up to 200 bytes */
#define BEFORE_SERVERS   "[default]\nserver = "
#define AFTER_SERVERS    "\ndiscover = yes\n"

/* debian/dht.postrm knows a server's file by the word dhtctl. */
#define HEAD                                                                                       \
	"# The servers of this machine's cluster. %s wrote this file, and you may edit it: "       \
	"see\n# dht-client.ini(5).\n"

int plan_read_client(struct setup *s, struct profile *p)
{
	static const char *const paths[] = {PROFILE_SYSTEM_FILE};
	struct profile_error e = {};

	if (profile_load(p, paths, 1, NULL, &e) == 0)
		return 0;
	return fault_set(s->fault, EXIT_BAD_CONFIG, "config", e.hint, "%s", e.message);
}

void plan_known_servers(const struct setup *s, struct server_names *out)
{
	const struct settings *now = &s->client.defaults;

	*out = (struct server_names){};
	if (now->server && now->discover == DISCOVER_YES)
		server_names_discovered(
			out, now->server, SERVER_NAMES_DHTD_FILE, SERVER_NAMES_SHARE_FILE);
	else
		server_names_add(out, now->server);
}

bool plan_client_is_ours(const struct setup *s)
{
	static const char ours[] = SETUP_CLIENT_FILE ":";

	return s->client.server_place && strncmp(s->client.server_place, ours, strlen(ours)) == 0;
}

/* Whether the drop-in has nothing but what a setup writes, whichever servers it names. */
static bool has_only_servers(struct setup *s)
{
	char *text = machine_read(SETUP_CLIENT_FILE, s->fault);
	const char *body = text ? machine_skip_comments(text) : "";
	bool only = strncmp(body, BEFORE_SERVERS, strlen(BEFORE_SERVERS)) == 0;

	if (only) {
		body += strlen(BEFORE_SERVERS);
		only = strcmp(body + strcspn(body, "\n"), AFTER_SERVERS) == 0;
	}
	free(text);
	return only;
}

/* Warns of the servers that are set now, and that the plan leaves out. */
static bool drops_servers(struct setup *s, const struct server_names *servers)
{
	struct server_names old = {};
	bool drops = false;

	server_names_add(&old, s->client.defaults.server);
	for (size_t i = 0; i < old.count; i++)
		drops |= !server_names_has(servers, old.names[i]);
	if (drops && plan_client_is_ours(s))
		setup_warn(s, "%s had 'server = %s' before", s->client.server_place,
			s->client.defaults.server);
	return drops;
}

int plan_client(struct setup *s, const struct server_names *servers, bool may_replace)
{
	char list[SERVERS_TEXT_MAX], *text;

	if (drops_servers(s, servers) && !may_replace &&
		plan_conflict(s, s->client.server_place, "another 'server ='") != 0)
		return s->fault->status;
	server_names_format(servers, list, sizeof(list));
	if (asprintf(&text, HEAD BEFORE_SERVERS "%s" AFTER_SERVERS, s->dhtd ? "dhtctl" : "dht join",
		    list) < 0)
		text = NULL;
	return plan_file(s, SETUP_CLIENT, text, has_only_servers(s));
}
