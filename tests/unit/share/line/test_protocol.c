/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/protocol.h"
#include "../../unit.h"

#define READS(reader, text, out) reader(text, strlen(text), out)

static void claims(void **state)
{
	static const char *const wrong[] = {"", "7", "7 ", "-7 1", "7 x", "7 1x", "7 4294967296",
		"99999999999999999999 1", "7 1 group=x", "7 1 seen=4294967296", "7 1 release=00"};
	char text[LINE_CLAIM_MAX];
	struct line_claim c;

	(void)state;
	line_write_claim(&(struct line_claim){.place = {INT64_MAX, UINT32_MAX, .is_leaf = true},
				 .if_idle = true},
		text);
	assert_string_equal(text, "9223372036854775807 4294967295 leaf idle");
	assert_true(line_read_claim(text, &c));
	assert_true(c.place.line == INT64_MAX && c.place.is_leaf && c.if_idle);
	assert_true(line_read_claim("7 2 other", &c));
	assert_true(c.place.line == 7 && c.place.number == 2 && !c.place.is_leaf && !c.if_idle);
	for (size_t i = 0; i < COUNT(wrong); i++)
		assert_false(line_read_claim(wrong[i], &c));
}

static void the_longest_claim_fits(void **state)
{
	const struct line_claim c = {{INT64_MAX, UINT32_MAX, UINT32_MAX, UINT32_MAX, true, true},
		true, true, {[31] = 9}, INT64_MAX, INT64_MAX};
	char text[LINE_CLAIM_MAX];
	struct line_claim read;

	(void)state;
	line_write_claim(&c, text);
	assert_true(line_read_claim(text, &read));
	assert_true(read.place.group == UINT32_MAX && read.place.seen == UINT32_MAX);
	assert_true(read.place.is_probe && read.in_release && read.release[31] == 9);
	assert_true(read.step == INT64_MAX && read.size == INT64_MAX);
}

static void the_longest_ticket_fits(void **state)
{
	struct line_ticket t = {
		{.line = INT64_MAX, .number = UINT32_MAX}, INT64_MAX, LINE_BEFORE, {{.port = 0}}};
	struct line_ticket read;

	(void)state;
	memset(t.before, 0xee, sizeof(t.before));
	char *text = line_write_ticket(&t);
	assert_true(strlen(text) < LINE_TEXT_MAX);
	assert_true(READS(line_read_ticket, text, &read));
	assert_true(read.count == LINE_BEFORE && read.total == INT64_MAX);
	assert_memory_equal(read.before, t.before, LINE_BEFORE * sizeof(t.before[0]));
	free(text);
}

static void wrong_tickets(void **state)
{
	static const char *const wrong[] = {"", "[]", "{}",
		"{\"line\":0,\"number\":1,\"totalBytes\":1,\"before\":[]}",
		"{\"line\":1,\"number\":4294967296,\"totalBytes\":1,\"before\":[]}",
		"{\"line\":1,\"number\":1,\"totalBytes\":-1,\"before\":[]}",
		"{\"line\":1,\"number\":1,\"totalBytes\":1,\"before\":7}",
		"{\"line\":1,\"number\":1,\"totalBytes\":1,\"before\":[7]}",
		"{\"line\":1,\"number\":1,\"totalBytes\":1,\"before\":[\"192.0.2.7\"]}",
		"{\"line\":1,\"number\":1,\"totalBytes\":1,\"before\":[\"example.org:80\"]}"};
	struct line_ticket t;

	(void)state;
	for (size_t i = 0; i < COUNT(wrong); i++)
		assert_false(READS(line_read_ticket, wrong[i], &t));
}

static void joins_and_statuses(void **state)
{
	struct line_join j = {.if_idle = true, .spoiled = 9};
	struct line_status s = {.role = LINE_FIRST,
		.place = {.line = 7, .number = 2},
		.size = 10,
		.total = 20,
		.is_slow = true,
		.zone = "b",
		.step = 4};
	char *text = line_write_join(&j);

	(void)state;
	assert_string_equal(text, "{\"ifIdle\":true,\"spoiled\":9,\"reason\":\"new\",\"bytes\":0}");
	free(text);
	assert_true(READS(line_read_join, "{\"member\":\"192.0.2.7:80\",\"later\":1}", &j));
	assert_true(j.member.port == 80 && !j.if_idle && j.spoiled == 0 && !j.knows_zones);
	assert_true(READS(line_read_join, "{\"zone\":\"\",\"reason\":\"far\"}", &j));
	assert_true(j.knows_zones && j.reason == LINE_FAR && !j.is_release);
	assert_false(READS(line_read_join, "{\"zone\":\"a b\"}", &j));
	assert_false(READS(line_read_join, "{\"file\":\"00\"}", &j));
	assert_false(READS(line_read_join, "{\"member\":1}", &j));
	text = line_write_status(&s);
	assert_true(READS(line_read_status, text, &s));
	assert_true(s.role == LINE_FIRST && s.place.number == 2 && s.size == 10 && s.is_slow);
	assert_true(strcmp(s.zone, "b") == 0 && s.step == 4);
	free(text);
	assert_false(
		READS(line_read_status, "{\"role\":\"head\",\"bytes\":-1,\"totalBytes\":1}", &s));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(claims),
		cmocka_unit_test(the_longest_claim_fits),
		cmocka_unit_test(the_longest_ticket_fits),
		cmocka_unit_test(wrong_tickets),
		cmocka_unit_test(joins_and_statuses),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
