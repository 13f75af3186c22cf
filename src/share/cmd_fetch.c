/* SPDX-License-Identifier: BSD-2-Clause */
/* dht fetch: downloads files by their hashes. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/commands.h"
#include "share/known.h"
#include "share/peer_settings.h"
#include "share/peers/peer_tls.h"
#include "share/fetch/wait.h"
#include "share/fetch/progress.h"
#include "share/fetch_list/fetch_list.h"
#include "sys/replace.h"
#include "cli/bad_hash.h"
#include "cli/cells.h"
#include "cli/text.h"
#include "session/connect.h"
#include "list/sums.h"

#define WAIT_MAX_MS (30U * 86400 * 1000)

struct fetch_args {
	const char *to, *from, *list, *limit, *key_file;
	uint64_t rate; /* made of limit */
	uint32_t wait_ms, connections;
	int in_place; /* 0, or an enum update_in_place plus 1 */
	bool deletes, is_dry, verifies;
	struct opt_texts neighbours, headers;
	struct origin_url origin; /* made of from and headers */
};

static const char *const in_place_words[] = {
	[IN_PLACE_AUTO] = "auto", [IN_PLACE_NEVER] = "never", [IN_PLACE_ALWAYS] = "always", NULL};

static const struct opt options[] = {
	{"save", 'o', OPT_TEXT, "FILE", "the file or folder to save to (./HASH)",
		offsetof(struct fetch_args, to), 0, 0, NULL},
	{"from", 0, OPT_TEXT, "URL", "fall back to this URL, or the one in @FILE",
		offsetof(struct fetch_args, from), 0, 0, NULL},
	{"header", 0, OPT_TEXTS, "@FILE", "send the headers in FILE to the host of URL",
		offsetof(struct fetch_args, headers), 0, 0, NULL},
	{"list", 0, OPT_TEXT, "LIST", "fetch all files of LIST: a path, -, or a hash",
		offsetof(struct fetch_args, list), 0, 0, NULL},
	{"delete", 0, OPT_FLAG, NULL, "delete files left over from earlier lists",
		offsetof(struct fetch_args, deletes), 0, 0, NULL},
	{"in-place", 0, OPT_CHOICE, "WHEN", "update file by file: auto or always (never)",
		offsetof(struct fetch_args, in_place), 0, 0, in_place_words},
	{"dry-run", 0, OPT_FLAG, NULL, "only print how the folder differs from LIST",
		offsetof(struct fetch_args, is_dry), 0, 0, NULL},
	{"verify", 0, OPT_FLAG, NULL, "read every file, ignoring the hash cache",
		offsetof(struct fetch_args, verifies), 0, 0, NULL},
	{"wait", 0, OPT_MS, "T", "wait up to T for a machine to have the file",
		offsetof(struct fetch_args, wait_ms), 0, WAIT_MAX_MS, NULL},
	{"limit-rate", 0, OPT_TEXT, "RATE", "bytes per second, such as 50M (no limit)",
		offsetof(struct fetch_args, limit), 0, 0, NULL},
	{"connections", 0, OPT_NUMBER, "N",
		"use up to N connections for a file" OPT_DEFAULT(WIDTH_USUAL, ""),
		offsetof(struct fetch_args, connections), 1, WIDTH_MAX, NULL},
	NEIGHBOURS_OPTION(struct fetch_args),
	{"key-file", 0, OPT_TEXT, "FILE", "the share key, if dht share is not running",
		offsetof(struct fetch_args, key_file), 0, 0, NULL},
	{},
};

/* ---- What to fetch ---- */

/* Whether the text names another hash function with 32-byte hashes, which could be mistaken for a
 * SHA-256. */
static bool is_other_hash(const char *text)
{
	return !strcasestr(text, "sha256") && !strcasestr(text, "sha-256") &&
	       (strcasestr(text, "blake3") || strcasestr(text, "btmh"));
}

int fetch_parse_hash(const char *text, struct dht_hash *out, struct fault *f)
{
	if (dht_hash_parse(text, out) != 0)
		return bad_hash_fault(text, "give sha256:... or 64 hexadecimal digits", f);
	if (out->len != 32 || is_other_hash(text))
		return fault_set(f, EXIT_USAGE, "notSha256",
			"files can be fetched by their SHA-256 only: 64 hexadecimal digits",
			"'%.200s' is not a SHA-256", text);
	return 0;
}

static int check_args(const struct invocation *v, struct neighbours *near, struct fault *f)
{
	struct fetch_args *given = v->args;
	struct dht_hash hash;

	if (given->list && v->argc > 0)
		return fault_set(f, EXIT_USAGE, "usage", "use -o to name the folder",
			"--list cannot be combined with hashes");
	if (!given->list && (given->deletes || given->is_dry || given->in_place))
		return fault_set(f, EXIT_USAGE, "usage", NULL, "%s works only with --list",
			given->deletes  ? "--delete"
			: given->is_dry ? "--dry-run"
					: "--in-place");
	if (!given->list && v->argc == 0)
		return fault_set(f, EXIT_USAGE, "usage", NULL, "no hash is given");
	for (int i = 0; i < v->argc; i++)
		if (fetch_parse_hash(v->argv[i], &hash, f) != 0)
			return f->status;
	if (given->to && strcmp(given->to, "-") == 0)
		return fault_set(f, EXIT_USAGE, "usage",
			given->list ? "give -o a folder" : "give -o a file name",
			"fetch cannot write to standard output, because it verifies a file first");
	if (given->to && v->argc > 1 && !dest_is_folder(given->to))
		return fault_set(f, EXIT_USAGE, "usage", "to fetch several files, give -o a folder",
			"%s is not a folder", given->to);
	if (given->from && v->argc > 1)
		return fault_set(f, EXIT_USAGE, "usage", "give only one hash",
			"--from is the URL of a single file");
	if (given->limit && !ratelimit_parse(given->limit, &given->rate))
		return fault_set(f, EXIT_USAGE, "usage",
			"give bytes per second, such as 500K, 2.5M or 1G, and at least 1K",
			"'%.200s' is not a valid value for --limit-rate", given->limit);
	if (!given->from && given->headers.count > 0)
		return fault_set(f, EXIT_USAGE, "usage", "other machines never get the headers",
			"--header needs --from");
	if (given->from && origin_url_parse(&given->origin, given->from, &given->headers, f) != 0)
		return f->status;
	/* With --connections the user says that the URL stays valid. */
	if (given->connections != 0)
		given->origin.may_expire = false;
	return neighbours_parse(near, &given->neighbours, f);
}

/* ---- Fetching ---- */

struct command {
	struct fetch fetch;
	struct progress_bar bar;
};

/* Returns a JSON array with {"ip", "port"} of each provider that sent a part of the file. */
static json_t *providers_json(const struct verify *verify)
{
	json_t *list = json_array();
	char ip[IP_TEXT_MAX];

	for (size_t i = 0; i < verify->part_count; i++) {
		const struct addr *from = &verify->parts[i].from;
		ip_format(&from->ip, ip);
		if (from->port != 0)
			json_array_append_new(
				list, json_pack("{s:s, s:i}", "ip", ip, "port", from->port));
	}
	return list;
}

static bool has_url_part(const struct verify *verify)
{
	const struct ip url = ip_dummy();

	for (size_t i = 0; i < verify->part_count; i++)
		if (ip_equal(&verify->parts[i].from.ip, &url))
			return true;
	return false;
}

static bool is_index(const char *path)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return false;
	bool is_list = lseek(fd, 0, SEEK_END) > 0 && sums_is_index_file(fd);
	close(fd);
	return is_list;
}

/* Fetches one file, and returns its row of the output. On an error, returns NULL and sets the
 * session's fault. */
static json_t *fetch_one(
	struct fetch_wait *await, const struct fetch_args *given, const struct dht_hash *hash)
{
	struct fetch *f = await->fetch;
	struct console *c = &f->session->console;
	const struct verify *verify = &f->download.verify;
	uint64_t before = f->download.transferred;
	const struct fetch_order order = {hash, given->to,
		.url = given->from ? &given->origin : NULL, .has_mode = given->from != NULL};
	struct stat st;

	f->download.no_delta = (struct no_delta){};
	if (wait_fetch(await, &order) != 0)
		return NULL;
	progress_tell_no_delta(c, &f->download.no_delta);
	if (f->is_private)
		console_note(
			c, "%s is private, because no machine has a public copy", f->dest.name);
	if (is_index(f->dest.path))
		console_note(c, "%s is only the list of a folder: to get its files, use --list",
			f->dest.name);
	bool from_url = given->from && has_url_part(verify);
	return json_pack("{s:o, s:o, s:I, s:I, s:o, s:o*, s:s*}", "hash", hash_json(hash), "file",
		render_text(c, f->dest.name), "bytes",
		(json_int_t)(stat(f->dest.path, &st) == 0 ? st.st_size : 0), "transferredBytes",
		(json_int_t)(f->download.transferred - before), "providers", providers_json(verify),
		"origin", from_url ? render_text(c, given->origin.name) : NULL, "noDeltaReason",
		no_delta_text(&f->download.no_delta));
}

static json_t *cell_size(const json_t *row, const char *key)
{
	char size[TEXT_DURATION_MAX], gain[PROGRESS_GAIN_MAX];
	uint64_t bytes = reply_number(row, key);

	text_bytes(bytes, size);
	progress_format_gain(bytes, reply_number(row, "transferredBytes"), gain);
	return json_sprintf("%s%s", size, gain);
}

/* Formats where the file came from: "192.0.2.7:8480, 192.0.2.8:8480". */
static json_t *cell_providers(const json_t *row, const char *key)
{
	char text[VERIFY_PARTS * (ADDR_TEXT_MAX + 2) + ORIGIN_URL_NAME_MAX] = "";
	const char *origin = json_string_value(json_object_get(row, "origin"));
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(row, key), i, one)
	{
		json_t *place = cell_place(one, "ip");
		strcat(text, i > 0 ? ", " : "");
		strncat(text, json_string_value(place), ADDR_TEXT_MAX);
		json_decref(place);
	}
	strcat(text, origin && text[0] ? ", " : "");
	strncat(text, origin ? origin : "", ORIGIN_URL_NAME_MAX - 1);
	return text[0] ? json_string(text) : NULL;
}

static const struct column columns[] = {
	{.key = "file", .title = "FILE", .is_local_path = true},
	{.key = "bytes", .title = "SIZE", .right = true, .only = OUTPUT_TABLE, .value = cell_size},
	{.key = "providers", .title = "FROM", .only = OUTPUT_TABLE, .value = cell_providers},
	{},
};

/* Reports one file's error, as a message and in JSON also as a row. Then clears it, so that the
 * next file can be fetched. */
static void show_fault(struct session *s, struct renderer *r, const struct dht_hash *hash)
{
	struct fault *f = &s->console.fault;

	console_note(&s->console, "%s%s%s", f->message, f->hint[0] ? ": " : "", f->hint);
	if (r->document)
		render_row(r,
			json_pack("{s:o, s:o}", "hash", hash_json(hash), "error", fault_json(f)));
	*f = (struct fault){};
}

static int fetch_all(struct fetch *f, const struct invocation *v)
{
	const struct fetch_args *given = v->args;
	struct session *s = v->context;
	struct fetch_wait await = {.fetch = f, .left_ms = given->wait_ms};
	int done = 0, status = EXIT_DONE;
	struct renderer r;

	render_start(&r, &s->console, columns, "results");
	for (int i = 0; i < v->argc; i++) {
		struct dht_hash hash;
		json_t *row = NULL;

		if (fetch_parse_hash(v->argv[i], &hash, &s->console.fault) == 0)
			row = fetch_one(&await, given, &hash);
		if (s->console.fault.status == 0) {
			render_row(&r, row);
			done++;
			continue;
		}
		if (status == EXIT_DONE)
			status = s->console.fault.status;
		show_fault(s, &r, &hash);
	}
	return render_end(&r, status != EXIT_DONE && done > 0 ? EXIT_PARTIAL : status);
}

static int find_short_list(
	struct session *s, struct neighbours near, const char *digits, struct dht_hash *out)
{
	neighbours_default(&near);
	if (connect_open(s) != 0)
		return s->console.fault.status;
	return known_find_list(s, &near, NULL, digits, out);
}

/* The value of --list is a path or a hash. If it could be both, an existing file wins, but
 * not a folder: that may be the target, named after its list. */
static int fetch_list(const struct invocation *v, const struct neighbours *near)
{
	const struct fetch_args *given = v->args;
	struct session *s = v->context;
	struct fetch_list_conf conf = {.list = given->list,
		.url = given->from ? &given->origin : NULL,
		.folder = given->to ? given->to : ".",
		.fetch = {.near = near,
			.wait_ms = given->wait_ms,
			.rate = given->rate,
			.connections = given->connections,
			.verifies = given->verifies},
		.deletes = given->deletes,
		.in_place = given->in_place ? (enum update_in_place)(given->in_place - 1)
	                                    : IN_PLACE_NEVER,
		.is_dry = given->is_dry};
	struct dht_hash hash;
	struct stat st;
	bool is_file = stat(given->list, &st) == 0 && !S_ISDIR(st.st_mode);

	if (!is_file && known_is_short_list(given->list)) {
		if (find_short_list(s, *near, given->list, &hash) != 0)
			return s->console.fault.status;
		conf.hash = &hash;
	} else if (!is_file && (dht_hash_parse(given->list, &hash) == 0 ||
				       bad_hash_explain(given->list, &(struct fault){}))) {
		if (fetch_parse_hash(given->list, &hash, &s->console.fault) != 0)
			return s->console.fault.status;
		conf.hash = &hash;
	}
	if (conf.url && !conf.hash)
		return fault_set(&s->console.fault, EXIT_USAGE, "usage",
			"give --list the list's hash",
			"with --list, --from is the URL of the list itself");
	size_t missing = replace_count_missing(conf.folder);
	int status = fetch_list_run(s, &conf);
	if (status != 0 && !conf.is_dry)
		replace_unmake_folders(conf.folder, missing);
	return status;
}

static int fetch_run(const struct invocation *v)
{
	struct fetch_args *given = v->args;
	struct session *s = v->context;
	struct command *fe = calloc(1, sizeof(*fe));
	struct neighbours near;
	int status = session_no_base(s, "dht fetch");

	s->only_looks_up = true;
	if (!fe)
		status = fault_set(&s->console.fault, EXIT_FAILED, "memory", NULL, "out of memory");
	if (status == 0)
		status = check_args(v, &near, &s->console.fault);
	if (status == 0)
		status = peer_settings_apply(given->key_file, &s->console);
	peer_tls_admit_unmapped();
	if (status == 0 && given->list) {
		status = fetch_list(v, &near);
	} else if (fe && status == 0) {
		fe->fetch = (struct fetch){.session = s,
			.progress = progress_bar_show,
			.arg = &fe->bar,
			.cache.is_distrusted = given->verifies,
			.rate = given->rate,
			.connections = given->connections};
		status = fetch_init(&fe->fetch, &near);
		if (status == 0)
			status = fetch_all(&fe->fetch, v);
		fetch_fini(&fe->fetch);
	}
	origin_url_fini(&given->origin);
	free(fe);
	return status;
}

const struct subcommand cmd_fetch = {
	.name = "fetch",
	.operands = "HASH...",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "download a file or a folder by its hash",
	.notes = "An existing FILE is replaced only after the download is verified.\n"
		 "With --list, pass the hash that 'dht index' printed, and a folder for -o.\n"
		 "For this command -o means --save. To get JSON, use --output json.\n"
		 "Exit status: 0 all files fetched, 7 only some, 5 nobody has it, 1 no valid copy.",
	.options = {options},
	.args_size = sizeof(struct fetch_args),
	.example = "dht fetch sha256:$sum -o model.bin",
	.run = fetch_run,
};
