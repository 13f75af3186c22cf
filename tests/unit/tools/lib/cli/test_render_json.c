/* SPDX-License-Identifier: BSD-2-Clause */
/* Prints random documents piece by piece. Jansson is the reference. */
#include "cli/render.h"

#include <string.h>
#include <unistd.h>

#include "unit/test_seed.h"
#include "unit/unit.h"
#include "base/exitcode.h"
#include "base/rng.h"

#define DEPTH_MAX 4

static struct rng rng;

static json_t *print_random(struct renderer *r, int depth);

static json_t *print_members(struct renderer *r, int depth, bool is_list)
{
	static const char *const keys[] = {"hash", "a", "", "ttlSeconds"};
	json_t *whole = is_list ? json_array() : json_object();
	size_t count = depth < DEPTH_MAX ? rng_below(&rng, countof(keys) + 1) : 0;

	render_json(r, is_list ? "[" : "{");
	for (size_t i = 0; i < count; i++) {
		if (is_list) {
			json_array_append_new(whole, print_random(r, depth + 1));
			continue;
		}
		render_json(r, "s:", keys[i]);
		json_object_set_new(whole, keys[i], print_random(r, depth + 1));
	}
	render_json(r, is_list ? "]" : "}");
	return whole;
}

/* Returns what it has printed. */
static json_t *print_random(struct renderer *r, int depth)
{
	static char word[3 * BUFSIZ];
	size_t len = rng_below(&rng, rng_below(&rng, 8) ? 70 : sizeof(word));
	unsigned number = (unsigned)rng_u64(&rng);
	json_t *value;

	number >>= rng_below(&rng, 32);
	switch (rng_below(&rng, 6)) {
	case 0:
		memset(word, 'w', len);
		word[len] = '\0';
		render_json(r, "s", word);
		return json_string(word);
	case 1:
		render_json(r, "{s:u, s:[]}", "n", number, "none");
		return json_pack("{s:I, s:[]}", "n", (json_int_t)number, "none");
	case 2: value = json_pack("{s:[s, b, {}], s:n}", "k\n", "\n", true, "none"); break;
	case 3: value = json_string("a \"b\"\\\n\xc2\x9b ä \xf0\x9f\x98\x80"); break;
	default: return print_members(r, depth, number % 2);
	}
	render_json(r, "o", json_incref(value));
	return value;
}

static void print_reference(FILE *out, json_t *document, size_t flags)
{
	json_dumpf(document, out, flags);
	fputc('\n', out);
	json_decref(document);
}

static void expect_janssons_bytes(const char *list, int count)
{
	char *got, *expected;
	size_t got_len, expected_len;
	struct console c = {.out = open_memstream(&got, &got_len), .output = OUTPUT_JSON};
	FILE *reference = open_memstream(&expected, &expected_len);
	size_t escapes = isatty(STDOUT_FILENO) ? JSON_ENSURE_ASCII : 0;
	json_t *rows = json_array();
	struct renderer r;

	render_start(&r, &c, NULL, list);
	for (int i = 0; i < count; i++) {
		json_t *row = print_members(&r, 0, false);

		if (list)
			json_array_append_new(rows, row);
		else
			print_reference(reference, row, JSON_COMPACT | escapes);
		if (rng_below(&rng, 4) == 0)
			assert_int_equal(render_flush(&r), EXIT_DONE);
	}
	if (list) {
		json_object_set_new(r.document, "more", json_pack("[i]", 1));
		print_reference(reference, json_pack("{s:O, s:[i]}", list, rows, "more", 1),
			JSON_INDENT(2) | escapes);
	}
	assert_int_equal(render_end(&r, EXIT_DONE), EXIT_DONE);
	fclose(c.out);
	fclose(reference);
	assert_int_equal(got_len, expected_len);
	assert_true(memcmp(got, expected, got_len) == 0);
	json_decref(rows);
	free(got);
	free(expected);
}

static void documents_and_lines_have_janssons_bytes(void **)
{
	for (int count = 0; count < 30; count++) {
		expect_janssons_bytes("results", count);
		expect_janssons_bytes(NULL, count);
	}
}

static void a_missing_value_is_an_error(void **)
{
	struct console c = {.out = stdout, .output = OUTPUT_JSON};
	struct renderer r;

	render_start(&r, &c, NULL, NULL);
	render_json(&r, "{s:o}", "file", (json_t *)NULL);
	assert_int_equal(c.fault.status, EXIT_FAILED);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(documents_and_lines_have_janssons_bytes),
		cmocka_unit_test(a_missing_value_is_an_error),
	};

	rng_init(&rng, test_seed());
	return cmocka_run_group_tests(tests, NULL, NULL);
}
