/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/conf_word.h"
#include "daemon/conf/settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "unit/unit.h"

/* Checks how libconfig prints the value, without its name. */
static void read_as(const char *path, const char *word, const char *want)
{
	char *text = NULL;
	size_t size = 0;
	config_t c;

	config_init(&c);
	assert_non_null(conf_word_read(&c, setting_find(path), word));
	FILE *out = open_memstream(&text, &size);
	config_write(&c, out);
	fclose(out);
	assert_int_equal(strncmp(text, "value = ", 8), 0);
	text[strcspn(text, ";")] = '\0';
	assert_string_equal(text + 8, want);
	free(text);
	config_destroy(&c);
}

static void words_are_what_they_look_like(void **)
{
	static const struct {
		const char *path, *word, *want;
	} cases[] = {
		{"listen.address", "192.0.2.11", "\"192.0.2.11\""},
		{"listen.address", " \"192.0.2.11\" ", "\"192.0.2.11\""},
		{"cluster.zone", "a = \"b\"", "\"a = \\\"b\\\"\""},
		{"listen.ports.client", "8480", "8480L"},
		{"listen.ports.client", "", "\"\""},
		{"listen.ports.client", "80x", "\"80x\""},
		{"cluster.insecure", "True", "true"},
		{"cluster.insecure", "1", "\"1\""},
		{"cluster.seeds", "", "( )"},
		{"cluster.seeds", "()", "( )"},
		{"cluster.seeds", "dht1", "( \"dht1\" )"},
		{"cluster.seeds", "dht1, [::1]:8471", "( \"dht1\", \"[::1]:8471\" )"},
		{"cluster.seeds", "( \"dht1\", \"dht2\" )", "( \"dht1\", \"dht2\" )"},
		{"clients.allow", "[\"10.0.0.0/8\"]", "( \"10.0.0.0/8\" )"},
		{"clients.allow", "::1,", "( \"::1\", \"\" )"},
	};

	for (size_t i = 0; i < countof(cases); i++)
		read_as(cases[i].path, cases[i].word, cases[i].want);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(words_are_what_they_look_like),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
