/* SPDX-License-Identifier: BSD-2-Clause */
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "unit/unit.h"
#include "http/demux.h"

#define HOUR_MS 3600000

static struct sockaddr_in at;
static int listener;
static struct demux *demux;

static bool allow_all(void *, const struct addr *client)
{
	return ip_is_loopback(&client->ip);
}

/* Replies with the verdict and the first byte. */
static void echo(void *, int fd, const struct addr *, bool is_tls)
{
	char reply[2] = {is_tls ? 'T' : 'P'};

	(void)recv(fd, reply + 1, 1, 0);
	(void)send(fd, reply, sizeof(reply), MSG_NOSIGNAL);
	close(fd);
}

static void start(uint64_t idle_ms)
{
	at = (struct sockaddr_in){AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
	listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	assert_int_equal(bind(listener, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(listen(listener, 2 * DEMUX_WAITING), 0);
	getsockname(listener, (struct sockaddr *)&at, &(socklen_t){sizeof(at)});
	demux = demux_start(&(struct demux_conf){listener, idle_ms, allow_all, echo, NULL, NULL});
	assert_non_null(demux);
}

static int stop(void **)
{
	demux_stop(demux);
	return close(listener);
}

static int call(void)
{
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof(at)), 0);
	return fd;
}

/* Sends `first`, which may be "", and closes the connection after the reply. */
static void assert_reply(int fd, const char *first, const char *expected)
{
	char reply[3] = "";

	assert_int_equal(send(fd, first, strlen(first), MSG_NOSIGNAL), strlen(first));
	assert_int_equal(recv(fd, reply, 2, MSG_WAITALL), strlen(expected));
	assert_string_equal(reply, expected);
	close(fd);
}

static void a_silent_connection_delays_no_other_and_outlives_the_retirement(void **)
{
	start(HOUR_MS);
	int silent = call();
	assert_reply(call(), "G", "PG");
	assert_true(demux_is_busy(demux));
	demux_retire(demux);
	assert_reply(silent, "\x16", "T\x16");
}

static void the_oldest_silent_connection_makes_room(void **)
{
	int fds[DEMUX_WAITING + 1];

	start(HOUR_MS);
	for (size_t i = 0; i <= DEMUX_WAITING; i++)
		fds[i] = call();
	assert_reply(fds[0], "", "");
	for (size_t i = 1; i <= DEMUX_WAITING; i++)
		assert_reply(fds[i], "G", "PG");
}

static void a_silent_connection_times_out(void **)
{
	start(1);
	assert_reply(call(), "", "");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(
			a_silent_connection_delays_no_other_and_outlives_the_retirement, stop),
		cmocka_unit_test_teardown(the_oldest_silent_connection_makes_room, stop),
		cmocka_unit_test_teardown(a_silent_connection_times_out, stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
