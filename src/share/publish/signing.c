/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides what the next record says, signs it, and brings it to the fleet. */
#include <sodium.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/channel/presence.h"
#include "share/channel/history_fetch.h"
#include "share/publish/publication.h"
#include "tools/session/connect.h"

static const uint8_t no_list[32];

/* Exchanges records with this machine's dht share. Without one, the answer is all zeros. */
static struct message tell_service(struct publication *p)
{
	struct message answer = {0};
	int fd = presence_tell(p->folder ? p->folder : ".",
		&(struct message){p->channel, .state = p->fleet.state}, &answer);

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
	if (!p->was_named_whole)
		return publication_check_namesake(p);
	if (p->given->is_first)
		return 0;
	return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease",
		"if its machines are off, start one; if the channel is new, use --first",
		"nothing is published, because no machine knows a release of %s", p->channel.text);
}

/* The fleet is the publisher's memory. A number that it has seen already would be ignored. */
static int learn_newest(struct publication *p)
{
	const struct fleet *fleet = &p->fleet;

	tell_service(p);
	bool remembers = channel_state_goal(&fleet->state)->sequence != 0;
	int err = fleet_poll(&p->fleet, FLEET_LISTEN);
	if (err != 0)
		return connect_fault(p->session, err);
	uint32_t last = channel_state_goal(&fleet->state)->sequence;
	bool may_miss = last == 0 ? fleet->silent > 0 : fleet_may_miss(fleet);
	/* Anybody can claim a newer release, and must not be able to stop the usual publisher. */
	if (may_miss && remembers)
		console_warn(&p->session->console,
			"a machine that cannot be asked may have a release after %u, which would "
			"win",
			last);
	else if (may_miss)
		return fault_set(p->fault, EXIT_NO_ANSWER, "noAnswer",
			"check --neighbours and the share key, or use --ignore for machines that "
			"are gone",
			"the channel's last number is not known: %zu of its machines cannot be "
			"asked",
			fleet->silent);
	/* A trial may need the number after its own, to be given up. */
	if (last >= RECORD_SEQUENCE_MAX - (p->batch.number != 0))
		return fault_set(p->fault, EXIT_FAILED, "full", "choose another name",
			"the channel has no number left");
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

/* A trial that is given up leads back to what the machines have: the ordinary record's release, or
 * the one before if that has still arrived nowhere. Call it while the trial is open. */
static void find_way_back(struct publication *p)
{
	const struct fleet *c = &p->fleet;
	const struct record *last = &c->state.record;

	p->back = *last;
	if (!verdict_look_back(last, c->machines, c->count).has_not_arrived)
		return;
	memcpy(p->back.list, last->previous, sizeof(no_list));
	memcpy(p->back.previous, c->state.before.previous, sizeof(no_list));
}

/* An open trial is undone, unless it is this very rollback in batches, which then goes on. */
static int choose_previous(struct publication *p)
{
	const struct channel_state *n = &p->fleet.state;
	bool goes_on = p->batch.number != 0 && record_has_list(&n->staged, n->record.previous);

	use_list(p, channel_state_is_staged(n) && !goes_on ? p->back.list : n->record.previous);
	if (channel_state_is_staged(n) && !goes_on)
		p->batch.number = 0;
	if (memcmp(p->list.bytes, no_list, sizeof(no_list)) != 0)
		return 0;
	return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease", NULL,
		"%s has no earlier release that has worked", p->channel.text);
}

static int choose_rollback(struct publication *p)
{
	struct history_fetch fetch = {&p->channel, .near = &p->near};
	const struct channel_state *n = &p->fleet.state;

	history_add_state(&fetch.history, n);
	find_way_back(p);
	if (p->given->to || !record_has_list(&n->before, n->record.previous))
		(void)history_fetch(&fetch, p->session->dht, HISTORY_FETCH_MACHINES);
	if ((p->given->to ? choose_numbered(p, &fetch.history) : choose_previous(p)) != 0)
		return p->fault->status;
	uint32_t number = p->given->to;
	for (size_t i = 0; i < fetch.history.count && number == 0; i++)
		if (record_has_list(&fetch.history.records[i], p->list.bytes))
			number = fetch.history.records[i].sequence;
	if (number != 0)
		console_note(&p->session->console, "the rollback leads to release %u", number);
	return 0;
}

/* ---- Signing ---- */

int publication_check_not_overtaken(struct publication *p)
{
	const struct record *goal = channel_state_goal(&p->fleet.state);

	if (record_has_list(goal, p->record.list) &&
		(!goal->is_staged || goal->sequence == p->record.sequence))
		return 0;
	return fault_set(p->fault, EXIT_FAILED, "overtaken", NULL,
		"another publisher's release %u has overtaken this one, release %u", goal->sequence,
		p->record.sequence);
}

/* The announcement wakes all followers at once. The round that follows brings the record to those
 * that have missed that, and needs no dht share here. */
static int spread(struct publication *p)
{
	struct dht_hash keys[RECORD_KEYS_MAX];
	const struct addr at = tell_service(p).at;
	size_t count = record_held_keys(&p->channel, p->fleet.state.record.sequence, keys);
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
		return fault_set(p->fault, EXIT_FAILED, "noService",
			"run it on a machine that shares a folder",
			"nothing is published, because no dht share has taken the release");
	return publication_check_not_overtaken(p);
}

/* Signs the record of these news, or their trial, and makes it the goal. */
static void sign(struct publication *p, struct channel_state n)
{
	struct record *r = n.staged.sequence ? &n.staged : &n.record;

	r->time_s = (uint64_t)time(NULL);
	record_sign(r, &p->channel, p->key.secret);
	channel_state_merge(&p->fleet.state, &n, NULL);
	p->record = *r;
}

/* A later rollback leads to the last release that has worked somewhere. A new machine may take that
 * one meanwhile, unless this release is a rollback from it. */
static struct channel_state plan_release(
	const struct publication *p, uint32_t sequence, struct verdict_past past)
{
	const struct channel_state *last = &p->fleet.state;
	bool passes_over = past.has_not_worked || record_has_list(&last->record, p->list.bytes);
	struct channel_state next = {.record.sequence = sequence};

	memcpy(next.record.list, p->list.bytes, sizeof(no_list));
	memcpy(next.record.previous, passes_over ? last->record.previous : last->record.list,
		sizeof(no_list));
	if (!p->given->rolls_back)
		next.before = passes_over ? last->before : last->record;
	return next;
}

/* A trial names the release that the followers are to keep meanwhile. */
static void open_trial(struct publication *p)
{
	struct channel_state n = {.staged = p->next.record};

	n.staged.is_staged = true;
	memcpy(n.staged.previous, p->fleet.state.record.list, sizeof(no_list));
	sign(p, n);
}

/* If the list has not changed, nothing is signed. So a command can be repeated for its verdict, or
 * to go on with its batches. Only a higher number settles a tie for a machine of dht 0.5.0. */
int publication_begin(struct publication *p)
{
	struct fleet *c = &p->fleet;

	if ((p->folder && publication_index(p) != 0) || learn_newest(p) != 0 ||
		(p->given->rolls_back && choose_rollback(p) != 0))
		return p->fault->status;
	const struct verdict_past past = verdict_look_back(&c->state.record, c->machines, c->count);
	p->back = c->state.record;
	p->record = *channel_state_goal(&c->state);
	p->is_new = !record_has_list(&p->record, p->list.bytes) || c->has_tie;
	if (p->is_new && publication_check_list(p) != 0)
		return p->fault->status;
	p->next = plan_release(p, p->record.sequence + p->is_new, past);
	p->batch.is_resumed = !p->is_new;
	if (record_has_list(&c->state.record, p->list.bytes))
		p->batch.number = 0; /* it leads back to what the fleet has */
	for (size_t i = 0; p->is_new && i < c->count; i++)
		c->machines[i].is_admitted = false;
	if (p->record.is_staged && (p->is_new || p->batch.number == 0))
		console_note(&p->session->console, "release %u was going out in batches, and %s",
			p->record.sequence,
			p->is_new ? "is given up" : "all other machines now switch at once");
	if (p->is_new && p->batch.number != 0)
		open_trial(p);
	else if (p->is_new || (p->record.is_staged && p->batch.number == 0))
		sign(p, p->next);
	if (p->record.is_staged) {
		c->secret = p->key.secret;
		c->tried = p->record;
	} else {
		sodium_memzero(p->key.secret, sizeof(p->key.secret));
	}
	return spread(p);
}

int publication_finish(struct publication *p)
{
	if (channel_state_is_staged(&p->fleet.state)) {
		find_way_back(p);
		sign(p, p->next);
	}
	return spread(p);
}

/* The release that is given up never becomes the previous one. */
int publication_undo(struct publication *p)
{
	if (channel_state_is_staged(&p->fleet.state))
		find_way_back(p);
	if (record_has_list(&p->back, no_list)) {
		console_warn(&p->session->console,
			"release %u is stopped, and there is no release to go back to",
			p->record.sequence);
		return EXIT_PARTIAL;
	}
	p->back.sequence = channel_state_goal(&p->fleet.state)->sequence + 1;
	sign(p, (struct channel_state){.record = p->back});
	return spread(p);
}
