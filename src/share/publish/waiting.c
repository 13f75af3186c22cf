/* SPDX-License-Identifier: BSD-2-Clause */
/* dht publish --wait: asks the followers again and again, and tells how it has ended. */
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/progress_table.h"
#include "share/publish/publication.h"
#include "sys/clock.h"
#include "tools/session/connect.h"

#define ROUND_MS   200   /* between two rounds, */
#define MACHINE_MS 5     /* and for each machine that is not done */
#define LAST_MS    10000 /* at least, for the ordinary record after the last batch */
#define UNDO_MS    60000 /* for the machines that had switched to go back */

struct waiter {
	struct publication *publication;
	struct console *console;
	struct fleet *fleet;
	struct progress_table table;
	uint64_t end_ms;
	int error;                      /* of the last round */
	char culprit[IP_TEXT_MAX + 40]; /* why the batches were stopped; or "" */
	struct rollout told;            /* the machines, as the log has them */
};

json_t *publication_document(const struct publication *p)
{
	json_t *document = progress_table_channel(&p->channel, &p->record);

	json_object_set_new(document, "changed", json_boolean(p->is_new));
	return document;
}

/* ---- Rounds ---- */

static void tell_machine(
	const struct console *c, const struct rollout_machine *m, const char *words)
{
	char at[IP_TEXT_MAX];

	ip_format(&m->at.ip, at);
	console_note(c, "%s%s: %s%s%s", at, words, report_state_name(m->report.state),
		m->report.reason[0] ? ": " : "", m->report.reason);
}

/* The reason of a machine that is fetching or stuck has figures that change all the time. */
static bool was_told(const struct rollout *told, const struct rollout_machine *m)
{
	bool has_figures = m->report.state == REPORT_FETCHING || m->report.state == REPORT_STUCK;

	for (const struct rollout_machine *old = told->machines; old < told->machines + told->count;
		old++)
		if (addr_equal(&old->at, &m->at))
			return old->report.state == m->report.state &&
			       (has_figures || strcmp(old->report.reason, m->report.reason) == 0);
	return false;
}

/* A terminal gets the whole table each time, and a log gets a line for each change. */
static void show_round(struct waiter *w)
{
	const struct rollout *found = &w->fleet->followers;

	if (w->table.is_live && found->count > 0)
		progress_table_show(&w->table, publication_document(w->publication), found, true);
	for (size_t i = 0; !w->table.is_live && i < found->count; i++)
		if (!was_told(&w->told, &found->machines[i]))
			tell_machine(w->console, &found->machines[i], "");
	rollout_fini(&w->told);
	if ((w->told.machines = calloc(found->count + 1, sizeof(*found->machines))) &&
		found->count > 0)
		memcpy(w->told.machines, found->machines,
			(w->told.count = found->count) * sizeof(*found->machines));
}

/* Returns false if the time is over. */
static bool next_round(struct waiter *w, bool pauses)
{
	const struct rollout *found = &w->fleet->followers;
	size_t open = found->count - rollout_count(found, REPORT_COMPLETE);
	uint64_t next_ms = clock_ms() + (pauses ? ROUND_MS + MACHINE_MS * open : 0);

	if (clock_left_ms(w->end_ms) == 0)
		return false;
	poll(NULL, 0, clock_left_ms(next_ms < w->end_ms ? next_ms : w->end_ms));
	w->error = fleet_poll(w->fleet, open == 0 ? FLEET_CONFIRM : FLEET_PUSH);
	return true;
}

static enum verdict judge(const struct waiter *w)
{
	return verdict_judge(&w->fleet->question, w->fleet->machines, w->fleet->count);
}

/* After the last batch, followers that take no turns can still fail. */
static bool has_late_failure(const struct waiter *w)
{
	const struct rollout *found = &w->fleet->followers;

	for (size_t i = 0; w->publication->batch.number != 0 && i < found->count; i++)
		if (found->machines[i].report.state == REPORT_FAILED &&
			found->machines[i].release == w->publication->record.sequence)
			return true;
	return false;
}

/* Returns whether the fleet has the release. */
static bool await_verdict(struct waiter *w)
{
	for (bool has_doubted = false; publication_check_not_overtaken(w->publication) == 0;) {
		enum verdict verdict = judge(w);
		show_round(w);
		if (verdict == VERDICT_DONE || has_late_failure(w))
			return verdict == VERDICT_DONE;
		if (verdict == VERDICT_IN_DOUBT && w->fleet->question.has_lookup && !has_doubted) {
			console_note(w->console,
				"a dht server has just restarted, and may have forgotten "
				"followers: waiting up to %d s for them",
				VERDICT_DOUBT_S);
			has_doubted = true;
		}
		if (verdict == VERDICT_UNCONFIRMED)
			w->error = fleet_poll(w->fleet, FLEET_CONFIRM);
		else if (!next_round(w, true))
			break;
	}
	return false;
}

/* ---- Batches ---- */

static void tell_last(const struct waiter *w)
{
	const struct fleet *c = w->fleet;
	char at[IP_TEXT_MAX];

	console_warn(w->console,
		"%zu follower%s of dht 0.5.0 or without dht share cannot take turns, and will "
		"switch last, all at once",
		w->publication->batch.last, w->publication->batch.last > 1 ? "s" : "");
	for (size_t i = 0; i < c->count; i++)
		if (batch_goes_last(&c->question, &c->machines[i])) {
			ip_format(&c->machines[i].at.ip, at);
			console_note(w->console, "%s will switch last", at);
		}
}

static size_t count_admitted(const struct fleet *c)
{
	size_t count = 0;

	for (size_t i = 0; i < c->count; i++)
		count += c->machines[i].is_admitted;
	return count;
}

/* Returns whether all batches have succeeded. Another publisher may have ended the trial. */
static bool await_batches(struct waiter *w)
{
	struct publication *p = w->publication;
	struct fleet *c = w->fleet;
	size_t last = 0;
	bool has_told_stuck = false;
	char at[IP_TEXT_MAX];

	while (publication_check_not_overtaken(p) == 0) {
		size_t admitted = count_admitted(c);
		enum batch_step step = channel_state_is_staged(&c->state)
		                               ? batch_decide(&p->batch, &c->question, c->machines,
							 c->count, clock_ms())
		                               : BATCH_FINISH;
		if (p->batch.last > last)
			tell_last(w);
		last = p->batch.last > last ? p->batch.last : last;
		show_round(w);
		if (p->batch.stuck > 0 && !has_told_stuck)
			console_warn(w->console,
				"only the first machine switches while another is unreachable, "
				"stopped or failing: repair that one, or repeat this with "
				"--ignore");
		has_told_stuck = has_told_stuck || p->batch.stuck > 0;
		if (step == BATCH_UNDO) {
			ip_format(&c->machines[p->batch.failed].at.ip, at);
			snprintf(w->culprit, sizeof(w->culprit), "%s has failed in its turn", at);
		}
		if (step != BATCH_WAIT)
			return step == BATCH_FINISH;
		if (!next_round(w, count_admitted(c) == admitted))
			break;
	}
	return false;
}

/* Counts the machines that were admitted, and have not gone back yet. */
static size_t count_returning(const struct waiter *w, bool with_failed)
{
	const struct fleet *c = w->fleet;
	size_t count = 0;

	for (const struct verdict_machine *m = c->machines; m < c->machines + c->count; m++) {
		enum verdict_state state = verdict_state(&c->question, m);
		bool has_switched = m->is_admitted || m->status.current == c->tried.sequence;
		bool is_stuck = state == VERDICT_SILENT || state == VERDICT_STOPPED ||
		                (state == VERDICT_AT_WORK &&
					m->status.report.state == REPORT_FAILED);
		count += has_switched && state != VERDICT_COMPLETE && state != VERDICT_OUT &&
		         (with_failed || !is_stuck);
	}
	return count;
}

static void undo(struct waiter *w, json_t *document)
{
	struct publication *p = w->publication;
	uint32_t tried = p->record.sequence;

	if (publication_undo(p) != 0)
		return;
	json_object_set_new(document, "undoneBy", json_integer(p->record.sequence));
	console_note(w->console, "release %u is given up, because %s: release %u leads back", tried,
		w->culprit[0]              ? w->culprit
		: clock_left_ms(w->end_ms) ? "a follower has failed"
					   : "the time is over",
		p->record.sequence);
	w->end_ms = clock_ms() + UNDO_MS;
	while (count_returning(w, false) > 0 && next_round(w, true))
		continue;
	if (count_returning(w, true) > 0)
		console_warn(w->console,
			"%zu of the machines that had switched are not back yet: see dht progress",
			count_returning(w, true));
	else
		console_note(w->console,
			"all machines that had switched are back: no rollback is needed");
}

/* ---- The end ---- */

/* A server that is full keeps what it has, so only a new record shows it. */
static bool is_directory_full(const struct publication *p)
{
	const struct dht_hash key = record_key(&p->channel, RECORD_DONE, randombytes_random());

	return dht_put(p->session->dht, &key, 1, &(struct dht_put_options){.ttl_s = 1}, NULL,
		       NULL) == DHT_ERR_FULL;
}

static void tell_why_not(const struct waiter *w)
{
	const struct publication *p = w->publication;
	const struct rollout *found = &w->fleet->followers;
	size_t done = rollout_count(found, REPORT_COMPLETE);
	size_t gone = rollout_count(found, REPORT_UNREACHABLE) +
	              rollout_count(found, REPORT_INTERRUPTED);
	enum verdict verdict = judge(w);

	for (size_t i = 0; !progress_table_is_used(w->console) && i < found->count - done; i++)
		tell_machine(w->console, &found->machines[i], " is not done");
	if (found->count == 0 || found->count < p->given->expected)
		console_note(w->console, "too few machines follow the channel: %zu of %u expected",
			found->count, p->given->expected ? p->given->expected : 1);
	else if (verdict != VERDICT_OPEN)
		console_warn(w->console, "all followers that the directory names have switched, "
					 "but it may have forgotten others: run it again");
	else if (p->batch.number == 0)
		console_note(w->console, "%zu of %zu machines are not done%s%s",
			found->count - done, found->count,
			gone < found->count - done ? ", and go on trying" : "",
			gone > 0 ? "; --ignore passes over one that is gone" : "");
	if (is_directory_full(p))
		console_warn(w->console, "the directory is full, so machines cannot announce the "
					 "release's files: see dhtctl status on the servers");
}

/* The machines are shown as they were when the rollout ended, and not as they are after an undo. */
static int conclude(struct waiter *w, bool is_done)
{
	struct publication *p = w->publication;
	json_t *document = publication_document(p);
	bool is_table = progress_table_is_used(w->console);

	if (is_table)
		progress_table_show(&w->table, json_incref(document), &w->told, false);
	if (w->table.is_live && w->table.was_shown)
		console_note(w->console, "the channel is %s", p->channel.text);
	if (!is_done && w->error == 0)
		tell_why_not(w);
	else if (is_done && !is_table)
		console_note(w->console, "all followers have switched: %zu", w->told.count);
	int error = is_done ? 0 : w->error;
	if (error != 0 && p->batch.number != 0)
		console_warn(w->console, "the directory cannot be asked: %s", dht_strerror(error));
	if (!is_done && p->batch.number != 0)
		undo(w, document);
	else if (error != 0)
		connect_fault(p->session, error);
	if (console_json(w->console) && p->fault->status == 0)
		progress_table_show(&w->table, json_incref(document), &w->told, false);
	json_decref(document);
	return p->fault->status ? p->fault->status : is_done ? EXIT_DONE : EXIT_PARTIAL;
}

int publication_await(struct publication *p)
{
	struct console *c = &p->session->console;
	struct waiter w = {p, c, &p->fleet,
		{c, &p->fleet.state, .is_live = progress_table_is_used(c) && isatty(STDOUT_FILENO)},
		.end_ms = clock_ms() + p->given->wait_ms};
	bool is_done = p->batch.number == 0 || (await_batches(&w) && publication_finish(p) == 0);

	if (is_done && p->batch.number != 0 && w.end_ms < clock_ms() + LAST_MS)
		w.end_ms = clock_ms() + LAST_MS;
	is_done = is_done && await_verdict(&w);
	int status = p->fault->status ? p->fault->status : conclude(&w, is_done);
	rollout_fini(&w.told);
	return status;
}
