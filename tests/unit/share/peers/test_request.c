/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/request.h"
#include "unit/unit.h"

#include <linux/socket.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

#define REQUESTS 3

static int locks_of([[maybe_unused]] int fd)
{
	int locks = -1;

#ifdef SO_BUF_LOCK
	(void)getsockopt(fd, SOL_SOCKET, SO_BUF_LOCK, &locks, &(socklen_t){sizeof(locks)});
#endif
	return locks;
}

/* Returns the port of the only socket with a locked receive buffer, or 0. */
static uint16_t locked_port(void)
{
	struct sockaddr_in own = {};
	socklen_t len = sizeof(own);

	for (int fd = 3; fd < FD_SETSIZE; fd++) {
		if (locks_of(fd) <= 0)
			continue;
		assert_int_equal(own.sin_port, 0);
		assert_int_equal(getsockname(fd, (struct sockaddr *)&own, &len), 0);
	}
	return ntohs(own.sin_port);
}

/* Runs the pool until a request has arrived, and returns its connection. */
static int await_request(struct peer_pool *pool, int listener, uint16_t *port)
{
	struct sockaddr_in from = {};
	socklen_t len = sizeof(from);
	struct pollfd ready = {listener, POLLIN, 0};

	while (poll(&ready, 1, 0) == 0)
		peer_pool_run(pool, 1);
	ready.fd = accept4(listener, (struct sockaddr *)&from, &len, SOCK_CLOEXEC);
	while (poll(&ready, 1, 0) == 0)
		peer_pool_run(pool, 1);
	*port = ntohs(from.sin_port);
	return ready.fd;
}

static void only_the_buffer_of_the_named_request_is_locked(void **)
{
	struct sockaddr_in at = {AF_INET, 0, {htonl(0x7f080201)}, {}};
	socklen_t len = sizeof(at);
	struct peer_pool pool = {};
	struct peer_request requests[REQUESTS] = {};
	struct peer_ask ask = {.sha256 = (const uint8_t[32]){}, .is_head = true};
	uint16_t ports[REQUESTS];
	int fds[REQUESTS], listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	SKIP_IF_EMULATED("SO_BUF_LOCK cannot be set");
	if (locks_of(listener) < 0)
		SKIP("SO_BUF_LOCK needs Linux 5.15");
	assert_int_equal(bind(listener, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &len), 0);
	assert_int_equal(listen(listener, REQUESTS), 0);
	assert_int_equal(addr_from_sockaddr(&at, &ask.to), 0);
	for (int i = 0; i < REQUESTS; i++) {
		peer_request_start(&requests[i], &pool, &ask);
		fds[i] = await_request(&pool, listener, &ports[i]);
	}
	for (int i = 0; i < REQUESTS; i++) {
		peer_request_lock_buffer(&requests[i], true);
		assert_int_equal(locked_port(), ports[i]);
		peer_request_lock_buffer(&requests[i], false);
		assert_int_equal(locked_port(), 0);
	}
	for (int i = 0; i < REQUESTS; i++) {
		peer_request_fini(&requests[i]);
		close(fds[i]);
	}
	peer_pool_fini(&pool);
	close(listener);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_buffer_of_the_named_request_is_locked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
