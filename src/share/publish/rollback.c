/* SPDX-License-Identifier: BSD-2-Clause */
/* dht publish --rollback: chooses the release to which the fleet goes back. */
#include "base/exitcode.h"
#include "base/hex.h"
#include "share/channel/history_fetch.h"
#include "share/publish/publication.h"

static const uint8_t no_list[32];

static void use_list(struct publication *p, const uint8_t list[static 32])
{
	p->list.len = sizeof(no_list);
	memcpy(p->list.bytes, list, sizeof(no_list));
}

static bool is_finished(const struct history *h, const struct record *r)
{
	return !r->is_staged && !history_classify(h, r).is_given_up;
}

/* Rollbacks repeat a label, so this takes the first release that has it. */
static int find_labelled(struct publication *p, const struct history *h, bool must_be_finished)
{
	const struct record *found = NULL;

	for (const struct record *r = h->records; r < h->records + h->count; r++) {
		if (strcmp(r->label.text, p->given->to) != 0 ||
			(must_be_finished && !is_finished(h, r)))
			continue;
		if (found && !record_has_list(found, r->list))
			return fault_set(p->fault, EXIT_USAGE, "usage",
				"give --to a number from dht releases",
				"nothing is changed, because the releases %u and %u have the label "
				"%s, and different files",
				r->sequence, found->sequence, p->given->to);
		found = r;
	}
	p->to = found ? found->sequence : 0;
	return 0;
}

static void warn_if_given_up(struct publication *p, const struct history *h, const struct record *r)
{
	for (const struct record *same = h->records; same < h->records + h->count; same++)
		if (record_has_list(same, r->list) && is_finished(h, same))
			return;
	if (history_classify(h, r).is_given_up)
		snprintf(p->warning, sizeof(p->warning),
			"release %u was given up, so its files may be bad: dht releases lists the "
			"others",
			r->sequence);
}

/* A job that is tried again gives its label to other files, after a try that was aborted. */
static int choose_named(struct publication *p, const struct history *h)
{
	if (p->to == 0 && find_labelled(p, h, true) != 0)
		return p->fault->status;
	if (p->to == 0 && find_labelled(p, h, false) != 0)
		return p->fault->status;
	const struct record *r = history_find(h, p->to);
	if (!r)
		return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease", "dht releases lists them",
			"no machine knows a release %s of %s", p->given->to, p->channel.text);
	warn_if_given_up(p, h, r);
	use_list(p, r->list);
	return 0;
}

/* Returns the number of the newest finished release with this list, or 0. */
static uint32_t find_number(const struct history *h, const uint8_t list[static 32])
{
	for (const struct record *r = h->records; r < h->records + h->count; r++)
		if (!r->is_staged && record_has_list(r, list))
			return r->sequence;
	return 0;
}

/* Returns the files that the fleet had before it first got those of r; zeros if there are none. The
 * previous files of r itself may be those that a rollback has left. */
static const uint8_t *find_further_back(const struct history *h, const struct record *r)
{
	for (const struct record *old = h->records; old < h->records + h->count; old++)
		if (!old->is_staged && record_has_list(old, r->list))
			r = old;
	return record_has_previous(r) ? r->previous : no_list;
}

/* The earlier files may also have come from a reverted commit, or from a failure in batches. */
static int refuse_second(struct publication *p, const struct history *h)
{
	const struct console *c = &p->session->console;
	const struct record *newest = &p->fleet.view.state.record;
	bool can_undo = history_classify(h, newest).kind != CHANGE_REVERT &&
	                record_has_previous(newest);
	const uint8_t *list = can_undo ? newest->previous : find_further_back(h, newest);
	uint32_t number = find_number(h, list);
	char other[sizeof("--list ") + 2 * sizeof(no_list)] = "--rollback --to N";

	advice_tell(c, &p->advice, "to keep the newest release", "--continue", newest->sequence);
	if (number != 0) {
		sprintf(other, "--rollback --to %u", number);
		advice_tell(c, &p->advice,
			can_undo ? "to undo the newest release" : "to go one release further back",
			"--rollback --to", number);
	} else if (memcmp(list, no_list, sizeof(no_list)) != 0) {
		/* The history has been lost, but the record names those files. */
		hex_encode(list, sizeof(no_list), stpcpy(other, "--list "));
	}
	if (record_opens_term(newest))
		fault_set(p->fault, EXIT_USAGE, "usage", NULL,
			"nothing is changed, because release %u has changed the signers, after "
			"which --rollback needs --to",
			newest->sequence);
	fault_set(p->fault, EXIT_USAGE, "usage", NULL, "nothing is changed, because release %u %s",
		newest->sequence,
		can_undo ? "may be a rollback itself: dht cannot tell that from files that were "
			   "published again"
			 : "has already gone back to earlier files");
	fault_hint(p->fault, "use --continue %u to keep it, or %s; see dht releases",
		newest->sequence, other);
	return p->fault->status;
}

static int refuse_rollback(struct publication *p, const struct history *h)
{
	const struct channel_state *s = &p->fleet.view.state;
	uint32_t rollback = plan_find_rollback(s, h);

	fault_set(p->fault, EXIT_USAGE, "usage", NULL,
		"nothing is changed, because --rollback is ambiguous: the unfinished release %u "
		"has earlier files, and may be a rollback itself",
		s->staged.sequence);
	if (rollback == 0 && !plan_can_revert(&p->fleet.view, s->record.list))
		fault_hint(p->fault, "use --continue %u to finish it", s->staged.sequence);
	else
		fault_hint(p->fault,
			"add --to %u to undo that release, or use --continue %u to finish it",
			rollback ? rollback : s->record.sequence, s->staged.sequence);
	return p->fault->status;
}

static int choose_previous(struct publication *p, const struct history_fetch *fetch)
{
	const struct channel_state *s = &p->fleet.view.state;
	const struct history *h = fetch->was_answered ? &fetch->history : NULL;
	const uint8_t *list = plan_rollback_list(&p->fleet.view, h);

	if (!list && !h)
		return fault_set(p->fault, EXIT_NO_ANSWER, "noAnswer",
			"try again, or name the release with --to",
			"nothing is changed, because this rollback needs the channel's history, "
			"and no machine has sent it");
	if (!list)
		return channel_state_is_staged(s) ? refuse_rollback(p, h) : refuse_second(p, h);
	use_list(p, list);
	if (memcmp(p->list.bytes, no_list, sizeof(no_list)) != 0)
		return 0;
	if (!channel_state_is_staged(s) &&
		history_classify(&fetch->history, &s->record).kind == CHANGE_REVERT)
		return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease",
			"see dht releases, and publish a corrected release",
			"nothing is changed, because the fleet is back already: release %u of %s "
			"has the files from before the aborted release",
			s->record.sequence, p->channel.text);
	bool would_promote = s->before.sequence != 0 && record_has_list(&s->staged, s->before.list);
	if (would_promote)
		return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease",
			"use --continue, or --rollback --to N, with N from dht releases",
			"nothing is changed, because release %u has never worked, and the "
			"unfinished release %u has the files of the one before",
			s->record.sequence, s->staged.sequence);
	bool is_unknown = channel_state_goal(s)->sequence == 0;
	return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease",
		is_unknown ? "no machine knows this channel, so check its name"
			   : "publish a corrected release, or use --rollback --to N, with N from "
			     "dht releases",
		"%s has no earlier release that has worked", p->channel.text);
}

int publication_choose_rollback(struct publication *p)
{
	struct history_fetch fetch = {&p->channel, .near = &p->near};
	const struct channel_state *n = &p->fleet.view.state;

	p->warning[0] = p->label[0] = '\0'; /* it may be called again, for newer records */
	history_add_state(&fetch.history, n);
	if (p->given->to || n->before.sequence == 0 || n->staged.sequence != 0)
		(void)history_fetch_from(&fetch, p->session->dht, &p->fleet.view);
	if ((p->given->to ? choose_named(p, &fetch.history) : choose_previous(p, &fetch)) != 0)
		return p->fault->status;
	uint32_t number = p->to ? p->to : find_number(&fetch.history, p->list.bytes);
	if (number == 0)
		return 0;
	const struct record *r = history_find(&fetch.history, number);
	strcpy(p->label, r->label.text);
	console_note(&p->session->console, "rolling back to the files of release %u%s%s%s%s",
		number, p->label[0] ? ", " : "", p->label, grant_exists(&r->grant) ? ", by " : "",
		r->grant.name);
	return 0;
}
