/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl add-peer: makes this server contact another one, so that they form one cluster. */
#include <string.h>

#include "base/exitcode.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

static int add_peer_run(const struct invocation *v)
{
	json_t *reply = admin_ask_about_peer(v, CONTROL "AddPeer");
	const char *member = reply_text(reply, "member");
	struct admin *a = v->context;

	if (!reply)
		return a->console.fault.status;
	if (strcmp(member, "dead") == 0)
		console_note(&a->console,
			"that server is a member already, but dead: dhtd tries again to reach it");
	else if (*member)
		console_note(&a->console, "that server is a member already (%s)", member);
	else
		console_note(&a->console,
			"dhtd asks that server to join: dhtctl peers lists it once it has joined");
	return render_document(&a->console, reply, EXIT_DONE);
}

const struct subcommand cmd_add_peer = {
	.name = "add-peer",
	.operands = "ADDRESS",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "ask another server to join this cluster",
	.brief = "ask a server to join",
	.notes = "ADDRESS is the other server's IP address. Add a port if its listen.ports.peer\n"
		 "differs from this server's. dhtd retries for a while; dhtctl peers lists the\n"
		 "other server once it has joined. To make that permanent, use cluster.seeds.",
	.example = "dhtctl add-peer 192.0.2.12",
	.run = add_peer_run,
};
