/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/seal/seal_skew.h"

#include <stdlib.h>

#include "base/rng.h"

#include "unit/test_seed.h"
#include "seal_rig.h"

#define MS_NS UINT64_C(1000000)
#define S_NS  UINT64_C(1000000000)

/* A clock that began at some time, and runs too fast or too slow by some millionths. */
struct wrong_clock {
	uint64_t origin_us;
	uint64_t per_million; /* 1000000: right */
};

static uint64_t read_clock(const struct wrong_clock *c, uint64_t true_ns)
{
	return c->origin_us + (uint64_t)((unsigned __int128)true_ns * c->per_million / 1000000000);
}

static struct wrong_clock any_clock(struct rng *rng, uint32_t ppm)
{
	return (struct wrong_clock){
		.origin_us = rng_below(rng, 2) ? 0 : rng_u64(rng) >> 16,
		.per_million = 1000000 - ppm + rng_below(rng, 2 * ppm + 1),
	};
}

static void a_sample_and_its_like(void **)
{
	struct skew k;

	skew_init(&k, 1000000, &(struct skew_sample){900000, 50});
	assert_int_equal(skew_ours(&k, 1000000, 50), 900000 - 2);
	/* Away from the sample, the estimate gets less certain by one part in a thousand. */
	assert_int_equal(skew_ours(&k, 3000000, 50 + 999000), 900000 + 999000 - 1000 - 2);
	assert_int_equal(skew_ours(&k, 3000000, 0), 900000 - 50 - 2);
	skew_init(&k, 1000000, &(struct skew_sample){5, 999000});
	assert_int_equal(skew_ours(&k, 1000000, 1000), 0);
	assert_int_equal(skew_ours(&k, 1000000, 0), 0);
}

static void the_better_sample_holds(void **)
{
	struct skew k;

	skew_init(&k, 10000, &(struct skew_sample){1000, 0});
	skew_learn(&k, 20000, &(struct skew_sample){15000, 5000}); /* better by 9000 */
	assert_int_equal(skew_ours(&k, 20000, 5000), 15000 - 2);
	skew_learn(&k, 30000, &(struct skew_sample){16000, 15000}); /* worse */
	assert_int_equal(skew_ours(&k, 30000, 5000), 15000 - 2);
	/* Ignored: a sample from the future, and one from long ago. */
	skew_learn(&k, 30000, &(struct skew_sample){30001, 15000});
	skew_learn(&k, 30001 + SKEW_OLD_US, &(struct skew_sample){30000, 15000});
	assert_int_equal(skew_ours(&k, 30000, 5000), 15000 - 2);
}

/* A sample without delay counts until two periods have passed. The later samples are worse. */
static void periods(void **)
{
	uint64_t first = SECOND_US, late_us = 900000, period = SKEW_PERIOD_US, now = first;
	uint64_t drift = period / 999;
	struct skew k;

	skew_init(&k, first, &(struct skew_sample){first, 0});
	now += period;
	assert_int_equal(skew_ours(&k, now, period), now - drift - 2);
	skew_learn(&k, now, &(struct skew_sample){now - late_us, period});
	skew_learn(&k, now, &(struct skew_sample){now - late_us - 1, period});
	assert_int_equal(skew_ours(&k, now, period), now - drift - 2);
	now += period;
	skew_learn(&k, now, &(struct skew_sample){now - late_us, 2 * period});
	assert_int_equal(skew_ours(&k, now, 2 * period), now - late_us - 2);
	/* Without new samples the last one counts for ever. */
	now += 1000 * period;
	assert_int_equal(
		skew_ours(&k, now, 1002 * period), now - late_us - 1000 * period / 999 - 2);
}

/* Our machine stood still for an hour, so its clock is behind what the sample says. */
static void a_clock_that_stood_still(void **)
{
	uint64_t hour = 3600 * SECOND_US, now = hour;
	struct skew k;

	skew_init(&k, now, &(struct skew_sample){now, 0});
	assert_int_equal(skew_ours(&k, now + SECOND_US, hour + SECOND_US), now + SECOND_US);
	/* A packet that was sent a second later must not count as later than that. */
	assert_true(
		skew_ours(&k, now + 5 * SECOND_US, hour + 2 * SECOND_US) <= now + 2 * SECOND_US);
}

/* A datagram between two servers whose clocks are wrong. */
struct travel {
	struct posted p;
	uint64_t sent_ns, arrives_ns;
	uint64_t asked_us; /* the time that it answers; 0: none */
};

struct world {
	struct side a, b;
	struct wrong_clock a_clock, b_clock;
	struct rng rng;
	uint64_t now_ns, delay_ns;
	uint64_t heard_ns; /* when a last heard b; a's answers refer to that */
	uint64_t heard_us; /* the TIME of what a heard */
	uint64_t worst_us;
	unsigned packets;
};

static void set_clocks(struct world *w, uint64_t ns)
{
	w->now_ns = ns;
	w->a.now.mono_us = read_clock(&w->a_clock, ns);
	w->b.now.mono_us = read_clock(&w->b_clock, ns);
}

static void world_init(struct world *w, struct rng *rng, uint32_t ppm, uint64_t delay_ns)
{
	*w = (struct world){.rng = *rng, .delay_ns = delay_ns};
	side_init(&w->a, 1, "");
	side_init(&w->b, 2, "");
	w->a_clock = any_clock(&w->rng, ppm);
	w->b_clock = any_clock(&w->rng, ppm);
	set_clocks(w, S_NS);
	struct posted hello = side_send(&w->a);
	struct peer_prove prove;
	struct packet pkt;
	assert_int_equal(side_open(&w->b, &hello, &pkt), SEAL_OPENED);
	seal_prove(w->b.seal, &w->b.now, &pkt, &prove);
	set_clocks(w, w->now_ns + rng_u64(&w->rng) % (delay_ns + 1));
	struct peer_proof proof = seal_proof_of(w->a.seal, &prove);
	struct posted x = side_send(&w->a);
	set_clocks(w, w->now_ns + rng_u64(&w->rng) % (delay_ns + 1));
	assert_int_equal(side_open(&w->b, &x, &pkt), SEAL_OPENED);
	bool in_time = seal_proven(w->b.seal, &w->b.now, &pkt, &proof);
	assert_true(in_time || delay_ns > 4 * S_NS);
	*rng = w->rng;
}

/* An envelope from a arrives at b. By b's estimate it must not have been sent later than it really
 * was. */
static void arrive(struct world *w, const struct travel *t)
{
	struct packet pkt;

	set_clocks(w, t->arrives_ns);
	if (side_open(&w->b, &t->p, &pkt) != SEAL_OPENED || !pkt.known)
		return;
	uint64_t truth_us = read_clock(&w->b_clock, t->sent_ns);
	assert_true(pkt.sent_us <= truth_us && pkt.sent_us <= w->b.now.mono_us);
	w->worst_us = truth_us - pkt.sent_us > w->worst_us ? truth_us - pkt.sent_us : w->worst_us;
	w->packets++;
	if (t->asked_us)
		seal_clock_sample(w->b.seal, &w->b.now, &pkt, t->asked_us);
}

static int by_arrival(const void *a, const void *b)
{
	const struct travel *x = a, *y = b;

	return (x->arrives_ns > y->arrives_ns) - (x->arrives_ns < y->arrives_ns);
}

/* a sends a burst of envelopes. Some of them answer an envelope that b sent earlier. */
static void burst(struct world *w, size_t n, uint64_t apart_ns)
{
	struct travel all[64];

	assert_true(n <= countof(all));
	for (size_t i = 0; i < n; i++) {
		set_clocks(w, w->now_ns + rng_u64(&w->rng) % (apart_ns + 1));
		uint64_t way_ns = rng_u64(&w->rng) % (w->delay_ns + 1);
		uint64_t back_ns = rng_u64(&w->rng) % (w->delay_ns + 1);
		all[i] = (struct travel){
			.p = side_send(&w->a),
			.sent_ns = w->now_ns,
			.arrives_ns = w->now_ns + way_ns,
			.asked_us = rng_below(&w->rng, 3) && w->now_ns > back_ns
		                            ? read_clock(&w->b_clock, w->now_ns - back_ns)
		                            : 0,
		};
	}
	qsort(all, n, sizeof(all[0]), by_arrival);
	for (size_t i = 0; i < n; i++)
		arrive(w, &all[i]);
}

/* Whatever the delays and the drift are, an estimated time is never later than the true one. */
static void never_too_late(void **)
{
	unsigned packets = 0;
	struct rng rng;

	rng_init(&rng, test_seed());
	for (int world = 0; world < 300; world++) {
		uint64_t delays[] = {0, 10000, MS_NS, 100 * MS_NS, 4 * S_NS, 30 * S_NS};
		struct world w;
		world_init(&w, &rng, 500, delays[rng_below(&rng, countof(delays))]);
		uint64_t apart_ns = rng_below(&w.rng, 2) ? MS_NS : 20 * S_NS;
		for (int i = 0; i < 30; i++)
			burst(&w, 1 + rng_below(&w.rng, 64), apart_ns);
		packets += w.packets;
		rng = w.rng;
		side_fini(&w.a);
		side_fini(&w.b);
	}
	assert_true(packets > 50000);
}

/* With one exchange a second, the error stays below the round trip plus a second's drift. */
static void and_near_it(void **)
{
	struct rng rng;

	rng_init(&rng, test_seed());
	for (int world = 0; world < 100; world++) {
		struct world w;
		world_init(&w, &rng, 500, 250 * 1000);
		for (int i = 0; i < 300; i++) {
			set_clocks(&w, w.now_ns + S_NS);
			w.worst_us = 0;
			burst(&w, 5, 1000);
			assert_true(w.worst_us <= 500 + 2100 + 10);
			w.worst_us = 0;
			/* Datagrams that leave at the same moment; one in three answers nothing. */
			struct travel t = {
				.p = side_send(&w.a),
				.sent_ns = w.now_ns,
				.arrives_ns = w.now_ns + 100 * 1000,
				.asked_us = read_clock(&w.b_clock, w.now_ns - 100 * 1000),
			};
			arrive(&w, &t);
			w.worst_us = 0;
			t.p = side_send(&w.a);
			t.sent_ns = w.now_ns;
			t.arrives_ns = w.now_ns;
			arrive(&w, &t);
			assert_true(w.worst_us <= 200 + 5);
		}
		rng = w.rng;
		side_fini(&w.a);
		side_fini(&w.b);
	}
}

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_sample_and_its_like),
		cmocka_unit_test(the_better_sample_holds),
		cmocka_unit_test(periods),
		cmocka_unit_test(a_clock_that_stood_still),
		cmocka_unit_test(never_too_late),
		cmocka_unit_test(and_near_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
