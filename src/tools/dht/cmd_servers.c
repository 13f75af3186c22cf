/* SPDX-License-Identifier: BSD-2-Clause */
/* dht servers: asks a server for the servers of its cluster. */
#include <stdlib.h>

#include "base/exitcode.h"
#include "cli/cells.h"
#include "cli/waiting.h"
#include "tools/dht/commands.h"
#include "session/connect.h"
#include "session/session.h"

static const struct column columns[] = {{.key = "ip", .title = "SERVER", .value = cell_place}, {}};

static int servers_run(const struct invocation *v)
{
	struct dht_provider *servers = NULL;
	struct session *s = v->context;
	struct renderer r;
	size_t count = 0;
	int status, err;

	s->only_looks_up = true;
	if (session_no_base(s, "dht servers") != 0 || connect_open(s) != 0)
		return s->console.fault.status;
	connect_waiting(s);
	err = dht_servers(s->dht, &servers, &count);
	waiting_end();
	if (err)
		return connect_fault(s, err);
	render_start(&r, &s->console, columns, "servers");
	for (size_t i = 0; i < count; i++) {
		json_t *server = provider_json(&servers[i]);

		json_object_del(server, "ttlSeconds");
		render_row(&r, server);
	}
	status = render_end(&r, EXIT_DONE);
	session_trip(s);
	free(servers);
	return status;
}

const struct subcommand cmd_servers = {
	.name = "servers",
	.summary = "list the servers of the cluster",
	.brief = "list the servers",
	.notes = "Prints the ADDRESS:PORT at which each server answers clients.",
	.example = "dht -S 192.0.2.11 servers",
	.run = servers_run,
};
