/* SPDX-License-Identifier: BSD-2-Clause */
/* The encoder's responses are read with the decoder, whose own test has their exact bytes. */
#include "share/coding/encoder.h"

#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/rng.h"
#include "share/coding/chunk.h"
#include "share/coding/decoder.h"

#include "unit/test_seed.h"
#include "unit/unit.h"
#include "bytes.h"

#define FILES_MAX 4
#define SIZE      (64 * KIB)

static uint8_t old[2 * MIB], fresh[2 * MIB], response[3 * MIB];
static uint8_t names[CODING_NAMES_MAX * CODING_NAME_LEN];
static size_t offsets[CODING_NAMES_MAX + 1]; /* of the chunks in `old` */

struct bed {
	struct coding_request request;
	struct rng rng;
	struct encoder *encoder;
	size_t added, sent; /* bytes of `fresh`, and of `response` */
};

struct decoded {
	size_t len, copied;
	unsigned copies, works;
	uint32_t work_us;
};

static struct bed bed_of(uint64_t seed)
{
	struct bed b = {.request = {.seed = seed, .names = names}};

	rng_init(&b.rng, seed);
	return b;
}

/* From 1 to `most`; small numbers are as likely as large ones. */
static size_t draw_length(struct bed *b, size_t most)
{
	size_t bound = (size_t)2 << rng_below(&b->rng, 21);

	return 1 + rng_below(&b->rng, (uint32_t)MIN(bound, most));
}

/* The next bytes of `old` are one file. */
static void name_file(struct bed *b, size_t len)
{
	struct coding_request *r = &b->request;

	for (size_t at = offsets[r->count], n; (n = chunk_cut(old + at, len, true)) > 0; len -= n) {
		store_be64(names + (size_t)r->count * CODING_NAME_LEN,
			chunk_name(old + at, n, r->seed));
		at += n;
		offsets[++r->count] = at;
	}
}

static void start_encoder(struct bed *b)
{
	b->encoder = encoder_new(&b->request, rng_u64(&b->rng));
	assert_non_null(b->encoder);
}

/* Both versions have the same noise, of which the receiver names `named` bytes. */
static struct bed bed_with_noise(size_t named)
{
	struct bed b = bed_of(1);

	fill_noise(old, SIZE, 1);
	memcpy(fresh, old, SIZE);
	name_file(&b, named);
	start_encoder(&b);
	return b;
}

static void take_output(struct bed *b)
{
	const uint8_t *data;
	ssize_t len = encoder_take(b->encoder, &data);

	assert_in_range(len, 0, sizeof(response) - b->sent);
	memcpy(response + b->sent, data, (size_t)len);
	b->sent += (size_t)len;
}

static void add_bytes(struct bed *b, size_t len, bool is_last)
{
	memcpy(encoder_room(b->encoder), fresh + b->added, len);
	encoder_add(b->encoder, len, is_last);
	b->added += len;
	take_output(b);
}

static void check_step(const struct bed *b, const struct decoder_step *step, struct decoded *got)
{
	const uint8_t *data = step->data;
	size_t len = step->count;

	assert_int_not_equal(step->kind, DECODER_BAD);
	if (step->kind == DECODER_WORK) {
		got->works++;
		got->work_us = step->value;
		return;
	}
	if (step->kind == DECODER_COPY) {
		data = old + offsets[step->value];
		len = offsets[step->value + step->count] - offsets[step->value];
		got->copies++;
		got->copied += len;
	}
	assert_in_range(len, 1, b->added - got->len);
	assert_true(memcmp(data, fresh + got->len, len) == 0);
	got->len += len;
}

/* Decodes the response up to `end`, in random parts. Fails unless that is a prefix of `fresh`. */
static struct decoded decode(struct bed *b, size_t end)
{
	struct decoder *d = decoder_new(b->request.count);
	struct decoded got = {};
	struct decoder_step step;

	for (const uint8_t *at = response; at < response + end;) {
		size_t len = draw_length(b, (size_t)(response + end - at));
		while ((step = decoder_next(d, &at, &len)).kind != DECODER_EMPTY)
			check_step(b, &step, &got);
	}
	decoder_free(d);
	return got;
}

static struct decoded flush_and_decode(struct bed *b, uint64_t work_us)
{
	encoder_flush(b->encoder, work_us);
	take_output(b);
	return decode(b, b->sent);
}

/* Fails unless the response has all bytes. */
static struct decoded finish(struct bed *b)
{
	encoder_end_frame(b->encoder);
	take_output(b);
	encoder_free(b->encoder);
	const struct decoded got = decode(b, b->sent);
	assert_int_equal(got.len, b->added);
	return got;
}

/* ---- Single rules ---- */

/* Returns the size of the response for a text with a large vocabulary. */
static size_t code_words(uint64_t link)
{
	struct bed b = bed_of(1);

	fill_noise(old, SIZE, 1);
	for (size_t at = 0; at < MIB; at += 8)
		memcpy(fresh + at, old + 8 * (size_t)rng_below(&b.rng, SIZE / 8), 8);
	b.request.link = link;
	start_encoder(&b);
	while (b.added < MIB)
		add_bytes(&b, ENCODER_ROOM, false);
	finish(&b);
	return b.sent;
}

static void for_a_slow_link_it_compresses_harder(void **)
{
	assert_int_equal(code_words(0), code_words(125000000));
	assert_true(code_words(5000000) < code_words(125000000));
	assert_true(code_words(1250000) < code_words(5000000));
}

static void an_unchanged_file_is_one_copy(void **)
{
	struct bed b = bed_with_noise(SIZE);

	add_bytes(&b, SIZE, true);
	const struct decoded got = finish(&b);
	assert_true(got.copies == 1 && got.copied == SIZE);
	encoder_free(NULL);
}

static void an_insertion_costs_only_the_chunks_around_it(void **)
{
	struct bed b = bed_with_noise(SIZE);

	memmove(fresh + SIZE / 2 + 1, fresh + SIZE / 2, SIZE / 2);
	add_bytes(&b, SIZE + 1, true);
	assert_int_equal(finish(&b).copies, 2);
	assert_true(b.sent < CHUNK_MAX);
}

static void equal_chunks_are_copied_in_the_longest_runs(void **)
{
	struct bed b = bed_of(1);

	memset(old, 0, SIZE);
	memset(fresh, 0, 3 * SIZE);
	name_file(&b, SIZE);
	start_encoder(&b);
	add_bytes(&b, 3 * SIZE, true);
	assert_int_equal(finish(&b).copies, 3);
}

static void a_chunk_is_found_among_the_most_names(void **)
{
	struct bed b = bed_of(1);

	fill_noise(old, (size_t)8 * CODING_NAMES_MAX, 1);
	while (b.request.count < CODING_NAMES_MAX)
		name_file(&b, 8);
	start_encoder(&b);
	for (size_t i = CODING_NAMES_MAX; i > 0; i -= 100) {
		memcpy(fresh + b.added, old + offsets[i - 1], 8);
		add_bytes(&b, 8, true);
	}
	assert_int_equal(finish(&b).copied, b.added);
}

static void noise_hardly_grows(void **)
{
	for (size_t named = 0; named <= 1; named++) {
		struct bed b = bed_with_noise(named);
		fill_noise(fresh, 2 * ENCODER_ROOM, 2);
		add_bytes(&b, ENCODER_ROOM, false);
		add_bytes(&b, ENCODER_ROOM, true);
		finish(&b);
		assert_true(b.sent < b.added + b.added / 2000);
	}
}

static void little_is_held_back_without_a_flush(void **)
{
	struct bed b = bed_with_noise(0);

	while (b.added < SIZE) {
		add_bytes(&b, 4 * KIB, false);
		assert_true(b.added - decode(&b, b.sent).len < 16 * KIB);
	}
	finish(&b);
}

static void an_incomplete_chunk_waits_only_if_there_are_names(void **)
{
	struct bed b = bed_with_noise(SIZE);

	add_bytes(&b, offsets[3] - 1, false);
	assert_int_equal(flush_and_decode(&b, 0).len, offsets[2]);
	add_bytes(&b, 0, true);
	finish(&b);
	b = bed_with_noise(0);
	add_bytes(&b, 1, false);
	assert_int_equal(flush_and_decode(&b, 0).len, 1);
	finish(&b);
}

static void a_flush_reports_the_work_if_something_was_coded(void **)
{
	struct bed b = bed_with_noise(0);

	assert_int_equal(flush_and_decode(&b, 5).works, 0);
	add_bytes(&b, 1, false);
	assert_int_equal(flush_and_decode(&b, 6).work_us, 6);
	add_bytes(&b, 0, false);
	assert_int_equal(flush_and_decode(&b, 7).works, 1);
	add_bytes(&b, 1, true);
	assert_int_equal(flush_and_decode(&b, UINT64_C(1) << 32).work_us, UINT32_MAX);
	finish(&b);
}

static size_t cost_of_equal_files(bool are_private)
{
	struct bed b = bed_with_noise(0);

	for (size_t i = 0; i < 50; i++) {
		memcpy(fresh + b.added, old, 100);
		add_bytes(&b, 100, true);
		if (are_private)
			encoder_end_frame(b.encoder);
	}
	finish(&b);
	return b.sent;
}

static void files_are_compressed_together_only_within_a_frame(void **)
{
	assert_true(cost_of_equal_files(false) < 200);
	assert_true(cost_of_equal_files(true) > 5000);
}

/* ---- Random files ---- */

/* Stretches of noise, text and zeros. */
static void draw_bytes(struct bed *b, uint8_t *data, size_t len)
{
	static const uint8_t masks[] = {0xff, 0x43, 0};

	fill_noise(data, len, (uint32_t)rng_u64(&b->rng));
	for (size_t at = 0; at < len;) {
		uint8_t mask = masks[rng_below(&b->rng, countof(masks))];
		for (size_t end = at + draw_length(b, len - at); at < end; at++)
			data[at] &= mask;
	}
}

/* Fills `fresh` with the old bytes, which are kept, overwritten, pushed back or moved. */
static void draw_update(struct bed *b, size_t len)
{
	enum { KEEP, EDIT, INSERT, MOVE, KINDS };
	size_t old_len = offsets[b->request.count], from = 0;

	for (size_t at = 0, n; at < len; at += n) {
		uint32_t kind = rng_below(&b->rng, KINDS);
		n = draw_length(b, len - at);
		if (kind == MOVE)
			from = rng_below(&b->rng, (uint32_t)old_len + 1);
		if (kind == EDIT || kind == INSERT || from + n > old_len)
			draw_bytes(b, fresh + at, n);
		else
			memcpy(fresh + at, old + from, n);
		from += kind == INSERT ? 0 : n;
	}
}

/* Codes a file in random parts of up to `most` bytes. Some files end a frame, as private ones do.
 */
static void add_file(struct bed *b, size_t len, size_t most)
{
	for (bool is_last = false; !is_last;) {
		size_t n = draw_length(b, MIN(len, most) + 1) - 1;
		len -= n;
		is_last = len == 0 && rng_below(&b->rng, 2);
		add_bytes(b, n, is_last);
		if (rng_below(&b->rng, 4) == 0)
			encoder_flush(b->encoder, b->added);
	}
	if (rng_below(&b->rng, 2))
		encoder_end_frame(b->encoder);
}

/* Returns how many bytes were copied. */
static size_t check_random_update(uint64_t seed)
{
	struct bed b = bed_of(seed);
	size_t files = 1 + rng_below(&b.rng, FILES_MAX), sizes[FILES_MAX], total = 0, copied[2];

	for (size_t i = 0; i < files; i++) {
		sizes[i] = draw_length(&b, sizeof(old) / FILES_MAX) - 1;
		total += sizes[i];
		draw_bytes(&b, old + offsets[b.request.count], sizes[i]);
		name_file(&b, rng_below(&b.rng, 5) == 0 ? 0 : sizes[i]);
	}
	draw_update(&b, total);
	for (size_t pass = 0; pass < countof(copied); pass++) {
		b.added = b.sent = 0;
		start_encoder(&b);
		for (size_t i = 0; i < files; i++)
			add_file(&b, sizes[i], pass == 0 ? ENCODER_ROOM : CHUNK_MAX);
		copied[pass] = finish(&b).copied;
		decode(&b, rng_below(&b.rng, (uint32_t)b.sent));
	}
	/* Which chunks are found does not depend on how the input was cut. */
	assert_int_equal(copied[0], copied[1]);
	return copied[0];
}

static void what_was_coded_is_decoded_however_it_is_cut(void **)
{
	uint64_t seed = rng_mix(test_seed());
	size_t copied = 0;

	for (int i = 0; i < test_size(100, 5000); i++)
		copied += check_random_update(seed++);
	assert_true(copied > 0);
}

static void a_response_that_ends_at_any_byte_gives_a_prefix(void **)
{
	struct bed b = bed_with_noise(SIZE);
	size_t len = 0;

	memset(fresh + SIZE, 'x', SIZE);
	add_bytes(&b, SIZE, true);
	encoder_flush(b.encoder, 1);
	add_bytes(&b, 10, true);
	encoder_end_frame(b.encoder);
	add_bytes(&b, SIZE - 10, true);
	finish(&b);
	for (size_t end = 0; end <= b.sent; end++) {
		size_t before = len;
		len = decode(&b, end).len;
		assert_true(len >= before);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(for_a_slow_link_it_compresses_harder),
		cmocka_unit_test(an_unchanged_file_is_one_copy),
		cmocka_unit_test(an_insertion_costs_only_the_chunks_around_it),
		cmocka_unit_test(equal_chunks_are_copied_in_the_longest_runs),
		cmocka_unit_test(a_chunk_is_found_among_the_most_names),
		cmocka_unit_test(noise_hardly_grows),
		cmocka_unit_test(little_is_held_back_without_a_flush),
		cmocka_unit_test(an_incomplete_chunk_waits_only_if_there_are_names),
		cmocka_unit_test(a_flush_reports_the_work_if_something_was_coded),
		cmocka_unit_test(files_are_compressed_together_only_within_a_frame),
		cmocka_unit_test(what_was_coded_is_decoded_however_it_is_cut),
		cmocka_unit_test(a_response_that_ends_at_any_byte_gives_a_prefix),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
