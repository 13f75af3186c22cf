/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl drop-peer: forgets a server that is dead, or all of them. */

#include "base/exitcode.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

struct drop_args {
	bool dead;
};

static const struct opt options[] = {
	{"dead", 0, OPT_FLAG, NULL, "remove all servers that are dead or stopped",
		offsetof(struct drop_args, dead), 0, 0, NULL},
	{},
};

static const struct column columns[] = {
	{.key = "address", .title = "REMOVED"},
	{},
};

static int drop_one(const struct invocation *v)
{
	json_t *reply = admin_ask_about_peer(v, CONTROL "DropPeer");
	struct admin *a = v->context;

	if (!reply)
		return a->console.fault.status;
	console_note(&a->console, "%s",
		reply_flag(reply, "forgotten")
			? "the dead server is removed, and the other members are told"
			: "that server is not dead yet: it is removed in a few seconds, unless it "
			  "answers");
	return render_document(&a->console, reply, EXIT_DONE);
}

/* Drops one member of the list from ListPeers, and appends the reply to `dropped`. Returns 0 or an
 * exit status. */
static int drop_listed(struct admin *a, const json_t *peer, json_t *dropped)
{
	json_t *reply = admin_ask(
		a, CONTROL "DropPeer", json_pack("{s:o}", "address", cell_place(peer, "address")));

	if (reply)
		json_array_append_new(dropped, reply);
	else if (a->console.fault.status == EXIT_NOT_FOUND) /* it was forgotten meanwhile */
		a->console.fault = (struct fault){};
	return a->console.fault.status;
}

static int drop_dead(struct admin *a)
{
	json_t *reply = admin_ask(a, CONTROL "ListPeers", NULL), *dropped = json_array();
	const json_t *peers = json_object_get(reply, "peers");
	int status = a->console.fault.status;

	for (size_t i = 0; i < json_array_size(peers) && status == 0; i++) {
		const json_t *peer = json_array_get(peers, i);
		if (reply_is(peer, "state", "dead"))
			status = drop_listed(a, peer, dropped);
	}
	json_decref(reply);
	if (status != 0) {
		json_decref(dropped);
		return status;
	}
	size_t count = json_array_size(dropped);
	reply = json_pack("{s:o}", "dropped", dropped);
	if (count > 0)
		return render_rows(&a->console, columns, "dropped", reply, EXIT_DONE);
	console_note(&a->console, "no member is dead or stopped: nothing has changed");
	return render_document(&a->console, reply, EXIT_DONE);
}

static int drop_peer_run(const struct invocation *v)
{
	const struct drop_args *given = v->args;
	struct admin *a = v->context;

	if (!given->dead)
		return drop_one(v);
	if (v->argc > 0)
		return fault_set(&a->console.fault, EXIT_USAGE, "usage", "leave out one of the two",
			"drop-peer takes an address or --dead, not both");
	return drop_dead(a);
}

const struct subcommand cmd_drop_peer = {
	.name = "drop-peer",
	.operands = "ADDRESS",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "remove a dead server from the cluster",
	.brief = "remove a dead server",
	.notes = "Pass an ADDRESS from dhtctl peers, or --dead. A server that still responds\n"
		 "stays a member, so stop it first. A removed server can rejoin with its\n"
		 "records at any time.\n"
		 "Exit status: 0 done, 5 ADDRESS is not a member.",
	.options = {options},
	.args_size = sizeof(struct drop_args),
	.example = "dhtctl drop-peer 192.0.2.13",
	.run = drop_peer_run,
};
