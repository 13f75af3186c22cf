/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl status: shows the server's health and main figures. */
#include <inttypes.h>
#include <string.h>

#include "base/exitcode.h"
#include "sys/clock.h"
#include "cli/text.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

#define START_MS 5000 /* the longest wait for a starting server to find its peers */
#define PAUSE_MS 50

#define SWARMS_SHOWN 3 /* torrents in the table; JSON output has more */

static enum tone health_tone(const char *text)
{
	return strcmp(text, "healthy") == 0 ? TONE_GOOD : TONE_WARN;
}

/* Formats the members, such as "3 of 4 alive, catching up". */
static json_t *members_of(const json_t *status, const char *key)
{
	bool catching_up = json_is_false(json_object_get(status, "settled"));
	uint64_t known = reply_number(status, "known");
	const char *end = "";
	char of[48] = "";

	if (reply_flag(status, "drained"))
		end = ", drained";
	else if (reply_flag(status, "leaving"))
		end = ", draining";
	if (known > 0)
		snprintf(of, sizeof(of), " of %" PRIu64 " alive", known);
	return json_sprintf("%" PRIu64 "%s%s%s", reply_number(status, key), of,
		catching_up ? ", catching up" : "", end);
}

/* Formats the partitions, such as "8123 owned, 12 to get, 40 kept for others". */
static json_t *partitions_of(const json_t *status, const char *key)
{
	const json_t *partitions = json_object_get(status, key);
	uint64_t partial = reply_number(partitions, "partial");
	uint64_t kept = reply_number(partitions, "kept");
	char more[2][40] = {"", ""};

	if (partial)
		snprintf(more[0], sizeof(more[0]), ", %" PRIu64 " to get", partial);
	/* After a drain the kept partitions are empty, so they are not shown. */
	if (kept && !reply_flag(status, "drained"))
		snprintf(more[1], sizeof(more[1]), ", %" PRIu64 " kept for others", kept);
	return json_sprintf(
		"%" PRIu64 " owned%s%s", reply_number(partitions, "owned"), more[0], more[1]);
}

static json_t *set_aside(const json_t *status, const char *key)
{
	return cell_text(json_object_get(status, key), "setAside");
}

/* Formats the storage line: "batch, /var/lib/dht, 12.3 MiB, 17 partitions to be written". Storage
 * errors appear in the "reason" lines. */
static json_t *storage_of(const json_t *status, const char *key)
{
	const json_t *storage = json_object_get(status, key);
	const char *mode = reply_text(storage, "mode"), *folder = reply_text(storage, "folder");
	char size[TEXT_DURATION_MAX], more[60] = "";
	uint64_t waits = reply_number(storage, "notWritten");

	if (!*folder)
		return json_string(mode);
	if (waits)
		snprintf(more, sizeof(more), ", %" PRIu64 " partitions to be written", waits);
	text_bytes(reply_number(storage, "fileBytes"), size);
	return json_sprintf("%s, %s, %s%s", mode, folder, size, more);
}

/* Formats a count of BitTorrent peers: "120 (100 IPv4, 20 IPv6)". */
static json_t *peers_of(const json_t *status, const char *key)
{
	const json_t *peers = json_object_get(status, key);
	uint64_t v4 = reply_number(peers, "ipv4"), v6 = reply_number(peers, "ipv6");

	return json_sprintf("%" PRIu64 " (%" PRIu64 " IPv4, %" PRIu64 " IPv6)", v4 + v6, v4, v6);
}

static json_t *rate_of(const json_t *status, const char *key)
{
	double rate = json_number_value(json_object_get(status, key));

	return json_sprintf("%.*f", rate > 0 && rate < 10, rate);
}

/* Formats a line for each of the first torrents: "HASH: 2 seeders, 5000 leechers". */
static json_t *swarms_of(const json_t *status, const char *key)
{
	const json_t *swarms = json_object_get(status, key);
	json_t *lines = json_array();

	for (size_t i = 0; i < json_array_size(swarms) && i < SWARMS_SHOWN; i++) {
		const json_t *one = json_array_get(swarms, i);
		uint64_t seeders = reply_number(one, "seeders"),
			 leechers = reply_number(one, "leechers");
		json_array_append_new(
			lines, json_sprintf("%s: %" PRIu64 " seeder%s, %" PRIu64 " leecher%s",
				       reply_text(one, "hash"), seeders, seeders == 1 ? "" : "s",
				       leechers, leechers == 1 ? "" : "s"));
	}
	return lines;
}

static const struct column columns[] = {
	{.key = "health", .title = "health", .tone = health_tone},
	{.key = "reasons", .title = "reason"},
	{.key = "notes", .title = "note"},
	{.key = "name", .title = "name"},
	{.key = "address", .title = "address", .value = cell_place},
	{.key = "tracker", .title = "tracker"},
	{.key = "page", .title = "page"},
	{.key = "members", .title = "members", .value = members_of},
	{.key = "partitions", .title = "partitions", .value = partitions_of},
	{.key = "records", .title = "records"},
	{.key = "hashes", .title = "hashes"},
	{.key = "memoryBytes", .title = "memory", .value = cell_bytes},
	{.key = "storage", .title = "set aside", .value = set_aside},
	{.key = "storage", .title = "storage", .value = storage_of},
	{.key = "requestsPerSecond", .title = "requests/s"},
	{.key = "torrents", .title = "torrents"},
	{.key = "seeders", .title = "seeders", .value = peers_of},
	{.key = "leechers", .title = "leechers", .value = peers_of},
	{.key = "announcesPerSecond", .title = "announces/s", .value = rate_of},
	{.key = "scrapesPerSecond", .title = "scrapes/s", .value = rate_of},
	{.key = "largestSwarms", .title = "largest swarm", .value = swarms_of},
	{.key = "uptimeSeconds", .title = "uptime", .value = cell_duration},
	{.key = "workers", .title = "workers"},
	{.key = "processId", .title = "process"},
	{.key = "version", .title = "version"},
	{.key = "logLevel", .title = "log level"},
	{.key = "configFile", .title = "configuration"},
	{.key = "restartNeeded", .title = "needs a restart"},
	{},
};

/* A server that has just started looks for the others, and compares its records with theirs. It is
 * degraded meanwhile, but mostly for less than a second. */
static bool has_just_started(const json_t *status)
{
	const json_t *uptime = json_object_get(status, "uptimeSeconds");

	return reply_flag(status, "starting") ||
	       (json_is_false(json_object_get(status, "settled")) &&
		       reply_number(status, "members") > 1 && uptime &&
		       json_integer_value(uptime) < START_MS / 1000);
}

static int status_run(const struct invocation *v)
{
	struct admin *a = v->context;
	uint64_t end_ms = clock_ms() + START_MS;
	json_t *reply = admin_ask(a, CONTROL "GetStatus", NULL);

	while (has_just_started(reply) && clock_ms() < end_ms &&
		!admin_pause(a, clock_ms() + PAUSE_MS)) {
		json_decref(reply);
		reply = admin_ask(a, CONTROL "GetStatus", NULL);
	}
	if (!reply)
		return a->console.fault.status;
	bool healthy = reply_is(reply, "health", "healthy");
	return render_sheet(&a->console, columns, reply, healthy ? EXIT_DONE : EXIT_UNHEALTHY);
}

const struct subcommand cmd_status = {
	.name = "status",
	.summary = "the server's health",
	.notes = "Exit status: 0 healthy, 8 degraded (the reasons are shown), 3 not running,\n"
		 "4 not permitted, 6 no answer.",
	.example = "dhtctl status -o json",
	.run = status_run,
};
