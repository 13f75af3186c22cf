/* SPDX-License-Identifier: BSD-2-Clause */
/* dht progress: shows each machine that has a file or a list, or fetches it. */
#include <curl/curl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/commands.h"
#include "share/key_choice.h"
#include "share/line/rollout.h"
#include "sys/clock.h"
#include "tools/common/cells.h"
#include "tools/common/text.h"
#include "tools/dht/connect.h"

#define CLEAR       "\033[H\033[J"
#define SPARE_LINES 4 /* of the terminal: the header, the summary and the cursor */

struct progress_args {
	bool once, watch;
	const char *key_file;
	struct opt_texts neighbours;
};

static const struct opt options[] = {
	{"once", 0, OPT_FLAG, NULL, "print one table, also on a terminal",
		offsetof(struct progress_args, once), 0, 0, NULL},
	{"watch", 0, OPT_FLAG, NULL, "print it each second, until interrupted",
		offsetof(struct progress_args, watch), 0, 0, NULL},
	{"neighbours", 0, OPT_TEXTS, "NETWORK", "networks to ask (private and attached)",
		offsetof(struct progress_args, neighbours), 0, 0, NULL},
	{"key-file", 0, OPT_TEXT, "FILE", "the share key, if dht share does not run here",
		offsetof(struct progress_args, key_file), 0, 0, NULL},
	{0},
};

/* ---- The table ---- */

static json_t *cell_machine(const json_t *row, const char *key)
{
	return json_object_get(row, "port") ? cell_place(row, key) : cell_text(row, key);
}

static json_t *cell_percent(const json_t *row, const char *key)
{
	return json_object_get(row, key) ? json_sprintf("%u%%", (unsigned)reply_number(row, key))
	                                 : NULL;
}

static json_t *cell_speed(const json_t *row, const char *key)
{
	char text[TEXT_DURATION_MAX];

	text_bytes(reply_number(row, key), text);
	return json_object_get(row, key) ? json_sprintf("%s/s", text) : NULL;
}

static enum tone tone_of_state(const char *text)
{
	for (int state = 0; state < REPORT_FETCHING; state++)
		if (strcmp(text, report_state_name((enum report_state)state)) == 0)
			return state < REPORT_STUCK ? TONE_BAD : TONE_WARN;
	return strcmp(text, report_state_name(REPORT_COMPLETE)) == 0 ? TONE_GOOD : TONE_NONE;
}

static const struct column columns[] = {
	{.key = "ip", .title = "MACHINE", .value = cell_machine},
	{.key = "zone", .title = "ZONE"},
	{.key = "state", .title = "STATE", .tone = tone_of_state},
	{.key = "percent", .title = "DONE", .right = true, .value = cell_percent},
	{.key = "bytesPerSecond",
		.title = "SPEED",
		.right = true,
		.only = OUTPUT_TABLE,
		.value = cell_speed},
	{.key = "bytesPerSecond", .only = OUTPUT_PLAIN},
	{.key = "source", .title = "FROM"},
	{.key = "reason", .title = "WHY"},
	{0},
};

static json_t *machine_json(const struct rollout_machine *m)
{
	char ip[IP_TEXT_MAX];

	ip_format(&m->at.ip, ip);
	json_t *row = json_pack(
		"{s:s, s:o*}", "ip", ip, "port", m->at.port ? json_integer(m->at.port) : NULL);
	json_t *report = report_json(&m->report);
	json_object_update(row, report);
	json_decref(report);
	json_object_del(row, "list");
	if (m->percent >= 0)
		json_object_set_new(row, "percent", json_integer(m->percent));
	if (m->at.port == 0)
		json_object_del(row, "bytesPerSecond");
	return row;
}

/* Returns the JSON document, with the first `most` machines. */
static json_t *rollout_json(const struct rollout *found, const struct dht_hash *hash, size_t most)
{
	json_t *list = json_array();

	for (size_t i = 0; i < found->count && i < most; i++)
		json_array_append_new(list, machine_json(&found->machines[i]));
	return json_pack("{s:o, s:o}", "hash", hash_json(hash), "machines", list);
}

/* Prints a line like "9 machines: 1 failed, 6 fetching, 2 complete". */
static void print_summary(const struct console *c, const struct rollout *found)
{
	size_t counts[REPORT_STATES] = {0};
	const char *gap = ": ";

	for (size_t i = 0; i < found->count; i++)
		counts[found->machines[i].report.state]++;
	fprintf(c->out, "%zu machine%s", found->count, found->count == 1 ? "" : "s");
	for (int state = 0; state < REPORT_STATES; state++)
		if (counts[state] > 0) {
			fprintf(c->out, "%s%zu %s", gap, counts[state],
				report_state_name((enum report_state)state));
			gap = ", ";
		}
	fputc('\n', c->out);
}

/* How many machines fit on the terminal. A reason may take two more lines. */
static size_t rows_that_fit(const struct rollout *found)
{
	struct winsize size = {0};
	size_t rows = 0, lines = SPARE_LINES;

	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0)
		return found->count;
	while (rows < found->count &&
		(lines += found->machines[rows].report.reason[0] ? 3 : 1) <= size.ws_row)
		rows++;
	return rows;
}

/* ---- The command ---- */

static bool is_running(const struct rollout *found)
{
	for (size_t i = 0; i < found->count; i++)
		if (report_is_running(&found->machines[i].report))
			return true;
	return false;
}

/* Shows the machines, and again while `given` asks for that. Returns the exit status. */
static int show_rounds(struct session *s, const struct progress_args *given,
	const struct dht_hash *hash, const struct neighbours *near)
{
	struct console *c = &s->console;
	bool is_table = c->output == OUTPUT_TABLE ||
	                (c->output == OUTPUT_AUTO && isatty(STDOUT_FILENO));
	bool is_live = is_table && isatty(STDOUT_FILENO) && !given->once, goes_on = true;
	struct rollout found = {0};
	char text[HASH_TEXT_MAX];
	int status = EXIT_DONE;

	dht_hash_format(hash, text);
	for (bool is_first = true; goes_on && status == EXIT_DONE; is_first = false) {
		uint64_t next_ms = clock_ms() + REPORT_MS;
		int err = rollout_collect(&found, s->dht, hash, near);
		goes_on = given->watch || (is_live && is_running(&found));
		if (err != 0)
			status = connect_fault(s, err);
		else if (found.count == 0 && !given->watch)
			status = fault_set(&c->fault, EXIT_NOT_FOUND, "nobody", NULL,
				"nobody has %s, or is fetching it", text);
		if (status != EXIT_DONE)
			break;
		if (is_live && (goes_on || !is_first))
			fputs(CLEAR, c->out);
		json_t *all = rollout_json(
			&found, hash, is_live && goes_on ? rows_that_fit(&found) : SIZE_MAX);
		status = console_json(c) && given->watch
		                 ? render_event(c, columns, all)
		                 : render_rows(c, columns, "machines", all, EXIT_DONE);
		if (is_table)
			print_summary(c, &found);
		status = console_written(c, status);
		if (goes_on)
			poll(NULL, 0, clock_left_ms(next_ms));
	}
	rollout_fini(&found);
	return status;
}

static int progress_run(const struct invocation *v)
{
	const struct progress_args *given = v->args;
	struct session *s = v->context;
	struct fault *f = &s->console.fault;
	struct neighbours near;
	struct dht_hash hash;

	if (v->argc == 0)
		return fault_set(f, EXIT_USAGE, "usage", NULL, "no hash is given");
	if (given->once && given->watch)
		return fault_set(
			f, EXIT_USAGE, "usage", NULL, "--once cannot be combined with --watch");
	if (session_no_base(s, "dht progress") != 0 ||
		fetch_parse_hash(v->argv[0], &hash, f) != 0 ||
		neighbours_parse(&near, &given->neighbours, f) != 0 ||
		key_choice_make(given->key_file, &s->console) != 0 || connect_open(s) != 0)
		return f->status;
	if (near.count == 0)
		neighbours_default(&near);
	connect_learn(s);
	curl_global_init(CURL_GLOBAL_NOTHING);
	int status = show_rounds(s, given, &hash, &near);
	curl_global_cleanup();
	return status;
}

const struct subcommand cmd_progress = {
	.name = "progress",
	.operands = "HASH",
	.operands_max = 1,
	.summary = "show how far each machine is with a file or a list",
	.notes = "On a terminal the table is live, until no machine is fetching any more.\n"
		 "For a list, HASH is the one that 'dht index' printed.\n"
		 "Exit status: 0 shown, 5 nobody has it or is fetching it.",
	.options = {options},
	.args_size = sizeof(struct progress_args),
	.example = "dht progress sha256:$sum",
	.run = progress_run,
};
