/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs transfers in virtual time, against the model of server.h. */
#include "share/download/transfer.h"
#include "unit/unit.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "../coding/bytes.h"
#include "server.h"
#include "share/coding/no_delta.h"
#include "sys/clock.h"

#define SIZE  ((uint64_t)8 << 20)
#define LARGE ((uint64_t)48 << 20)

/* The receiver. */
static struct bed {
	struct choice choice;
	bool is_coding;         /* it may ask for coded responses */
	int old_fd;             /* 0: it has no old file */
	unsigned connections;   /* at most */
	struct ratelimit limit; /* the model does not apply it */
	uint64_t most_ms;       /* the test ends the transfer then */
	uint64_t closes_at; /* at this size it lets the windows finish, and ends there; 0: never */
	uint64_t kept;      /* by the windows, when it began to close */

	/* These reads of the old file take a second each. */
	unsigned first_slow_read, last_slow_read, reads;

	struct peer_error failure;
	struct no_delta no_delta;
	uint64_t size; /* of the file afterwards */
	uint64_t begun_ms, took_ms;
} bed;

static uint8_t *noise, *content; /* LARGE bytes each */

static int make_noise(void **)
{
	noise = malloc(LARGE);
	content = malloc(LARGE);
	if (!noise || !content)
		return 1;
	fill_noise(noise, LARGE, 1);
	return 0;
}

static int free_noise(void **)
{
	free(noise);
	free(content);
	return 0;
}

static void serve(uint64_t each)
{
	server_begin(noise, SIZE, each);
	bed = (struct bed){.connections = WIDTH_USUAL, .most_ms = 3600000};
}

static uint64_t alone_ms(void)
{
	return SIZE / (server.each * 7 / 8) * TRIP_MS;
}

static const char *has_room(void *, uint64_t)
{
	return NULL;
}

static bool is_in_time(void *arg, const struct transfer *t)
{
	struct windows *w = arg;

	if (bed.closes_at != 0 && t->verify->size >= bed.closes_at && !w->is_closing) {
		w->is_closing = true;
		bed.closes_at = w->file.asked;
		bed.kept = windows_kept(w);
	}
	if (w->is_closing && t->verify->size >= bed.closes_at)
		return false;
	return clock_ms() < bed.begun_ms + bed.most_ms;
}

static int open_old(void *, const void *)
{
	return dup(bed.old_fd);
}

bool __real_old_chunks_scan(struct old_chunks *o);
bool __wrap_old_chunks_scan(struct old_chunks *o);
size_t __real_old_chunks_read(
	struct old_chunks *o, uint32_t *first, uint32_t *count, const uint8_t **data);
size_t __wrap_old_chunks_read(
	struct old_chunks *o, uint32_t *first, uint32_t *count, const uint8_t **data);

static void take_time_to_read(void)
{
	if (++bed.reads >= bed.first_slow_read && bed.reads <= bed.last_slow_read)
		test_clock_advance(1000000);
}

bool __wrap_old_chunks_scan(struct old_chunks *o)
{
	take_time_to_read();
	return __real_old_chunks_scan(o);
}

size_t __wrap_old_chunks_read(
	struct old_chunks *o, uint32_t *first, uint32_t *count, const uint8_t **data)
{
	take_time_to_read();
	return __real_old_chunks_read(o, first, count, data);
}

static bool is_start_of_content(const struct partial *file)
{
	void *data = mmap(NULL, file->size + 1, PROT_READ, MAP_SHARED, file->fd, 0);

	assert_true(data != MAP_FAILED);
	bool is_equal = memcmp(data, server.content, file->size) == 0;
	munmap(data, file->size + 1);
	return is_equal;
}

enum source { FROM_URL, FROM_SHARE, FROM_MEMBER };

/* Returns whether one transfer has brought the file. */
static bool load(enum source source)
{
	static const uint8_t any_hash[32];
	char text[] = "http://origin.example/file";
	const struct origin_url origin = {.text = text};
	struct origin_hop hop = {.origin = &origin};
	struct width width = {.most = bed.connections, .count = 1};
	struct peer_pool pool = {.limit = &bed.limit};
	struct partial file;
	struct verify verify;
	struct url_request url = {.hop = &hop, .verify = &verify};
	struct transfer t = {&pool, &verify, &width, .url = source == FROM_URL ? &url : NULL,
		.may_wait = source == FROM_MEMBER, .step = is_in_time, .arg = &t.windows};

	if (bed.is_coding)
		t.windows = (struct windows){&bed.choice, {server.size, .has_old = bed.old_fd != 0},
			.old.open = open_old};
	partial_init(&file, memfd_create("transfer", MFD_CLOEXEC), 0);
	assert_true(
		verify_init(&verify, &file, &(struct verify_owner){.expect = has_room}, any_hash));
	server.file = &file;
	test_clock_stop();
	bed.begun_ms = clock_ms();
	bool is_whole = transfer_run(&t) == TRANSFER_WHOLE && file.size == server.size;
	bed.took_ms = clock_ms() - bed.begun_ms;
	test_clock_resume();
	bed.failure = t.failure;
	bed.no_delta = no_delta_of(t.reasons);
	bed.size = file.size;
	assert_true(is_start_of_content(&file));
	verify_fini(&verify);
	peer_pool_fini(&pool);
	close(file.fd);
	partial_fini(&file);
	return is_whole;
}

/* ---- Plain bytes ---- */

static void a_range_stands_in_for_a_first_request_that_stalls(void **)
{
	serve(16384);
	server.stalls = true;
	bed.most_ms = alone_ms() / 2;
	assert_true(load(FROM_URL));
	assert_int_equal(server.rests, 1);
}

/* As from far away: a new connection needs many round trips to get as fast as the first. */
static void the_first_request_does_not_outrun_the_ranges(void **)
{
	for (enum source source = FROM_URL; source <= FROM_MEMBER; source++) {
		serve(32768);
		server.cold = server.each / 1024;
		assert_true(load(source));
		assert_in_range(bed.took_ms, 0, alone_ms() * 2 / 3);
	}
}

static void the_first_request_goes_on_after_a_probe_that_fails(void **)
{
	serve(32768);
	server.link = server.each;
	assert_true(load(FROM_URL));
	assert_true(server.ranges > 0);
	assert_int_equal(server.rests, 1);
	assert_in_range(bed.took_ms, 0, alone_ms() * 115 / 100);
}

static void a_new_request_saves_the_first_from_catching_up(void **)
{
	serve(16384);
	server.ranges_at = SIZE * 3 / 4;
	assert_true(load(FROM_URL));
	assert_int_equal(server.rests, 2);
	assert_in_range(server.sent, SIZE, SIZE * 11 / 10);
}

static void the_fallback_outlasts_a_server_that_closes_idle_connections(void **)
{
	for (int delays = 0; delays <= 1; delays++) {
		serve(512);
		server.idle_ms = delays ? 20000 : 10000;
		server.quota_at = SIZE * 3 / 4;
		server.delays = delays;
		assert_true(load(FROM_URL));
		assert_true(server.is_over_quota);
		assert_in_range(server.sent, SIZE, 2 * SIZE);
	}
}

static void the_fallback_does_not_empty_large_buffers(void **)
{
	serve(4096);
	server.buffered = 512 << 10;
	assert_true(load(FROM_URL));
	assert_in_range(server.sent - SIZE, 1 << 20, 2 << 20);
}

static void only_a_share_with_the_whole_file_gets_all_connections_at_once(void **)
{
	for (enum source source = FROM_URL; source <= FROM_MEMBER; source++) {
		serve(16384);
		server.size = (uint64_t)1 << 30;
		bed.most_ms = (uint64_t)3 * TRIP_MS;
		assert_false(load(source));
		assert_int_equal(server.peak, source == FROM_SHARE ? WIDTH_USUAL : 1);
	}
	serve(16384);
	server.size = (uint64_t)1 << 30;
	bed.most_ms = (uint64_t)3 * TRIP_MS;
	bed.limit.rate = 1000000;
	assert_false(load(FROM_SHARE));
	assert_int_equal(server.peak, 1);
}

/* ---- Coded windows ---- */

enum place { NEAR, FAR, QUEUED };

/* A machine with a file that does not shrink, behind a link of 25 MB/s. */
static void offer(enum place place)
{
	static const uint64_t trips_ms[] = {[NEAR] = 2, [FAR] = 80, [QUEUED] = 20};

	serve(0);
	server.content = memcpy(content, noise, LARGE);
	server.size = LARGE;
	server.trip_ms = trips_ms[place];
	server.least_ms = place == QUEUED ? 10 : server.trip_ms;
	server.each = server.link = 25000 * server.trip_ms;
	server.cold = 14600;
	bed.is_coding = bed.choice.is_offered = true;
}

/* The receiver has that file, and the machine has put a few bytes before it. */
static void offer_update(enum place place)
{
	static int old_fd;

	if (old_fd == 0) {
		old_fd = memfd_create("old", MFD_CLOEXEC);
		assert_int_equal(write(old_fd, noise, LARGE), LARGE);
	}
	offer(place);
	memmove(content + 11, content, LARGE - 11);
	bed.old_fd = old_fd;
}

static void make_text(uint64_t first, uint64_t end)
{
	for (uint64_t at = first; at < end; at++)
		content[at] &= 0x0f;
}

static uint64_t traffic(void)
{
	return server.sent + server.names;
}

static void a_near_machine_sends_a_delta_or_compresses_on_one_connection(void **)
{
	offer_update(NEAR);
	assert_true(load(FROM_SHARE));
	assert_in_range(traffic(), 0, 3 * MIB);
	assert_int_equal(server.peak, 1);
	offer(NEAR);
	make_text(0, LARGE);
	assert_true(load(FROM_MEMBER));
	assert_in_range(traffic(), 0, LARGE * 6 / 10);
	assert_int_equal(server.peak, 1);
}

static void the_sender_is_told_the_speed_of_the_link(void **)
{
	for (uint64_t rate = 2000000; rate <= 50000000; rate *= 5) {
		offer(NEAR);
		make_text(0, LARGE);
		server.link = server.each = rate * server.trip_ms / 1000;
		assert_true(load(FROM_SHARE));
		assert_in_range(server.told_link, rate / 2, rate * 2);
	}
}

static void under_a_rate_limit_a_far_delta_has_one_connection(void **)
{
	for (int is_own = 0; is_own <= 1; is_own++) {
		offer_update(FAR);
		server.is_limited = !is_own;
		bed.limit.rate = is_own ? 25000000 : 0;
		assert_true(load(FROM_SHARE));
		assert_in_range(traffic(), 0, MIB);
		assert_int_equal(server.peak, 1);
	}
}

static void an_update_is_a_delta_from_far_away_and_through_a_queue(void **)
{
	for (enum place place = FAR; place <= QUEUED; place++) {
		offer_update(place);
		assert_true(load(FROM_SHARE));
		assert_in_range(traffic(), 0, MIB);
		assert_int_equal(server.peak_coders, CHOICE_LANES);
		assert_in_range(bed.took_ms, 0, 16 * server.trip_ms);
		assert_int_equal(bed.no_delta.bytes, 0);
		offer_update(place);
		assert_true(load(FROM_MEMBER));
		assert_in_range(traffic(), 0, MIB);
		assert_int_equal(server.peak_coders, 1);
	}
}

static void windows_that_may_finish_waste_nothing(void **)
{
	offer(FAR);
	make_text(0, LARGE);
	server.link = server.each /= 10;
	bed.closes_at = 4 * MIB;
	assert_false(load(FROM_SHARE));
	assert_in_range(bed.kept, 6 * MIB, 16 * MIB);
	assert_in_range(bed.size, 24 * MIB, LARGE - 8 * MIB);
	assert_in_range(server.sent, 0, bed.size * 55 / 100);
}

static void windows_and_scouts_keep_to_the_number_of_connections(void **)
{
	for (unsigned most = 1; most <= 2; most++) {
		offer_update(FAR);
		fill_noise(content, LARGE / 2, 2);
		server.each = server.link / 8;
		bed.connections = most;
		rng_init(&server.rng, 1); /* the traffic depends on where the scouts land */
		assert_true(load(FROM_SHARE));
		assert_int_equal(server.peak, most);
		assert_in_range(traffic(), 0, LARGE * 7 / 10);
	}
}

/* Promise 21. */
static void what_does_not_shrink_comes_as_fast_as_without_coding(void **)
{
	for (uint64_t part = 1; part <= WIDTH_USUAL; part *= WIDTH_USUAL) {
		uint64_t plain_ms = 0;
		for (int is_coding = 0; is_coding <= 1; is_coding++) {
			offer_update(FAR);
			fill_noise(content, LARGE, 2);
			server.each = server.link / part;
			bed.is_coding = is_coding;
			assert_true(load(FROM_SHARE));
			plain_ms = is_coding ? plain_ms : bed.took_ms;
		}
		assert_in_range(bed.took_ms, 0, plain_ms * 105 / 100 + 1000);
		assert_in_range(traffic(), LARGE, LARGE * 105 / 100);
		assert_int_equal(bed.no_delta.reason, CHOICE_DIFFERENT);
	}
	assert_int_equal(server.peak, WIDTH_USUAL);
}

static void from_far_away_a_shift_costs_only_the_new_bytes(void **)
{
	for (uint64_t shift = MIB; shift <= 5 * MIB; shift += 4 * MIB) {
		offer_update(FAR);
		memcpy(content + shift, noise, LARGE - shift);
		fill_noise(content, shift, 2);
		assert_true(load(FROM_SHARE));
		assert_in_range(traffic(), shift, shift + MIB);
		offer_update(FAR);
		memcpy(content, noise + shift, server.size -= shift);
		assert_true(load(FROM_SHARE));
		assert_in_range(traffic(), 0, MIB);
	}
}

static void a_scout_finds_the_old_bytes_behind_a_new_start(void **)
{
	offer_update(FAR);
	fill_noise(content, 12 * MIB, 2);
	assert_true(load(FROM_SHARE));
	assert_in_range(traffic(), 12 * MIB, 28 * MIB);
}

static void few_coders_mean_fewer_windows_and_no_plain_bytes(void **)
{
	offer_update(FAR);
	server.coders = 1;
	assert_true(load(FROM_SHARE));
	assert_in_range(traffic(), 0, MIB);
	assert_in_range(server.refusals, 1, 2 * CHOICE_LANES);
}

static void no_window_that_fails_ends_the_transfer(void **)
{
	for (unsigned number = 1; number <= 2 * CHOICE_LANES; number += 2) {
		offer_update(FAR);
		server.failing_window = number;
		assert_true(load(FROM_SHARE));
		assert_in_range(traffic(), 0, MIB);
	}
}

static void free_all_coders_after_a_while(void)
{
	server.coders = clock_ms() >= bed.begun_ms + 800 ? CALLS : 1;
}

static void an_outage_does_not_end_the_deltas_but_a_slow_uplink_does(void **)
{
	for (unsigned number = 1; number <= 2; number++) {
		offer_update(NEAR);
		server.failing_window = number;
		server.silent_windows = 1;
		assert_true(load(FROM_SHARE));
		assert_in_range(traffic(), 0, 3 * MIB);
	}
	offer_update(NEAR);
	server.failing_window = 1;
	server.silent_windows = 2;
	assert_true(load(FROM_SHARE));
	assert_int_equal(bed.no_delta.reason, CHOICE_SLOW_UPLINK);
}

static void the_windows_come_back_when_coders_are_free_again(void **)
{
	offer_update(FAR);
	server.each_trip = free_all_coders_after_a_while;
	assert_true(load(FROM_SHARE));
	assert_true(server.refusals > 0 && server.peak_coders > 1);
}

static void free_a_coder_after_a_while(void)
{
	server.coders = clock_ms() >= bed.begun_ms + 200;
}

static void a_delta_waits_a_while_for_a_coder(void **)
{
	offer_update(NEAR);
	server.each_trip = free_a_coder_after_a_while;
	assert_true(load(FROM_SHARE));
	assert_true(server.refusals > 0);
	assert_in_range(server.sent, 0, 3 * MIB / 2);
	offer_update(NEAR);
	server.coders = 0;
	assert_true(load(FROM_SHARE));
	assert_in_range(bed.took_ms, 0, LARGE / 25000 * 8 / 7 * 105 / 100 + 1000);
	assert_int_equal(bed.no_delta.reason, CHOICE_REFUSED);
}

static void one_slow_read_does_not_end_the_delta_but_a_slow_disk_does(void **)
{
	for (unsigned read = 1; read < 400; read *= 7) {
		offer_update(NEAR);
		server.each = server.link = 125000 * server.trip_ms;
		bed.first_slow_read = bed.last_slow_read = read;
		assert_true(load(FROM_SHARE));
		assert_true(bed.reads >= read);
		assert_in_range(traffic(), 0, 6 * MIB);
	}
	offer_update(NEAR);
	bed.last_slow_read = UINT_MAX;
	assert_true(load(FROM_SHARE));
	assert_in_range(bed.reads, 2, 6);
	assert_int_equal(bed.no_delta.reason, CHOICE_SLOW_WORK);
}

static void a_member_that_is_overtaken_keeps_its_bytes_and_learns_why(void **)
{
	for (enum place place = NEAR; place <= FAR; place++) {
		offer(place);
		make_text(0, LARGE);
		server.overtaken_at = 10 * MIB;
		assert_false(load(FROM_MEMBER));
		assert_in_range(bed.size, 4 * MIB, LARGE - 1);
		assert_int_equal(bed.failure.code, LINE_HTTP_PASSED);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_range_stands_in_for_a_first_request_that_stalls),
		cmocka_unit_test(the_first_request_does_not_outrun_the_ranges),
		cmocka_unit_test(the_first_request_goes_on_after_a_probe_that_fails),
		cmocka_unit_test(a_new_request_saves_the_first_from_catching_up),
		cmocka_unit_test(the_fallback_outlasts_a_server_that_closes_idle_connections),
		cmocka_unit_test(the_fallback_does_not_empty_large_buffers),
		cmocka_unit_test(only_a_share_with_the_whole_file_gets_all_connections_at_once),
		cmocka_unit_test(a_near_machine_sends_a_delta_or_compresses_on_one_connection),
		cmocka_unit_test(the_sender_is_told_the_speed_of_the_link),
		cmocka_unit_test(under_a_rate_limit_a_far_delta_has_one_connection),
		cmocka_unit_test(an_update_is_a_delta_from_far_away_and_through_a_queue),
		cmocka_unit_test(windows_that_may_finish_waste_nothing),
		cmocka_unit_test(windows_and_scouts_keep_to_the_number_of_connections),
		cmocka_unit_test(what_does_not_shrink_comes_as_fast_as_without_coding),
		cmocka_unit_test(from_far_away_a_shift_costs_only_the_new_bytes),
		cmocka_unit_test(a_scout_finds_the_old_bytes_behind_a_new_start),
		cmocka_unit_test(few_coders_mean_fewer_windows_and_no_plain_bytes),
		cmocka_unit_test(no_window_that_fails_ends_the_transfer),
		cmocka_unit_test(an_outage_does_not_end_the_deltas_but_a_slow_uplink_does),
		cmocka_unit_test(the_windows_come_back_when_coders_are_free_again),
		cmocka_unit_test(a_delta_waits_a_while_for_a_coder),
		cmocka_unit_test(one_slow_read_does_not_end_the_delta_but_a_slow_disk_does),
		cmocka_unit_test(a_member_that_is_overtaken_keeps_its_bytes_and_learns_why),
	};

	return cmocka_run_group_tests(tests, make_noise, free_noise);
}
