/* SPDX-License-Identifier: BSD-2-Clause */
#include "wire/peer.h"

#include <assert.h>

#include "wire/fields.h"

#define FIELDS_MAX 10

#define KIND_V4      4
#define KIND_V6      6
#define KIND_ADDRESS 128 /* flag in a record's KIND: nothing follows the address */

/* ---- The items of lists ---- */

union item {
	struct peer_entry entry;
	struct peer_item item;
	struct peer_part part;
};

#define FIELDS_OF         union item
#define PARTITION(member) IN_RANGE(member, 0, PEER_PARTITIONS - 1)

static bool quorum_is_possible(const void *entry)
{
	const struct peer_profile *p = &((const struct peer_entry *)entry)->profile;

	return p->quorum <= p->replicas;
}

static const struct field entry_fields[] = {ADDRESS(entry.id),
	IN_RANGE(entry.state, PEER_ALIVE, PEER_LEFT), NUMBER(entry.incarnation),
	NUMBER(entry.start), FLAG(entry.has_profile), NUMBER(entry.profile.weight),
	NUMBER(entry.profile.flags), IN_RANGE(entry.profile.replicas, 1, PEER_REPLICAS_MAX),
	IN_RANGE(entry.profile.quorum, 1, PEER_REPLICAS_MAX), RULE(quorum_is_possible),
	NUMBER(entry.profile.client_port), NUMBER(entry.profile.keepalive_port),
	TEXT(entry.profile.zone_len, entry.profile.zone),
	TEXT(entry.profile.version_len, entry.profile.version),
	TEXT(entry.profile.key_count, entry.profile.key_ids), {}};
static const struct field item_fields[] = {SHORT(item.hash, is_hash), RECORD(item.record), {}};
static const struct field compare_fields[] = {
	PARTITION(part.partition), NUMBER(part.flags), NUMBER(part.digest), {}};
static const struct field compared_fields[] = {PARTITION(part.partition), NUMBER(part.flags), {}};
static const struct field confirm_fields[] = {PARTITION(part.partition), NUMBER(part.digest), {}};

static const struct field *part_fields(enum peer_type list)
{
	switch (list) {
	case PEER_COMPARE: return compare_fields;
	case PEER_COMPARED: return compared_fields;
	default: return confirm_fields;
	}
}

bool peer_entry_next(struct span *rest, struct peer_entry *out)
{
	struct peer_entry entry = {};

	if (!fields_next(entry_fields, rest, &entry))
		return false;
	*out = entry;
	return true;
}

bool peer_item_next(struct span *rest, struct peer_item *out)
{
	return fields_next(item_fields, rest, out);
}

bool peer_part_next(enum peer_type list, struct span *rest, struct peer_part *out)
{
	*out = (struct peer_part){};
	return fields_next(part_fields(list), rest, out);
}

static void write_item(struct writer *w, const struct field *fields, const void *item)
{
	assert(fields_ok(fields, item, true));
	fields_write(w, fields, item);
}

void peer_write_entry(struct writer *w, const struct peer_entry *e)
{
	write_item(w, entry_fields, e);
}

void peer_write_item(struct writer *w, const struct peer_item *item)
{
	write_item(w, item_fields, item);
}

void peer_write_part(struct writer *w, enum peer_type list, const struct peer_part *part)
{
	write_item(w, part_fields(list), part);
}

/* ---- Records ---- */

/* Reads an address of this kind. An IPv4 address must not come as KIND_V6, so each address has one
 * form only. */
static struct ip read_ip_of(struct reader *r, uint8_t kind)
{
	uint8_t v4[4];
	struct ip ip;

	if (kind == KIND_V4) {
		read_copy(r, v4, sizeof(v4));
		return ip_from_v4(v4);
	}
	read_copy(r, ip.b, sizeof(ip.b));
	r->failed |= kind != KIND_V6 || ip_is_v4(&ip);
	return ip;
}

struct peer_record peer_read_record(struct reader *r)
{
	uint8_t kind = read_u8(r);
	struct peer_record record = {.ip = read_ip_of(r, kind & (uint8_t)~KIND_ADDRESS)};

	if (kind & KIND_ADDRESS)
		return record;
	record.port = read_u16(r);
	record.version = read_u64(r);
	record.life = read_u32(r);
	r->failed |= record.version == 0;
	return record;
}

void peer_write_record(struct writer *w, const struct peer_record *record)
{
	bool whole = record->version != 0;
	bool v4 = ip_is_v4(&record->ip);

	write_u8(w, (uint8_t)((v4 ? KIND_V4 : KIND_V6) | (whole ? 0 : KIND_ADDRESS)));
	write_copy(w, v4 ? record->ip.b + 12 : record->ip.b, v4 ? 4 : sizeof(record->ip.b));
	if (!whole)
		return;
	write_u16(w, record->port);
	write_u64(w, record->version);
	write_u32(w, record->life);
}

bool peer_record_next(struct span *rest, struct peer_record *out)
{
	struct reader r = reader_of(rest->p, rest->len);
	struct peer_record record = peer_read_record(&r);

	if (r.failed)
		return false;
	*out = record;
	*rest = read_rest(&r);
	return true;
}

static bool are_records(struct span s)
{
	struct peer_record record;

	while (peer_record_next(&s, &record))
		;
	return s.len == 0;
}

/* ---- Messages ---- */

#undef FIELDS_OF
#define FIELDS_OF struct peer_msg

/* Whether s is a valid list of statuses, each at most max. There is one for each hash of the
 * request, so 1 to 255. */
static bool are_statuses(struct span s, uint8_t max)
{
	for (size_t i = 0; i < s.len; i++)
		if (s.p[i] > max)
			return false;
	return s.len >= 1 && s.len <= UINT8_MAX;
}

static bool are_stored(struct span statuses)
{
	return are_statuses(statuses, PEER_STORE_REFUSED);
}

static bool are_subscribed(struct span statuses)
{
	return are_statuses(statuses, PEER_SUBSCRIBED_FULL);
}

/* A cursor belongs to one hash, so a request with a cursor must have exactly one hash. */
static bool is_fetch(const void *whole)
{
	const struct peer_fetch *fetch = &((const struct peer_msg *)whole)->fetch;

	return fetch->cursor == 0 || fetch->hashes.count == 1;
}

static bool sub_is_below_split(const void *whole)
{
	const struct peer_pull *pull = &((const struct peer_msg *)whole)->pull;

	return pull->sub < 1u << pull->split;
}

static bool index_is_below_of(const void *whole)
{
	const struct peer_pulled *pulled = &((const struct peer_msg *)whole)->pulled;

	return pulled->index < pulled->of;
}

static bool leechers_are_in_total(const void *whole)
{
	const struct peer_peers *peers = &((const struct peer_msg *)whole)->peers;

	return peers->leechers <= peers->total;
}

#define STORE_FIELDS                                                                               \
	NUMBER(store.id), IN_RANGE(store.version, 1, 0), NUMBER(store.life_ms), BYTES(store.ip),   \
		NUMBER(store.port), HASHES(store.hashes)

static const struct message {
	const char *name; /* NULL: no such message */
	struct field fields[FIELDS_MAX + 1];
} messages[PEER_TYPE_END] = {
	[PEER_PROVE] = {"PROVE", {BYTES(prove.cookie)}},
	[PEER_PROOF] = {"PROOF", {BYTES(proof.cookie), ADDRESS(proof.id)}},
	[PEER_BEAT] = {"BEAT",
		{NUMBER(beat.seq), NUMBER(beat.echo_us), NUMBER(beat.wall_ms), NUMBER(beat.view),
			NUMBER(beat.incarnation), NUMBER(beat.unheard_ms), NUMBER(beat.flags)}},
	[PEER_GOSSIP] = {"GOSSIP", {ITEMS(gossip.entries, entry_fields)}},
	[PEER_ASK_FOR] = {"ASK_FOR", {NUMBER(ask_for.seq), ADDRESS(ask_for.id)}},
	[PEER_HEARD] = {"HEARD", {NUMBER(heard.seq), ADDRESS(heard.id), NUMBER(heard.start),
					 NUMBER(heard.incarnation)}},
	[PEER_SYNC] = {"SYNC", {ADDRESS(sync.after)}},
	[PEER_ROSTER] = {"ROSTER",
		{IN_RANGE(roster.last, 0, 1), ITEMS(roster.entries, entry_fields)}},
	[PEER_SURVEY] = {"SURVEY", {NUMBER(survey.flags)}},
	[PEER_REPORT] = {"REPORT",
		{NUMBER(report.records), NUMBER(report.requests), NUMBER(report.announces),
			NUMBER(report.scrapes), NUMBER(report.torrents), NUMBER(report.seeders[0]),
			NUMBER(report.seeders[1]), NUMBER(report.leechers[0]),
			NUMBER(report.leechers[1]), REST_OF(report.largest, PEER_LARGEST_LEN)}},
	[PEER_STORE] = {"STORE", {STORE_FIELDS}},
	[PEER_STORED] = {"STORED",
		{NUMBER(stored.id), NUMBER(stored.newer), REST(stored.statuses, are_stored)}},
	[PEER_FETCH] = {"FETCH",
		{NUMBER(fetch.id), IN_RANGE(fetch.mode, 0, PEER_FETCH_SAMPLE), NUMBER(fetch.max),
			NUMBER(fetch.cursor), HASHES(fetch.hashes), RULE(is_fetch)}},
	[PEER_FETCHED] = {"FETCHED",
		{NUMBER(fetched.id), NUMBER(fetched.index), NUMBER(fetched.flags),
			NUMBER(fetched.total), NUMBER(fetched.next),
			REST(fetched.records, are_records)}},
	[PEER_SUBSCRIBE] = {"SUBSCRIBE",
		{NUMBER(subscribe.id), NUMBER(subscribe.seconds), HASHES(subscribe.hashes)}},
	[PEER_SUBSCRIBED] = {"SUBSCRIBED",
		{NUMBER(subscribed.id), REST(subscribed.statuses, are_subscribed)}},
	[PEER_NOTIFY] = {"NOTIFY",
		{NUMBER(notify.seq), IN_RANGE(notify.kind, EVENT_APPEARED, EVENT_EXPIRED),
			SHORT(notify.hash, is_hash), RECORD(notify.record)}},
	[PEER_NOTED] = {"NOTED", {NUMBER(noted.seq)}},
	[PEER_SWARM] = {"SWARM", {NUMBER(swarm.id), NUMBER(swarm.max), IN_RANGE(swarm.v4, 0, 1),
					 IN_RANGE(swarm.leechers_only, 0, 1),
					 IN_RANGE(swarm.scope, 0, IP_SCOPE_PUBLIC),
					 ADDRESS(swarm.asker), HASHES(swarm.hashes)}},
	[PEER_PEERS] = {"PEERS", {NUMBER(peers.id), NUMBER(peers.index), NUMBER(peers.flags),
					 NUMBER(peers.total), NUMBER(peers.leechers),
					 RULE(leechers_are_in_total), REST_OF(peers.peers, 6)}},
	[PEER_STORE_PEER] = {"STORE_PEER", {STORE_FIELDS}},
	[PEER_COMPARE] = {"COMPARE", {NUMBER(compare.round), ITEMS(compare.items, compare_fields)}},
	[PEER_COMPARED] = {"COMPARED",
		{NUMBER(compared.round), ITEMS(compared.items, compared_fields)}},
	[PEER_PULL] = {"PULL",
		{NUMBER(pull.id), PARTITION(pull.partition),
			IN_RANGE(pull.split, 0, PEER_SPLIT_MAX), NUMBER(pull.sub),
			RULE(sub_is_below_split), IN_RANGE(pull.window, 1, PEER_WINDOW_MAX),
			NUMBER(pull.cursor), REST_OF(pull.fingerprints, PEER_FINGERPRINT_LEN)}},
	[PEER_PULLED] = {"PULLED",
		{NUMBER(pulled.id), PARTITION(pulled.partition), NUMBER(pulled.flags),
			NUMBER(pulled.index), IN_RANGE(pulled.of, 1, PEER_WINDOW_MAX),
			RULE(index_is_below_of), NUMBER(pulled.digest), NUMBER(pulled.cursor),
			ITEMS(pulled.items, item_fields)}},
	[PEER_CONFIRM] = {"CONFIRM", {ITEMS(confirm.items, confirm_fields)}},
};

static const struct message *message_of(uint8_t type)
{
	return type < PEER_TYPE_END && messages[type].name ? &messages[type] : NULL;
}

const char *peer_type_name(uint8_t type)
{
	const struct message *message = message_of(type);

	return message ? message->name : NULL;
}

bool peer_next(struct span *rest, struct span *message)
{
	if (rest->len < MSG_HEADER_LEN)
		return false;
	struct reader r = reader_of(rest->p, rest->len);
	struct span whole = read_span(&r, MSG_HEADER_LEN + (size_t)load_be16(rest->p + 1));
	if (r.failed)
		return false;
	*message = whole;
	*rest = read_rest(&r);
	return true;
}

enum msg_reason peer_decode(struct span bytes, struct peer_msg *out)
{
	if (bytes.len < MSG_HEADER_LEN)
		return MSG_SHORT;
	if (load_be16(bytes.p + 1) != bytes.len - MSG_HEADER_LEN)
		return MSG_LENGTH;
	const struct message *message = message_of(bytes.p[0]);
	if (!message)
		return MSG_UNKNOWN_TYPE;

	struct reader r = reader_of(bytes.p + MSG_HEADER_LEN, bytes.len - MSG_HEADER_LEN);
	out->type = bytes.p[0];
	fields_read(&r, message->fields, out);
	return reader_done(&r) ? MSG_MALFORMED : MSG_GOOD;
}

void peer_encode(struct writer *w, const struct peer_msg *m)
{
	const struct message *message = message_of(m->type);

	assert(message && fields_ok(message->fields, m, false));
	write_u8(w, m->type);
	uint8_t *length = write_room(w, 2);
	fields_write(w, message->fields, m);
	if (w->failed)
		return;
	size_t len = (size_t)(w->p - length) - 2;
	if (len > UINT16_MAX)
		w->failed = true;
	else
		store_be16(length, (uint16_t)len);
}
