/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/history.h"

#include "base/hex.h"

static_assert(GRANTS_MAX * GRANT_LINE < HISTORY_RESPONSE_MAX, "the grants have to fit a response");

/* Returns the index of the first record below this number. */
static size_t first_below(const struct history *h, uint32_t sequence)
{
	size_t at = 0;

	while (at < h->count && h->records[at].sequence >= sequence)
		at++;
	return at;
}

const struct record *history_find(const struct history *h, uint32_t sequence)
{
	size_t at = first_below(h, sequence);

	return at > 0 && h->records[at - 1].sequence == sequence ? &h->records[at - 1] : NULL;
}

uint32_t history_find_gap(const struct history *h)
{
	uint32_t number = h->records[0].sequence;

	for (size_t i = 0; i < HISTORY_MAX; i++, number--) {
		if (i == h->count || h->records[i].sequence != number)
			return number;
		if (record_opens_term(&h->records[i]) && i + 1 < h->count)
			number = h->records[i + 1].sequence + 1;
	}
	return 0;
}

/* A staged release is given up by any later record, unless that finishes it as a rollback. Another
 * release is given up if the next ordinary one passes over it, because it had failed. */
static bool is_given_up(const struct history *h, const struct record *r)
{
	size_t later = first_below(h, r->sequence + 1);

	if (later == 0)
		return false;
	const struct record *next = &h->records[later - 1];
	if (r->is_staged)
		return !record_is_rollback(r) || !record_has_list(r, next->list);
	if (next->sequence != r->sequence + 1)
		return false;
	while (record_is_rollback(next) && next > h->records)
		next--;
	return !next->is_staged && !record_has_list(r, next->previous) &&
	       !record_has_list(r, next->list);
}

/* Whether r has files that a finished release has had before. A staged record says so itself. */
static bool goes_back(const struct history *h, const struct record *r)
{
	bool knows_earlier = false;

	if (r->is_staged || record_has_list(r, r->previous))
		return record_has_list(r, r->previous);
	for (size_t at = first_below(h, r->sequence); at < h->count; at++) {
		const struct record *old = &h->records[at];
		if (record_has_list(r, old->previous) ||
			(!old->is_staged && record_has_list(r, old->list)))
			return true;
		knows_earlier = knows_earlier || !old->is_staged;
	}
	/* Release 2 can follow only one other, and names its files as the previous ones. */
	return !knows_earlier && record_has_previous(r) && r->sequence > 2;
}

struct change history_classify(const struct history *h, const struct record *r)
{
	struct change c = {.is_given_up = is_given_up(h, r)};
	const struct record *old;

	for (uint32_t number = r->sequence - 1; (old = history_find(h, number)) && old->is_staged;
		number--)
		if (c.replaces == 0 && !record_has_list(old, r->list))
			c.replaces = number;
	for (size_t at = first_below(h, r->sequence); at < h->count; at++)
		c.repeats_files = c.repeats_files || record_has_list(r, h->records[at].list);
	bool leaves_finished = old && !record_has_list(old, r->list);
	c.undoes = leaves_finished ? old->sequence : c.replaces;
	if (goes_back(h, r))
		c.kind = leaves_finished || c.replaces == 0 ? CHANGE_ROLLBACK : CHANGE_REVERT;
	return c;
}

static bool is_turn_of(const struct record *turn, const struct record *r)
{
	return turn->machine.port != 0 && r->machine.port == 0 && turn->time_s == r->time_s;
}

/* A turn is kept only for want of the record that it was made from. That has the publisher's id,
 * which --rollback may need (publish/plan.h). */
static bool update(struct record *own, const struct record *r)
{
	const struct record old = *own;

	if (is_turn_of(own, r))
		*own = *r;
	else if (is_turn_of(r, own) || !record_take(own, r))
		return label_take(own, r);
	label_take(own, &old);
	return true;
}

static bool insert(struct history *h, const struct record *r)
{
	size_t at = first_below(h, r->sequence);

	if (history_find(h, r->sequence))
		return update(&h->records[at - 1], r);
	if (r->sequence == 0 || at == HISTORY_MAX)
		return false;
	if (h->count < HISTORY_MAX)
		h->count++;
	memmove(h->records + at + 1, h->records + at, (h->count - at - 1) * sizeof(*r));
	h->records[at] = *r;
	return true;
}

/* Forgets the signers and their records, because this release belongs to a later term. */
static void end_term(struct history *h, uint32_t sequence)
{
	size_t kept = 0;

	for (size_t i = 0; i < h->count; i++)
		if (!record_has_lapsed(&h->records[i], sequence))
			h->records[kept++] = h->records[i];
	h->count = kept;
	h->signers.count = 0;
}

bool history_add(struct history *h, const struct record *r)
{
	uint32_t newest = h->records[0].sequence;

	if (record_has_lapsed(r, newest))
		return false;
	if (grant_term_of(r->sequence) > grant_term_of(newest))
		end_term(h, r->sequence);
	int changes = insert(h, r);
	return changes + history_add_signer(h, &r->grant) > 0;
}

bool history_add_signer(struct history *h, const struct grant *g)
{
	return grant_term(g) == grant_term_of(h->records[0].sequence) && grants_add(&h->signers, g);
}

void history_confirm(struct history *h, const struct channel *c, const uint8_t secret[static 64])
{
	for (struct record *r = h->records; r < h->records + h->count; r++) {
		const struct label label = r->label;
		if (!grant_has_key(&r->grant))
			continue;
		memset(r->grant.key, 0, sizeof(r->grant.key));
		grant_sign(&r->grant, grant_term(&r->grant), c, secret);
		record_sign(r, c, secret);
		if (label.text[0])
			label_sign(r, label.text, r->time_s, c, secret);
	}
}

bool history_add_state(struct history *h, const struct channel_state *n)
{
	int changes = history_add(h, &n->record);

	changes += history_add(h, &n->before);
	return changes + history_add(h, &n->staged) > 0;
}

static bool read_label(struct history *h, const struct channel *c, const char *line, size_t len)
{
	for (struct record *r = h->records; r < h->records + h->count; r++)
		if (label_read(r, c, line, len))
			return true;
	return false;
}

/* Many machines send the same grants, so a known key is not verified again. */
static bool read_grant(struct history *h, const struct channel *c, const char *line, size_t len)
{
	struct grant g;

	return hex_decode(line, len, (uint8_t *)&g, sizeof(g)) == sizeof(g) &&
	       !grants_find(&h->signers, g.key) && grant_is_valid(&g, c) &&
	       history_add_signer(h, &g);
}

bool history_read(struct history *h, const struct channel *c, const char *text, size_t len)
{
	size_t changes = 0;
	struct record r;

	for (const char *end; (end = memchr(text, '\n', len)); text = end + 1) {
		len -= (size_t)(end + 1 - text);
		if (record_parse(&r, c, text, (size_t)(end - text)))
			changes += history_add(h, &r);
		else if (read_grant(h, c, text, (size_t)(end - text)))
			changes++;
		else
			changes += read_label(h, c, text, (size_t)(end - text));
	}
	return changes > 0;
}

size_t history_write(const struct history *h, uint32_t below, size_t most, char *out)
{
	size_t len = 0;

	for (size_t at = first_below(h, below); at < h->count && most-- > 0; at++) {
		len += record_write(&h->records[at], out + len);
		out[len++] = '\n';
	}
	out[len] = '\0';
	return len;
}

size_t history_write_labelled(const struct history *h, uint32_t below, size_t most, char *out)
{
	size_t len = history_write(h, below, most, out);

	for (size_t at = first_below(h, below); at < h->count && most-- > 0; at++) {
		size_t line = label_write(&h->records[at], out + len);
		len += line;
		if (line > 0)
			out[len++] = '\n';
	}
	out[len] = '\0';
	return len;
}

size_t history_write_signers(const struct history *h, char *out)
{
	size_t len = 0;

	for (size_t i = 0; i < h->signers.count; i++) {
		hex_encode((const uint8_t *)&h->signers.all[i], sizeof(struct grant), out + len);
		len += GRANT_LINE;
		out[len - 1] = '\n';
	}
	out[len] = '\0';
	return len;
}

size_t history_write_all(const struct history *h, char out[static HISTORY_TEXT_MAX])
{
	size_t len = history_write(h, UINT32_MAX, h->signers.count > 0 ? 1 : 0, out);

	len += history_write_signers(h, out + len);
	return len + history_write_labelled(h, UINT32_MAX, HISTORY_MAX, out + len);
}
