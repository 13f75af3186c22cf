/* SPDX-License-Identifier: BSD-2-Clause */
/* dht get: prints who has these hashes. */
#include <unistd.h>

#include "base/exitcode.h"
#include "tools/dht/commands.h"
#include "session/connect.h"
#include "session/input.h"
#include "session/session.h"

struct get_args {
	struct input_args input;
	bool one_line;
};

static const struct opt options[] = {
	{"one-line", 0, OPT_FLAG, NULL, "print one line per hash, even for a miss",
		offsetof(struct get_args, one_line), 0, 0, NULL},
	{},
};

/* The state of dht get, kept over all batches of hashes. */
struct getting {
	struct session *session;
	struct input input;
	struct column columns[FOUND_COLUMNS];
	struct renderer renderer;
	size_t found, nobody, failed;
	struct dht_hash first;
	bool one_line;
};

static size_t asked(const struct getting *g)
{
	return g->found + g->nobody + g->failed;
}

static void start_output(struct getting *g)
{
	const struct input *in = &g->input;
	bool with_hash = in->count != 1 || in->listed;

	found_columns(g->columns, with_hash, with_hash && in->named > 0);
	render_start(
		&g->renderer, &g->session->console, g->columns, g->one_line ? NULL : "results");
}

/* Prints "HASH found PROVIDER...", "HASH nobody" or "HASH noAnswer". */
static void show_line(struct getting *g, size_t i, const struct dht_answer *a)
{
	struct console *c = &g->session->console;
	const struct dht_hash *hash = &g->input.hashes[i];
	char text[HASH_TEXT_MAX];

	dht_hash_format(hash, text);
	fprintf(c->out, "%s %s", text,
		a->error                ? "noAnswer"
		: a->provider_count > 0 ? "found"
					: "nobody");
	for (size_t k = 0; k < a->provider_count; k++) {
		dht_provider_format(&a->providers[k], text);
		fprintf(c->out, " %s", text);
	}
	fputc('\n', c->out);
}

static void show_answer(struct getting *g, size_t i, const struct dht_answer *a)
{
	const struct input *in = &g->input;
	bool is_json = console_json(&g->session->console);

	g->failed += a->error != 0;
	g->found += a->error == 0 && a->provider_count > 0;
	g->nobody += a->error == 0 && a->provider_count == 0;
	if (g->one_line && !is_json) {
		show_line(g, i, a);
		return;
	}
	show_found(&g->renderer, &in->hashes[i], input_name(in, i), a->providers, a->provider_count,
		a->error && is_json ? connect_error_json(g->session, a->error) : NULL);
}

/* Looks up the batch, and prints its rows. Returns false if the command cannot continue. */
static bool get_batch(struct getting *g)
{
	struct session *s = g->session;
	const struct input *in = &g->input;
	struct dht_answer *answers = NULL;
	struct progress progress;
	int err = connect_skips(s);

	if (err == 0) {
		session_progress(s, &progress, "asking");
		err = dht_get(s->dht, in->hashes, in->count, &answers);
		progress_end(&progress);
		connect_heard(s, err, in->count);
	}
	bool fails = asked(g) == 0 && err < 0 && err != DHT_ERR_PARTIAL;
	if (fails) {
		connect_fault(s, err);
	} else if (asked(g) == 0) {
		g->first = in->hashes[0];
		start_output(g);
	}
	for (size_t i = 0; i < in->count && !fails; i++)
		show_answer(g, i, answers ? &answers[i] : &(struct dht_answer){.error = err});
	dht_answers_free(answers, in->count);
	return !fails;
}

static void note(const struct getting *g)
{
	const struct console *c = &g->session->console;
	char text[HASH_TEXT_MAX];

	if (g->nobody == 1 && asked(g) == 1) {
		dht_hash_format(&g->first, text);
		console_note(c, "nobody has %s", text);
	} else if (g->nobody > 0) {
		console_note(c, "nobody has %zu of these %zu hashes", g->nobody, asked(g));
	}
	if (g->failed > 0)
		console_note(c, "%zu of these %zu hashes got no answer", g->failed, asked(g));
}

static int get_all(struct getting *g)
{
	struct console *c = &g->session->console;
	struct fault *f = &c->fault;
	struct input *in = &g->input;
	int status = EXIT_DONE;

	while (status == EXIT_DONE && input_wait(in, f) && get_batch(g)) {
		if (in->lines || f->status != 0)
			status = render_flush(&g->renderer);
		if (connect_is_lossy(g->session))
			input_widen(in);
		input_next(in, f);
	}
	if (asked(g) == 0 && f->status != 0)
		return f->status;
	if (asked(g) == 0)
		start_output(g);
	if (status == EXIT_DONE && g->found != asked(g))
		status = g->nobody == asked(g) ? EXIT_NOT_FOUND : EXIT_PARTIAL;
	status = render_end(&g->renderer, input_status(in, status));
	note(g);
	session_trip(g->session);
	return status;
}

/* Prints the command's error as one more line of JSON. */
static void show_fault_line(struct console *c)
{
	if (!console_json(c) || c->fault.status == 0 || c->fault.shown || ferror(c->out))
		return;
	render_event(c, NULL, json_pack("{s:o}", "error", fault_json(&c->fault)));
	c->fault.shown = true;
}

static int get_run(const struct invocation *v)
{
	struct session *s = v->context;
	const struct get_args *given = v->args;
	struct getting g = {.session = s, .one_line = given->one_line};
	int status = input_open(
		&g.input, &given->input, v->argc, v->argv, STDIN_FILENO, &s->console.fault);

	s->only_looks_up = true;
	if (status == 0)
		status = connect_open(s);
	if (status == 0)
		status = get_all(&g);
	if (g.one_line)
		show_fault_line(&s->console);
	input_free(&g.input);
	return status;
}

const struct subcommand cmd_get = {
	.name = "get",
	.operands = "HASH...",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "print who has a hash",
	.brief = "print who has a hash",
	.notes = "Prints ADDRESS[:PORT] of each provider, after its HASH when there are several.\n"
		 "Exit status: 0 all found, 5 none, 7 partial, 3 unreachable, 6 no answer.",
	.options = {input_options, options},
	.args_size = sizeof(struct get_args),
	.example = "dht get --file debian.iso",
	.run = get_run,
};
