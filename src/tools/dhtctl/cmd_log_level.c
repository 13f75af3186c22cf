/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl log-level: shows how much the server logs, or changes it. */
#include "base/exitcode.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

static const struct column columns[] = {
	{.key = "level", .title = "level"},
	{.key = "before", .title = "before"},
	{},
};

static int show_level(struct admin *a)
{
	json_t *status = admin_ask(a, CONTROL "GetStatus", NULL);

	if (!status)
		return a->console.fault.status;
	json_t *level = json_pack("{s:s}", "level", reply_text(status, "logLevel"));
	json_decref(status);
	return render_sheet(&a->console, columns, level, EXIT_DONE);
}

static int log_level_run(const struct invocation *v)
{
	struct admin *a = v->context;
	const char *level = v->argv[0];

	if (v->argc == 0)
		return show_level(a);
	json_t *reply = admin_ask(a, CONTROL "SetLogLevel", json_pack("{s:s}", "level", level));
	if (reply)
		return render_sheet(&a->console, columns, reply, EXIT_DONE);
	return admin_explain_value(a, level, "a value for LEVEL", ADMIN_LEVELS);
}

const struct subcommand cmd_log_level = {
	.name = "log-level",
	.operands = "[LEVEL]",
	.operands_max = 1,
	.choices = admin_levels,
	.summary = "show or change the server's log level",
	.brief = "the log level",
	.notes = "LEVEL is error, warning, notice, info or debug. It lasts until the next start,\n"
		 "or a reload that changes log.level.",
	.example = "dhtctl log-level debug",
	.run = log_level_run,
};
