/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/conf_json.h"

#include <stdlib.h>
#include <string.h>

#include "conf/value.h"
#include "sys/text_json.h"

static json_t *line_json(const char *file, unsigned line)
{
	return file && line ? json_integer(line) : json_null();
}

/* Appends item to *array, and takes ownership of it. If either is NULL after a failed allocation,
 * or memory runs out now, it frees the array and sets *array to NULL. */
static void append(json_t **array, json_t *item)
{
	if (json_array_append_new(*array, item) == 0)
		return;
	json_decref(*array);
	*array = NULL;
}

/* Returns the setting's default, formatted by value_text(), which the caller frees. Returns NULL
 * when out of memory. */
static char *default_text(const struct setting *s)
{
	struct config only = {};
	char *text = NULL;

	if (value_store_default(s, &only) == 0)
		text = value_text(s, &only);
	value_fini(s, &only);
	return text;
}

/* Whether s is the setting `password`, and the password came from a systemd credential. The setting
 * itself is then empty. */
static bool is_credential(const struct conf *conf, const struct setting *s)
{
	return strcmp(s->path, "password") == 0 && conf->password && conf->c.password[0] == '\0' &&
	       conf->c.password_file[0] == '\0';
}

static json_t *setting_json(const struct conf *conf, const struct setting *s)
{
	bool credential = is_credential(conf, s);
	struct place at = conf->src.from[setting_index(s)];
	char *value = credential ? strdup("(secret)") : value_text(s, &conf->c);
	char *initial = default_text(s);

	if (credential)
		at.file = "credential " CONF_CREDENTIAL;
	json_t *json = NULL;
	if (value && initial)
		json = json_pack("{s:s, s:s, s:o, s:o, s:o, s:o, s:b, s:b, s:s}", "path", s->path,
			"type", setting_types[s->type].word, "value", text_json(value), "default",
			text_json(initial), "file", text_json(at.file), "line",
			line_json(at.file, at.line), "live", s->live, "used", (int)true, "help",
			s->help);
	free(initial);
	free(value);
	return json;
}

json_t *conf_json(const struct conf *conf)
{
	json_t *settings = json_array();
	const struct setting *s;

	for (size_t i = 0; (s = setting_at(i)); i++)
		if (s->type != SETTING_GROUP)
			append(&settings, setting_json(conf, s));
	/* If one of the values is NULL, json_pack() frees the others and returns NULL. */
	return json_pack(
		"{s:o, s:o}", "file", text_json(conf->src.main_file), "settings", settings);
}

static json_t *change_json(const struct conf_change *c)
{
	return json_pack("{s:s, s:o, s:o}", "path", c->setting->path, "from", text_json(c->from),
		"to", text_json(c->to));
}

json_t *conf_json_changes(const struct conf_diff *d, bool live)
{
	json_t *changes = json_array();

	for (size_t i = 0; i < d->count; i++)
		if (d->changes[i].live == live)
			append(&changes, change_json(&d->changes[i]));
	return changes;
}

static json_t *fault_json(const struct one_fault *f)
{
	return json_pack("{s:o, s:o, s:o, s:o}", "file", text_json(f->file), "line",
		line_json(f->file, f->line), "setting", text_json(f->setting), "message",
		text_json(f->message));
}

static json_t *untold_json(size_t untold)
{
	return json_pack("{s:n, s:n, s:n, s:o}", "file", "line", "setting", "message",
		json_sprintf("%zu more errors are not shown", untold));
}

json_t *conf_json_faults(const struct faults *f)
{
	json_t *faults = json_array();

	for (size_t i = 0; i < f->count; i++)
		append(&faults, fault_json(faults_at(f, i)));
	if (f->untold)
		append(&faults, untold_json(f->untold));
	return faults;
}
