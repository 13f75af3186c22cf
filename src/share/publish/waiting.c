/* SPDX-License-Identifier: BSD-2-Clause */
/* dht publish --wait: asks the followers again and again, and does what lead.h says. */
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/channel/history_fetch.h"
#include "share/publish/publication.h"
#include "sys/clock.h"

/* A round can block for longer than a cancelled job may live, so this text is always ready. */
static _Atomic(char *) farewell;

/* The signal then ends the process as its caller expects, unless that is process 1. */
static void on_signal(int number)
{
	const char *text = farewell;

	if (text)
		(void)!write(STDERR_FILENO, text, strlen(text));
	raise(number);
	_exit(EXIT_FAILED);
}

/* A shell starts a background job with SIGINT ignored, and nohup ignores SIGHUP. */
static void catch_signal(int number)
{
	struct sigaction action;

	if (sigaction(number, NULL, &action) != 0 || action.sa_handler == SIG_IGN)
		return;
	action = (struct sigaction){
		.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND | SA_NODEFER};
	sigaction(number, &action, NULL);
}

static void set_farewell(char *text)
{
	free(atomic_exchange(&farewell, text));
}

/* Call it before a failure is told. A server that is full keeps what it has, so only a new record
 * shows it. */
static void probe_servers(struct teller *t)
{
	const struct publication *p = t->publication;
	const struct dht_hash key = record_key(
		&p->channel, RECORD_UNSERVED_DONE, randombytes_random());

	if (!t->document && t->error == 0)
		t->are_servers_full = dht_put(p->session->dht, &key, 1,
					      &(struct dht_put_options){.ttl_s = 1}, NULL,
					      NULL) == DHT_ERR_FULL;
}

/* A command that has taken over a rollback has not seen which release that leaves. */
static void learn_left_release(struct publication *p)
{
	const struct way back = way_out_of_lead(&p->lead, &p->fleet.view, &p->history).back;
	struct history_fetch fetch = {&p->channel, .near = &p->near};

	if (back.kind != WAY_CANCEL || back.sequence != 0 || p->lead.end == LEAD_REVERTED)
		return;
	if (history_fetch_from(&fetch, p->session->dht, &p->fleet.view) == 0)
		p->history = fetch.history;
}

static int conclude(struct teller *t)
{
	if (!lead_has_succeeded(&t->publication->lead)) {
		probe_servers(t);
		learn_left_release(t->publication);
	}
	return teller_conclude(t);
}

static bool sign_next(struct teller *t)
{
	bool is_reverting = lead_is_reverting(&t->publication->lead);

	if (is_reverting) {
		probe_servers(t);
		teller_abort(t);
	}
	if (publication_sign_next(t->publication) != 0)
		return false;
	if (is_reverting)
		teller_revert(t);
	return true;
}

/* Returns false when there is no more to do. */
static bool do_step(struct teller *t, enum lead_step step)
{
	struct publication *p = t->publication;

	switch (step) {
	case LEAD_POLL:
		/* From far away, the lookups fill the pause. The machines are asked no sooner. */
		poll(NULL, 0,
			clock_left_ms(p->lead.poll_ms - MIN(p->fleet.lookup_ms, p->lead.poll_ms)));
		t->error = fleet_poll(&p->fleet, FLEET_PUSH);
		return true;
	case LEAD_STAGE:
	case LEAD_PROMOTE:
	case LEAD_REVERT: return sign_next(t);
	default: return false;
	}
}

int publication_await(struct publication *p)
{
	struct console *c = &p->session->console;
	struct teller t = {p, c,
		.table = {c, &p->fleet.view.state,
			.is_live = progress_table_is_used(c) && isatty(STDOUT_FILENO)}};
	enum lead_step step;

	catch_signal(SIGINT);
	catch_signal(SIGTERM);
	catch_signal(SIGHUP);
	do {
		step = lead_next(&p->lead, &p->fleet.view, clock_ms(), (uint64_t)time(NULL));
		set_farewell(teller_write_farewell(&t));
		teller_show_round(&t);
	} while (do_step(&t, step));
	set_farewell(NULL);
	int status = publication_check_not_overtaken(p);
	if (p->fault->status == 0)
		status = conclude(&t);
	json_decref(t.document);
	free(t.notes);
	rollout_fini(&t.told);
	return p->fault->status ? p->fault->status : status;
}
