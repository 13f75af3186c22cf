/* SPDX-License-Identifier: BSD-2-Clause */
/* Signs all of a publisher's records, and brings them to the fleet. */
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/channel/presence.h"
#include "share/channel/history_fetch.h"
#include "share/publish/publication.h"
#include "session/connect.h"

static const uint8_t no_list[32];

/* Exchanges records with this machine's dht share. Without one, the answer is all zeros. */
static struct message tell_service(struct publication *p)
{
	struct message answer = {0};
	int fd = presence_tell(p->folder ? p->folder : ".",
		&(struct message){p->channel, .state = p->fleet.view.state}, &answer);

	if (fd < 0)
		return (struct message){0};
	close(fd);
	fleet_receive(&p->fleet, &answer);
	return answer;
}

/* ---- The channel so far ---- */

int publication_check_namesake(struct publication *p)
{
	const struct message answer = tell_service(p);

	if (!answer.namesake[0] || p->given->is_first)
		return 0;
	return fault_set(p->fault, EXIT_NOT_PERMITTED, "otherKey",
		"sudo and another HOME have other keys: name the right one with --signing-key, or "
		"begin a second channel of this name with --first",
		"nothing is published, because this machine knows the channel %s, and its signing "
		"key is not here",
		answer.namesake);
}

/* A fleet that is off, or that the directory has forgotten, would ignore a release 1. */
static int check_beginning(struct publication *p)
{
	if (p->given->rolls_back)
		return 0;
	/* The namesake may be of the key that another command has just made: see save_key(). */
	if (p->is_key_new && !signing_key_is_missing(p->given->signing_key))
		return 0;
	if (!p->was_named_whole)
		return publication_check_namesake(p);
	if (p->given->is_first)
		return 0;
	return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease",
		"if its machines are off, start one; if the channel is new, use --first",
		"nothing is published, because no machine knows a release of %s", p->channel.text);
}

/* The fleet is the publisher's memory. A number that it has seen already would be ignored. */
int publication_learn_newest(struct publication *p)
{
	const struct fleet *fleet = &p->fleet;

	const struct message answer = tell_service(p);
	bool remembers = channel_state_goal(&fleet->view.state)->sequence != 0;
	int err = fleet_poll(&p->fleet, FLEET_LISTEN);
	if (err != 0)
		return connect_fault(p->session, err);
	uint32_t last = channel_state_goal(&fleet->view.state)->sequence;
	bool may_miss = last == 0 ? fleet->silent > 0 : fleet_may_miss(fleet);
	/* Anybody can claim a newer release, and must not be able to stop the usual publisher. */
	if (may_miss && remembers)
		console_warn(&p->session->console,
			"an unreachable machine may have a release after %u, which would replace "
			"this one",
			last);
	else if (may_miss)
		return fault_set(p->fault, EXIT_NO_ANSWER, "noAnswer",
			"check --neighbours and the share key, or use --ignore for machines that "
			"are gone",
			"nothing is published, because the channel's last release is not known: "
			"%zu of its machines are unreachable",
			fleet->silent);
	if (last > RECORD_SEQUENCE_MAX - (p->lead.batch.number != 0 ? PLAN_NUMBERS : 1))
		return fault_set(p->fault, EXIT_FAILED, "full", "choose another name",
			"nothing is published, because the channel has used all release numbers");
	if (last != 0 && answer.namesake[0] && !p->was_named_whole)
		console_warn(&p->session->console,
			"this machine also knows %s, whose followers do not get this release: to "
			"publish there, give that name and its --signing-key",
			answer.namesake);
	return last == 0 ? check_beginning(p) : 0;
}

/* ---- Rollbacks ---- */

static void use_list(struct publication *p, const uint8_t list[static 32])
{
	p->list.len = sizeof(no_list);
	memcpy(p->list.bytes, list, sizeof(no_list));
}

static int choose_numbered(struct publication *p, const struct history *h)
{
	const struct record *r = history_find(h, p->given->to);

	if (!r)
		return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease", "dht releases lists them",
			"no machine knows a release %u of %s", p->given->to, p->channel.text);
	use_list(p, r->list);
	return 0;
}

static int refuse_rollback(struct publication *p, const struct history *h)
{
	const struct channel_state *s = &p->fleet.view.state;
	const struct record *rollback = history_find_rollback(h, &s->record);

	fault_set(p->fault, EXIT_USAGE, "usage", NULL,
		"nothing is changed, because --rollback is ambiguous: the unfinished release %u "
		"has files that an earlier rollback has left",
		s->staged.sequence);
	fault_hint(p->fault, "add --to %u to undo that release, or --to %u to finish it",
		rollback ? rollback->sequence : s->record.sequence, s->staged.sequence);
	return p->fault->status;
}

static int choose_previous(struct publication *p, const struct history_fetch *fetch)
{
	const struct history *h = fetch->was_answered ? &fetch->history : NULL;
	const uint8_t *list = plan_rollback_list(&p->fleet.view, h);

	if (!list && !h)
		return fault_set(p->fault, EXIT_NO_ANSWER, "noAnswer",
			"try again, or name the release with --to",
			"nothing is changed, because this rollback needs the channel's history, "
			"and no machine has sent it");
	if (!list)
		return refuse_rollback(p, h);
	use_list(p, list);
	if (memcmp(p->list.bytes, no_list, sizeof(no_list)) != 0)
		return 0;
	bool is_unknown = channel_state_goal(&p->fleet.view.state)->sequence == 0;
	return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease",
		is_unknown
			? "no machine knows this channel, so check its name"
			: "publish a corrected release, or choose one from dht releases with --to",
		"%s has no earlier release that has worked", p->channel.text);
}

static int choose_rollback(struct publication *p)
{
	struct history_fetch fetch = {&p->channel, .near = &p->near};
	const struct channel_state *n = &p->fleet.view.state;

	history_add_state(&fetch.history, n);
	if (p->given->to || !record_has_list(&n->before, n->record.previous) ||
		channel_state_is_staged(n))
		(void)history_fetch(&fetch, p->session->dht, HISTORY_FETCH_MACHINES);
	if ((p->given->to ? choose_numbered(p, &fetch.history) : choose_previous(p, &fetch)) != 0)
		return p->fault->status;
	uint32_t number = p->given->to;
	for (size_t i = 0; i < fetch.history.count && number == 0; i++)
		if (record_has_list(&fetch.history.records[i], p->list.bytes) &&
			!fetch.history.records[i].is_staged)
			number = fetch.history.records[i].sequence;
	if (number == 0)
		return 0;
	console_note(&p->session->console, "rolling back to the files of release %u", number);
	if (!p->given->to && !channel_state_is_staged(n) &&
		history_has_rolled_back(&fetch.history, &n->record, p->list.bytes))
		snprintf(p->warning, sizeof(p->warning),
			"release %u was a rollback itself, so this one brings release %u back: to "
			"go further back, use --rollback --to N, with N from 'dht releases'",
			n->record.sequence, number);
	return 0;
}

/* ---- Signing ---- */

int publication_check_not_overtaken(struct publication *p)
{
	const struct channel_state *s = &p->fleet.view.state;
	const struct record *goal = channel_state_goal(s), *own = &p->lead.own;

	if (!lead_is_overtaken(&p->lead, s))
		return 0;
	if (record_is_release(&s->record, &p->lead.plan.record) && lead_is_reverting(&p->lead))
		fault_set(p->fault, EXIT_FAILED, "overtaken", NULL,
			"the rollback is overtaken: another publisher has finished release %u",
			s->record.sequence);
	else if (record_is_release(goal, own))
		fault_set(p->fault, EXIT_FAILED, "overtaken", NULL,
			"another publisher has overtaken this one, and continues the rollout of "
			"release %u",
			own->sequence);
	else
		fault_set(p->fault, EXIT_FAILED, "overtaken", NULL,
			"another publisher's release %u has overtaken this one, release %u, and "
			"goes to the fleet instead",
			goal->sequence, own->sequence);
	fault_hint(p->fault, "to see the fleet's state, run: dht progress %s", p->advice.name);
	return p->fault->status;
}

static int no_service(struct publication *p)
{
	return fault_set(p->fault, EXIT_FAILED, "noService",
		"start dht share, or publish on a machine where it runs",
		"nothing is published, because no dht share has taken the release");
}

/* The announcement wakes all followers at once. The round that follows brings the record to those
 * that have missed that, and needs no dht share here. */
static int spread(struct publication *p)
{
	struct dht_hash keys[RECORD_KEYS_MAX];
	const struct addr at = tell_service(p).at;
	size_t count = record_held_keys(&p->channel, p->fleet.view.state.record.sequence, keys);
	int err = at.port == 0 ? 0
	                       : dht_put(p->session->dht, keys, count,
					 &(struct dht_put_options){at.ip.b, at.port, RECORD_TTL_S},
					 NULL, NULL);

	if (err != 0 && err != DHT_ERR_PARTIAL)
		console_warn(&p->session->console,
			"the release is not announced yet, and dht share goes on trying: %s",
			dht_strerror(err));
	(void)fleet_poll(&p->fleet, FLEET_PUSH);
	if (at.port == 0 && p->fleet.holders == 0)
		return no_service(p);
	return publication_check_not_overtaken(p);
}

/* Signs the ordinary record in `next`, or else its staged one, and makes that the fleet's goal. */
static void sign(struct publication *p, struct channel_state next)
{
	record_sign(next.record.sequence ? &next.record : &next.staged, &p->channel, p->key.secret);
	channel_state_merge(&p->fleet.view.state, &next, NULL);
}

/* Returns the message that lets this machine switch, or NULL. */
static char *sign_turn(void *arg, const struct verdict_machine *m)
{
	const struct publication *p = arg;
	char *text = lead_gives_turn(&p->lead, m) ? malloc(MESSAGE_MAX) : NULL;

	if (!text)
		return NULL;
	struct message turn = {p->channel, .state = p->fleet.view.state};
	turn.state.staged = p->lead.own;
	turn.state.staged.machine = m->at;
	record_sign(&turn.state.staged, &p->channel, p->key.secret);
	message_write(&turn, text);
	return text;
}

int publication_sign_next(struct publication *p)
{
	sign(p, p->lead.next);
	return spread(p);
}

static struct plan make_plan(struct publication *p)
{
	struct plan_request request = {
		.is_rollback = p->given->rolls_back, .in_batches = p->lead.batch.number != 0};
	uint64_t random;

	memcpy(request.list, p->list.bytes, sizeof(request.list));
	randombytes_buf(&random, sizeof(random));
	p->lead.id = request.id = plan_make_id(random);
	return plan_release(&p->fleet.view, &request, (uint64_t)time(NULL));
}

static void tell_replaced(struct publication *p, const struct plan *plan)
{
	const struct channel_state *s = &p->fleet.view.state;

	if (!channel_state_is_staged(s) || (!plan->is_new && plan->record.is_staged))
		return;
	const char *fate = "is aborted";
	if (record_has_list(&s->staged, plan->record.list))
		fate = plan->record.is_staged ? "continues under a new number"
		                              : "all other machines now switch at once";
	console_note(&p->session->console, "release %u was going out in batches, and %s",
		s->staged.sequence, fate);
	if (record_is_rollback(&s->staged) && !record_has_list(&s->staged, s->record.list) &&
		record_has_list(&plan->record, s->record.list))
		snprintf(p->warning, sizeof(p->warning),
			"this command cancels the rollback from release %u: if that release is "
			"bad, use --rollback --to %u",
			s->record.sequence, s->staged.sequence);
}

/* If another command has made the key meanwhile, its channel may have a release already. */
static int save_key(struct publication *p)
{
	const struct channel drawn = p->channel;
	struct console *c = &p->session->console;

	p->is_key_new = false;
	if (signing_key_save(&p->key, p->given->signing_key, p->folder, c) != 0 ||
		channel_make(&p->channel, drawn.name, p->key.public_key, p->fault) != 0)
		return p->fault->status;
	return strcmp(drawn.text, p->channel.text) == 0 ? 0 : publication_learn_newest(p);
}

/* Does all that can fail before a record is signed. */
static int prepare(struct publication *p)
{
	if ((p->folder ? publication_index(p) : publication_learn_newest(p)) != 0)
		return p->fault->status;
	if (p->given->rolls_back && choose_rollback(p) != 0)
		return p->fault->status;
	if (make_plan(p).is_new && publication_check_list(p) != 0)
		return p->fault->status;
	if (p->fleet.view.count == 0 && tell_service(p).at.port == 0)
		return no_service(p);
	return p->is_key_new ? save_key(p) : 0;
}

int publication_begin(struct publication *p)
{
	if (prepare(p) != 0) {
		if (p->made_list[0])
			unlink(p->made_list);
		return p->fault->status;
	}
	const struct plan plan = make_plan(p);
	tell_replaced(p, &plan);
	if (p->warning[0])
		console_warn(&p->session->console, "%s", p->warning);
	lead_begin(&p->lead, &p->fleet.view, &plan);
	if (plan.record.is_staged) {
		sign(p, (struct channel_state){.staged = plan.record});
		p->fleet.message_for = sign_turn;
		p->fleet.arg = p;
		return spread(p);
	}
	if (plan.step == PLAN_RELEASE)
		sign(p, plan.release);
	sodium_memzero(p->key.secret, sizeof(p->key.secret));
	return spread(p);
}
