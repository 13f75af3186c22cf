/* SPDX-License-Identifier: BSD-2-Clause */
#include "wire/msg.h"

#include "base/err.h"
#include "base/utf8.h"
#include "wire/fields.h"
#include "wire/list.h"
#include "wire/option.h"

#define ANY_PLANE  (PLANE_CLIENT | PLANE_PEER | PLANE_KEEP_ALIVE)
#define FIELDS_OF  struct msg
#define FIELDS_MAX 6

#define OPTIONS(member) REST(member, options_ok)

static bool is_text(struct span s)
{
	return utf8_valid(s.p, s.len);
}

static bool is_not_empty(struct span s)
{
	return s.len != 0;
}

/* A cursor belongs to one hash, so a request with a cursor must have just that hash. */
static bool is_lookup(const void *whole)
{
	const struct msg_lookup *lookup = &((const struct msg *)whole)->lookup;

	return lookup->cursor == 0 || lookup->hashes.count == 1;
}

static const struct message {
	struct msg_type_info info; /* name, planes, to_server, has_txid */
	struct field fields[FIELDS_MAX + 1];
} messages[MSG_TYPE_COUNT] = {
	[MSG_GET] = {{"GET", PLANE_CLIENT, true, false}, {REST(get.hash, is_hash)}},
	[MSG_PUT] = {{"PUT", PLANE_CLIENT, true, false}, {BYTES(put.ip), REST(put.hash, is_hash)}},
	[MSG_WANT] = {{"WANT", PLANE_CLIENT, true, false}, {REST(want.hash, is_hash)}},
	[MSG_HAVE] = {{"HAVE", PLANE_CLIENT, false, false}, {REST_OF(have.ips, sizeof(struct ip))}},
	[MSG_EXIT] = {{"EXIT", PLANE_CLIENT, true, false}, {REST(exit.password, NULL)}},
	[MSG_NEW] = {{"NEW", PLANE_PEER, true, false},
		{BYTES(new_server.ip), MORE(new_server.has_port), NUMBER(new_server.port)}},
	[MSG_DECO] = {{"DECO", PLANE_PEER, true, false}, {{}}},
	[MSG_KEEP_ALIVE] = {{"KEEP_ALIVE", PLANE_KEEP_ALIVE, true, false},
		{IN_RANGE(keep_alive.answer, 0, 1)}},
	[MSG_YES] = {{"YES", PLANE_PEER, true, false}, {{}}},
	[MSG_NEW_SERV] = {{"NEW_SERV", PLANE_PEER, true, false},
		{BYTES(new_serv.ip), MORE(new_serv.has_port), NUMBER(new_serv.port)}},
	[MSG_LOOKUP] = {{"LOOKUP", PLANE_CLIENT, true, true},
		{NUMBER(lookup.max), NUMBER(lookup.cursor), HASHES(lookup.hashes),
			OPTIONS(lookup.options), RULE(is_lookup)}},
	[MSG_PROVIDERS] = {{"PROVIDERS", PLANE_CLIENT, false, true},
		{REST(providers.sections, sections_ok)}},
	[MSG_ANNOUNCE] = {{"ANNOUNCE", PLANE_CLIENT, true, true},
		{NUMBER(announce.ttl_s), NUMBER(announce.port), BYTES(announce.ip),
			HASHES(announce.hashes), OPTIONS(announce.options)}},
	[MSG_WITHDRAW] = {{"WITHDRAW", PLANE_CLIENT, true, true},
		{NUMBER(withdraw.port), BYTES(withdraw.ip), HASHES(withdraw.hashes),
			OPTIONS(withdraw.options)}},
	[MSG_DONE] = {{"DONE", PLANE_CLIENT, false, true},
		{NUMBER(done.ttl_s), SHORT(done.statuses, is_not_empty), MORE(done.has_ip),
			BYTES(done.ip)}},
	[MSG_ERROR] = {{"ERROR", PLANE_CLIENT, false, true},
		{NUMBER(error.code), REST(error.text, is_text)}},
	[MSG_WATCH] = {{"WATCH", PLANE_CLIENT, true, true},
		{NUMBER(watch.duration_s), HASHES(watch.hashes), OPTIONS(watch.options)}},
	[MSG_EVENT] = {{"EVENT", PLANE_CLIENT, false, true},
		{NUMBER(event.seq), IN_RANGE(event.kind, EVENT_APPEARED, EVENT_EXPIRED),
			SHORT(event.hash, is_hash), BYTES(event.provider.ip),
			NUMBER(event.provider.port), NUMBER(event.provider.ttl_s)}},
	[MSG_SEEN] = {{"SEEN", PLANE_CLIENT, true, true}, {NUMBER(seen.seq)}},
	[MSG_CHALLENGE] = {{"CHALLENGE", PLANE_CLIENT, false, true}, {BYTES(challenge.cookie)}},
	[MSG_PING] = {{"PING", PLANE_CLIENT, true, true}, {OPTIONS(ping.options)}},
	[MSG_PONG] = {{"PONG", PLANE_CLIENT, false, true},
		{NUMBER(pong.version), NUMBER(pong.members), NUMBER(pong.uptime_s),
			REST(pong.name, is_text)}},
	[MSG_SERVERS] = {{"SERVERS", PLANE_CLIENT, true, true}, {OPTIONS(servers.options)}},
	[MSG_SERVER_LIST] = {{"SERVER_LIST", PLANE_CLIENT, false, true},
		{LIST(server_list.servers, MSG_SERVER_LEN)}},
};

/* Returns the type's entry in messages[] if the type is allowed on one of `planes` (kinds of port),
 * otherwise NULL. Unused type numbers have no planes, so the same test excludes them. */
static inline const struct message *message_on(uint8_t type, unsigned planes)
{
	if (type >= MSG_TYPE_COUNT || !(messages[type].info.planes & planes))
		return NULL;
	return &messages[type];
}

const struct msg_type_info *msg_type_of(uint8_t type)
{
	const struct message *message = message_on(type, ANY_PLANE);

	return message ? &message->info : NULL;
}

enum msg_reason msg_decode(
	const uint8_t *bytes, size_t len, enum msg_plane plane, struct msg *out, bool *has_txid_out)
{
	*has_txid_out = false;
	if (len < MSG_HEADER_LEN)
		return MSG_SHORT;
	if (load_be16(bytes + 1) != len - MSG_HEADER_LEN)
		return MSG_LENGTH;
	const struct message *message = message_on(bytes[0], plane);
	if (!message)
		return MSG_UNKNOWN_TYPE;

	struct reader r = reader_of(bytes + MSG_HEADER_LEN, len - MSG_HEADER_LEN);
	out->type = bytes[0];
	if (message->info.has_txid) {
		read_copy(&r, out->txid, sizeof(out->txid));
		*has_txid_out = !r.failed;
	}
	fields_read(&r, message->fields, out);
	return reader_done(&r) ? MSG_MALFORMED : MSG_GOOD;
}

int msg_encode(const struct msg *m, uint8_t *to, size_t size)
{
	const struct message *message = message_on(m->type, ANY_PLANE);

	if (!message || !fields_ok(message->fields, m, true))
		return DHT_EINVAL;
	struct writer w = build_start(to, size, m->type, message->info.has_txid ? m->txid : NULL);
	fields_write(&w, message->fields, m);
	return build_finish(&w);
}

struct writer build_start(uint8_t *to, size_t size, enum msg_type type, const uint8_t *txid)
{
	struct writer w = writer_of(to, size);

	write_u8(&w, (uint8_t)type);
	write_u16(&w, 0);
	if (txid)
		write_copy(&w, txid, MSG_TXID_LEN);
	return w;
}

int build_finish(struct writer *w)
{
	if (w->failed || writer_used(w) - MSG_HEADER_LEN > UINT16_MAX)
		return DHT_ESPACE;
	store_be16(w->start + 1, (uint16_t)(writer_used(w) - MSG_HEADER_LEN));
	return writer_done(w);
}
