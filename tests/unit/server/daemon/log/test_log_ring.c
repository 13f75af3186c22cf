/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "daemon/log/log.h"

#include "unit/unit.h"

static void (*const put[])(const char *format, ...) = {
	log_error, log_warning, log_notice, log_info, log_debug};

/* Reads the next line and checks its text; NULL: there is none. */
static void expect(uint64_t *sequence, enum log_level level, const char *want)
{
	struct log_line l;
	uint64_t lost = 99;

	assert_int_equal(log_read(sequence, level, &l, &lost), want != NULL);
	assert_int_equal(lost, 0);
	if (!want)
		return;
	assert_string_equal(l.message, want);
	assert_int_equal(l.sequence, *sequence);
}

static void lines_come_in_order(void **)
{
	uint64_t at = log_newest(), all = at;
	struct log_line l;
	uint64_t lost;

	expect(&at, LOG_LEVEL_DEBUG, NULL);
	put[LOG_LEVEL_DEBUG]("one");
	put[LOG_LEVEL_ERROR]("two");
	put[LOG_LEVEL_DEBUG]("three");
	expect(&at, LOG_LEVEL_WARNING, "two");
	expect(&at, LOG_LEVEL_WARNING, NULL);
	assert_int_equal(at, log_newest());
	expect(&all, LOG_LEVEL_DEBUG, "one");
	expect(&all, LOG_LEVEL_DEBUG, "two");
	expect(&all, LOG_LEVEL_DEBUG, "three");
	expect(&all, LOG_LEVEL_DEBUG, NULL);

	log_event(LOG_EVENT_READY, (struct log_field[]){{"DHT_A", "1"}, {}}, "four");
	assert_true(log_read(&all, LOG_LEVEL_NOTICE, &l, &lost));
	assert_int_equal(l.event, LOG_EVENT_READY);
	assert_int_equal(l.level, LOG_LEVEL_NOTICE);
	assert_string_equal(l.fields, "DHT_A=1\n");
	assert_true(l.wall_us > 1600000000000000);
}

static void what_was_overwritten_is_counted(void **)
{
	uint64_t at = log_newest(), lost, beyond = at + 1000000;
	struct log_line l;
	char text[20];

	for (int i = 0; i < LOG_RING + 10; i++) {
		snprintf(text, sizeof(text), "%d", i);
		put[LOG_LEVEL_INFO]("%s", text);
	}
	assert_true(log_read(&at, LOG_LEVEL_INFO, &l, &lost));
	assert_int_equal(lost, 10);
	assert_string_equal(l.message, "10");
	expect(&at, LOG_LEVEL_INFO, "11");
	at -= 5;
	assert_false(log_read(&at, LOG_LEVEL_ERROR, &l, &lost));
	assert_int_equal(lost, 3);
	assert_int_equal(at, log_newest());
	/* A cursor that the ring never returned. */
	assert_false(log_read(&beyond, LOG_LEVEL_DEBUG, &l, &lost));
	assert_int_equal(lost, 0);
	assert_int_equal(beyond, log_newest());
	beyond = UINT64_MAX;
	assert_false(log_read(&beyond, LOG_LEVEL_DEBUG, &l, &lost));
	assert_int_equal(lost, 0);
}

static void long_ones_are_cut(void **)
{
	char message[2 * LOG_RING_LINE_MAX];
	uint64_t at = log_newest(), lost;
	struct log_line l;

	memset(message, 'x', sizeof(message));
	message[sizeof(message) - 1] = '\0';
	put[LOG_LEVEL_INFO]("%s", message);
	assert_true(log_read(&at, LOG_LEVEL_INFO, &l, &lost));
	assert_int_equal(strlen(l.message), LOG_RING_LINE_MAX - 1);
}

static void readers_are_woken(void **)
{
	int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	eventfd_t n;

	log_set_wake(fd);
	put[LOG_LEVEL_DEBUG]("one");
	put[LOG_LEVEL_DEBUG]("two");
	assert_int_equal(eventfd_read(fd, &n), 0);
	assert_int_equal(n, 2);
	log_set_wake(-1);
	put[LOG_LEVEL_DEBUG]("three");
	assert_int_equal(eventfd_read(fd, &n), -1);
	close(fd);
}

static void *put_many(void *)
{
	for (int i = 0; i < 2000; i++)
		put[LOG_LEVEL_DEBUG]("many");
	return NULL;
}

/* The lines that were read and those that were lost are together all that were written. */
static void threads_may_put(void **)
{
	uint64_t at = log_newest(), seen = 0, lost = 0;
	pthread_t threads[4];
	struct log_line l;

	for (size_t i = 0; i < countof(threads); i++)
		assert_int_equal(pthread_create(&threads[i], NULL, put_many, NULL), 0);
	for (size_t i = 0; i < countof(threads); i++) {
		while (log_read(&at, LOG_LEVEL_DEBUG, &l, &lost)) {
			seen += 1 + lost;
			assert_string_equal(l.message, "many");
		}
		pthread_join(threads[i], NULL);
	}
	while (log_read(&at, LOG_LEVEL_DEBUG, &l, &lost))
		seen += 1 + lost;
	assert_int_equal(seen, 4 * 2000);
}

UNIT_MAIN()
{
	log_set_level(LOG_LEVEL_ERROR);
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_come_in_order),
		cmocka_unit_test(what_was_overwritten_is_counted),
		cmocka_unit_test(long_ones_are_cut),
		cmocka_unit_test(readers_are_woken),
		cmocka_unit_test(threads_may_put),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
