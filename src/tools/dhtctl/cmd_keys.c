/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl keys: shows the cluster's keys, and changes them. */
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clusterkey.h"
#include "base/exitcode.h"
#include "base/hex.h"
#include "sys/text_json.h"
#include "cli/secret.h"
#include "cli/waiting.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"
#include "tools/dhtctl/keysave.h"

#define LINE_SIZE 256

struct keys_args {
	const char *key_file;
};

static const struct opt options[] = {
	{"key-file", 'f', OPT_TEXT, "F", "for add: read the key from F, not standard input",
		offsetof(struct keys_args, key_file), 0, 0, NULL},
	{},
};

static json_t *use_of(const json_t *key, const char *field)
{
	if (reply_flag(key, field))
		return json_string("encrypts");
	return json_string(reply_flag(key, "here") ? "decrypts" : "not here");
}

static json_t *count_of(const json_t *key, const char *field)
{
	return json_sprintf(
		"%" PRIu64 " of %" PRIu64, reply_number(key, field), reply_number(key, "members"));
}

static const struct column columns[] = {
	{.key = "id", .title = "KEY"},
	{.key = "seals", .title = "THIS SERVER", .value = use_of},
	{.key = "held", .title = "HELD BY", .right = true, .value = count_of},
	{.key = "sealing", .title = "USED BY", .right = true, .value = count_of},
	{},
};

static const struct action {
	const char *name;
	int least, most; /* how many operands */
	const char *method;
	/* The advice to print if the key file could not be updated. */
	const char *cure;
} actions[] = {
	{"list", 0, 0, CONTROL "ListKeys", ""},
	{"add", 0, 0, CONTROL "AddKey",
		"Add the new key at the end of the key file before the next restart, or this "
		"server is cut off when the others use the key"},
	{"use", 1, 1, CONTROL "UseKey",
		"Make the new key the first line of the key file before the next restart, or this "
		"server is cut off"},
	{"remove", 1, 1, CONTROL "RemoveKey",
		"Remove the old key from the key file before the next restart, or this server uses "
		"it again"},
	{"save", 0, 1, NULL, NULL},
};

/* The action that the operands name, or NULL. */
static const struct action *find_action(const struct invocation *v)
{
	for (size_t i = 0; i < countof(actions); i++)
		if (strcmp(actions[i].name, v->argc > 0 ? v->argv[0] : "list") == 0)
			return &actions[i];
	return NULL;
}

/* Warns that the keys were not saved. A separate note is harder to overlook than a table cell. */
static void warn(const struct invocation *v, const json_t *reply)
{
	struct admin *a = v->context;
	const char *socket = a->flags.socket;

	console_note(&a->console, "NOT SAVED: %s. %s.", reply_text(reply, "problem"),
		find_action(v)->cure);
	if (geteuid() != 0)
		console_note(&a->console,
			"to update the key file, run as root: dhtctl%s%s keys save",
			socket ? " -s " : "", socket ? socket : "");
}

/* If the daemon could not write the key file and we are root, writes it. If that fails too, our
 * error replaces the reply's "problem". */
static void save(struct admin *a, json_t *reply)
{
	struct fault *f = &a->console.fault;
	char file[KEYSAVE_FILE_MAX];

	if (!json_is_false(json_object_get(reply, "persistent")) || geteuid() != 0)
		return;
	if (keysave(a, NULL, file) == 0) {
		json_object_set_new(reply, "persistent", json_true());
		json_object_set_new(reply, "problem", json_null());
	} else if (strcmp(f->code, "unknownMethod") != 0) {
		json_object_set_new(reply, "problem",
			json_sprintf("%s%s%s", f->message, f->hint[0] ? ": " : "", f->hint));
	}
	*f = (struct fault){};
}

static int call_and_show(const struct invocation *v, const char *method, json_t *parameters)
{
	struct admin *a = v->context;
	json_t *reply = admin_ask(a, method, parameters);
	int status;

	if (!reply)
		return a->console.fault.status;
	save(a, reply);
	status = render_rows(&a->console, columns, "keys", json_incref(reply), EXIT_DONE);
	if (json_array_size(json_object_get(reply, "keys")) == 0)
		console_note(&a->console, "no keys: the servers send unencrypted");
	if (json_is_false(json_object_get(reply, "persistent")))
		warn(v, reply);
	json_decref(reply);
	return status;
}

/* Reads a key from the file or standard input. Returns AddKey's parameters, or NULL with f set. */
static json_t *read_key(const char *file, struct fault *f)
{
	char line[LINE_SIZE] = "", hex[2 * CLUSTERKEY_LEN + 1] = "";
	uint8_t key[CLUSTERKEY_LEN];
	const char *wrong = NULL;
	json_t *parameters = NULL;
	bool found = false;

	waiting_for_input(file ? -1 : fileno(stdin), "the key");
	if (secret_entry(file, line, sizeof(line), f) == 0)
		wrong = clusterkey_line(line, key, &found);
	waiting_end();
	if (found && !wrong) {
		hex_encode(key, sizeof(key), hex);
		parameters = json_pack("{s:s}", "key", hex);
	} else {
		fault_set(f, EXIT_FAILED, "notAKey", NULL, "%s: %s", file ? file : "standard input",
			wrong ? wrong : "no key");
	}
	explicit_bzero(line, sizeof(line));
	explicit_bzero(key, sizeof(key));
	explicit_bzero(hex, sizeof(hex));
	return parameters;
}

static json_t *read_id(const char *id, struct fault *f)
{
	uint8_t byte;

	if (strlen(id) == 2 && hex_decode(id, 2, &byte, 1) == 1)
		return json_pack("{s:s}", "id", id);
	fault_set(f, EXIT_USAGE, "usage", "dhtctl keys lists the ids", "'%.60s' is not a key's id",
		id);
	return NULL;
}

static int save_keys(struct admin *a, const char *name)
{
	char file[KEYSAVE_FILE_MAX];

	if (keysave(a, name, file) != 0)
		return a->console.fault.status;
	if (!console_json(&a->console))
		console_line(&a->console, "the keys in use are in %s", file);
	return render_document(&a->console, json_pack("{s:o}", "file", text_json(file)), EXIT_DONE);
}

static int keys_run(const struct invocation *v)
{
	const struct keys_args *given = v->args;
	struct admin *a = v->context;
	struct fault *f = &a->console.fault;
	const struct action *action = find_action(v);
	const char *operand = v->argc > 1 ? v->argv[1] : NULL;
	bool adds = action && strcmp(action->name, "add") == 0;
	json_t *parameters = NULL;

	if (!action)
		return fault_set(f, EXIT_USAGE, "usage",
			"give list, add, use ID, remove ID or save",
			"'%.20s' is not an action of keys", v->argv[0]);
	if (adds && operand)
		return fault_set(f, EXIT_USAGE, "usage", "use --key-file or standard input",
			"a key cannot be an argument, because other users could see it");
	if (subcommand_check(v, action->most + 1, f) != 0)
		return f->status;
	if (action->least > 0 && !operand)
		return fault_set(f, EXIT_USAGE, "usage", "dhtctl keys lists the ids",
			"keys %s takes the id of a key", action->name);
	if (given->key_file && !adds)
		return fault_set(
			f, EXIT_USAGE, "usage", "dhtctl keys add", "--key-file is for add only");
	if (!action->method)
		return save_keys(a, operand);
	if (adds)
		parameters = read_key(given->key_file, f);
	else if (operand)
		parameters = read_id(operand, f);
	return f->status ? f->status : call_and_show(v, action->method, parameters);
}

const struct subcommand cmd_keys = {
	.name = "keys",
	.operands = "[list | add | use ID | remove ID | save [FILE]]",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "list or change the cluster's encryption keys",
	.brief = "the cluster's keys",
	.notes = "Each change affects this server only. To replace a key, add the new one on all\n"
		 "servers, then use it on all, then remove the old one on all. A step that comes\n"
		 "too early is refused.\n"
		 "Changes are also written to cluster.key_file. If dhtd cannot write to\n"
		 "that file, dhtctl writes it when run as root. 'save' only writes the file.\n"
		 "A key cannot be an argument, because other users could see it.",
	.options = {options},
	.args_size = sizeof(struct keys_args),
	.example = "dhtctl keys add --key-file new.key",
	.run = keys_run,
};
