/* SPDX-License-Identifier: BSD-2-Clause */
#include "rig.h"

#define SILENCE_MS 5000
#define MINUTE_MS  60000

static void start(struct rig *rig, size_t servers)
{
	rig_init(rig, servers);
	rig->config.tries = 1000;
	rig_start(rig);
}

static uint64_t elapsed_ms(const struct rig *rig)
{
	return (rig->now.mono_us - RIG_START_US) / 1000;
}

/* Sends a PING with one try, and returns the generation of its socket. It gets no answer. */
static uint32_t ping(struct rig *rig, int server)
{
	struct request_spec spec = {.kind = REQUEST_PING, .server = server, .tries = 1};

	assert_non_null(requester_start(rig->r, &spec));
	size_t n = rig_send(rig);
	assert_int_equal(rig->sent[n - 1].m.type, MSG_PING);
	return rig->sent[n - 1].out.path.generation;
}

/* Pings each second until the port changes, for `seconds` at most. Returns whether it did. */
static bool changes_within(struct rig *rig, int seconds, int server)
{
	uint32_t first = ping(rig, server);

	for (int i = 0; i < seconds; i++) {
		rig_wait(rig, 1000);
		rig_ends(rig, 1, DHT_ERR_TIMEOUT);
		if (ping(rig, server) != first)
			return true;
	}
	return false;
}

static void after_a_silence_and_then_once_a_minute(void **)
{
	struct rig rig;

	start(&rig, 2);
	assert_true(changes_within(&rig, 10, -1));
	assert_in_range(elapsed_ms(&rig), SILENCE_MS, SILENCE_MS + 1000);
	rig_wait(&rig, 1000);
	rig_ends(&rig, 1, DHT_ERR_TIMEOUT);
	assert_true(changes_within(&rig, 70, -1));
	assert_in_range(elapsed_ms(&rig), SILENCE_MS + MINUTE_MS, SILENCE_MS + MINUTE_MS + 2000);
	rig_stop(&rig);
}

static void a_closed_port_is_silence_too(void **)
{
	struct rig rig;

	start(&rig, 1);
	for (int i = 0; i <= SILENCE_MS / 1000; i++) {
		assert_int_equal(ping(&rig, -1), 0);
		rig_unreachable(&rig, &rig.sent[0]);
		rig_ends(&rig, 1, DHT_ERR_UNREACHABLE);
		rig_wait(&rig, 1000);
	}
	assert_int_equal(ping(&rig, -1), 1);
	rig_stop(&rig);
}

static void any_answer_ends_the_silence(void **)
{
	struct rig rig;

	start(&rig, 1);
	for (int i = 0; i < 5; i++) {
		assert_false(changes_within(&rig, 4, -1));
		rig_error(&rig, &rig.sent[0], ERROR_REFUSED);
		rig_ends(&rig, 1, DHT_ERR_REFUSED);
	}
	rig_stop(&rig);
}

static void one_silent_server_says_nothing_of_the_others(void **)
{
	struct rig rig;

	for (size_t servers = 1; servers <= 2; servers++) {
		start(&rig, servers);
		assert_int_equal(changes_within(&rig, 10, 0), servers == 1);
		rig_stop(&rig);
	}
}

static void a_write_keeps_its_port_for_a_minute(void **)
{
	struct rig rig;

	start(&rig, 1);
	rig_request(&rig, REQUEST_PUT, "x");
	while (elapsed_ms(&rig) < MINUTE_MS) {
		assert_int_equal(rig_wait_sent(&rig), 1);
		assert_int_equal(rig.sent[0].out.path.generation, elapsed_ms(&rig) > 70000);
	}
	rig_wait_sent(&rig);
	assert_int_equal(rig.sent[0].out.path.generation, 1);
	rig_stop(&rig);
}

static void begin_writes(struct rig *rig)
{
	rig_request(rig, REQUEST_PUT, "x");
	assert_int_equal(rig_send(rig), 1);
	rig_request(rig, REQUEST_DROP, "y");
	assert_int_equal(rig_send(rig), 0);
}

/* Starts the writes "x" and "y", of which the send window takes only the first. */
static void start_writes(struct rig *rig, uint32_t tries)
{
	rig_init(rig, 1);
	rig->config.tries = tries;
	rig->config.window = 1;
	rig_start(rig);
	begin_writes(rig);
}

/* Waits until the last datagram that is sent leaves from the new port. */
static void wait_for_new_port(struct rig *rig, uint32_t former)
{
	do
		assert_int_not_equal(rig_wait_sent(rig), 0);
	while (rig->sent[rig->count - 1].out.path.generation == former);
}

static void a_write_on_the_former_port_leaves_the_window(void **)
{
	struct rig rig;

	start_writes(&rig, 1000);
	wait_for_new_port(&rig, 0);
	assert_in_range(elapsed_ms(&rig), SILENCE_MS, 2 * SILENCE_MS);
	rig_done(&rig, &rig.sent[rig.count - 1], DHT_STORED);
	rig_end(&rig, "y", 0);
	/* It counts again when it has moved to the new port. */
	wait_for_new_port(&rig, 0);
	rig_request(&rig, REQUEST_GET, "z");
	assert_int_equal(rig_send(&rig), 0);
	rig_stop(&rig);
}

/* Sends and answers lookups, and returns how many datagrams the window took at first. */
static size_t look_up_many(struct rig *rig)
{
	size_t first = 0;

	rig_requests(rig, REQUEST_GET, 1000);
	while (rig_send(rig) != 0) {
		first = first ? first : rig->count;
		for (size_t i = 0; i < rig->count; i++)
			rig_providers(rig, &rig->sent[i], 1, 0);
	}
	rig_ends(rig, 1000, 0);
	return first;
}

static void a_write_on_the_former_port_does_not_shrink_the_window(void **)
{
	struct rig rig;

	rig_init(&rig, 1);
	rig.config.tries = 1000;
	rig.config.window = 4;
	rig_start(&rig);
	rig_request(&rig, REQUEST_PUT, "x");
	rig_wait(&rig, 2 * SILENCE_MS);
	look_up_many(&rig);
	assert_int_not_equal(rig_wait(&rig, MINUTE_MS / 2), 0);
	assert_int_equal(look_up_many(&rig), 4);
	rig_stop(&rig);
}

/* The write x ends on the former port, while y has the window and z is queued. */
static void only_the_write_fails(struct rig *rig, uint32_t former)
{
	struct rig_sent put;

	wait_for_new_port(rig, former);
	rig_keep(rig, 0, &put);
	rig_request(rig, REQUEST_GET, "z");
	rig_unreachable(rig, &put);
	assert_int_equal(rig_wait(rig, RIG_TIMEOUT_MS), 1);
	rig_unreachable(rig, &put);
	rig_end(rig, "x", DHT_ERR_UNREACHABLE);
	rig_quiet(rig);
}

static void a_write_on_the_former_port_does_not_fail_the_queue(void **)
{
	struct rig rig;

	start_writes(&rig, 1000);
	only_the_write_fails(&rig, 0);
	rig_stop(&rig);
}

static void nor_does_it_in_the_next_outage(void **)
{
	struct rig rig;

	start_writes(&rig, 1000);
	only_the_write_fails(&rig, 0);
	rig_wait_sent(&rig);
	rig_done(&rig, &rig.sent[0], DHT_STORED);
	rig_end(&rig, "y", 0);
	assert_int_equal(rig_send(&rig), 1);
	rig_providers(&rig, &rig.sent[0], 1, 0);
	rig_end(&rig, "z", 0);
	rig_wait(&rig, 2 * MINUTE_MS);
	begin_writes(&rig);
	only_the_write_fails(&rig, 1);
	rig_stop(&rig);
}

static void a_write_on_the_former_port_blames_no_server(void **)
{
	struct rig rig;
	size_t server = 0;

	start(&rig, 2);
	rig_request(&rig, REQUEST_PUT, "x");
	rig_wait(&rig, 2 * SILENCE_MS);
	for (int i = 0; i < 4; i++) {
		rig_request(&rig, REQUEST_GET, "y");
		assert_int_equal(rig_send(&rig), 1);
		assert_true(i == 0 || rig.sent[0].out.server == server);
		server = rig.sent[0].out.server;
		rig_providers(&rig, &rig.sent[0], 1, 0);
		rig_end(&rig, "y", 0);
		rig_wait_sent(&rig);
	}
	rig_stop(&rig);
}

/* Each write lasts longer than a minute here, so each ends on a former port. */
static void the_queue_still_fails_in_a_long_outage(void **)
{
	struct rig rig;

	start_writes(&rig, 15);
	rig_requests(&rig, REQUEST_PUT, 1000);
	rig_wait(&rig, 4 * MINUTE_MS);
	rig_ends(&rig, 1002, DHT_ERR_TIMEOUT);
	rig_stop(&rig);
}

/* A paused server answers late, to the former port. */
static void the_former_port_still_gets_answers(void **)
{
	struct rig rig;
	struct rig_sent drop;

	start(&rig, 1);
	rig_request(&rig, REQUEST_DROP, "x");
	rig_send(&rig);
	rig_keep(&rig, 0, &drop);
	rig_wait(&rig, 2 * SILENCE_MS);
	rig_done(&rig, &drop, DHT_STORED);
	rig_end(&rig, "x", 0);
	rig_request(&rig, REQUEST_PUT, "y");
	assert_int_equal(rig_send(&rig), 1);
	assert_int_equal(rig.sent[0].out.path.generation, 1);
	rig_unreachable(&rig, &drop);
	rig_done(&rig, &rig.sent[0], DHT_STORED);
	rig_end(&rig, "y", 0);
	assert_int_equal(requester_last_trip(rig.r).tries, 1);
	rig_stop(&rig);
}

static void a_hedge_leaves_from_the_new_port(void **)
{
	struct rig rig;

	rig_init(&rig, 2);
	rig.config.hedge_ms = 10;
	rig_start(&rig);
	assert_true(changes_within(&rig, 10, -1));
	rig_wait(&rig, 3 * MINUTE_MS);
	rig_request(&rig, REQUEST_GET, "x");
	assert_int_equal(rig_wait(&rig, 10), 2);
	assert_int_equal(rig.sent[1].out.path.generation, 1);
	rig_stop(&rig);
}

/* Sets up a watch, which has seen event 7, and lets the port change. The renewal is in flight. */
static void watch_and_change(struct rig *rig, struct rig_sent *old, struct rig_sent *renewal)
{
	start(rig, 1);
	rig_request(rig, REQUEST_WATCH, "x");
	rig_send(rig);
	rig_keep(rig, 0, old);
	rig_done(rig, old, DHT_STORED);
	rig_send(rig);
	rig_providers(rig, &rig->sent[0], 1, 0);
	rig_event(rig, old, 7, EVENT_APPEARED, 1);
	rig_told(rig, DHT_APPEARED, 1);
	assert_false(changes_within(rig, SILENCE_MS / 1000, -1));
	assert_int_equal(rig_wait_sent(rig), 1);
	rig_ends(rig, 1, DHT_ERR_TIMEOUT);
	rig_keep(rig, 0, renewal);
	assert_int_equal(renewal->m.type, MSG_WATCH);
	assert_int_equal(renewal->out.path.generation, 1);
	assert_in_range(elapsed_ms(rig), SILENCE_MS, SILENCE_MS + 1000);
}

/* Answers the renewal, and the lookup that must follow it. */
static void answer_renewal(struct rig *rig, const struct rig_sent *renewal, uint8_t status)
{
	assert_int_equal(renewal->m.type, MSG_WATCH);
	rig_done(rig, renewal, status);
	assert_int_equal(rig_send(rig), 1);
	assert_int_equal(rig->sent[0].m.type, MSG_LOOKUP);
	rig_providers(rig, &rig->sent[0], 1, 0);
	rig_quiet(rig);
}

static void a_watch_starts_anew_at_the_new_port(void **)
{
	struct rig rig;
	struct rig_sent old, renewal;

	watch_and_change(&rig, &old, &renewal);
	rig_done(&rig, &old, DHT_STORED);
	rig_event(&rig, &old, 8, EVENT_APPEARED, 2);
	assert_int_equal(rig_send(&rig), 0);
	answer_renewal(&rig, &renewal, DHT_STORED);
	rig_event(&rig, &renewal, 1, EVENT_WITHDRAWN, 1);
	rig_told(&rig, DHT_WITHDRAWN, 1);
	assert_int_equal(rig_send(&rig), 1);
	assert_int_equal(rig.sent[0].m.type, MSG_SEEN);
	assert_int_equal(rig.sent[0].out.path.generation, 1);
	rig_stop(&rig);
}

static void a_watch_waits_until_its_old_subscription_is_gone(void **)
{
	struct rig rig;
	struct rig_sent old, renewal;

	watch_and_change(&rig, &old, &renewal);
	answer_renewal(&rig, &renewal, DHT_FULL);
	for (int ms = 0; ms < MINUTE_MS; ms += 5000) {
		assert_int_equal(rig_wait(&rig, 5000), 1);
		answer_renewal(&rig, &rig.sent[0], DHT_FULL);
	}
	assert_int_equal(rig_wait(&rig, 5000), 1);
	answer_renewal(&rig, &rig.sent[0], DHT_STORED);
	assert_int_equal(rig_wait(&rig, 30000), 1);
	rig_done(&rig, &rig.sent[0], DHT_FULL);
	rig_end(&rig, "x", DHT_ERR_FULL);
	rig_stop(&rig);
}

static void without_old_subscriptions_full_is_full(void **)
{
	struct rig rig;

	start(&rig, 1);
	assert_true(changes_within(&rig, 10, -1));
	rig_wait(&rig, 1000);
	rig_ends(&rig, 1, DHT_ERR_TIMEOUT);
	rig_request(&rig, REQUEST_WATCH, "x");
	rig_send(&rig);
	rig_done(&rig, &rig.sent[0], DHT_FULL);
	rig_end(&rig, "x", DHT_ERR_FULL);
	rig_stop(&rig);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(after_a_silence_and_then_once_a_minute),
		cmocka_unit_test(a_closed_port_is_silence_too),
		cmocka_unit_test(any_answer_ends_the_silence),
		cmocka_unit_test(one_silent_server_says_nothing_of_the_others),
		cmocka_unit_test(a_write_keeps_its_port_for_a_minute),
		cmocka_unit_test(a_write_on_the_former_port_leaves_the_window),
		cmocka_unit_test(a_write_on_the_former_port_does_not_shrink_the_window),
		cmocka_unit_test(a_write_on_the_former_port_does_not_fail_the_queue),
		cmocka_unit_test(nor_does_it_in_the_next_outage),
		cmocka_unit_test(a_write_on_the_former_port_blames_no_server),
		cmocka_unit_test(the_queue_still_fails_in_a_long_outage),
		cmocka_unit_test(the_former_port_still_gets_answers),
		cmocka_unit_test(a_hedge_leaves_from_the_new_port),
		cmocka_unit_test(a_watch_starts_anew_at_the_new_port),
		cmocka_unit_test(a_watch_waits_until_its_old_subscription_is_gone),
		cmocka_unit_test(without_old_subscriptions_full_is_full),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
