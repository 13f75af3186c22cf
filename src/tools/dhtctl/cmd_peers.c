/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl peers: shows the other servers of the cluster, servers with a wrong key, and silent
 * seeds. */
#include <inttypes.h>
#include <string.h>

#include "base/exitcode.h"
#include "cli/text.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

static enum tone state_tone(const char *text)
{
	if (strcmp(text, "alive") == 0)
		return TONE_GOOD;
	return strcmp(text, "dead") == 0 ? TONE_BAD : TONE_WARN; /* suspect, leaving or stopped */
}

static enum tone link_tone(const char *text)
{
	return strcmp(text, "good") == 0 ? TONE_NONE : TONE_WARN;
}

/* Formats a duration as "31 ms" or "1.2 s", and from one minute on with text_duration(). */
static void format_ms(uint64_t ms, char out[static TEXT_DURATION_MAX])
{
	if (ms < 1000)
		snprintf(out, TEXT_DURATION_MAX, "%" PRIu64 " ms", ms);
	else if (ms < 60000)
		snprintf(out, TEXT_DURATION_MAX, "%" PRIu64 ".%" PRIu64 " s", ms / 1000,
			ms % 1000 / 100);
	else
		text_duration(ms / 1000, out);
}

static json_t *state_of(const json_t *peer, const char *key)
{
	return reply_flag(peer, "stopped") ? json_string("stopped") : cell_text(peer, key);
}

/* The LINK cell. A link with one of its two ports blocked passes keep-alives, but is not "good". */
static json_t *link_of(const json_t *peer, const char *key)
{
	bool half = reply_is(peer, key, "good") && *reply_text(peer, "linkFault");

	return half ? json_string("portClosed") : cell_text(peer, key);
}

static json_t *round_trip_of(const json_t *peer, const char *key)
{
	return reply_number(peer, key) > 0 ? cell_micros(peer, key) : NULL;
}

static json_t *loss_of(const json_t *peer, const char *key)
{
	uint64_t permille = reply_number(peer, key);

	return json_sprintf("%" PRIu64 ".%" PRIu64 " %%", permille / 10, permille % 10);
}

static json_t *heard_of(const json_t *peer, const char *key)
{
	char text[TEXT_DURATION_MAX];

	format_ms(reply_number(peer, key), text);
	return json_string(text);
}

/* The CLOCK cell: "+1.2 s" means that the peer's clock is ahead. */
static json_t *clock_of(const json_t *peer, const char *key)
{
	json_int_t ms = json_integer_value(json_object_get(peer, key));
	char text[TEXT_DURATION_MAX];

	format_ms(ms < 0 ? 0 - (uint64_t)ms : (uint64_t)ms, text);
	return json_sprintf("%c%s", ms < 0 ? '-' : '+', text);
}

static const struct column columns[] = {
	{.key = "address", .title = "ADDRESS", .value = cell_place},
	{.key = "state", .title = "STATE", .value = state_of, .tone = state_tone},
	{.key = "link", .title = "LINK", .value = link_of, .tone = link_tone},
	{.key = "roundTripMicroseconds",
		.title = "ROUND TRIP",
		.right = true,
		.value = round_trip_of},
	{.key = "lossPermille", .title = "LOSS", .right = true, .value = loss_of},
	{.key = "lastHeardMilliseconds", .title = "LAST HEARD", .right = true, .value = heard_of},
	{.key = "clockOffsetMilliseconds", .title = "CLOCK", .right = true, .value = clock_of},
	{.key = "zone", .title = "ZONE", .value = cell_text},
	{.key = "version", .title = "VERSION", .value = cell_text},
	{},
};

static void note_wrong_key(const struct console *c, const json_t *wrong)
{
	const char *fault = reply_text(wrong, "fault"), *id = reply_text(wrong, "keyId");
	uint64_t count = reply_number(wrong, "count");
	char what[128], ago[TEXT_DURATION_MAX];

	if (strcmp(fault, "inClear") == 0)
		snprintf(what, sizeof(what), "sends unencrypted, but this server has a key");
	else if (strcmp(fault, "sealed") == 0)
		snprintf(
			what, sizeof(what), "encrypts with key %.8s, but this server has none", id);
	else if (strcmp(fault, "otherKey") == 0)
		snprintf(what, sizeof(what),
			"encrypts with a different key than this server's %.8s", id);
	else
		snprintf(what, sizeof(what),
			"encrypts with key %.8s, which this server does not have", id);
	format_ms(reply_number(wrong, "lastMilliseconds"), ago);
	console_note(c, "wrong key: %s %s (%" PRIu64 " datagram%s, the last %s ago)",
		reply_text(wrong, "address"), what, count, count == 1 ? "" : "s", ago);
}

/* Warns of a seed that does not answer. That would otherwise go unnoticed until the other seeds
 * fail. */
static void note_silent_seed(const struct console *c, const json_t *seed)
{
	json_t *at = cell_place(seed, "address");
	char span[TEXT_DURATION_MAX];

	text_duration(reply_number(seed, "silentSeconds"), span);
	console_note(c,
		"seed %s has not answered for %s (is it up, with that peer port and our key?)",
		json_string_value(at), span);
	json_decref(at);
}

static int peers_run(const struct invocation *v)
{
	json_t *reply = admin_ask(v->context, CONTROL "ListPeers", NULL);
	const json_t *peers = json_object_get(reply, "peers");
	const json_t *wrong = json_object_get(reply, "wrongKeys");
	const json_t *silent = json_object_get(reply, "silentSeeds");
	struct console *c = &((struct admin *)v->context)->console;

	if (!reply)
		return c->fault.status;
	int status = render_rows(c, columns, "peers", json_incref(reply), EXIT_DONE);
	if (json_array_size(peers) == 0)
		console_note(c, "no other servers");
	for (size_t i = 0; i < json_array_size(peers); i++)
		if (*reply_text(json_array_get(peers, i), "linkFault"))
			console_note(c, "%s", reply_text(json_array_get(peers, i), "linkFault"));
	for (size_t i = 0; i < json_array_size(wrong); i++)
		note_wrong_key(c, json_array_get(wrong, i));
	for (size_t i = 0; i < json_array_size(silent); i++)
		note_silent_seed(c, json_array_get(silent, i));
	if (*reply_text(reply, "seedFault"))
		console_note(c, "%s", reply_text(reply, "seedFault"));
	json_decref(reply);
	return status;
}

const struct subcommand cmd_peers = {
	.name = "peers",
	.summary = "list the other servers of the cluster",
	.brief = "the other servers",
	.notes = "The list omits the server that you ask. CLOCK shows how far a peer's clock is\n"
		 "ahead (+) or behind (-). Notes below the list report links on which a firewall\n"
		 "seems to block a port, servers with another key, and seeds that have not\n"
		 "answered for five minutes.",
	.example = "dhtctl peers -o json",
	.run = peers_run,
};
