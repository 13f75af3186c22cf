/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl init: makes this machine the first server of a cluster. */
#include "tools/dhtctl/commands.h"
#include "tools/dhtctl/setup/server_setup.h"

static const struct opt options[] = {
	{"encrypt", 0, OPT_FLAG, NULL, "make a share key: only its holders get files",
		offsetof(struct setup_args, encrypt), 0, 0, NULL},
	{0},
};

static int init_run(const struct invocation *v)
{
	struct admin *a = v->context;
	struct prefix network;

	if (setup_read_network(v->argc ? v->argv[0] : NULL, &network, &a->console.fault) != 0)
		return a->console.fault.status;
	return server_setup_run(a, &(struct setup){.args = v->args, .token.network = network});
}

const struct subcommand cmd_init = {
	.name = "init",
	.operands = "NETWORK",
	.operands_max = 1,
	.summary = "make this machine the first server of a cluster",
	.brief = "create a cluster",
	.notes = "NETWORK is the subnet of the cluster's machines. Writes a key and the\n"
		 "settings, restarts the services, and prints the command for the other machines.\n"
		 "A second run changes nothing, and a failure leaves the machine as it was.",
	.example = "dhtctl init 192.0.2.0/24 --encrypt --share /srv/models",
	.options = {options, setup_options, server_setup_options},
	.args_size = sizeof(struct setup_args),
	.defaults = &setup_defaults,
	.run = init_run,
};
