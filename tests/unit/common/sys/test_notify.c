/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <string.h>
#include <unistd.h>

#include "sys/notify.h"

#include "../../server/daemon/notify_rig.h"

static int systemd;

static int start_listening(void **)
{
	systemd = listen_as_systemd();
	return 0;
}

static int stop_listening(void **)
{
	unsetenv("NOTIFY_SOCKET");
	return close(systemd);
}

static const char *next_message(void)
{
	static char text[100];
	ssize_t n = recv(systemd, text, sizeof(text) - 1, 0);

	assert_true(n > 0);
	text[n] = '\0';
	return text;
}

static void only_a_status_is_left_out_if_it_is_the_same(void **)
{
	for (int i = 0; i < 2; i++) {
		notify_send(NOTIFY_STATUS, "STATUS=%d", 1);
		notify_send(NOTIFY_READY, "READY=1");
		if (i == 0)
			assert_string_equal(next_message(), "STATUS=1");
		assert_string_equal(next_message(), "READY=1");
	}
}

/* Sends "x" until the queue is full. Each sender has a limit of its own too, so it takes many. */
static void fill_queue(void)
{
	struct sockaddr_un at;
	socklen_t len = sizeof(at);

	assert_int_equal(getsockname(systemd, (struct sockaddr *)&at, &len), 0);
	for (ssize_t sent = 1; sent == 1;) {
		int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
		sent = sendto(fd, "x", 1, MSG_DONTWAIT, (struct sockaddr *)&at, len);
		close(fd);
	}
}

static void a_hung_systemd_gets_the_newest_of_each_kind_later(void **)
{
	const char *text;
	int statuses = 0;

	fill_queue();
	for (int i = 1; i <= 100; i++)
		notify_send(NOTIFY_STATUS, "STATUS=at %d", i);
	notify_send(NOTIFY_RELOADING, "RELOADING=1");
	notify_send(NOTIFY_READY, "READY=1");
	while (strcmp(text = next_message(), "STATUS=at 100") != 0)
		statuses += strcmp(text, "x") != 0;
	assert_true(statuses <= 1); /* the one that the thread was sending */
	assert_string_equal(next_message(), "RELOADING=1");
	assert_string_equal(next_message(), "READY=1");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_status_is_left_out_if_it_is_the_same),
		cmocka_unit_test(a_hung_systemd_gets_the_newest_of_each_kind_later),
	};

	return cmocka_run_group_tests(tests, start_listening, stop_listening);
}
