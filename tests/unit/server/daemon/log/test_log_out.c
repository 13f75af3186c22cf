/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "daemon/log/log_out.h"

#include "../own_folder.h"

/* Opens a socket where the test plays the journal. */
static int journal_at(const char *path)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	strncpy(at.sun_path, path, sizeof(at.sun_path) - 1);
	assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof(at)), 0);
	return fd;
}

static bool say(int fd, const char *path, const char *one, const char *two)
{
	char first[100], second[100];
	struct iovec pieces[] = {{first, strlen(one)}, {second, strlen(two)}};

	strcpy(first, one);
	strcpy(second, two);
	return log_out_journal(fd, path, pieces, 2);
}

static void an_entry_is_one_datagram(void **)
{
	const char *path = folder_path(&folder, "journal");
	int journal = journal_at(path), fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	char got[200];

	assert_true(say(fd, path, "MESSAGE=one", "\nPRIORITY=5\n"));
	ssize_t n = recv(journal, got, sizeof(got), 0);
	assert_int_equal(n, strlen("MESSAGE=one\nPRIORITY=5\n"));
	assert_memory_equal(got, "MESSAGE=one\nPRIORITY=5\n", (size_t)n);
	close(journal);
	/* First no process has the socket open, and then its file is gone, too. */
	assert_false(say(fd, path, "A=1", "\n"));
	unlink(path);
	assert_false(say(fd, path, "A=1", "\n"));
	close(fd);
}

static void a_journal_that_reads_nothing_is_not_waited_for(void **)
{
	const char *path = folder_path(&folder, "journal");
	int journal = journal_at(path), fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0),
	    taken = 0;

	while (taken < 100000 && say(fd, path, "A=1", "\n"))
		taken++;
	assert_in_range(taken, 1, 99999);
	close(fd);
	close(journal);
	unlink(path);
}

/* The wait ends at its limit. Only an empty datagram follows the entry. */
static void the_last_wait_ends_though_the_journal_hangs(void **)
{
	const char *path = folder_path(&folder, "journal");
	int journal = journal_at(path), fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	char got[200];

	assert_true(say(fd, path, "A=1", "\n"));
	log_out_wait(fd, path, 2);
	assert_int_equal(recv(journal, got, sizeof(got), 0), 4);
	assert_int_equal(recv(journal, got, sizeof(got), 0), 0);
	assert_int_equal(recv(journal, got, sizeof(got), 0), -1);
	close(fd);
	close(journal);
	unlink(path);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(an_entry_is_one_datagram),
		TEST(a_journal_that_reads_nothing_is_not_waited_for),
		TEST(the_last_wait_ends_though_the_journal_hangs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
