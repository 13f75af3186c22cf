/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/sources.h"

#include "../../unit.h"

#define SIZE UINT64_C(100000000)

static struct sources s;
static uint64_t now, size;

static struct sources_step expect(enum sources_verb verb)
{
	const struct sources_step step = sources_next(&s, size, now);

	assert_int_equal(step.verb, verb);
	now += step.pause_ms;
	return step;
}

/* Answers a lookup with the providers whose ports are 1 to count. */
static void find(size_t count, struct lookup_answer found)
{
	expect(SOURCES_LOOK_UP);
	for (found.count = 0; found.count < count; found.count++) {
		found.providers[found.count].port = (uint16_t)(found.count + 1);
		found.sizes[found.count] = SIZE;
	}
	sources_found(&s, &found, 0);
}

static void begin(const struct sources_limits *limits, size_t count)
{
	now = 1000;
	size = 0;
	sources_init(&s, limits);
	if (count > 0)
		find(count, (struct lookup_answer){0});
}

static struct provider *ask(uint16_t port)
{
	struct provider *one = expect(SOURCES_ASK).source;

	assert_int_equal(one->at.port, port);
	sources_begin(&s, one);
	return one;
}

static void fails(uint16_t port, enum peer_error_kind kind)
{
	sources_end(&s, ask(port), ASKED_FAILED, &(struct peer_error){.kind = kind});
}

static void the_best_provider_is_asked_first(void **state)
{
	(void)state;
	begin(&sources_patient, 6);
	s.all[0].has_lied = true;
	s.all[0].size = 1;
	s.all[1].size = SIZE + 1;
	s.all[1].is_near = s.all[5].is_near = true;
	s.head = s.all[3].at;
	s.all[4].pace.rate = 1;
	assert_int_equal(sources_size(&s), SIZE);
	for (uint16_t port = 6; port > 0; port--)
		fails(port, PEER_ERR_STATUS);
}

static void a_known_provider_is_asked_again_while_the_directory_is_silent(void **state)
{
	(void)state;
	begin(&sources_patient, 0);
	find(1, (struct lookup_answer){.unheard = 1});
	fails(1, PEER_ERR_STOPPED);
	expect(SOURCES_LOOK_UP);
	sources_found(&s, &(struct lookup_answer){0}, DHT_ERR_TIMEOUT);
	expect(SOURCES_WAIT);
}

static void rounds_go_on_while_they_make_progress(void **state)
{
	(void)state;
	begin(&sources_patient, 1);
	for (int i = 0; i < 10; i++) {
		fails(1, PEER_ERR_STOPPED);
		size += 4096;
		find(1, (struct lookup_answer){0});
	}
	for (int i = 0; i < 2; i++) {
		fails(1, PEER_ERR_STOPPED);
		size += 4095;
		expect(SOURCES_WAIT);
		find(1, (struct lookup_answer){0});
	}
	fails(1, PEER_ERR_STOPPED);
	expect(SOURCES_UNDELIVERED);
}

static void more_providers_are_looked_up_before_a_round_ends(void **state)
{
	(void)state;
	begin(&sources_hurried, 0);
	find(1, (struct lookup_answer){.unheard = 1});
	fails(1, PEER_ERR_STATUS);
	find(2, (struct lookup_answer){.unheard = 1});
	fails(2, PEER_ERR_STATUS);
	now += sources_hurried.first_byte_ms;
	expect(SOURCES_UNDELIVERED);
}

static uint64_t time_waited(const struct sources_limits *limits, enum peer_error_kind kind)
{
	struct sources_step step;

	begin(limits, 0);
	do {
		find(0, (struct lookup_answer){.failure.kind = kind});
		step = sources_next(&s, size, now);
		now += step.pause_ms;
	} while (step.verb == SOURCES_WAIT);
	assert_int_equal(step.verb, SOURCES_NOBODY);
	return now / 1000 - 1;
}

static void a_full_provider_is_awaited_within_the_limits(void **state)
{
	(void)state;
	assert_int_equal(time_waited(&sources_patient, PEER_ERR_FULL), 600);
	assert_int_equal(time_waited(&sources_patient, PEER_ERR_REFUSED), 5);
	assert_int_equal(time_waited(&sources_patient, PEER_ERR_STATUS), 0);
	assert_int_equal(time_waited(&sources_hurried, PEER_ERR_FULL), 5);
	assert_int_equal(time_waited(&sources_hurried, PEER_ERR_REFUSED), 0);
}

static void a_late_proof_gets_one_more_try_with_more_time(void **state)
{
	const struct lookup_answer late = {.has_late = true, .failure.kind = PEER_ERR_STATUS};

	(void)state;
	begin(&sources_patient, 0);
	find(0, late);
	assert_true(expect(SOURCES_LOOK_UP).proof_ms > LOOKUP_PROOF_MS);
	sources_found(&s, &late, 0);
	expect(SOURCES_NOBODY);
}

static void after_a_cut_in_a_line_the_same_provider_is_asked_once_more(void **state)
{
	(void)state;
	begin(&sources_patient, 2);
	struct provider *first = ask(1);
	s.all[1].is_near = true;
	sources_end(&s, first, ASKED_CUT, NULL);
	assert_false(expect(SOURCES_ASK).is_trial);
	sources_end(&s, ask(1), ASKED_CUT, NULL);
	fails(2, PEER_ERR_STATUS);
	expect(SOURCES_WAIT);
}

static void a_slow_download_tries_an_idle_provider(void **state)
{
	(void)state;
	begin(&sources_patient, 2);
	struct provider *first = ask(1);
	pace_note(&first->pace, 1000000, 1000, now);
	assert_false(sources_prefer_other(&s, first, 1000000, now));
	assert_true(sources_prefer_other(&s, first, SIZE, now));
	sources_end(&s, first, ASKED_LEFT, NULL);
	assert_true(expect(SOURCES_ASK).is_trial);
	sources_end(&s, ask(2), ASKED_BUSY, NULL);
	assert_false(sources_prefer_other(&s, ask(1), SIZE, now));
}

static void without_a_trusted_provider_it_steps_back(void **state)
{
	(void)state;
	begin(&sources_hurried, 1);
	sources_distrust(&s, expect(SOURCES_ASK).source);
	expect(SOURCES_STEP_BACK);
	expect(SOURCES_UNDELIVERED);
}

static void several_requests_go_to_a_provider_that_has_delivered(void **state)
{
	(void)state;
	begin(&sources_patient, 2);
	s.width = 2;
	struct provider *first = ask(1), *second = ask(2);
	assert_int_equal(expect(SOURCES_WAIT).pause_ms, 0);
	sources_end(&s, second, ASKED_DELIVERED, NULL);
	ask(2);
	ask(2);
	expect(SOURCES_WAIT);
	sources_end(&s, first, ASKED_FAILED, &(struct peer_error){.kind = PEER_ERR_FULL});
	sources_end(&s, second, ASKED_DELIVERED, NULL);
	expect(SOURCES_WAIT);
}

static void a_near_provider_is_worth_the_wait_and_a_slow_one_is_not(void **state)
{
	(void)state;
	begin(&sources_patient, 2);
	s.all[1].is_near = true;
	struct provider *near = ask(2);
	expect(SOURCES_WAIT);
	sources_end(&s, near, ASKED_TOO_SLOW, NULL);
	assert_true(sources_is_better(&s, ask(1), near));
}

static void a_provider_of_many_files_at_once_gets_one_request(void **state)
{
	(void)state;
	begin(&sources_patient, 1);
	s.width = 8;
	s.all[0].has_delivered = true;
	sources_begin(&s, &s.all[0]);
	assert_true(sources_has_room(&s, &s.all[0]));
	s.all[0].files_at_once = 8;
	assert_false(sources_has_room(&s, &s.all[0]));
}

static void a_full_table_replaces_only_idle_providers(void **state)
{
	(void)state;
	begin(&sources_patient, 1);
	const struct provider *busy = ask(1);
	for (uint16_t port = 2; port < 3 * SOURCES_MAX; port++)
		assert_int_equal(sources_get(&s, &(struct addr){.port = port})->at.port, port);
	assert_int_equal(busy->at.port, 1);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_best_provider_is_asked_first),
		cmocka_unit_test(a_known_provider_is_asked_again_while_the_directory_is_silent),
		cmocka_unit_test(rounds_go_on_while_they_make_progress),
		cmocka_unit_test(more_providers_are_looked_up_before_a_round_ends),
		cmocka_unit_test(a_full_provider_is_awaited_within_the_limits),
		cmocka_unit_test(a_late_proof_gets_one_more_try_with_more_time),
		cmocka_unit_test(after_a_cut_in_a_line_the_same_provider_is_asked_once_more),
		cmocka_unit_test(a_slow_download_tries_an_idle_provider),
		cmocka_unit_test(without_a_trusted_provider_it_steps_back),
		cmocka_unit_test(several_requests_go_to_a_provider_that_has_delivered),
		cmocka_unit_test(a_near_provider_is_worth_the_wait_and_a_slow_one_is_not),
		cmocka_unit_test(a_provider_of_many_files_at_once_gets_one_request),
		cmocka_unit_test(a_full_table_replaces_only_idle_providers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
