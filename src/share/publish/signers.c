/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds a signer's grant, and carries out --signers, which opens the next term (grant.h). */
#include <errno.h>
#include <stdlib.h>

#include "base/bom.h"
#include "base/exitcode.h"
#include "share/channel/history_fetch.h"
#include "share/publish/publication.h"

#define FEW_NUMBERS 1000 /* with fewer left in the term, a signer gets a warning */
#define RENEW       "the owner has to repeat dht publish CHANNEL --signers FILE"

bool publication_is_by_owner(const struct publication *p)
{
	return memcmp(p->channel.key, p->key.public_key, sizeof(p->channel.key)) == 0;
}

static uint32_t last_number(const struct publication *p)
{
	return channel_state_goal(&p->fleet.view.state)->sequence;
}

static struct history_fetch new_fetch(const struct publication *p)
{
	struct history_fetch fetch = {&p->channel, .near = &p->near};

	history_add_state(&fetch.history, &p->fleet.view.state);
	return fetch;
}

/* ---- Every release ---- */

static int refuse_unanswered(struct publication *p)
{
	return fault_set(p->fault, EXIT_NO_ANSWER, "noAnswer", "try again",
		"nothing is published, because no machine has sent the channel's signers");
}

int publication_find_grant(struct publication *p)
{
	uint32_t term = grant_term_of(last_number(p));

	if (publication_is_by_owner(p) ||
		(grant_exists(&p->grant) && grant_term(&p->grant) == term))
		return 0;
	if (term == 0)
		return fault_set(p->fault, EXIT_NOT_PERMITTED, "otherKey",
			"--signing-key names another", "the signing key is not that of %s, and %s",
			p->channel.text,
			last_number(p) ? "the channel has no signers"
				       : "no machine knows a signer");
	struct history_fetch fetch = new_fetch(p);
	fetch.wanted = p->key.public_key;
	history_fetch_signers(&fetch, &p->fleet.view);
	const struct grant *g = grants_find(&fetch.history.signers, p->key.public_key);
	if (g && grant_term(g) == term) {
		p->grant = *g;
		return 0;
	}
	if (!fetch.was_answered)
		return refuse_unanswered(p);
	return fault_set(p->fault, EXIT_NOT_PERMITTED, "otherKey",
		"use another --signing-key, or ask the owner to name it with --signers",
		"this key is not among the signers of %s, which the owner has set with release %u",
		p->channel.name, term * GRANT_TERM_NUMBERS);
}

static int refuse_next_term(struct publication *p)
{
	return fault_set(p->fault, EXIT_FAILED, "full", RENEW,
		"no further release is signed, because the signers have used up their numbers");
}

/* The owner's ordinary release must not slip into the next term, which would revoke all grants. */
static int check_leaving_term(struct publication *p)
{
	if (!publication_is_by_owner(p))
		return refuse_next_term(p);
	if (grant_term_of(last_number(p)) == 0)
		return 0;
	struct history_fetch fetch = new_fetch(p);
	history_fetch_signers(&fetch, &p->fleet.view);
	if (fetch.history.signers.count > 0)
		return refuse_next_term(p);
	return fetch.was_answered ? 0 : refuse_unanswered(p);
}

int publication_authorise(struct publication *p, uint32_t highest)
{
	if (publication_find_grant(p) != 0)
		return p->fault->status;
	if (p->given->signers || highest < grant_next_term(last_number(p)))
		return 0;
	return check_leaving_term(p);
}

void publication_warn_of_few_numbers(const struct publication *p)
{
	uint32_t left = grant_next_term(last_number(p)) - 1 - last_number(p);

	if (grant_exists(&p->grant) && left < FEW_NUMBERS)
		console_warn(&p->session->console,
			"the signers have %u release numbers left: " RENEW, left);
}

/* ---- --signers: what can fail ---- */

/* Returns NULL, or what is wrong with the line. */
static const char *read_line(struct publication *p, char *line, size_t len)
{
	struct channel person; /* a person's line has the form of a channel's name */
	struct grant g = {};
	int mark = bom_len(line, len); /* on any line, because cat(1) may have joined the files */

	if (mark < 0)
		return "cannot be read: " BOM_UTF16;
	if (strlen(line) != len)
		return "is not text";
	if (bom_has_cr(line, len))
		return "cannot be read: " BOM_CR;
	line += mark;
	line[strcspn(line, "#")] = '\0';
	if (line[strspn(line, " \t\r\n")] == '\0')
		return NULL;
	if (channel_parse(&person, line, &(struct fault){}) != 0)
		return "is not NAME@KEY, or its key is mistyped";
	if (!grant_is_name(person.name))
		return "has a name that is too long, or is '" GRANT_OWNER "'";
	if (memcmp(person.key, p->channel.key, sizeof(person.key)) == 0)
		return "has the channel's own key";
	if (grants_find(&p->change.signers, person.key))
		return "repeats a key";
	memcpy(g.key, person.key, sizeof(g.key));
	memcpy(g.name, person.name, strlen(person.name));
	return grants_add(&p->change.signers, &g) ? NULL : "has one signer too many";
}

int publication_read_signers(struct publication *p)
{
	const char *path = p->given->signers, *wrong = NULL;
	size_t size = 0, number = 0;
	char *line = NULL;

	if (!publication_is_by_owner(p))
		return fault_set(p->fault, EXIT_NOT_PERMITTED, "otherKey",
			"--signing-key names another",
			"only the channel's own key may change the signers of %s", p->channel.text);
	FILE *file = fopen(path, "re");
	if (!file)
		return fault_file(p->fault, errno, "read", path);
	for (ssize_t len; !wrong && (len = getline(&line, &size, file)) >= 0; number++)
		wrong = read_line(p, line, (size_t)len);
	if (wrong)
		fault_set(p->fault, EXIT_USAGE, "usage",
			"give up to 32 lines from dht publish NAME --print-key",
			"nothing is changed, because line %zu of %s %s", number, path, wrong);
	else if (!feof(file))
		fault_file(p->fault, errno, "read", path);
	free(line);
	fclose(file);
	return p->fault->status;
}

/* Only the first signer is refused, because no machine may be able to hold up a removal. */
static int check_versions(struct publication *p, bool may_have_signers)
{
	const struct fleet_view *v = &p->fleet.view;
	size_t old = 0;

	if (may_have_signers || p->change.signers.count == 0)
		return 0;
	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++) {
		if (verdict_state(&v->question, m) == VERDICT_OUT || m->status.knows_signers)
			continue;
		console_warn(&p->session->console, "%s %s", machine_name(&m->at).text,
			m->has_status && !m->status.is_gone
				? "has a follower or a dht share that is too old for signers"
				: "does not say whether it is new enough for signers");
		old++;
	}
	if (old == 0)
		return 0;
	return fault_set(p->fault, EXIT_FAILED, "tooOld",
		"upgrade and start them, or leave them out with --ignore and their addresses",
		"nothing is changed, because %zu of the followers might not get a signer's release",
		old);
}

int publication_choose_signers(struct publication *p)
{
	const struct channel_state *s = &p->fleet.view.state;
	bool keeps_files = !p->given->rolls_back && !p->given->list;

	if (s->record.sequence == 0)
		return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease", "publish one first",
			"nothing is changed, because no machine knows a finished release of %s",
			p->channel.text);
	if (!grant_may_open_term(last_number(p), p->change.signers.count))
		return fault_set(p->fault, EXIT_FAILED, "full", "choose another name",
			"nothing is changed, because the channel has no numbers left for signers");
	if (keeps_files && channel_state_is_staged(s)) {
		fault_set(p->fault, EXIT_USAGE, "usage", NULL,
			"nothing is changed, because release %u by %s is unfinished",
			s->staged.sequence, record_signer(&s->staged));
		fault_hint(p->fault,
			"continue or abort it first, or add --rollback --to %u to drop it at once",
			s->record.sequence);
		return p->fault->status;
	}
	if (keeps_files) {
		p->list.len = sizeof(s->record.list);
		memcpy(p->list.bytes, s->record.list, sizeof(s->record.list));
	}
	struct history_fetch fetch = new_fetch(p);
	(void)history_fetch_from(&fetch, p->session->dht, &p->fleet.view);
	p->change.history = fetch.history;
	bool are_unknown = !fetch.was_answered && grant_term_of(last_number(p)) != 0;
	return check_versions(p, are_unknown || fetch.history.signers.count > 0);
}

/* ---- --signers: the change ---- */

static void tell_missing(const struct console *c, const char *action, const struct grants *list,
	const struct grants *other)
{
	for (const struct grant *g = list->all; g < list->all + list->count; g++)
		if (!grants_find(other, g->key))
			console_note(c, "%s the signer %s", action, g->name);
}

void publication_sign_change(struct publication *p)
{
	const struct console *c = &p->session->console;
	const struct record *newest = &p->fleet.view.state.record;
	struct signers_change *change = &p->change;
	struct grants *signers = &change->signers;

	tell_missing(c, "adding", signers, &change->history.signers);
	tell_missing(c, "removing", &change->history.signers, signers);
	if (record_has_list(newest, p->list.bytes))
		console_note(c, "keeping the files of release %u by %s", newest->sequence,
			record_signer(newest));
	change->watched = newest->sequence + 1;
	history_confirm(&change->history, &p->channel, p->key.secret);
	for (struct grant *g = signers->all; g < signers->all + signers->count; g++)
		grant_sign(
			g, grant_term_of(p->lead.plan.record.sequence), &p->channel, p->key.secret);
}

/* Followers watch only the next number, so one that the round has missed would take a minute. */
static void wake_followers(const struct publication *p)
{
	const struct dht_hash key = record_key(&p->channel, RECORD_HOLDER, p->change.watched);
	const struct addr *at = &p->service;

	if (at->port != 0)
		(void)dht_put(p->session->dht, &key, 1,
			&(struct dht_put_options){at->ip.b, at->port, RECORD_TTL_S}, NULL, NULL);
}

/* Reads the list back, because another command of the owner may have opened the same term. */
static int check_change(struct publication *p)
{
	struct history_fetch fetch = new_fetch(p);

	history_fetch_signers(&fetch, &p->fleet.view);
	if (grants_equal(&fetch.history.signers, &p->change.signers))
		return 0;
	return fault_set(p->fault, EXIT_FAILED, "overtaken", "repeat this command",
		"release %u is published, but the machines report other signers than those in %s",
		p->lead.plan.record.sequence, p->given->signers);
}

int publication_spread_change(struct publication *p)
{
	struct history_fetch fetch = {&p->channel, &p->near, .history = p->change.history};
	const struct grants *signers = &p->change.signers;

	wake_followers(p);
	history_add_state(&fetch.history, &p->fleet.view.state);
	for (const struct grant *g = signers->all; g < signers->all + signers->count; g++)
		history_add_signer(&fetch.history, g);
	history_fetch_spread(&fetch, &p->fleet.view);
	if (p->fleet.silent_followers > 0)
		console_warn(&p->session->console,
			"%zu of the followers are unreachable, and trust the previous signers "
			"until "
			"they hear of this change",
			p->fleet.silent_followers);
	return check_change(p);
}
