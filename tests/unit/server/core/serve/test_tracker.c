/* SPDX-License-Identifier: BSD-2-Clause */
/* BitTorrent clients at a server that is in no cluster. */
#include <string.h>

#include "wire/tracker.h"

#include "rig.h"

#define HASH    "a0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2b3"
#define PEER_ID "2d58583030303100000000000000000000000000"
#define CONNECT "0000041727101980 00000000 11223344"

/* Downloaded, left, uploaded; event, IP, key, wanted peers, port. */
#define SEEDER         "0000000000000000 0000000000000000 0000000000000000"
#define LEECHER        "0000000000000000 00000000000000ff 0000000000000000"
#define HAS_DOWNLOADED "0000000000000001 0000000000000000 0000000000000000"
#define HAS_UPLOADED   "0000000000000000 0000000000000000 0000000000000001"
#define NO_EVENT       "00000000 00000000 cafef00d ffffffff 1ae1"
#define STARTED        "00000002 00000000 cafef00d ffffffff 1ae1"
#define STOPPED        "00000003 00000000 cafef00d ffffffff 1ae1"
#define DONE           "00000001 00000000 cafef00d ffffffff 1ae1"

static int setup(void **state)
{
	struct rig *r = rig_new();

	r->policy.tracker_interval_s = 1800;
	r->policy.tracker_ttl_s = 2700;
	r->policy.connection_life_s = 7200;
	*state = r;
	return 0;
}

static size_t send_bytes(struct rig *r, const char *from, const uint8_t *bytes, size_t len)
{
	struct flow flow = rig_flow(from);

	flow.socket = FLOW_TRACKER;
	r->out.count = 0;
	lane_tracker_input(r->lane, &r->now, &flow, bytes, len, &r->out);
	return r->out.count;
}

/* Connects, then sends what stands behind the connection id. Checks the answer, or that there is
 * none (NULL). */
static void expect(struct rig *r, const char *from, const char *request, const char *answer)
{
	uint8_t bytes[512];
	size_t len = rig_unhex(CONNECT, bytes, sizeof(bytes));

	assert_int_equal(send_bytes(r, from, bytes, len), 1);
	assert_int_equal(r->out.items[0].len, 16);
	memcpy(bytes, outbox_bytes(&r->out, 0) + 8, 8);
	len = 8 + rig_unhex(request, bytes + 8, sizeof(bytes) - 8);
	assert_int_equal(send_bytes(r, from, bytes, len), answer != NULL);
	if (!answer)
		return;
	len = rig_unhex(answer, bytes, sizeof(bytes));
	assert_int_equal(r->out.items[0].len, len);
	if (load_be32(bytes) == TRACKER_ANNOUNCE) { /* the interval has jitter */
		uint32_t interval_s = load_be32(outbox_bytes(&r->out, 0) + 8);
		assert_in_range(interval_s, 1620, 1980);
		store_be32(bytes + 8, interval_s);
	}
	assert_memory_equal(outbox_bytes(&r->out, 0), bytes, len);
	struct flow to = rig_flow(from);
	assert_true(addr_equal(&r->out.items[0].flow.remote, &to.remote));
	assert_int_equal(r->out.items[0].flow.socket, FLOW_TRACKER);
}

#define ANNOUNCE(what, event) "00000001 11223344" HASH PEER_ID what event
#define SCRAPE                "00000002 11223344" HASH

/* An interval of 1800 s, the leechers, the seeders. */
#define ANNOUNCED(leechers, seeders) "00000001 11223344 00000708 0000000" leechers "0000000" seeders

static void peers_get_each_other(void **state)
{
	struct rig *r = *state;

	expect(r, STRANGER, ANNOUNCE(SEEDER, STARTED), ANNOUNCED("0", "1"));
	expect(r, OTHER, ANNOUNCE(LEECHER, STARTED), ANNOUNCED("1", "1") "c0000201 1ae1");
	expect(r, STRANGER, ANNOUNCE(SEEDER, STARTED), ANNOUNCED("1", "1") "c0000202 1ae1");
	expect(r, OTHER, ANNOUNCE(SEEDER, DONE), ANNOUNCED("0", "2"));
	expect(r, STRANGER, SCRAPE, "00000002 11223344 00000002 00000001 00000000");
	expect(r, OTHER, ANNOUNCE(SEEDER, STOPPED), ANNOUNCED("0", "1"));
	expect(r, STRANGER, SCRAPE, "00000002 11223344 00000001 00000001 00000000");
	assert_int_equal(rig_stat(r, STATS_REQUEST_TRACKER_ANNOUNCE), 5);
	assert_int_equal(rig_stat(r, STATS_REQUEST_TRACKER_SCRAPE), 2);
	assert_int_equal(rig_stat(r, STATS_ANSWER_TRACKER), 14);
	assert_int_equal(rig_stat(r, STATS_ANSWER_TRACKER_ERROR), 0);
}

/* aria2 does not know a file's size as long as it has only a magnet link. */
static void a_client_with_a_magnet_link_gets_seeders(void **state)
{
	struct rig *r = *state;

	expect(r, STRANGER, ANNOUNCE(SEEDER, STARTED), ANNOUNCED("0", "1"));
	expect(r, OTHER, ANNOUNCE(SEEDER, STARTED), ANNOUNCED("0", "2") "c0000201 1ae1");
	expect(r, OTHER, ANNOUNCE(SEEDER, NO_EVENT), ANNOUNCED("0", "2") "c0000201 1ae1");
	expect(r, OTHER, ANNOUNCE(HAS_UPLOADED, NO_EVENT), ANNOUNCED("0", "2"));
	expect(r, OTHER, ANNOUNCE(HAS_DOWNLOADED, NO_EVENT), ANNOUNCED("0", "2"));
	expect(r, OTHER, ANNOUNCE(SEEDER, DONE), ANNOUNCED("0", "2"));
}

static void over_ipv6_they_get_ipv6_peers(void **state)
{
	struct rig *r = *state;

	expect(r, STRANGER, ANNOUNCE(LEECHER, STARTED), ANNOUNCED("1", "0"));
	expect(r, "[2001:db8::1]:1000", ANNOUNCE(LEECHER, STARTED), ANNOUNCED("2", "0"));
	expect(r, "[2001:db8::2]:1000", ANNOUNCE(LEECHER, STARTED),
		ANNOUNCED("3", "0") "20010db8000000000000000000000001 1ae1");
}

static void a_peer_is_forgotten_after_one_and_a_half_intervals(void **state)
{
	struct rig *r = *state;

	expect(r, STRANGER, ANNOUNCE(SEEDER, STARTED), ANNOUNCED("0", "1"));
	rig_tick(r, 2600 * 1000);
	expect(r, STRANGER, SCRAPE, "00000002 11223344 00000001 00000000 00000000");
	rig_tick(r, 110 * 1000);
	expect(r, STRANGER, SCRAPE, "00000002 11223344 00000000 00000000 00000000");
}

/* A torrent can have more of them in a day than peers at a time. */
static void completed_downloads_stop_at_the_limit(void **state)
{
	static const char *const clients[] = {STRANGER, OTHER, TRUSTED};
	struct rig *r = *state;

	r->policy.limits.max_providers_per_hash = 2;
	rig_restart(r, 1);
	for (int i = 0; i < 3; i++) {
		expect(r, clients[i], ANNOUNCE(SEEDER, DONE), ANNOUNCED("0", "1"));
		expect(r, clients[i], ANNOUNCE(SEEDER, STOPPED), ANNOUNCED("0", "0"));
	}
	expect(r, STRANGER, SCRAPE, "00000002 11223344 00000000 00000002 00000000");
	assert_int_equal(rig_stat(r, STATS_RECORDS_REFUSED), 0);
	for (int i = 0; i < 3; i++)
		expect(r, clients[i], ANNOUNCE(HAS_UPLOADED, NO_EVENT),
			i == 0 ? ANNOUNCED("0", "1") : ANNOUNCED("0", "2"));
	assert_int_equal(rig_stat(r, STATS_RECORDS_REFUSED), 1);
}

#define NAMED "00000002 c0000207 cafef00d ffffffff 1ae1" /* 192.0.2.7 */

static void only_trusted_clients_name_an_address(void **state)
{
	struct rig *r = *state;

	expect(r, STRANGER, ANNOUNCE(SEEDER, NAMED), ANNOUNCED("0", "1"));
	expect(r, TRUSTED, ANNOUNCE(LEECHER, NAMED), ANNOUNCED("1", "1") "c0000201 1ae1");
	expect(r, OTHER, ANNOUNCE(LEECHER, STOPPED), ANNOUNCED("1", "1"));
	r->policy.third_party_put = false;
	expect(r, TRUSTED, ANNOUNCE(HAS_UPLOADED, NAMED), ANNOUNCED("1", "2") "c0000207 1ae1");
}

static void private_peers_are_not_told_outside(void **state)
{
	struct rig *r = *state;

	expect(r, "10.1.2.3:1000", ANNOUNCE(SEEDER, STARTED), ANNOUNCED("0", "1"));
	expect(r, "192.168.0.7:1000", ANNOUNCE(LEECHER, STARTED),
		ANNOUNCED("1", "1") "0a010203 1ae1");
	expect(r, "192.168.0.7:1000", ANNOUNCE(LEECHER, STOPPED), ANNOUNCED("0", "1"));
	expect(r, STRANGER, ANNOUNCE(LEECHER, STARTED), ANNOUNCED("1", "1"));
	expect(r, "10.1.2.3:1000", ANNOUNCE(SEEDER, STARTED), ANNOUNCED("1", "1") "c0000201 1ae1");
	/* A trusted network is inside, whatever its addresses are. */
	r->policy.trusted = r->policy.allow;
	r->policy.trusted_count = r->policy.allow_count;
	expect(r, STRANGER, ANNOUNCE(LEECHER, STARTED), ANNOUNCED("1", "1") "0a010203 1ae1");
}

#define STOPS_OTHER "00000003 c0000207 cafef00d ffffffff 1ae1" /* 192.0.2.7 */

static void only_trusted_clients_stop_another(void **state)
{
	struct rig *r = *state;

	expect(r, "192.0.2.7:1000", ANNOUNCE(SEEDER, STARTED), ANNOUNCED("0", "1"));
	expect(r, STRANGER, ANNOUNCE(SEEDER, STOPS_OTHER), ANNOUNCED("0", "1"));
	r->policy.third_party_put = false;
	expect(r, TRUSTED, ANNOUNCE(SEEDER, STOPS_OTHER), ANNOUNCED("0", "1"));
	r->policy.third_party_put = true;
	expect(r, TRUSTED, ANNOUNCE(SEEDER, STOPS_OTHER), ANNOUNCED("0", "0"));
}

/* "this server takes…", in as many bytes as the text has. */
static void refusals_have_a_reason(void **state)
{
	struct rig *r = *state;

	r->policy.require_auth = true;
	expect(r, STRANGER, ANNOUNCE(SEEDER, STARTED),
		"00000003 11223344 7468697320736572766572"
		"2074616b6573207369676e656420616e6e6f756e63656d656e7473206f6e6c79");
	assert_int_equal(rig_stat(r, STATS_DROP_AUTH_NEEDED), 1);
	r->policy.require_auth = false;
	expect(r, STRANGER, "00000001 11223344" HASH, "00000003 11223344 4261642052657175657374");
	assert_int_equal(rig_stat(r, STATS_DROP_MALFORMED), 1);
	server_shut_down(r->server);
	expect(r, STRANGER, ANNOUNCE(SEEDER, STARTED),
		"00000003 11223344 7368757474696e6720646f776e");
	expect(r, STRANGER, SCRAPE, "00000002 11223344 00000000 00000000 00000000");
	assert_int_equal(rig_stat(r, STATS_ANSWER_TRACKER_ERROR), 3);
}

/* Sends the same a hundred times. Returns how many answers are of this kind. */
static size_t flood(
	struct rig *r, const uint8_t *bytes, size_t len, enum tracker_action action, size_t longest)
{
	size_t answered = 0;

	for (int i = 0; i < 100; i++) {
		assert_int_equal(send_bytes(r, STRANGER, bytes, len), 1);
		assert_in_range(r->out.items[0].len, 8, longest);
		answered += load_be32(outbox_bytes(&r->out, 0)) == action;
	}
	return answered;
}

/* Somebody else, who only writes that address on datagrams, can neither use up the client's rate
 * nor keep it from getting a connection id. */
static void a_client_has_a_rate_of_its_own(void **state)
{
	struct rig *r = *state;
	uint8_t connect[16], scrape[36] = {};

	r->policy.rate = 10;
	assert_int_equal(rig_unhex(CONNECT, connect, sizeof(connect)), 16);
	rig_unhex(SCRAPE, scrape + 8, sizeof(scrape) - 8);
	assert_int_equal(flood(r, scrape, sizeof(scrape), TRACKER_ERROR, sizeof(scrape)), 100);
	assert_int_equal(flood(r, connect, 16, TRACKER_CONNECT, 16), 100);
	assert_int_equal(rig_stat(r, STATS_DROP_RATE_LIMITED), 0);
	memcpy(scrape, outbox_bytes(&r->out, 0) + 8, 8);
	assert_in_range(flood(r, scrape, sizeof(scrape), TRACKER_SCRAPE, 100), 9, 11);
	assert_in_range(rig_stat(r, STATS_DROP_RATE_LIMITED), 89, 91);
	assert_int_equal(flood(r, connect, 16, TRACKER_CONNECT, 16), 100);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, rig_teardown)
		TEST(peers_get_each_other),
		TEST(a_client_with_a_magnet_link_gets_seeders),
		TEST(over_ipv6_they_get_ipv6_peers),
		TEST(a_peer_is_forgotten_after_one_and_a_half_intervals),
		TEST(completed_downloads_stop_at_the_limit),
		TEST(only_trusted_clients_name_an_address),
		TEST(only_trusted_clients_stop_another),
		TEST(private_peers_are_not_told_outside),
		TEST(refusals_have_a_reason),
		TEST(a_client_has_a_rate_of_its_own),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
