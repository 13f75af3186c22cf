/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/local_user.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/addr.h"
#include "sys/group.h"

#include "unit/unit.h"

struct pair {
	int client, server;
};

static int listen_at(const struct sockaddr_storage *at, socklen_t len)
{
	int fd = socket(at->ss_family, SOCK_STREAM, 0);

	if (fd >= 0 && bind(fd, (const struct sockaddr *)at, len) == 0 && listen(fd, 1) == 0)
		return fd;
	if (fd >= 0)
		close(fd);
	return -1;
}

static struct pair connect_at(const char *ip)
{
	struct sockaddr_storage at;
	struct addr a = {};
	struct pair p;

	assert_int_equal(ip_parse(ip, &a.ip), 0);
	socklen_t len = addr_to_sockaddr(&a, ip_is_v4(&a.ip), &at);
	int listener = listen_at(&at, len);
	if (listener < 0)
		SKIP("this machine has no address ::1");
	assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &len), 0);
	p.client = socket(at.ss_family, SOCK_STREAM, 0);
	assert_int_equal(connect(p.client, (struct sockaddr *)&at, len), 0);
	p.server = accept(listener, NULL, NULL);
	close(listener);
	return p;
}

/* The kernel reports a closed socket as root's. */
static void check_tcp(const char *ip)
{
	SKIP_IF_EMULATED("there is no NETLINK_SOCK_DIAG");
	const uid_t user = geteuid() == 0 ? 61001 : geteuid();
	struct pair p = connect_at(ip);

	assert_int_equal(fchown(p.client, user, (gid_t)-1), 0);
	assert_int_equal(local_user_of(p.server), user);
	close(p.client);
	assert_int_equal(local_user_of(p.server), LOCAL_USER_NONE);
	close(p.server);
}

static void a_tcp_peer_has_a_user_until_it_closes(void **)
{
	check_tcp("127.0.0.1");
}

static void the_same_over_ipv6(void **)
{
	check_tcp("::1");
}

static void a_unix_peer_has_a_user(void **)
{
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
	assert_int_equal(local_user_of(ends[0]), geteuid());
	close(ends[0]);
	close(ends[1]);
	assert_int_equal(local_user_of(-1), LOCAL_USER_NONE);
}

static void names_are_resolved(void **)
{
	assert_int_equal(local_user_find("root"), 0);
	assert_int_equal(local_user_find("1500"), 1500);
	assert_int_equal(local_user_find("4294967296"), LOCAL_USER_NONE);
	assert_int_equal(local_user_find("0 or so"), LOCAL_USER_NONE);
	assert_true(local_user_is_in(0, 0));
	assert_false(local_user_is_in(0, GROUP_NONE));
	assert_false(local_user_is_in(LOCAL_USER_NONE, 0));
	assert_false(local_user_is_service(LOCAL_USER_NONE));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_tcp_peer_has_a_user_until_it_closes),
		cmocka_unit_test(the_same_over_ipv6),
		cmocka_unit_test(a_unix_peer_has_a_user),
		cmocka_unit_test(names_are_resolved),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
