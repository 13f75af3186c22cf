/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/conns.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "unit/unit.h"

#define IDLE_MS 1000
#define SLOWEST 100
#define LIMIT   4
#define MANY    64

/* Connections of which we have both ends. */
static struct end {
	struct conn conn;
	int server, client;
} ends[MANY + 1];
static struct conns conns;

static void connect_pair(struct end *e)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr("127.88.1.1")};
	socklen_t len = sizeof(at);
	int listening = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(bind(listening, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(listen(listening, 1), 0);
	assert_int_equal(getsockname(listening, (struct sockaddr *)&at, &len), 0);
	e->client = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(connect(e->client, (struct sockaddr *)&at, len), 0);
	e->server = accept(listening, NULL, NULL);
	assert_true(e->server >= 0);
	close(listening);
}

static int start(void **)
{
	conns_init(&conns, LIMIT, IDLE_MS, SLOWEST);
	memset(conns.key, 1, sizeof(conns.key)); /* the same hashes each time */
	for (size_t i = 0; i < countof(ends); i++)
		connect_pair(&ends[i]);
	return 0;
}

static int stop(void **)
{
	for (size_t i = 0; i < countof(ends); i++) {
		close(ends[i].server);
		close(ends[i].client);
	}
	conns_fini(&conns);
	return 0;
}

/* Whether the connection was shut down: its client reads the end. */
static bool ended(const struct end *e)
{
	char byte;

	return recv(e->client, &byte, 1, MSG_DONTWAIT | MSG_PEEK) == 0;
}

static void add_from(struct end *e, const char *client, uint64_t now)
{
	struct ip ip;

	assert_int_equal(ip_parse(client, &ip), 0);
	conns_add(&conns, &e->conn, e->server, &ip, now);
}

static void add(struct end *e, uint64_t now)
{
	add_from(e, "127.88.1.1", now);
}

static void idle_ones_end(void **)
{
	add(&ends[0], 0);
	add(&ends[1], 500);
	conns_check(&conns, 999);
	assert_false(ended(&ends[0]));
	conns_check(&conns, 1000);
	assert_true(ended(&ends[0]));
	assert_false(ended(&ends[1]));

	/* A request that is thought about is not idle. From its end on it is. */
	conns_set_busy(&conns, &ends[1].conn);
	conns_check(&conns, 9000);
	assert_false(ended(&ends[1]));
	conns_set_idle(&conns, &ends[1].conn, 9000);
	conns_check(&conns, 8999); /* this thread has read the clock earlier */
	conns_check(&conns, 9999);
	assert_false(ended(&ends[1]));
	conns_check(&conns, 10000);
	assert_true(ended(&ends[1]));
	conns_remove(&conns, &ends[0].conn);
	conns_remove(&conns, &ends[1].conn);
	assert_int_equal(conns.count, 0);
}

/* With three of four places taken, the next one ends what has been idle longest. */
static void a_new_one_takes_an_idle_ones_place(void **)
{
	for (size_t i = 0; i < 3; i++)
		add(&ends[i], i);
	conns_set_busy(&conns, &ends[0].conn);
	for (size_t i = 0; i < 3; i++)
		assert_false(ended(&ends[i]));
	add(&ends[3], 3);
	assert_false(ended(&ends[0]));
	assert_true(ended(&ends[1]));
	assert_false(ended(&ends[2]));
	add(&ends[4], 4);
	assert_true(ended(&ends[2]));
	assert_false(ended(&ends[3]));
}

/* All places are taken, three of them by one IPv6 network, and none is idle. */
static void take_all(void)
{
	static const char *const clients[LIMIT] = {
		"192.0.2.1", "2001:db8::1", "2001:db8::2:1", "2001:db8::3:0:0:1"};

	for (size_t i = 0; i < LIMIT; i++) {
		add_from(&ends[i], clients[i], 0);
		conns_set_sending(&conns, &ends[i].conn, -1, 0);
	}
}

static void another_network_gets_a_place(void **)
{
	take_all();
	add_from(&ends[4], "2001:db8:0:1::1", 0);
	assert_false(ended(&ends[0]));
	assert_int_equal(ended(&ends[1]) + ended(&ends[2]) + ended(&ends[3]), 1);
	assert_false(ended(&ends[4]));
}

static void the_same_network_gets_none(void **)
{
	take_all();
	add_from(&ends[4], "2001:db8::4", 0);
	for (size_t i = 0; i < LIMIT; i++)
		assert_false(ended(&ends[i]));
	assert_true(ended(&ends[4]));
}

/* Several clients may share a hash. */
static void two_are_not_many(void **)
{
	char client[INET_ADDRSTRLEN];

	conns.limit = MANY;
	for (size_t i = 0; i <= MANY; i++) {
		snprintf(client, sizeof(client), "192.0.2.%zu", i == 1 ? 0 : i);
		add_from(&ends[i], client, 0);
		conns_set_sending(&conns, &ends[i].conn, -1, 0);
	}
	for (size_t i = 0; i < MANY; i++)
		assert_false(ended(&ends[i]));
	assert_true(ended(&ends[MANY]));
}

static void send_to(struct end *e, size_t bytes)
{
	static char data[1000];

	assert_int_equal(send(e->server, data, bytes, 0), bytes);
	assert_int_equal(recv(e->client, data, bytes, MSG_WAITALL), bytes);
}

static void slow_readers_end(void **)
{
	SKIP_IF_EMULATED("TCP_INFO does not say how much was sent");
	for (size_t i = 0; i < 2; i++) {
		add(&ends[i], 0);
		conns_set_sending(&conns, &ends[i].conn, -1, 0);
	}
	conns_check(&conns, 100);
	for (uint64_t now = 1100; now < 5000; now += 1000) {
		send_to(&ends[0], SLOWEST);
		if (now < 3000)
			send_to(&ends[1], SLOWEST);
		else
			send_to(&ends[1], SLOWEST - 1);
		conns_check(&conns, now);
		assert_false(ended(&ends[0]));
		assert_int_equal(ended(&ends[1]), now > 3000);
		if (now > 3000)
			break;
	}
}

/* Returns how many bytes the sockets' buffers have taken. */
static uint64_t fill(struct end *e)
{
	static const char block[1 << 16];
	uint64_t written = 0;

	add(e, 0);
	for (ssize_t n; (n = send(e->server, block, sizeof(block), MSG_DONTWAIT)) > 0;)
		written += (uint64_t)n;
	return written;
}

static void what_a_closed_socket_sends_counts(void **)
{
	SKIP_IF_EMULATED("TCP_INFO does not say how much was sent");
	uint64_t written = fill(&ends[0]);
	conns_remove(&conns, &ends[0].conn);
	uint64_t sent = conns_sent(&conns);
	assert_int_equal(sent, written);

	written = fill(&ends[1]);
	close(ends[1].client); /* with unread bytes, that is a reset */
	ends[1].client = -1;
	WAIT_UNTIL(conns_has_left(&ends[1].conn));
	conns_remove(&conns, &ends[1].conn);
	assert_true(conns_sent(&conns) - sent < written);
}

static void a_file_that_changes_ends_it(void **)
{
	int file = memfd_create("file", 0);

	assert_int_equal(ftruncate(file, 100), 0);
	add(&ends[0], 0);
	conns_set_sending(&conns, &ends[0].conn, file, 0);
	conns_check(&conns, 10);
	assert_false(ended(&ends[0]));
	assert_int_equal(ftruncate(file, 99), 0);
	conns_check(&conns, 20);
	assert_true(ended(&ends[0]));
	close(file);
}

static void a_client_at_its_limit_is_told(void **)
{
	char text[8] = "";

	conns.limit = MANY;
	conns.each = 2;
	conns.refusal = "full";
	for (size_t i = 0; i < 3; i++)
		add_from(&ends[i], "192.0.2.1", 0);
	add_from(&ends[3], "192.0.2.2", 0);
	assert_int_equal(recv(ends[2].client, text, sizeof(text), 0), 4);
	assert_string_equal(text, "full");
	assert_true(ended(&ends[2]));
	assert_false(ended(&ends[0]) || ended(&ends[1]) || ended(&ends[3]));

	/* A connection that is kept after its answer makes room. */
	conns_set_idle(&conns, &ends[3].conn, 1);
	conns_set_idle(&conns, &ends[1].conn, 1);
	add_from(&ends[4], "192.0.2.1", 2);
	assert_true(ended(&ends[1]));
	assert_false(ended(&ends[0]) || ended(&ends[3]) || ended(&ends[4]));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(idle_ones_end, start, stop),
		cmocka_unit_test_setup_teardown(a_new_one_takes_an_idle_ones_place, start, stop),
		cmocka_unit_test_setup_teardown(another_network_gets_a_place, start, stop),
		cmocka_unit_test_setup_teardown(the_same_network_gets_none, start, stop),
		cmocka_unit_test_setup_teardown(a_client_at_its_limit_is_told, start, stop),
		cmocka_unit_test_setup_teardown(two_are_not_many, start, stop),
		cmocka_unit_test_setup_teardown(slow_readers_end, start, stop),
		cmocka_unit_test_setup_teardown(what_a_closed_socket_sends_counts, start, stop),
		cmocka_unit_test_setup_teardown(a_file_that_changes_ends_it, start, stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
