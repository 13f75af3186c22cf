/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/cluster/member_names.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/member/ring.h"
#include "daemon/log/log.h"
#include "daemon/net/udp.h"
#include "sys/fd.h"
#include "wire/msg.h"
#include "wire/option.h"

/* To prevent amplification, a server never sends an unverified address more bytes than it received.
 * So the PING is padded to the size of the PONG. */
#define PADDING 250

struct one {
	struct addr id;
	uint64_t start;
	uint8_t txid[MSG_TXID_LEN];
	uint8_t tries;
	char name[MEMBER_NAME_MAX]; /* "": not known */
};

struct member_names {
	int fd;
	size_t count;
	struct one *all, *next; /* RING_SLOTS entries each; the new list is built in `next` */
};

struct member_names *member_names_new(const struct ip *self)
{
	struct member_names *n = calloc(1, sizeof(*n));

	if (!n)
		return NULL;
	n->all = calloc(RING_SLOTS, sizeof(*n->all));
	n->next = calloc(RING_SLOTS, sizeof(*n->next));
	n->fd = udp_open_asker(self);
	if (n->fd >= 0 && n->all && n->next)
		return n;
	member_names_free(n);
	return NULL;
}

void member_names_free(struct member_names *n)
{
	if (!n)
		return;
	fd_close(n->fd);
	free(n->all);
	free(n->next);
	free(n);
}

/* ---- Replies ---- */

static struct one *asked(
	struct member_names *n, const struct ip *ip, const uint8_t txid[static MSG_TXID_LEN])
{
	for (size_t i = 0; i < n->count; i++)
		if (n->all[i].tries > 0 && ip_equal(&n->all[i].id.ip, ip) &&
			memcmp(n->all[i].txid, txid, MSG_TXID_LEN) == 0)
			return &n->all[i];
	return NULL;
}

static void take_name(struct one *m, const struct span *name)
{
	char text[256];

	snprintf(text, sizeof(text), "%.*s", (int)name->len, (const char *)name->p);
	log_text_copy(m->name, sizeof(m->name), text);
}

void member_names_take(struct member_names *n)
{
	uint8_t bytes[512];

	for (size_t i = 0; i < 4 * MEMBER_NAMES_AT_ONCE; i++) {
		struct sockaddr_storage ss;
		socklen_t ss_len = sizeof(ss);
		struct addr from;
		struct msg m;
		bool has_txid;
		ssize_t len = recvfrom(
			n->fd, bytes, sizeof(bytes), MSG_DONTWAIT, (struct sockaddr *)&ss, &ss_len);

		if (len < 0)
			return;
		if (addr_from_sockaddr(&ss, &from) != 0 ||
			msg_decode(bytes, (size_t)len, PLANE_CLIENT, &m, &has_txid) != MSG_GOOD ||
			m.type != MSG_PONG)
			continue;
		struct one *member = asked(n, &from.ip, m.txid);
		if (member)
			take_name(member, &m.pong.name);
	}
}

/* ---- Requests ---- */

static void ask_name(const struct member_names *n, struct one *m, uint16_t client_port)
{
	uint8_t padding[2 + PADDING] = {OPTION_PADDING, PADDING}, bytes[512];
	struct msg ping = {.type = MSG_PING, .ping.options = {padding, sizeof(padding)}};
	struct addr to = {m->id.ip, client_port};
	struct sockaddr_storage ss;
	socklen_t ss_len = addr_to_sockaddr(&to, ip_is_v4(&to.ip), &ss);

	if (m->tries++ == 0)
		randombytes_buf(m->txid, sizeof(m->txid));
	memcpy(ping.txid, m->txid, sizeof(ping.txid));
	int len = msg_encode(&ping, bytes, sizeof(bytes));
	ssize_t sent = sendto(
		n->fd, bytes, (size_t)len, MSG_DONTWAIT, (struct sockaddr *)&ss, ss_len);
	(void)sent; /* if it fails, the next call asks again */
}

/* Returns the member's old entry, or a fresh one if the member has restarted. Both lists are sorted
 * by id, and *at is the position in the old list. */
static struct one recall(const struct member_names *n, const struct member_info *m, size_t *at)
{
	while (*at < n->count && addr_cmp(&n->all[*at].id, &m->id) < 0)
		++*at;
	bool known = *at < n->count && addr_equal(&n->all[*at].id, &m->id);
	/* Forget the cluster name of a member that has died or left, as it may return with another
	 * one. */
	if (known && n->all[*at].start == m->start && m->state != PEER_DEAD &&
		m->state != PEER_LEFT)
		return n->all[*at];
	return (struct one){.id = m->id, .start = m->start};
}

static bool is_due(const struct one *m, const struct member_info *info, bool again)
{
	return !m->name[0] && m->tries < (again ? MEMBER_NAME_TRIES : 1) &&
	       info->state == PEER_ALIVE && info->start && info->profile.client_port;
}

void member_names_ask(
	struct member_names *n, const struct member_info *all, size_t count, bool again)
{
	size_t at = 0, kept = 0, questions = 0;

	for (size_t i = 0; i < count && i < RING_SLOTS; i++) {
		struct one m = recall(n, &all[i], &at);
		if (is_due(&m, &all[i], again) && questions++ < MEMBER_NAMES_AT_ONCE)
			ask_name(n, &m, all[i].profile.client_port);
		n->next[kept++] = m;
	}
	struct one *old = n->all;
	n->all = n->next;
	n->next = old;
	n->count = kept;
}

const struct addr *member_names_other(const struct member_names *n, const char *own,
	char other[static MEMBER_NAME_MAX], size_t *more)
{
	const struct addr *found = NULL;

	*more = 0;
	for (size_t i = 0; i < n->count; i++) {
		const struct one *m = &n->all[i];
		if (!m->name[0] || strcmp(m->name, own) == 0)
			continue;
		*more += found != NULL;
		if (found)
			continue;
		found = &m->id;
		snprintf(other, MEMBER_NAME_MAX, "%s", m->name);
	}
	return found;
}
