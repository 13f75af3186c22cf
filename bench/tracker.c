/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * tracker: BitTorrent clients that announce to a UDP tracker, as a load (swarms.h).
 *
 *     tracker hashes SWARMS                              prints the info-hashes, one a line
 *     tracker fill IPV4 PORT SWARMS                      announces each membership once
 *     tracker load IPV4 PORT SWARMS PID SECONDS RATE     announces them again, in a mixed order
 *     tracker connect …                                  the same with requests for connection ids
 *
 * SWARMS is their number; 10000x100 gives each of them 100 peers.
 *
 * First each client connects. RATE is how many requests are sent a second; with 0, WINDOW of them
 * are in flight on each of SOCKETS sockets. The last two print one line: how much processor time an
 * answer took (of all threads of PID), how many came a second, how many peers were in one, and how
 * many were lost. A wrong answer ends the program with status 1.
 *
 * The sockets take datagrams for all of the clients' addresses, so this needs a network namespace
 * of its own.
 */
#include "config.h"

#include <arpa/inet.h>
#include <endian.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "swarms.h"
#include "traffic.h"

#define SOCKETS  4
#define WINDOW   64
#define EXACT    16 /* one answer of so many is looked at closely */
#define ANSWER   1500
#define LOST_S   0.5 /* without an answer */
#define TRIES    20
#define PAUSE_NS 100000

struct flow {
	int fd;
	unsigned in_flight;
	double last_answer;
};

/* What is asked. Requests have numbers, which are their transaction ids. */
struct kind {
	/* Writes a request. Returns its size, and the client that sends it. */
	size_t (*write)(uint32_t number, uint8_t to[static SWARMS_ANNOUNCE], unsigned *client);
	/* Takes the answer. Returns what is wrong with it, or NULL. */
	const char *(*read)(uint32_t number, const uint8_t *answer, size_t len);
};

static struct sockaddr_in server;
static struct flow flows[SOCKETS];
static struct swarms *swarms;
static uint64_t connections[SWARMS_CLIENTS];
static uint64_t answered, peers, lost;

/* ---- The kinds of requests ---- */

static size_t write_connect(uint32_t number, uint8_t to[static SWARMS_ANNOUNCE], unsigned *client)
{
	static const uint8_t start[12] = {0, 0, 4, 0x17, 0x27, 0x10, 0x19, 0x80};
	uint32_t txid = htobe32(number);

	memcpy(to, start, 12);
	memcpy(to + 12, &txid, 4);
	*client = number % SWARMS_CLIENTS;
	return 16;
}

static const char *read_connect(uint32_t number, const uint8_t *answer, size_t len)
{
	if (len != 16 || answer[3] != 0)
		return "no answer to a connect";
	memcpy(&connections[number % SWARMS_CLIENTS], answer + 8, 8);
	return NULL;
}

static size_t write_started(uint32_t number, uint8_t to[static SWARMS_ANNOUNCE], unsigned *client)
{
	*client = swarms_client(swarms, number);
	swarms_announce(swarms, number, connections[*client], number, true, to);
	return SWARMS_ANNOUNCE;
}

static const char *read_started(uint32_t, const uint8_t *answer, size_t len)
{
	return len >= 20 && answer[3] == 1 ? NULL : "no answer to an announce";
}

/* The membership that a number of the load stands for: they come in a mixed order. */
static uint32_t mixed(uint32_t number)
{
	return (uint32_t)((uint64_t)number * 2654435761 % swarms_total(swarms));
}

static size_t write_again(uint32_t number, uint8_t to[static SWARMS_ANNOUNCE], unsigned *client)
{
	uint32_t membership = mixed(number);

	*client = swarms_client(swarms, membership);
	swarms_announce(swarms, membership, connections[*client], number, false, to);
	return SWARMS_ANNOUNCE;
}

static const char *read_again(uint32_t number, const uint8_t *answer, size_t len)
{
	peers += (len - 20) / 6;
	return swarms_wrong(swarms, mixed(number), answer, len, number % EXACT == 0);
}

static const struct kind connects = {write_connect, read_connect},
			 firsts = {write_started, read_started}, again = {write_again, read_again};

/* ---- Sockets ---- */

/* They are bound to no address, and so get the answers to all clients. */
static bool open_flows(const char *ip, int port)
{
	struct sockaddr_in any = {.sin_family = AF_INET};
	int buffer = 4 << 20;

	server = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htobe16((uint16_t)port)};
	for (int i = 0; i < SOCKETS; i++) {
		flows[i].fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
		setsockopt(flows[i].fd, SOL_SOCKET, SO_RCVBUF, &buffer, sizeof(buffer));
		if (bind(flows[i].fd, (struct sockaddr *)&any, sizeof(any)) != 0)
			return false;
	}
	return inet_pton(AF_INET, ip, &server.sin_addr) == 1;
}

/* Sends the requests from this number on, each from its client's address. */
static void send_some(struct flow *f, const struct kind *kind, uint32_t first, unsigned n)
{
	static uint8_t bytes[WINDOW][SWARMS_ANNOUNCE];
	static union {
		struct cmsghdr head;
		uint8_t space[CMSG_SPACE(sizeof(struct in_pktinfo))];
	} control[WINDOW];
	struct iovec iov[WINDOW];
	struct mmsghdr out[WINDOW];

	for (unsigned i = 0; i < n; i++) {
		unsigned client;
		size_t len = kind->write(first + i, bytes[i], &client);
		struct in_pktinfo from = {.ipi_spec_dst = swarms_address(client)};
		control[i].head = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(from)),
			.cmsg_level = IPPROTO_IP,
			.cmsg_type = IP_PKTINFO};
		memcpy(CMSG_DATA(&control[i].head), &from, sizeof(from));
		iov[i] = (struct iovec){bytes[i], len};
		out[i].msg_hdr = (struct msghdr){.msg_name = &server,
			.msg_namelen = sizeof(server),
			.msg_iov = &iov[i],
			.msg_iovlen = 1,
			.msg_control = &control[i],
			.msg_controllen = sizeof(control[i])};
	}
	int sent = sendmmsg(f->fd, out, n, 0);
	f->in_flight += sent > 0 ? (unsigned)sent : 0;
}

/* Reads the answers that are there, and notes whose they are in done, unless that is NULL. */
static void receive_some(struct flow *f, const struct kind *kind, bool *done)
{
	static uint8_t bytes[WINDOW][ANSWER];
	struct iovec iov[WINDOW];
	struct mmsghdr in[WINDOW];

	for (unsigned i = 0; i < WINDOW; i++) {
		iov[i] = (struct iovec){bytes[i], ANSWER};
		in[i].msg_hdr = (struct msghdr){.msg_iov = &iov[i], .msg_iovlen = 1};
	}
	int n = recvmmsg(f->fd, in, WINDOW, 0, NULL);
	for (int i = 0; i < n; i++) {
		uint32_t number;
		memcpy(&number, bytes[i] + 4, 4);
		number = be32toh(number);
		const char *wrong = in[i].msg_len < 8 ? "an answer that is too short"
		                                      : kind->read(number, bytes[i], in[i].msg_len);
		if (wrong) {
			fprintf(stderr, "tracker: request %" PRIu32 ": %s\n", number, wrong);
			exit(1);
		}
		if (done)
			done[number] = true;
	}
	if (n > 0) {
		answered += (unsigned)n;
		f->last_answer = traffic_now_s();
		f->in_flight -= (unsigned)n < f->in_flight ? (unsigned)n : f->in_flight;
	}
}

/* ---- The load ---- */

/* Sends requests 0 to total - 1, each again until it is answered. */
static bool send_all(const struct kind *kind, uint32_t total)
{
	struct flow *f = &flows[0];
	bool *done = calloc(total, sizeof(*done));
	uint32_t next = 0;
	int tries = 0;

	while (done && next < total && tries < TRIES) {
		struct pollfd p = {.fd = f->fd, .events = POLLIN};
		uint32_t left = total - next;
		send_some(f, kind, next, left < WINDOW ? left : WINDOW);
		while (f->in_flight && poll(&p, 1, 500) == 1)
			receive_some(f, kind, done);
		f->in_flight = 0;
		uint32_t before = next;
		while (next < total && done[next])
			next++;
		tries = next == before ? tries + 1 : 0;
	}
	free(done);
	return next == total;
}

/* How many requests to send now. */
static unsigned due(struct flow *f, double now, double start, double rate, uint32_t sent)
{
	if (f->in_flight && now - f->last_answer > LOST_S) {
		lost += f->in_flight;
		f->in_flight = 0;
	}
	if (rate <= 0)
		return f->in_flight <= WINDOW / 2 ? WINDOW - f->in_flight : 0;
	double behind = (now - start) * rate - sent;
	return behind > WINDOW ? WINDOW : behind > 0 ? (unsigned)behind : 0;
}

/* Looks for answers now and then. If it waited for them, the server would have to wake it, which is
 * nothing that a server does for clients elsewhere. */
static void run(const struct kind *kind, double seconds, double rate)
{
	static uint32_t next;
	double start = traffic_now_s(), now = start;
	uint32_t before = next;

	while (now < start + seconds) {
		for (int i = 0; i < SOCKETS; i++) {
			receive_some(&flows[i], kind, NULL);
			unsigned n = due(&flows[i], now, start, rate, next - before);
			if (n)
				send_some(&flows[i], kind, next, n);
			next += n;
		}
		nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
		now = traffic_now_s();
	}
}

static void measure(const struct kind *kind, const char *pid, double seconds, double rate)
{
	run(kind, 0.3, rate); /* warm up */
	answered = peers = lost = 0;
	double cpu = traffic_cpu_s(pid), start = traffic_now_s();
	run(kind, seconds, rate);
	double took = traffic_now_s() - start;
	cpu = traffic_cpu_s(pid) - cpu;
	printf("{\"answersPerSecond\": %.0f, \"cpuMicrosecondsPerAnswer\": %.3f, "
	       "\"peersPerAnswer\": %.1f, \"answered\": %" PRIu64 ", \"lost\": %" PRIu64 "}\n",
		(double)answered / took, cpu * 1e6 / (double)answered,
		(double)peers / (double)answered, answered, lost);
}

static int usage(void)
{
	fprintf(stderr, "usage: tracker hashes SWARMS\n"
			"       tracker fill IPV4 PORT SWARMS\n"
			"       tracker load|connect IPV4 PORT SWARMS PID SECONDS RATE\n");
	return 2;
}

int main(int argc, char **argv)
{
	const struct kind *measured = argc != 8                         ? NULL
	                              : strcmp(argv[1], "load") == 0    ? &again
	                              : strcmp(argv[1], "connect") == 0 ? &connects
	                                                                : NULL;

	if (!measured && !(argc == 5 && strcmp(argv[1], "fill") == 0) &&
		!(argc == 3 && strcmp(argv[1], "hashes") == 0))
		return usage();
	char *rest;
	unsigned count = (unsigned)strtoul(argv[argc == 3 ? 2 : 4], &rest, 10);
	unsigned size = *rest == 'x' ? (unsigned)atoi(rest + 1) : 0;
	swarms = swarms_new(count, size);
	if (!swarms)
		return 1;
	if (argc == 3) {
		for (unsigned i = 0; i < count; i++) {
			char text[41];
			swarms_hash(swarms, i, text);
			puts(text);
		}
		return 0;
	}
	if (!open_flows(argv[2], atoi(argv[3])) || !send_all(&connects, SWARMS_CLIENTS) ||
		(!measured && !send_all(&firsts, swarms_total(swarms)))) {
		fprintf(stderr, "tracker: no answer from %s:%s\n", argv[2], argv[3]);
		return 1;
	}
	if (measured)
		measure(measured, argv[5], atof(argv[6]), atof(argv[7]));
	return 0;
}
