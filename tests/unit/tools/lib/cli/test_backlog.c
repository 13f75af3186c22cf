/* SPDX-License-Identifier: BSD-2-Clause */
/* tests/system/client/test_stream.py has standard output that is not read, or closed. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "unit/unit.h"
#include "base/exitcode.h"
#include "cli/backlog.h"

static void messages_that_nobody_reads_are_limited_and_counted(void **)
{
	static char text[2 * BACKLOG_BYTES];
	const size_t count = BACKLOG_BYTES / 8;
	struct console c = {.program = "dht", .out = fopen("/dev/full", "w")};
	size_t len = 0, lines = 0, dropped = 0;
	struct backlog b = {};
	int ends[2];
	ssize_t n;

	assert_int_equal(pipe(ends), 0);
	assert_int_equal(fcntl(ends[0], F_SETFL, O_NONBLOCK), 0);
	c.err = fdopen(ends[1], "w");
	assert_int_equal(backlog_start(&b, &c), 0);
	for (size_t i = 0; i < count; i++)
		console_warn(&c, "a message");
	while ((n = read(ends[0], text + len, sizeof(text) - 1 - len)) > 0) {
		len += (size_t)n;
		backlog_write(&b);
	}
	const char *line = text;
	for (; strncmp(line, "dht: a message\n", 15) == 0; line += 15)
		lines++;
	dropped = strtoul(line + strlen("dht: "), NULL, 10);
	assert_non_null(strstr(line, " messages were left out"));
	assert_int_equal(lines + dropped, count);

	console_line(&c, "a result");
	assert_int_equal(backlog_end(&b, -1, EXIT_DONE), EXIT_FAILED);
	assert_string_equal(c.fault.message, "standard output: No space left on device");
	fclose(c.out);
	fclose(c.err);
	close(ends[0]);
}

static void a_terminal_that_is_not_read_blocks_nothing(void **)
{
	static char text[BACKLOG_BYTES / 4];
	int master = posix_openpt(O_RDWR | O_NOCTTY);
	struct console c = {.program = "dht", .err = stderr};
	struct backlog b = {};
	size_t len = 0;

	assert_int_equal(unlockpt(master), 0);
	c.out = fdopen(open(ptsname(master), O_WRONLY | O_NOCTTY), "w");
	assert_int_equal(backlog_start(&b, &c), 0);
	/* Each newline becomes two bytes, so no piece fills the terminal exactly. */
	memset(text, '\n', sizeof(text));
	fwrite(text, 1, sizeof(text), c.out);
	fflush(c.out);
	assert_true(b.out.start < b.out.end);
	assert_false(fcntl(fileno(b.out.direct), F_GETFL) & O_NONBLOCK);
	while (len < 2 * sizeof(text)) {
		struct pollfd fds[BACKLOG_FDS + 1] = {[BACKLOG_FDS] = {master, POLLIN, 0}};
		backlog_fds(&b, fds);
		assert_true(poll(fds, countof(fds), -1) > 0);
		if (fds[BACKLOG_FDS].revents)
			len += (size_t)read(master, text, sizeof(text));
		backlog_write(&b);
	}
	assert_int_equal(len, 2 * sizeof(text));
	assert_int_equal(backlog_end(&b, -1, EXIT_DONE), EXIT_DONE);
	fclose(c.out);
	close(master);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(messages_that_nobody_reads_are_limited_and_counted),
		cmocka_unit_test(a_terminal_that_is_not_read_blocks_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
