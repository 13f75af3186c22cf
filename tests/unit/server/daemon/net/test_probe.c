/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../lab.h"

static struct lab lab;

static void open_with_probes(const char *address, size_t count)
{
	lab_open(&lab, address, count);
	lab_add_probes(&lab);
}

/* Waits until the workers have counted so many probes. */
static void wait_for_count(size_t count)
{
	WAIT_UNTIL(lab_counter(&lab, STATS_PROBES) >= count);
	assert_int_equal(lab_counter(&lab, STATS_PROBES), count);
}

static void wait_until_ignored_is(bool ignored, size_t worker)
{
	WAIT_UNTIL(probes_ignored(lab.probes, worker) == ignored);
}

static void each_worker_answers(const char *address, size_t count)
{
	enum { ROUNDS = 20 };
	unsigned answered[LAB_WORKERS_MAX] = {};

	open_with_probes(address, count);
	lab_start_all(&lab);
	for (size_t round = 1; round <= ROUNDS; round++) {
		probes_begin(lab.probes);
		wait_for_count(round * count * PROBES_EACH);
		for (size_t i = 0; i < count; i++) {
			wait_until_ignored_is(false, i);
			answered[i] += lab.probes->answers[i];
		}
	}
	for (size_t i = 0; i < count; i++)
		assert_in_range(answered[i], 1, ROUNDS);
	assert_int_equal(lab_counter(&lab, STATS_REQUEST_GET), 0);
	assert_int_equal(lab_counter(&lab, STATS_MISSES), 0);
	lab_close(&lab);
}

static void one_worker_answers(void **)
{
	each_worker_answers("127.0.0.1", 1);
}

static void eight_workers_answer(void **)
{
	each_worker_answers("127.0.0.1", 8);
}

static void workers_answer_by_ipv6(void **)
{
	SKIP_WITHOUT_IPV6();
	each_worker_answers("::1", 2);
}

/* A socket in the group that nobody reads is a worker that hangs. */
static void one_that_hangs_is_found(size_t count)
{
	open_with_probes("127.0.0.1", count);
	for (size_t i = 1; i < count; i++)
		lab_start(&lab, i);
	lab.probes->sockets[0] = lab.sockets[0].fd;
	for (int i = 0; i < 100 && !probes_ignored(lab.probes, 0); i++)
		probes_begin(lab.probes);
	for (int i = 0; i < 10; i++) {
		assert_true(probes_ignored(lab.probes, 0));
		probes_begin(lab.probes);
	}
	for (size_t i = 1; i < count; i++)
		wait_until_ignored_is(false, i);
	lab_start(&lab, 0);
	wait_until_ignored_is(false, 0);
	lab_close(&lab);
}

static void one_of_two_that_hangs_is_found(void **)
{
	one_that_hangs_is_found(2);
}

static void one_of_eight_that_hangs_is_found(void **)
{
	one_that_hangs_is_found(8);
}

static void ask_as_a_client(void)
{
	static const uint8_t get[] = {0, 0, 1, 0xaa};
	struct addr at = {.ip = lab.at.ip};
	struct udp_socket other;
	struct sockaddr_storage ss;
	socklen_t len = addr_to_sockaddr(&lab.at, true, &ss);

	assert_int_equal(udp_open(&other, &at, UDP_FIRST), 0);
	assert_int_equal(
		sendto(other.fd, get, sizeof(get), 0, (struct sockaddr *)&ss, len), sizeof(get));
	udp_close(&other);
}

/* A flood may leave no room for probes. */
static void what_a_client_sent_must_not_be_ignored_either(void **)
{
	open_with_probes("127.0.0.1", 1);
	lab.probes->sockets[0] = lab.sockets[0].fd;
	assert_false(probes_ignored(lab.probes, 0));
	ask_as_a_client();
	wait_until_ignored_is(true, 0);
	lab_start(&lab, 0);
	wait_until_ignored_is(false, 0);
	lab_close(&lab);
}

/* Neither clients.allow nor clients.rate can make a working daemon look dead. */
static void no_policy_stops_them(void **)
{
	open_with_probes("127.0.0.1", 2);
	lab.policy.allow_count = 0;
	lab.policy.rate = 1;
	lab_start_all(&lab);
	for (size_t round = 1; round <= 5; round++) {
		probes_begin(lab.probes);
		wait_for_count(round * 2 * PROBES_EACH);
	}
	assert_int_equal(lab_counter(&lab, STATS_DROP_DENIED), 0);
	/* The same from a port that is not ours. */
	ask_as_a_client();
	WAIT_UNTIL(lab_counter(&lab, STATS_DROP_DENIED) != 0);
	assert_int_equal(lab_counter(&lab, STATS_DROP_DENIED), 1);
	lab_close(&lab);
}

/* 192.0.2.1 (TEST-NET-1) is no address of ours: nothing can be sent from it. */
static void what_cannot_be_sent_says_nothing(void **)
{
	struct addr at;

	open_with_probes("127.0.0.1", 1);
	assert_int_equal(addr_parse("192.0.2.1:8470", 0, &at), 0);
	lab.probes->to = at;
	lab_start_all(&lab);
	probes_begin(lab.probes);
	assert_false(probes_ignored(lab.probes, 0));
	lab_close(&lab);
}

/* A network of our own, whose loopback interface is down: what is sent is taken, and never comes.
 */
static int enter_dead_network(void)
{
	struct ifreq lo = {.ifr_name = "lo"};

	if (unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0)
		return -1;
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	lo.ifr_flags = IFF_UP;
	int err = ioctl(fd, SIOCSIFFLAGS, &lo);
	lo.ifr_flags = 0;
	if (err == 0)
		err = ioctl(fd, SIOCSIFFLAGS, &lo);
	close(fd);
	return err;
}

static void watch_dead_network(void)
{
	bool ignored = false;

	if (enter_dead_network() != 0)
		_exit(77);
	open_with_probes("127.0.0.1", 2);
	lab_start_all(&lab);
	for (int i = 0; i < 10; i++) {
		probes_begin(lab.probes);
		ignored |= probes_ignored(lab.probes, 0) || probes_ignored(lab.probes, 1);
	}
	bool answered = lab.probes->answers[0] || lab.probes->answers[1];
	lab_close(&lab);
	_exit(ignored || answered);
}

static void what_is_not_carried_says_nothing(void **)
{
	int status;

	pid_t pid = fork();
	if (pid == 0)
		watch_dead_network();
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	if (WEXITSTATUS(status) == 77)
		SKIP("no user namespace can be made here");
	assert_int_equal(WEXITSTATUS(status), 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_worker_answers),
		cmocka_unit_test(eight_workers_answer),
		cmocka_unit_test(workers_answer_by_ipv6),
		cmocka_unit_test(one_of_two_that_hangs_is_found),
		cmocka_unit_test(one_of_eight_that_hangs_is_found),
		cmocka_unit_test(what_a_client_sent_must_not_be_ignored_either),
		cmocka_unit_test(no_policy_stops_them),
		cmocka_unit_test(what_cannot_be_sent_says_nothing),
		cmocka_unit_test(what_is_not_carried_says_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
