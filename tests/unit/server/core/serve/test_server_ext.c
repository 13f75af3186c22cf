/* SPDX-License-Identifier: BSD-2-Clause */
/* The extended messages of a source that needs no proof of its address. */
#include <stdio.h>
#include <string.h>

#include "wire/list.h"
#include "wire/option.h"

#include "rig.h"

#define HASH_1 "04 deadbeef"

/* ANNOUNCE of 192.0.2.7 with port 0x1f90 for 60 s, its DONE, and its WITHDRAW. */
#define ANNOUNCE_7 "12 0024" TXID "0000003c 1f90" IP_7 "01" HASH_1
#define DONE_60    "14 000e" TXID "0000003c 01 00"
#define WITHDRAW_7 "13 0020 8011223344556677 1f90" IP_7 "01" HASH_1
#define WITHDRAWN  "14 000e 8011223344556677 00000000 01 00"

#define LOOKUP_1     "10 0014" TXID "0000 00000000 01" HASH_1
#define FOUND_7(ttl) "11 0029" TXID "00 00000001 00000000 0001" IP_7 "1f90" ttl

#define NOBODY "11 0013" TXID "00 00000000 00000000 0000"

static void announce_and_look_up(void **state)
{
	struct rig *r = *state;

	rig_expect(r, TRUSTED, LOOKUP_1, NOBODY);
	rig_expect(r, TRUSTED, ANNOUNCE_7, DONE_60);
	rig_expect(r, TRUSTED, LOOKUP_1, FOUND_7("0000003c"));
	rig_expect(r, TRUSTED, "00 0004 deadbeef", "03 0010" IP_7);
	r->now.mono_us += 1; /* rounded up */
	rig_expect(r, TRUSTED, LOOKUP_1, FOUND_7("0000003c"));
	r->now.mono_us += 59999999 - 1;
	rig_expect(r, TRUSTED, LOOKUP_1, FOUND_7("00000001"));
	r->now.mono_us += 1;
	rig_expect(r, TRUSTED, LOOKUP_1, NOBODY);
	assert_int_equal(rig_stat(r, STATS_REQUEST_LOOKUP), 5);
	assert_int_equal(rig_stat(r, STATS_HITS), 4);
	assert_int_equal(rig_stat(r, STATS_MISSES), 2);
	assert_int_equal(rig_stat(r, STATS_ANSWER_PROVIDERS), 5);
	assert_int_equal(rig_stat(r, STATS_ANSWER_DONE), 1);
}

/* However the table's clock rounds, no client is told a longer life than was granted. */
static void no_longer_than_granted(void **state)
{
	struct rig *r = *state;

	for (unsigned i = 0; i < 20; i++) {
		char announce[128];
		r->now.mono_us += 1007;
		snprintf(announce, sizeof(announce), "12 0024 %016x 0000003c 1f90" IP_7 "01" HASH_1,
			i);
		rig_send(r, TRUSTED, announce);
		rig_expect(r, TRUSTED, LOOKUP_1, FOUND_7("0000003c"));
	}
	r->now.mono_us += 59500 * 1000;
	rig_expect(r, TRUSTED, LOOKUP_1, FOUND_7("00000001"));
}

static void the_granted_lifetime(void **state)
{
	rig_expect(*state, TRUSTED, "12 0024" TXID "00000000 0000" IP_7 "01" HASH_1,
		"14 000e" TXID "00000708 01 00");
	rig_expect(*state, TRUSTED, "12 0024" TXID "00015181 0000" IP_7 "01" HASH_1,
		"14 000e" TXID "00015180 01 00");
	rig_expect(*state, TRUSTED, "12 0024" TXID "ffffffff 0001" IP_7 "01" HASH_1,
		"14 000e" TXID "00015180 01 00");
}

static void announce_where_it_came_from(void **state)
{
	rig_expect(*state, TRUSTED, "12 0024" TXID "0000003c 0000" IP_NONE "01" HASH_1, DONE_60);
	rig_expect(*state, TRUSTED, "00 0004 deadbeef", "03 0010 00000000000000000000ffff0a000001");
	rig_expect(*state, TRUSTED, "13 0020" TXID "0000" IP_NONE "01" HASH_1,
		"14 000e" TXID "00000000 01 00");
	rig_expect(*state, TRUSTED, "00 0004 deadbeef", "03 0000");
}

static void announce_of_many(void **state)
{
	struct rig *r = *state;

	rig_expect(r, TRUSTED, "12 0026" TXID "0000003c 0000" IP_7 "03 01aa 01bb 02ccdd",
		"14 0010" TXID "0000003c 03 000000");
	rig_expect(r, TRUSTED, "00 0002 ccdd", "03 0010" IP_7);
	assert_int_equal(rig_stat(r, STATS_RECORDS_NEW), 3);
	assert_int_equal(rig_stat(r, STATS_REQUEST_ANNOUNCE), 1);
}

static void announce_at_the_limit(void **state)
{
	struct rig *r = *state;

	r->policy.limits.max_records = 2;
	server_set_policy(r->server, &r->policy);
	rig_expect(r, TRUSTED, "12 0026" TXID "0000003c 0000" IP_7 "03 01aa 01bb 02ccdd",
		"14 0010" TXID "0000003c 03 000003");
	assert_int_equal(rig_stat(r, STATS_RECORDS_REFUSED), 1);
	/* Not all were stored, so the repeated request is carried out again. Now all fit. */
	r->policy.limits.max_records = 3;
	server_set_policy(r->server, &r->policy);
	rig_expect(r, TRUSTED, "12 0026" TXID "0000003c 0000" IP_7 "03 01aa 01bb 02ccdd",
		"14 0010" TXID "0000003c 03 000000");
	assert_int_equal(rig_stat(r, STATS_REPEATS), 0);
}

/* Other machines know this one by the server's address, not by 127.0.0.1. */
static void over_loopback_it_is_this_machine(void **state)
{
	static const char there[] = "12 0024" TXID "0000003c 1f90" IP_NONE "01" HASH_1;
	static const char gone[] = "13 0020 8011223344556677 1f90" IP_NONE "01" HASH_1;
	struct rig *r = *state;

	r->policy.self.ip = rig_ip("192.0.2.7");
	r->policy.third_party_put = false; /* and a client may only announce itself */
	r->trusted[0] = (struct prefix){.ip = rig_ip("127.0.0.0"), .len = 104};
	server_set_policy(r->server, &r->policy);
	rig_expect(r, "127.0.0.1:1000", there, DONE_60);
	rig_expect(r, "127.0.0.1:1000", LOOKUP_1, FOUND_7("0000003c"));
	rig_expect(r, "127.0.0.1:7", gone, WITHDRAWN);
	rig_expect(r, "127.0.0.1:1000", LOOKUP_1, NOBODY);
	/* The same for the address that the server is bound to, if others use another one. */
	r->policy.bound = rig_ip("172.17.0.2");
	r->trusted[0] = (struct prefix){.ip = rig_ip("0.0.0.0"), .len = 96};
	server_set_policy(r->server, &r->policy);
	rig_expect(r, "172.17.0.2:1000", there, DONE_60);
	rig_expect(r, "127.0.0.1:1000", LOOKUP_1, FOUND_7("0000003c"));
	rig_expect(r, "172.17.0.2:7", gone, WITHDRAWN);
	/* The server has no better address than a loopback one. */
	r->policy.self.ip = rig_ip("127.0.0.9");
	server_set_policy(r->server, &r->policy);
	rig_expect(r, "127.0.0.1:1001", there, DONE_60);
	rig_expect(r, "127.0.0.1:1000", "00 0004 deadbeef",
		"03 0010 00000000000000000000ffff7f000001");
}

/* With option 3 each DONE ends with the address that it is about, even when it refuses. */
static void done_says_the_address(void **state)
{
	static const char there[] = "12 0026" TXID "0000003c 1f90" IP_NONE "01" HASH_1 "0300";
	static const char gone[] = "13 0022 8011223344556677 1f90" IP_NONE "01" HASH_1 "0300";
	struct rig *r = *state;

	for (int i = 0; i < 2; i++)
		rig_expect(r, OTHER, there,
			"14 001e" TXID "0000003c 01 00 00000000000000000000ffffc0000202");
	assert_int_equal(rig_stat(r, STATS_REPEATS), 1);
	rig_expect(r, OTHER, gone,
		"14 001e 8011223344556677 00000000 01 00 00000000000000000000ffffc0000202");
	rig_expect(r, TRUSTED, "12 0026 8111223344556677 0000003c 0000 " IP_7 "02 01aa 0200bb 0300",
		"14 001f 8111223344556677 0000003c 02 0000" IP_7);
	rig_expect(r, TRUSTED,
		"12 0026" TXID "0000003c 0000 ff020000000000000000000000000001 01" HASH_1 "0300",
		"14 001e" TXID "00000000 01 02 ff020000000000000000000000000001");
	/* This DONE is not about an address. */
	rig_expect(r, LOCAL, "16 0014 8211223344556677 0000003c 01" HASH_1 "0300",
		"14 000e 8211223344556677 0000003c 01 00");
}

/* ::192.0.2.7, and ::50: a port 80 written where the address belongs. */
static void nobodys_address_is_taken_back_only(void **state)
{
	static const char *const ips[] = {
		"000000000000000000000000c0000207", "00000000000000000000000000000050"};
	struct rig *r = *state;
	char text[128];

	for (size_t i = 0; i < 2; i++) {
		snprintf(text, sizeof(text), "12 0024" TXID "0000003c 0000 %s 01" HASH_1, ips[i]);
		rig_expect(r, TRUSTED, text, "14 000e" TXID "00000000 01 02");
		snprintf(text, sizeof(text), "13 0020 %016zx 0000 %s 01" HASH_1, i, ips[i]);
		assert_int_equal(rig_send(r, TRUSTED, text), 1);
		assert_int_equal(rig_answer(r, 0).done.statuses.p[0], STATUS_STORED);
		snprintf(text, sizeof(text), "01 0014 %s deadbeef", ips[i]);
		rig_expect(r, TRUSTED, text, NULL);
		snprintf(text, sizeof(text), "03 0010 %s", ips[i]);
		rig_expect(r, TRUSTED, "00 0004 deadbeef", text);
		snprintf(text, sizeof(text), "13 0020 %016zx 0000 %s 01" HASH_1, i + 2, ips[i]);
		assert_int_equal(rig_send(r, TRUSTED, text), 1);
		rig_expect(r, TRUSTED, "00 0004 deadbeef", "03 0000");
	}
	assert_int_equal(rig_stat(r, STATS_DROP_BAD_PROVIDER), 2);
}

static void announce_that_is_refused(void **state)
{
	struct rig *r = *state;

	rig_expect(r, TRUSTED,
		"12 0024" TXID "0000003c 0000 ff020000000000000000000000000001 02 01aa 02bbbb",
		"14 000f" TXID "00000000 02 0202");
	assert_int_equal(rig_stat(r, STATS_DROP_BAD_PROVIDER), 1);
	r->policy.third_party_put = false;
	rig_expect(r, TRUSTED, ANNOUNCE_7, "14 000e" TXID "00000000 01 02");
	rig_expect(r, TRUSTED, WITHDRAW_7, "14 000e 8011223344556677 00000000 01 02");
	assert_int_equal(rig_stat(r, STATS_DROP_POLICY), 2);
	rig_expect(r, TRUSTED, "12 0024" TXID "0000003c 0000" IP_NONE "01" HASH_1, DONE_60);
	assert_int_equal(rig_stat(r, STATS_REQUEST_ANNOUNCE), 1);
	rig_expect(r, TRUSTED, "12 0024 9011223344556677 0000003c 0000" IP_NONE "01" HASH_1,
		"14 000e 9011223344556677 0000003c 01 00");
}

/* dht share names the machine's address, and asks the server over loopback. */
static void this_machine_is_no_third_party(void **state)
{
	static const char refused[] = "14 000e" TXID "00000000 01 02";
	struct rig *r = *state;

	r->policy.third_party_put = false;
	r->policy.self.ip = rig_ip("192.0.2.7");
	r->policy.bound = rig_ip("172.17.0.2");
	r->trusted[0] = (struct prefix){.ip = rig_ip("0.0.0.0"), .len = 96};
	server_set_policy(r->server, &r->policy);
	for (int i = 0; i < 2; i++) {
		const char *here = i ? "172.17.0.2:1000" : "127.0.0.1:1000";
		rig_expect(r, here, "12 0024" TXID "0000003c 1f90" IP_8 "01" HASH_1, refused);
		rig_expect(r, "172.17.0.3:1000", ANNOUNCE_7, refused);
		rig_expect(r, here, ANNOUNCE_7, DONE_60);
		rig_expect(r, here, LOOKUP_1, FOUND_7("0000003c"));
		rig_expect(r, here, WITHDRAW_7, WITHDRAWN);
		rig_expect(r, here, LOOKUP_1, NOBODY);
	}
}

/* Nobody would repeat a base PUT, so that is stored. */
static void a_change_with_a_vague_arrival_must_be_repeated(void **state)
{
	struct rig *r = *state;
	const struct arrival vague = {.wall_us = (r->now.wall_ms - 12000) * 1000, .is_vague = true};

	lane_set_arrival(r->lane, vague);
	rig_expect(r, TRUSTED, ANNOUNCE_7, "14 000e" TXID "0000003c 01 04");
	rig_expect(r, TRUSTED, LOOKUP_1, NOBODY);
	lane_set_arrival(r->lane, (struct arrival){});
	rig_expect(r, TRUSTED, ANNOUNCE_7, DONE_60);
	lane_set_arrival(r->lane, vague);
	rig_expect(r, TRUSTED, "13 0020" TXID "1f90" IP_8 "01" HASH_1,
		"14 000e" TXID "00000000 01 04");
	rig_expect(r, TRUSTED, "01 0014" IP_8 "cafef00d", NULL);
	rig_expect(r, TRUSTED, "00 0004 cafef00d", "03 0010" IP_8);
}

static void withdraw(void **state)
{
	rig_expect(*state, TRUSTED, ANNOUNCE_7, DONE_60);
	rig_expect(*state, TRUSTED, WITHDRAW_7, WITHDRAWN);
	rig_expect(*state, TRUSTED, LOOKUP_1, NOBODY);
	assert_int_equal(rig_stat(*state, STATS_RECORDS_WITHDRAWN), 1);
	/* A record that was not there counts as withdrawn. */
	rig_expect(*state, TRUSTED, "13 0020 9011223344556677 1f90" IP_8 "01" HASH_1,
		"14 000e 9011223344556677 00000000 01 00");
	assert_int_equal(rig_stat(*state, STATS_RECORDS_WITHDRAWN), 1);
	assert_int_equal(rig_stat(*state, STATS_REQUEST_WITHDRAW), 2);
}

static void only_the_same_port_is_withdrawn(void **state)
{
	rig_expect(*state, TRUSTED, ANNOUNCE_7, DONE_60);
	rig_expect(*state, TRUSTED, "13 0020" TXID "1f91" IP_7 "01" HASH_1,
		"14 000e" TXID "00000000 01 00");
	rig_expect(*state, TRUSTED, LOOKUP_1, FOUND_7("0000003c"));
}

/* The network may deliver a copy of a datagram late. */
static void a_late_copy_changes_nothing(void **state)
{
	struct rig *r = *state;

	rig_expect(r, TRUSTED, ANNOUNCE_7, DONE_60);
	rig_expect(r, TRUSTED, WITHDRAW_7, WITHDRAWN);
	rig_tick(r, 50000);
	rig_expect(r, TRUSTED, ANNOUNCE_7, DONE_60);
	rig_expect(r, TRUSTED, LOOKUP_1, NOBODY);
	rig_expect(r, TRUSTED, WITHDRAW_7, WITHDRAWN);
	assert_int_equal(rig_stat(r, STATS_REPEATS), 2);
	/* The same bytes from another port, or with another transaction id, are another request. */
	rig_expect(r, "10.0.0.1:1001", ANNOUNCE_7, DONE_60);
	rig_expect(r, TRUSTED, LOOKUP_1, FOUND_7("0000003c"));
	rig_expect(r, TRUSTED, "12 0024 ff11223344556677 0000003d 1f90" IP_7 "01" HASH_1,
		"14 000e ff11223344556677 0000003d 01 00");
	rig_expect(r, TRUSTED, LOOKUP_1, FOUND_7("0000003d"));
	assert_int_equal(rig_stat(r, STATS_REPEATS), 2);
}

/* Other options do not make another request. */
static void a_padded_copy_is_still_one(void **state)
{
	rig_expect(*state, TRUSTED, ANNOUNCE_7, DONE_60);
	rig_expect(*state, TRUSTED, "12 0028" TXID "0000003c 1f90" IP_7 "01" HASH_1 "02020000",
		DONE_60);
	assert_int_equal(rig_stat(*state, STATS_REPEATS), 1);
	/* Another port to announce, under the same transaction id, does. */
	rig_expect(*state, TRUSTED, "12 0024" TXID "0000003c 1f91" IP_7 "01" HASH_1, DONE_60);
	assert_int_equal(rig_stat(*state, STATS_REPEATS), 1);
}

static struct section section_at(const struct rig *r, size_t item, size_t at)
{
	struct msg m = rig_answer(r, item);
	struct span rest = m.providers.sections;
	struct section s = {};

	assert_int_equal(m.type, MSG_PROVIDERS);
	for (size_t i = 0; i <= at; i++)
		assert_true(section_next(&rest, &s));
	return s;
}

/* Follows NEXT from the start; returns the number of pages. Each provider must come once. */
static unsigned page_through(struct rig *r, unsigned max, unsigned providers)
{
	uint8_t seen[4096] = {};
	uint32_t cursor = 0;
	unsigned pages = 0, found = 0;
	char hex[128];

	do {
		snprintf(hex, sizeof(hex), "10 0014" TXID "%04x %08x 01" HASH_1, max, cursor);
		assert_int_equal(rig_send(r, TRUSTED, hex), 1);
		struct section s = section_at(r, 0, 0);
		struct provider p;
		assert_int_equal(s.index, 0);
		assert_int_equal(s.total, providers);
		assert_true(max == 0 || s.providers.len <= max * MSG_PROVIDER_LEN);
		while (provider_next(&s.providers, &p)) {
			unsigned n = load_be16(p.ip.b + 14);
			assert_false(seen[n]);
			assert_int_equal(p.ttl_s, 1800);
			seen[n] = 1;
			found++;
		}
		cursor = s.next;
		pages++;
	} while (cursor != 0);
	assert_int_equal(found, providers);
	return pages;
}

static void paging(void **state)
{
	struct rig *r = *state;

	rig_put_many(r, "deadbeef", 0, 500);
	assert_true(page_through(r, 1, 500) >= 500);
	assert_true(page_through(r, 7, 500) >= 72);
	/* (1232 - 11 - 11) / 22 = 55 fit a datagram. */
	assert_in_range(page_through(r, 0, 500), 10, 12);
	assert_in_range(page_through(r, 65535, 500), 10, 12);
}

static void a_cursor_is_for_one_hash(void **state)
{
	rig_expect(*state, TRUSTED, "10 0013" TXID "0000 00000001 02 01aa 01bb",
		"15 001b" TXID "0001 6d616c666f726d65642072657175657374");
	assert_int_equal(rig_stat(*state, STATS_DROP_MALFORMED), 1);
	assert_int_equal(rig_stat(*state, STATS_REQUEST_LOOKUP), 0);
	assert_int_equal(rig_stat(*state, STATS_ANSWER_ERROR), 1);
}

/* Sends a LOOKUP of count hashes of one byte: 0, 1, 2 … */
static void send_lookup_many(struct rig *r, unsigned count, unsigned max)
{
	static uint8_t bytes[2048];
	struct flow flow = rig_flow(TRUSTED);
	size_t len = rig_unhex("10 0000" TXID "0000 00000000", bytes, sizeof(bytes));

	store_be16(bytes + 11, (uint16_t)max);
	bytes[len++] = (uint8_t)count;
	for (unsigned i = 0; i < count; i++) {
		bytes[len++] = 1;
		bytes[len++] = (uint8_t)i;
	}
	store_be16(bytes + 1, (uint16_t)(len - 3));
	rig_input(r, &flow, bytes, len);
	struct msg m = rig_answer(r, 0);
	if (m.type == MSG_CHALLENGE)
		rig_input(r, &flow, bytes, rig_add_cookie(bytes, len, m.challenge.cookie));
}

/* Checks that exactly one section answers each index; returns the number of providers in all. */
static size_t check_sections(const struct rig *r, unsigned count, uint32_t total)
{
	size_t index = 0, providers = 0;

	for (size_t i = 0; i < r->out.count; i++) {
		struct msg m = rig_answer(r, i);
		struct span rest = m.providers.sections;
		struct section s;
		assert_int_equal(m.type, MSG_PROVIDERS);
		while (section_next(&rest, &s)) {
			size_t n = s.providers.len / MSG_PROVIDER_LEN;
			assert_int_equal(s.index, index++);
			assert_int_equal(s.total, total);
			assert_true(total == 0 ? n == 0 : n != 0);
			assert_true((s.next == 0) == (n == total));
			providers += n;
		}
	}
	assert_int_equal(index, count);
	return providers;
}

static void many_hashes(void **state)
{
	static const unsigned counts[] = {1, 2, 15, 16, 17, 31, 32, 33, 100, 255};
	static const size_t sizes[] = {LANE_DATAGRAM_MIN, 600, RIG_DATAGRAM, 8000};
	struct rig *r = *state;

	for (size_t i = 0; i < countof(counts); i++) {
		send_lookup_many(r, counts[i], 0);
		assert_int_equal(check_sections(r, counts[i], 0), 0);
		assert_int_equal(r->out.count, counts[i] * 11 > RIG_DATAGRAM - 11 ? 3 : 1);
	}
	for (unsigned i = 0; i < 256; i++) {
		char hash[3];
		snprintf(hash, sizeof(hash), "%02x", i);
		rig_put_many(r, hash, 0, 60);
	}
	for (size_t i = 0; i < countof(counts); i++) {
		for (size_t j = 0; j < countof(sizes); j++) {
			r->policy.max_datagram = sizes[j];
			send_lookup_many(r, counts[i], 0);
			assert_true(check_sections(r, counts[i], 60) >= counts[i]);
			send_lookup_many(r, counts[i], 1);
			assert_int_equal(check_sections(r, counts[i], 60), counts[i]);
		}
	}
}

#define WATCH_1                       "16 0012" TXID "0000003c 01" HASH_1
#define WATCH_STOP                    "16 0012 a011223344556677 00000000 01" HASH_1
#define EVENT_7(seq, kind, port, ttl) "17 0028" TXID "000000" seq kind HASH_1 IP_7 port ttl
#define SEEN_7(seq)                   "18 000c" TXID "000000" seq

static void watch(void **state)
{
	struct rig *r = *state;

	rig_expect(r, LOCAL, WATCH_1, DONE_60);
	assert_int_equal(rig_tick(r, 0), 0);
	rig_expect(r, OTHER, ANNOUNCE_7, DONE_60);
	assert_int_equal(rig_tick(r, 1500), 1);
	rig_check_item(r, 0, LOCAL, EVENT_7("01", "01", "1f90", "0000003b"));
	rig_expect(r, LOCAL, SEEN_7("01"), NULL);
	assert_int_equal(rig_tick(r, 20000), 0);
	rig_expect(r, OTHER, WITHDRAW_7, WITHDRAWN);
	assert_int_equal(rig_tick(r, 0), 1);
	rig_check_item(r, 0, LOCAL, EVENT_7("02", "02", "1f90", "00000000"));
	rig_expect(r, LOCAL, SEEN_7("02"), NULL);
	assert_int_equal(server_watch_usage(r->server).pending, 0);
	assert_int_equal(rig_stat(r, STATS_REQUEST_WATCH), 1);
	assert_int_equal(rig_stat(r, STATS_REQUEST_SEEN), 2);
	assert_int_equal(rig_stat(r, STATS_ANSWER_EVENT), 2);
}

static void watch_sees_what_expires(void **state)
{
	struct rig *r = *state;

	rig_expect(r, OTHER, "12 0024" TXID "0000000a 1f90" IP_7 "01" HASH_1,
		"14 000e" TXID "0000000a 01 00");
	rig_expect(r, LOCAL, WATCH_1, DONE_60); /* a provider that was there before is no event */
	assert_int_equal(rig_tick(r, 10200), 1);
	rig_check_item(r, 0, LOCAL, EVENT_7("01", "03", "1f90", "00000000"));
}

static void events_are_sent_again_until_seen(void **state)
{
	struct rig *r = *state;
	static const unsigned gaps_ms[] = {0, 1000, 2000, 4000};

	rig_expect(r, LOCAL, WATCH_1, DONE_60);
	rig_expect(r, OTHER, ANNOUNCE_7, DONE_60);
	for (size_t i = 0; i < countof(gaps_ms); i++) {
		if (gaps_ms[i])
			assert_int_equal(rig_tick(r, gaps_ms[i] - 1), 0);
		assert_int_equal(rig_tick(r, gaps_ms[i] ? 1 : 0), 1);
		assert_int_equal(rig_answer(r, 0).event.seq, 1);
	}
	assert_int_equal(server_watch_usage(r->server).pending, 1);
	assert_int_equal(rig_tick(r, 8000), 0);
	assert_int_equal(server_watch_usage(r->server).pending, 0);
	assert_int_equal(server_watch_usage(r->server).given_up, 1);
}

static void watch_ends(void **state)
{
	struct rig *r = *state;

	rig_expect(r, LOCAL, WATCH_1, DONE_60);
	rig_tick(r, 60000);
	rig_expect(r, OTHER, ANNOUNCE_7, DONE_60);
	assert_int_equal(rig_tick(r, 0), 0);
	assert_int_equal(server_watch_usage(r->server).watchers, 0);
	rig_expect(r, LOCAL, WATCH_1, DONE_60);
	rig_expect(r, LOCAL, WATCH_STOP, "14 000e a011223344556677 00000000 01 00");
	rig_expect(r, OTHER, WITHDRAW_7, WITHDRAWN);
	assert_int_equal(rig_tick(r, 0), 0);
}

static void watch_is_cut_to_the_longest_time(void **state)
{
	rig_expect(*state, LOCAL, "16 0012" TXID "00015181 01" HASH_1,
		"14 000e" TXID "00015180 01 00");
}

static void options(void **state)
{
	/* Option 127 is unknown but not critical, so it is ignored. Option 128 is critical. */
	rig_expect(*state, TRUSTED, "10 0017" TXID "0000 00000000 01" HASH_1 "7f01aa", NOBODY);
	assert_int_equal(
		rig_send(*state, TRUSTED, "10 0017" TXID "0000 00000000 01" HASH_1 "8001aa"), 1);
	assert_int_equal(rig_answer(*state, 0).error.code, ERROR_UNKNOWN_OPTION);
	assert_int_equal(rig_stat(*state, STATS_DROP_UNKNOWN_OPTION), 1);
	/* A cookie of one byte; an option that is cut off. */
	assert_int_equal(
		rig_send(*state, TRUSTED, "10 0017" TXID "0000 00000000 01" HASH_1 "0101aa"), 1);
	assert_int_equal(rig_answer(*state, 0).error.code, ERROR_MALFORMED);
	assert_int_equal(
		rig_send(*state, TRUSTED, "10 0016" TXID "0000 00000000 01" HASH_1 "0201"), 1);
	assert_int_equal(rig_answer(*state, 0).error.code, ERROR_MALFORMED);
	assert_int_equal(rig_stat(*state, STATS_DROP_MALFORMED), 2);
}

static void malformed_requests_are_told_so(void **state)
{
	static const char *const bad[] = {
		"10 000f" TXID "0000 00000000 00",      /* no hash */
		"10 0010" TXID "0000 00000000 01 00",   /* a hash of nothing */
		"10 0011" TXID "0000 00000000 01 02aa", /* a hash cut off */
		"10 0008" TXID,                         /* nothing at all */
		"12 001e" TXID "0000003c 0000" IP_7,    /* no list */
		"13 001b" TXID "0000" IP_7 "01",        /* an empty one */
		"16 000d" TXID "0000003c 00",
		"1a 0009" TXID "01",
		"1c 0009" TXID "01",
	};

	for (size_t i = 0; i < countof(bad); i++) {
		assert_int_equal(rig_send(*state, TRUSTED, bad[i]), 1);
		assert_int_equal(rig_answer(*state, 0).error.code, ERROR_MALFORMED);
	}
	/* No answer without a complete transaction id, and never one to a SEEN. */
	rig_expect(*state, TRUSTED, "10 0007 00112233445566", NULL);
	rig_expect(*state, TRUSTED, "1a 0000", NULL);
	rig_expect(*state, TRUSTED, "18 0008" TXID, NULL);
	assert_int_equal(rig_stat(*state, STATS_DROP_MALFORMED), countof(bad) + 3);
}

static void ping(void **state)
{
	struct rig *r = *state;

	r->now.mono_us += 90 * 1000000;
	rig_expect(r, TRUSTED, "1a 0008" TXID, "1b 0012" TXID "02 0001 0000005a 726967");
	r->policy.name = "";
	rig_expect(r, TRUSTED, "1a 0008" TXID, "1b 000f" TXID "02 0001 0000005a");
	r->policy.name = "a\xff"; /* bytes that are not UTF-8 are left out */
	rig_expect(r, TRUSTED, "1a 0008" TXID, "1b 0010" TXID "02 0001 0000005a 61");
}

static void servers(void **state)
{
	rig_expect(*state, TRUSTED, "1c 0008" TXID,
		"1d 001c" TXID "0001 00000000000000000000ffffc0000263 2116");
}

static void shutting_down(void **state)
{
	static const char *const changes[] = {ANNOUNCE_7, WITHDRAW_7, WATCH_1};
	struct rig *r = *state;

	rig_expect(r, TRUSTED, ANNOUNCE_7, DONE_60);
	server_shut_down(r->server);
	for (size_t i = 0; i < countof(changes); i++) {
		assert_int_equal(rig_send(r, TRUSTED, changes[i]), 1);
		assert_int_equal(rig_answer(r, 0).error.code, ERROR_SHUTTING_DOWN);
	}
	assert_int_equal(rig_stat(r, STATS_DROP_SHUTTING_DOWN), 3);
	rig_expect(r, TRUSTED, LOOKUP_1, FOUND_7("0000003c"));
	assert_int_equal(rig_send(r, TRUSTED, "1a 0008" TXID), 1);
}

#define RIG_TEST(test) cmocka_unit_test_setup_teardown(test, rig_setup, rig_teardown)

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		RIG_TEST(announce_and_look_up),
		RIG_TEST(no_longer_than_granted),
		RIG_TEST(the_granted_lifetime),
		RIG_TEST(announce_where_it_came_from),
		RIG_TEST(announce_of_many),
		RIG_TEST(announce_at_the_limit),
		RIG_TEST(over_loopback_it_is_this_machine),
		RIG_TEST(done_says_the_address),
		RIG_TEST(nobodys_address_is_taken_back_only),
		RIG_TEST(announce_that_is_refused),
		RIG_TEST(this_machine_is_no_third_party),
		RIG_TEST(a_change_with_a_vague_arrival_must_be_repeated),
		RIG_TEST(withdraw),
		RIG_TEST(only_the_same_port_is_withdrawn),
		RIG_TEST(a_late_copy_changes_nothing),
		RIG_TEST(a_padded_copy_is_still_one),
		RIG_TEST(paging),
		RIG_TEST(a_cursor_is_for_one_hash),
		RIG_TEST(many_hashes),
		RIG_TEST(watch),
		RIG_TEST(watch_sees_what_expires),
		RIG_TEST(events_are_sent_again_until_seen),
		RIG_TEST(watch_ends),
		RIG_TEST(watch_is_cut_to_the_longest_time),
		RIG_TEST(options),
		RIG_TEST(malformed_requests_are_told_so),
		RIG_TEST(ping),
		RIG_TEST(servers),
		RIG_TEST(shutting_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
