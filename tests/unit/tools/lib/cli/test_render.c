/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "base/exitcode.h"
#include "cli/cells.h"
#include "cli/render.h"

static const enum output outputs[] = {OUTPUT_TABLE, OUTPUT_PLAIN, OUTPUT_JSON};

static enum tone port_tone(const char *text)
{
	return text[0] == '0' ? TONE_BAD : TONE_GOOD;
}

static json_t *nothing(const json_t *, const char *)
{
	return NULL;
}

static const struct column columns[] = {
	{.key = "hash", .title = "HASH"},
	{.key = "port", .title = "PORT", .right = true, .tone = port_tone},
	{.key = "ttl", .title = "LEFT", .only = OUTPUT_TABLE, .value = cell_duration},
	{.key = "ttl", .only = OUTPUT_PLAIN},
	{.key = "good", .title = "GOOD"},
	{.key = "hash", .title = "NONE", .value = nothing},
	{},
};

static json_t *row(const char *hash, int port, int ttl)
{
	return json_pack("{s:s, s:i, s:i, s:b, s:i}", "hash", hash, "port", port, "ttl", ttl,
		"good", true, "hidden", 7);
}

/* Shows something, and returns the exit status. */
typedef int shows(struct console *c);

static int show_rows(struct console *c)
{
	return render_rows(c, columns, "rows",
		json_pack("{s:[o, o, {s:n}], s:s}", "rows", row("deadbeef", 8000, 61),
			row("00", 0, 5), "hash", "more", "said"),
		5);
}

static int show_sheet(struct console *c)
{
	static const struct column lines[] = {{.key = "health", .title = "state"},
		{.key = "left", .title = "time", .value = cell_duration}, {.key = "reasons"},
		{.key = "missing"}, {.key = "null"}, {}};

	return render_sheet(c, lines,
		json_pack("{s:[s, s], s:s, s:n, s:i, s:i}", "reasons", "disk", "clock", "health",
			"degraded", "null", "left", 61, "hidden", -7),
		5);
}

static int show_events(struct console *c)
{
	static const struct column event[] = {{.key = "what"}, {.key = "port"}, {}};

	assert_int_equal(
		render_event(c, event, json_pack("{s:s, s:i}", "what", "came", "port", -7)), 0);
	return render_event(c, event, json_pack("{s:s}", "what", "went"));
}

static int show_document(struct console *c)
{
	return render_document(c, json_pack("{s:[i]}", "a", 1), 5);
}

static void assert_shown(enum output output, shows *show, int status, const char *expected)
{
	struct console c;
	char *text = NULL;
	size_t size = 0;

	console_init(&c, "prog");
	c.out = open_memstream(&text, &size);
	c.output = output;
	assert_int_equal(show(&c), status);
	fclose(c.out);
	assert_string_equal(text, expected);
	free(text);
}

static void objects_are_rows(void **)
{
	assert_shown(OUTPUT_TABLE, show_rows, 5,
		"HASH      PORT  LEFT   GOOD  NONE\n"
		"deadbeef  8000  1m 1s  yes   -\n"
		"00           0  5s     yes   -\n"
		"-            -  -      -     -\n");
	assert_shown(OUTPUT_PLAIN, show_rows, 5,
		"deadbeef 8000 61 yes -\n"
		"00 0 5 yes -\n"
		"- - - - -\n");
	assert_shown(OUTPUT_JSON, show_rows, 5,
		"{\n  \"rows\": [\n"
		"    {\n      \"hash\": \"deadbeef\",\n      \"port\": 8000,\n"
		"      \"ttl\": 61,\n      \"good\": true,\n      \"hidden\": 7\n    },\n"
		"    {\n      \"hash\": \"00\",\n      \"port\": 0,\n"
		"      \"ttl\": 5,\n      \"good\": true,\n      \"hidden\": 7\n    },\n"
		"    {\n      \"hash\": null\n    }\n  ],\n  \"more\": \"said\"\n}\n");
}

static void fields_are_lines(void **)
{
	assert_shown(OUTPUT_TABLE, show_sheet, 5,
		"state    degraded\n"
		"time     1m 1s\n"
		"reasons  disk\n"
		"reasons  clock\n");
	assert_shown(OUTPUT_PLAIN, show_sheet, 5,
		"health=degraded\nleft=1m 1s\nreasons=disk\nreasons=clock\n");
	assert_shown(OUTPUT_JSON, show_sheet, 5,
		"{\n  \"reasons\": [\n    \"disk\",\n    \"clock\"\n  ],\n"
		"  \"health\": \"degraded\",\n  \"null\": null,\n  \"left\": 61,\n"
		"  \"hidden\": -7\n}\n");
}

static void events_are_shown_at_once(void **)
{
	assert_shown(OUTPUT_TABLE, show_events, 0, "came -7\nwent -\n");
	assert_shown(OUTPUT_PLAIN, show_events, 0, "came -7\nwent -\n");
	assert_shown(OUTPUT_JSON, show_events, 0,
		"{\"what\":\"came\",\"port\":-7}\n{\"what\":\"went\"}\n");
}

static void some_documents_are_for_programs(void **)
{
	assert_shown(OUTPUT_TABLE, show_document, 5, "");
	assert_shown(OUTPUT_JSON, show_document, 5, "{\n  \"a\": [\n    1\n  ]\n}\n");
}

static int show_none(struct console *c)
{
	struct renderer r;

	render_start(&r, c, columns, "rows");
	json_object_set_new(r.document, "more", json_integer(1));
	return render_end(&r, 0);
}

static void without_a_row_there_is_no_head(void **)
{
	assert_shown(OUTPUT_TABLE, show_none, 0, "");
	assert_shown(OUTPUT_PLAIN, show_none, 0, "");
	assert_shown(OUTPUT_JSON, show_none, 0, "{\n  \"rows\": [],\n  \"more\": 1\n}\n");
}

/* Shows a row as on a terminal with colours. */
static int show_on_terminal(struct console *c)
{
	struct renderer r;

	render_start(&r, c, columns, "rows");
	r.terminal = r.colour = r.table.bold = true;
	render_row(&r, row("a\nb\033[31mc\xc2\x9b", 80, 0));
	return render_end(&r, 0);
}

/* The colour leaves out the padding, and the text brings no escapes of its own. */
static void a_terminal_has_colours(void **)
{
	assert_shown(OUTPUT_TABLE, show_on_terminal, 0,
		"\033[1mHASH\033[0m         \033[1mPORT\033[0m  \033[1mLEFT\033[0m  "
		"\033[1mGOOD\033[0m  \033[1mNONE\033[0m\n"
		"a?b?[31mc??    \033[32m80\033[0m  0s    yes   -\n");
}

static int show_bytes(struct console *c)
{
	static const struct column name[] = {{.key = "name", .is_local_path = true}, {}};

	return render_event(
		c, name, json_pack("{s:o}", "name", render_text(c, "a\xff\xc3\xa9\n\033")));
}

/* Text that is not UTF-8 does not break the document, and people get its bytes. */
static void names_may_have_any_bytes(void **)
{
	assert_shown(OUTPUT_PLAIN, show_bytes, 0, "a\xff\xc3\xa9?\033\n");
	assert_shown(OUTPUT_JSON, show_bytes, 0, "{\"name\":\"a?\xc3\xa9\\n\\u001B\"}\n");
}

static int show_foreign_text(struct console *c)
{
	static const struct column why[] = {{.key = "why"}, {}};

	return render_event(c, why, json_pack("{s:s}", "why", "a\033[2J\b\t\xc2\x9b\xc3\xa9"));
}

/* A pipe often ends at a terminal, or in the log of a CI job. */
static void other_text_has_no_controls_in_a_pipe_either(void **)
{
	assert_shown(OUTPUT_PLAIN, show_foreign_text, 0, "a?[2J????\xc3\xa9\n");
}

static int show_no_document(struct console *c)
{
	return render_document(c, NULL, 0);
}

static int show_no_rows(struct console *c)
{
	return render_rows(c, columns, "rows", NULL, 0);
}

static int show_no_sheet(struct console *c)
{
	return render_sheet(c, columns, NULL, 0);
}

/* One row of several is missing. */
static int show_no_row(struct console *c)
{
	struct renderer r;

	render_start(&r, c, columns, "rows");
	render_row(&r, NULL);
	render_row(&r, row("00", 0, 5));
	return render_end(&r, 0);
}

/* What is shown then is not whole, which the exit status has to say. */
static void nothing_is_no_memory(void **)
{
	static shows *const all[] = {show_no_rows, show_no_sheet, show_no_row};

	assert_shown(OUTPUT_JSON, show_no_document, EXIT_FAILED, "");
	for (size_t i = 0; i < countof(outputs) * countof(all); i++) {
		char text[500] = "";
		struct console c;

		console_init(&c, "prog");
		c.out = fmemopen(text, sizeof(text), "w");
		c.output = outputs[i % countof(outputs)];
		assert_int_equal(all[i / countof(outputs)](&c), EXIT_FAILED);
		assert_string_equal(c.fault.message, "out of memory");
		fclose(c.out);
		if (c.output == OUTPUT_JSON)
			assert_string_equal(text, "");
	}
}

static void a_full_disk_is_told(void **)
{
	static shows *const all[] = {show_rows, show_sheet, show_events};
	struct console c;

	for (size_t i = 0; i < countof(outputs) * countof(all); i++) {
		console_init(&c, "prog");
		c.out = fopen("/dev/full", "w");
		c.output = outputs[i % countof(outputs)];
		if (all[i / countof(outputs)] == show_events)
			render_event(&c, columns, row("00", 0, 0));
		else
			assert_int_equal(all[i / countof(outputs)](&c), EXIT_FAILED);
		assert_string_equal(c.fault.message, "standard output: No space left on device");
		fclose(c.out);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(objects_are_rows),
		cmocka_unit_test(fields_are_lines),
		cmocka_unit_test(events_are_shown_at_once),
		cmocka_unit_test(some_documents_are_for_programs),
		cmocka_unit_test(without_a_row_there_is_no_head),
		cmocka_unit_test(a_terminal_has_colours),
		cmocka_unit_test(names_may_have_any_bytes),
		cmocka_unit_test(other_text_has_no_controls_in_a_pipe_either),
		cmocka_unit_test(nothing_is_no_memory),
		cmocka_unit_test(a_full_disk_is_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
