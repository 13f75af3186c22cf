/* SPDX-License-Identifier: BSD-2-Clause */
/* dht want: waits until somebody has a hash; --follow prints every change. */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "cli/cells.h"
#include "cli/interrupt.h"
#include "cli/text.h"
#include "cli/waiting.h"
#include "tools/dht/commands.h"
#include "session/connect.h"
#include "session/input.h"
#include "session/session.h"

#define WAIT_MAX_MS (UINT32_MAX - 1) /* libdht takes UINT32_MAX for 'for ever' */
#define QUIET_MS    1000             /* watches fail in batches: wait this long, then warn once */

struct want_args {
	struct input_args input;
	uint32_t wait_ms;
	bool follow;
};

static const struct opt options[] = {
	{"wait", 0, OPT_MS, "T", "give up after this time (never)",
		offsetof(struct want_args, wait_ms), 1, WAIT_MAX_MS, NULL},
	{"follow", 0, OPT_FLAG, NULL, "print every change, until interrupted",
		offsetof(struct want_args, follow), 0, 0, NULL},
	{},
};

/* ---- The first provider ---- */

/* Whether no server has answered. Then it is not known whether anybody has the hash. */
static bool nothing_answered(const struct session *s)
{
	struct dht_trip trip;

	dht_last_trip(s->dht, &trip);
	return trip.round_trip_us == 0;
}

static int wait_first(struct session *s, const struct input *in, uint32_t wait_ms)
{
	bool with_hash = in->count > 1 || in->listed;
	struct dht_provider provider = {};
	char span[TEXT_DURATION_MAX];
	struct column columns[FOUND_COLUMNS];
	struct renderer r;
	size_t which = 0;

	waiting_start("until somebody has %s", in->count == 1 ? "the hash" : "one of the hashes");
	int err = dht_want(
		s->dht, in->hashes, in->count, wait_ms ? wait_ms : UINT32_MAX, &which, &provider);
	waiting_end();
	if (err == DHT_ERR_TIMEOUT && wait_ms && nothing_answered(s))
		return connect_silence(s, wait_ms);
	text_micros((uint64_t)wait_ms * 1000, span);
	if (err == DHT_ERR_TIMEOUT && wait_ms)
		return fault_set(&s->console.fault, EXIT_NO_ANSWER, "nobodyInTime",
			connect_is_unjoined(s) ? CONNECT_UNJOINED : NULL, "nobody had %s within %s",
			in->count == 1 ? "it" : "any of them", span);
	if (err)
		return connect_fault(s, err);
	found_columns(columns, with_hash, input_name(in, which));
	render_start(&r, &s->console, columns, "results");
	show_found(&r, &in->hashes[which], input_name(in, which), &provider, 1, NULL);
	return render_end(&r, EXIT_DONE);
}

/* ---- Every change ---- */

static json_t *place_of(const json_t *event, const char *key)
{
	return cell_place(json_object_get(event, key), "ip");
}

static const struct column event_columns[] = {
	{.key = "event"}, {.key = "hash"}, {.key = "provider", .value = place_of}, {}};

struct follow {
	struct session *session;
	size_t hashes, watched; /* number of hashes, and how many are still watched */
	size_t told;            /* the value of watched at the last warning */
	int64_t tell_ms;        /* when to warn of failed watches; 0: no need */
	int error;
	int output_status; /* EXIT_FAILED: the output failed */
};

static const char *event_name(enum dht_event_kind kind)
{
	switch (kind) {
	case DHT_APPEARED: return "appeared";
	case DHT_WITHDRAWN: return "withdrawn";
	case DHT_EXPIRED: return "expired";
	case DHT_WATCH_ENDED: break;
	}
	return "ended";
}

/* One watched hash. */
struct followed {
	struct follow *all;
	struct dht_request *request; /* NULL: the watch has ended */
};

/* Prints each event as a document of its own. */
static void on_event(void *arg, const struct dht_hash *hash, enum dht_event_kind kind, int error,
	const struct dht_provider *provider)
{
	struct followed *one = arg;
	struct follow *f = one->all;

	if (kind == DHT_WATCH_ENDED) {
		one->request = NULL;
		f->error = error;
		f->watched--;
		f->tell_ms = (int64_t)clock_boot_ms() + QUIET_MS;
		return;
	}
	f->output_status = render_event(&f->session->console, event_columns,
		json_pack("{s:s, s:o, s:o}", "event", event_name(kind), "hash", hash_json(hash),
			"provider", provider_json(provider)));
}

/* Warns if some watches have failed since the last warning. If all have, the command fails with an
 * error instead. */
static void tell_ends(struct follow *f)
{
	if (f->watched > 0 && f->watched < f->told)
		console_warn(&f->session->console, "%zu of %zu hashes are not watched: %s",
			f->hashes - f->watched, f->hashes, dht_strerror(f->error));
	f->told = f->watched;
	f->tell_ms = 0;
}

/* Returns the timeout for poll(): libdht's timeout, or the time until end if that is shorter. end
 * is 0 for no deadline. */
static int pause_ms(const struct dht *d, int64_t end)
{
	int pause = dht_timeout_ms(d);
	int64_t left = end ? end - (int64_t)clock_boot_ms() : INT32_MAX;

	if (left < 0)
		left = 0;
	if (left > INT_MAX)
		left = INT_MAX;
	return pause < 0 || left < pause ? (end ? (int)left : pause) : pause;
}

/* After this long without a reply, the servers' names are resolved again. A watch contacts its
 * server every 10 s. */
#define SILENT_MS 15000

static int follow_loop(struct follow *f, int signals, uint32_t wait_ms)
{
	struct dht *d = f->session->dht;
	/* The output is polled to notice when its reader has closed the pipe. */
	struct pollfd fds[3] = {{.fd = dht_fd(d), .events = POLLIN},
		{.fd = signals, .events = POLLIN}, {.fd = fileno(f->session->console.out)}};
	int64_t end = wait_ms ? (int64_t)clock_boot_ms() + wait_ms : 0;

	while (f->watched > 0 && f->output_status == 0) {
		int64_t next = f->tell_ms && (!end || f->tell_ms < end) ? f->tell_ms : end;

		if (poll(fds, 3, pause_ms(d, next)) < 0 && errno != EINTR)
			return connect_fault(f->session, DHT_ERR_SYSTEM);
		if (fds[1].revents || fds[2].revents || (end && (int64_t)clock_boot_ms() >= end))
			return EXIT_DONE;
		if (dht_process(d) != 0)
			return connect_fault(f->session, DHT_ERR_SYSTEM);
		if (f->tell_ms <= (int64_t)clock_boot_ms())
			tell_ends(f);
		(void)dht_look_up_again(d, SILENT_MS);
	}
	return f->output_status ? f->output_status : connect_fault(f->session, f->error);
}

static int follow_all(struct session *s, const struct input *in, uint32_t wait_ms)
{
	struct follow f = {.session = s, .hashes = in->count, .told = in->count};
	struct followed *each = calloc(in->count + 1, sizeof(*each));
	int signals = interrupt_open(), status;

	for (size_t i = 0; i < in->count && signals >= 0 && each; i++) {
		each[i].all = &f;
		each[i].request = dht_start_watch(s->dht, &in->hashes[i], on_event, &each[i]);
		f.watched += each[i].request != NULL;
	}
	waiting_start("for changes; Ctrl-C ends this");
	if (f.watched == in->count && in->count > 0)
		status = follow_loop(&f, signals, wait_ms);
	else
		status = connect_fault(s, DHT_ERR_SYSTEM);
	waiting_end();
	tell_ends(&f);
	/* Cancel the watches. Otherwise the server keeps them for a minute, and they count against
	 * its limit. */
	for (size_t i = 0; i < in->count && each; i++)
		if (each[i].request)
			dht_cancel(s->dht, each[i].request);
	(void)dht_process(s->dht);
	dht_close(s->dht); /* close it here, because its callbacks use the local f */
	s->dht = NULL;
	free(each);
	fd_close(signals);
	return status;
}

static int want_run(const struct invocation *v)
{
	const struct want_args *given = v->args;
	struct session *s = v->context;
	struct input in;
	int status;

	s->only_looks_up = true;
	if (given->follow && session_no_base(s, "--follow") != 0)
		return s->console.fault.status;
	status = input_collect(
		&in, &given->input, v->argc, v->argv, STDIN_FILENO, &s->console.fault);
	if (status == 0 && in.count == 0)
		status = fault_set(&s->console.fault, EXIT_USAGE, "usage", NULL,
			"there is no hash to wait for");
	if (status == 0)
		status = connect_open(s);
	if (status == 0) {
		connect_learn(s);
		status = given->follow ? follow_all(s, &in, given->wait_ms)
		                       : wait_first(s, &in, given->wait_ms);
	}
	status = input_status(&in, status);
	input_free(&in);
	return status;
}

const struct subcommand cmd_want = {
	.name = "want",
	.operands = "HASH...",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "wait for a provider of a hash, and print it",
	.brief = "wait for a provider",
	.notes = "--follow prints each change: appeared, withdrawn or expired, HASH and provider.\n"
		 "Exit status: 0 found, 6 no provider within --wait.",
	.options = {input_options, options},
	.args_size = sizeof(struct want_args),
	.example = "dht want --wait 10m da39a3ee5e6b4b0d3255bfef95601890afd80709",
	.run = want_run,
};
