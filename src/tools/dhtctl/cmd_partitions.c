/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl partitions: shows which server owns which partitions, and which of them this server
 * has. */
#include <inttypes.h>
#include <string.h>

#include "base/addr.h"
#include "base/exitcode.h"
#include "cli/text.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

#define OWNERS_MAX 1024 /* buffer size for the owners of one partition */

struct partitions_args {
	bool list;
};

static const struct opt options[] = {
	{"list", 'l', OPT_FLAG, NULL, "list every partition, one per line",
		offsetof(struct partitions_args, list), 0, 0, NULL},
	{},
};

static json_t *share_of(const json_t *server, const char *key)
{
	uint64_t total = reply_number(server, key), owned = reply_number(server, "partitions");
	uint64_t permille = total ? owned * 1000 / total : 0;

	return json_sprintf("%" PRIu64 ".%" PRIu64 " %%", permille / 10, permille % 10);
}

static json_t *own_of(const json_t *server, const char *key)
{
	const json_t *own = json_object_get(server, key);

	return json_sprintf("%" PRIu64 " complete, %" PRIu64 " partial, %" PRIu64
			    " kept for others",
		reply_number(own, "complete"), reply_number(own, "partial"),
		reply_number(own, "kept"));
}

static const struct column share_columns[] = {
	{.key = "address", .title = "SERVER", .value = cell_place},
	{.key = "partitions", .title = "OWNS", .right = true},
	{.key = "total", .title = "SHARE", .right = true, .value = share_of},
	{.key = "own", .title = "HAS", .value = own_of},
	{},
};

static enum tone state_tone(const char *text)
{
	return strcmp(text, "partial") == 0 ? TONE_WARN : TONE_NONE;
}

static json_t *owners_of(const json_t *row, const char *key)
{
	const json_t *owners = json_object_get(row, key);
	char text[OWNERS_MAX] = "";

	for (size_t i = 0; i < json_array_size(owners); i++) {
		const char *at = json_string_value(json_array_get(owners, i));
		struct addr owner;
		if (at && addr_parse(at, 0, &owner) == 0 && ip_is_dummy(&owner.ip))
			at = IP_DUMMY_TEXT;
		text_append(text, sizeof(text), " ", at ? at : "");
	}
	return *text ? json_string(text) : NULL;
}

static const struct column row_columns[] = {
	{.key = "partition", .title = "PARTITION", .right = true},
	{.key = "state", .title = "HERE", .tone = state_tone},
	{.key = "owners", .title = "OWNERS", .value = owners_of},
	{},
};

/* Copies the reply's totals into each server's object, where the table's columns read them. */
static void complete_servers(json_t *reply)
{
	json_t *server;
	size_t i;

	json_array_foreach(json_object_get(reply, "servers"), i, server)
	{
		if (reply_number(reply, "total") > 0)
			json_object_set(server, "total", json_object_get(reply, "total"));
		if (reply_flag(server, "self"))
			json_object_set(server, "own", json_object_get(reply, "own"));
	}
}

static int partitions_run(const struct invocation *v)
{
	const struct partitions_args *given = v->args;
	struct admin *a = v->context;
	json_t *parameters = given->list ? json_object() : json_pack("{s:i}", "count", 0);
	json_t *reply = admin_ask_all(
		a, CONTROL "ListPartitions", parameters, "first", "partitions");

	if (!reply)
		return a->console.fault.status;
	if (given->list)
		return render_rows(&a->console, row_columns, "partitions", reply, EXIT_DONE);
	if (!console_json(&a->console))
		complete_servers(reply);
	return render_rows(&a->console, share_columns, "servers", reply, EXIT_DONE);
}

const struct subcommand cmd_partitions = {
	.name = "partitions",
	.summary = "show how many of the cluster's partitions each server owns",
	.brief = "which server owns what",
	.notes = "HAS counts this server's partitions by state: complete, partial (still being\n"
		 "copied from other servers), or kept (held only until their owners have them).",
	.options = {options},
	.args_size = sizeof(struct partitions_args),
	.example = "dhtctl partitions --list | less",
	.run = partitions_run,
};
