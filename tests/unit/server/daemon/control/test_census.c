/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <string.h>

#include "daemon/control/census.h"

#include "unit/unit.h"

#define NOW_MS  UINT64_C(1000000)
#define WALL_MS UINT64_C(1699970580000) /* 2023-11-14 14:03:00 UTC */

static struct census census;
static char told[HEALTH_TROUBLES][HEALTH_FAULT_MAX];

static struct ip ip_of(uint8_t number)
{
	return ip_from_v4((uint8_t[]){192, 0, 2, number});
}

static int start(void **)
{
	int err = census_init(&census);
	census.now_ms = NOW_MS;
	census.wall_ms = WALL_MS;
	census.self = (struct addr){ip_of(1), 8471};
	census.keepalive_port = 8472;
	census.replicas = census.own_replicas = 3;
	census.write_quorum = 2;
	return err;
}

static int stop(void **)
{
	census_fini(&census);
	return 0;
}

static struct member_info *add_member(uint8_t number)
{
	struct member_info *m = &census.all[census.count++];

	*m = (struct member_info){
		.id = {ip_of(number), 8471},
		.state = PEER_ALIVE,
		.speaks = true,
		.rtt_us = 1000,
		.profile.flags = PEER_MEMBER_SETTLED,
	};
	census.status.members++;
	census.storing++;
	census.status.known++;
	return m;
}

static void add_stranger(uint8_t number, enum rejected_fault fault, int64_t ago_ms)
{
	census.rejected[census.rejected_count++] = (struct rejected_sender){
		.ip = ip_of(number),
		.fault = (uint8_t)fault,
		.key_id = 0x3f,
		.count = 5,
		.last_ms = NOW_MS - (uint64_t)ago_ms,
	};
}

/* Checks that only this trouble is reported, with this text; NULL: none is. */
static void expect(enum health_trouble which, const char *text)
{
	census_troubles(&census, told);
	for (int i = HEALTH_ALONE; i < HEALTH_TROUBLES; i++) {
		if (text && i == (int)which)
			assert_non_null(strstr(told[i], text));
		else
			assert_string_equal(told[i], "");
	}
}

static void alone_is_a_trouble_where_others_are_expected(void **)
{
	expect(HEALTH_ALONE, NULL);
	census.expected = 1;
	expect(HEALTH_ALONE, NULL);
	census.expected = 2;
	expect(HEALTH_ALONE, "none of cluster.seeds answers");
	/* The only other member was dropped just now, and still counts. */
	census.storing = census.status.members = census.status.known = 2;
	expect(HEALTH_ALONE, NULL);
	census.storing = census.status.members = census.status.known = 1;
	add_member(2);
	expect(HEALTH_ALONE, NULL);
}

static void kill_member(struct member_info *m, uint64_t heard_ms)
{
	m->state = PEER_DEAD;
	m->heard_ms = heard_ms;
	census.status.members--;
	census.storing--;
}

static void too_few_are_a_trouble(void **)
{
	/* A cluster may be smaller than its quorum. That alone is no trouble. */
	expect(HEALTH_QUORUM, NULL);
	struct member_info *m = add_member(2);
	expect(HEALTH_QUORUM, NULL);
	kill_member(m, 1000);
	census_troubles(&census, told);
	assert_string_equal(told[HEALTH_QUORUM],
		"1 of 2 members are alive, fewer than cluster.write_quorum "
		"(2): new announcements are stored on too few servers");
	census.write_quorum = 1;
	census_troubles(&census, told);
	assert_string_equal(told[HEALTH_QUORUM], "");
}

static void no_firewall_is_blamed_for_stops(void **)
{
	struct member_info *b = add_member(2), *c = add_member(3);

	kill_member(b, 1000);
	kill_member(c, 1000);
	census_troubles(&census, told);
	assert_non_null(strstr(told[HEALTH_QUORUM], "firewall"));
	b->stopped = c->stopped = true;
	census_troubles(&census, told);
	assert_non_null(strstr(told[HEALTH_QUORUM], "stored on too few servers"));
}

static void a_missing_copy_has_a_name(void **)
{
	struct member_info *b = add_member(2), *c = add_member(3);
	char note[HEALTH_FAULT_MAX];

	expect(HEALTH_COPIES, NULL);
	kill_member(c, 60000);
	expect(HEALTH_COPIES, "192.0.2.3:8471 has been dead since 14:02 UTC: each record has 2 of "
			      "3 copies. Start "
			      "it, or, if it never comes back: dhtctl drop-peer 192.0.2.3");
	c->heard_ms = UINT64_C(24) * 3600 * 1000;
	expect(HEALTH_COPIES, "dead since 2023-11-13 14:03 UTC: each");
	/* It died before this server was started, so the time is unknown. */
	c->heard_ms = UINT64_MAX;
	expect(HEALTH_COPIES, "192.0.2.3:8471 is dead: each");
	c->id.port = 9000;
	expect(HEALTH_COPIES, "dhtctl drop-peer 192.0.2.3:9000");
	census.write_quorum = 1;
	c->stopped = true;
	c->heard_ms = 60000;
	expect(HEALTH_COPIES, "192.0.2.3:9000 was stopped at 14:02 UTC: each record has 2 of 3 "
			      "copies until it is "
			      "back. If it never comes back: dhtctl drop-peer 192.0.2.3:9000");
	kill_member(b, 60000);
	expect(HEALTH_COPIES, "192.0.2.2:8471 has been dead since 14:02 UTC (and 1 more)");
	/* Perhaps it is this server that is cut off. Nobody must drop the others then. */
	assert_null(strstr(told[HEALTH_COPIES], "drop-peer"));
	add_member(4);
	expect(HEALTH_COPIES, "192.0.2.2:8471 has been dead since 14:02 UTC (and 1 more): each "
			      "record has 2 of 3");
	/* There are enough copies now, but the dead server may have records that no other has. */
	census.replicas = 1;
	expect(HEALTH_COPIES,
		"192.0.2.2:8471 has been dead since 14:02 UTC (and 1 more): records that only the "
		"dead "
		"servers have are unavailable. If it never comes back: dhtctl drop-peer "
		"192.0.2.2");
	census_note(&census, note);
	assert_string_equal(note, "");
}

/* A server that never had copies, or has handed them over for good, is not missed when it is
 * dead. */
static void who_keeps_nothing_is_not_missed(void **)
{
	struct member_info *m = (add_member(2), add_member(3));

	kill_member(m, 1000);
	m->speaks = false;
	expect(HEALTH_COPIES, NULL);
	m->speaks = true;
	m->profile = (struct peer_profile){.replicas = 3, .quorum = 2};
	expect(HEALTH_COPIES, NULL);
	m->profile.weight = 1;
	expect(HEALTH_COPIES, "192.0.2.3:8471");
	m->profile.flags = PEER_MEMBER_LEAVING;
	expect(HEALTH_COPIES, "192.0.2.3:8471");
	m->profile.flags |= PEER_MEMBER_DRAINED;
	expect(HEALTH_COPIES, NULL);
	/* This server does not count either once it is drained. */
	m->profile.flags = 0;
	census.drained = true;
	expect(HEALTH_COPIES, "each record has 1 of 2 copies");
}

/* With more servers than replicas the others have all copies. */
static void a_dead_one_that_nobody_misses_is_a_note(void **)
{
	char note[HEALTH_FAULT_MAX];

	for (uint8_t i = 2; i < 5; i++)
		add_member(i);
	census_note(&census, note);
	assert_string_equal(note, "");
	kill_member(&census.all[2], 60000);
	expect(HEALTH_COPIES, NULL);
	census_note(&census, note);
	assert_string_equal(note, "192.0.2.4:8471 has been dead since 14:02 UTC: the other servers "
				  "have taken over its partitions. If "
				  "it never comes back: dhtctl drop-peer 192.0.2.4");
	kill_member(&census.all[1], 60000);
	expect(HEALTH_COPIES,
		"192.0.2.3:8471 has been dead since 14:02 UTC (and 1 more): each record");
	census_note(&census, note);
	assert_string_equal(note, "");
}

static void what_is_not_here_yet_is_counted(void **)
{
	census.status.repair = (struct repair_progress){.owned = 8000, .partial = 12, .kept = 3};
	expect(HEALTH_PARTIAL, NULL);
	add_member(2);
	expect(HEALTH_PARTIAL, "12 of the 8000 partitions that this server owns are not complete");
}

static void wrong_keys_have_a_name(void **)
{
	add_member(2);
	census.seeds[0] = (struct addr){ip_of(3), 8471};
	census.seed_count = 1;
	add_stranger(9, REJECTED_UNKNOWN_KEY, 0);
	expect(HEALTH_WRONG_KEY, NULL);
	add_stranger(2, REJECTED_UNKNOWN_KEY, 61000);
	expect(HEALTH_WRONG_KEY, NULL);
	add_stranger(3, REJECTED_UNKNOWN_KEY, 1000);
	expect(HEALTH_WRONG_KEY, "192.0.2.3 encrypts with key 3f, which this server does not have");
	assert_null(strstr(told[HEALTH_WRONG_KEY], "more"));
	add_stranger(2, REJECTED_FORGED, 1000);
	expect(HEALTH_WRONG_KEY, "192.0.2.3 encrypts with key 3f");
	assert_non_null(strstr(told[HEALTH_WRONG_KEY], " (and 1 more)"));
	census.rejected_count = 0;
	/* A worker saw it after the census took its time. */
	add_stranger(2, REJECTED_FORGED, -1);
	expect(HEALTH_WRONG_KEY, "192.0.2.2 encrypts with a different key than this server's 3f");
	census.rejected_count = 0;
	add_stranger(2, REJECTED_IN_CLEAR, 0);
	expect(HEALTH_WRONG_KEY, "192.0.2.2 sends unencrypted");
	census.rejected_count = 0;
	add_stranger(2, REJECTED_SEALED, 0);
	expect(HEALTH_WRONG_KEY, "192.0.2.2 encrypts with key 3f, but this server has none");
}

/* The other server has our key, so it is reported even if it is not expected as a member. Without
 * keys anybody could claim this, so it is not reported. */
static void who_is_translated_is_told_what_to_set(void **)
{
	add_member(2);
	add_stranger(9, REJECTED_ELSEWHERE, 0);
	census.rejected[0].says = ip_of(77);
	expect(HEALTH_WRONG_KEY, "192.0.2.9 has our key but reports the address 192.0.2.77: it is "
				 "behind NAT, so set listen.announce = \"192.0.2.9\" on it");
	census.clear = true;
	expect(HEALTH_WRONG_KEY, NULL);
	census.clear = false;
	json_t *object = census_peers(&census);
	assert_null(json_object_get(object, "wrongKeys"));
	json_decref(object);
}

static void other_replicas_have_a_name(void **)
{
	struct member_info *m = (add_member(2), add_member(3));

	m->profile = (struct peer_profile){.replicas = 3, .quorum = 2};
	expect(HEALTH_REPLICAS, NULL);
	m->profile = (struct peer_profile){.replicas = 2, .quorum = 1};
	expect(HEALTH_REPLICAS, "member 192.0.2.3:8471 has cluster.replicas 2, this server 3");
	m->profile = (struct peer_profile){.replicas = 3, .quorum = 1};
	expect(HEALTH_REPLICAS, "member 192.0.2.3:8471 has cluster.write_quorum 1, this server 2");
	assert_null(strstr(told[HEALTH_REPLICAS], "more"));
	census.all[0].profile = (struct peer_profile){.replicas = 16, .quorum = 9};
	expect(HEALTH_REPLICAS, "member 192.0.2.2:8471 has cluster.replicas 16, this server 3");
	assert_non_null(strstr(told[HEALTH_REPLICAS], " (and 1 more)"));
	m->profile.weight = 0;
	m->state = PEER_LEAVING;
	census.all[0].state = PEER_DEAD;
	expect(HEALTH_REPLICAS, "192.0.2.3:8471");
	/* A dead server owns nothing. */
	m->state = PEER_DEAD;
	expect(HEALTH_REPLICAS, NULL);
	/* The members agree, and only this server has other replicas configured. */
	m->state = PEER_ALIVE;
	m->profile = (struct peer_profile){.replicas = 3, .quorum = 2};
	census.own_replicas = 2;
	expect(HEALTH_REPLICAS, "member 192.0.2.3:8471 has cluster.replicas 3, this server 2");
}

static void half_links_have_a_name(void **)
{
	struct member_info *m = (add_member(2), add_member(3));

	m->link = MEMBER_LINK_HALF_IN;
	expect(HEALTH_LINK, "192.0.2.3:8471 is heard, but does not hear this server");
	census.all[0].link = MEMBER_LINK_THROUGH;
	expect(HEALTH_LINK, "192.0.2.2:8471 is heard by other servers only");
	assert_non_null(strstr(told[HEALTH_LINK], "(and 1 more)"));
	census.all[0].link = m->link = MEMBER_LINK_NONE;
	expect(HEALTH_LINK, NULL);
	m->link = MEMBER_LINK_THROUGH;
	m->state = PEER_DEAD;
	census_troubles(&census, told);
	assert_string_equal(told[HEALTH_LINK], "");
	/* The server was declared dead because it hears no other. It still runs, so the advice is
	 * not to start it. */
	m->link = MEMBER_LINK_HALF_IN;
	census_troubles(&census, told);
	assert_non_null(strstr(told[HEALTH_LINK],
		"192.0.2.3:8471 is heard, but does not hear this server (does a firewall there "
		"close ports 8471 and 8472/udp?)"));
	assert_null(strstr(told[HEALTH_COPIES], "since"));
}

static void closed_ports_have_a_name(void **)
{
	struct member_info *m = (add_member(2), add_member(3));

	m->profile = (struct peer_profile){.replicas = 3, .quorum = 2, .keepalive_port = 9472};
	m->closed = MEMBER_CLOSED_PEER;
	expect(HEALTH_LINK,
		"closed port: 192.0.2.3 does not answer this server at port 8471/udp, only at "
		"9472");
	m->closed = MEMBER_CLOSED_OWN_PEER;
	expect(HEALTH_LINK, "192.0.2.3 gets no answer from port 8471/udp of this server");
	m->closed = MEMBER_CLOSED_KEEP_ALIVE;
	expect(HEALTH_LINK,
		"192.0.2.3 and this server do not hear each other at port 9472/udp, only at 8471");
	census.all[0].closed = MEMBER_CLOSED_PEER;
	expect(HEALTH_LINK, "192.0.2.2 does not answer this server at port 8471/udp, only at 8472");
	assert_non_null(strstr(told[HEALTH_LINK], "(and 1 more)"));

	json_t *peers = census_peers(&census), *list = json_object_get(peers, "peers");
	const char *fault = json_string_value(
		json_object_get(json_array_get(list, 1), "linkFault"));
	assert_non_null(strstr(fault, "closed port: 192.0.2.3 and this server"));
	census.all[0].closed = MEMBER_CLOSED_NONE;
	json_decref(peers);
	peers = census_peers(&census);
	assert_null(
		json_object_get(json_array_get(json_object_get(peers, "peers"), 0), "linkFault"));
	json_decref(peers);
}

static void clocks_that_are_off_have_a_name(void **)
{
	struct member_info *m = add_member(2);

	m->clock_offset_ms = 30000;
	expect(HEALTH_CLOCK, NULL);
	m->clock_offset_ms = 30001;
	expect(HEALTH_CLOCK, "the clock of 192.0.2.2:8471 is 30 s ahead of this server's");
	m->clock_offset_ms = -7200000;
	expect(HEALTH_CLOCK, "is 7200 s behind this server's");
	m->rtt_us = 0;
	expect(HEALTH_CLOCK, NULL);
}

static void the_longest_texts_fit(void **)
{
	for (uint8_t i = 2; i < 20; i++) {
		struct member_info *m = add_member(i);
		memset(m->id.ip.b, 0xfe, sizeof(m->id.ip.b));
		m->id.port = 65535;
		m->link = MEMBER_LINK_HALF_IN;
		m->clock_offset_ms = INT64_MIN;
		m->profile = (struct peer_profile){.weight = 1, .replicas = 16, .quorum = 16};
	}
	for (int i = 0; i < REJECTED_MAX; i++) {
		add_stranger(0, REJECTED_SEALED, 0);
		census.rejected[i].ip = census.all[0].id.ip;
	}
	census_troubles(&census, told);
	for (int i = HEALTH_WRONG_KEY; i < HEALTH_TROUBLES; i++)
		assert_string_equal(strchr(told[i], '\0') - strlen(" more)"), " more)");
	for (size_t i = 1; i < census.count; i++)
		kill_member(&census.all[i], UINT64_C(48) * 3600 * 1000);
	census_troubles(&census, told);
	assert_string_equal(strchr(told[HEALTH_COPIES], '\0') - strlen("]:65535"), "]:65535");
}

static const json_t *only(const json_t *object, const char *list)
{
	const json_t *array = json_object_get(object, list);

	assert_int_equal(json_array_size(array), 1);
	return json_array_get(array, 0);
}

static void assert_json(const json_t *value, const char *want)
{
	char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

	assert_string_equal(text, want);
	free(text);
}

static void peers_as_json(void **)
{
	struct member_info *m = add_member(2);
	json_t *object;

	m->state = PEER_LEAVING;
	m->heard_ms = 12;
	m->clock_offset_ms = -34;
	m->loss_permille = 5;
	m->incarnation = 7;
	m->profile = (struct peer_profile){
		.weight = 2,
		.flags = PEER_MEMBER_SETTLED,
		.replicas = 3,
		.quorum = 2,
		.client_port = 8470,
		.zone_len = 3,
		.zone = "e\xff\n",
		.version_len = 3,
		.version = "1.0",
		.key_count = 2,
		.key_ids = {0x3f, 0x0a},
	};
	object = census_peers(&census);
	assert_json(only(object, "peers"),
		"{\"address\":\"192.0.2.2\",\"port\":8471,\"clientPort\":8470,"
		"\"state\":\"leaving\",\"stopped\":false,\"link\":\"good\","
		"\"roundTripMicroseconds\":1000,"
		"\"lossPermille\":5,\"lastHeardMilliseconds\":12,"
		"\"clockOffsetMilliseconds\":-34,\"zone\":\"e\?\?\",\"weight\":2,"
		"\"version\":\"1.0\",\"incarnation\":7,\"settled\":true,"
		"\"keyIds\":[\"3f\",\"0a\"],\"replicas\":3,\"writeQuorum\":2}");
	json_decref(object);
	m->rtt_us = 0;
	m->heard_ms = UINT64_MAX;
	object = census_peers(&census);
	assert_json(json_object_get(only(object, "peers"), "lastHeardMilliseconds"), "null");
	assert_json(json_object_get(only(object, "peers"), "clockOffsetMilliseconds"), "null");
	json_decref(object);
}

static void a_suspect_is_a_trouble(void **)
{
	add_member(2);
	add_member(3)->state = PEER_SUSPECT;
	expect(HEALTH_CATCHING_UP, "member 192.0.2.3:8471 does not answer");
}

static void wrong_keys_as_json(void **)
{
	add_stranger(9, REJECTED_UNKNOWN_KEY, 400);
	json_t *object = census_peers(&census);
	assert_json(only(object, "wrongKeys"),
		"{\"address\":\"192.0.2.9\",\"fault\":\"unknownKey\",\"keyId\":\"3f\","
		"\"lastMilliseconds\":400,\"count\":5,\"expected\":false}");
	json_decref(object);
	add_member(9);
	census.rejected_count = 0;
	add_stranger(9, REJECTED_IN_CLEAR, -1);
	object = census_peers(&census);
	assert_json(only(object, "wrongKeys"),
		"{\"address\":\"192.0.2.9\",\"fault\":\"inClear\",\"keyId\":null,"
		"\"lastMilliseconds\":0,\"count\":5,\"expected\":true}");
	json_decref(object);
}

static void silent_seeds_as_json(void **)
{
	json_t *object = census_peers(&census);
	assert_json(object, "{\"peers\":[]}");
	json_decref(object);
	census.silent[census.silent_count++] = (struct member_seed){{ip_of(9), 8471}, 300999};
	object = census_peers(&census);
	assert_json(object, "{\"peers\":[],\"silentSeeds\":[{\"address\":\"192.0.2.9\","
			    "\"port\":8471,\"silentSeconds\":300}]}");
	json_decref(object);
}

static void who_is_alone_owns_all(void **)
{
	assert_int_equal(census.status.members, 1);
	assert_int_equal(census.status.known, 1);
	assert_true(census.status.settled);
	json_t *object = census_partitions(&census);
	assert_json(object, "{\"owned\":16384,\"partial\":0,\"kept\":0}");
	json_decref(object);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, start, stop)

UNIT_MAIN()
{
	setenv("TZ", "JST-9", 1); /* the messages must not use it */
	const struct CMUnitTest tests[] = {
		TEST(alone_is_a_trouble_where_others_are_expected),
		TEST(too_few_are_a_trouble),
		TEST(no_firewall_is_blamed_for_stops),
		TEST(a_missing_copy_has_a_name),
		TEST(who_keeps_nothing_is_not_missed),
		TEST(a_dead_one_that_nobody_misses_is_a_note),
		TEST(what_is_not_here_yet_is_counted),
		TEST(a_suspect_is_a_trouble),
		TEST(wrong_keys_have_a_name),
		TEST(who_is_translated_is_told_what_to_set),
		TEST(other_replicas_have_a_name),
		TEST(half_links_have_a_name),
		TEST(closed_ports_have_a_name),
		TEST(clocks_that_are_off_have_a_name),
		TEST(the_longest_texts_fit),
		TEST(peers_as_json),
		TEST(wrong_keys_as_json),
		TEST(silent_seeds_as_json),
		TEST(who_is_alone_owns_all),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
