/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl init: makes this machine the first server of a cluster. */
#include "base/exitcode.h"
#include "tools/dhtctl/commands.h"
#include "tools/dhtctl/setup/server_setup.h"

static const struct opt options[] = {
	{"encrypt", 0, OPT_FLAG, NULL, "add a share key to a cluster that has none",
		offsetof(struct setup_args, encrypt), 0, 0, NULL},
	{"no-encrypt", 0, OPT_FLAG, NULL, "no share key: all of NETWORK can read files",
		offsetof(struct setup_args, no_encrypt), 0, 0, NULL},
	{},
};

static int init_run(const struct invocation *v)
{
	struct admin *a = v->context;
	const struct setup_args *given = v->args;
	struct prefix network;

	if (given->encrypt && given->no_encrypt)
		return fault_set(&a->console.fault, EXIT_USAGE, "usage", NULL,
			"--encrypt cannot be combined with --no-encrypt");
	if (setup_read_network(v->argc ? v->argv[0] : NULL, &network, &a->console.fault) != 0)
		return a->console.fault.status;
	return server_setup_run(a, &(struct setup){.args = given, .token.network = network});
}

const struct subcommand cmd_init = {
	.name = "init",
	.operands = "NETWORK",
	.operands_max = 1,
	.summary = "make this machine the first server of a cluster",
	.brief = "create a cluster",
	.notes = "NETWORK is the subnet of the cluster's machines. Writes the keys and the\n"
		 "settings, restarts the services, and prints the command for the other machines.\n"
		 "A second run changes nothing, and a failure leaves the machine as it was.",
	.example = "dhtctl init 192.0.2.0/24 --share /srv/models",
	.options = {options, setup_options, server_setup_options},
	.args_size = sizeof(struct setup_args),
	.defaults = &setup_defaults,
	.run = init_run,
};
