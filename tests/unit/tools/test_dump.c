/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <stdlib.h>
#include <string.h>

#include "unit/test_seed.h"
#include "base/exitcode.h"
#include "base/rng.h"
#include "tools/dhtctl/dump.h"

#define TIME_MS UINT64_C(1764000000123)
#define NOW_MS  UINT64_C(1764000500000)
#define ITEMS   3000

static const struct dump_head head = {
	.time_ms = TIME_MS, .cluster = "lab \"one\"", .server = "192.0.2.1:8470"};

static struct rng rng;
static struct dump_writer writer;
static struct dump_reader reader;
static struct fault fault;

/* ---- Files in memory ---- */

struct bytes {
	char *p;
	size_t len;
};

static struct record_item random_item(void)
{
	struct record_item item = {.hash_len = (uint8_t)(1 + rng_below(&rng, 64))};
	uint8_t v4[4];

	for (size_t i = 0; i < sizeof(item.hash); i++)
		item.hash[i] = (uint8_t)rng_below(&rng, 256);
	for (size_t i = 0; i < sizeof(item.record.ip.b); i++)
		item.record.ip.b[i] = (uint8_t)rng_below(&rng, 256);
	memcpy(v4, item.record.ip.b, sizeof(v4));
	if (rng_below(&rng, 2))
		item.record.ip = ip_from_v4(v4);
	item.record.port = (uint16_t)rng_below(&rng, 65536);
	item.record.version = rng_u64(&rng);
	item.record.expiry_ms = TIME_MS + rng_below(&rng, 100000000);
	return item;
}

static struct bytes write_items(
	enum dump_format format, const struct record_item *items, size_t count)
{
	struct bytes b = {};
	FILE *file = open_memstream(&b.p, &b.len);

	assert_non_null(file);
	dump_begin(&writer, file, format, &head);
	for (size_t i = 0; i < count; i++)
		dump_add(
			&writer, (struct span){items[i].hash, items[i].hash_len}, &items[i].record);
	dump_end(&writer);
	assert_int_equal(fclose(file), 0);
	return b;
}

static struct bytes write_random(enum dump_format format, struct record_item *items, size_t count)
{
	for (size_t i = 0; i < count; i++)
		items[i] = random_item();
	return write_items(format, items, count);
}

/* Returns the number of records, or -1 with a fault. */
static long read_bytes(const char *p, size_t len, bool partial, struct record_item *items)
{
	/* fmemopen() cannot open an empty file. */
	FILE *file = len ? fmemopen((void *)(uintptr_t)p, len, "r") : fopen("/dev/null", "r");
	struct record_item item;
	long count = 0;
	int found = -1;

	fault = (struct fault){};
	assert_non_null(file);
	if (dump_open(&reader, file, "FILE", DUMP_ANY, partial, NOW_MS, &fault) == 0)
		while ((found = dump_next(&reader, &item, &fault)) == 1) {
			if (items)
				items[count] = item;
			count++;
		}
	fclose(file);
	assert_int_equal(found < 0, fault.status != 0);
	return found < 0 ? -1 : count;
}

static long read_text(const char *text, bool partial)
{
	return read_bytes(text, strlen(text), partial, NULL);
}

static void same(const struct record_item *a, const struct record_item *b)
{
	assert_int_equal(a->hash_len, b->hash_len);
	assert_memory_equal(a->hash, b->hash, a->hash_len);
	assert_memory_equal(a->record.ip.b, b->record.ip.b, sizeof(a->record.ip.b));
	assert_int_equal(a->record.port, b->record.port);
	assert_true(a->record.version == b->record.version);
	assert_true(a->record.expiry_ms == b->record.expiry_ms);
}

/* ---- Both forms ---- */

static void what_was_written_is_read(enum dump_format format, size_t count)
{
	static struct record_item items[ITEMS], again[ITEMS];
	struct bytes b = write_random(format, items, count);

	assert_int_equal(read_bytes(b.p, b.len, false, again), count);
	for (size_t i = 0; i < count; i++)
		same(&items[i], &again[i]);
	assert_true(reader.head.time_ms == TIME_MS);
	free(b.p);
}

static void both_are_read_as_they_were_written(void **)
{
	for (size_t i = 0; i < 50; i++) {
		what_was_written_is_read(DUMP_NDJSON, i);
		what_was_written_is_read(DUMP_COMPACT, i);
	}
	what_was_written_is_read(DUMP_NDJSON, ITEMS);
	what_was_written_is_read(DUMP_COMPACT, ITEMS);
}

static void both_have_the_same_digest(void **)
{
	static struct record_item items[100];
	struct bytes a = write_random(DUMP_NDJSON, items, 100);
	uint64_t digest = writer.sum.digest;
	struct bytes b = write_items(DUMP_COMPACT, items, 100);

	assert_true(writer.sum.digest == digest);
	free(a.p);
	free(b.p);
}

static void cut_short_is_noticed_at_every_byte(void **)
{
	struct record_item items[5];

	for (enum dump_format format = DUMP_NDJSON; format <= DUMP_COMPACT; format++) {
		struct bytes b = write_random(format, items, countof(items));
		/* The line end of the last line may be missing. */
		size_t whole = b.len - (format == DUMP_NDJSON);
		for (size_t len = 0; len < whole; len++)
			assert_int_equal(read_bytes(b.p, len, false, NULL), -1);
		assert_int_equal(read_bytes(b.p, whole, false, NULL), countof(items));
		free(b.p);
	}
}

/* Reading a changed file never gives other records than the original ones, except that a name in
 * its head may differ. */
static void changes_are_noticed(void **)
{
	struct record_item items[5], again[64];

	for (enum dump_format format = DUMP_NDJSON; format <= DUMP_COMPACT; format++) {
		struct bytes b = write_random(format, items, countof(items));
		for (int i = test_size(4000, 20000); i > 0; i--) {
			size_t at = rng_below(&rng, (uint32_t)b.len);
			char was = b.p[at];
			b.p[at] = (char)rng_below(&rng, 256);
			if (read_bytes(b.p, b.len, false, again) >= 0)
				for (size_t k = 0; k < countof(items); k++)
					same(&items[k], &again[k]);
			b.p[at] = was;
		}
		free(b.p);
	}
}

static void more_behind_its_end_is_noticed(void **)
{
	struct record_item items[5];

	for (enum dump_format format = DUMP_NDJSON; format <= DUMP_COMPACT; format++) {
		struct bytes b = write_random(format, items, countof(items));
		char *twice = malloc(2 * b.len);
		assert_non_null(twice);
		memcpy(twice, b.p, b.len);
		memcpy(twice + b.len, b.p, b.len);
		assert_int_equal(read_bytes(twice, 2 * b.len, false, NULL), -1);
		assert_non_null(strstr(fault.message, "more data follows the end of the export"));
		free(twice);
		free(b.p);
	}
}

static void a_part_may_be_taken_for_what_it_is(void **)
{
	static struct record_item items[ITEMS];
	struct bytes b = write_random(DUMP_COMPACT, items, ITEMS);
	long found = read_bytes(b.p, b.len - 30, true, NULL);

	assert_true(found > 0 && found < ITEMS);
	assert_int_equal(read_bytes(b.p, b.len - 8, true, NULL), ITEMS);
	assert_int_equal(read_bytes(b.p, b.len - 8, false, NULL), -1);
	assert_string_equal(fault.code, "cutShort");
	free(b.p);
}

static long lines_of(const char *p, size_t len)
{
	long n = 0;

	for (size_t i = 0; i < len; i++)
		n += p[i] == '\n';
	return n;
}

/* Reads a part of a file, which may end anywhere. */
static void a_part_of_lines_may_end_anywhere(void **)
{
	struct record_item items[5];
	struct bytes b = write_random(DUMP_NDJSON, items, countof(items));

	for (size_t len = 0; len <= b.len; len++) {
		/* A line that only lacks its line end is complete. */
		long lines = lines_of(b.p, len + (len < b.len && b.p[len] == '\n'));
		long records = lines < 2 ? 0 : lines - 1 < 5 ? lines - 1 : 5;
		assert_int_equal(read_bytes(b.p, len, true, NULL), records);
	}
	free(b.p);
}

/* ---- NDJSON ---- */

#define HEAD                                                                                       \
	"{\"format\":\"dht\",\"version\":1,\"cluster\":\"c\",\"time\":"                            \
	"\"2025-11-24T16:00:00.123Z\",\"server\":\"s\"}\n"
#define RECORD "{\"hash\":\"aa\",\"ip\":\"192.0.2.7\",\"port\":80,\"ttl\":9.5}\n"

static void the_lines_are_these(void **)
{
	struct record_item items[2] = {
		{.hash_len = 2, .hash = {0xab, 0xcd}, .record = {.port = 80, .version = 0x10}},
		{.hash_len = 1, .hash = {0xef}, .record = {.port = 0, .version = 0x11}},
	};

	items[0].record.ip = ip_from_v4((const uint8_t[]){192, 0, 2, 7});
	items[0].record.expiry_ms = TIME_MS + 1800050;
	items[1].record.ip = (struct ip){{0x20, 1, 0xd, 0xb8, [15] = 7}};
	items[1].record.expiry_ms = TIME_MS + 1000;
	struct bytes b = write_items(DUMP_NDJSON, items, 2);
	assert_string_equal(b.p,
		"{\"format\": \"dht\", \"version\": 1, \"cluster\": \"lab \\\"one\\\"\", "
		"\"time\": \"2025-11-24T16:00:00.123Z\", \"server\": \"192.0.2.1:8470\"}\n"
		"{\"hash\": \"abcd\", \"ip\": \"192.0.2.7\", \"port\": 80, \"ttl\": 1800.050, "
		"\"version\": \"0000000000000010\"}\n"
		"{\"hash\": \"ef\", \"ip\": \"2001:db8::7\", \"port\": 0, \"ttl\": 1.000, "
		"\"version\": \"0000000000000011\", \"withdrawn\": true}\n"
		"{\"records\": 2, \"digest\": \"b166ddc8c64221b6\"}\n");
	free(b.p);
}

static void a_person_may_write_it(void **)
{
	struct record_item item;
	const char line[] = " {\"ttl\": 60, \"note\": [1], \"port\": 80, \"ip\": \"192.0.2.7\", "
			    "\"hash\": \"AABB\"}\r\n\n  \n";

	assert_int_equal(read_bytes(line, sizeof(line) - 1, true, &item), 1);
	assert_true(item.record.version == 0);
	assert_true(item.record.expiry_ms == NOW_MS + 60000);
	assert_int_equal(item.hash_len, 2);
	assert_int_equal(read_text(HEAD RECORD RECORD, true), 2);
	assert_int_equal(read_text(HEAD "{\"hash\":\"aa\",\"ip\":\"192.0.2.7\",\"port\":80,"
					"\"ttl\":9,\"withdrawn\":true}",
				 true),
		1);
	assert_int_equal(read_text(HEAD RECORD "{\"records\": 7}", true), 1);
	assert_int_equal(read_text("", true), 0);
}

static void expect_fault(const char *text, bool partial, const char *message)
{
	assert_int_equal(read_text(text, partial), -1);
	assert_string_equal(fault.message, message);
	assert_int_equal(fault.status, EXIT_FAILED);
}

/* A space at its start makes a line differ from an export's, but leaves its meaning. */
static void expect_same_with_a_space(const char *spaced)
{
	struct record_item plain, with_space;
	long count = read_bytes(spaced + 1, strlen(spaced + 1), true, &plain);

	assert_int_equal(read_bytes(spaced, strlen(spaced), true, &with_space), count);
	if (count == 1)
		same(&plain, &with_space);
}

static void a_line_means_the_same_however_it_is_spaced(void **)
{
	static const char *const values[][5] = {
		{"ab01", "192.0.2.7", "80", "1.500", "\"0000000000000a10\""},
		{"ab01", "2001:db8::7", "0", "0.000", "\"0000000000000a11\", \"withdrawn\": true"},
		{"", "::", "65535", "279710976210.655", "\"ffffffffffffffff\""},
		{"ff", "::", "65536", "279710976210.656", "\"fffffffffffffffe\""},
		{"ff", "::", "1", "281474976710.656", "\"fffffffffffffffe\""},
		{"ff", "::", "1", "18446744073709551.615", "\"fffffffffffffffe\""}};
	char line[200];

	for (size_t i = 0; i < countof(values); i++) {
		const char *const *v = values[i];

		snprintf(line, sizeof(line),
			" {\"hash\": \"%s\", \"ip\": \"%s\", \"port\": %s, \"ttl\": %s, "
			"\"version\": %s}\n",
			v[0], v[1], v[2], v[3], v[4]);
		expect_same_with_a_space(line);
		for (char *at = line + 2; at[1]; at++) {
			char was = *at;

			for (const char *c = "019aFgx-+.e \"\\,:}"; *c; c++) {
				*at = *c;
				expect_same_with_a_space(line);
			}
			*at = was;
		}
	}
}

static void faults_name_their_place(void **)
{
	expect_fault("", false,
		"FILE:1:1: the first line is not the header {\"format\": \"dht\", \"version\": 1, "
		"…}");
	expect_fault(
		HEAD RECORD, false, "FILE:3: the export is cut short: its last line is missing");
	expect_fault(HEAD RECORD "{\"records\":2,\"digest\":\"0000000000000000\"}", false,
		"FILE:3: the export should have 2 records, but has 1");
	expect_fault(HEAD RECORD "{\"records\":1,\"digest\":\"0000000000000000\"}", false,
		"FILE:3: the digest does not match the records, so the export was changed");
	expect_fault(HEAD "{\"records\":-1,\"digest\":\"0000000000000000\"}", false,
		"FILE:2:2: records is not a whole number");
	expect_fault(HEAD "[1]\n", true, "FILE:2:1: the line is not a JSON object");
	expect_fault(HEAD "{\"hash\":\"a\",\"ip\":\"192.0.2.7\",\"port\":80,\"ttl\":9}", true,
		"FILE:2:2: hash does not have 2 to 128 hexadecimal digits");
	expect_fault(HEAD "{\"hash\":\"aa\",\"ip\":\"x\",\"port\":80,\"ttl\":9}", true,
		"FILE:2:14: ip is not an address");
	expect_fault(HEAD "{\"hash\":\"aa\",\"ip\":\"::2\",\"port\":65536,\"ttl\":9}", true,
		"FILE:2:25: port is not a number from 0 to 65535");
	expect_fault(HEAD "{\"hash\":\"aa\",\"ip\":\"::2\",\"port\":1,\"ttl\":-1}", true,
		"FILE:2:34: ttl is not a number of seconds");
	expect_fault(HEAD "{\"hash\":\"aa\",\"ip\":\"::2\",\"port\":1}", true,
		"FILE:2:1: ttl is not a number of seconds");
	expect_fault(HEAD "{\"hash\":\"aa\",\"ip\":\"::2\",\"port\":1,\"ttl\":1,\"version\":1}",
		true, "FILE:2:42: version does not have 16 hexadecimal digits");
	expect_fault(HEAD "{\"hash\":\"aa\",\"ip\":\"::2\",\"port\":1,\"ttl\":1,"
			  "\"version\":\"0000000000000001\"}",
		true,
		"FILE:2:42: version and withdrawn contradict each other: only a withdrawn record "
		"has an odd version");
	expect_fault("{\"format\":\"dht\",\"version\":2}", false,
		"FILE:1:17: the export's version is not 1");
	expect_fault("{\"format\":\"dht\",\"version\":1,\"time\":\"today\"}", true,
		"FILE:1:29: time is not a date and time of RFC 3339");
	expect_fault("DHTDUMP2........", false,
		"FILE: offset 0: it is not a compact export of this version");
	expect_fault("DHTDUMP1", false, "FILE: offset 8: the export is cut short here");
}

static void the_other_format_is_named(void **)
{
	char text[] = "DHTDUMP1";
	FILE *file = fmemopen(text, sizeof(text), "r");
	struct dump_reader *r = malloc(sizeof(*r));
	struct fault f = {};

	assert_non_null(r);
	assert_int_equal(dump_open(r, file, "FILE", DUMP_NDJSON, false, 0, &f), EXIT_FAILED);
	assert_string_equal(f.message, "FILE: this is a compact export");
	fclose(file);
	free(r);
}

/* A byte order mark at the start, CRLF, and blank lines at the end. */
static void as_editors_and_windows_save_it(void **)
{
	struct record_item items[3], again[3];
	struct bytes b = write_random(DUMP_NDJSON, items, 3);
	char *text = calloc(2, b.len + 16);
	size_t len = 3;

	assert_non_null(text);
	memcpy(text, "\xef\xbb\xbf", 3);
	for (size_t i = 0; i < b.len; i++) {
		if (b.p[i] == '\n')
			text[len++] = '\r';
		text[len++] = b.p[i];
	}
	memcpy(text + len, "\r\n\r\n", 4);
	assert_int_equal(read_bytes(text, len + 4, false, again), 3);
	for (size_t i = 0; i < 3; i++)
		same(&items[i], &again[i]);
	/* UTF-16, with and without a byte order mark. */
	for (size_t i = 0; i < b.len; i++) {
		text[2 + 2 * i] = b.p[i];
		text[3 + 2 * i] = '\0';
	}
	memcpy(text, "\xff\xfe", 2);
	for (size_t skip = 0; skip <= 2; skip += 2) {
		assert_int_equal(read_bytes(text + skip, 2 * b.len, false, NULL), -1);
		assert_string_equal(fault.message, "FILE:1: it is UTF-16 text: save it as UTF-8");
	}
	free(text);
	free(b.p);
	expect_fault("\"{\"\"format\"\": \"\"dht\"\"}\"\n", false,
		"FILE:1: the line is in quotes, as a spreadsheet writes it");
}

static void a_line_has_a_limit(void **)
{
	char *line = malloc(DUMP_LINE_MAX + 2);

	assert_non_null(line);
	memset(line, ' ', DUMP_LINE_MAX + 1);
	memcpy(line, RECORD, sizeof(RECORD) - 2);
	line[DUMP_LINE_MAX + 1] = '\0';
	assert_int_equal(read_bytes(line, DUMP_LINE_MAX, true, NULL), 1);
	assert_int_equal(read_bytes(line, DUMP_LINE_MAX + 1, true, NULL), -1);
	assert_string_equal(fault.message, "FILE:1: the line is too long: at most 65536 bytes");
	free(line);
}

/* ---- Times ---- */

static void times_are_of_rfc_3339(void **)
{
	static const struct {
		const char *text;
		uint64_t ms;
	} good[] = {
		{"1970-01-01T00:00:00Z", 0},
		{"2025-11-24T16:00:00.123Z", TIME_MS},
		{"2025-11-24T17:00:00.1239+01:00", TIME_MS},
		{"2025-11-24T10:30:00.123-05:30", TIME_MS},
		{"2025-11-24T17:00:00.123+0100", TIME_MS},
	};
	static const char *const bad[] = {"", "2025-11-24", "2025-11-24T16:00:00",
		"2025-11-24 16:00:00Z", "2025-13-24T16:00:00Z", "2025-02-29T16:00:00Z",
		"2025-11-24T24:00:00Z", "2025-11-24T16:00:00.Z", "2025-11-24T16:00:00Zx",
		"1969-12-31T23:59:59Z", "1970-01-01T00:00:00+01:00", "2025-11-24T16:00:0Z",
		" 2025-11-24T16:00:00Z", "٢025-11-24T16:00:00Z"};
	char text[DUMP_TIME_TEXT];
	uint64_t ms;

	for (size_t i = 0; i < countof(good); i++) {
		assert_int_equal(dump_time_parse(good[i].text, &ms), 0);
		assert_true(ms == good[i].ms);
	}
	for (size_t i = 0; i < countof(bad); i++)
		assert_int_equal(dump_time_parse(bad[i], &ms), -1);
	for (int i = 0; i < 1000; i++) {
		uint64_t was = rng_u64(&rng) % UINT64_C(253402300800000);
		dump_time_format(was, text);
		assert_int_equal(dump_time_parse(text, &ms), 0);
		assert_true(ms == was);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_are_read_as_they_were_written),
		cmocka_unit_test(the_other_format_is_named),
		cmocka_unit_test(both_have_the_same_digest),
		cmocka_unit_test(cut_short_is_noticed_at_every_byte),
		cmocka_unit_test(changes_are_noticed),
		cmocka_unit_test(more_behind_its_end_is_noticed),
		cmocka_unit_test(a_part_may_be_taken_for_what_it_is),
		cmocka_unit_test(a_part_of_lines_may_end_anywhere),
		cmocka_unit_test(the_lines_are_these),
		cmocka_unit_test(a_person_may_write_it),
		cmocka_unit_test(a_line_means_the_same_however_it_is_spaced),
		cmocka_unit_test(faults_name_their_place),
		cmocka_unit_test(as_editors_and_windows_save_it),
		cmocka_unit_test(a_line_has_a_limit),
		cmocka_unit_test(times_are_of_rfc_3339),
	};

	rng_init(&rng, test_seed());
	return cmocka_run_group_tests(tests, NULL, NULL);
}
