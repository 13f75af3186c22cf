/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "conf/secret.h"
#include "daemon/log/log.h"
#include "daemon/net/exit_auth.h"

#include "unit/unit.h"

static int right_fd;

static int open_fd(void **)
{
	right_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	log_set_level(LOG_LEVEL_ERROR);
	return right_fd < 0 || sodium_init() < 0;
}

static int close_fd(void **)
{
	return close(right_fd);
}

/* A clock for the tries: each try is a second after the one before. */
static uint64_t now_ms;

static bool try_from(
	struct exit_auth *w, const char *password, const struct addr *from, uint64_t ms)
{
	struct span s = {.p = (const uint8_t *)password, .len = strlen(password)};

	return exit_auth_try(w, s, from, ms);
}

static bool try_at(struct exit_auth *w, const char *password, uint64_t ms)
{
	return try_from(w, password, &(struct addr){.port = 1}, ms);
}

/* Tries until the password thread takes the password. It may refuse for a moment, while it uses its
 * mailbox. */
static void try(struct exit_auth *w, const char *password)
{
	now_ms += EXIT_AUTH_INTERVAL_MS;
	WAIT_UNTIL(try_at(w, password, now_ms));
}

/* Waits for the fd that reports the right password. */
static bool is_right(int timeout_ms)
{
	struct pollfd p = {.fd = right_fd, .events = POLLIN};

	return poll(&p, 1, timeout_ms) == 1;
}

static uint64_t wrong_ones(const struct exit_auth *w)
{
	return stats_get(exit_auth_stats(w), STATS_DROP_EXIT_WRONG);
}

/* Returns once the password thread has counted the wrong password. */
static void try_wrong(struct exit_auth *w, const char *password)
{
	uint64_t before = wrong_ones(w);

	try(w, password);
	WAIT_UNTIL(wrong_ones(w) != before);
}

static void without_a_password_all_are_refused(void **)
{
	struct exit_auth *w = exit_auth_start(NULL, right_fd);

	assert_non_null(w);
	assert_false(try_at(w, "", 0));
	assert_false(try_at(w, "sesame", 5000));
	assert_int_equal(wrong_ones(w), 0);
	exit_auth_stop(w);
	assert_false(is_right(0));
	exit_auth_stop(NULL);
}

/* Checks that there is exactly one new line of this event, with this message. */
static void expect_told(uint64_t since, enum log_event event, const char *message)
{
	struct log_line l;
	uint64_t lost;

	WAIT_UNTIL(log_read(&since, LOG_LEVEL_INFO, &l, &lost));
	assert_int_equal(l.event, event);
	assert_string_equal(l.message, message);
	assert_string_equal(l.fields, "DHT_REMOTE=[::]:1\n");
	assert_false(log_read(&since, LOG_LEVEL_INFO, &l, &lost));
}

/* Anybody can cause this line, so it is logged once a second at most. */
static void that_none_is_set_is_told(void **)
{
	struct exit_auth *w = exit_auth_start(NULL, right_fd);
	uint64_t since = log_newest();

	WAIT_UNTIL(try_at(w, "sesame", 100000) || log_newest() != since);
	for (uint64_t ms = 0; ms < EXIT_AUTH_INTERVAL_MS; ms += 10)
		assert_false(try_at(w, "sesame", 100000 + ms));
	expect_told(since, LOG_EVENT_EXIT_UNSET,
		"EXIT from [::]:1 refused: no password is set (dht.conf: password_file)");
	exit_auth_stop(w);
}

static void right_and_wrong_are_told(void **)
{
	struct exit_auth *w = exit_auth_start("sesame", right_fd);
	uint64_t since = log_newest();

	try(w, "wrong");
	expect_told(since, LOG_EVENT_EXIT_WRONG, "EXIT with a wrong password from [::]:1");
	since = log_newest();
	try(w, "sesame");
	expect_told(since, LOG_EVENT_EXIT_ASKED, "EXIT from [::]:1");
	exit_auth_stop(w);
}

static void the_password_can_change(void **)
{
	struct exit_auth *w = exit_auth_start(NULL, right_fd);
	char hash[crypto_pwhash_STRBYTES];

	assert_int_equal(crypto_pwhash_str(hash, "third", 5, crypto_pwhash_OPSLIMIT_MIN,
				 crypto_pwhash_MEMLIMIT_MIN),
		0);
	exit_auth_set_password(w, "first");
	try_wrong(w, "");
	exit_auth_set_password(w, "second");
	try_wrong(w, "first");
	exit_auth_set_password(w, hash);
	try_wrong(w, "second");
	try_wrong(w, hash);
	assert_false(is_right(0));
	exit_auth_set_password(w, NULL);
	now_ms += EXIT_AUTH_INTERVAL_MS;
	assert_false(try_at(w, "third", now_ms));
	exit_auth_set_password(w, hash);
	try(w, "third");
	assert_true(is_right(HANG_MS));
	exit_auth_stop(w);
}

static void a_look_ends_with_the_password_that_it_began_with(void **)
{
	struct exit_auth *w = NULL;
	char hash[crypto_pwhash_STRBYTES];

	assert_int_equal(crypto_pwhash_str(hash, "sesame", 6, crypto_pwhash_OPSLIMIT_MODERATE,
				 crypto_pwhash_MEMLIMIT_INTERACTIVE),
		0);
	w = exit_auth_start(hash, right_fd);
	try(w, "sesame");
	WAIT_UNTIL(heartbeat_excused_until(exit_auth_heartbeat(w)) != 0 || is_right(0));
	exit_auth_set_password(w, NULL);
	assert_true(is_right(HANG_MS));
	exit_auth_stop(w);
}

/* The password thread also ticks when it has nothing to do. It asks for more time only while it
 * checks a password. */
static void it_gives_signs_of_life(void **)
{
	struct exit_auth *w = exit_auth_start(NULL, right_fd);
	const struct heartbeat *heartbeat = exit_auth_heartbeat(w);
	uint64_t before = heartbeat_count(heartbeat);

	WAIT_UNTIL(heartbeat_count(heartbeat) >= before + 2);
	assert_int_equal(heartbeat_excused_until(heartbeat), 0);
	exit_auth_stop(w);
}

static void an_excuse_ends(void **)
{
	struct exit_auth *w = exit_auth_start("sesame", right_fd);
	const struct heartbeat *heartbeat = exit_auth_heartbeat(w);

	try_wrong(w, "wrong");
	uint64_t before = heartbeat_count(heartbeat);
	WAIT_UNTIL(heartbeat_count(heartbeat) != before);
	assert_int_equal(heartbeat_excused_until(heartbeat), 0);
	exit_auth_stop(w);
}

static void the_right_one_is_told(void **)
{
	struct exit_auth *w = exit_auth_start("sesame", right_fd);

	try(w, "sesame");
	assert_true(is_right(HANG_MS));
	assert_int_equal(wrong_ones(w), 0);
	assert_int_equal(stats_get(exit_auth_stats(w), STATS_REQUEST_EXIT), 1);
	exit_auth_stop(w);
}

static void wrong_ones_are_counted(void **)
{
	static const char *const wrong[] = {
		"", "s", "sesam", "Sesame", "sesame ", "sesame\n", "$argon2id$"};
	static const uint8_t longest[SECRET_PASSWORD_MAX + 1] = "sesame";
	struct exit_auth *w = exit_auth_start("sesame", right_fd);

	for (size_t i = 0; i < countof(wrong); i++)
		try_wrong(w, wrong[i]);
	for (size_t len = 0; len <= sizeof(longest); len++) {
		struct span s = {.p = longest, .len = len};
		if (len == strlen("sesame"))
			continue;
		uint64_t before = wrong_ones(w);
		now_ms += EXIT_AUTH_INTERVAL_MS;
		WAIT_UNTIL(exit_auth_try(w, s, &(struct addr){.port = 1}, now_ms));
		WAIT_UNTIL(wrong_ones(w) != before);
	}
	assert_false(is_right(0));
	exit_auth_stop(w);
}

static void there_is_one_try_a_second(void **)
{
	struct exit_auth *w = exit_auth_start("sesame", right_fd);

	for (int second = 0; second < 3; second++) {
		try_wrong(w, "wrong");
		for (uint64_t ms = 0; ms < EXIT_AUTH_INTERVAL_MS; ms += 10)
			assert_false(try_at(w, "wrong", now_ms + ms));
	}
	assert_int_equal(wrong_ones(w), 3);
	exit_auth_stop(w);
}

/* A client with a wrong password cannot lock out others, however many addresses of its own network
 * it uses. */
static void one_that_is_wrong_keeps_nobody_out(void **)
{
	char hash[crypto_pwhash_STRBYTES];
	struct addr flood = {.ip = {{0x20, 1, 0xd, 0xb8}}, .port = 1};
	const struct addr other = {.ip = {{0x20, 1, 0xd, 0xb8, 1}}, .port = 1};

	assert_int_equal(crypto_pwhash_str(hash, "sesame", 6, crypto_pwhash_OPSLIMIT_MODERATE,
				 crypto_pwhash_MEMLIMIT_MIN),
		0);
	struct exit_auth *w = exit_auth_start(hash, right_fd);
	for (int i = 0; i < 3000 || wrong_ones(w) == 0; i++) {
		flood.ip.b[15] = (uint8_t)i;
		(void)try_from(w, "wrong", &flood, now_ms += EXIT_AUTH_INTERVAL_MS / 10);
	}
	WAIT_UNTIL(try_from(w, "sesame", &other, now_ms));
	assert_true(is_right(HANG_MS));
	exit_auth_stop(w);
}

static void many_have_some_tries_a_second(void **)
{
	struct exit_auth *w = exit_auth_start("sesame", right_fd);
	struct addr from = {.port = 1};

	now_ms += EXIT_AUTH_INTERVAL_MS;
	for (int i = 0; i < 200; i++) {
		from.ip.b[0] = (uint8_t)(i + 1);
		if (i < EXIT_AUTH_PLACES) {
			WAIT_UNTIL(try_from(w, "wrong", &from, now_ms + (uint64_t)i));
			WAIT_UNTIL(wrong_ones(w) > (uint64_t)i);
		} else {
			assert_false(try_from(w, "wrong", &from, now_ms + (uint64_t)i));
		}
	}
	assert_int_equal(wrong_ones(w), EXIT_AUTH_PLACES);
	exit_auth_stop(w);
}

static void a_hash_is_checked(void **)
{
	char hash[crypto_pwhash_STRBYTES];

	assert_int_equal(crypto_pwhash_str(hash, "sesame", 6, crypto_pwhash_OPSLIMIT_MIN,
				 crypto_pwhash_MEMLIMIT_MIN),
		0);
	struct exit_auth *w = exit_auth_start(hash, right_fd);
	try_wrong(w, hash);
	try(w, "sesame");
	assert_true(is_right(HANG_MS));
	exit_auth_stop(w);
}

/* While one password of a source is checked, one more may wait, but not a third. */
static void a_source_has_one_place(void **)
{
	char hash[crypto_pwhash_STRBYTES];
	int taken = 1;

	assert_int_equal(crypto_pwhash_str(hash, "sesame", 6, crypto_pwhash_OPSLIMIT_MODERATE,
				 crypto_pwhash_MEMLIMIT_MIN),
		0);
	struct exit_auth *w = exit_auth_start(hash, right_fd);
	try(w, "wrong");
	for (int i = 0; i < 1000 && wrong_ones(w) == 0; i++)
		taken += try_at(w, "wrong", now_ms += EXIT_AUTH_INTERVAL_MS);
	assert_in_range(taken, 1, 2 + wrong_ones(w));
	exit_auth_stop(w);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, open_fd, close_fd)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(without_a_password_all_are_refused),
		TEST(the_right_one_is_told),
		TEST(wrong_ones_are_counted),
		TEST(there_is_one_try_a_second),
		TEST(a_hash_is_checked),
		TEST(a_source_has_one_place),
		TEST(one_that_is_wrong_keeps_nobody_out),
		TEST(many_have_some_tries_a_second),
		TEST(that_none_is_set_is_told),
		TEST(right_and_wrong_are_told),
		TEST(the_password_can_change),
		TEST(a_look_ends_with_the_password_that_it_began_with),
		TEST(it_gives_signs_of_life),
		TEST(an_excuse_ends),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
