/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "daemon/cluster/member_news.h"

#include "unit/unit.h"

static struct member_news news;
static char told[200];

/* Notes an event as text: "J1 " means that server 1 has joined. */
static void note(void *owner, enum member_event event, const struct addr *id)
{
	static const char letters[] = "JSDRTLUGPF";
	size_t len = strlen(told);

	assert_ptr_equal(owner, &news);
	snprintf(told + len, sizeof(told) - len, "%c%d ", letters[event], id->ip.b[15]);
}

static int start(void **)
{
	told[0] = '\0';
	return member_news_init(&news, note, &news);
}

static int stop(void **)
{
	member_news_fini(&news);
	return 0;
}

/* Shows the news these members, for example "1A2D": server 1 is alive, 2 is dead. A 'B' is also
 * alive, after a restart; a 'P' has stopped. */
static void look(const char *members, const char *want)
{
	static const char letters[] = "ASLDBP";
	static const uint8_t states[] = {
		PEER_ALIVE, PEER_SUSPECT, PEER_LEAVING, PEER_DEAD, PEER_ALIVE, PEER_DEAD};
	struct member_info all[9];
	size_t n = 0;

	for (; *members; members += 2, n++) {
		char what = members[1];
		all[n] = (struct member_info){.speaks = true};
		all[n].id = (struct addr){{{[15] = (uint8_t)(members[0] - '0')}}, 8471};
		all[n].state = states[strchr(letters, what) - letters];
		all[n].start = what == 'B' ? 8 : 7;
		all[n].stopped = what == 'P';
	}
	told[0] = '\0';
	member_news_look(&news, all, n);
	assert_string_equal(told, want);
}

static void members_come_and_go(void **)
{
	look("", "");
	look("2A5A", "J2 J5 ");
	look("2A5A", "");
	look("1A2A4A5A9A", "J1 J4 J9 ");
	look("2A9A", "G1 G4 G5 ");
	look("", "G2 G9 ");
}

static void members_change(void **)
{
	look("1A2A", "J1 J2 ");
	look("1S2A", "S1 ");
	look("1A2S", "R1 S2 ");
	look("1A2D", "D2 ");
	look("1D2A", "D1 R2 ");
	look("1B2L", "T1 L2 ");
	look("1B2S", "S2 ");
	look("1A2L", "T1 R2 ");
	look("1A2A", "U2 ");
	look("1A2P", "P2 ");
	look("1A2B", "T2 ");
}

/* Another server mentions dead ones. They have not died just now, so that is no news. It is news
 * when they are forgotten. */
static void the_dead_are_no_news(void **)
{
	look("1D2S", "J2 ");
	look("2S", "F1 ");
	look("1D2S", "");
	look("1A2S", "R1 ");
}

/* Of several changes between two looks only the last is reported: a restart after a suspicion, and
 * a suspicion after a restart. */
static void what_is_missed_is_left_out(void **)
{
	struct member_info other = {.state = PEER_SUSPECT, .start = 9};

	look("1A", "J1 ");
	look("1B", "T1 ");
	other.id = (struct addr){{{[15] = 1}}, 8471};
	told[0] = '\0';
	member_news_look(&news, &other, 1);
	assert_string_equal(told, "S1 ");
}

/* Two servers at the same address are different if their ports differ. */
static void ports_count(void **)
{
	struct member_info two[2] = {
		{.id = {{{[15] = 1}}, 100}, .state = PEER_ALIVE},
		{.id = {{{[15] = 1}}, 200}, .state = PEER_ALIVE},
	};

	member_news_look(&news, two, 2);
	assert_string_equal(told, "J1 J1 ");
	told[0] = '\0';
	member_news_look(&news, two + 1, 1);
	assert_string_equal(told, "G1 ");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, start, stop)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(members_come_and_go),
		TEST(members_change),
		TEST(the_dead_are_no_news),
		TEST(what_is_missed_is_left_out),
		TEST(ports_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
