/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "daemon/cluster/member_names.h"
#include "wire/msg.h"

#include "unit/unit.h"

/* A member at 127.0.0.1. Its client port is a socket that the test reads. */
struct fake {
	int fd;
	struct member_info info;
	struct msg ping; /* the last PING received */
	struct sockaddr_storage from;
	socklen_t from_len;
};

static struct ip loopback(void)
{
	return ip_from_v4((const uint8_t[]){127, 0, 0, 1});
}

static void fake_init(struct fake *f, uint16_t peer_port)
{
	struct addr at = {.ip = loopback()};
	struct sockaddr_storage ss;
	socklen_t len = addr_to_sockaddr(&at, true, &ss);

	f->fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	assert_int_equal(bind(f->fd, (struct sockaddr *)&ss, len), 0);
	assert_int_equal(getsockname(f->fd, (struct sockaddr *)&ss, &len), 0);
	assert_int_equal(addr_from_sockaddr(&ss, &at), 0);
	f->info = (struct member_info){.id = {loopback(), peer_port},
		.state = PEER_ALIVE,
		.start = 7,
		.profile = {.client_port = at.port}};
}

/* Whether the member got a PING. */
static bool is_asked(struct fake *f, int wait_ms)
{
	struct pollfd wait = {.fd = f->fd, .events = POLLIN};
	static uint8_t bytes[512];
	bool has_txid;

	if (poll(&wait, 1, wait_ms) == 0)
		return false;
	f->from_len = sizeof(f->from);
	ssize_t n = recvfrom(
		f->fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&f->from, &f->from_len);
	assert_int_equal(msg_decode(bytes, (size_t)n, PLANE_CLIENT, &f->ping, &has_txid), MSG_GOOD);
	assert_int_equal(f->ping.type, MSG_PING);
	return true;
}

static void answer(const struct fake *f, const char *name)
{
	struct msg pong = {.type = MSG_PONG,
		.pong = {.version = 2, .name = {(const uint8_t *)name, strlen(name)}}};
	uint8_t bytes[512];

	memcpy(pong.txid, f->ping.txid, sizeof(pong.txid));
	int len = msg_encode(&pong, bytes, sizeof(bytes));
	assert_int_equal(sendto(f->fd, bytes, (size_t)len, 0, (const struct sockaddr *)&f->from,
				 f->from_len),
		len);
}

/* "NAME at PORT, and N more" for the members of another cluster; "" when there are none. */
static const char *others(struct member_names *n)
{
	static char text[200];
	char name[MEMBER_NAME_MAX];
	size_t more;

	member_names_take(n);
	const struct addr *id = member_names_other(n, "ours", name, &more);
	text[0] = '\0';
	if (id)
		snprintf(text, sizeof(text), "%s at %u, and %zu more", name, id->port, more);
	return text;
}

static void each_start_is_asked_once(void **)
{
	struct ip self = loopback();
	struct member_names *n = member_names_new(&self);
	struct fake f;

	fake_init(&f, 8471);
	member_names_ask(n, &f.info, 1, false);
	assert_true(is_asked(&f, HANG_MS));
	member_names_ask(n, &f.info, 1, false);
	assert_false(is_asked(&f, 50));
	answer(&f, "theirs");
	assert_string_equal(others(n), "theirs at 8471, and 0 more");
	member_names_ask(n, &f.info, 1, true);
	assert_false(is_asked(&f, 50));
	f.info.start = 8;
	member_names_ask(n, &f.info, 1, false);
	assert_string_equal(others(n), "");
	assert_true(is_asked(&f, HANG_MS));
	answer(&f, "ours");
	assert_string_equal(others(n), "");
	close(f.fd);
	member_names_free(n);
}

static void who_does_not_answer_is_left_alone(void **)
{
	struct ip self = loopback();
	struct member_names *n = member_names_new(&self);
	struct fake f;

	fake_init(&f, 8471);
	f.info.state = PEER_SUSPECT;
	member_names_ask(n, &f.info, 1, true);
	assert_false(is_asked(&f, 50));
	f.info.state = PEER_ALIVE;
	for (int i = 0; i < MEMBER_NAME_TRIES; i++) {
		member_names_ask(n, &f.info, 1, true);
		assert_true(is_asked(&f, HANG_MS));
	}
	member_names_ask(n, &f.info, 1, true);
	assert_false(is_asked(&f, 50));
	/* The answer may still come later, with any length and content. */
	answer(&f, "a\nlonger name than any that a server's configuration takes, which is 64");
	assert_string_equal(others(n),
		"a longer name than any that a server's configuration takes, whic at 8471, and 0 "
		"more");
	f.info.state = PEER_DEAD;
	member_names_ask(n, &f.info, 1, true);
	assert_string_equal(others(n), "");
	close(f.fd);
	member_names_free(n);
}

static void several_are_counted(void **)
{
	struct ip self = loopback();
	struct member_names *n = member_names_new(&self);
	struct member_info all[3];
	struct fake f[3];

	for (uint16_t i = 0; i < 3; i++) {
		fake_init(&f[i], (uint16_t)(1000 + i));
		all[i] = f[i].info;
	}
	member_names_ask(n, all, 3, false);
	for (int i = 0; i < 3; i++) {
		assert_true(is_asked(&f[i], HANG_MS));
		answer(&f[i], i == 0 ? "ours" : "x");
	}
	assert_string_equal(others(n), "x at 1001, and 1 more");
	/* The first two members have gone. */
	member_names_ask(n, &all[2], 1, false);
	assert_string_equal(others(n), "x at 1002, and 0 more");
	for (int i = 0; i < 3; i++)
		close(f[i].fd);
	member_names_free(n);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_start_is_asked_once),
		cmocka_unit_test(who_does_not_answer_is_left_alone),
		cmocka_unit_test(several_are_counted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
