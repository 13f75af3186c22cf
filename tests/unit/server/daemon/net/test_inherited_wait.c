/* SPDX-License-Identifier: BSD-2-Clause */
/* The wait for a busy systemd, before dhtd binds an address that a stored socket still has. */
#include "config.h"

#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "daemon/net/inherited.h"

#include "../notify_rig.h"

static int systemd, pauses;
static bool is_hung;

int __wrap_nanosleep(const struct timespec *length, struct timespec *left);

/* systemd reads one message during each pause, so its queue never has room for two. */
int __wrap_nanosleep(const struct timespec *length, struct timespec *left)
{
	char byte;

	(void)length;
	(void)left;
	pauses++;
	if (!is_hung)
		assert_int_equal(recv(systemd, &byte, 1, MSG_DONTWAIT), 1);
	return 0;
}

static bool none_is_wanted(const void *owner, enum fdstore_role role, const struct addr *at)
{
	(void)owner;
	(void)role;
	(void)at;
	return false;
}

static void drop_a_stored_socket(void)
{
	static struct inherited g;

	g = (struct inherited){.count = 1};
	g.sockets[0] = (struct inherited_socket){.fd = open("/dev/null", O_RDWR | O_CLOEXEC),
		.role = FDSTORE_CLIENT,
		.name = "dht-client-1"};
	pauses = 0;
	systemd = busy_systemd();
	inherited_drop_unwanted(&g, none_is_wanted, NULL);
	unsetenv("NOTIFY_SOCKET");
}

/* Returns the next message that is not part of the filling, or "" if there is none. */
static const char *next_message(void)
{
	static char got[NOTIFY_MAX + 1];

	do {
		ssize_t n = recv(systemd, got, NOTIFY_MAX, MSG_DONTWAIT);
		got[n > 0 ? n : 0] = '\0';
	} while (strcmp(got, "X") == 0);
	return got;
}

static void the_barrier_waits_for_room_after_the_removal(void **state)
{
	(void)state;
	is_hung = false;
	drop_a_stored_socket();
	assert_string_equal(next_message(), "FDSTOREREMOVE=1\nFDNAME=dht-client-1");
	assert_string_equal(next_message(), "BARRIER=1");
	assert_string_equal(next_message(), "");
	assert_int_equal(pauses, 2);
	close(systemd);
}

static void the_wait_for_a_hung_systemd_ends(void **state)
{
	(void)state;
	is_hung = true;
	drop_a_stored_socket();
	assert_string_equal(next_message(), "");
	assert_in_range(pauses, 1, FDSTORE_SETTLE_MS);
	close(systemd);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_barrier_waits_for_room_after_the_removal),
		cmocka_unit_test(the_wait_for_a_hung_systemd_ends),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
