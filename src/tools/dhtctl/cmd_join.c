/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl join: makes this machine a server of the cluster that a token names. */
#include "base/exitcode.h"
#include "tools/dhtctl/commands.h"
#include "tools/dhtctl/setup/server_setup.h"

static int join_run(const struct invocation *v)
{
	struct admin *a = v->context;
	struct fault *f = &a->console.fault;
	struct token token;
	int status = setup_read_token(v->argc, v->argv, "dhtctl token", &token, f);

	if (status == 0 && token.for_client)
		status = fault_set(f, EXIT_USAGE, "badToken",
			"pass it to 'dht join', or get a server's token with 'dhtctl token'",
			"this token is for machines that are no servers");
	if (status == 0)
		status = server_setup_run(
			a, &(struct setup){.args = v->args, .token = token, .joins = true});
	explicit_bzero(&token, sizeof(token));
	return status;
}

const struct subcommand cmd_join = {
	.name = "join",
	.operands = "[TOKEN]",
	.operands_max = 1,
	.summary = "make this machine a server of a cluster",
	.brief = "join a cluster",
	.notes = "TOKEN is from 'dhtctl init' or 'dhtctl token', and holds the cluster's key.\n"
		 "Without it, or with -, it is read from standard input, where neither ps nor the\n"
		 "shell's history sees it. A second run changes nothing, and a failure leaves the\n"
		 "machine as it was. Machines that come and go should use 'dht join' instead.",
	.example = "ssh root@192.0.2.11 dhtctl token | dhtctl join --share /srv/models",
	.options = {setup_options, server_setup_options},
	.args_size = sizeof(struct setup_args),
	.defaults = &setup_defaults,
	.run = join_run,
};
