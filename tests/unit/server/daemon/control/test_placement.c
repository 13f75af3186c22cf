/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "daemon/control/placement.h"

#include "unit/unit.h"

static struct partition_states parts;
static struct view *view;

static struct addr server(uint8_t i)
{
	return (struct addr){ip_from_v4((uint8_t[]){192, 0, 2, i}), 8471};
}

/* Server 0 is this one, slot 3 is empty, and server 4 owns nothing. Even partitions belong to 0 and
 * 1, odd ones to 1 and 2, and the last one to 2 alone. */
static int start(void **)
{
	memset(&parts, 0, sizeof(parts));
	view = view_new(5, 4);
	assert_non_null(view);
	view->replicas = 2;
	for (uint8_t i = 0; i < 5; i++)
		if (i != 3)
			view->members[i].id = server(i);
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		uint16_t *row = view->rows + 4 * p;
		row[0] = (uint16_t)(p % 2);
		row[1] = (uint16_t)(p % 2 + 1);
		row[2] = 2;
		row[3] = RING_NONE;
	}
	view->rows[4 * (TABLE_PARTITIONS - 1)] = 2;
	view->rows[4 * (TABLE_PARTITIONS - 1) + 1] = RING_NONE;
	return 0;
}

static int stop(void **)
{
	view_free(view);
	return 0;
}

static void assert_json(const json_t *value, const char *want)
{
	char *text = json_dumps(value, JSON_COMPACT);

	assert_string_equal(text, want);
	free(text);
}

static json_t *take(uint32_t first, uint32_t count)
{
	struct view *copy = placement_copy(view);
	json_t *object = placement_json(copy, &parts, first, count);

	assert_non_null(object);
	view_free(copy);
	return object;
}

static void all_are_counted(void **)
{
	partition_state_set(&parts, 0, PARTITION_PARTIAL);
	partition_state_set(&parts, 2, PARTITION_COMPLETE);
	partition_state_set(&parts, 4, PARTITION_COMPLETE);
	/* Other servers own these partitions. This one counts as keeping them, whatever it has. */
	partition_state_set(&parts, 7, PARTITION_COMPLETE);
	partition_state_set(&parts, 9, PARTITION_PARTIAL);
	json_t *object = take(0, 0);
	assert_json(object,
		"{\"total\":16384,\"replicas\":2,\"own\":{\"none\":16379,\"partial\":1,"
		"\"complete\":2,\"kept\":2},\"servers\":["
		"{\"address\":\"192.0.2.0\",\"port\":8471,\"partitions\":8192,\"self\":true},"
		"{\"address\":\"192.0.2.1\",\"port\":8471,\"partitions\":16383,\"self\":false},"
		"{\"address\":\"192.0.2.2\",\"port\":8471,\"partitions\":8192,\"self\":false}],"
		"\"partitions\":[],\"next\":0}");
	json_decref(object);
}

static void rows_come_in_pages(void **)
{
	partition_state_set(&parts, 7, PARTITION_PARTIAL);
	json_t *object = take(6, 2);
	assert_json(json_object_get(object, "partitions"),
		"[{\"partition\":6,\"state\":\"none\",\"owners\":[\"192.0.2.0:8471\","
		"\"192.0.2.1:8471\"]},{\"partition\":7,\"state\":\"partial\",\"owners\":["
		"\"192.0.2.1:8471\",\"192.0.2.2:8471\"]}]");
	assert_int_equal(json_integer_value(json_object_get(object, "next")), 8);
	json_decref(object);
	object = take(0, 100000);
	assert_int_equal(json_array_size(json_object_get(object, "partitions")), PLACEMENT_ROWS);
	assert_int_equal(json_integer_value(json_object_get(object, "next")), PLACEMENT_ROWS);
	json_decref(object);
	object = take(TABLE_PARTITIONS - 1, 10);
	assert_json(json_object_get(object, "partitions"),
		"[{\"partition\":16383,\"state\":\"none\",\"owners\":[\"192.0.2.2:8471\"]}]");
	assert_int_equal(json_integer_value(json_object_get(object, "next")), 0);
	json_decref(object);
}

static void who_is_alone_owns_all(void **)
{
	struct addr self = server(7);

	struct view *alone = placement_alone(&self);
	json_t *object = placement_json(alone, NULL, 3, 1);
	assert_json(object,
		"{\"total\":16384,\"replicas\":1,\"own\":{\"none\":0,\"partial\":0,"
		"\"complete\":16384,\"kept\":0},\"servers\":["
		"{\"address\":\"192.0.2.7\",\"port\":8471,\"partitions\":16384,\"self\":true}],"
		"\"partitions\":[{\"partition\":3,\"state\":\"complete\",\"owners\":["
		"\"192.0.2.7:8471\"]}],\"next\":4}");
	json_decref(object);
	view_free(alone);
}

static void what_was_said_becomes_json(void **)
{
	struct explanation x = {
		.partition = 7548,
		.count = 3,
		.replicas =
			{
				{.id = {ip_from_v4((uint8_t[]){192, 0, 2, 1}), 8471},
					.state = PEER_ALIVE,
					.self = true,
					.owner = true,
					.answered = true,
					.complete = true,
					.providers = 70000,
					.version = UINT64_C(0x018f1a2b3c4d0010),
					.left_ms = 59001},
				{.id = {ip_from_v4((uint8_t[]){192, 0, 2, 2}), 8471},
					.state = PEER_SUSPECT,
					.owner = true},
				{.id = {{{0x20, 0x01, 0x0d, 0xb8, [15] = 7}}, 9000},
					.state = PEER_LEAVING,
					.answered = true},
			},
	};
	json_t *object = placement_explained("abcd", &x);
	char *text = json_dumps(object, JSON_COMPACT);

	assert_string_equal(text,
		"{\"hash\":\"abcd\",\"partition\":7548,\"replicas\":["
		"{\"address\":\"192.0.2.1\",\"port\":8471,\"state\":\"alive\",\"self\":true,"
		"\"owner\":true,\"answered\":true,\"complete\":true,\"providers\":70000,"
		"\"version\":\"018f1a2b3c4d0010\",\"ttlSeconds\":59},"
		"{\"address\":\"192.0.2.2\",\"port\":8471,\"state\":\"suspect\",\"self\":false,"
		"\"owner\":true,\"answered\":false,\"complete\":false,\"providers\":0,"
		"\"version\":null,\"ttlSeconds\":0},"
		"{\"address\":\"2001:db8::7\",\"port\":9000,\"state\":\"leaving\",\"self\":false,"
		"\"owner\":false,\"answered\":true,\"complete\":false,\"providers\":0,"
		"\"version\":null,\"ttlSeconds\":0}]}");
	free(text);
	json_decref(object);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, start, stop)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(all_are_counted),
		TEST(rows_come_in_pages),
		TEST(who_is_alone_owns_all),
		TEST(what_was_said_becomes_json),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
