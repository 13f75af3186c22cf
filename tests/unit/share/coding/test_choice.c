/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/choice.h"

#include "bytes.h"
#include "receiver.h"

/* ---- The sample ---- */

static void without_an_offer_all_is_plain(void **)
{
	struct bed b = bed_of(LINK);

	b.choice.is_offered = false;
	assert_true(stays_plain(&b));
}

static void a_few_bytes_are_plain(void **)
{
	struct bed b = sampled_bed_of(LINK, true);

	b.at = b.file.size - CHOICE_FILE_MIN;
	assert_int_equal(plan_of(&b).kind, CHOICE_DELTA);
	b.at++;
	assert_true(stays_plain(&b));
}

static void a_slow_link_is_coded_after_a_short_sample(void **)
{
	for (uint64_t link = MB; link < CHOICE_FAST; link *= 2) {
		struct bed b = sampled_bed_of(link, false);
		assert_in_range(b.now_us, 50000, 100000);
		assert_int_equal(plan_of(&b).kind, CHOICE_COMPRESS);
	}
}

static void a_fast_link_stays_plain_after_a_shorter_sample(void **)
{
	struct bed b = sampled_bed_of(CHOICE_FAST, true);

	assert_true(stays_plain(&b));
	b = sampled_bed_of(5000 * MB, true);
	assert_true(stays_plain(&b) && b.now_us < 25000);
}

static void a_burst_does_not_make_the_next_sample_long(void **)
{
	struct bed b = bed_of(100000 * MB);

	request(&b);
	assert_true(plan_of(&b).bytes < MB);
}

static void only_the_first_wait_is_no_part_of_a_sample(void **)
{
	struct bed b = bed_of(LINK);

	choice_plain(&b.choice, 64 * KIB, SECOND_US, 100);
	assert_int_equal(plan_of(&b).kind, CHOICE_SAMPLE);
	choice_plain(&b.choice, 64 * KIB, SECOND_US, 100);
	assert_int_equal(plan_of(&b).kind, CHOICE_COMPRESS);
	choice_plain(&b.choice, 20 * MB, SECOND_US, 100);
	assert_int_equal(plan_of(&b).kind, CHOICE_COMPRESS);
}

static void a_few_late_bytes_are_no_sample(void **)
{
	struct bed b = bed_of(LINK);

	choice_plain(&b.choice, 300, 0, SECOND_US);
	assert_int_equal(plan_of(&b).kind, CHOICE_SAMPLE);
	assert_int_equal(plan_of(&b).bytes, 64 * KIB);
}

static void a_file_of_unknown_size_begins_with_a_sample(void **)
{
	struct bed b = sampled_bed_of(LINK, false);

	begin_file(&b, 0, true);
	assert_int_equal(plan_of(&b).kind, CHOICE_SAMPLE);
}

static void a_list_needs_no_sample(void **)
{
	struct bed b = bed_of(LINK);

	b.file.is_list = true;
	b.sender = 20;
	for (int i = 0; i < 4; i++)
		assert_int_equal(request(&b).kind, CHOICE_COMPRESS);
}

static void only_a_small_update_needs_no_sample(void **)
{
	struct bed b = bed_of(LINK);

	begin_file(&b, CHOICE_TRIAL / 2, false);
	assert_int_equal(plan_of(&b).kind, CHOICE_SAMPLE);
	begin_file(&b, CHOICE_TRIAL + 1, true);
	assert_int_equal(plan_of(&b).kind, CHOICE_SAMPLE);
	for (int i = 0; i < 3; i++) {
		begin_file(&b, CHOICE_TRIAL / 2, true);
		assert_int_equal(request(&b).kind, i < 2 ? CHOICE_DELTA : CHOICE_SAMPLE);
	}
}

static void while_work_sets_the_pace_it_samples_ever_more_rarely(void **)
{
	struct bed b = sampled_bed_of(100 * MB, false);

	b.sender = 10;
	assert_int_equal(samples_among(&b, 100), 0);
	b.sender = 50;
	assert_in_range(samples_among(&b, 100), 3, 8);
	assert_int_equal(samples_among(&b, 100), 1);
}

static void a_window_can_show_that_the_link_is_fast(void **)
{
	struct bed b = sampled_bed_of(LINK, true);

	b.link = 300 * MB;
	b.sent = 80;
	request(&b);
	assert_true(stays_plain(&b));
}

/* ---- Windows ---- */

static void a_trial_that_pays_is_followed_by_aligned_windows(void **)
{
	struct bed b = sampled_bed_of(LINK, false);

	assert_int_equal(request(&b).bytes, CHOICE_PEEK);
	assert_int_equal(request(&b).bytes, CODING_WINDOW - CHOICE_PEEK);
	assert_int_equal(request(&b).bytes, CODING_WINDOW);
}

static void no_window_is_made_short_to_align_it(void **)
{
	struct bed b = sampled_bed_of(LINK, true);

	b.at = CODING_WINDOW - 1;
	assert_in_range(plan_of(&b).bytes, CODING_WINDOW / 2, CODING_WINDOW);
}

static void a_very_slow_link_gets_fewer_names_at_a_time(void **)
{
	const struct bed b = sampled_bed_of(10000, true);

	assert_in_range(plan_of(&b).bytes, 64 * KIB, 2 * MB);
}

static void names_get_time_for_a_slow_uplink_and_compression_outlives_them(void **)
{
	struct bed b = sampled_bed_of(32000, true);

	assert_in_range(choice_upload_ms(&b.choice, 4000), 16000, 30000);
	b = sampled_bed_of(LINK, true);
	assert_in_range(choice_upload_ms(&b.choice, CODING_NAMES_MAX), 1, 5000);
	b.choice.names_loss_us = UINT64_MAX;
	assert_int_equal(plan_of(&b).kind, CHOICE_COMPRESS);
}

static void only_the_second_timeout_in_a_row_counts(void **)
{
	for (int is_sending_names = 0; is_sending_names < 2; is_sending_names++) {
		struct bed b = sampled_bed_of(LINK, true);
		choice_failed(&b.choice, &(struct choice_window){});
		assert_in_range(times_out(&b, is_sending_names), 1, MB);
		assert_int_equal(request(&b).kind, CHOICE_DELTA);
		assert_in_range(times_out(&b, is_sending_names), 1, MB);
		assert_int_equal(plan_of(&b).kind, CHOICE_DELTA);
	}
	struct bed b = sampled_bed_of(LINK, true), busy = b;
	times_out(&b, true);
	choice_failed(&b.choice, &(struct choice_window){});
	assert_in_range(times_out(&b, true), 1, 5 * MB);
	assert_int_equal(plan_of(&b).reason, CHOICE_SLOW_UPLINK);
	choice_plain(&b.choice, UINT64_C(1800) * LINK, 0, UINT64_C(1800) * SECOND_US);
	assert_int_equal(plan_of(&b).kind, CHOICE_DELTA); /* another chance after half an hour */
	times_out(&busy, false);
	assert_in_range(times_out(&busy, false), 100 * LINK, 200 * LINK);
	assert_int_equal(plan_of(&busy).kind, CHOICE_DELTA);
}

static void wire_bytes_stand_for_as_many_as_in_the_last_window(void **)
{
	assert_int_equal(file_bytes_after(50), 2000);
	assert_int_equal(file_bytes_after(0), 8000);
	assert_int_equal(file_bytes_after(95), 1000);
}

static void a_window_must_save_a_tenth(void **)
{
	struct bed b = sampled_bed_of(LINK, false);

	b.sent = 90;
	assert_true(trial_pays(b));
	b.sent = 91;
	assert_false(trial_pays(b));
}

static void its_work_must_take_less_than_the_plain_bytes(void **)
{
	struct bed b = sampled_bed_of(LINK, false);

	b.sent = 60;
	b.sender = 95;
	assert_true(trial_pays(b));
	struct bed later = b;
	for (int i = 0; i < 5; i++)
		request(&later);
	assert_true(later.choice.loss_us < 0);
	b.sender = 105;
	assert_false(trial_pays(b));
}

static void waiting_and_storing_are_no_work(void **)
{
	struct bed b = sampled_bed_of(LINK, false);

	b.sent = 60;
	b.waiting = b.receiver = b.storing = 500;
	assert_true(trial_pays(b));
	b.storing = 50; /* the rest is decoding */
	assert_false(trial_pays(b));
}

static void work_is_ended_when_the_plain_bytes_would_have_come(void **)
{
	const struct bed b = sampled_bed_of(LINK, true);
	struct choice_window w = {
		.bytes = LINK, .sender_us = 2 * SECOND_US, .all_us = 2 * SECOND_US};

	assert_false(choice_ends_scan(&b.choice, LINK, CHOICE_LOSS_US));
	assert_true(choice_ends_scan(&b.choice, LINK, 2 * SECOND_US));
	assert_true(choice_ends_window(&b.choice, &w));
	w.all_us = SECOND_US; /* the sender cannot have worked for longer */
	assert_false(choice_ends_window(&b.choice, &w));
}

static void a_scan_is_short_until_one_has_been_of_use(void **)
{
	struct bed b = sampled_bed_of(LINK, true);

	assert_true(choice_ends_scan(&b.choice, LINK, SECOND_US));
	request(&b);
	assert_false(choice_ends_scan(&b.choice, LINK, SECOND_US));
}

static void work_is_not_ended_before_the_link_is_measured(void **)
{
	struct bed b = bed_of(LINK);

	begin_file(&b, MB, true);
	request(&b);
	assert_false(choice_ends_scan(&b.choice, MB, 100 * SECOND_US));
	assert_false(choice_ends_window(
		&b.choice, &(struct choice_window){.sender_us = SECOND_US, .all_us = SECOND_US}));
}

/* ---- Rests ---- */

static void rests_double_until_a_window_pays(void **)
{
	static const uint64_t trials[] = {0, 0, 1, 3, 7};
	struct bed b = sampled_bed_of(LINK, false);

	b.sent = 100;
	for (size_t i = 0; i < countof(trials); i++)
		assert_int_equal(bytes_before(&b, CHOICE_COMPRESS), trials[i] * CHOICE_TRIAL);
	b.sent = 30;
	bytes_before(&b, CHOICE_COMPRESS);
	b.sent = 100;
	assert_int_equal(request(&b).kind, CHOICE_COMPRESS);
	assert_int_equal(request(&b).kind, CHOICE_COMPRESS);
}

static void a_rest_ends_with_its_file(void **)
{
	struct bed b = sampled_bed_of(LINK, false);

	b.sent = 100;
	while (plan_of(&b).kind != CHOICE_PLAIN)
		request(&b);
	begin_file(&b, HUGE_SIZE, false);
	assert_int_equal(plan_of(&b).kind, CHOICE_COMPRESS);
}

static void naming_rests_if_it_finds_little(void **)
{
	static const uint64_t windows[] = {0, 0, 1, 3, 7};
	struct bed b = sampled_bed_of(LINK, true);

	b.copied = 3;
	for (int i = 0; i < 5; i++)
		assert_int_equal(request(&b).kind, CHOICE_DELTA);
	b.copied = 1;
	for (size_t i = 0; i < countof(windows); i++)
		assert_int_equal(bytes_before(&b, CHOICE_DELTA), windows[i] * CODING_WINDOW);
}

static void failures_in_a_row_are_followed_by_ever_more_plain_bytes(void **)
{
	struct bed b = sampled_bed_of(LINK, false);

	b.refuses = true;
	request(&b);
	uint64_t first = bytes_before(&b, CHOICE_COMPRESS);
	assert_in_range(first, 1, MB);
	for (int i = 0; i < 50; i++)
		assert_in_range(bytes_before(&b, CHOICE_COMPRESS), 2 * first, 1000 * MB);
	b.refuses = false;
	bytes_before(&b, CHOICE_COMPRESS);
	b.refuses = true;
	request(&b);
	assert_int_equal(bytes_before(&b, CHOICE_COMPRESS), first);
}

static void work_that_saves_nothing_is_a_loss_even_if_it_delays_nothing(void **)
{
	struct bed b = sampled_bed_of(LINK, true);

	b.sent = 100;
	b.sender = 40;
	request(&b);
	begin_file(&b, HUGE_SIZE, true);
	assert_int_equal(plan_of(&b).kind, CHOICE_PLAIN);
}

static void the_round_trips_of_futile_trials_are_a_loss(void **)
{
	struct bed b = sampled_bed_of(LINK, false);

	b.sent = 100;
	begin_file(&b, MB, false);
	assert_int_equal(plan_of(&b).bytes, CHOICE_TRIAL);
	struct choice_window w = window_of(&b, MB, false);
	w.trip_us = CHOICE_LOSS_US;
	choice_coded(&b.choice, &b.file, &w);
	begin_file(&b, MB, false);
	assert_int_equal(plan_of(&b).kind, CHOICE_PLAIN);
}

static void futile_coding_costs_at_most_a_twentieth_and_a_second(void **)
{
	for (uint64_t link = 180 * MB; link > MB; link /= 3) {
		for (uint64_t size = MB / 10; size <= 1000 * MB; size *= 10) {
			check_futile_release(link, size, false);
			check_futile_release(link, size, true);
		}
	}
}

/* ---- The old range ---- */

static void assert_old_range(
	const struct bed *b, struct choice_range mib, uint64_t first, uint64_t end)
{
	const struct choice_range window = {mib.first * MIB, mib.end * MIB};
	const struct choice_range got = choice_old_range(&b->choice, &b->file, window, 1000 * MIB);

	assert_int_equal(got.first, first * MIB);
	assert_int_equal(got.end, end * MIB);
}

static void the_old_range_has_margins_within_the_old_file(void **)
{
	const struct bed b = bed_of(LINK);

	assert_old_range(&b, (struct choice_range){0, 32}, 0, 40);
	assert_old_range(&b, (struct choice_range){100, 101}, 99, 102);
	assert_old_range(&b, (struct choice_range){990, 1022}, 982, 1000);
	assert_old_range(&b, (struct choice_range){2000, 2032}, 1000, 1000);
}

static void it_follows_the_last_match_and_after_misses_the_ends_in_turn(void **)
{
	const struct choice_range window = {508, 532};
	struct bed b = sampled_bed_of(LINK, true);

	b.file.size = 1100 * MIB;
	b.shift = -5 * (int64_t)MIB;
	request(&b);
	assert_old_range(&b, window, 495, 535);
	b.copied = 0;
	b.shift = 0;
	request(&b);
	assert_old_range(&b, window, 400, 440);
	request(&b);
	assert_old_range(&b, window, 495, 535);
}

/* ---- Hiccups and refusals ---- */

static void a_slow_window_that_has_halved_the_bytes_may_be_a_hiccup(void **)
{
	struct bed b = sampled_bed_of(LINK, true);

	b.sent = 50;
	b.scan = 200;
	request(&b);
	assert_int_equal(plan_of(&b).kind, CHOICE_DELTA);
	struct bed again = b;
	request(&again);
	assert_int_equal(plan_of(&again).kind, CHOICE_PLAIN);
	assert_int_equal(plan_of(&again).reason, CHOICE_SLOW_WORK);
	b.scan = 0;
	for (int i = 0; i < 5; i++)
		assert_int_equal(request(&b).kind, CHOICE_DELTA);
}

static void after_refusals_it_asks_again_soon_with_a_short_scan(void **)
{
	struct bed b = sampled_bed_of(LINK, true);

	for (unsigned i = 0; i < 4; i++) {
		choice_refused(&b.choice);
		assert_int_equal(plan_of(&b).reason, CHOICE_REFUSED);
		assert_int_equal(request(&b).bytes, CHOICE_PEEK << i);
		assert_int_equal(plan_of(&b).bytes, CHOICE_TRIAL);
	}
	assert_int_equal(request(&b).kind, CHOICE_DELTA);
	assert_true(plan_of(&b).bytes > CHOICE_TRIAL);
}

static void it_waits_for_a_coder_as_for_a_scan_but_not_twice_in_vain(void **)
{
	struct bed b = sampled_bed_of(LINK, true);

	assert_false(choice_ends_wait(&b.choice, LINK, CHOICE_LOSS_US));
	assert_true(choice_ends_wait(&b.choice, LINK, SECOND_US));
	choice_refused(&b.choice);
	assert_true(choice_ends_wait(&b.choice, LINK, 1));
	bytes_before(&b, CHOICE_DELTA);
	assert_false(choice_ends_wait(&b.choice, LINK, SECOND_US));
}

/* ---- Reasons ---- */

static void each_plan_says_why_it_is_no_delta(void **)
{
	struct bed b = sampled_bed_of(CHOICE_FAST, true);

	assert_int_equal(plan_of(&b).reason, CHOICE_FAST_LINK);
	b.choice.is_offered = false;
	assert_int_equal(plan_of(&b).reason, CHOICE_NOT_OFFERED);
	b = sampled_bed_of(LINK, true);
	assert_int_equal(plan_of(&b).reason, CHOICE_NO_REASON);
	b.copied = 0;
	bytes_before(&b, CHOICE_COMPRESS);
	assert_int_equal(request(&b).reason, CHOICE_NO_REASON);
	assert_int_equal(plan_of(&b).reason, CHOICE_DIFFERENT);
	b.choice.names_loss_us = UINT64_MAX;
	assert_int_equal(plan_of(&b).reason, CHOICE_SLOW_UPLINK);
	b.sent = 100;
	while (plan_of(&b).kind != CHOICE_PLAIN)
		request(&b);
	assert_int_equal(plan_of(&b).reason, CHOICE_SLOW_UPLINK);
	b.choice.names_loss_us = 0;
	assert_int_equal(plan_of(&b).reason, CHOICE_DIFFERENT);
	choice_failed(&b.choice, &(struct choice_window){});
	assert_int_equal(plan_of(&b).reason, CHOICE_FAILED);
	b.file.has_old = false;
	assert_int_equal(plan_of(&b).reason, CHOICE_NO_OLD);
}

static void a_scan_that_was_cut_says_nothing_of_the_old_file(void **)
{
	struct bed b = sampled_bed_of(LINK, true);
	const struct choice_window w = {.bytes = MB,
		.transferred = MB,
		.has_names = true,
		.is_scan_cut = true,
		.prepare_us = SECOND_US};

	assert_int_equal(choice_miss(&w), CHOICE_SLOW_WORK);
	choice_coded(&b.choice, &b.file, &w);
	assert_int_equal(plan_of(&b).reason, CHOICE_SLOW_WORK);
}

/* ---- From far away ---- */

static void only_round_trips_call_for_several_windows(void **)
{
	struct bed b = far_bed();

	assert_int_equal(lanes_of(b, 8, CHOICE_FAR_MS), CHOICE_LANES);
	assert_int_equal(lanes_of(b, 2, CHOICE_FAR_MS), 2);
	assert_int_equal(lanes_of(b, 8, CHOICE_FAR_MS - 1), 1);
	assert_int_equal(lanes_of(sampled_bed_of(50000, true), 8, FAR_MS), 1);
	b.file.is_from_member = true;
	assert_int_equal(lanes_of(b, 8, FAR_MS), 1);
	assert_int_equal(request(&b).bytes, CHOICE_TRIAL * CHOICE_LANES);
	assert_int_equal(plan_of(&b).bytes, CODING_WINDOW - b.at);
	b = far_bed();
	b.file.connections = 1;
	assert_int_equal(plan_of(&b).bytes, CODING_WINDOW);
	b.choice.is_limited = true;
	assert_int_equal(lanes_of(b, 8, FAR_MS), 1);
}

static void far_windows_share_a_trial_and_then_a_whole_window(void **)
{
	struct bed b = far_bed();

	assert_int_equal(plan_of(&b).bytes, CHOICE_TRIAL);
	assert_old_range(&b, (struct choice_range){100, 102}, 93, 109);
	b.file.has_old = false;
	assert_int_equal(lanes_of(b, 8, FAR_MS), 1);
	assert_int_equal(request(&b).bytes, CHOICE_PEEK);
	assert_int_equal(request(&b).bytes, CODING_WINDOW / CHOICE_LANES);
	choice_refused(&b.choice);
	assert_int_equal(lanes_of(b, 8, FAR_MS), 1);
	assert_int_equal(request(&b).kind, CHOICE_PLAIN);
	assert_int_equal(request(&b).bytes, CHOICE_TRIAL / CHOICE_LANES);
	assert_int_equal(lanes_of(b, 8, FAR_MS), CHOICE_LANES);
}

static void windows_that_miss_together_are_one_trial_and_ranges_follow(void **)
{
	struct bed b = far_bed();

	b.sent = 100;
	b.copied = 0;
	end_lanes(&b, CHOICE_TRIAL / CHOICE_LANES, 2);
	assert_int_equal(lanes_of(b, 8, FAR_MS), 1);
	assert_true(b.file.aligns_ends);
	assert_int_equal(plan_of(&b).kind, CHOICE_RANGES);
	assert_int_equal(request(&b).bytes, CHOICE_TRIAL);
	assert_int_equal(plan_of(&b).kind, CHOICE_DELTA);
}

static void naming_rests_from_the_end_of_the_windows_that_were_under_way(void **)
{
	struct bed b = far_bed();

	b.copied = 0;
	end_lanes(&b, 8 * MIB, 0);
	assert_int_equal(plan_of(&b).kind, CHOICE_DELTA);
	end_lanes(&b, 8 * MIB, 0);
	assert_int_equal(bytes_before(&b, CHOICE_DELTA), 8 * MIB);
}

static void the_work_of_far_windows_overlaps(void **)
{
	struct bed b = far_bed();
	struct choice_window w = lane_of(LINK, 2 * SECOND_US);

	assert_false(choice_ends_window(&b.choice, &w));
	b.sent = 60;
	end_lanes(&b, 2 * MB, 3);
	assert_int_equal(plan_of(&b).kind, CHOICE_DELTA);
	w.is_given_up = true;
	choice_coded(&b.choice, &b.file, &w);
	assert_false(b.choice.has_paid);
}

/* After a window of 100 plain seconds, of which the link carries 10 and the old file gives 20. */
static uint64_t link_told_after(struct bed *b, uint64_t sender_us)
{
	choice_coded(&b->choice, &b->file,
		&(struct choice_window){.bytes = 100 * MB,
			.transferred = 10 * MB,
			.copied = 20 * MB,
			.sender_us = sender_us,
			.all_us = 100 * SECOND_US});
	assert_true(b->choice.is_sampled);
	return choice_link_to_tell(&b->choice);
}

static void only_a_sender_that_keeps_up_is_told_the_measured_link(void **)
{
	struct bed b = sampled_bed_of(MB, true);

	assert_int_equal(choice_link_to_tell(&(struct choice){.link = MB}), 0);
	assert_in_range(link_told_after(&b, 30 * SECOND_US), MB - 100, MB + 100);
	assert_int_equal(link_told_after(&b, 31 * SECOND_US), 0);
	assert_int_equal(link_told_after(&b, SECOND_US), 0);
}

static void a_starved_sender_gets_the_link_measured_at_once_and_only_once(void **)
{
	struct bed b = far_bed();
	struct choice_window w = lane_of(3 * MB, 1200000);

	assert_true(choice_ends_window(&b.choice, &w));
	choice_coded(&b.choice, &b.file, &w);
	assert_int_equal(request(&b).kind, CHOICE_RANGES);
	assert_false(choice_ends_window(&b.choice, &w));
	b = sampled_bed_of(MB, true);
	w.is_lane = false;
	assert_false(choice_ends_window(&b.choice, &w));
}

static void a_scout_has_only_to_save_and_ending_the_ranges_is_a_loss(void **)
{
	struct bed b = far_bed();

	b.scan = 1000;
	assert_false(scout_pays(&b, 95));
	assert_int_equal(request(&b).bytes, CHOICE_TRIAL + CHOICE_SCOUT);
	assert_true(scout_pays(&b, 85));
	assert_int_equal(plan_of(&b).bytes, CODING_WINDOW / CHOICE_LANES);
	assert_false(scout_pays(&b, 95));
	assert_true(plan_of(&b).bytes > 10 * LINK);
}

static void a_later_sample_from_far_away_is_rare_and_goes_to_ranges(void **)
{
	struct bed b = far_bed();
	unsigned rounds = 0;

	b.sent = 1;
	for (; plan_of(&b).kind == CHOICE_DELTA; rounds++)
		end_lanes(&b, 8 * MB, 4);
	assert_in_range(rounds, 8, 12);
	b.file.is_list = true;
	assert_int_equal(plan_of(&b).kind, CHOICE_RANGES);
	b.file.size = 0;
	assert_int_equal(plan_of(&b).kind, CHOICE_SAMPLE);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(without_an_offer_all_is_plain),
		cmocka_unit_test(a_few_bytes_are_plain),
		cmocka_unit_test(a_slow_link_is_coded_after_a_short_sample),
		cmocka_unit_test(a_fast_link_stays_plain_after_a_shorter_sample),
		cmocka_unit_test(a_burst_does_not_make_the_next_sample_long),
		cmocka_unit_test(only_the_first_wait_is_no_part_of_a_sample),
		cmocka_unit_test(a_few_late_bytes_are_no_sample),
		cmocka_unit_test(a_file_of_unknown_size_begins_with_a_sample),
		cmocka_unit_test(a_list_needs_no_sample),
		cmocka_unit_test(only_a_small_update_needs_no_sample),
		cmocka_unit_test(while_work_sets_the_pace_it_samples_ever_more_rarely),
		cmocka_unit_test(a_window_can_show_that_the_link_is_fast),
		cmocka_unit_test(a_trial_that_pays_is_followed_by_aligned_windows),
		cmocka_unit_test(no_window_is_made_short_to_align_it),
		cmocka_unit_test(a_very_slow_link_gets_fewer_names_at_a_time),
		cmocka_unit_test(names_get_time_for_a_slow_uplink_and_compression_outlives_them),
		cmocka_unit_test(only_the_second_timeout_in_a_row_counts),
		cmocka_unit_test(wire_bytes_stand_for_as_many_as_in_the_last_window),
		cmocka_unit_test(a_window_must_save_a_tenth),
		cmocka_unit_test(its_work_must_take_less_than_the_plain_bytes),
		cmocka_unit_test(waiting_and_storing_are_no_work),
		cmocka_unit_test(work_is_ended_when_the_plain_bytes_would_have_come),
		cmocka_unit_test(a_scan_is_short_until_one_has_been_of_use),
		cmocka_unit_test(work_is_not_ended_before_the_link_is_measured),
		cmocka_unit_test(rests_double_until_a_window_pays),
		cmocka_unit_test(a_rest_ends_with_its_file),
		cmocka_unit_test(naming_rests_if_it_finds_little),
		cmocka_unit_test(failures_in_a_row_are_followed_by_ever_more_plain_bytes),
		cmocka_unit_test(work_that_saves_nothing_is_a_loss_even_if_it_delays_nothing),
		cmocka_unit_test(the_round_trips_of_futile_trials_are_a_loss),
		cmocka_unit_test(futile_coding_costs_at_most_a_twentieth_and_a_second),
		cmocka_unit_test(the_old_range_has_margins_within_the_old_file),
		cmocka_unit_test(it_follows_the_last_match_and_after_misses_the_ends_in_turn),
		cmocka_unit_test(a_slow_window_that_has_halved_the_bytes_may_be_a_hiccup),
		cmocka_unit_test(after_refusals_it_asks_again_soon_with_a_short_scan),
		cmocka_unit_test(it_waits_for_a_coder_as_for_a_scan_but_not_twice_in_vain),
		cmocka_unit_test(each_plan_says_why_it_is_no_delta),
		cmocka_unit_test(a_scan_that_was_cut_says_nothing_of_the_old_file),
		cmocka_unit_test(only_round_trips_call_for_several_windows),
		cmocka_unit_test(far_windows_share_a_trial_and_then_a_whole_window),
		cmocka_unit_test(windows_that_miss_together_are_one_trial_and_ranges_follow),
		cmocka_unit_test(naming_rests_from_the_end_of_the_windows_that_were_under_way),
		cmocka_unit_test(the_work_of_far_windows_overlaps),
		cmocka_unit_test(only_a_sender_that_keeps_up_is_told_the_measured_link),
		cmocka_unit_test(a_starved_sender_gets_the_link_measured_at_once_and_only_once),
		cmocka_unit_test(a_scout_has_only_to_save_and_ending_the_ranges_is_a_loss),
		cmocka_unit_test(a_later_sample_from_far_away_is_rare_and_goes_to_ranges),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
