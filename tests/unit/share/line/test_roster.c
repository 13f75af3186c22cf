/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/roster.h"
#include "../../unit.h"

#define TOTAL 900

static struct line_roster roster;

static int begin(void **state)
{
	(void)state;
	memset(&roster, 0, sizeof(roster));
	roster.line = 7;
	roster.zone[0] = 'a';
	return 0;
}

/* zone: a letter; 0: the machine has dht 0.3.0. */
static struct line_ticket enrol(uint16_t port, char zone, enum line_reason reason)
{
	const struct line_join j = {
		.member.port = port, .knows_zones = zone != 0, .label = {zone}, .reason = reason};
	struct line_ticket t;

	line_enrol(&roster, &j, TOTAL, &t);
	return t;
}

/* Machines 1, 2 and so on join from these zones; '-' has dht 0.3.0. */
static void arrive(const char *zones)
{
	for (; *zones; zones++)
		enrol((uint16_t)(roster.count + 1), *zones == '-' ? '\0' : *zones, LINE_NEW);
}

/* Also checks that each member would serve the next, and not the other way round. */
static void assert_order(const char *ports)
{
	assert_int_equal(roster.count, strlen(ports));
	for (size_t i = 0; i < roster.count; i++) {
		const struct line_status self = {
			.role = LINE_MEMBER, .place = roster.members[i].place, .total = TOTAL};
		assert_int_equal(roster.members[i].at.port, ports[i] - '0');
		for (size_t k = 0; k < roster.count; k++)
			assert_int_equal(line_admit(&self, &roster.members[k].place, false),
				k > i ? LINE_SERVE : LINE_GONE);
	}
}

static void a_ticket_names_those_before(void **state)
{
	(void)state;
	assert_int_equal(enrol(1, 'a', LINE_NEW).count, 0);
	enrol(2, 'a', LINE_NEW);
	struct line_ticket leaf = enrol(0, 'a', LINE_NEW), again = enrol(1, 'a', LINE_OVERTAKEN);
	struct line_ticket next = enrol(3, 'a', LINE_NEW);
	assert_true(leaf.place.is_leaf && leaf.place.number == 3 && leaf.count == 2);
	assert_true(again.place.line == 7 && again.place.number == 3 && again.count == 1);
	assert_true(next.count == 2 && next.before[0].port == 1 && next.before[1].port == 2);
	for (uint16_t port = 4; port < LINE_ROSTER + 9; port++)
		next = enrol(port, 'a', LINE_NEW);
	assert_int_equal(roster.count, LINE_ROSTER);
	assert_int_equal(next.count, LINE_BEFORE);
	assert_int_equal(next.before[LINE_NEAREST - 1].port, LINE_ROSTER + 8 - LINE_NEAREST);
	assert_true(next.before[LINE_BEFORE - 1].port < LINE_ROSTER - 256);
}

static void a_line_goes_zone_by_zone(void **state)
{
	(void)state;
	arrive("bcabca");
	assert_order("361425");
}

static void a_displaced_member_keeps_its_position_once(void **state)
{
	(void)state;
	arrive("bba");
	struct line_ticket t = enrol(1, 'b', LINE_OVERTAKEN);
	assert_true(t.place.number == 1 && t.place.seen == 3 && t.before[0].port == 3);
	assert_order("312");
	enrol(1, 'b', LINE_OVERTAKEN);
	assert_order("321");
}

static void an_overtaken_member_goes_to_the_end_of_its_zone_and_then_of_all(void **state)
{
	(void)state;
	arrive("aab");
	enrol(1, 'a', LINE_OVERTAKEN);
	assert_order("213");
	enrol(1, 'a', LINE_OVERTAKEN);
	arrive("a");
	assert_order("2431");
	enrol(2, 'a', LINE_SLOW);
	assert_order("4312");
}

static void only_one_member_yields_to_a_narrow_link(void **state)
{
	(void)state;
	arrive("bbbc");
	enrol(1, 'b', LINE_FAR);
	enrol(2, 'b', LINE_FAR);
	assert_order("2314");
}

static void a_late_machine_goes_to_the_end_and_its_zone_follows(void **state)
{
	(void)state;
	arrive("ab");
	roster.front = TOTAL / LINE_LATE;
	arrive("a");
	roster.front++;
	arrive("aca");
	assert_order("132465");
}

static void nobody_is_put_ahead_of_an_old_machine(void **state)
{
	(void)state;
	arrive("ab-bab");
	assert_order("123465");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_ticket_names_those_before, begin),
		cmocka_unit_test_setup(a_line_goes_zone_by_zone, begin),
		cmocka_unit_test_setup(a_displaced_member_keeps_its_position_once, begin),
		cmocka_unit_test_setup(
			an_overtaken_member_goes_to_the_end_of_its_zone_and_then_of_all, begin),
		cmocka_unit_test_setup(only_one_member_yields_to_a_narrow_link, begin),
		cmocka_unit_test_setup(a_late_machine_goes_to_the_end_and_its_zone_follows, begin),
		cmocka_unit_test_setup(nobody_is_put_ahead_of_an_old_machine, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
