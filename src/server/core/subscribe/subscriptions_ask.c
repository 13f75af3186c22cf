/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/apply.h"
#include "core/state/authority.h"
#include "core/subscribe/subscriptions_impl.h"
#include "wire/list.h"

/* The longest request to an owner: header, ID, SECONDS and one hash. */
#define ASK_LEN (MSG_HEADER_LEN + 8 + 2 + 1 + 1 + HASH_MAX)

/* ---- Requests ---- */

static bool has_room(const struct mail *mail, const struct flow *flow)
{
	return mail_room(mail) > 0 || mail_fits(mail, flow) >= ASK_LEN;
}

/* Sends an owner a SUBSCRIBE, or a FETCH for its current providers. The SUBSCRIBE comes first, so
 * that no change is missed in between. */
static void ask_owner(struct subscriptions *i, const struct entry *e, bool subscribe,
	const struct flow *flow, struct mail *mail)
{
	uint8_t item[1 + HASH_MAX];
	struct hash_list hashes = hash_list_of(hash_span(&e->hash), item);
	struct peer_msg msg = {.type = subscribe ? PEER_SUBSCRIBE : PEER_FETCH};

	if (subscribe)
		msg.subscribe = (struct peer_subscribe){.id = e->by_id.fingerprint,
			.seconds = SUBSCRIPTION_LIFE_S + !e->watched,
			.hashes = hashes};
	else
		msg.fetch = (struct peer_fetch){.id = e->by_id.fingerprint,
			.mode = PEER_FETCH_PAGE,
			.max = WATCH_KNOWN_HASH,
			.hashes = hashes};
	if (mail_put(mail, flow, &msg))
		stats_inc(&i->lane->stats,
			subscribe ? STATS_SUBSCRIBES_SENT : STATS_CLUSTER_FETCHES_SENT);
}

/* Returns the entry of a queued request, or NULL if the request is no longer needed. */
static const struct entry *still_asked(const struct subscriptions *i, const struct ask *a)
{
	const struct entry *e = entry_find(i, a->entry);

	if (!e || a->place >= e->owners || e->row[a->place] != a->slot)
		return NULL;
	return (e->to_ask | e->to_look) >> a->place & 1 ? e : NULL;
}

/* Sends all queued requests that go to the same member as the first one, in as few datagrams as
 * possible. */
static void send_to_one(struct subscriptions *i, const struct view *v, struct mail *mail)
{
	uint16_t slot = i->asks[0].slot;
	struct flow flow = {.remote = v->members[slot].id, .socket = FLOW_ASK};
	bool can = view_can_ask(v, slot);
	size_t kept = 0;

	for (size_t n = 0; n < i->ask_count; n++) {
		const struct ask a = i->asks[n];
		if (a.slot != slot || !has_room(mail, &flow)) {
			i->asks[kept++] = a;
			continue;
		}
		const struct entry *e = can ? still_asked(i, &a) : NULL;
		if (e)
			ask_owner(i, e, e->to_ask >> a.place & 1, &flow, mail);
	}
	i->ask_count = kept;
}

void subscriptions_send(struct subscriptions *i, const struct view *v, struct mail *mail)
{
	while (i->ask_count > 0 && mail_room(mail) > 0)
		send_to_one(i, v, mail);
}

/* ---- Answers ---- */

/* Returns the entry that a reply is about, and sets *place to the sender's index among its owners.
 * NULL if there is no such entry or owner. */
static struct entry *entry_asked_about(
	struct subscriptions *i, uint64_t id, const struct addr *from, uint32_t *place)
{
	const struct view *v = subscriptions_view(i);
	struct entry *e = entry_find(i, id);

	if (!e || !v || v->epoch != i->epoch)
		return NULL;
	for (*place = 0; *place < e->owners; ++*place)
		if (addr_equal(&v->members[e->row[*place]].id, from))
			return e;
	return NULL;
}

static void take_subscribed(
	struct subscriptions *i, const struct packet *pkt, const struct peer_subscribed *m)
{
	uint32_t place;
	struct entry *e = entry_asked_about(i, m->id, &pkt->id, &place);

	if (!e)
		return;
	uint16_t bit = (uint16_t)(1u << place);
	uint8_t status = m->statuses.p[0];
	struct table_key key = entry_key(e);
	struct watch *watch = i->lane->server->watch;
	struct watch_look look = watch_look(watch, &key);
	e->to_ask &= (uint16_t)~bit;
	/* This owner may have got changes before we were subscribed there, so fetch its providers
	 * and compare. */
	if (status == PEER_SUBSCRIBED_FULL || !(e->noted & bit))
		e->to_look |= bit;
	e->noted = status == PEER_SUBSCRIBED_FULL ? e->noted & (uint16_t)~bit : e->noted | bit;
	if (!look.known || (status == PEER_SUBSCRIBED_NOW && !look.known_there))
		e->to_look &= (uint16_t)~bit;
	if (e->to_look & bit)
		entry_ask(i, e, place);
	entry_answered(i, e);
	if (status == PEER_SUBSCRIBED_HAS)
		watch_fire(watch, &key);
}

bool entry_compare(struct subscriptions *i, const struct entry *e, uint16_t owner, size_t count,
	uint32_t next, bool is_complete, uint64_t now_ms)
{
	struct watch *watch = i->lane->server->watch;
	const struct view *v = subscriptions_view(i);
	struct table_key key = entry_key(e);
	const struct watch_page page = {
		.records = i->lane->records,
		.count = count,
		.owner = UINT64_C(1) << owner % 64,
		.is_complete = is_complete,
		.enough = authority_read_quorum(v, e->partition),
		.owners = view_owner_count(v, e->partition),
		.now_ms = now_ms,
	};

	if (next != 0 || table_blocks(i->lane->server->table, &key)) {
		watch_know_not(watch, &key);
		return true;
	}
	for (size_t n = 0; n < count; n++) {
		const struct record *r = &page.records[n];
		/* An incomplete copy may be from before a withdrawal. The caller looks again. */
		if (!is_complete && !version_is_withdrawal(r->version))
			continue;
		watch_post(watch, &key,
			&(struct watch_change){.kind = version_is_withdrawal(r->version)
		                                               ? EVENT_WITHDRAWN
		                                               : EVENT_APPEARED,
				.origin = WATCH_COPY,
				.record = r,
				.now_ms = now_ms});
	}
	return watch_compare(watch, &key, &page) && is_complete;
}

static size_t read_records(
	struct subscriptions *i, const struct packet *pkt, struct span rest, const struct now *now)
{
	struct record *records = i->lane->records;
	struct peer_record told;
	size_t count = 0;

	while (count < LANE_RECORDS && peer_record_next(&rest, &told)) {
		records[count] = packet_record(pkt, &told);
		count += told.version != 0 && lane_believe(i->lane, &records[count], now);
	}
	return count;
}

/* Handles an owner's FETCHED. Returns false if it is not for this module, but for the
 * coordinator. */
static bool take_fetched(struct subscriptions *i, const struct packet *pkt,
	const struct peer_fetched *m, const struct now *now)
{
	uint32_t place;
	struct entry *e = entry_asked_about(i, m->id, &pkt->id, &place);

	if (!e)
		return false;
	if (!(e->to_look >> place & 1))
		return true;
	uint64_t now_ms = now_mono_ms(now), soon_ms = now_ms + SUBSCRIPTION_DOUBT_MS;
	size_t count = read_records(i, pkt, m->records, now);
	e->to_look &= (uint16_t)~(1u << place);
	if (!entry_compare(i, e, e->row[place], count, m->next, m->flags & PEER_FETCHED_COMPLETE,
		    now_ms) &&
		!e->doubt) {
		e->doubt = true;
		e->renew_ms = soon_ms < e->renew_ms ? soon_ms : e->renew_ms;
	}
	entry_answered(i, e);
	return true;
}

static void take_notify(struct subscriptions *i, const struct packet *pkt, const struct flow *flow,
	const struct peer_notify *m, struct mail *mail)
{
	struct peer_msg noted = {.type = PEER_NOTED, .noted = {.seq = m->seq}};
	struct table_key key = table_key_of(m->hash);
	struct record r = packet_record(pkt, &m->record);

	mail_put(mail, flow, &noted);
	stats_inc(&i->lane->stats, STATS_NOTIFIES_TAKEN);
	if (!lane_believe(i->lane, &r, mail->now))
		return;
	lane_tell(i->lane, &key, m->kind, &r, WATCH_OTHER_SERVER, now_mono_ms(mail->now));
}

bool subscriptions_take(struct subscriptions *i, const struct packet *pkt, const struct flow *flow,
	struct span message, struct mail *mail)
{
	struct peer_msg m;
	uint8_t type = message.p[0];

	if (type != PEER_SUBSCRIBED && type != PEER_NOTIFY && type != PEER_FETCHED)
		return false;
	if (peer_decode(message, &m) != MSG_GOOD)
		return false;
	if (type == PEER_FETCHED)
		return take_fetched(i, pkt, &m.fetched, mail->now);
	if (type == PEER_SUBSCRIBED)
		take_subscribed(i, pkt, &m.subscribed);
	else
		take_notify(i, pkt, flow, &m.notify, mail);
	return true;
}
