/* SPDX-License-Identifier: BSD-2-Clause */
/* dht put: announces hashes, and with --keep renews them before they expire. */
#include <signal.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/units.h"
#include "folder/clock.h"
#include "tools/common/interrupt.h"
#include "tools/dht/announce.h"
#include "tools/dht/commands.h"
#include "tools/dht/connect.h"
#include "tools/dht/dirs.h"

#define TTL_MAX_S     (365 * 86400)
#define UNKNOWN_TTL_S 600 /* a short records.ttl; base messages do not tell */
#define RETRY_MS      5000
#define REFUSED_MS    60000 /* before what a server refused is tried again */

static const struct opt options[] = {
	{"ttl", 0, OPT_SECONDS, "T", "how long it is remembered (the server's default)",
		offsetof(struct announce_args, ttl_s), 1, TTL_MAX_S, NULL},
	{"keep", 0, OPT_FLAG, NULL, "stay, and renew before it expires",
		offsetof(struct announce_args, keep), 0, 0, NULL},
	{"withdraw", 0, OPT_FLAG, NULL, "with --keep: take it back when this is ended",
		offsetof(struct announce_args, withdraw), 0, 0, NULL},
	{0},
};

static int put_hashes(
	struct dht *d, const struct announce *a, uint8_t *statuses, uint32_t *granted_ttl_s)
{
	return dht_put(d, a->input.hashes, a->input.count, &a->options, statuses, granted_ttl_s);
}

static void leave(int number)
{
	(void)number;
	_exit(EXIT_DONE);
}

/* With withdraw, or when a folder is followed, returns a descriptor to wait on (interrupt.h), as
 * there is something to do at the end. Otherwise an interrupt may end the program at any time: what
 * was announced expires by itself. Returns -1 then. */
static int end_on_signals(const struct announce_args *given)
{
	struct sigaction action = {.sa_handler = leave};
	int signals = given->withdraw || given->input.dirs.count > 0 ? interrupt_open() : -1;

	if (signals >= 0)
		return signals;
	sigemptyset(&action.sa_mask);
	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	return -1;
}

/* Also counts the time that the machine is suspended, because lifetimes at the servers go on. True
 * when a signal has come. */
static bool pause_ms(struct dirs *d, int signals, uint64_t ms)
{
	uint64_t until = clock_boot_ms() + ms, now;

	while ((now = clock_boot_ms()) < until)
		if (dirs_work(d, signals, until - now))
			return true;
	return false;
}

static uint64_t half_life_ms(const struct announce *a)
{
	uint64_t ttl_s = a->granted_ttl_s ? a->granted_ttl_s : a->options.ttl_s;

	return (ttl_s ? ttl_s : UNKNOWN_TTL_S) * 1000 / 2;
}

/* How long to wait at most before the hashes that are not stored are tried again; 0 when all are
 * stored. */
static uint64_t retry_ms(const struct announce *a)
{
	uint64_t ms = 0;

	for (size_t i = 0; i < a->input.count; i++) {
		if (a->statuses[i] == DHT_NO_ANSWER || a->statuses[i] == DHT_NOT_IN_TIME)
			return RETRY_MS;
		if (a->statuses[i] > DHT_BELOW_QUORUM)
			ms = REFUSED_MS;
	}
	return ms;
}

/* Renews the hashes until a signal comes. A renewal that failed is tried again soon, as half a
 * lifetime is left. */
static void renew_until_signal(struct announce *a, struct dirs *d, struct session *s, int signals)
{
	uint64_t retry = retry_ms(a), refused = REFUSED_MS;

	for (;;) {
		uint64_t pause = half_life_ms(a);
		bool failing = retry > 0;

		/* All hashes are sent again, so wait longer each time that some are refused. */
		if (retry == REFUSED_MS) {
			retry = refused;
			refused = refused < pause ? 2 * refused : refused;
		} else {
			refused = REFUSED_MS;
		}
		if (pause_ms(d, signals, failing && pause > retry ? retry : pause))
			return;
		if (failing)
			(void)dht_look_up_again(s->dht, 0);
		announce_send(a, s, "renewing", put_hashes);
		retry = retry_ms(a);
		if (retry > 0 && !failing)
			console_note(&s->console, "not renewed: %s: trying again",
				dht_strerror(a->error));
		if (retry == 0 && failing)
			console_note(&s->console, "renewed again");
	}
}

/* Hashes that no server has stored, and none will store, need not be renewed. A folder that is
 * empty may get files. */
static bool worth_keeping(const struct announce *a, const struct session *s, int status)
{
	return s->console.fault.status == 0 && status != EXIT_NOT_PERMITTED &&
	       (status != EXIT_FAILED || a->input.count == 0);
}

/* Programs that read JSON have ttlSeconds instead. */
static void tell_if_cut(const struct announce *a, const struct session *s)
{
	uint32_t asked = a->options.ttl_s, granted = a->granted_ttl_s;
	char text[UNITS_TEXT_MAX];

	if (granted == 0 || granted >= asked)
		return;
	duration_format((uint64_t)granted * 1000, text);
	console_note(&s->console, "the server keeps it for %s only (records.max_ttl)", text);
}

/* The options that do not go together. 0, or the fault's status. */
static int check(const struct announce_args *given, struct session *s)
{
	if ((given->port && session_no_base(s, "carries a port") != 0) ||
		(given->ttl_s && session_no_base(s, "carries a lifetime") != 0))
		return s->console.fault.status;
	if (given->withdraw && !given->keep)
		return fault_set(&s->console.fault, EXIT_USAGE, "usage",
			"to withdraw a hash now, use dht drop",
			"--withdraw works only with --keep");
	return 0;
}

/* Shows what was announced. Returns the exit status. */
static int show(struct announce *a, struct session *s, const struct announce_args *given)
{
	int status;

	if (a->input.count == 0 && !given->keep)
		return input_some(&a->input, &given->input, &s->console.fault);
	if (a->input.count == 0)
		console_note(&s->console, "there is no file yet");
	status = announce_show(a, s, s->flags.base ? "sent" : "stored", true);
	tell_if_cut(a, s);
	if (s->console.fault.status == 0)
		session_trip(s);
	return status;
}

/* Takes back what was announced, if that is wanted. Returns the exit status. */
static int withdraw(struct announce *a, struct dirs *d, struct session *s)
{
	int status;

	announce_send(a, s, "withdrawing", announce_drop);
	status = announce_status(a->statuses, a->input.count);
	if (!dirs_withdraw(d) && status == EXIT_DONE)
		status = EXIT_PARTIAL;
	if (status != EXIT_DONE)
		console_note(&s->console, "not all was withdrawn: it expires by itself");
	return status;
}

/* Announces all and shows it; with --keep goes on until a signal comes. Returns the exit status. */
static int announce_all(
	struct announce *a, struct dirs *d, struct session *s, const struct announce_args *given)
{
	size_t count = a->input.count; /* the others, of folders, are renewed by d */
	int signals = -1, status;

	if (given->keep && given->input.dirs.count > 0)
		signals = end_on_signals(given);
	announce_send(a, s, "sending", put_hashes);
	if (!dirs_settle(d, a, signals)) {
		/* Before the output, as a signal may come as soon as somebody reads that. */
		if (given->keep && signals < 0)
			signals = end_on_signals(given);
		status = s->console.fault.status ? s->console.fault.status : show(a, s, given);
		if (!given->keep || !worth_keeping(a, s, status))
			return status;
		announce_cut(a, count);
		renew_until_signal(a, d, s, signals);
	}
	return given->withdraw ? withdraw(a, d, s) : EXIT_DONE;
}

static int put_run(const struct invocation *v)
{
	struct announce_args *given = v->args;
	struct session *s = v->context;
	struct announce a = {0};
	struct dirs d = {0};
	int status = check(given, s);

	given->input.dirs_apart = given->input.dirs.count > 0;
	if (status == 0)
		status = announce_init(&a, v);
	if (status == 0 && given->keep)
		connect_learn(s);
	if (status == 0)
		status = dirs_start(&d, &a, given, s);
	if (status == 0)
		status = announce_all(&a, &d, s, given);
	dirs_free(&d);
	announce_fini(&a);
	return status;
}

const struct subcommand cmd_put = {
	.name = "put",
	.operands = "HASH...",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "announce that this machine (or --ip) has it",
	.notes = "Exit status: 0 all stored, 4 refused, 6 no answer or too few servers, 7 part.",
	.options = {input_options, announce_options, options},
	.args_size = sizeof(struct announce_args),
	.run = put_run,
};
