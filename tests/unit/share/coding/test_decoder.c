/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/decoder.h"

#include <string.h>
#include <sys/param.h>

#include "unit/unit.h"

#define NAMES 10

/* The parts of a zstd frame (RFC 8878, 3.1.1). */
#define FRAME(window_log) 0x28, 0xb5, 0x2f, 0xfd, 0, ((window_log) - 10) << 3
#define RAW(len)          (len) << 3, 0, 0
#define REPEAT(len, byte) ((len) << 3 & 0xff) | 2, (len) >> 5 & 0xff, (len) >> 13, byte
#define END               1, 0, 0
/* A frame of zstd 0.7, with a window of 128 MiB. */
#define LEGACY_FRAME 0x27, 0xb5, 0x2f, 0xfd, 0, 0x88, 0x40, 0, 8, 2, 0, 0, 1, 0, 0, 0, 0

/* Each instruction is a block of its own. */
#define BE24(n)                         (n) >> 16 & 0xff, (n) >> 8 & 0xff, (n) % 256
#define INSTRUCTION(kind, count, value) RAW(8), kind, BE24(count), (value) >> 24, BE24(value)
#define DATA(count)                     INSTRUCTION(1, count, 0)
#define COPY(first, count)              INSTRUCTION(2, count, first)
#define WORK(us)                        INSTRUCTION(3, 0, us)

#define EXPECT(steps, ...)                                                                         \
	expect_steps(steps, (const uint8_t[]){__VA_ARGS__}, sizeof((const uint8_t[]){__VA_ARGS__}))

/* Prints the steps. Returns false after a bad step. */
static bool print_steps(FILE *out, struct decoder *d, const uint8_t *bytes, size_t len)
{
	for (;;) {
		const struct decoder_step step = decoder_next(d, &bytes, &len);

		switch (step.kind) {
		case DECODER_EMPTY: assert_int_equal(len, 0); return true;
		case DECODER_BAD: fputs("<bad>", out); return false;
		case DECODER_COPY: fprintf(out, "<copy %u+%u>", step.value, step.count); break;
		case DECODER_WORK: fprintf(out, "<work %u>", step.value); break;
		case DECODER_DATA:
			assert_true(step.count > 0);
			fwrite(step.data, 1, step.count, out);
		}
	}
}

/* The response arrives as `first` bytes, and then in parts of `each` bytes. Free the result. */
static char *steps_of(const uint8_t *bytes, size_t len, size_t first, size_t each)
{
	struct decoder *d = decoder_new(NAMES);
	char *text;
	size_t text_len;
	FILE *out = open_memstream(&text, &text_len);
	bool is_good = print_steps(out, d, bytes, first);

	for (size_t at = first; is_good && at < len; at += each)
		is_good = print_steps(out, d, bytes + at, MIN(each, len - at));
	fclose(out);
	decoder_free(d);
	return text;
}

static void expect_steps(const char *steps, const uint8_t *bytes, size_t len)
{
	for (size_t cut = 0; cut <= len; cut++) {
		char *text = steps_of(bytes, len, cut, cut == 0 ? 1 : len);
		assert_string_equal(text, steps);
		free(text);
	}
}

static void instructions_become_steps(void **)
{
	EXPECT("ab<copy 3+2><work 4000000000>c", FRAME(10), DATA(2), RAW(2), 'a', 'b', COPY(3, 2),
		WORK(4000000000), DATA(1), RAW(1), 'c', END);
	decoder_free(NULL);
}

static void a_response_may_have_several_frames(void **)
{
	EXPECT("ab", FRAME(10), DATA(2), RAW(1), 'a', END, FRAME(10), END, FRAME(10), RAW(1), 'b');
}

static void only_named_chunks_are_copied(void **)
{
	EXPECT("<copy 0+10>", FRAME(10), COPY(0, NAMES));
	EXPECT("<bad>", FRAME(10), COPY(1, NAMES));
	EXPECT("<bad>", FRAME(10), COPY(UINT32_MAX, 2));
}

static void instructions_that_bring_nothing_are_bad(void **)
{
	EXPECT("<bad>", FRAME(10), DATA(0));
	EXPECT("<bad>", FRAME(10), COPY(0, 0));
	EXPECT("<work 1><copy 0+1><work 2><bad>", FRAME(10), WORK(1), COPY(0, 1), WORK(2), WORK(3));
}

static void an_unknown_instruction_is_bad(void **)
{
	EXPECT("<bad>", FRAME(10), INSTRUCTION(0, 1, 0));
	EXPECT("<bad>", FRAME(10), INSTRUCTION(4, 1, 0));
}

static void other_bytes_than_zstd_are_bad(void **)
{
	EXPECT("<bad>", '<', 'h', 't', 'm', 'l', '>');
}

static void the_window_is_limited(void **)
{
	EXPECT("<work 1>", FRAME(CODING_ZSTD_LOG), WORK(1));
	EXPECT("<bad>", FRAME(CODING_ZSTD_LOG + 1), WORK(1));
}

static void a_legacy_frame_is_bad_wherever_it_begins(void **)
{
	EXPECT("<bad>", LEGACY_FRAME);
	EXPECT("<work 1><bad>", FRAME(10), WORK(1), END, LEGACY_FRAME);
	EXPECT("<bad>", 0x28, LEGACY_FRAME);
	/* The longest header, with a reserved bit, and without its last byte. */
	EXPECT("<bad>", 0x28, 0xb5, 0x2f, 0xfd, 0xcb, [17] = LEGACY_FRAME);
}

static void a_long_block_comes_out_without_further_input(void **)
{
	static const uint8_t response[] = {FRAME(17), DATA(131072), REPEAT(131072, 'x')};
	char *text = steps_of(response, sizeof(response), sizeof(response), 1);

	assert_int_equal(strspn(text, "x"), 131072);
	assert_int_equal(strlen(text), 131072);
	free(text);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(instructions_become_steps),
		cmocka_unit_test(a_response_may_have_several_frames),
		cmocka_unit_test(only_named_chunks_are_copied),
		cmocka_unit_test(instructions_that_bring_nothing_are_bad),
		cmocka_unit_test(an_unknown_instruction_is_bad),
		cmocka_unit_test(other_bytes_than_zstd_are_bad),
		cmocka_unit_test(the_window_is_limited),
		cmocka_unit_test(a_legacy_frame_is_bad_wherever_it_begins),
		cmocka_unit_test(a_long_block_comes_out_without_further_input),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
