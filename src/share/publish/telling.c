/* SPDX-License-Identifier: BSD-2-Clause */
/* dht publish --wait: what the user reads meanwhile, and at the end. */
#include <sodium.h>
#include <stdlib.h>

#include "base/exitcode.h"
#include "share/publish/advice.h"
#include "share/publish/publication.h"
#include "tools/session/connect.h"

json_t *publication_document(const struct publication *p)
{
	json_t *document = progress_table_channel(&p->channel, &p->lead.plan.record);

	json_object_set_new(document, "changed", json_boolean(p->lead.plan.is_new));
	return document;
}

struct name {
	char text[IP_TEXT_MAX];
};

static struct name name_of(const struct addr *at)
{
	struct name name;

	ip_format(&at->ip, name.text);
	return name;
}

/* ---- The machines ---- */

static void tell_machine(
	const struct console *c, const struct rollout_machine *m, const char *words)
{
	console_note(c, "%s%s: %s%s%s", name_of(&m->at).text, words,
		report_state_name(m->report.state), m->report.reason[0] ? ": " : "",
		m->report.reason);
}

/* The reason of a machine that is fetching or stuck has figures that change all the time. Several
 * followers may have one address. */
static bool was_told(const struct rollout *told, const struct rollout_machine *m)
{
	bool has_figures = m->report.state == REPORT_FETCHING || m->report.state == REPORT_STUCK;

	for (size_t i = 0; i < told->count; i++) {
		const struct report *old = &told->machines[i].report;
		if (!addr_equal(&told->machines[i].at, &m->at) || old->state != m->report.state)
			continue;
		if (has_figures || strcmp(old->reason, m->report.reason) == 0)
			return true;
	}
	return false;
}

/* A terminal gets the whole table each time, and a log gets a line for each change. */
static void show_machines(struct teller *t)
{
	const struct rollout *found = &t->publication->fleet.followers;

	if (t->table.is_live && found->count > 0)
		progress_table_show(&t->table, publication_document(t->publication), found, true);
	for (size_t i = 0; !t->table.is_live && i < found->count; i++)
		if (!was_told(&t->told, &found->machines[i]))
			tell_machine(t->console, &found->machines[i], "");
	rollout_fini(&t->told);
	if (found->count == 0 ||
		!(t->told.machines = calloc(found->count, sizeof(*found->machines))))
		return;
	t->told.count = found->count;
	memcpy(t->told.machines, found->machines, found->count * sizeof(*found->machines));
}

/* ---- What the batches wait for ---- */

static void tell_order(struct teller *t)
{
	const struct fleet_view *v = &t->publication->fleet.view;
	const struct batch_tally *tally = &t->publication->lead.batch.tally;

	if (tally->last > t->last)
		console_warn(t->console,
			"%zu follower%s of dht 0.5.0 or without dht share cannot take turns, and "
			"will switch last, all at once",
			tally->last, tally->last > 1 ? "s" : "");
	for (size_t i = 0; i < v->count; i++) {
		const struct verdict_machine *m = &v->machines[i];
		if (tally->last > t->last && batch_goes_last(&v->question, m))
			console_note(t->console, "%s will switch last", name_of(&m->at).text);
		if (tally->broken > t->broken && m->command == COMMAND_FAILED &&
			m->status.takes_turns && !m->turn.is_given)
			console_warn(t->console,
				"the command of %s is failing already, so that machine goes first; "
				"--ignore passes over it",
				name_of(&m->at).text);
	}
	if (tally->last > t->last)
		t->last = tally->last;
	if (tally->broken > t->broken)
		t->broken = tally->broken;
}

static void tell_held_by(const struct teller *t, const struct verdict_machine *m)
{
	const char *trouble = "does not begin the release";

	if (m->turn.trouble == TROUBLE_SILENT)
		trouble = "is unreachable";
	else if (m->turn.trouble == TROUBLE_STOPPED)
		trouble = "has no running follower";
	else if (m->turn.trouble == TROUBLE_FAILING)
		trouble = "cannot get the files";
	console_warn(t->console,
		"no machine gets a turn while %s %s: repair it, or repeat this with --ignore %s%s",
		name_of(&m->at).text, trouble,
		m->turn.trouble == TROUBLE_SILENT ? "unreachable" : name_of(&m->at).text,
		t->publication->given->expected > 1 ? ", and lower --expect if that counts it"
						    : "");
}

static void tell_hold(struct teller *t)
{
	const struct fleet_view *v = &t->publication->fleet.view;
	const struct batch *b = &t->publication->lead.batch;
	size_t held_by = b->hold == BATCH_MACHINE ? b->held_by : 0;

	if (b->hold == t->hold && held_by == t->held_by)
		return;
	t->hold = b->hold;
	t->held_by = held_by;
	switch (b->hold) {
	case BATCH_MACHINE: tell_held_by(t, &v->machines[held_by]); break;
	case BATCH_NO_SERVER:
		console_warn(t->console,
			"no machine gets a turn while the directory cannot be asked: see dht ping");
		break;
	case BATCH_IN_DOUBT:
		console_warn(t->console,
			"no machine gets a turn for up to %d s, because a dht server has just "
			"restarted, and may have forgotten followers: --expect with their number "
			"ends the wait",
			VERDICT_DOUBT_S);
		break;
	case BATCH_TOO_FEW:
		console_warn(t->console,
			"no machine gets a turn while too few follow the channel: %zu of %zu "
			"expected; start the others, or change --expect",
			b->tally.counted,
			v->question.expected ? v->question.expected : VERDICT_EXPECTED);
		break;
	case BATCH_CUT_OFF:
		console_warn(t->console,
			"nothing is signed while %zu machines are unreachable, because this one "
			"may be cut off: if they are gone, repeat this with --ignore",
			b->tally.silent + b->tally.never_heard);
		break;
	default: break;
	}
}

static enum verdict judge(const struct teller *t)
{
	const struct fleet_view *v = &t->publication->fleet.view;

	return verdict_judge(&v->question, v->machines, v->count);
}

static void tell_doubt(struct teller *t)
{
	if (t->has_doubted || !t->publication->fleet.view.question.has_lookup ||
		judge(t) != VERDICT_IN_DOUBT)
		return;
	console_note(t->console,
		"a dht server has just restarted, and may have forgotten followers: waiting up to "
		"%d s for them",
		VERDICT_DOUBT_S);
	t->has_doubted = true;
}

/* The table stays as it was when the release was aborted. */
void teller_show_round(struct teller *t)
{
	const struct lead *l = &t->publication->lead;
	const struct fleet_view *v = &t->publication->fleet.view;

	if (lead_is_overtaken(l, &v->state))
		return;
	if (!t->document)
		show_machines(t);
	if (l->phase == LEAD_VERDICT)
		tell_doubt(t);
	if (!t->document && (l->phase == LEAD_FORWARD || l->plan.step == PLAN_STAGE_REVERT))
		tell_order(t);
	if (l->phase == LEAD_FORWARD || l->phase == LEAD_REVERTING)
		tell_hold(t);
}

/* ---- The verdict ---- */

/* A server that is full keeps what it has, so only a new record shows it. */
static bool is_directory_full(const struct publication *p)
{
	const struct dht_hash key = record_key(&p->channel, RECORD_DONE, randombytes_random());

	return dht_put(p->session->dht, &key, 1, &(struct dht_put_options){.ttl_s = 1}, NULL,
		       NULL) == DHT_ERR_FULL;
}

static void tell_not_done(const struct teller *t)
{
	const struct rollout *found = &t->publication->fleet.followers;
	size_t open = found->count - rollout_count(found, REPORT_COMPLETE);

	for (size_t i = 0; i < open; i++)
		tell_machine(t->console, &found->machines[i], " is not done");
}

static void tell_why_not(const struct teller *t)
{
	const struct publication *p = t->publication;
	const struct rollout *found = &p->fleet.followers;
	size_t done = rollout_count(found, REPORT_COMPLETE);
	size_t gone = rollout_count(found, REPORT_UNREACHABLE) +
	              rollout_count(found, REPORT_INTERRUPTED);

	if (!progress_table_is_used(t->console))
		tell_not_done(t);
	if (found->count == 0 || found->count < p->given->expected)
		console_note(t->console, "too few machines follow the channel: %zu of %u expected",
			found->count, p->given->expected ? p->given->expected : VERDICT_EXPECTED);
	else if (judge(t) == VERDICT_IN_DOUBT)
		console_warn(t->console, "all followers that the directory names have switched, "
					 "but it may have forgotten others: run it again");
	else if (p->lead.end == LEAD_NOT_DONE)
		console_note(t->console, "%zu of %zu machines are not done%s%s",
			found->count - done, found->count,
			gone < found->count - done ? ", and go on trying" : "",
			gone > 0 ? "; --ignore passes over one that is gone" : "");
	if (is_directory_full(p))
		console_warn(t->console, "the directory is full, so machines cannot announce the "
					 "release's files: see dhtctl status on the servers");
}

static void tell_verdict(struct teller *t, bool is_done)
{
	struct publication *p = t->publication;
	bool is_table = progress_table_is_used(t->console);

	t->document = publication_document(p);
	if (is_table)
		progress_table_show(&t->table, json_incref(t->document), &t->told, false);
	if (t->table.is_live && t->table.was_shown)
		console_note(t->console, "the channel is %s", p->channel.text);
	if (is_done && !is_table)
		console_note(t->console, "all followers have switched: %zu", t->told.count);
	if (is_done)
		return;
	if (t->error == 0)
		tell_why_not(t);
	else if (p->lead.plan.record.is_staged)
		console_warn(
			t->console, "the directory cannot be asked: %s", dht_strerror(t->error));
	else
		connect_fault(p->session, t->error);
}

/* ---- The revert ---- */

struct cause {
	char text[IP_TEXT_MAX + 64];
};

static struct cause cause_of(const struct publication *p)
{
	struct cause cause = {"the time is over"};

	if (p->lead.cause == LEAD_TURN_FAILED)
		sprintf(cause.text, "%s has failed in its turn",
			name_of(&p->fleet.view.machines[p->lead.culprit].at).text);
	else if (p->lead.cause == LEAD_MANY_DIED)
		strcpy(cause.text, "more than a batch of machines have gone silent with it");
	else if (p->lead.cause == LEAD_LAST_FAILED)
		strcpy(cause.text, "a follower has failed");
	return cause;
}

void teller_give_up(struct teller *t)
{
	if (!t->document)
		tell_verdict(t, false);
}

void teller_lead_back(struct teller *t)
{
	const struct publication *p = t->publication;
	const struct record *back = &p->lead.own;

	if (!back->is_staged)
		json_object_set_new(t->document, "undoneBy", json_integer(back->sequence));
	if (json_object_get(t->document, "reason"))
		return;
	json_object_set_new(t->document, "reason", json_string(cause_of(p).text));
	console_note(t->console, "release %u is given up, because %s: release %u leads back%s",
		p->lead.plan.record.sequence, cause_of(p).text, back->sequence,
		back->is_staged ? ", in batches" : "");
}

static void tell_returned(const struct teller *t)
{
	const struct publication *p = t->publication;
	size_t count = lead_count_returning(&p->fleet.view, true);

	if (count > 0)
		console_warn(t->console,
			"%zu of the machines that had switched are not back yet: see dht progress",
			count);
	else
		console_note(t->console,
			"all machines that had switched are back%s: no rollback is needed",
			p->given->ignored.count > 0
				? ", except for any that --ignore has passed over"
				: "");
}

/* The former release itself may be lost, if it was overtaken before it had arrived anywhere. */
static void tell_stopped(const struct teller *t)
{
	const struct publication *p = t->publication;
	bool lacks_files = false;

	for (size_t i = 0; i < p->fleet.view.count; i++)
		if (p->fleet.view.machines[i].turn.trouble == TROUBLE_FAILING)
			lacks_files = p->lead.cause == LEAD_TIMED_OUT;
	console_warn(t->console, "the way back is stopped, because %s", cause_of(p).text);
	if (lacks_files)
		console_warn(t->console, "some machines cannot get the former files: if nobody has "
					 "them, choose another release with --rollback --to");
}

/* ---- The end ---- */

static void tell_fleet_left(const struct publication *p, const struct console *c)
{
	advice_tell_releases(c, &p->fleet.followers);
	if (p->lead.phase == LEAD_RETURNING || p->lead.phase == LEAD_VERDICT)
		console_note(c, "the others switch to release %u by themselves: see dht progress",
			p->lead.own.sequence);
	else
		advice_tell_commands(c, &p->fleet.view.state);
}

static void tell_end(const struct teller *t)
{
	const struct publication *p = t->publication;
	uint32_t sequence = p->lead.plan.record.sequence;

	switch (p->lead.end) {
	case LEAD_REVERTED: tell_returned(t); return;
	case LEAD_NOT_DONE:
		if (p->lead.stands)
			console_note(t->console,
				"release %u has succeeded in all turns, and is not taken back",
				sequence);
		return;
	case LEAD_NOT_PROMOTED:
		console_warn(t->console,
			"release %u has succeeded in all turns, and is not taken back, but it is "
			"still staged, because %s",
			sequence, cause_of(p).text);
		break;
	case LEAD_NO_FORMER:
		console_warn(t->console,
			"release %u is stopped, because %s, and there is no release to go back to",
			sequence, cause_of(p).text);
		break;
	case LEAD_CUT_OFF:
		console_warn(t->console,
			"release %u is stopped, because %s. The way back is not signed, because "
			"this machine may be cut off from the directory or from the fleet",
			sequence, cause_of(p).text);
		break;
	case LEAD_ROLLBACK_STOPPED: tell_stopped(t); break;
	default: return;
	}
	tell_fleet_left(p, t->console);
}

/* The machines are shown as they were when the release was aborted, and not as they are now. */
int teller_conclude(struct teller *t)
{
	struct publication *p = t->publication;
	bool is_done = p->lead.end == LEAD_DONE;

	if (!t->document)
		tell_verdict(t, is_done);
	else if (p->lead.end == LEAD_ROLLBACK_STOPPED)
		tell_not_done(t);
	tell_end(t);
	if (!is_done && p->lead.cause != LEAD_NO_CAUSE && !json_object_get(t->document, "reason"))
		json_object_set_new(t->document, "reason", json_string(cause_of(p).text));
	if (console_json(t->console) && p->fault->status == 0)
		progress_table_show(&t->table, json_incref(t->document), &t->told, false);
	return is_done ? EXIT_DONE : EXIT_PARTIAL;
}

char *teller_write_farewell(const struct teller *t)
{
	const struct record *own = &t->publication->lead.own;
	struct console c = {t->console->program, .output = OUTPUT_PLAIN};
	char *text = NULL;
	size_t len;

	if (!(c.err = open_memstream(&text, &len)))
		return NULL;
	if (own->is_staged)
		console_note(&c,
			"interrupted: no further machine gets a turn for release %u, and those in "
			"their turn finish it by themselves",
			own->sequence);
	else
		console_note(&c, "interrupted: release %u is published", own->sequence);
	tell_fleet_left(t->publication, &c);
	fclose(c.err);
	return text;
}
