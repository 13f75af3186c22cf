/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl log-level: shows how much the server logs, or changes it. */
#include "base/exitcode.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

static const struct column columns[] = {
	{.key = "level", .title = "level"},
	{.key = "before", .title = "before"},
	{0},
};

static int show_level(const struct invocation *v, json_t *status)
{
	struct admin *a = v->context;

	return render_sheet(&a->console, columns,
		json_pack("{s:s}", "level", reply_text(status, "logLevel")), EXIT_DONE);
}

static int show_change(const struct invocation *v, json_t *reply)
{
	struct admin *a = v->context;

	return render_sheet(&a->console, columns, json_incref(reply), EXIT_DONE);
}

static int log_level_run(const struct invocation *v)
{
	const char *level = v->argv[0];
	int status;

	if (v->argc == 0)
		return admin_ask_and_show(v, CONTROL "GetStatus", NULL, show_level);
	status = admin_ask_and_show(
		v, CONTROL "SetLogLevel", json_pack("{s:s}", "level", level), show_change);
	return admin_value_status(v->context, status, level, "a value for LEVEL", ADMIN_LEVELS);
}

const struct subcommand cmd_log_level = {
	.name = "log-level",
	.operands = "[LEVEL]",
	.operands_max = 1,
	.summary = "show or change the server's log level",
	.brief = "the log level",
	.notes = "LEVEL is error, warning, notice, info or debug. It holds until the next start,\n"
		 "or a reload that changes log.level.",
	.example = "dhtctl log-level debug",
	.run = log_level_run,
};
