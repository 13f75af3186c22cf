/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "session/session.h"

#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "cli/cells.h"
#include "cli/completion.h"
#include "cli/text.h"
#include "session/connect.h"

const struct opt session_options[] = {
	{"server", 'S', OPT_TEXT, "S[,S]...", "HOST, HOST:PORT or [IPV6]:PORT, tried in order",
		offsetof(struct flags, settings.server), 0, 0, NULL},
	{"profile", 'p', OPT_TEXT, "PROFILE", "a profile of client.ini",
		offsetof(struct flags, profile), 0, 0, NULL},
	{"output", 'o', OPT_CHOICE, "FORMAT", "table, plain or json",
		offsetof(struct flags, settings.output), 0, 0, output_names},
	{"timeout", 0, OPT_MS, "T",
		"for the first try; retries wait longer" OPT_DEFAULT(TIMEOUT_DEFAULT_MS, "ms"),
		offsetof(struct flags, settings.timeout_ms), TIMEOUT_MIN_MS, TIMEOUT_MAX_MS, NULL},
	{"tries", 0, OPT_NUMBER, "N",
		"total attempts across all servers" OPT_DEFAULT(TRIES_DEFAULT, ""),
		offsetof(struct flags, settings.tries), 1, TRIES_MAX, NULL},
	{"key", 0, OPT_TEXT, "FILE", "sign requests with this key, \"NAME HEX64\"",
		offsetof(struct flags, settings.key_file), 0, 0, NULL},
	{"base", 0, OPT_FLAG, NULL, "use only the protocol's base messages",
		offsetof(struct flags, base), 0, 0, NULL},
	{"help", 'h', OPT_FLAG, NULL, "print this help, or a command's help",
		offsetof(struct flags, help), 0, 0, NULL},
	{"version", 'V', OPT_FLAG, NULL, "print the versions of dht and libdht",
		offsetof(struct flags, version), 0, 0, NULL},
	{},
};

int session_prepare(struct session *s)
{
	struct profile_error e = {};

	if (profile_find(&s->profile, s->flags.profile, &s->settings, &e) != 0) {
		bool memory = e.error == DHT_ERR_MEMORY;
		return fault_set(&s->console.fault, memory ? EXIT_FAILED : EXIT_BAD_CONFIG,
			memory ? "memory" : "config", e.hint, "%s", e.message);
	}
	settings_merge(&s->settings, &s->flags.settings);
	if (s->settings.output == OUTPUT_AUTO)
		s->settings.output = isatty(STDOUT_FILENO) ? OUTPUT_TABLE : OUTPUT_PLAIN;
	s->console.output = (enum output)s->settings.output;
	if (s->profile.warning[0])
		console_warn(&s->console, "warning: %s", s->profile.warning);
	return 0;
}

static int run(struct session *s, const struct program *p, const struct invocation *v, char **argv)
{
	struct fault *f = &s->console.fault;

	if (f->status != 0)
		return f->status;
	if (v->command && v->command->program)
		return subcommand_exec(v->command, argv, f);
	if (s->flags.version) {
		printf("%s %s (libdht %s)\n", p->name, PACKAGE_VERSION, dht_version());
		return EXIT_DONE;
	}
	if (s->flags.help || v->help) {
		subcommand_help(p, v->command, stdout);
		return EXIT_DONE;
	}
	if (!v->command) {
		fault_set(f, EXIT_USAGE, "usage", NULL, "no command is given");
		fault_hint(f, "%s --help lists the commands", p->name);
		return f->status;
	}
	if (session_prepare(s) != 0)
		return f->status;
	return subcommand_run(v, f);
}

int session_signing_key_fault(struct fault *f)
{
	return fault_set(f, EXIT_USAGE, "keyAsArgument",
		"give --signing-key the name of its file, or - and the key on standard input",
		"an argument is a signing key, which other users can see there");
}

/* Any message may quote an argument. Without quotes, a shell makes two of the key. */
static void refuse_signing_key(int argc, char **argv, struct fault *f)
{
	for (int i = 1; i < argc; i++) {
		const char *rest = strstr(argv[i], TEXT_SIGNING_KEY);
		rest = rest ? rest + strlen(TEXT_SIGNING_KEY) : NULL;
		if (rest && (*rest == ' ' || (!*rest && i + 1 < argc && text_is_seed(argv[i + 1]))))
			session_signing_key_fault(f);
	}
}

/* Adds the likely cause to "nobody has it" on a machine that has not joined a cluster. */
static void explain_not_found(struct session *s)
{
	struct fault *f = &s->console.fault;

	if (f->status == EXIT_NOT_FOUND && !f->hint[0])
		fault_hint(f, CONNECT_UNJOINED);
	else
		connect_tell_unjoined(s);
}

/* Prints the error, if there is one, and frees the session. Returns the program's exit status. */
static int session_end(struct session *s, int status)
{
	if (status == EXIT_NOT_FOUND && connect_is_unjoined(s))
		explain_not_found(s);
	status = console_end(&s->console, status);
	dht_close(s->dht);
	profile_free(&s->profile);
	return status;
}

static void print_profiles(const char *name, int, char **, FILE *out)
{
	if (strcmp(name, "PROFILE") == 0)
		profile_print_names(out);
}

int session_main(const struct program *p, int argc, char **argv)
{
	struct session s = {};
	struct invocation v;
	int status;

	if (completion_is_requested(argc, argv)) {
		completion_answer(p, print_profiles, argc, argv, stdout);
		return EXIT_DONE;
	}
	console_init(&s.console, p->name);
	refuse_signing_key(argc, argv, &s.console.fault);
	subcommand_parse(p, &s.flags, argc, argv, &v, &s.console.fault);
	v.context = &s;
	s.console.output = (enum output)s.flags.settings.output;
	status = session_end(&s, run(&s, p, &v, argv));
	invocation_free(&v);
	return status;
}

int session_no_base(struct session *s, const char *what)
{
	if (!s->flags.base)
		return 0;
	return fault_set(&s->console.fault, EXIT_USAGE, "usage", "leave out --base",
		"the protocol's base messages do not support %s", what);
}

void session_trip(const struct session *s)
{
	char round_trip[TEXT_DURATION_MAX];
	struct dht_trip trip;

	if (s->settings.output != OUTPUT_TABLE || !isatty(STDOUT_FILENO))
		return;
	dht_last_trip(s->dht, &trip);
	if (!trip.server[0])
		return;
	text_micros(trip.round_trip_us, round_trip);
	fprintf(stderr, "server %s, %s, %u %s\n", trip.server, round_trip, trip.tries,
		trip.tries == 1 ? "try" : "tries");
}

void session_progress(struct session *s, struct progress *p, const char *label)
{
	progress_start(p, label);
	p->waiting = true;
	connect_waiting(s);
	dht_set_progress(s->dht, progress_step, p);
}

json_t *hash_json(const struct dht_hash *hash)
{
	char text[HASH_TEXT_MAX];

	hex_encode_public(hash->bytes, hash->len, text);
	return json_string_nocheck(text);
}

json_t *provider_json(const struct dht_provider *p)
{
	struct dht_provider bare = *p;
	char text[DHT_ADDRESS_TEXT];

	bare.port = 0;
	dht_provider_format(&bare, text);
	return json_pack(
		"{s:s, s:i, s:I}", "ip", text, "port", p->port, "ttlSeconds", (json_int_t)p->ttl_s);
}

const struct column hash_column = {.key = "hash", .title = "HASH", .cut = CUT_END};
const struct column file_column = {
	.key = "file", .title = "FILE", .cut = CUT_START, .only = OUTPUT_TABLE};

void found_columns(struct column out[static FOUND_COLUMNS], bool with_hash, bool with_file)
{
	if (with_hash)
		*out++ = hash_column;
	*out++ = (struct column){.key = "ip", .title = "PROVIDER", .value = cell_place};
	*out++ = (struct column){.key = "ttlSeconds",
		.title = "TIME LEFT",
		.right = true,
		.only = OUTPUT_TABLE,
		.value = cell_time_left};
	if (with_file)
		*out++ = file_column;
	*out = (struct column){};
}

static void print_found(const struct renderer *r, const struct dht_hash *hash,
	const struct dht_provider *providers, size_t count)
{
	char line[HASH_TEXT_MAX + DHT_ADDRESS_TEXT], *place = line;

	if (strcmp(r->columns->key, hash_column.key) == 0) {
		hex_encode_public(hash->bytes, hash->len, line);
		place += 2 * (size_t)hash->len;
		*place++ = ' ';
	}
	for (size_t i = 0; i < count; i++) {
		dht_provider_format(&providers[i], place);
		char *end = place + strlen(place);
		*end++ = '\n';
		fwrite(line, 1, (size_t)(end - line), r->console->out);
	}
}

/* A new row with the hash, and with the file if there is one. */
static json_t *row_for(const struct console *c, const struct dht_hash *hash, const char *file)
{
	return json_pack(
		"{s:o, s:o*}", "hash", hash_json(hash), "file", file ? render_text(c, file) : NULL);
}

static void print_found_json(struct renderer *r, const struct dht_hash *hash, const char *file,
	const struct dht_provider *providers, size_t count, json_t *error)
{
	char text[HASH_TEXT_MAX];

	hex_encode_public(hash->bytes, hash->len, text);
	render_json(r, "{s:s", "hash", text);
	if (file)
		render_json(r, "s:o", "file", render_text(r->console, file));
	render_json(r, "s:[", "providers");
	for (size_t i = 0; i < count; i++) {
		struct dht_provider bare = providers[i];

		bare.port = 0;
		dht_provider_format(&bare, text);
		render_json(r, "{s:s, s:u, s:u}", "ip", text, "port", providers[i].port,
			"ttlSeconds", bare.ttl_s);
	}
	render_json(r, error ? "], s:o}" : "]}", "error", json_incref(error));
}

void show_found(struct renderer *r, const struct dht_hash *hash, const char *file,
	const struct dht_provider *providers, size_t count, json_t *error)
{
	if (render_is_plain(r)) {
		print_found(r, hash, providers, count);
	} else if (console_json(r->console)) {
		print_found_json(r, hash, file, providers, count, error);
	} else {
		/* People want to know which of their files nobody has. */
		if (file && count == 0)
			render_row(r, row_for(r->console, hash, file));
		for (size_t i = 0; i < count; i++) {
			json_t *row = provider_json(&providers[i]);

			json_object_set_new(row, "hash", hash_json(hash));
			json_object_set_new(
				row, "file", file ? render_text(r->console, file) : NULL);
			render_row(r, row);
		}
	}
	json_decref(error);
}
