/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl explain: shows where a hash is stored, by asking all servers that may have it. */
#include <string.h>

#include "base/exitcode.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

static enum tone has_tone(const char *text)
{
	return strcmp(text, "no answer") == 0 ? TONE_BAD : TONE_NONE;
}

static json_t *role_of(const json_t *replica, const char *key)
{
	if (reply_flag(replica, key))
		return json_string("owner");
	return json_string(reply_flag(replica, "self") ? "this server" : "next");
}

static json_t *has_of(const json_t *replica, const char *key)
{
	if (!reply_flag(replica, key))
		return json_string("no answer");
	if (reply_flag(replica, "complete"))
		return json_string("all");
	if (reply_flag(replica, "owner"))
		return json_string("not all yet");
	return json_string(reply_number(replica, "providers") > 0 ? "a copy" : "nothing");
}

static json_t *providers_of(const json_t *replica, const char *key)
{
	return reply_flag(replica, "answered") ? json_incref(json_object_get(replica, key)) : NULL;
}

static const struct column columns[] = {
	{.key = "address", .title = "SERVER", .value = cell_place},
	{.key = "owner", .title = "ROLE", .value = role_of},
	{.key = "state", .title = "STATE"},
	{.key = "answered", .title = "HAS", .value = has_of, .tone = has_tone},
	{.key = "providers", .title = "PROVIDERS", .right = true, .value = providers_of},
	{.key = "version", .title = "VERSION"},
	{.key = "ttlSeconds", .title = "TIME LEFT", .right = true, .value = cell_time_left},
	{},
};

/* The exit status: EXIT_PARTIAL if a server did not answer, else EXIT_NOT_FOUND if no server has a
 * provider. */
static int outcome(const json_t *replicas)
{
	bool found = false, whole = true;

	for (size_t i = 0; i < json_array_size(replicas); i++) {
		const json_t *one = json_array_get(replicas, i);
		whole &= reply_flag(one, "answered");
		found |= reply_number(one, "providers") > 0;
	}
	if (!whole)
		return EXIT_PARTIAL;
	return found ? EXIT_DONE : EXIT_NOT_FOUND;
}

static int explain_run(const struct invocation *v)
{
	struct admin *a = v->context;
	char hash[ADMIN_HASH_MAX];
	json_t *reply;

	if (admin_read_hash(v, hash) != 0)
		return a->console.fault.status;
	reply = admin_ask(a, CONTROL "Explain", json_pack("{s:s}", "hash", hash));
	if (!reply)
		return a->console.fault.status;
	console_note(&a->console, "%s is in partition %lu", hash,
		(unsigned long)reply_number(reply, "partition"));
	(void)admin_note_block(a, reply);
	return render_rows(&a->console, columns, "replicas", reply,
		outcome(json_object_get(reply, "replicas")));
}

const struct subcommand cmd_explain = {
	.name = "explain",
	.operands = "HASH",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "show which servers own a hash, and what each has stored for it",
	.brief = "where a hash is stored",
	.notes = "HASH is hexadecimal, sha256:..., or a magnet link. This server queries the\n"
		 "hash's owners, and the servers that would replace them. VERSION and TIME LEFT\n"
		 "are the highest among the providers.\n"
		 "Exit status: 0 found, 5 no provider, 7 some servers did not answer.",
	.example = "dhtctl explain da39a3ee5e6b4b0d3255bfef95601890afd80709",
	.run = explain_run,
};
