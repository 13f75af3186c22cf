/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * load: a closed-loop load of requests that get one answer each.
 *
 *     load MODE EACH RECORDS SECONDS IPV4...
 *
 * Keeps a window of datagrams in flight on each of SOCKETS sockets, which are spread over the
 * servers. A request has EACH hashes of 20 bytes, drawn at random from RECORDS of them. MODE is a
 * name in modes[]. "fill" announces each hash once, for the other modes, however long that takes.
 *
 * Requests with several hashes come from one address, as from a client that has many. Those with
 * one come from many addresses in turn, so that the server cannot send their answers as runs. The
 * sockets take datagrams for all addresses, so this needs a network namespace of its own.
 *
 * Prints for how many hashes the right answer came, and for how many a wrong one or none.
 */
#include "config.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "traffic.h"

#define PORT         8470
#define SOURCES      UINT32_C(0x7f410001) /* the first address, 127.65.0.1 */
#define SOCKETS      3
#define WINDOW       64 /* half as many for requests with several hashes */
#define DATAGRAM     1500
#define HASH_LEN     20
#define EACH_MAX     50
#define LOST_AFTER_S 2.0

enum type { GET = 0, LOOKUP = 16, PROVIDERS = 17, ANNOUNCE = 18, DONE = 20 };

static const struct mode {
	const char *name;
	enum type type;
	bool misses; /* it asks for hashes that nobody has */
	bool fills;
	bool echoed; /* the server is bench/echo */
} modes[] = {
	{.name = "get", .type = GET},
	{.name = "get-miss", .type = GET, .misses = true},
	{.name = "echo-get", .type = GET, .echoed = true},
	{.name = "echo-lookup", .type = LOOKUP, .echoed = true},
	{.name = "lookup", .type = LOOKUP},
	{.name = "lookup-miss", .type = LOOKUP, .misses = true},
	{.name = "refresh", .type = ANNOUNCE},
	{.name = "fill", .type = ANNOUNCE, .fills = true},
};

struct flow {
	int fd;
	struct sockaddr_in server;
	unsigned in_flight;
	double last_answer;
};

struct load {
	const struct mode *mode;
	unsigned each, window;
	uint64_t records;
	uint64_t random;      /* the state of a linear congruential generator */
	uint64_t sent, right; /* hashes */
	struct flow flows[SOCKETS];
	struct mmsghdr headers[WINDOW];
	struct iovec vectors[WINDOW];
	union {
		struct cmsghdr head;
		uint8_t space[CMSG_SPACE(sizeof(struct in_pktinfo))];
	} sources[WINDOW];
	uint8_t bytes[WINDOW][DATAGRAM];
};

static uint64_t draw(struct load *l)
{
	l->random = l->random * UINT64_C(6364136223846793005) + 1;
	return l->random;
}

/* Writes TRAFFIC_HASH_LEN bytes, of which the first HASH_LEN count. */
static void put_hash(struct load *l, uint8_t *to)
{
	uint64_t i = l->mode->fills ? l->sent % l->records : (draw(l) >> 32) * l->records >> 32;

	traffic_hash(to, l->mode->misses ? l->records + i : i);
	l->sent++;
}

/* Writes one request. Returns its size. */
static size_t put_request(struct load *l, uint8_t *to)
{
	enum type type = l->mode->type;

	if (type == GET) {
		put_hash(l, to + 3);
		return traffic_header(to, GET, HASH_LEN);
	}
	size_t len = type == LOOKUP ? traffic_lookup(to, draw(l), 0)
	                            : traffic_announce(to, draw(l), 0);
	len -= 1 + TRAFFIC_HASH_LEN; /* other hashes take the place of this one */
	to[len - 1] = (uint8_t)l->each;
	for (unsigned i = 0; i < l->each; i++, len += 1 + HASH_LEN) {
		to[len] = HASH_LEN;
		put_hash(l, to + len + 1);
	}
	return traffic_header(to, (int)type, len - 3);
}

/* Whether each hash is stored, or has as many providers as it should. */
static bool is_right(const struct load *l, const uint8_t *answer, size_t len)
{
	static const uint8_t stored[EACH_MAX];
	const struct mode *m = l->mode;

	if (m->type == GET)
		return len == 3u + (m->echoed ? HASH_LEN : m->misses ? 0 : 16);
	if (m->echoed)
		return answer[0] == LOOKUP && len == 18 + l->each * (1 + HASH_LEN);
	if (m->type == LOOKUP)
		return answer[0] == PROVIDERS && len == 11 + l->each * (m->misses ? 11 : 11 + 22);
	return answer[0] == DONE && len == 16 + l->each && !memcmp(answer + 16, stored, l->each);
}

static void put_source(struct cmsghdr *to, uint32_t address)
{
	struct in_pktinfo from = {.ipi_spec_dst = {htonl(address)}};

	to->cmsg_len = CMSG_LEN(sizeof(from));
	to->cmsg_level = IPPROTO_IP;
	to->cmsg_type = IP_PKTINFO;
	memcpy(CMSG_DATA(to), &from, sizeof(from));
}

static void fill_window(struct load *l, struct flow *f)
{
	unsigned n = l->window - f->in_flight;

	for (unsigned i = 0; i < n; i++) {
		l->vectors[i].iov_len = put_request(l, l->bytes[i]);
		put_source(&l->sources[i].head, SOURCES + (l->each > 1 ? 0 : i));
		l->headers[i].msg_hdr = (struct msghdr){.msg_name = &f->server,
			.msg_namelen = sizeof(f->server),
			.msg_iov = &l->vectors[i],
			.msg_iovlen = 1,
			.msg_control = &l->sources[i],
			.msg_controllen = sizeof(l->sources[i])};
	}
	int sent = sendmmsg(f->fd, l->headers, n, 0);
	f->in_flight += sent > 0 ? (unsigned)sent : 0;
}

static void receive_some(struct load *l, struct flow *f, double now)
{
	for (unsigned i = 0; i < WINDOW; i++) {
		l->vectors[i].iov_len = DATAGRAM;
		l->headers[i].msg_hdr = (struct msghdr){.msg_iov = &l->vectors[i], .msg_iovlen = 1};
	}
	int n = recvmmsg(f->fd, l->headers, WINDOW, MSG_DONTWAIT, NULL);
	for (int i = 0; i < n; i++) {
		l->right += is_right(l, l->bytes[i], l->headers[i].msg_len) ? l->each : 0;
		f->in_flight -= f->in_flight > 0;
	}
	if (n <= 0 && now - f->last_answer > LOST_AFTER_S)
		f->in_flight = 0;
	if (n > 0 || f->in_flight == 0)
		f->last_answer = now;
}

/* Sends more if `sends`, and takes what has come. False when there is nothing to wait for. */
static bool step(struct load *l, bool sends)
{
	struct pollfd p[SOCKETS];
	bool waits = sends;

	for (int i = 0; i < SOCKETS; i++) {
		struct flow *f = &l->flows[i];
		if (sends && f->in_flight <= l->window / 2)
			fill_window(l, f);
		waits |= f->in_flight > 0;
		p[i] = (struct pollfd){.fd = f->fd, .events = POLLIN};
	}
	if (!waits || poll(p, SOCKETS, 50) < 0)
		return false;
	for (int i = 0; i < SOCKETS; i++)
		receive_some(l, &l->flows[i], traffic_now_s());
	return true;
}

static bool flow_open(struct flow *f, const char *ip)
{
	int buffer = 4 << 20;

	f->server = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(PORT)};
	f->last_answer = traffic_now_s();
	f->fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
	return setsockopt(f->fd, SOL_SOCKET, SO_RCVBUF, &buffer, sizeof(buffer)) == 0 &&
	       inet_pton(AF_INET, ip, &f->server.sin_addr) == 1;
}

static bool load_init(struct load *l, int argc, char **argv)
{
	for (size_t i = 0; i < countof(modes); i++)
		if (strcmp(argv[1], modes[i].name) == 0)
			l->mode = &modes[i];
	l->each = (unsigned)atoi(argv[2]);
	l->window = l->each > 1 ? WINDOW / 2 : WINDOW;
	l->records = strtoull(argv[3], NULL, 10);
	/* A server would take the requests of an earlier run for repeats. */
	l->random = (uint64_t)(traffic_now_s() * 1e9);
	for (int i = 0; i < WINDOW; i++)
		l->vectors[i].iov_base = l->bytes[i];
	for (int i = 0; i < SOCKETS; i++)
		if (!flow_open(&l->flows[i], argv[5 + i % (argc - 5)]))
			return false;
	return l->mode && l->records && l->each >= 1 &&
	       l->each <= (l->mode->type == GET ? 1 : EACH_MAX);
}

int main(int argc, char **argv)
{
	static struct load l;

	if (argc < 6 || !load_init(&l, argc, argv)) {
		fprintf(stderr, "usage: load MODE EACH RECORDS SECONDS IPV4...\n");
		return 2;
	}
	double until = traffic_now_s() + atof(argv[4]);
	while (step(&l, l.mode->fills ? l.sent < l.records : !l.sent || traffic_now_s() < until))
		;
	printf("{\"answered\": %" PRIu64 ", \"lost\": %" PRIu64 "}\n", l.right, l.sent - l.right);
	return 0;
}
