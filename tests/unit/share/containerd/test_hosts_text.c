/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/hosts_text.h"

#include <string.h>

#include "unit/unit.h"

#define URL    "http://127.0.0.1:8480"
#define OTHER  "[host.\"https://cache.example\"]\n"
#define BEGIN  "# dht mirror: begin; 'dht mirror remove' takes these lines away"
#define FIRST  BEGIN "; first host\n"
#define NEW    BEGIN "; new file; first host\n"
#define CA     "ca = 'a' # dht mirror\n"
#define CLIENT "client = 'b' # dht mirror\n"
#define TABLE  "[host.\"" URL "\"] # dht mirror\n  capabilities = [\"pull\"] # dht mirror\n"
#define END    "# dht mirror: end\n"
#define OURS   BEGIN "\n" TABLE END

static const struct hosts_wish plain = {.url = URL};
static const struct hosts_wish certified = {.url = URL, .ca = "'a'", .client = "'b'"};

/* The texts are copied to the heap, where AddressSanitizer sees a read before their start. */
static struct hosts_past assert_removal(const char *given, bool for_good, const char *expected)
{
	struct hosts_past past;
	char *copy = strdup(given), *out = hosts_text_remove(copy, for_good, &past);

	assert_string_equal(out, expected);
	free(copy);
	free(out);
	return past;
}

/* The new text has to begin with `expected`, and a removal has to undo it. */
static void assert_addition(const char *text, const struct hosts_wish *wish, const char *expected)
{
	char *copy = strdup(text), *out;

	assert_int_equal(hosts_text_add(copy, wish, &out, &(unsigned){}), HOSTS_ADDED);
	if (strncmp(out, expected, strlen(expected)) != 0)
		fail_msg("%s\ndoes not begin with\n%s", out, expected);
	const struct hosts_past past = assert_removal(out, true, text);
	assert_true(past.no_file == wish->past.no_file && past.no_folders == wish->past.no_folders);
	free(copy);
	free(out);
}

static enum hosts_result result_of(const char *text)
{
	char *copy = strdup(text), *out = NULL;
	enum hosts_result result = hosts_text_add(copy, &plain, &out, &(unsigned){});

	free(copy);
	free(out);
	return result;
}

static void the_mirror_goes_above_the_first_table_and_its_comments(void **)
{
	assert_addition("", &plain, FIRST TABLE END);
	assert_addition("# a\n" OTHER "[b]\n", &plain, OURS "# a\n" OTHER);
	assert_addition("a = 1\n\n # b\n" OTHER, &plain, "a = 1\n\n" OURS " # b\n");
	assert_addition("a = \"\"\"\n#\"\"\"\n" OTHER, &plain, "a = \"\"\"\n#\"\"\"\n" OURS);
	assert_addition("a = '''\n#'''\n" OTHER, &plain, "a = '''\n#'''\n" OURS);
}

static void line_breaks_stay_as_they_are(void **)
{
	assert_addition("a = 1", &plain, "a = 1\n" BEGIN "; first host; new line break\n");
	assert_addition("\r\na = 1", &plain, "\r\na = 1\r\n" BEGIN);
	assert_removal("\n" BEGIN "; new line break\n" TABLE END, true, "");
}

static void the_first_host_names_the_certificates(void **)
{
	assert_addition("", &certified, FIRST CA CLIENT TABLE END);
	assert_addition("ca = 'c'\n", &certified, "ca = 'c'\n" FIRST CLIENT TABLE);
	assert_addition("client = 'c'\n", &certified, "client = 'c'\n" FIRST CA TABLE);
	assert_addition(OTHER, &certified, OURS);
}

static void the_first_line_says_what_was_made(void **)
{
	const struct hosts_wish wish = {
		.url = URL, .ca = "'a'", .past = {.no_file = true, .no_folders = 2}};

	assert_addition("", &wish, BEGIN "; new folders: 2; new file; first host\n" CA);
}

static void the_mirror_has_its_certificate_in_the_text(void **)
{
	const struct hosts_wish wish = {.url = "https://a:1", .certificate = "A\nB\n"};

	assert_addition("", &wish,
		FIRST "[host.\"https://a:1\"] # dht mirror\n  ca = \"hosts.toml\"\n"
		      "  skip_verify = false\n  dht_certificate = '''\nA\nB\n'''\n  capabilities");
	assert_addition("\r\n", &wish,
		"\r\n" BEGIN "; first host\r\n[host.\"https://a:1\"] # dht mirror\r\n"
		"  ca = \"hosts.toml\"\r\n  skip_verify = false\r\n"
		"  dht_certificate = '''\r\nA\r\nB\r\n'''\r\n");
}

static void our_entry_is_known_by_its_mark(void **)
{
	assert_true(hosts_text_has_ours(OURS, URL));
	assert_false(hosts_text_has_ours(OURS, "https://127.0.0.1:8480"));
	assert_false(hosts_text_has_ours("[host.\"" URL "\"]\n", URL));
}

static void some_texts_are_left_alone(void **)
{
	assert_int_equal(result_of("[host"), HOSTS_BROKEN);
	assert_int_equal(result_of("host = {}"), HOSTS_INLINE);
	assert_int_equal(result_of("[host.'" URL "//']"), HOSTS_PRESENT);
	assert_int_equal(result_of("[host.'https://127.0.0.1:8480']"), HOSTS_PRESENT);
	assert_int_equal(result_of("[other.'" URL "']\n[host]"), HOSTS_ADDED);
	assert_int_equal(result_of("[host.'/']\nca = 'c'"), HOSTS_ADDED);
}

/* The verdicts are those of containerd 2.1. */
static void a_text_that_containerd_cannot_parse_is_left_alone(void **)
{
	static const char *const bad[] = {"server = https://a", "server = 'a' 'b'",
		"server =", "a = [pull]", "a = ['b' 'c']", "a = ['b',,]", "a = ['b'", "a = True",
		"a = 1s", "a = {b 'c'}", "a = {= 1}", "a = {b = 1]", "a = \"C:\\certs\"",
		"a = \"\\", "server = 1", "server = ['a']", "[server]", "server.a = 'b'",
		"skip_verify = 1", "[host]\n'https://a' = 1", OTHER "capabilities = 'pull'",
		OTHER "ca = true", OTHER "skip_verify = 'true'", OTHER "override_path = 1",
		OTHER "client = 1", OTHER "header = 'a'", OTHER "dial_timeout = 1",
		"a = 1\n'a' = 1", OTHER OTHER, "[[a]]\n[b]\n[b]",
		OTHER "a = 1\n[host.'https://cache.example'.a.b]"};
	static const char *const good[] = {"a = [ # b\n'c',\n[\"d\", 1], {e.f = true},\n]",
		"a = 1979-05-27 07:32:00Z", "a = -0x1f # b", "a = \"\\u00e9\\\\\"",
		"a = 'C:\\certs'", "ab = 1\na = 1\nb = 1", OTHER "[host]", "[a]\nb = 1\n[c]\nb = 1",
		"[a]\nb = 1\n[a.c]",
		"server = 'a'\n" OTHER "ca = ['b']\nclient = 'c'\nskip_verify = false",
		OTHER "capabilities = []\noverride_path = true\ndial_timeout = '1s'\nheader = {}",
		OTHER "header.a = 'b'", "[header]\na = 'b'", OTHER "ca = 'a'\n[host.'b']",
		"a = inf\nb = nan", "[[a]]\nb = 1\n [[a]]\nb = 1", OTHER "server = ['a']",
		"a = \"\\/\"" /* only containerd 1 takes this escape */};

	for (size_t i = 0; i < countof(bad); i++)
		if (result_of(bad[i]) != HOSTS_BROKEN)
			fail_msg("accepted: %s", bad[i]);
	for (size_t i = 0; i < countof(good); i++)
		if (result_of(good[i]) != HOSTS_ADDED)
			fail_msg("refused: %s", good[i]);
}

static void only_keys_of_the_mirror_go_with_it(void **)
{
	assert_removal(FIRST TABLE "a = 1\n\n# b\n[host.\"" URL "\".header]\nc = 1\n" END, true,
		"\n# b\n");
	assert_removal(FIRST TABLE OTHER "a = 1\n" END, true, OTHER "a = 1\n");
	assert_removal(OTHER "capabilities = [] # dht mirror\n", true, OTHER);
	assert_removal(OURS "a = 1 # dht mirror\n", true, "a = 1 # dht mirror\n");
}

static void the_certificates_stay_if_the_text_now_needs_them(void **)
{
	assert_removal(FIRST CA CLIENT TABLE END OTHER, false, "ca = 'a'\nclient = 'b'\n" OTHER);
	assert_removal("a = 1\n" NEW CA TABLE END, true, "a = 1\nca = 'a'\n");
	assert_removal("a = 1\n" NEW CA TABLE END, false, "a = 1\n");
	assert_removal(BEGIN "\n" CA TABLE END OTHER, true, OTHER);
}

static bool is_here(const char *host)
{
	return strncmp(host, "localhost:", 10) == 0;
}

static void the_mirror_is_known_by_its_machine_and_port(void **)
{
	static const struct {
		const char *text;
		bool has;
	} cases[] = {
		{"[host.'http://localhost:8480']\n[host.'https://a']\n", true},
		{"[host.'http://127.0.0.1:8480/v2']\n", true},
		{"server = 'http://127.0.0.1:8480'\n", true},
		{"[host.'http://127.0.0.1:84801']\n", false},
		{"[host.'http://localhost:8481']\n", false},
		{"[host.'http://192.0.2.7:8480']\n", false},
		{"[host.'http://a/b:8480']\n", false},
		{"[host.'https://127.0.0.1:8480']\n", false},
		{"[host.'127.0.0.1:8480']\n", false},
		{"[host.'file://localhost:8480']\n", false},
		{"[host.'https://a']\n", false},
		{"[other.'http://127.0.0.1:8480']\n", false},
		{"[other.'http://127.0.0.1:8480']\n[host]\n", false},
		{"other = 'http://127.0.0.1:8480'\n", false},
		{"server = 1\n", false},
		{"# [host.'http://127.0.0.1:8480']\n", false},
		{"[host.'http://127.0.0.1:8480']\nca = '\n", false},
	};

	for (size_t i = 0; i < countof(cases); i++)
		if (hosts_text_has_mirror(cases[i].text, "http://127.0.0.1:8480", is_here) !=
			cases[i].has)
			fail_msg("%s", cases[i].text);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_mirror_goes_above_the_first_table_and_its_comments),
		cmocka_unit_test(line_breaks_stay_as_they_are),
		cmocka_unit_test(the_first_host_names_the_certificates),
		cmocka_unit_test(the_first_line_says_what_was_made),
		cmocka_unit_test(the_mirror_has_its_certificate_in_the_text),
		cmocka_unit_test(our_entry_is_known_by_its_mark),
		cmocka_unit_test(some_texts_are_left_alone),
		cmocka_unit_test(a_text_that_containerd_cannot_parse_is_left_alone),
		cmocka_unit_test(only_keys_of_the_mirror_go_with_it),
		cmocka_unit_test(the_certificates_stay_if_the_text_now_needs_them),
		cmocka_unit_test(the_mirror_is_known_by_its_machine_and_port),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
