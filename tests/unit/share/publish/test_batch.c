/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/batch.h"
#include "../../unit.h"

#define COUNT_MAX 16

static const struct record staged = {5, .is_staged = true};

struct bed {
	struct batch batch;
	struct verdict_question question;
	struct verdict_machine machines[COUNT_MAX];
	uint64_t now_ms;
	char admitted[COUNT_MAX + 1]; /* after a round: 'x' or '-' for each machine */
};

static struct bed bed_of(uint32_t number, bool is_percent)
{
	return (struct bed){{number, .is_percent = is_percent},
		{&staged, .has_lookup = true, .uptime_s = 9999}, .now_ms = 1000};
}

/* A letter for each machine: ready, loading, complete, failed, Failing but still ready, old,
 * stopped, not begun, unreachable, and Unreachable after a shutdown; or '-' for no follower. */
static enum batch_step round_of(struct bed *b, const char *states)
{
	size_t count = strlen(states);

	for (size_t i = 0; i < count; i++) {
		struct verdict_machine *m = &b->machines[i];
		char c = states[i];
		const struct follower_status s = {.sequence = strchr("on", c) ? 4 : 5,
			.report.state = c == 'c' ? REPORT_COMPLETE : REPORT_WAITING,
			.is_gone = c == 's',
			.takes_turns = !strchr("os", c),
			.is_ready = strchr("rF", c),
			.is_failing = strchr("fF", c)};
		m->at.port = 8480;
		verdict_note_lookup(m, c != '-', c == 'U' ? 1 : RECORD_TTL_S);
		verdict_note_lookup(m, !strchr("-U", c), RECORD_TTL_S);
		m->is_silent = true;
		if (!strchr("uU", c))
			verdict_note_answer(m, c == '-' ? NULL : &s);
	}
	enum batch_step step = batch_decide(&b->batch, &b->question, b->machines, count, b->now_ms);
	for (size_t i = 0; i < count; i++)
		b->admitted[i] = b->machines[i].is_admitted ? 'x' : '-';
	return step;
}

#define WAITS(b, states, expected)                                                                 \
	do {                                                                                       \
		assert_int_equal(round_of(b, states), BATCH_WAIT);                                 \
		assert_string_equal((b)->admitted, expected);                                      \
	} while (0)

static void one_goes_first_and_then_never_more_than_a_batch(void **state)
{
	struct bed b = bed_of(2, false);

	(void)state;
	WAITS(&b, "lllll-", "------");
	WAITS(&b, "lrrrr-", "-x----");
	WAITS(&b, "rlrrr-", "-x----");
	WAITS(&b, "lcrrr-", "-xxx--");
	WAITS(&b, "lcrrr-", "-xxx--");
	WAITS(&b, "lcrcr-", "-xxxx-");
	WAITS(&b, "lcccc-", "-xxxx-");
	WAITS(&b, "rcccc-", "xxxxx-");
	b.question.has_lookup = false;
	WAITS(&b, "ccccc-", "xxxxx-");
	b.question.has_lookup = true;
	assert_int_equal(round_of(&b, "ccccc-"), BATCH_FINISH);
}

static void a_percentage_is_rounded_down_to_at_least_one(void **state)
{
	struct bed b = bed_of(30, true);

	(void)state;
	WAITS(&b, "cr-------", "-x-------");
	b = bed_of(30, true);
	WAITS(&b, "crrrrrrrr---", "-xx---------");
}

static void nobody_goes_before_enough_machines_follow(void **state)
{
	struct bed b = bed_of(1, false);

	(void)state;
	WAITS(&b, "-", "-");
	b.question.expected = 2;
	WAITS(&b, "r-", "--");
	WAITS(&b, "rl", "x-");
}

static void only_a_failure_in_a_turn_undoes(void **state)
{
	struct bed b = bed_of(2, false);

	(void)state;
	WAITS(&b, "fFr", "-x-");
	WAITS(&b, "fFr", "-x-");
	assert_int_equal(round_of(&b, "ffr"), BATCH_UNDO);
	assert_int_equal(b.batch.failed, 1);
	b.machines[1].is_ignored = true;
	WAITS(&b, "ffr", "-xx");
}

static void so_does_a_silence_that_lasts(void **state)
{
	(void)state;
	for (const char *gone = "uUsn-"; *gone; gone++) {
		struct bed b = bed_of(1, false);
		const char states[] = {*gone, 'r', '\0'};
		WAITS(&b, "rr", "x-");
		WAITS(&b, states, "x-");
		b.now_ms += BATCH_SILENT_MS;
		WAITS(&b, "lr", "x-");
		WAITS(&b, states, "x-");
		b.now_ms += BATCH_SILENT_MS - 1;
		WAITS(&b, states, "x-");
		b.now_ms++;
		assert_int_equal(round_of(&b, states), BATCH_UNDO);
	}
}

static void old_followers_go_last_and_absent_ones_are_awaited(void **state)
{
	struct bed b = bed_of(1, false);

	(void)state;
	WAITS(&b, "rou", "x--");
	WAITS(&b, "cou", "x--");
	WAITS(&b, "cos", "x--");
	assert_int_equal(round_of(&b, "coU"), BATCH_FINISH);
	assert_int_equal(round_of(&b, "co-"), BATCH_FINISH);
	assert_int_equal(b.batch.last, 1);
	/* Its last word was that it is ready. */
	WAITS(&b, "cor", "x-x");
	b = bed_of(1, false);
	WAITS(&b, "rr", "x-");
	WAITS(&b, "cu", "x-");
}

static void a_stuck_machine_holds_up_all_but_the_first(void **state)
{
	(void)state;
	for (const char *stuck = "usf"; *stuck; stuck++) {
		struct bed b = bed_of(2, false);
		WAITS(&b, ((char[]){'r', 'r', *stuck, '\0'}), "x--");
		WAITS(&b, ((char[]){'c', 'r', *stuck, '\0'}), "x--");
		assert_int_equal(b.batch.stuck, 1);
		WAITS(&b, "crF", "xxx");
	}
}

static void a_machine_that_was_ready_and_fell_silent_does_not_go_first(void **state)
{
	struct bed b = bed_of(1, false);

	(void)state;
	b.question.expected = 2;
	WAITS(&b, "r-", "--");
	WAITS(&b, "ur", "-x");
}

static void after_a_break_a_silent_machine_may_be_in_its_turn(void **state)
{
	struct bed b = bed_of(1, false);

	(void)state;
	b.batch.is_resumed = true;
	WAITS(&b, "uur", "---");
	WAITS(&b, "lur", "---");
	WAITS(&b, "llr", "--x");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_goes_first_and_then_never_more_than_a_batch),
		cmocka_unit_test(a_percentage_is_rounded_down_to_at_least_one),
		cmocka_unit_test(nobody_goes_before_enough_machines_follow),
		cmocka_unit_test(only_a_failure_in_a_turn_undoes),
		cmocka_unit_test(so_does_a_silence_that_lasts),
		cmocka_unit_test(old_followers_go_last_and_absent_ones_are_awaited),
		cmocka_unit_test(a_stuck_machine_holds_up_all_but_the_first),
		cmocka_unit_test(a_machine_that_was_ready_and_fell_silent_does_not_go_first),
		cmocka_unit_test(after_a_break_a_silent_machine_may_be_in_its_turn),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
