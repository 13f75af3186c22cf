/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl config: shows the settings that the server runs with, and where each was written. */
#include <string.h>

#include "base/exitcode.h"
#include "base/suggest.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

#define PATHS_MAX  256
#define GROUPS_MAX 64

struct config_args {
	bool changed;
};

static const struct opt options[] = {
	{"changed", 0, OPT_FLAG, NULL, "only settings that differ from their default",
		offsetof(struct config_args, changed), 0, 0, NULL},
	{},
};

/* Whether name is this setting, or a group that it is in. */
static bool is_named(const char *path, const char *name)
{
	size_t n = strlen(name);

	return strncmp(path, name, n) == 0 && (path[n] == '\0' || path[n] == '.');
}

/* A setting that no file sets counts as unchanged, even if its value is spelt unlike its
 * default. */
static bool is_changed(const json_t *setting)
{
	return *reply_text(setting, "file") &&
	       strcmp(reply_text(setting, "value"), reply_text(setting, "default")) != 0;
}

static bool is_wanted(const json_t *setting, const struct config_args *given, int argc, char **argv)
{
	if (given->changed && !is_changed(setting))
		return false;
	for (int i = 0; i < argc; i++)
		if (is_named(reply_text(setting, "path"), argv[i]))
			return true;
	return argc == 0;
}

/* Adds the groups that a setting is in, such as "listen" and "listen.ports", to a set of names. */
static void add_groups(json_t *set, const char *path)
{
	char group[SUGGEST_WORD_MAX];

	for (const char *dot = strchr(path, '.'); dot; dot = strchr(dot + 1, '.'))
		if (snprintf(group, sizeof(group), "%.*s", (int)(dot - path), path) <
			SUGGEST_WORD_MAX)
			json_object_set_new(set, group, json_null());
}

static int unknown_setting(struct admin *a, const json_t *settings, const char *name)
{
	const char *names[PATHS_MAX + GROUPS_MAX], *group, *near;
	struct fault *f = &a->console.fault;
	json_t *groups = json_object(), *value;
	size_t n = 0;

	for (; n < json_array_size(settings) && n < PATHS_MAX; n++) {
		names[n] = reply_text(json_array_get(settings, n), "path");
		add_groups(groups, names[n]);
	}
	json_object_foreach(groups, group, value)
	{
		if (n < PATHS_MAX + GROUPS_MAX)
			names[n++] = group;
	}
	near = suggest_nearest(name, names, n);
	fault_set(f, EXIT_USAGE, "unknownSetting", "dhtctl config lists the settings",
		"'%.200s' is not a setting", name);
	if (near)
		fault_hint(f, "did you mean %s?", near);
	json_decref(groups);
	return f->status;
}

static int check_names(struct admin *a, const json_t *settings, int argc, char **argv)
{
	for (int i = 0; i < argc; i++) {
		size_t n = json_array_size(settings), at = 0;

		while (at < n &&
			!is_named(reply_text(json_array_get(settings, at), "path"), argv[i]))
			at++;
		if (at == n)
			return unknown_setting(a, settings, argv[i]);
	}
	return 0;
}

static json_t *changes_by(const json_t *setting, const char *key)
{
	if (json_is_false(json_object_get(setting, "used")))
		return json_string("not used");
	return json_string(reply_flag(setting, key) ? "reload" : "restart");
}

static json_t *place_of(const json_t *setting, const char *)
{
	const char *file = reply_text(setting, "file");
	uint64_t line = reply_number(setting, "line");

	if (*file && line)
		return json_sprintf("%s:%lu", file, (unsigned long)line);
	return json_string(*file ? file : "default");
}

/* The value is last, because it may be long. */
static const struct column columns[] = {
	{.key = "path", .title = "SETTING"},
	{.key = "live", .title = "CHANGES BY", .value = changes_by},
	{.key = "path", .title = "FROM", .cut = CUT_START, .value = place_of},
	{.key = "value", .title = "VALUE"},
	{},
};

static int config_run(const struct invocation *v)
{
	const struct config_args *given = v->args;
	struct admin *a = v->context;
	json_t *reply = admin_ask(a, CONTROL "GetConfig", NULL);
	json_t *settings = json_object_get(reply, "settings");

	if (!reply || check_names(a, settings, v->argc, v->argv) != 0) {
		json_decref(reply);
		return a->console.fault.status;
	}
	json_t *wanted = json_array();
	for (size_t i = 0; i < json_array_size(settings); i++)
		if (is_wanted(json_array_get(settings, i), given, v->argc, v->argv))
			json_array_append(wanted, json_array_get(settings, i));
	if (given->changed && json_array_size(wanted) == 0)
		console_note(&a->console, "all settings have their default values");
	json_object_set_new(reply, "settings", wanted);
	return render_rows(&a->console, columns, "settings", reply, EXIT_DONE);
}

const struct subcommand cmd_config = {
	.name = "config",
	.operands = "[SETTING...]",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "show the settings in use, and the file that sets each",
	.brief = "the settings in use",
	.notes = "SETTING is one setting, such as records.ttl, or a group, such as records.\n"
		 "CHANGES BY shows whether a change needs a reload or a restart. 'not used' means\n"
		 "that this version validates the setting but ignores it.",
	.options = {options},
	.args_size = sizeof(struct config_args),
	.example = "dhtctl config --changed",
	.run = config_run,
};
