/* SPDX-License-Identifier: BSD-2-Clause */
/* dht index: writes a checksum list of a folder, and prints its hash. */
#include "base/exitcode.h"
#include "tools/dht/commands.h"
#include "session/index.h"
#include "session/session.h"

static int index_run(const struct invocation *v)
{
	struct console *c = &((struct session *)v->context)->console;
	char text[HASH_TEXT_MAX];
	struct index_result r;

	if (v->argc == 0)
		return fault_set(&c->fault, EXIT_USAGE, "usage", NULL, "no folder is given");
	int status = index_write(c, v->args, v->argv[0], &r);
	sums_free(&r.sums);
	if (status != 0)
		return status;
	dht_hash_format(&r.hash, text);
	if (!console_json(c))
		console_line(c, "%s", text);
	return render_document(c,
		json_pack("{s:s, s:I, s:I, s:I}", "hash", text, "files", (json_int_t)r.files,
			"bytes", (json_int_t)r.bytes, "leftOut", (json_int_t)r.left_out),
		r.left_out > 0 ? EXIT_PARTIAL : EXIT_DONE);
}

const struct subcommand cmd_index = {
	.name = "index",
	.operands = "FOLDER",
	.operands_max = 1,
	.summary = "write a folder's checksum list, print its hash",
	.brief = "write a folder's list",
	.notes = "Writes FOLDER/" SUMS_NAME ", and prints its hash for dht fetch --list.\n"
		 "Exit status: 7 if a special file or a link out of the folder was skipped.",
	.options = {index_options},
	.args_size = sizeof(struct index_args),
	.example = "dht index /srv/models/llama",
	.run = index_run,
};
