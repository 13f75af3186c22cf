/* SPDX-License-Identifier: BSD-2-Clause */
#include <stdio.h>
#include <string.h>

#include "daemon/conf/settings.h"
#include "share/settings.h"

#include "unit/unit.h"

static void every_row_is_complete(const struct setting_table *t, size_t size)
{
	for (const struct setting *s = t->rows; s < t->rows + t->count; s++) {
		assert_true(!s->secret || strcmp(s->path, SETTING_PASSWORD) == 0);
		assert_ptr_equal(setting_table_find(t, s->path), s);
		assert_non_null(s->help);
		assert_int_equal(s->help[strlen(s->help) - 1], '.');
		assert_int_equal(!s->initial, s->type == SETTING_GROUP);
		assert_int_equal(!s->words, s->type != SETTING_CHOICE);
		assert_true(s->offset < size);
		if (s->type == SETTING_INT || s->type == SETTING_DURATION ||
			s->type == SETTING_STRING || s->type == SETTING_SIZE)
			assert_true(s->min < s->max);
	}
	assert_null(setting_table_find(t, "listen.nothing"));
}

/* Two rows for one field would overwrite each other. */
static void no_two_rows_share_a_field(const struct setting_table *t)
{
	for (const struct setting *a = t->rows; a < t->rows + t->count; a++)
		for (const struct setting *b = a + 1; b < t->rows + t->count; b++) {
			assert_string_not_equal(a->path, b->path);
			if (a->type != SETTING_GROUP && b->type != SETTING_GROUP)
				assert_int_not_equal(a->offset, b->offset);
		}
}

/* The printers open and close groups in the order of the rows. */
static void groups_come_before_their_members(const struct setting_table *t)
{
	char group[64];

	for (const struct setting *s = t->rows; s < t->rows + t->count; s++) {
		const char *dot = strrchr(s->path, '.');
		if (!dot)
			continue;
		snprintf(group, sizeof(group), "%.*s", (int)(dot - s->path), s->path);
		const struct setting *g = setting_table_find(t, group);
		assert_non_null(g);
		assert_int_equal(g->type, SETTING_GROUP);
		assert_true(g < s);
		for (const struct setting *m = g + 1; m < s; m++)
			assert_memory_equal(m->path, g->path, strlen(g->path));
	}
}

static void check_table(const struct setting_table *t, size_t size)
{
	every_row_is_complete(t, size);
	no_two_rows_share_a_field(t);
	groups_come_before_their_members(t);
}

static void both_tables_are_well_formed(void **)
{
	check_table(&dhtd_settings, sizeof(struct config));
	check_table(&share_settings, sizeof(struct share_values));
}

/* Each table lists the other's top-level names by hand, because no program links both. */
static void names_of_the_other_file(void **)
{
	const struct setting_table *tables[] = {&dhtd_settings, &share_settings};

	for (size_t k = 0; k < 2; k++) {
		const struct setting_table *t = tables[k], *other = tables[1 - k];
		for (size_t i = 0; i < t->count; i++) {
			assert_true(setting_table_is_other(other, t->rows[i].path));
			assert_false(setting_table_is_other(t, t->rows[i].path));
		}
		for (const char *const *name = t->other_names; *name; name++)
			assert_non_null(setting_table_find(other, *name));
	}
	assert_false(setting_table_is_other(&dhtd_settings, "shar"));
}

static void the_nearest_name_is_found(void **)
{
	static const struct {
		const char *path, *nearest;
	} cases[] = {
		{"listen.adress", "listen.address"},
		{"records.tll", "records.ttl"},
		{"records.maxttl", "records.max_ttl"},
		{"clients.thirdparty_put", "clients.third_party_put"},
		{"pasword", "password"},
		{"passwordfile", "password_file"},
		{"recordz", "records"},
		{"recordz.ttl", "records.ttl"},
		{"ttl", "records.ttl"},
		{"rate", "clients.rate"},
		{"listen.client", "listen.ports.client"},
		{"level", "log.level"},
		{"colour", NULL},
		{"x", NULL},
		{"", NULL},
		{"records.something.else", NULL},
	};
	char word[1000];

	for (size_t i = 0; i < countof(cases); i++) {
		const char *nearest = setting_table_nearest(&dhtd_settings, cases[i].path);
		if (cases[i].nearest) {
			assert_non_null(nearest);
			assert_string_equal(nearest, cases[i].nearest);
		} else {
			assert_null(nearest);
		}
	}
	memset(word, 'x', sizeof(word) - 1);
	word[sizeof(word) - 1] = '\0';
	assert_null(setting_table_nearest(&dhtd_settings, word));
	assert_null(setting_table_nearest(&dhtd_settings, "share.folder"));
	assert_string_equal(
		setting_table_nearest(&share_settings, "share.folder"), "share.folders");
}

static void names_and_depths(void **)
{
	assert_string_equal(setting_name(setting_find("listen.ports.client")), "client");
	assert_string_equal(setting_name(setting_find("password")), "password");
	assert_int_equal(setting_depth(setting_find("listen.ports.client")), 2);
	assert_int_equal(setting_depth(setting_find("password")), 0);
	for (int type = SETTING_GROUP; type <= SETTING_CHOICE; type++)
		assert_true(setting_types[type].word && setting_types[type].name);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_tables_are_well_formed),
		cmocka_unit_test(names_of_the_other_file),
		cmocka_unit_test(the_nearest_name_is_found),
		cmocka_unit_test(names_and_depths),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
