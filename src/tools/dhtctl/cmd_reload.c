/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl reload: makes the server read its configuration again, and shows the outcome. */
#include <string.h>

#include "base/exitcode.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

struct reload_args {
	bool dry_run, quiet;
};

static const struct opt options[] = {
	{"dry-run", 0, OPT_FLAG, NULL, "only show what would change",
		offsetof(struct reload_args, dry_run), 0, 0, NULL},
	{"quiet", 'q', OPT_FLAG, NULL, "print nothing, only set the exit status",
		offsetof(struct reload_args, quiet), 0, 0, NULL},
	{},
};

static void show_changes(const struct console *c, const char *what, const json_t *changes)
{
	for (size_t i = 0; i < json_array_size(changes); i++) {
		const json_t *one = json_array_get(changes, i);

		console_line(c, "%s: %s: %s -> %s", what, reply_text(one, "path"),
			reply_text(one, "from"), reply_text(one, "to"));
	}
}

/* "FILE:LINE: setting: message", without the parts that are not known. */
static void show_fault(const struct console *c, const json_t *fault)
{
	const char *file = reply_text(fault, "file"), *setting = reply_text(fault, "setting");
	uint64_t line = reply_number(fault, "line");
	char number[32] = "";

	if (*file && line > 0)
		snprintf(number, sizeof(number), ":%lu", (unsigned long)line);
	console_note(c, "%s%s%s%s%s%s", file, number, *file ? ": " : "", setting,
		*setting ? ": " : "", reply_text(fault, "message"));
}

static int reject(struct admin *a, const json_t *faults)
{
	for (size_t i = 0; i < json_array_size(faults); i++)
		show_fault(&a->console, json_array_get(faults, i));
	return fault_set(&a->console.fault, EXIT_BAD_CONFIG, "rejected",
		"fix it and reload again; dhtd --check validates it without a server",
		"the configuration is rejected, nothing has changed");
}

static void show_warnings(const struct console *c, const json_t *warnings)
{
	for (size_t i = 0; i < json_array_size(warnings); i++) {
		const char *text = json_string_value(json_array_get(warnings, i));

		if (text)
			console_note(c, "warning: %s", text);
	}
}

static int show_for_people(struct admin *a, const json_t *reply, bool dry_run)
{
	const char *outcome = reply_text(reply, "outcome");

	if (strcmp(outcome, "rejected") == 0)
		return reject(a, json_object_get(reply, "rejected"));
	show_changes(&a->console, dry_run ? "would apply" : "applied",
		json_object_get(reply, "applied"));
	show_changes(&a->console, dry_run ? "would need a restart" : "needs a restart",
		json_object_get(reply, "needsRestart"));
	if (strcmp(outcome, "unchanged") == 0)
		console_line(&a->console, "nothing to change");
	show_warnings(&a->console, json_object_get(reply, "warnings"));
	return EXIT_DONE;
}

static int show_reload(struct admin *a, const struct reload_args *given, json_t *reply)
{
	int status = reply_is(reply, "outcome", "rejected") ? EXIT_BAD_CONFIG : EXIT_DONE;

	if (given->quiet)
		return status;
	if (!console_json(&a->console))
		return show_for_people(a, reply, given->dry_run);
	return render_document(&a->console, json_incref(reply), status);
}

static int reload_run(const struct invocation *v)
{
	const struct reload_args *given = v->args;
	struct admin *a = v->context;
	json_t *parameters = json_pack("{s:b}", "dryRun", given->dry_run);

	/* Without its parameters, a dry run would become a real reload. */
	if (!parameters)
		return fault_no_memory(&a->console.fault);
	json_t *reply = admin_ask(a, CONTROL "Reload", parameters);
	int status = reply ? show_reload(a, given, reply) : a->console.fault.status;
	json_decref(reply);
	/* With --quiet only mistakes in the command line are printed, as the daemon's log does not
	 * have those. */
	if (given->quiet && a->console.fault.status != EXIT_USAGE)
		a->console.fault = (struct fault){};
	return status;
}

const struct subcommand cmd_reload = {
	.name = "reload",
	.summary = "make the server reload its configuration",
	.brief = "reload the settings",
	.notes = "If a file has an error, nothing changes. If some members lack the cluster's new\n"
		 "keys, the server uses the keys anyway, and a warning names these members.\n"
		 "Exit status: 0 done, even if some settings wait for a restart (they are named);\n"
		 "78 rejected; 4 not permitted.",
	.options = {options},
	.args_size = sizeof(struct reload_args),
	.example = "dhtctl reload --dry-run",
	.run = reload_run,
};
