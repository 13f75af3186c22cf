/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dht/put_keep.h"

#include "base/exitcode.h"
#include "sys/clock.h"
#include "cli/waiting.h"
#include "session/connect.h"

#define SILENT_MS  2000 /* while renewals fail, resolve the servers' names this often */
#define STALLED_MS 2000

static void on_result(void *keep, const struct dht_hash *, enum dht_keep_event event, uint8_t)
{
	const struct put_keep *k = keep;

	if (event == DHT_KEEP_LOST)
		console_note(&k->session->console,
			"the servers have lost announcements: announcing all hashes again");
}

int put_keep_start(
	struct put_keep *k, const struct announce *a, struct put_dirs *d, struct session *s)
{
	struct dht_put_options places[OPTS_TEXTS_MAX];
	size_t count = announce_places(a, places);

	static_assert(OPTS_TEXTS_MAX <= DHT_KEEP_PLACES_MAX,
		"libdht must accept as many addresses as --ip does");
	*k = (struct put_keep){.session = s, .dirs = d, .signals = -1};
	connect_learn(s);
	int err = dht_keep_open(s->dht, places, count, &k->set);
	if (err)
		return connect_fault(s, err);
	dht_keep_set_callback(k->set, on_result, k);
	return 0;
}

/* Runs one round of the event loop, and waits ms at most. Reports when renewals begin to fail, and
 * when they recover. lines is a further descriptor to wait for, or -1. Returns true if a signal has
 * come. */
static bool work(struct put_keep *k, int lines, uint64_t ms, struct dht_keep_state *now)
{
	const struct console *c = &k->session->console;
	bool signalled = put_dirs_work(k->dirs, k->signals, lines, ms);

	dht_keep_state(k->set, now);
	if (signalled)
		return true;
	if (k->started && now->error && !k->failing)
		console_note(c, "not renewed: %s: trying again", dht_strerror(now->error));
	if (k->started && !now->error && k->failing)
		console_note(c, "renewing works again");
	k->failing = now->error;
	if (k->failing)
		(void)dht_look_up_again(k->session->dht, SILENT_MS);
	return false;
}

/* Waits until each addition and removal was tried once. */
static bool settle_changes(struct put_keep *k, const char *label, struct dht_keep_state *now)
{
	struct progress progress;
	/* Run one round even if nothing is pending, so that a flood of input lines cannot starve
	 * the renewals. */
	bool signalled = work(k, -1, 0, now);
	size_t total = now->pending;

	session_progress(k->session, &progress, label);
	while (!signalled && now->pending > 0) {
		signalled = work(k, -1, UINT64_MAX, now);
		if (now->pending < total)
			progress_step(&progress, total - now->pending, total);
	}
	progress_end(&progress);
	return signalled;
}

bool put_keep_send(struct put_keep *k, struct announce *a)
{
	const struct input *in = &a->input;
	struct dht_keep_state now;
	int err = 0;

	for (size_t i = 0; i < in->count && err == 0; i++)
		err = in->minus[i] ? dht_keep_remove(k->set, &in->hashes[i], 1)
		                   : dht_keep_add(k->set, &in->hashes[i], 1);
	if (err) {
		connect_fault(k->session, err);
		return false;
	}
	if (settle_changes(k, "sending", &now))
		return true;
	/* A batch may both add and remove a hash. Both of its rows then show the final state. */
	for (size_t i = 0; i < in->count; i++)
		in->minus[i] = !dht_keep_has(k->set, &in->hashes[i], &a->statuses[i]);
	a->error = now.error;
	a->granted_ttl_s = now.ttl_s;
	return false;
}

/* Waits while the output's reader is far behind. The user is told once, if that takes long. */
static bool await_reader(struct put_keep *k)
{
	uint64_t tell_ms = clock_ms() + STALLED_MS;
	struct dht_keep_state now;

	while (backlog_is_full(&k->dirs->backlog)) {
		if (work(k, -1, STALLED_MS, &now))
			return true;
		if (k->told_stalled || clock_ms() < tell_ms || !backlog_is_full(&k->dirs->backlog))
			continue;
		k->told_stalled = true;
		console_warn(&k->session->console,
			"standard output is not read: renewals go on, but further input waits: "
			"read it, or send it to /dev/null");
	}
	return false;
}

bool put_keep_next(struct put_keep *k, struct input *in)
{
	struct dht_keep_state now;

	k->started = true;
	if (await_reader(k))
		return true;
	if (connect_is_lossy(k->session))
		input_widen(in);
	for (;;) {
		input_next(in, &k->session->console.fault);
		if (in->count > 0 || !in->lines)
			return false;
		waiting_for_input(in->lines->fd, "hashes");
		bool signalled = work(k, in->lines->fd, UINT64_MAX, &now);
		waiting_end();
		if (signalled)
			return true;
	}
}

void put_keep_stay(struct put_keep *k)
{
	struct dht_keep_state now;

	k->started = true;
	waiting_start("to renew what was announced; Ctrl-C ends this");
	while (!work(k, -1, UINT64_MAX, &now))
		;
	waiting_end();
}

int put_keep_withdraw(struct put_keep *k)
{
	struct dht_keep_state before, now;
	int status = EXIT_DONE;

	k->started = false;
	/* stop polling for signals: the pending one would end every further wait */
	k->signals = -1;
	k->dirs->told_broken = true;
	dht_keep_state(k->set, &before);
	dht_keep_clear(k->set);
	settle_changes(k, "withdrawing", &now);
	if (now.leaving > 0)
		status = now.leaving < before.hashes + before.leaving ? EXIT_PARTIAL
		                                                      : EXIT_NO_ANSWER;
	if (!put_dirs_withdraw(k->dirs) && status == EXIT_DONE)
		status = EXIT_PARTIAL;
	if (status != EXIT_DONE)
		console_note(&k->session->console,
			"some hashes could not be withdrawn: they expire by themselves");
	return status;
}
