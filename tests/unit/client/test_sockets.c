/* SPDX-License-Identifier: BSD-2-Clause */
/* (The linker puts __wrap_sendmmsg() in place of the real one, because a loopback's buffer is never
 * full.) */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "client/sockets.h"

#include "unit/unit.h"
#include "responder.h"

int __real_sendmmsg(int fd, struct mmsghdr *messages, unsigned n, int flags);
int __wrap_sendmmsg(int fd, struct mmsghdr *messages, unsigned n, int flags);

/* How many calls fail before sending works again, and with which errno. */
static int failures, failure;

int __wrap_sendmmsg(int fd, struct mmsghdr *messages, unsigned n, int flags)
{
	if (failures > 0) {
		failures--;
		errno = failure;
		return -1;
	}
	/* Sends two at most, so that some datagrams are left over. */
	return __real_sendmmsg(fd, messages, n > 2 ? 2 : n, flags);
}

/* A requester on real sockets, without a handle. */
struct rig {
	struct resolved servers[4];
	struct requester_server addrs[4];
	struct requester *r;
	struct sockets s;
	struct requester_time now;
	int error;
};

static void start(struct rig *rig, const char *servers, bool base_only)
{
	static const uint8_t secret[REQUESTER_SECRET_LEN] = "sixteen letters";
	int n = resolve_servers(servers, rig->servers, 4);
	struct requester_config config = {
		.servers = rig->addrs,
		.server_count = (size_t)n,
		.timeout_ms = 2000,
		.tries = 6,
		.window = 64,
		.base_only = base_only,
		.max_datagram = 1232,
	};

	assert_true(n > 0);
	for (int i = 0; i < n; i++)
		rig->addrs[i].addr = rig->servers[i].addr;
	rig->r = requester_new(&config, secret);
	rig->now = (struct requester_time){.mono_us = 1};
	rig->error = 0;
	assert_int_equal(sockets_init(&rig->s, rig->servers, (size_t)n, config.max_datagram), 0);
}

static void stop(struct rig *rig)
{
	sockets_fini(&rig->s);
	requester_free(rig->r);
}

static void get(struct rig *rig, uint32_t i)
{
	struct dht_hash h = {.len = 4};
	struct request_spec spec = {.kind = REQUEST_GET, .hash = &h, .server = -1};

	memcpy(h.bytes, &i, 4);
	assert_non_null(requester_start(rig->r, &spec));
}

/* Runs until n requests have ended. The requester's own clock stands still, so nothing is retried.
 * Returns how many requests ended without an error. */
static size_t run(struct rig *rig, size_t n)
{
	size_t good = 0;
	struct outcome o;

	for (size_t ended = 0; ended < n;) {
		struct pollfd p = {.fd = rig->s.epoll_fd, .events = POLLIN};
		assert_int_equal(sockets_send(&rig->s, rig->r, &rig->now), 0);
		while (requester_take(rig->r, &o)) {
			ended++;
			good += o.error == 0;
			rig->error = o.error ? o.error : rig->error;
			free(o.answer.providers);
		}
		if (ended < n && !requester_has_output(rig->r))
			assert_int_equal(poll(&p, 1, HANG_MS), 1);
		assert_int_equal(sockets_receive(&rig->s, rig->r, &rig->now), 0);
	}
	return good;
}

static void there_and_back(void **)
{
	struct responder responder;
	struct rig rig;

	responder_start(&responder, 0);
	start(&rig, responder.address, false);
	for (uint32_t i = 0; i < 5000; i++)
		get(&rig, i);
	assert_int_equal(run(&rig, 5000), 5000);
	assert_true(responder.biggest <= 1232);
	stop(&rig);
	responder_stop(&responder);
}

static void answers_from_another_port(void **)
{
	struct responder responder;
	struct rig rig;

	responder_start(&responder, 0);
	responder.reply_apart = true;
	for (int base = 0; base < 2; base++) {
		start(&rig, responder.address, base);
		get(&rig, 2);
		assert_int_equal(run(&rig, 1), 1);
		stop(&rig);
	}
	responder_stop(&responder);
}

static void each_hash_has_a_port_of_its_own(void **)
{
	struct responder responder;
	struct rig rig;

	responder_start(&responder, 0);
	start(&rig, responder.address, true);
	for (uint32_t i = 0; i < 1000; i++)
		get(&rig, i);
	assert_int_equal(run(&rig, 1000), 1000);
	assert_int_equal(responder.received[0], 1000);
	/* Two requests in a row may get the same port by chance, but not often. */
	assert_in_range(responder.ports, 990, 1000);
	stop(&rig);
	responder_stop(&responder);
}

/* After a fork the other process still has a socket that this one has closed. What comes in there
 * must not wake this one for ever. */
static void a_closed_socket_that_another_process_has(void **)
{
	struct responder responder;
	struct sockaddr_in at;
	socklen_t len = sizeof(at);
	struct rig rig;
	int copy = -1;

	responder_start(&responder, 0);
	start(&rig, responder.address, true);
	get(&rig, 2);
	assert_int_equal(run(&rig, 1), 1);
	for (size_t i = 0; i < SOCKETS_MAX && copy < 0; i++)
		if (rig.s.all[i].fd >= 0)
			copy = dup(rig.s.all[i].fd);
	for (uint32_t i = 0; i < 1000; i++)
		get(&rig, i);
	assert_int_equal(run(&rig, 1000), 1000);
	assert_int_equal(getsockname(copy, (struct sockaddr *)&at, &len), 0);
	at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	assert_int_equal(sendto(copy, "", 1, 0, (struct sockaddr *)&at, len), 1);
	struct pollfd p = {.fd = copy, .events = POLLIN};
	assert_int_equal(poll(&p, 1, HANG_MS), 1);
	p.fd = rig.s.epoll_fd;
	assert_int_equal(poll(&p, 1, 0), 0);
	close(copy);
	stop(&rig);
	responder_stop(&responder);
}

static void nobody_listens_here_but_there(void **)
{
	struct responder responder;
	struct rig rig;
	char nobody[32], list[80];

	responder_start(&responder, 0);
	responder_nobody(nobody, 1);
	snprintf(list, sizeof(list), "%s,%s", nobody, responder.address);
	for (int base = 0; base < 2; base++) {
		start(&rig, list, base);
		for (uint32_t i = 0; i < 100; i++)
			get(&rig, i);
		assert_int_equal(run(&rig, 100), 100);
		stop(&rig);
	}
	responder_stop(&responder);
}

static void nobody_listens_anywhere(void **)
{
	struct rig rig;
	char one[32], other[32], list[80];
	struct outcome o;
	size_t ended = 0;

	responder_nobody(one, 0);
	responder_nobody(other, 1);
	snprintf(list, sizeof(list), "%s,%s", one, other);
	start(&rig, list, false);
	for (uint32_t i = 0; i < 5000; i++)
		get(&rig, i);
	for (int round = 0; ended < 5000; round++) {
		assert_true(round < 1000);
		assert_int_equal(sockets_send(&rig.s, rig.r, &rig.now), 0);
		struct pollfd p = {.fd = rig.s.epoll_fd, .events = POLLIN};
		if (poll(&p, 1, 10) == 0) {
			/* Errors have come from both, so only the pause before the second round is
			 * left. */
			rig.now.mono_us += 100000;
			requester_tick(rig.r, &rig.now);
		}
		assert_int_equal(sockets_receive(&rig.s, rig.r, &rig.now), 0);
		while (requester_take(rig.r, &o)) {
			assert_int_equal(o.error, DHT_ERR_UNREACHABLE);
			ended++;
		}
	}
	/* Only that pause has passed, no time-out. */
	assert_true(rig.now.mono_us < 2500000);
	stop(&rig);
}

static void no_way_is_as_good_as_nobody(void **)
{
	struct responder responder;
	struct rig rig;
	char list[80];

	responder_start(&responder, 0);
	/* The kernel refuses to send a datagram to port 0. */
	snprintf(list, sizeof(list), "127.8.0.2:1,%s", responder.address);
	start(&rig, list, false);
	struct sockaddr_in to;
	memcpy(&to, &rig.servers[0].to, sizeof(to));
	to.sin_port = 0;
	memcpy(&rig.servers[0].to, &to, sizeof(to));
	for (uint32_t i = 0; i < 100; i++)
		get(&rig, i);
	assert_int_equal(run(&rig, 100), 100);
	stop(&rig);
	responder_stop(&responder);
}

static void without_descriptors_nothing_is_lost(void **)
{
	struct responder responder;
	struct rlimit limit, none;
	struct rig rig;

	responder_start(&responder, 0);
	start(&rig, responder.address, false);
	get(&rig, 2);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	none = limit;
	none.rlim_cur = 3;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
	assert_int_equal(sockets_send(&rig.s, rig.r, &rig.now), DHT_ERR_SYSTEM);
	assert_int_equal(errno, EMFILE);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_int_equal(run(&rig, 1), 1);
	stop(&rig);
	responder_stop(&responder);
}

/* Lets a lookup time out, which makes the requester ask for a new port. Returns how many sockets
 * are open after the next lookup, which must be answered. */
static size_t sockets_after_silence(struct rig *rig, struct responder *responder)
{
	unsigned before = responder->received[16];
	size_t open = 0;
	struct outcome o;

	responder->silent = true;
	get(rig, 2);
	while (!requester_take(rig->r, &o)) {
		assert_int_equal(sockets_send(&rig->s, rig->r, &rig->now), 0);
		rig->now.mono_us += 30000000;
		requester_tick(rig->r, &rig->now);
	}
	assert_int_equal(o.error, DHT_ERR_TIMEOUT);
	responder_expect(responder, 16, before + 6);
	responder->silent = false;
	get(rig, 2);
	assert_int_equal(run(rig, 1), 1);
	for (size_t i = 0; i < SOCKETS_MAX; i++)
		open += rig->s.all[i].fd >= 0;
	return open;
}

static void without_a_new_socket_the_old_one_stays(void **)
{
	struct responder responder;
	struct rlimit limit;
	struct rig rig;

	responder_start(&responder, 0);
	start(&rig, responder.address, false);
	get(&rig, 2);
	assert_int_equal(run(&rig, 1), 1);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	/* The second time there is also a former socket, and closing it does not help. */
	for (int i = 0; i < 2; i++) {
		assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, limit.rlim_max}), 0);
		assert_int_equal(sockets_after_silence(&rig, &responder), 1);
		assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
		assert_int_equal(sockets_after_silence(&rig, &responder), 2);
	}
	stop(&rig);
	responder_stop(&responder);
}

static void a_full_buffer_is_waited_for(void **)
{
	struct responder responder;
	struct rig rig;

	responder_start(&responder, 0);
	start(&rig, responder.address, false);
	for (uint32_t i = 0; i < 2000; i++)
		get(&rig, i);
	failure = EAGAIN;
	failures = 1;
	assert_int_equal(sockets_send(&rig.s, rig.r, &rig.now), 0);
	assert_true(rig.s.blocked);
	/* Meanwhile the requester is not asked for more datagrams. */
	size_t waiting = rig.s.end;
	assert_int_equal(sockets_send(&rig.s, rig.r, &rig.now), 0);
	assert_int_equal(rig.s.end, waiting);
	assert_int_equal(responder.received[16], 0);
	failures = 1;
	assert_int_equal(run(&rig, 2000), 2000);
	assert_false(rig.s.blocked);
	stop(&rig);
	responder_stop(&responder);
}

static void what_sending_may_say(void **)
{
	struct responder responders[2];
	struct rig rig;
	char list[80];

	responder_start(&responders[0], 0);
	responder_start(&responders[1], 1);
	snprintf(list, sizeof(list), "%s,%s", responders[0].address, responders[1].address);
	start(&rig, list, false);
	/* The call was interrupted, or reports an earlier datagram's error: send again. */
	failure = EINTR;
	failures = 2;
	get(&rig, 2);
	assert_int_equal(run(&rig, 1), 1);
	failure = ECONNREFUSED;
	failures = 1;
	get(&rig, 2);
	assert_int_equal(run(&rig, 1), 1);
	assert_int_equal(responders[1].received[16], 0);
	/* The second error in a row belongs to this datagram, so the requester tries the next
	 * server. */
	failure = ENETUNREACH;
	failures = 2;
	get(&rig, 2);
	assert_int_equal(run(&rig, 1), 1);
	assert_int_equal(responders[1].received[16], 1);
	/* The datagram is lost on the way out. It is retried after its time-out, like one that is
	 * lost elsewhere. */
	failure = ENOBUFS;
	failures = 1;
	get(&rig, 2);
	assert_int_equal(sockets_send(&rig.s, rig.r, &rig.now), 0);
	assert_false(requester_has_output(rig.r));
	rig.now.mono_us = requester_deadline(rig.r);
	requester_tick(rig.r, &rig.now);
	assert_int_equal(run(&rig, 1), 1);
	stop(&rig);
	responder_stop(&responders[0]);
	responder_stop(&responders[1]);
}

static void over_ipv6(void **)
{
	struct rig rig;
	char list[40];
	struct sockaddr_in6 at = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
	socklen_t len = sizeof(at);
	int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	uint8_t bytes[2048], answer[] = {3, 0, 0};

	if (fd < 0 || bind(fd, (struct sockaddr *)&at, sizeof(at)) != 0) {
		if (fd >= 0)
			close(fd);
		SKIP("this machine has no address ::1");
	}
	assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &len), 0);
	snprintf(list, sizeof(list), "[::1]:%u", ntohs(at.sin6_port));
	start(&rig, list, true);
	get(&rig, 1);
	assert_int_equal(sockets_send(&rig.s, rig.r, &rig.now), 0);
	assert_true(recvfrom(fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&at, &len) > 0);
	assert_int_equal(
		sendto(fd, answer, sizeof(answer), 0, (struct sockaddr *)&at, len), sizeof(answer));
	assert_int_equal(run(&rig, 1), 1);
	close(fd);
	/* No server is there any more. */
	get(&rig, 1);
	assert_int_equal(sockets_send(&rig.s, rig.r, &rig.now), 0);
	struct pollfd p = {.fd = rig.s.epoll_fd, .events = POLLIN};
	assert_int_equal(poll(&p, 1, HANG_MS), 1);
	stop(&rig);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(there_and_back),
		cmocka_unit_test(answers_from_another_port),
		cmocka_unit_test(each_hash_has_a_port_of_its_own),
		cmocka_unit_test(a_closed_socket_that_another_process_has),
		cmocka_unit_test(nobody_listens_here_but_there),
		cmocka_unit_test(nobody_listens_anywhere),
		cmocka_unit_test(no_way_is_as_good_as_nobody),
		cmocka_unit_test(without_descriptors_nothing_is_lost),
		cmocka_unit_test(without_a_new_socket_the_old_one_stays),
		cmocka_unit_test(a_full_buffer_is_waited_for),
		cmocka_unit_test(what_sending_may_say),
		cmocka_unit_test(over_ipv6),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
