/* SPDX-License-Identifier: BSD-2-Clause */
/* How the cookies' secrets change. */
#include "core/gate/proof.h"

#include <string.h>

#include "unit/unit.h"

#define MINUTE_MS UINT64_C(60000)

static const struct ip ip = {{0x20, 1}};

static struct now at(uint64_t ms)
{
	return (struct now){.mono_us = ms * 1000, .wall_ms = UINT64_C(1750000000000) + ms};
}

struct lab {
	struct proof_secrets secrets;
	struct proof_tokens one, two; /* of two lanes */
};

static void make(struct lab *l, struct proof_tokens *t, uint64_t ms, uint8_t cookie[static 16])
{
	struct now now = at(ms);

	proof_make(t, &l->secrets, &ip, &now, cookie);
}

static bool is_good(struct lab *l, struct proof_tokens *t, uint64_t ms, const uint8_t cookie[16])
{
	struct now now = at(ms);

	return proof_check(t, &l->secrets, &ip, &now, cookie);
}

static void start(struct lab *l, uint8_t master)
{
	proof_init(&l->secrets, (uint8_t[TOKEN_KEY_LEN]){master});
	proof_tokens_init(&l->one, &l->secrets);
	proof_tokens_init(&l->two, &l->secrets);
}

static void change(struct lab *l, uint8_t master, uint64_t ms)
{
	proof_change(&l->secrets, (uint8_t[TOKEN_KEY_LEN]){master}, ms);
}

static void a_cookie_outlives_a_change(void **)
{
	uint8_t old[MSG_COOKIE_LEN], fresh[MSG_COOKIE_LEN];
	struct lab l, removed;

	start(&l, 1);
	make(&l, &l.one, 0, old);
	change(&l, 2, MINUTE_MS);
	assert_true(is_good(&l, &l.one, MINUTE_MS, old));
	assert_true(is_good(&l, &l.two, 9 * MINUTE_MS, old));
	make(&l, &l.two, MINUTE_MS, fresh);
	assert_true(is_good(&l, &l.one, MINUTE_MS, fresh));
	/* A server that still has the removed key makes good cookies for as long as old ones count,
	 * not longer. */
	start(&removed, 1);
	make(&removed, &removed.one, 20 * MINUTE_MS, old);
	assert_true(is_good(&l, &l.one, 20 * MINUTE_MS, old));
	make(&removed, &removed.one, 21 * MINUTE_MS, old);
	assert_false(is_good(&l, &l.one, 21 * MINUTE_MS, old));
	assert_false(is_good(&l, &l.two, 21 * MINUTE_MS, old));
}

static void the_same_again_is_no_change(void **)
{
	uint8_t old[MSG_COOKIE_LEN];
	struct lab l;

	start(&l, 1);
	make(&l, &l.one, 0, old);
	change(&l, 2, 0);
	change(&l, 2, 0);
	assert_true(is_good(&l, &l.one, 0, old));
	change(&l, 3, 0);
	assert_false(is_good(&l, &l.one, 0, old));
}

static void none_is_good_before_the_first_change(void **)
{
	uint8_t cookie[MSG_COOKIE_LEN];
	struct lab l, zero;

	start(&l, 1);
	start(&zero, 0);
	make(&zero, &zero.one, 0, cookie);
	assert_false(is_good(&l, &l.one, 0, cookie));
}

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_cookie_outlives_a_change),
		cmocka_unit_test(the_same_again_is_no_change),
		cmocka_unit_test(none_is_good_before_the_first_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
