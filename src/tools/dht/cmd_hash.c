/* SPDX-License-Identifier: BSD-2-Clause */
/* dht hash: SHA-256 of files, in sha256sum's format. */
#include <stdlib.h>
#include <string.h>

#include "base/exitcode.h"
#include "cli/cells.h"
#include "tools/dht/commands.h"
#include "session/input.h"
#include "session/session.h"

struct hash_args {
	struct opt_texts dirs;
	bool from_stdin;
};

static const struct opt options[] = {
	{"dir", 'd', OPT_TEXTS, "D", "all files below a folder", offsetof(struct hash_args, dirs),
		0, 0, NULL},
	{"stdin", 0, OPT_FLAG, NULL, "hash standard input (also: -)",
		offsetof(struct hash_args, from_stdin), 0, 0, NULL},
	{},
};

/* "HASH  NAME". As in sha256sum, line ends and backslashes in the name are escaped, and the line
 * then starts with a backslash. */
static json_t *line_of(const json_t *row, const char *key)
{
	const char *hash = reply_text(row, "hash"), *name = reply_text(row, key);
	char *text = malloc(strlen(hash) + 3 + 2 * strlen(name) + 1), *out = text;
	json_t *line;

	if (!text)
		return NULL;
	out += sprintf(out, "%s%s  ", strpbrk(name, "\\\n\r") ? "\\" : "", hash);
	for (; *name; name++) {
		const char *special = "\\\\\nn\rr", *at = strchr(special, *name);
		bool escape = at && (at - special) % 2 == 0;

		if (escape)
			*out++ = '\\';
		*out++ = escape ? at[1] : *name;
	}
	*out = '\0';
	line = json_string_nocheck(text);
	free(text);
	return line;
}

static int show_files(struct session *s, const struct files *files, int status)
{
	static const struct column columns[] = {
		{.key = "file", .value = line_of, .is_local_path = true}, {}};
	struct renderer r;

	render_start(&r, &s->console, columns, "results");
	for (size_t i = 0; i < files->count; i++)
		if (files->items[i].error == 0)
			render_row(&r,
				json_pack("{s:o, s:o}", "hash", hash_json(&files->items[i].hash),
					"file", render_text(&s->console, files->items[i].path)));
	return render_end(&r, status);
}

/* Standard input counts as a file, with its usual name "-". */
static int collect_files(
	struct files *files, const struct hash_args *args, int argc, char **argv, struct fault *f)
{
	for (int i = 0; i < argc; i++)
		if (files_add(files, argv[i], f) != 0)
			return f->status;
	for (size_t i = 0; i < args->dirs.count; i++)
		if (files_walk(files, args->dirs.items[i], f) != 0)
			return f->status;
	return args->from_stdin ? files_add(files, "-", f) : 0;
}

static int hash_run(const struct invocation *v)
{
	const struct hash_args *given = v->args;
	struct session *s = v->context;
	struct files files = {};
	int status = EXIT_DONE;
	size_t bad = 0;

	if (v->argc == 0 && given->dirs.count == 0 && !given->from_stdin)
		return fault_set(&s->console.fault, EXIT_USAGE, "usage",
			"give a file, --dir or --stdin", "no file is given");
	if (collect_files(&files, given, v->argc, v->argv, &s->console.fault) == 0)
		bad = input_hash_files(&files, &s->console.fault);
	if (s->console.fault.status == 0)
		status = show_files(s, &files, bad > 0 ? EXIT_PARTIAL : EXIT_DONE);
	files_free(&files);
	return s->console.fault.status ? s->console.fault.status : status;
}

const struct subcommand cmd_hash = {
	.name = "hash",
	.operands = "FILE...",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "print the SHA-256 of files",
	.brief = "print a file's SHA-256",
	.notes = "The output has the format of sha256sum, which dht put --stdin reads.",
	.options = {options},
	.args_size = sizeof(struct hash_args),
	.example = "dht hash --dir /srv/mirror | dht get --stdin",
	.run = hash_run,
};
