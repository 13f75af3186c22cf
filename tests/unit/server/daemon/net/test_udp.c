/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/err.h"
#include "daemon/net/udp.h"

#include "unit/unit.h"

#define MAX 600

static struct stats stats;
static struct log_gate gate;
static struct udp_buffers buffers;

static const struct udp_socket *nth(const void *sockets, uint32_t flow_socket)
{
	return (const struct udp_socket *)sockets + flow_socket;
}

/* Returns how many datagrams the system refused. */
static uint64_t send_by(const struct udp_socket *sockets)
{
	uint64_t before = stats_get(&stats, STATS_SEND_ERRORS);

	buffers.owner = sockets;
	udp_send(&buffers, 1000);
	assert_int_equal(buffers.out.count, 0);
	return stats_get(&stats, STATS_SEND_ERRORS) - before;
}

static int make_buffers(void **)
{
	log_set_level(LOG_LEVEL_ERROR);
	buffers = (struct udp_buffers){
		.stats = &stats, .what = "datagrams", .gate = &gate, .socket_of = nth};
	return udp_buffers_init(&buffers, MAX, 300, MAX);
}

static int free_buffers(void **)
{
	udp_buffers_fini(&buffers);
	return 0;
}

static struct addr addr_of(const char *text)
{
	struct addr a;

	assert_int_equal(addr_parse(text, 0, &a), 0);
	return a;
}

/* The address and port that a socket has got. */
static struct addr bound_to(int fd)
{
	struct sockaddr_storage ss;
	socklen_t len = sizeof(ss);
	struct addr a;

	assert_int_equal(getsockname(fd, (struct sockaddr *)&ss, &len), 0);
	assert_int_equal(addr_from_sockaddr(&ss, &a), 0);
	return a;
}

static struct udp_socket open_at(const char *text)
{
	struct udp_socket s;
	struct addr a = addr_of(text);

	assert_int_equal(udp_open(&s, &a, UDP_FIRST), 0);
	return s;
}

/* Opens a plain client socket. */
static int client_at(const char *text)
{
	struct addr a = addr_of(text);
	struct sockaddr_storage ss;
	bool v4 = ip_is_v4(&a.ip);
	int fd = socket(v4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	assert_true(fd >= 0);
	socklen_t len = addr_to_sockaddr(&a, v4, &ss);
	assert_int_equal(bind(fd, (struct sockaddr *)&ss, len), 0);
	return fd;
}

static void send_to(int fd, const struct addr *to, const void *bytes, size_t len)
{
	struct sockaddr_storage ss;
	socklen_t ss_len = addr_to_sockaddr(to, ip_is_v4(&to->ip), &ss);

	assert_int_equal(sendto(fd, bytes, len, 0, (struct sockaddr *)&ss, ss_len), len);
}

static bool has_datagram(int fd, int timeout_ms)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};

	return poll(&p, 1, timeout_ms) == 1;
}

/* Checks the next datagram's bytes; returns its sender. */
static struct addr receive_from(int fd, const char *want)
{
	char bytes[MAX];
	struct sockaddr_storage ss;
	socklen_t ss_len = sizeof(ss);
	struct addr from;

	assert_true(has_datagram(fd, HANG_MS));
	ssize_t n = recvfrom(fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&ss, &ss_len);
	assert_int_equal(n, strlen(want));
	assert_memory_equal(bytes, want, strlen(want));
	assert_int_equal(addr_from_sockaddr(&ss, &from), 0);
	return from;
}

/* Answers all datagrams in the queue of s with the same bytes, sent from `from`. */
static uint64_t echo(struct udp_socket *s, struct udp_socket *from)
{
	assert_true(has_datagram(s->fd, HANG_MS));
	udp_receive(s, 0, &buffers);
	for (size_t i = 0; i < buffers.count; i++) {
		memcpy(outbox_room(&buffers.out), buffers.got[i].bytes, buffers.got[i].len);
		outbox_push(&buffers.out, &buffers.got[i].flow, buffers.got[i].len);
	}
	return send_by(from);
}

static void check_socket(struct udp_socket s, const char *ask, const char *client)
{
	struct addr at = addr_of(ask);
	int fd = client_at(client);

	at.port = bound_to(s.fd).port;
	send_to(fd, &at, "hello", 5);
	assert_int_equal(echo(&s, &s), 0);
	assert_int_equal(buffers.count, 1);
	struct addr seen = bound_to(fd);
	assert_true(addr_equal(&buffers.got[0].flow.remote, &seen));
	assert_int_equal(buffers.got[0].flow.scope, 0);
	struct addr from = receive_from(fd, "hello");
	assert_true(addr_equal(&from, &at));
	close(fd);
	udp_close(&s);
}

static void check_address(const char *bind_to, const char *ask, const char *client)
{
	check_socket(open_at(bind_to), ask, client);
}

/* Adopts a socket that other code has opened. */
static struct udp_socket adopt_at(const char *text)
{
	struct addr a = addr_of(text);
	int fd = client_at(text);
	struct udp_socket s;

	assert_int_equal(udp_adopt(&s, fd, &a), 0);
	assert_int_equal(s.fd, fd);
	return s;
}

static void an_adopted_socket_is_as_good(void **)
{
	check_socket(adopt_at("127.0.0.1:0"), "127.0.0.1:0", "127.0.0.1:0");
	check_socket(adopt_at("0.0.0.0:0"), "127.0.0.77:0", "127.0.0.1:0");

	struct udp_socket s = adopt_at("127.0.0.1:0"), other;
	struct addr at = bound_to(s.fd);
	assert_int_equal(udp_open(&other, &at, UDP_JOIN), 0);
	udp_close(&other);
	udp_close(&s);
	udp_close(&s);
	assert_int_equal(udp_overflows(&s), 0);
	assert_int_equal(udp_adopt(&s, -1, &at), DHT_ESYSTEM);
	assert_int_equal(errno, EBADF);

	SKIP_WITHOUT_IPV6();
	check_socket(adopt_at("[::1]:0"), "[::1]:0", "[::1]:0");
	check_socket(adopt_at("[::]:0"), "[::1]:0", "[::1]:0");
	/* The other code did not make it a socket for IPv6 only. */
	check_socket(adopt_at("[::]:0"), "127.0.0.77:0", "127.0.0.1:0");
}

static void answers_leave_from_the_address_that_was_asked(void **)
{
	check_address("127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0");
	check_address("127.0.0.1:0", "127.0.0.1:0", "127.0.0.9:0");
	check_address("0.0.0.0:0", "127.0.0.1:0", "127.0.0.1:0");
	check_address("0.0.0.0:0", "127.0.0.77:0", "127.0.0.1:0");
	SKIP_WITHOUT_IPV6();
	check_address("[::1]:0", "[::1]:0", "[::1]:0");
	check_address("[::]:0", "[::1]:0", "[::1]:0");
}

static void answers_can_leave_from_another_port(void **)
{
	struct udp_socket s = open_at("0.0.0.0:0"), reply;
	struct addr at = addr_of("127.0.0.5:0"), any = addr_of("0.0.0.0:0");
	int fd = client_at("127.0.0.1:0");

	assert_int_equal(udp_open_deaf(&reply, 1, 1, &any, UDP_FIRST), 0);
	at.port = bound_to(s.fd).port;
	send_to(fd, &at, "hello", 5);
	assert_int_equal(echo(&s, &reply), 0);
	struct addr from = receive_from(fd, "hello");
	assert_true(ip_equal(&from.ip, &at.ip));
	assert_int_equal(from.port, bound_to(reply.fd).port);

	/* Datagrams that are sent to the reply port are never read. */
	send_to(fd, &from, "hello", 5);
	assert_false(has_datagram(reply.fd, 50));
	close(fd);
	udp_close(&s);
	udp_close(&reply);
}

static void ipv6_sockets_leave_ipv4_alone(void **)
{
	SKIP_WITHOUT_IPV6();
	struct udp_socket six = open_at("[::]:0"), four;
	struct addr at = addr_of("0.0.0.0:0");

	at.port = bound_to(six.fd).port;
	assert_int_equal(udp_open(&four, &at, UDP_FIRST), 0);
	udp_close(&four);
	udp_close(&six);
	assert_int_equal(six.fd, -1);
}

static void nobody_else_gets_the_port(void **)
{
	struct udp_socket first = open_at("127.0.0.1:0"), second;
	struct addr at = bound_to(first.fd), any = addr_of("0.0.0.0:0");

	any.port = at.port;
	assert_int_equal(udp_open(&second, &at, UDP_FIRST), DHT_ESYSTEM);
	assert_int_equal(errno, EADDRINUSE);
	assert_int_equal(udp_open(&second, &any, UDP_FIRST), DHT_ESYSTEM);
	assert_int_equal(errno, EADDRINUSE);
	assert_int_equal(udp_open(&second, &at, UDP_JOIN), 0);
	udp_close(&first);
	assert_int_equal(udp_open(&first, &at, UDP_FIRST), DHT_ESYSTEM);
	udp_close(&second);
	assert_int_equal(udp_open(&first, &at, UDP_FIRST), 0);
	udp_close(&first);
}

/* 192.0.2.0/24 and 2001:db8::/32 are on no machine. */
static void a_question_may_leave_from_an_address_that_comes_later(void **)
{
	static const char *const own[] = {"127.0.0.1", "192.0.2.77", "2001:db8::77"};

	for (size_t i = 0; i < countof(own); i++) {
		struct addr want, got;
		struct sockaddr_storage ss;
		socklen_t len = sizeof(ss);
		assert_int_equal(addr_parse(own[i], 0, &want), 0);
		int fd = udp_open_asker(&want.ip);
		assert_true(fd >= 0);
		assert_int_equal(getsockname(fd, (struct sockaddr *)&ss, &len), 0);
		assert_int_equal(addr_from_sockaddr(&ss, &got), 0);
		assert_true(ip_equal(&got.ip, &want.ip) && got.port != 0);
		close(fd);
	}
}

/* The kernel spreads clients over all sockets, including the first one. */
static void joined_sockets_share_the_load(void **)
{
	struct udp_socket sockets[3] = {open_at("127.0.0.1:0")};
	struct addr at = bound_to(sockets[0].fd);
	size_t total = 0;

	for (size_t i = 1; i < countof(sockets); i++)
		assert_int_equal(udp_open(&sockets[i], &at, UDP_JOIN), 0);
	for (int i = 0; i < 64; i++) {
		int fd = client_at("127.0.0.1:0");
		send_to(fd, &at, "x", 1);
		close(fd);
	}
	for (size_t i = 0; i < countof(sockets); i++) {
		size_t n = udp_receive(&sockets[i], 0, &buffers);
		assert_in_range(n, 1, 63);
		total += n;
		udp_close(&sockets[i]);
	}
	assert_int_equal(total, 64);
}

static void long_datagrams_are_left_out(void **)
{
	struct udp_socket s = open_at("127.0.0.1:0");
	struct addr at = bound_to(s.fd);
	char bytes[MAX + 1] = {};
	int fd = client_at("127.0.0.1:0");

	send_to(fd, &at, bytes, MAX + 1);
	send_to(fd, &at, bytes, MAX);
	send_to(fd, &at, bytes, 0);
	assert_true(has_datagram(s.fd, HANG_MS));
	assert_int_equal(udp_receive(&s, 7, &buffers), 3);
	assert_int_equal(buffers.count, 2);
	assert_int_equal(stats_get(&stats, STATS_DROP_TRUNCATED), 1);
	assert_int_equal(buffers.got[0].len, MAX);
	assert_int_equal(buffers.got[1].len, 0);
	assert_int_equal(buffers.got[0].flow.socket, 7);
	assert_int_equal(udp_receive(&s, 0, &buffers), 0);
	assert_int_equal(buffers.count, 0);
	close(fd);
	udp_close(&s);
}

static void what_the_kernel_drops_is_counted(void **)
{
	struct udp_socket s = open_at("127.0.0.1:0");
	struct addr at = bound_to(s.fd);
	int fd = client_at("127.0.0.1:0"), small = 1;
	uint64_t taken = 0;
	size_t n;

	SKIP_IF_EMULATED("SO_RXQ_OVFL is not told");
	assert_int_equal(setsockopt(s.fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof(small)), 0);
	for (int i = 0; i < 100; i++)
		send_to(fd, &at, "hello", 5);
	while ((n = udp_receive(&s, 0, &buffers)) > 0)
		taken += n;
	assert_true(taken < 100);
	assert_int_equal(taken + udp_overflows(&s), 100);
	assert_int_equal(udp_overflows(&s), 0);
	/* A process that takes the socket over does not count them again. */
	assert_int_equal(udp_adopt(&s, s.fd, &at), 0);
	assert_int_equal(udp_overflows(&s), 0);
	assert_true(udp_buffer(&s) > 0);
	close(fd);
	udp_close(&s);
	assert_int_equal(udp_buffer(&s), 0);
}

static void push(uint32_t socket, const char *to, uint16_t port)
{
	struct flow flow = {.remote = addr_of(to), .socket = socket};

	flow.remote.port = port;
	memcpy(outbox_room(&buffers.out), "hello", 5);
	outbox_push(&buffers.out, &flow, 5);
}

/* A datagram that cannot be sent does not affect the ones around it. */
static void a_refused_datagram_is_stepped_over(void **)
{
	SKIP_WITHOUT_IPV6();
	struct udp_socket s[2] = {open_at("127.0.0.1:0"), open_at("[::1]:0")};
	int four = client_at("127.0.0.1:0"), six = client_at("[::1]:0");
	uint16_t four_port = bound_to(four).port, six_port = bound_to(six).port;

	push(0, "127.0.0.1", four_port);
	push(0, "255.255.255.255", 1); /* no SO_BROADCAST: not permitted */
	push(0, "127.0.0.1", four_port);
	push(1, "::1", six_port);
	push(1, "::1", 0); /* port 0 is not a port */
	push(0, "127.0.0.1", 0);
	push(1, "::1", six_port);
	while (buffers.out.count < 250)
		push(0, "127.0.0.1", four_port);
	assert_int_equal(send_by(s), 3);
	for (int i = 0; i < 247; i++)
		receive_from(i < 2 ? six : four, "hello");
	assert_false(has_datagram(four, 50) || has_datagram(six, 50));
	assert_int_equal(send_by(s), 0);
	close(four);
	close(six);
	udp_close(&s[0]);
	udp_close(&s[1]);
}

/* Datagram i of 200: runs of 40, each with another length or client than the one before. */
static int client_of_nth(int i, const int clients[static 2], char text[static 8])
{
	snprintf(text, 8, "%0*d", i < 80 ? 3 : i < 160 ? 5 : 4, i);
	return clients[(i + 40) / 80 % 2];
}

/* s is bound to a wildcard, so its datagrams also name their source. */
static void check_runs(const struct udp_socket *s, const char *client_address, const char *source)
{
	int clients[2] = {client_at(client_address), client_at(client_address)};
	struct ip local = addr_of(source).ip;
	char text[8];

	for (int i = 0; i < 200; i++) {
		struct flow flow = {
			.remote = bound_to(client_of_nth(i, clients, text)), .local = local};
		memcpy(outbox_room(&buffers.out), text, strlen(text));
		outbox_push(&buffers.out, &flow, strlen(text));
	}
	assert_int_equal(send_by(s), 0);
	for (int i = 0; i < 200; i++) {
		struct addr from = receive_from(client_of_nth(i, clients, text), text);
		assert_true(ip_equal(&from.ip, &local));
	}
	for (int i = 0; i < 2; i++) {
		assert_false(has_datagram(clients[i], 0));
		close(clients[i]);
	}
}

static void runs_arrive_as_their_datagrams(void **)
{
	struct udp_socket four = open_at("0.0.0.0:0");

	check_runs(&four, "127.0.0.1:0", "127.0.0.9");
	udp_close(&four);

	SKIP_WITHOUT_IPV6();
	struct udp_socket six = open_at("[::]:0");
	check_runs(&six, "[::1]:0", "::1");
	udp_close(&six);
}

/* The kernel takes no runs from a socket that sends no checksums. */
static void a_refused_run_goes_one_by_one(void **)
{
	struct udp_socket s = open_at("0.0.0.0:0");

	assert_int_equal(setsockopt(s.fd, SOL_SOCKET, SO_NO_CHECK, &(int){1}, sizeof(int)), 0);
	check_runs(&s, "127.0.0.1:0", "127.0.0.9");
	udp_close(&s);
}

static void each_datagram_of_a_lost_run_counts(void **)
{
	struct udp_socket s = open_at("127.0.0.1:0");

	while (buffers.out.count < 20)
		push(0, "127.0.0.1", 0);
	assert_int_equal(send_by(&s), 20);
	udp_close(&s);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_buffers, free_buffers)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(answers_leave_from_the_address_that_was_asked),
		TEST(an_adopted_socket_is_as_good),
		TEST(answers_can_leave_from_another_port),
		TEST(ipv6_sockets_leave_ipv4_alone),
		TEST(nobody_else_gets_the_port),
		TEST(a_question_may_leave_from_an_address_that_comes_later),
		TEST(joined_sockets_share_the_load),
		TEST(long_datagrams_are_left_out),
		TEST(what_the_kernel_drops_is_counted),
		TEST(a_refused_datagram_is_stepped_over),
		TEST(runs_arrive_as_their_datagrams),
		TEST(a_refused_run_goes_one_by_one),
		TEST(each_datagram_of_a_lost_run_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
