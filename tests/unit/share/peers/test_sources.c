/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/sources.h"

#include "unit/unit.h"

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
		find(count, (struct lookup_answer){});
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

static void the_best_provider_is_asked_first(void **)
{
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

static void a_known_provider_is_asked_again_while_the_directory_is_silent(void **)
{
	begin(&sources_patient, 0);
	find(1, (struct lookup_answer){.unheard = 1});
	fails(1, PEER_ERR_STOPPED);
	expect(SOURCES_LOOK_UP);
	sources_found(&s, &(struct lookup_answer){}, DHT_ERR_TIMEOUT);
	expect(SOURCES_WAIT);
}

static void rounds_go_on_while_they_make_progress(void **)
{
	begin(&sources_patient, 1);
	for (int i = 0; i < 10; i++) {
		fails(1, PEER_ERR_STOPPED);
		size += 4096;
		find(1, (struct lookup_answer){});
	}
	for (int i = 0; i < 2; i++) {
		fails(1, PEER_ERR_STOPPED);
		size += 4095;
		expect(SOURCES_WAIT);
		find(1, (struct lookup_answer){});
	}
	fails(1, PEER_ERR_STOPPED);
	expect(SOURCES_UNDELIVERED);
}

static void more_providers_are_looked_up_before_a_round_ends(void **)
{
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

static void a_full_provider_is_awaited_within_the_limits(void **)
{
	assert_int_equal(time_waited(&sources_patient, PEER_ERR_FULL), 600);
	assert_int_equal(time_waited(&sources_patient, PEER_ERR_REFUSED), 5);
	assert_int_equal(time_waited(&sources_patient, PEER_ERR_STATUS), 0);
	assert_int_equal(time_waited(&sources_hurried, PEER_ERR_FULL), 5);
	assert_int_equal(time_waited(&sources_hurried, PEER_ERR_REFUSED), 0);
}

static void a_late_proof_gets_one_more_try_with_more_time(void **)
{
	const struct lookup_answer late = {.has_late = true, .failure.kind = PEER_ERR_STATUS};

	begin(&sources_patient, 0);
	find(0, late);
	assert_true(expect(SOURCES_LOOK_UP).proof_ms > LOOKUP_PROOF_MS);
	sources_found(&s, &late, 0);
	expect(SOURCES_NOBODY);
}

static void after_a_cut_in_a_line_the_same_provider_is_asked_once_more(void **)
{
	begin(&sources_patient, 2);
	struct provider *first = ask(1);
	s.all[1].is_near = true;
	sources_end(&s, first, ASKED_CUT, NULL);
	assert_false(expect(SOURCES_ASK).is_probe);
	sources_end(&s, ask(1), ASKED_CUT, NULL);
	fails(2, PEER_ERR_STATUS);
	expect(SOURCES_WAIT);
}

static void a_slow_download_tries_an_idle_provider(void **)
{
	begin(&sources_patient, 2);
	struct provider *first = ask(1);
	pace_note(&first->pace, 1000000, 1000, now);
	assert_false(sources_prefer_other(&s, first, 1000000, now));
	assert_true(sources_prefer_other(&s, first, SIZE, now));
	sources_end(&s, first, ASKED_LEFT, NULL);
	assert_true(expect(SOURCES_ASK).is_probe);
	sources_end(&s, ask(2), ASKED_BUSY, NULL);
	assert_false(sources_prefer_other(&s, ask(1), SIZE, now));
	/* The busy one is tested again once a minute. */
	for (int minute = 0; minute < 2; minute++) {
		now += PACE_MEMORY_MS;
		assert_false(sources_prefer_other(&s, first, SIZE, now - 1));
		assert_true(sources_prefer_other(&s, first, SIZE, now));
		assert_true(expect(SOURCES_ASK).is_probe);
		sources_end(&s, ask(2), ASKED_BUSY, NULL);
	}
	assert_true(s.round.asked == 2 && first->state == SOURCE_ASKED);
}

static void without_a_trusted_provider_it_steps_back(void **)
{
	begin(&sources_hurried, 1);
	sources_distrust(&s, expect(SOURCES_ASK).source);
	expect(SOURCES_STEP_BACK);
	expect(SOURCES_UNDELIVERED);
}

static void several_requests_go_to_a_provider_that_has_delivered(void **)
{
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

static void a_near_provider_is_worth_the_wait_and_a_slow_one_is_not(void **)
{
	begin(&sources_patient, 2);
	s.all[1].is_near = true;
	struct provider *near = ask(2);
	expect(SOURCES_WAIT);
	sources_end(&s, near, ASKED_TOO_SLOW, NULL);
	assert_true(sources_is_better(&s, ask(1), near));
}

static void a_provider_of_many_files_at_once_gets_one_request(void **)
{
	begin(&sources_patient, 1);
	s.width = 8;
	s.all[0].has_delivered = true;
	sources_begin(&s, &s.all[0]);
	assert_true(sources_has_room(&s, &s.all[0]));
	s.all[0].files_at_once = 8;
	assert_false(sources_has_room(&s, &s.all[0]));
}

static void a_full_table_replaces_only_idle_providers(void **)
{
	begin(&sources_patient, 1);
	const struct provider *busy = ask(1);
	for (uint16_t port = 2; port < 3 * SOURCES_MAX; port++)
		assert_int_equal(sources_get(&s, &(struct addr){.port = port})->at.port, port);
	assert_int_equal(busy->at.port, 1);
}

static void a_round_takes_only_so_many_providers(void **)
{
	struct sources_limits few = sources_hurried;
	struct lookup_answer found = {.count = LOOKUP_PROVIDERS};

	few.providers = LOOKUP_PROVIDERS;
	begin(&few, 0);
	find(1, (struct lookup_answer){.unheard = 1});
	fails(1, PEER_ERR_STATUS);
	expect(SOURCES_UNDELIVERED);
	begin(&sources_patient, 1);
	for (uint16_t port = 2; port < 2 * SOURCES_MAX; sources_found(&s, &found, 0))
		for (size_t i = 0; i < found.count; i++)
			found.providers[i].port = port++;
	assert_int_equal(s.all[0].at.port, 1);
}

static void a_lookup_that_finds_nobody_is_the_last_of_its_round(void **)
{
	begin(&sources_patient, 0);
	find(0, (struct lookup_answer){.unheard = 1});
	expect(SOURCES_NOBODY);
	sources_restart(&s);
	expect(SOURCES_LOOK_UP);
	sources_found(&s, &(struct lookup_answer){}, DHT_ERR_TIMEOUT);
	expect(SOURCES_NO_DIRECTORY);
}

static void a_late_proof_is_remembered_for_the_round(void **)
{
	begin(&sources_patient, 0);
	find(1, (struct lookup_answer){.has_late = true, .unheard = 1});
	fails(1, PEER_ERR_STATUS);
	find(0, (struct lookup_answer){});
	assert_int_equal(expect(SOURCES_LOOK_UP).proof_ms, sources_patient.late_ms);
	begin(&sources_hurried, 0);
	find(0, (struct lookup_answer){.has_late = true});
	expect(SOURCES_NOBODY);
}

static void only_an_honest_provider_of_the_smallest_size_is_credible(void **)
{
	begin(&sources_patient, 3);
	s.all[1].has_lied = true;
	s.all[2].size = SIZE + 1;
	assert_true(sources_is_credible(&s, &s.all[0]));
	assert_false(sources_is_credible(&s, &s.all[1]));
	assert_false(sources_is_credible(&s, &s.all[2]));
	begin(&sources_patient, 1);
	s.all[0].size = UINT64_MAX;
	assert_false(sources_is_credible(&s, &s.all[0]));
}

static void requests_are_spread_and_a_busy_provider_comes_last(void **)
{
	begin(&sources_patient, 2);
	s.width = 4;
	s.all[0].has_delivered = s.all[1].has_delivered = true;
	struct provider *first = ask(1), *second = ask(2);
	sources_end(&s, first, ASKED_BUSY, NULL);
	assert_true(sources_is_better(&s, second, first));
	/* Once it has served a request, it is no longer busy. */
	sources_begin(&s, first);
	sources_end(&s, first, ASKED_LEFT, NULL);
	assert_true(sources_is_better(&s, first, second));
}

static void a_provider_stays_slow_until_it_delivers(void **)
{
	begin(&sources_patient, 1);
	struct provider *one = ask(1);
	sources_begin(&s, one);
	sources_begin(&s, one);
	sources_end(&s, one, ASKED_TOO_SLOW, NULL);
	sources_end(&s, one, ASKED_FAILED, NULL);
	assert_true(one->was_slow);
	sources_end(&s, one, ASKED_DELIVERED, NULL);
	assert_false(one->was_slow);
}

static void only_a_full_provider_halves_the_width(void **)
{
	begin(&sources_patient, 3);
	s.width = 2;
	fails(1, PEER_ERR_STOPPED);
	assert_int_equal(s.width, 2);
	fails(2, PEER_ERR_FULL);
	fails(3, PEER_ERR_FULL);
	assert_int_equal(s.width, 1);
	assert_int_equal(s.round.failure.kind, PEER_ERR_FULL);
}

static bool would_try(struct provider other)
{
	begin(&sources_patient, 2);
	struct provider *current = ask(1);
	current->is_near = true;
	s.all[1] = other;
	return sources_prefer_other(&s, current, SIZE, now);
}

static void only_an_equal_provider_is_tried(void **)
{
	const struct provider equal = {.size = SIZE, .is_near = true};
	struct provider worse[] = {equal, equal, equal, equal};

	assert_true(would_try(equal));
	worse[0].state = SOURCE_FAILED;
	worse[1].has_lied = true;
	worse[2].size++;
	worse[3].is_near = false;
	for (size_t i = 0; i < countof(worse); i++)
		assert_false(would_try(worse[i]));
}

static void a_relay_hurries_until_its_first_byte(void **)
{
	begin(&sources_hurried, 0);
	assert_false(expect(SOURCES_LOOK_UP).is_patient);
	sources_restart(&s);
	size = 1;
	assert_true(expect(SOURCES_LOOK_UP).is_patient);
}

static void only_the_first_lookup_of_a_later_round_is_a_retry(void **)
{
	const struct lookup_answer more = {.count = 1, .providers = {{.port = 1}}, .unheard = 1};

	begin(&sources_patient, 0);
	assert_false(expect(SOURCES_LOOK_UP).is_retry);
	sources_found(&s, &more, 0);
	fails(1, PEER_ERR_STATUS);
	assert_false(expect(SOURCES_LOOK_UP).is_retry);
	sources_restart(&s);
	assert_true(expect(SOURCES_LOOK_UP).is_retry);
}

static void the_pauses_for_an_absent_provider_grow_and_a_liar_is_not_awaited(void **)
{
	struct sources_limits waiting = sources_patient;

	waiting.absent_ms = 30000;
	assert_int_equal(time_waited(&waiting, PEER_ERR_NONE), 30);
	assert_int_equal(time_waited(&waiting, PEER_ERR_LIED), 0);
	begin(&waiting, 0);
	for (unsigned i = 1; i < 7; i++) {
		find(0, (struct lookup_answer){});
		assert_int_equal(expect(SOURCES_WAIT).pause_ms, i < 4 ? 250 * i : 1000);
	}
}

static void the_time_for_a_full_provider_begins_when_one_is_full(void **)
{
	begin(&sources_patient, 1);
	fails(1, PEER_ERR_STOPPED);
	expect(SOURCES_WAIT);
	now += sources_patient.full_ms;
	find(0, (struct lookup_answer){.failure.kind = PEER_ERR_FULL});
	assert_int_equal(expect(SOURCES_WAIT).pause_ms, 250);
}

static void discarding_wrong_bytes_is_progress(void **)
{
	begin(&sources_hurried, 1);
	fails(1, PEER_ERR_LIED);
	sources_rewound(&s);
	expect(SOURCES_LOOK_UP);
}

static void the_disk_is_too_small_only_if_all_providers_say_so(void **)
{
	begin(&sources_hurried, 1);
	sources_end(&s, ask(1), ASKED_TOO_LARGE, NULL);
	expect(SOURCES_NO_ROOM);
	begin(&sources_hurried, 2);
	sources_end(&s, ask(1), ASKED_TOO_LARGE, NULL);
	fails(2, PEER_ERR_STATUS);
	expect(SOURCES_UNDELIVERED);
}

static void a_long_round_without_progress_is_the_last(void **)
{
	begin(&sources_patient, 1);
	now += 5000;
	fails(1, PEER_ERR_SILENT);
	expect(SOURCES_UNDELIVERED);
}

static void a_round_lasts_while_any_request_runs(void **)
{
	begin(&sources_hurried, 2);
	ask(1);
	fails(2, PEER_ERR_STATUS);
	assert_int_equal(expect(SOURCES_WAIT).pause_ms, 0);
}

static void a_provider_is_tried_only_once(void **)
{
	begin(&sources_patient, 2);
	struct provider *first = ask(1);
	assert_true(sources_prefer_other(&s, first, SIZE, now));
	sources_end(&s, first, ASKED_LEFT, NULL);
	assert_true(sources_prefer_other(&s, ask(2), SIZE, now));
	assert_false(expect(SOURCES_ASK).is_probe);
}

static void a_size_that_contradicts_the_list_is_not_credible(void **)
{
	begin(&sources_patient, 2);
	s.all[0].size = SIZE - 1;
	assert_int_equal(sources_size(&s), SIZE - 1);
	s.listed_size = SIZE;
	assert_int_equal(sources_size(&s), SIZE);
	assert_false(sources_is_credible(&s, &s.all[0]));
}

static void a_size_is_disputed_until_the_other_provider_fails(void **)
{
	begin(&sources_patient, 2);
	assert_false(sources_is_disputed(&s, &s.all[1]));
	s.all[0].size = SIZE - 1;
	assert_true(sources_is_disputed(&s, &s.all[1]));
	fails(1, PEER_ERR_STOPPED);
	assert_false(sources_is_disputed(&s, &s.all[1]));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_size_that_contradicts_the_list_is_not_credible),
		cmocka_unit_test(a_size_is_disputed_until_the_other_provider_fails),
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
		cmocka_unit_test(a_round_takes_only_so_many_providers),
		cmocka_unit_test(a_lookup_that_finds_nobody_is_the_last_of_its_round),
		cmocka_unit_test(a_late_proof_is_remembered_for_the_round),
		cmocka_unit_test(only_an_honest_provider_of_the_smallest_size_is_credible),
		cmocka_unit_test(requests_are_spread_and_a_busy_provider_comes_last),
		cmocka_unit_test(a_provider_stays_slow_until_it_delivers),
		cmocka_unit_test(only_a_full_provider_halves_the_width),
		cmocka_unit_test(only_an_equal_provider_is_tried),
		cmocka_unit_test(a_relay_hurries_until_its_first_byte),
		cmocka_unit_test(only_the_first_lookup_of_a_later_round_is_a_retry),
		cmocka_unit_test(the_pauses_for_an_absent_provider_grow_and_a_liar_is_not_awaited),
		cmocka_unit_test(the_time_for_a_full_provider_begins_when_one_is_full),
		cmocka_unit_test(discarding_wrong_bytes_is_progress),
		cmocka_unit_test(the_disk_is_too_small_only_if_all_providers_say_so),
		cmocka_unit_test(a_long_round_without_progress_is_the_last),
		cmocka_unit_test(a_round_lasts_while_any_request_runs),
		cmocka_unit_test(a_provider_is_tried_only_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
