/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/web/self_lookup.h"

#include <sodium.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/hex.h"
#include "daemon/control/control.h"
#include "daemon/net/udp.h"
#include "sys/number_json.h"
#include "wire/list.h"
#include "wire/option.h"

/* Requests are padded to this size. A server never sends an unverified address more bytes than it
 * received, and the CHALLENGE has to fit. */
#define QUESTION_MIN 64

static void ask(struct self_lookup *q, uint64_t now_ms)
{
	uint8_t item[1 + HASH_MAX], options[QUESTION_MIN + 2 + MSG_COOKIE_LEN], bytes[512];
	struct writer w = writer_of(options, sizeof(options));
	struct msg m = {.type = MSG_LOOKUP,
		.lookup = {.cursor = q->cursor, .hashes = hash_list_of(hash_span(&q->hash), item)}};

	if (q->has_cookie)
		write_option(&w, OPTION_COOKIE, (struct span){q->cookie, sizeof(q->cookie)});
	write_padding_to(&w, QUESTION_MIN);
	m.lookup.options = (struct span){options, writer_used(&w)};
	memcpy(m.txid, q->txid, sizeof(m.txid));
	int len = msg_encode(&m, bytes, sizeof(bytes));
	struct sockaddr_storage to;
	socklen_t to_len = addr_to_sockaddr(&q->server, ip_is_v4(&q->server.ip), &to);
	ssize_t sent = sendto(
		q->fd, bytes, (size_t)len, MSG_DONTWAIT, (struct sockaddr *)&to, to_len);
	(void)sent; /* a failed send is retried like a lost one */
	q->again_ms = now_ms + SELF_LOOKUP_AGAIN_MS;
}

int self_lookup_start(struct self_lookup *q, const struct addr *server, struct span hash,
	uint32_t cursor, uint64_t now_ms)
{
	/* The socket is not connected, because answers may come from listen.ports.client_reply. */
	*q = (struct self_lookup){.fd = udp_open_asker(&server->ip),
		.server = *server,
		.hash = hash_of(hash),
		.cursor = cursor};
	if (q->fd < 0)
		return -1;
	randombytes_buf(q->txid, sizeof(q->txid));
	ask(q, now_ms);
	return 0;
}

void self_lookup_end(struct self_lookup *q)
{
	close(q->fd);
}

static json_t *providers_json(struct span rest)
{
	json_t *list = json_array();
	struct provider p;
	int err = 0;

	while (provider_next(&rest, &p)) {
		char ip[IP_TEXT_MAX];
		ip_format(&p.ip, ip);
		err |= json_array_append_new(
			list, json_pack("{s:s, s:i, s:o}", "ip", ip, "port", (int)p.port,
				      "ttlSeconds", number_json(p.ttl_s)));
	}
	return control_whole(list, err);
}

static json_t *reply_of(const struct self_lookup *q, const struct msg *m)
{
	struct span rest = m->providers.sections;
	char hex[2 * HASH_MAX + 1];
	struct section s;

	if (!section_next(&rest, &s))
		return NULL;
	hex_encode(q->hash.b, q->hash.len, hex);
	return json_pack("{s:s, s:o, s:o, s:o}", "hash", hex, "total", number_json(s.total),
		"providers", providers_json(s.providers), "next", number_json(s.next));
}

/* Receives a datagram, and returns its length or -1. Sets *good if it came from the server's
 * address. */
static ssize_t receive(const struct self_lookup *q, uint8_t *bytes, size_t size, bool *good)
{
	struct sockaddr_storage ss = {};
	socklen_t ss_len = sizeof(ss);
	struct addr from = {};
	ssize_t len = recvfrom(q->fd, bytes, size, MSG_DONTWAIT, (struct sockaddr *)&ss, &ss_len);

	if (len >= 0)
		addr_from_sockaddr(&ss, &from);
	*good = ip_equal(&from.ip, &q->server.ip);
	return len;
}

json_t *self_lookup_take(struct self_lookup *q, uint64_t now_ms)
{
	uint8_t bytes[MSG_DATAGRAM_MAX];
	bool good, has_txid;
	struct msg m;
	ssize_t len;

	while ((len = receive(q, bytes, sizeof(bytes), &good)) >= 0) {
		if (!good ||
			msg_decode(bytes, (size_t)len, PLANE_CLIENT, &m, &has_txid) != MSG_GOOD ||
			!has_txid || memcmp(m.txid, q->txid, sizeof(m.txid)) != 0)
			continue;
		if (m.type == MSG_PROVIDERS)
			return reply_of(q, &m);
		if (m.type != MSG_CHALLENGE || q->has_cookie)
			continue;
		memcpy(q->cookie, m.challenge.cookie, sizeof(q->cookie));
		q->has_cookie = true;
		ask(q, now_ms);
	}
	if (now_ms >= q->again_ms)
		ask(q, now_ms);
	return NULL;
}
