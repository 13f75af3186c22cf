/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "setup/effective_config.h"

static const char text[] = "# Addresses; and more.\n"
			   "listen:\n{\n"
			   "\taddress = \"a;  # \\\"b\";  # /etc/dht/dht.conf:3\n\n"
			   "\tports:\n\t{\n"
			   "\t\tclient = 9000;  # /etc/dht/dht.conf.d/a.conf:1\n"
			   "#\t\tpeer = 8471;  # default\n"
			   "\t};\n"
			   "\tworkers = 0;  # default\n"
			   "};\n\n"
			   "# password is set, and not shown  # /etc/dht/dht.conf:9\n"
			   "seeds = ( \"one\",\n\t\"two\" );  # /etc/dht/dht.conf:12\n";

static void settings_are_found_by_their_paths(void **)
{
	json_t *s = effective_config_parse(text);

	assert_int_equal(json_object_size(s), 4);
	assert_string_equal(effective_config_value(s, "listen.address"), "\"a;  # \\\"b\"");
	assert_string_equal(effective_config_origin(s, "listen.address"), "/etc/dht/dht.conf:3");
	assert_string_equal(effective_config_origin(s, "listen.workers"), "");
	assert_int_equal(effective_config_number(s, "listen.ports.client", 1), 9000);
	assert_int_equal(effective_config_number(s, "listen.ports.peer", 1), 1);
	assert_string_equal(effective_config_value(s, "seeds"), "( \"one\", \"two\" )");
	assert_true(effective_config_has(s, "seeds", "two"));
	assert_false(effective_config_has(s, "seeds", "tw"));
	assert_true(effective_config_is_from(s, "seeds", "/etc/dht/dht.conf"));
	assert_false(effective_config_is_from(s, "listen.ports.client", "/etc/dht/dht.conf"));
	json_decref(s);
}

static void a_text_that_is_cut_short_does_no_harm(void **)
{
	for (size_t len = 0; len < sizeof(text); len++) {
		char *part = strndup(text, len);
		json_t *s = effective_config_parse(part);
		assert_in_range(json_object_size(s), 0, 4);
		json_decref(s);
		free(part);
	}
}

static void a_text_stays_text(void **)
{
	json_t *quoted = effective_config_quote("a\"; b = \"\\");
	char back[32];

	assert_string_equal(json_string_value(quoted), "\"a\\\"; b = \\\"\\\\\"");
	effective_config_unquote(json_string_value(quoted), back, sizeof(back));
	assert_string_equal(back, "a\"; b = \"\\");
	effective_config_unquote("\"abc\"", back, 3);
	assert_string_equal(back, "ab");
	effective_config_unquote("()", back, sizeof(back));
	assert_string_equal(back, "");
	json_decref(quoted);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(settings_are_found_by_their_paths),
		cmocka_unit_test(a_text_that_is_cut_short_does_no_harm),
		cmocka_unit_test(a_text_stays_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
