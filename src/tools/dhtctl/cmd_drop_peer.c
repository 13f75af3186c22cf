/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl drop-peer: forgets a server that is dead. */
#include "base/exitcode.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

static int show_dropped_peer(const struct invocation *v, json_t *reply)
{
	struct admin *a = v->context;

	console_note(&a->console, "%s",
		json_is_true(json_object_get(reply, "forgotten"))
			? "the dead server is removed, and the other members are told"
			: "that server is not dead yet: it is removed in a few seconds, unless it "
			  "answers");
	return render_document(&a->console, json_incref(reply), EXIT_DONE);
}

static int drop_peer_run(const struct invocation *v)
{
	return admin_ask_about_peer(v, CONTROL "DropPeer", show_dropped_peer);
}

const struct subcommand cmd_drop_peer = {
	.name = "drop-peer",
	.operands = "ADDRESS",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "remove a dead server from the cluster",
	.brief = "remove a dead server",
	.notes = "ADDRESS is as dhtctl peers shows it. A server that still answers stays a\n"
		 "member: stop it first.\n"
		 "Exit status: 0 done, 5 ADDRESS is not a member.",
	.example = "dhtctl drop-peer 192.0.2.13",
	.run = drop_peer_run,
};
