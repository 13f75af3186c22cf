/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/web/self_lookup.h"

#include <poll.h>

#include "../lab.h"

static const uint8_t hash[] = {0xaa, 0xbb};
static const struct span abc = {hash, sizeof(hash)};

static struct ip ip_of(const char *text)
{
	struct ip ip;

	assert_int_equal(ip_parse(text, &ip), 0);
	return ip;
}

/* trusted: the server need not ask for a proof of the address. */
static void open_lab(struct lab *lab, bool trusted)
{
	struct now now = clock_now();

	lab_open(lab, "127.88.4.1", 1);
	if (!trusted)
		lab->policy.trusted_count = 0;
	for (uint16_t i = 0; i < 100; i++) {
		struct table_key key = table_key_of(abc);
		struct record r = {.ip = lab->at.ip,
			.port = (uint16_t)(i + 1),
			.version = 2, /* an odd one is a withdrawal */
			.expiry_ms = now_mono_ms(&now) + 60000};
		assert_true(table_merge(server_table(lab->server), &key, &r, false,
				    now_mono_ms(&now)) >= 0);
	}
	lab_start_all(lab);
}

static json_t *wait_for(struct self_lookup *q, uint64_t ms)
{
	uint64_t end_ms = test_real_ms() + ms;
	json_t *reply;

	do {
		poll(NULL, 0, 5);
		reply = self_lookup_take(q, clock_now_us() / 1000);
	} while (!reply && test_real_ms() < end_ms);
	return reply;
}

static json_t *look_up(const struct lab *lab, uint32_t cursor)
{
	struct self_lookup q;

	assert_int_equal(self_lookup_start(&q, &lab->at, abc, cursor, clock_now_us() / 1000), 0);
	json_t *reply = wait_for(&q, HANG_MS);
	assert_non_null(reply);
	self_lookup_end(&q);
	return reply;
}

static void all_pages_are_told(bool trusted)
{
	json_int_t next = 0;
	size_t found = 0;
	struct lab lab;

	test_clock_stop(); /* so that the records do not age */
	open_lab(&lab, trusted);
	do {
		json_t *reply = look_up(&lab, (uint32_t)next);
		const json_t *list = json_object_get(reply, "providers");
		const json_t *first = json_array_get(list, 0);
		assert_string_equal(json_string_value(json_object_get(reply, "hash")), "aabb");
		assert_int_equal(json_integer_value(json_object_get(reply, "total")), 100);
		assert_string_equal(json_string_value(json_object_get(first, "ip")), "127.88.4.1");
		assert_in_range(json_integer_value(json_object_get(first, "ttlSeconds")), 50, 60);
		found += json_array_size(list);
		next = json_integer_value(json_object_get(reply, "next"));
		json_decref(reply);
	} while (next);
	assert_int_equal(found, 100);
	lab_close(&lab);
	test_clock_resume();
}

static void a_trusted_address(void **)
{
	all_pages_are_told(true);
}

static void an_address_that_needs_a_proof(void **)
{
	all_pages_are_told(false);
}

/* The first question comes before there is a worker. */
static void it_asks_again(void **)
{
	struct self_lookup q;
	struct lab lab;

	lab_open(&lab, "127.88.4.1", 1);
	struct addr at = lab.at;
	udp_close(&lab.sockets[0]);
	assert_int_equal(self_lookup_start(&q, &at, abc, 0, clock_now_us() / 1000), 0);
	assert_null(wait_for(&q, 50));
	assert_int_equal(udp_open(&lab.sockets[0], &at, UDP_FIRST), 0);
	lab.out[0] = lab.sockets[0];
	lab_start_all(&lab);
	json_t *reply = wait_for(&q, HANG_MS);
	assert_int_equal(json_integer_value(json_object_get(reply, "total")), 0);
	json_decref(reply);
	self_lookup_end(&q);
	lab_close(&lab);
}

/* As with listen.ports.client_reply. */
static void answers_from_another_port(void **)
{
	struct lab lab;

	lab_open(&lab, "127.88.4.1", 1);
	const struct addr any_port = {.ip = lab.at.ip};
	assert_int_equal(udp_open(&lab.out[0], &any_port, UDP_FIRST), 0);
	lab_start_all(&lab);
	json_t *reply = look_up(&lab, 0);
	assert_int_equal(json_integer_value(json_object_get(reply, "total")), 0);
	json_decref(reply);
	lab_close(&lab);
	udp_close(&lab.out[0]);
}

static void answers_of_others_do_not_count(void **)
{
	const struct addr places[] = {{.ip = ip_of("127.88.4.2")}, {.ip = ip_of("127.88.4.1")}};
	struct msg m = {.type = MSG_CHALLENGE};
	struct udp_socket from[2];
	struct sockaddr_storage to;
	struct self_lookup q;
	uint8_t bytes[64];

	for (int i = 0; i < 2; i++)
		assert_int_equal(udp_open(&from[i], &places[i], UDP_FIRST), 0);
	const struct addr server = lab_bound_to(from[1].fd);
	assert_int_equal(self_lookup_start(&q, &server, abc, 0, clock_now_us() / 1000), 0);
	const struct addr asker = lab_bound_to(q.fd);
	socklen_t to_len = addr_to_sockaddr(&asker, true, &to);
	memcpy(m.txid, q.txid, sizeof(m.txid));
	ssize_t len = msg_encode(&m, bytes, sizeof(bytes));
	for (int i = 0; i < 2; i++) {
		assert_int_equal(
			sendto(from[i].fd, bytes, (size_t)len, 0, (struct sockaddr *)&to, to_len),
			len);
		assert_int_equal(
			poll(&(struct pollfd){.fd = q.fd, .events = POLLIN}, 1, HANG_MS), 1);
		assert_null(wait_for(&q, 20));
		assert_int_equal(q.has_cookie, i == 1);
		udp_close(&from[i]);
	}
	self_lookup_end(&q);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_trusted_address),
		cmocka_unit_test(an_address_that_needs_a_proof),
		cmocka_unit_test(it_asks_again),
		cmocka_unit_test(answers_from_another_port),
		cmocka_unit_test(answers_of_others_do_not_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
