/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/width.h"
#include "unit/unit.h"

#define MB UINT64_C(1000000)

struct bed {
	struct width width;
	uint64_t link, each; /* bytes per second, in all and for a connection */
	uint64_t left;
	bool is_busy;
	uint64_t trip_ms, now_ms;
	unsigned probes, peak;
};

static struct bed bed_of(uint64_t link, uint64_t each)
{
	return (struct bed){{.most = WIDTH_USUAL, .count = 1}, link, each, .left = 100000 * MB};
}

static unsigned count_after(struct bed *b, uint64_t ms)
{
	for (uint64_t end_ms = b->now_ms + ms; b->now_ms < end_ms;) {
		unsigned count = b->width.count;
		uint64_t period = width_period_ms(&b->width);
		uint64_t rate = count * b->each < b->link ? count * b->each : b->link;
		const struct width_sample sample = {
			period, rate * period / 1000, b->is_busy ? 0 : period, b->left, b->trip_ms};
		width_judge(&b->width, &sample, b->now_ms += period);
		b->probes += b->width.count > count;
		b->peak = b->width.count > b->peak ? b->width.count : b->peak;
	}
	return b->width.count;
}

static void it_finds_the_number_that_fills_the_link(void **)
{
	static const unsigned found[][2] = {{1, 1}, {2, 2}, {3, 4}, {4, 4}, {6, 8}, {100, 8}};

	for (size_t i = 0; i < countof(found); i++) {
		struct bed b = bed_of(found[i][0] * MB, MB);
		assert_int_equal(count_after(&b, 1500), found[i][1]);
	}
	struct bed b = bed_of(100 * MB, MB);
	b.width.most = 3;
	assert_int_equal(count_after(&b, 10000), 3);
	assert_int_equal(b.peak, 3);
}

static void a_futile_probe_is_repeated_late_or_at_another_speed(void **)
{
	struct bed b = bed_of(5 * MB, 5 * MB);

	assert_int_equal(count_after(&b, 50000), 1);
	assert_int_equal(b.probes, 1);
	assert_int_equal(count_after(&b, 550000), 1);
	assert_int_equal(b.probes, 4);
	b.each = b.link / 8;
	assert_int_equal(count_after(&b, 5000), 8);
}

static void there_is_no_probe_that_could_not_help(void **)
{
	struct bed beds[] = {
		bed_of(8 * MB, MB), bed_of(8 * MB, MB), bed_of(800 * MB, 100 * MB), bed_of(0, 0)};

	beds[0].is_busy = true;
	beds[1].left = 3 * MB;
	beds[2].left = 50 * MB;
	for (size_t i = 0; i < countof(beds); i++) {
		(void)count_after(&beds[i], 5000);
		assert_int_equal(beds[i].peak, 1);
	}
}

static void there_is_no_probe_while_the_link_has_a_queue(void **)
{
	struct bed b = bed_of(8 * MB, MB);

	b.width.trip_ms = 30;
	b.trip_ms = 56;
	(void)count_after(&b, 5000);
	assert_int_equal(b.peak, 1);
	b.trip_ms = 55;
	assert_int_equal(count_after(&b, 2000), 8);
}

static void a_slow_start_is_not_taken_for_a_gain(void **)
{
	struct bed b = bed_of(MB, 100 * MB);

	for (; b.link < 64 * MB; b.link *= 2)
		assert_int_equal(count_after(&b, 1), 1);
	assert_int_equal(count_after(&b, 5000), 1);
}

static void each_refusal_takes_a_connection_for_long(void **)
{
	struct bed b = bed_of(100 * MB, MB);

	assert_int_equal(count_after(&b, 2000), 8);
	width_refused(&b.width, b.now_ms);
	width_refused(&b.width, b.now_ms);
	assert_int_equal(count_after(&b, 50000), 6);
	assert_int_equal(count_after(&b, 20000), 8);
}

static void several_that_stay_slower_than_one_are_given_up(void **)
{
	struct bed b = bed_of(100 * MB, MB);

	assert_int_equal(count_after(&b, 5000), 8);
	b.link = MB;
	assert_int_equal(count_after(&b, 10000), 8);
	for (int i = 0; i < 5; i++) { /* short dips do not add up */
		b.link = MB / 4;
		assert_int_equal(count_after(&b, 2000), 8);
		b.link = 2 * MB;
		assert_int_equal(count_after(&b, 1000), 8);
	}
	b.link = MB / 4;
	b.is_busy = true;
	assert_int_equal(count_after(&b, 10000), 8);
	b.is_busy = false;
	assert_int_equal(count_after(&b, 3500), 1);
	b.link = 100 * MB;
	b.each = MB / 2;
	assert_int_equal(count_after(&b, 55000), 1);
	assert_int_equal(count_after(&b, 10000), 8);
}

static void ranges_grow_with_the_round_trip_and_fit_the_window(void **)
{
	struct width w = {.count = 4, .rate = 8 * MB};

	assert_int_equal(width_range(&w), 300000);
	w.trip_ms = 100;
	assert_int_equal(width_range(&w), 1600000);
	w.rate = 1000 * MB;
	assert_int_equal(width_range(&w), WIDTH_WINDOW / 5);
	struct bed b = bed_of(1000 * MB, 100 * MB);
	b.width.trip_ms = 100;
	assert_int_equal(count_after(&b, 800), 4);
}

static void a_link_that_has_become_faster_gets_a_new_probe(void **)
{
	struct bed b = bed_of(MB, 2 * MB);

	assert_int_equal(count_after(&b, 5000), 1);
	b.link = 16 * MB;
	assert_int_equal(count_after(&b, 5000), 8);
}

static void the_pause_between_futile_probes_stops_growing(void **)
{
	struct bed b = bed_of(5 * MB, 5 * MB);
	const uint64_t longest_ms = 64 * 60000;

	(void)count_after(&b, 2 * longest_ms);
	b.probes = 0;
	(void)count_after(&b, 3 * longest_ms);
	assert_int_equal(b.probes, 3);
}

static void one_odd_measurement_moves_the_speed_only_a_little(void **)
{
	struct bed b = bed_of(MB, 100 * MB);

	b.width.most = 1;
	(void)count_after(&b, 1);
	b.link = 0;
	(void)count_after(&b, 1);
	assert_int_equal(b.width.rate, 3 * MB / 4);
	b.link = 7 * MB / 4;
	(void)count_after(&b, 1);
	assert_int_equal(b.width.rate, MB);
}

static void a_probe_that_gains_is_followed_by_the_next_at_once(void **)
{
	struct bed b = bed_of(100 * MB, MB);

	assert_int_equal(count_after(&b, 4 * width_period_ms(&b.width)), 8);
}

static struct bed far_bed_of(uint64_t link, uint64_t each)
{
	struct bed b = bed_of(link, each);

	b.width.trip_ms = 30;
	width_begin_wide(&b.width, b.left);
	return b;
}

static void a_download_that_begins_wide_stays_so_on_a_fast_link(void **)
{
	struct bed b = far_bed_of(100 * MB, 100 * MB);

	assert_int_equal(b.width.count, 8);
	assert_int_equal(count_after(&b, 100000), 8);
}

static void on_a_narrow_link_it_begins_anew_without_a_pause(void **)
{
	struct bed full = far_bed_of(5 * MB, 5 * MB), lossy = far_bed_of(4 * MB, MB);

	assert_int_equal(count_after(&full, 600), 1);
	assert_int_equal(count_after(&lossy, 600), 1);
	assert_int_equal(count_after(&lossy, 1500), 4);
}

static void a_probe_does_not_fail_in_a_slow_start_or_on_a_busy_machine(void **)
{
	struct bed b = far_bed_of(MB / 4, 100 * MB);

	for (; b.link < 100 * MB; b.link *= 2)
		assert_int_equal(count_after(&b, 1), 8);
	b = far_bed_of(MB, MB);
	b.is_busy = true;
	assert_int_equal(count_after(&b, 5000), 8);
}

static void it_does_not_begin_wide_for_little_or_against_a_measurement(void **)
{
	struct bed b = bed_of(MB, MB);

	b.width.trip_ms = 30;
	width_begin_wide(&b.width, 60 * MB);
	assert_int_equal(b.width.count, 1);
	(void)count_after(&b, 1);
	width_begin_wide(&b.width, b.left);
	assert_int_equal(b.width.count, 1);
	for (b = far_bed_of(5 * MB, 5 * MB); b.width.count > 1;)
		(void)count_after(&b, 1);
	width_begin_wide(&b.width, b.left);
	assert_int_equal(b.width.count, 1);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_finds_the_number_that_fills_the_link),
		cmocka_unit_test(a_futile_probe_is_repeated_late_or_at_another_speed),
		cmocka_unit_test(there_is_no_probe_that_could_not_help),
		cmocka_unit_test(there_is_no_probe_while_the_link_has_a_queue),
		cmocka_unit_test(a_slow_start_is_not_taken_for_a_gain),
		cmocka_unit_test(each_refusal_takes_a_connection_for_long),
		cmocka_unit_test(several_that_stay_slower_than_one_are_given_up),
		cmocka_unit_test(ranges_grow_with_the_round_trip_and_fit_the_window),
		cmocka_unit_test(a_link_that_has_become_faster_gets_a_new_probe),
		cmocka_unit_test(the_pause_between_futile_probes_stops_growing),
		cmocka_unit_test(one_odd_measurement_moves_the_speed_only_a_little),
		cmocka_unit_test(a_probe_that_gains_is_followed_by_the_next_at_once),
		cmocka_unit_test(a_download_that_begins_wide_stays_so_on_a_fast_link),
		cmocka_unit_test(on_a_narrow_link_it_begins_anew_without_a_pause),
		cmocka_unit_test(a_probe_does_not_fail_in_a_slow_start_or_on_a_busy_machine),
		cmocka_unit_test(it_does_not_begin_wide_for_little_or_against_a_measurement),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
