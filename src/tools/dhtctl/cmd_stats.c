/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl stats: shows the counters once, or their rates periodically. */
#include <string.h>

#include "base/exitcode.h"
#include "sys/clock.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"
#include "tools/dhtctl/rates.h"

#define INTERVAL_MIN_MS 10
#define INTERVAL_MAX_MS (24 * 3600 * 1000)
#define INTERVAL_S      1
#define HEAD_EVERY      20
#define SILENCE_MAX_MS  20000 /* dhtd cuts off clients that are silent for 30 s */

struct stats_args {
	bool all, watch;
	uint32_t interval_ms, count;
};

static const struct opt options[] = {
	{"all", 'a', OPT_FLAG, NULL, "also show counters that are 0",
		offsetof(struct stats_args, all), 0, 0, NULL},
	{"watch", 'w', OPT_FLAG, NULL, "print a line of rates at each interval",
		offsetof(struct stats_args, watch), 0, 0, NULL},
	{"interval", 'i', OPT_MS, "T",
		"with --watch: time between lines" OPT_DEFAULT(INTERVAL_S, "s"),
		offsetof(struct stats_args, interval_ms), INTERVAL_MIN_MS, INTERVAL_MAX_MS, NULL},
	{"count", 'n', OPT_NUMBER, "N", "with --watch: stop after N lines",
		offsetof(struct stats_args, count), 1, UINT32_MAX, NULL},
	{},
};

/* ---- Once ---- */

static const struct column columns[] = {
	{.key = "group"},
	{.key = "name"},
	{.key = "count", .right = true},
	{},
};

/* Adds a row for each counter of a group; only the first row names the group. Zeros are skipped
 * unless `all` is set. */
static void add_group(json_t *rows, const char *group, const json_t *counters, bool all)
{
	json_t *value;
	const char *name;

	json_object_foreach((json_t *)counters, name, value)
	{
		bool bytes = strcmp(name, "memoryBytes") == 0;

		if (json_is_object(value) || (!all && reply_number(counters, name) == 0))
			continue;
		value = bytes ? cell_bytes(counters, name) : json_incref(value);
		json_array_append_new(rows,
			json_pack("{s:s, s:s, s:o}", "group", group, "name", name, "count", value));
		group = "";
	}
}

/* Prints the counters by group, and then the gauges, which are in no group. */
static int show_counters(struct admin *a, bool all)
{
	json_t *stats = admin_ask(a, CONTROL "GetStats", NULL), *value;
	const char *name;

	if (!stats)
		return a->console.fault.status;
	if (console_json(&a->console))
		return render_document(&a->console, stats, EXIT_DONE);
	json_t *rows = json_array();
	json_object_foreach(stats, name, value) if (json_is_object(value))
		add_group(rows, name, value, all);
	add_group(rows, "now", stats, all);
	json_decref(stats);
	return render_rows(
		&a->console, columns, "rows", json_pack("{s:o}", "rows", rows), EXIT_DONE);
}

/* ---- With --watch ---- */

/* Shows what has changed since the last answer. */
static int show_rates(struct console *c, const json_t *before, const json_t *stats,
	uint64_t elapsed_ms, bool with_head)
{
	char line[RATES_LINE_MAX];

	if (with_head)
		console_line(c, "%s", rates_head);
	rates_line(before, stats, elapsed_ms, line);
	console_line(c, "%s", line);
	return console_written(c, EXIT_DONE);
}

static int watch(struct admin *a, uint32_t interval_ms, uint32_t count)
{
	json_t *before = NULL, *stats;
	uint64_t before_ms = 0, next_ms = clock_ms();
	uint32_t lines = 0;
	int status = EXIT_DONE;

	admin_follow(a);
	while ((stats = admin_ask(a, CONTROL "GetStats", NULL))) {
		uint64_t now = clock_ms();

		/* JSON shows each sample. The table shows rates, which need two samples. */
		if (console_json(&a->console))
			status = render_event(&a->console, NULL, json_incref(stats));
		else if (before)
			status = show_rates(&a->console, before, stats, now - before_ms,
				lines % HEAD_EVERY == 0);
		lines += before || console_json(&a->console);
		json_decref(before);
		before = stats;
		before_ms = now;
		if (interval_ms > SILENCE_MAX_MS)
			varlink_close(&a->varlink);
		/* After a delay, skip the missed intervals. */
		next_ms = next_ms + interval_ms > now ? next_ms + interval_ms : now;
		if (status != 0 || (count > 0 && lines >= count) || admin_pause(a, next_ms))
			break;
	}
	json_decref(before);
	admin_interrupted(a);
	return a->console.fault.status ? a->console.fault.status : status;
}

static int stats_run(const struct invocation *v)
{
	const struct stats_args *given = v->args;
	struct admin *a = v->context;

	if (given->watch)
		return watch(a, given->interval_ms ? given->interval_ms : INTERVAL_S * 1000,
			given->count);
	if (given->interval_ms || given->count)
		return fault_set(&a->console.fault, EXIT_USAGE, "usage", "add --watch",
			"--interval and --count are for --watch");
	return show_counters(a, given->all);
}

const struct subcommand cmd_stats = {
	.name = "stats",
	.summary = "show the counters since the server's start, or rates with --watch",
	.brief = "counters, or rates",
	.notes = "Counters are never reset. -o json includes those that are 0; with --watch it\n"
		 "prints one JSON object per interval. An interrupt ends --watch with status 0.",
	.options = {options},
	.args_size = sizeof(struct stats_args),
	.example = "dhtctl stats --watch --interval 5s",
	.run = stats_run,
};
