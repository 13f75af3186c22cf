/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/gate/connection.h"

#include <string.h>

#include "unit/unit.h"

#define WALL_MS UINT64_C(1750000000000)
#define LIFE_S  7200

/* One server's secrets. */
struct maker {
	struct proof_secrets secrets;
	struct proof_tokens tokens;
	struct now now;
	uint8_t id[TRACKER_CONNECTION_LEN];
};

static struct ip ip_of(const char *text)
{
	struct ip ip;

	assert_int_equal(ip_parse(text, &ip), 0);
	return ip;
}

static void maker_init(struct maker *m, uint8_t key)
{
	const uint8_t master[32] = {key};

	m->now = (struct now){.mono_us = 1000000, .wall_ms = WALL_MS};
	proof_init(&m->secrets, master);
	proof_tokens_init(&m->tokens, &m->secrets);
}

static bool accepts(struct maker *m, const char *from, const uint8_t *id, int64_t after_s)
{
	struct now now = {.mono_us = m->now.mono_us + (uint64_t)after_s * 1000000,
		.wall_ms = m->now.wall_ms + (uint64_t)after_s * 1000};
	struct ip ip = ip_of(from);

	return connection_check(&m->tokens, &m->secrets, &ip, &now, LIFE_S, id);
}

static void make(struct maker *m, const char *to)
{
	struct ip ip = ip_of(to);

	connection_make(&m->tokens, &m->secrets, &ip, &m->now, m->id);
}

static void an_id_is_good_for_one_address(void **)
{
	struct maker m, same, other;

	maker_init(&m, 1);
	maker_init(&same, 1);
	maker_init(&other, 2);
	make(&m, "192.0.2.1");
	assert_true(accepts(&m, "192.0.2.1", m.id, 0));
	assert_true(accepts(&same, "192.0.2.1", m.id, 0));
	assert_false(accepts(&other, "192.0.2.1", m.id, 0));
	assert_false(accepts(&m, "192.0.2.2", m.id, 0));
	for (size_t bit = 0; bit < 8 * sizeof(m.id); bit++) {
		uint8_t changed[sizeof(m.id)];
		memcpy(changed, m.id, sizeof(changed));
		changed[bit / 8] ^= (uint8_t)(1 << bit % 8);
		assert_false(accepts(&m, "192.0.2.1", changed, 0));
	}
}

static void its_age(void **)
{
	struct maker m;

	maker_init(&m, 1);
	make(&m, "2001:db8::1");
	assert_true(accepts(&m, "2001:db8::1", m.id, LIFE_S));
	assert_false(accepts(&m, "2001:db8::1", m.id, LIFE_S + 60));
	/* The clock was set back since, or is behind that of the server that has made it. */
	assert_true(accepts(&m, "2001:db8::1", m.id, -LIFE_S));
	assert_false(accepts(&m, "2001:db8::1", m.id, -LIFE_S - 60));
	/* After 12 days the same time comes again, but the longest life is a day. */
	assert_false(accepts(&m, "2001:db8::1", m.id, 5 * 86400));
}

static void the_last_key_is_good_for_one_life(void **)
{
	static const uint8_t next[32] = {9};
	struct maker m, thief, zeros;

	maker_init(&m, 1);
	maker_init(&thief, 1);
	maker_init(&zeros, 0);
	make(&m, "192.0.2.1");
	make(&zeros, "192.0.2.1");
	assert_false(accepts(&m, "192.0.2.1", zeros.id, 0)); /* there is no last key yet */
	proof_change(&m.secrets, next, now_mono_ms(&m.now));
	assert_true(accepts(&m, "192.0.2.1", m.id, LIFE_S - 1));
	/* A thief can make new ids with the key, but they are good no longer. */
	thief.now.wall_ms += (LIFE_S - 1) * 1000;
	make(&thief, "192.0.2.1");
	assert_true(accepts(&m, "192.0.2.1", thief.id, LIFE_S - 1));
	assert_false(accepts(&m, "192.0.2.1", thief.id, LIFE_S));
	make(&m, "192.0.2.1");
	assert_true(accepts(&m, "192.0.2.1", m.id, LIFE_S));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_id_is_good_for_one_address),
		cmocka_unit_test(its_age),
		cmocka_unit_test(the_last_key_is_good_for_one_life),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
