/* SPDX-License-Identifier: BSD-2-Clause */
/* Encodes a batch as one datagram of the extended protocol. */
#include <assert.h>
#include <sodium.h>

#include "base/cursor.h"
#include "client/requester_impl.h"
#include "wire/list.h"
#include "wire/option.h"

/* Against amplification, a server sends an unverified client no more bytes than it received. We pad
 * requests to the size of a usual reply, which saves the round trip for a cookie. */
#define PAD_TO          64
#define PAD_STRANGER_TO 256 /* LOOKUP, PING and SERVERS without a cookie */

#define NONCE_LEN 4

#define LOOKUP_HEAD_LEN   (MSG_HEADER_LEN + MSG_TXID_LEN + 2 + 4 + 1)
#define ANNOUNCE_HEAD_LEN (MSG_HEADER_LEN + MSG_TXID_LEN + 4 + 2 + 16 + 1)
#define WITHDRAW_HEAD_LEN (MSG_HEADER_LEN + MSG_TXID_LEN + 2 + 16 + 1)
#define WATCH_HEAD_LEN    (MSG_HEADER_LEN + MSG_TXID_LEN + 4 + 1)
#define OPTION_HEAD_LEN   2

/* The message for each kind of request. head_len counts all bytes before the list of hashes; it is
 * 0 if the message has no hashes. */
static const struct form {
	enum msg_type type;
	uint8_t head_len;
	uint16_t pad_stranger_to;
} forms[REQUEST_KINDS] = {
	[REQUEST_GET] = {MSG_LOOKUP, LOOKUP_HEAD_LEN, PAD_STRANGER_TO},
	[REQUEST_PUT] = {MSG_ANNOUNCE, ANNOUNCE_HEAD_LEN, PAD_TO},
	[REQUEST_DROP] = {MSG_WITHDRAW, WITHDRAW_HEAD_LEN, PAD_TO},
	[REQUEST_PING] = {MSG_PING, 0, PAD_STRANGER_TO},
	[REQUEST_SERVERS] = {MSG_SERVERS, 0, PAD_STRANGER_TO},
	[REQUEST_LEARN] = {MSG_SERVERS, 0, PAD_STRANGER_TO},
	[REQUEST_WATCH] = {MSG_WATCH, WATCH_HEAD_LEN, PAD_TO},
	[REQUEST_UNWATCH] = {MSG_WATCH, WATCH_HEAD_LEN, PAD_TO},
};

/* Writes what comes before HASHES. */
static void write_head(struct writer *w, const struct request *first)
{
	if (first->kind == REQUEST_GET) {
		write_u16(w, first->most);
		write_u32(w, first->cursor);
	} else if (first->kind == REQUEST_PUT || first->kind == REQUEST_DROP) {
		if (first->kind == REQUEST_PUT)
			write_u32(w, first->ttl_s);
		write_u16(w, first->port);
		write_copy(w, first->ip.b, sizeof(first->ip.b));
	} else {
		write_u32(w, first->kind == REQUEST_WATCH ? WATCH_DURATION_S : 0);
	}
}

static size_t auth_len(const struct requester *r)
{
	if (r->key_name_len == 0)
		return 0;
	return OPTION_HEAD_LEN + 1 + (size_t)r->key_name_len + 8 + OPTION_MAC_LEN;
}

/* Whether a put or drop names no address. The server then uses the source address, and we ask it to
 * report that address. */
static bool asks_address(enum request_kind kind, const struct request *first)
{
	return (kind == REQUEST_PUT || kind == REQUEST_DROP) && ip_is_unspecified(&first->ip);
}

size_t compose_room(const struct requester *r, enum request_kind kind)
{
	size_t options = OPTION_HEAD_LEN + MSG_COOKIE_LEN;

	if (kind == REQUEST_PUT || kind == REQUEST_DROP)
		options += OPTION_HEAD_LEN;
	if (r->key_name_len)
		options += OPTION_HEAD_LEN + NONCE_LEN + auth_len(r);
	return r->max_datagram - forms[kind].head_len - options;
}

/* Adds a nonce, as a padding option. Without it a retry within the same second would have the same
 * timestamp and MAC, and the server would reject it as a replay. */
static void write_nonce(struct writer *w, const struct batch *b)
{
	write_u8(w, OPTION_PADDING);
	write_u8(w, NONCE_LEN);
	write_u32(w, b->sent_count);
}

/* Writes the options, AUTH last. Returns where its MAC goes, or NULL. */
static uint8_t *write_options(struct writer *w, const struct requester *r, const struct batch *b,
	const struct server *server)
{
	size_t pad_to = server->has_cookie ? PAD_TO : forms[b->kind].pad_stranger_to;

	if (server->has_cookie)
		write_option(w, OPTION_COOKIE, (struct span){server->cookie, MSG_COOKIE_LEN});
	if (asks_address(b->kind, b->requests[0]))
		write_option(w, OPTION_ADDRESS, (struct span){});
	if (r->key_name_len)
		write_nonce(w, b);
	size_t auth = auth_len(r);
	if (pad_to > auth)
		write_padding_to(w, pad_to - auth);
	if (auth == 0)
		return NULL;
	struct span name = {.p = (const uint8_t *)r->key_name, .len = r->key_name_len};
	return write_auth_option(w, name, r->now.wall_s);
}

static void sign(const struct requester *r, const uint8_t *bytes, size_t len, uint8_t *mac)
{
	uint8_t made[OPTION_MAC_LEN];

	crypto_generichash(made, sizeof(made), bytes, len, r->key, sizeof(r->key));
	memcpy(mac, made, sizeof(made));
}

size_t compose_batch(
	const struct requester *r, const struct batch *b, uint32_t server, uint8_t *bytes)
{
	const struct form *form = &forms[b->kind];
	struct writer w = build_start(bytes, r->max_datagram, form->type, b->txid);

	if (form->head_len) {
		write_head(&w, b->requests[0]);
		write_u8(&w, (uint8_t)b->count);
		for (size_t i = 0; i < b->count; i++)
			write_hash_item(&w, request_hash(b->requests[i]));
	}
	uint8_t *mac = write_options(&w, r, b, &r->servers[server]);
	int len = build_finish(&w);
	assert(len > 0);
	if (mac)
		sign(r, bytes, (size_t)len, mac);
	return (size_t)len;
}

size_t compose_seen(const struct requester *r, const struct seen *s, uint8_t *bytes)
{
	struct writer w = build_start(bytes, r->max_datagram, MSG_SEEN, s->txid);

	write_u32(&w, s->seq);
	return (size_t)build_finish(&w);
}
