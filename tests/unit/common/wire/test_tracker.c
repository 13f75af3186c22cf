/* SPDX-License-Identifier: BSD-2-Clause */
#include "wire/tracker.h"

#include <stdio.h>

#include "examples.h"

#define ID       "0102030405060708"
#define HASH     "a0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2b3"
#define PEER_ID  "2d58583030303100000000000000000000000000"
#define ZERO     "0000000000000000"
#define ANNOUNCE ID "00000001 11223344" HASH PEER_ID

static uint8_t raw[4096];

static enum tracker_fault decode(const char *hex, struct tracker_request *out)
{
	return tracker_decode((struct span){raw, from_hex(hex, raw, sizeof(raw))}, out);
}

static void a_connect(void **)
{
	struct tracker_request m;

	assert_int_equal(decode("00000417 27101980 00000000 11223344", &m), TRACKER_GOOD);
	assert_int_equal(m.action, TRACKER_CONNECT);
	assert_int_equal(m.transaction, 0x11223344);
	assert_int_equal(decode("00000417 27101980 00000000 11223344 0000", &m), TRACKER_GOOD);
	assert_int_equal(decode("00000417 27101981 00000000 11223344", &m), TRACKER_FOREIGN);
	assert_int_equal(decode("00000417 27101980 00000000 112233", &m), TRACKER_FOREIGN);
}

static void an_announce(void **)
{
	static const char *const options[] = {
		"", "02 09 2f616e6e6f756e6365", "01 01 00 ffff", "02 00 ee 02 0102"};
	static const char *const broken[] = {"02", "02 09 2f61", "01 ff 01"};
	struct tracker_request m;
	char text[1024];

	for (size_t i = 0; i < countof(options); i++) {
		snprintf(text, sizeof(text),
			ANNOUNCE "0000000000000001 fffffffffffffffe 0000000000000003"
				 "00000002 c0000207 cafef00d ffffffff 1ae1 %s",
			options[i]);
		assert_int_equal(decode(text, &m), TRACKER_GOOD);
	}
	assert_int_equal(m.action, TRACKER_ANNOUNCE);
	assert_int_equal(m.transaction, 0x11223344);
	assert_ptr_equal(m.connection, raw);
	assert_ptr_equal(m.hashes.p, raw + 16);
	assert_int_equal(m.hashes.len, 20);
	assert_true(m.left == UINT64_MAX - 1);
	assert_true(m.moved);
	assert_int_equal(m.event, TRACKER_STARTED);
	struct ip ip = ip_from_v4((const uint8_t[]){192, 0, 2, 7});
	assert_true(ip_equal(&m.ip, &ip));
	assert_int_equal(m.want, -1);
	assert_int_equal(m.port, 6881);
	for (size_t i = 0; i < countof(broken); i++) {
		snprintf(text, sizeof(text), ANNOUNCE "%048d %08d %08d %08d %08d 1ae1 %s", 0, 3, 0,
			0, 10, broken[i]);
		assert_int_equal(decode(text, &m), TRACKER_BAD);
		assert_int_equal(m.transaction, 0x11223344);
	}
	assert_int_equal(decode(ANNOUNCE "00", &m), TRACKER_BAD);
}

static void what_has_moved(void **)
{
	static const char *const bytes[][2] = {
		{ZERO, ZERO}, {"0100000000000000", ZERO}, {ZERO, "0000000000000001"}};
	struct tracker_request m;
	char text[1024];

	for (size_t i = 0; i < countof(bytes); i++) {
		snprintf(text, sizeof(text),
			ANNOUNCE "%s 0000000000000005 %s 00000000 00000000 cafef00d ffffffff 1ae1",
			bytes[i][0], bytes[i][1]);
		assert_int_equal(decode(text, &m), TRACKER_GOOD);
		assert_int_equal(m.left, 5);
		assert_int_equal(m.moved, i > 0);
	}
}

static void a_scrape(void **)
{
	struct tracker_request m;

	assert_int_equal(decode(ID "00000002 11223344" HASH HASH, &m), TRACKER_GOOD);
	assert_int_equal(m.hashes.len, 40);
	assert_ptr_equal(m.hashes.p, raw + 16);
	assert_int_equal(decode(ID "00000002 11223344" HASH "0102", &m), TRACKER_GOOD);
	assert_int_equal(m.hashes.len, 20);
	assert_int_equal(decode(ID "00000002 11223344", &m), TRACKER_BAD);
	assert_int_equal(decode(ID "00000003 11223344" HASH, &m), TRACKER_FOREIGN);
	assert_int_equal(decode("", &m), TRACKER_FOREIGN);
}

static void answers_are_written(void **)
{
	static const char expected[] = "00000001 11223344 c0000207 1ae1"
				       "20010db8000000000000000000000009 0050";
	struct ip v4 = ip_from_v4((const uint8_t[]){192, 0, 2, 7}), v6;
	struct writer w = writer_of(raw, sizeof(raw));
	uint8_t bytes[64];

	assert_int_equal(ip_parse("2001:db8::9", &v6), 0);
	tracker_write_head(&w, TRACKER_ANNOUNCE, 0x11223344);
	tracker_write_peer(&w, true, &v4, 6881);
	assert_int_equal(writer_used(&w), 8 + tracker_peer_len(true));
	tracker_write_peer(&w, false, &v6, 80);
	size_t len = from_hex(expected, bytes, sizeof(bytes));
	assert_int_equal(writer_done(&w), len);
	assert_memory_equal(raw, bytes, len);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_connect),
		cmocka_unit_test(an_announce),
		cmocka_unit_test(what_has_moved),
		cmocka_unit_test(a_scrape),
		cmocka_unit_test(answers_are_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
