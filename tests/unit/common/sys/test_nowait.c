/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sys/nowait.h"

#include "unit/test_clock.h"
#include "unit/unit.h"

static size_t fill(int fd)
{
	static char line[LINE_MAX];
	size_t total = 0, n;

	while ((n = nowait_write(fd, line, sizeof(line))) > 0)
		total += n;
	return total;
}

static void a_full_pipe_is_not_waited_for(void **)
{
	static char got[1 << 20], line[3 * PIPE_BUF];
	int fds[2];

	assert_int_equal(pipe(fds), 0);
	size_t filled = fill(fds[1]);
	assert_true(filled > 0);
	assert_int_equal(errno, EAGAIN);
	assert_int_equal(read(fds[0], got, PIPE_BUF), PIPE_BUF);
	assert_int_equal(nowait_write(fds[1], line, sizeof(line)), PIPE_BUF);
	assert_int_equal(read(fds[0], got, sizeof(got)), filled);
	assert_int_equal(nowait_write(fds[1], line, sizeof(line)), sizeof(line));
	close(fds[0]);
	assert_int_equal(nowait_write(fds[1], line, sizeof(line)), 0);
	assert_int_equal(errno, EPIPE);
	close(fds[1]);
}

static void a_full_socket_is_not_waited_for(void **)
{
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	assert_true(fill(fds[1]) > 0);
	close(fds[0]);
	assert_int_equal(nowait_write(fds[1], "x", 1), 0);
	close(fds[1]);
}

/* Part of a line has gone to the terminal, and the rest does not fit. The log must not wait. */
static void a_terminal_that_nobody_reads_is_not_waited_for(void **)
{
	int master = posix_openpt(O_RDWR | O_NOCTTY);

	assert_int_equal(unlockpt(master), 0);
	int terminal = open(ptsname(master), O_RDWR | O_NOCTTY);
	assert_true(terminal >= 0);
	int own = nowait_open(terminal);
	assert_int_not_equal(own, terminal);
	assert_false(fcntl(terminal, F_GETFL) & O_NONBLOCK);
	alarm(HANG_S);
	assert_true(fill(own) > 0);
	alarm(0);
	close(own);
	close(terminal);
	close(master);
}

static void a_shared_pipe_is_not_waited_for(void **)
{
	int fds[2];

	assert_int_equal(pipe(fds), 0);
	int own = nowait_open(fds[1]);
	assert_int_not_equal(own, fds[1]);
	assert_true(fcntl(own, F_GETFL) & O_NONBLOCK);
	assert_false(fcntl(fds[1], F_GETFL) & O_NONBLOCK);
	close(own);
	close(fds[1]);
	close(fds[0]);
}

static void what_never_waits_is_used_as_it_is(void **)
{
	int fd = open("/dev/null", O_WRONLY | O_CLOEXEC), fds[2];

	assert_int_equal(nowait_open(fd), fd);
	assert_int_equal(nowait_open(-1), -1);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	assert_int_equal(nowait_open(fds[0]), fds[0]);
	close(fds[0]);
	close(fds[1]);
	close(fd);
}

static void files_take_all(void **)
{
	static char line[3 * PIPE_BUF];
	int fd = memfd_create("file", MFD_CLOEXEC);

	assert_int_equal(nowait_write(fd, line, sizeof(line)), sizeof(line));
	assert_int_equal(lseek(fd, 0, SEEK_END), sizeof(line));
	close(fd);
	assert_int_equal(nowait_write(-1, line, 1), 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_full_pipe_is_not_waited_for),
		cmocka_unit_test(a_full_socket_is_not_waited_for),
		cmocka_unit_test(a_terminal_that_nobody_reads_is_not_waited_for),
		cmocka_unit_test(a_shared_pipe_is_not_waited_for),
		cmocka_unit_test(what_never_waits_is_used_as_it_is),
		cmocka_unit_test(files_take_all),
	};

	signal(SIGPIPE, SIG_IGN);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
