/* SPDX-License-Identifier: BSD-2-Clause */
/* dht put: announces hashes, and with --keep renews them before they expire. */
#include <signal.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/units.h"
#include "cli/interrupt.h"
#include "tools/dht/announce.h"
#include "tools/dht/commands.h"
#include "session/connect.h"
#include "tools/dht/put_dirs.h"
#include "tools/dht/put_keep.h"

#define TTL_MAX_S (365 * 86400)

static const struct opt options[] = {
	{"ttl", 0, OPT_SECONDS, "T", "time until it expires (the server's default)",
		offsetof(struct announce_args, ttl_s), 1, TTL_MAX_S, NULL},
	{"keep", 0, OPT_FLAG, NULL, "keep running, and renew the hashes",
		offsetof(struct announce_args, keep), 0, 0, NULL},
	{"withdraw", 0, OPT_FLAG, NULL, "with --keep: withdraw the hashes on exit",
		offsetof(struct announce_args, withdraw), 0, 0, NULL},
	{},
};

static void leave(int)
{
	_exit(EXIT_DONE);
}

/* Sets up SIGINT and SIGTERM. If there is cleanup to do (withdrawing, saving the folders' hashes,
 * or closing a JSON document), returns a descriptor that reports the signals (interrupt.h).
 * A reader that closes the output then ends the command in order too, instead of by SIGPIPE.
 * Otherwise a signal exits at once, the records expire by themselves, and -1 is returned. */
static int end_on_signals(const struct announce_args *given, bool open_document)
{
	struct sigaction action = {.sa_handler = leave};
	bool has_work = given->withdraw || given->input.dirs.count > 0 || open_document;
	int signals = has_work ? interrupt_open() : -1;

	if (signals >= 0) {
		signal(SIGPIPE, SIG_IGN);
		return signals;
	}
	sigemptyset(&action.sa_mask);
	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	return -1;
}

/* Whether --keep should go on running. It should not if the servers have refused every hash. It
 * should if there are no hashes yet, because an empty folder may get files. */
static bool worth_keeping(const struct announce *a, const struct session *s, int status)
{
	return s->console.fault.status == 0 && status != EXIT_NOT_PERMITTED &&
	       (status != EXIT_FAILED || a->tally.count == 0);
}

/* Warns if the server has granted a shorter TTL than was asked for. JSON output shows the granted
 * TTL in ttlSeconds instead. */
static void tell_if_cut(const struct announce *a, const struct session *s)
{
	uint32_t asked = a->options.ttl_s, granted = a->granted_ttl_s;
	char text[UNITS_TEXT_MAX];

	if (granted == 0 || granted >= asked)
		return;
	duration_format((uint64_t)granted * 1000, text);
	console_note(&s->console, "the server limits the TTL to %s (records.max_ttl)", text);
}

/* Rejects options that conflict. Returns 0, or the exit status of the error. */
static int check(const struct announce_args *given, struct session *s)
{
	if ((given->port && session_no_base(s, "--port") != 0) ||
		(given->ttl_s && session_no_base(s, "--ttl") != 0))
		return s->console.fault.status;
	if (given->withdraw && !given->keep)
		return fault_set(&s->console.fault, EXIT_USAGE, "usage",
			"to withdraw a hash now, use dht drop",
			"--withdraw works only with --keep");
	return 0;
}

/* Ends the output, when the input has ended. Returns the exit status. */
static int end_output(struct announce *a, struct session *s, const struct announce_args *given)
{
	bool follows = given->keep && given->input.dirs.count > 0;

	if (!follows)
		input_some(&a->input, &given->input, &s->console.fault);
	else if (a->tally.count == 0 && s->console.fault.status == 0)
		console_note(&s->console,
			"there is no file yet: new files are announced as they appear");
	tell_if_cut(a, s);
	return announce_end(a, s, true);
}

/* Runs put without --keep, batch by batch. The files of --dir are printed with the first batch. */
static int put_all(struct announce *a, struct put_dirs *d, struct session *s,
	const struct announce_args *given)
{
	struct fault *f = &s->console.fault;

	while (announce_prepare(a, f)) {
		announce_send(a, s, false);
		if (!d->started)
			put_dirs_settle(d, a, -1);
		if (!announce_show(a, s))
			break;
		if (connect_is_lossy(s))
			input_widen(&a->input);
		input_next(&a->input, f);
		if (!input_wait(&a->input, f))
			break;
	}
	return end_output(a, s, given);
}

/* Hands each batch to libdht for renewal, until the input ends. Returns true if a signal has come
 * first. */
static bool keep_input(struct put_keep *k, struct announce *a, struct session *s)
{
	while (announce_prepare(a, &s->console.fault)) {
		if (put_keep_send(k, a) ||
			(!k->dirs->started && put_dirs_settle(k->dirs, a, k->signals)))
			return true;
		if (s->console.fault.status != 0 || !announce_show(a, s) || !a->input.lines)
			break;
		if (put_keep_next(k, &a->input))
			return true;
	}
	return false;
}

/* Announces and renews until a signal or an error ends that. Returns the exit status. */
static int keep_to_the_end(
	struct put_keep *k, struct announce *a, const struct announce_args *given)
{
	struct session *s = k->session;

	if (!keep_input(k, a, s)) {
		int status = end_output(a, s, given);
		if (!worth_keeping(a, s, status)) {
			if (given->withdraw && announce_kept(&a->tally) > 0)
				put_keep_withdraw(k);
			return status;
		}
		input_free(&a->input);
		put_keep_stay(k);
	} else if (a->showing) {
		announce_end(a, s, true);
	}
	return given->withdraw ? put_keep_withdraw(k) : EXIT_DONE;
}

static int keep_all(struct announce *a, struct put_dirs *d, struct session *s,
	const struct announce_args *given)
{
	struct put_keep k;

	if (put_keep_start(&k, a, d, s) != 0)
		return s->console.fault.status;
	/* The first line of input may come much later. Ping now, so that a wrong server is noticed
	 * at once, and a later outage does not end the command. */
	a->heard = a->input.count == 0 && a->input.lines;
	if (a->heard && announce_ping(s) != 0)
		return s->console.fault.status;
	if (backlog_start(&d->backlog, &s->console) != 0)
		return s->console.fault.status;
	a->input.warnings = s->console.err;
	int signals = end_on_signals(given, console_json(&s->console) && a->input.lines);
	k.signals = signals;
	return backlog_end(&d->backlog, signals, keep_to_the_end(&k, a, given));
}

static int put_run(const struct invocation *v)
{
	struct announce_args *given = v->args;
	struct session *s = v->context;
	struct announce a = {};
	struct put_dirs d = {};
	int status = check(given, s);

	given->input.dirs_apart = given->input.dirs.count > 0;
	given->input.signs = given->keep && !s->flags.base;
	if (status == 0)
		status = announce_init(&a, v, s->flags.base ? "sent" : "stored");
	if (status == 0)
		status = put_dirs_start(&d, &a, given, s);
	if (status == 0)
		status = given->keep ? keep_all(&a, &d, s, given) : put_all(&a, &d, s, given);
	put_dirs_free(&d);
	announce_fini(&a);
	return status;
}

const struct subcommand cmd_put = {
	.name = "put",
	.operands = "HASH...",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "announce that this machine (or --ip) has a hash",
	.brief = "announce a hash",
	.notes = "With --stdin --keep, a line -HASH withdraws that hash.\n"
		 "Exit status: 0 stored, 4 refused, 6 no answer or too few servers, 7 partial.",
	.options = {input_options, announce_options, options},
	.args_size = sizeof(struct announce_args),
	.example = "dht put --dir /srv/mirror --port 8000 --keep",
	.run = put_run,
};
