/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl lookup: shows who has a hash, as far as this server knows. */
#include "base/exitcode.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

static const struct column columns[] = {
	{.key = "ip", .title = "PROVIDER", .value = cell_place},
	{.key = "ttlSeconds", .title = "TIME LEFT", .right = true, .value = cell_duration},
	{.key = "version", .title = "VERSION"},
	{},
};

static int lookup_run(const struct invocation *v)
{
	char hash[ADMIN_HASH_MAX];
	struct admin *a = v->context;
	json_t *reply;

	if (admin_read_hash(v, hash) != 0)
		return a->console.fault.status;
	reply = admin_ask_all(
		a, CONTROL "Lookup", json_pack("{s:s}", "hash", hash), "cursor", "providers");
	if (!reply)
		return a->console.fault.status;
	if (json_array_size(json_object_get(reply, "providers")) > 0)
		return render_rows(&a->console, columns, "providers", reply, EXIT_DONE);
	if (!admin_note_block(a, reply))
		console_note(&a->console, "nobody has %s", hash);
	return render_document(&a->console, reply, EXIT_NOT_FOUND);
}

const struct subcommand cmd_lookup = {
	.name = "lookup",
	.operands = "HASH",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "show a hash's providers from this server's own records",
	.brief = "who has a hash",
	.notes = "HASH is hexadecimal, sha256:..., or a magnet link.\n"
		 "Exit status: 0 found, 5 no provider.",
	.example = "dhtctl lookup da39a3ee5e6b4b0d3255bfef95601890afd80709",
	.run = lookup_run,
};
