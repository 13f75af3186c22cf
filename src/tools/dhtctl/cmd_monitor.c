/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl monitor: shows the server's log as it is written, including lines that are below the
 * server's log level. */
#include "sys/text_json.h"
#include "cli/waiting.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

#define DEFAULT_LEVEL "info"

struct monitor_args {
	const char *level;
	uint32_t count;
};

static const struct opt options[] = {
	{"level", 'l', OPT_TEXT, "L", "error, warning, notice, info or debug (" DEFAULT_LEVEL ")",
		offsetof(struct monitor_args, level), 0, 0, admin_levels},
	{"count", 'n', OPT_NUMBER, "N", "stop after N lines (never)",
		offsetof(struct monitor_args, count), 1, UINT32_MAX, NULL},
	{},
};

static const struct column columns[] = {{.key = "time"}, {.key = "level"}, {.key = "message"}, {}};

/* Shows one line, as a document of its own. Returns the exit status. */
static int show_entry(struct admin *a, const json_t *item)
{
	const json_t *entry = json_object_get(item, "entry");
	uint64_t lost = reply_number(item, "lost");

	if (lost > 0)
		console_note(&a->console, "%lu log lines were dropped here", (unsigned long)lost);
	return render_event(&a->console, columns,
		json_pack("{s:O?, s:O?, s:O?, s:O?, s:O?, s:O?, s:I}", "sequence",
			json_object_get(entry, "sequence"), "time", json_object_get(entry, "time"),
			"level", json_object_get(entry, "level"), "message",
			json_object_get(entry, "message"), "event", json_object_get(entry, "event"),
			"fields", json_object_get(entry, "fields"), "lost", (json_int_t)lost));
}

static int follow(struct admin *a, const struct monitor_args *given)
{
	json_t *level = text_json(given->level ? given->level : DEFAULT_LEVEL);
	json_t *parameters = level ? json_pack("{s:o}", "level", level) : NULL, *item;
	struct fault *f = &a->console.fault;
	int status = varlink_start(&a->varlink, CONTROL "Monitor", parameters, f);
	uint32_t shown = 0;

	while (status == 0 && (item = varlink_next(&a->varlink, f))) {
		status = show_entry(a, item);
		json_decref(item);
		if (++shown == given->count)
			break;
	}
	admin_interrupted(a);
	return f->status ? f->status : status;
}

static int monitor_run(const struct invocation *v)
{
	const struct monitor_args *given = v->args;
	struct admin *a = v->context;
	int status;

	/* Check first that the daemon answers: a hung daemon would look like one that logs
	 * nothing. */
	if (admin_check_answers(a) != 0)
		return a->console.fault.status;
	admin_follow(a);
	waiting_start("for lines of the log; Ctrl-C ends this");
	status = follow(a, given);
	waiting_end();
	if (given->level)
		admin_explain_value(a, given->level, "a value for --level", ADMIN_LEVELS);
	return status;
}

const struct subcommand cmd_monitor = {
	.name = "monitor",
	.summary = "follow the log",
	.notes = "Shows lines of --level and above, including those that the server's level\n"
		 "keeps out of the journal. Exits with status 0 when interrupted.",
	.options = {options},
	.args_size = sizeof(struct monitor_args),
	.example = "dhtctl monitor --level debug",
	.run = monitor_run,
};
