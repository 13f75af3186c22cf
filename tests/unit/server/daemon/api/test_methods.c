/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/api/api.h"
#include "daemon/control/control_service.h"
#include "daemon/log/log.h"

#include "unit/unit.h"

#define WHO "user 1000 (process 77)"
#define KEY "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"

/* ---- Asking ---- */

static struct control_method methods[40];
static struct control_interface interface;
static int calls;

/* Takes the place of the methods that need a daemon. */
static struct control_answer note(void *, const struct control_call *call)
{
	assert_string_equal(call->asked_by, WHO);
	calls++;
	return control_reply(json_object());
}

static bool is_about_the_log(const char *name)
{
	return strstr(name, "Log") || strcmp(name, "Monitor") == 0;
}

static int start(void **)
{
	calls = 0;
	interface = daemon_interface;
	interface.methods = methods;
	assert_true(interface.method_count <= countof(methods));
	for (size_t i = 0; i < interface.method_count; i++) {
		methods[i] = daemon_interface.methods[i];
		if (!is_about_the_log(methods[i].name))
			methods[i].run = note;
	}
	log_set_level(LOG_LEVEL_ERROR);
	return 0;
}

static const struct control_method *method_of(const char *name)
{
	for (size_t i = 0; i < interface.method_count; i++)
		if (strcmp(methods[i].name, name) == 0)
			return &methods[i];
	fail_msg("no method %s", name);
	return NULL;
}

/* parameters: JSON. */
static struct control_answer ask(const char *name, const char *parameters)
{
	struct control_service service = {.interface = &interface};
	struct control_peer peer = {
		.uid = 1000, .gid = 100, .pid = 77, .may_change = true, .is_owner = true};
	struct varlink_call call = {
		.interface = "org.dht.Control", .more = method_of(name)->needs_more};

	snprintf(call.method, sizeof(call.method), "%s", name);
	call.parameters = json_loads(parameters, 0, NULL);
	assert_non_null(call.parameters);
	struct control_answer answer = control_service_answer(&service, &call, &peer);
	varlink_call_fini(&call);
	return answer;
}

static void expect_taken(const char *name, const char *parameters)
{
	int before = calls;
	struct control_answer a = ask(name, parameters);

	assert_null(a.error);
	assert_int_equal(calls, before + 1);
	control_answer_release(&a);
}

static void expect_invalid(const char *name, const char *parameters, const char *which)
{
	int before = calls;
	struct control_answer a = ask(name, parameters);

	if (!a.error)
		fail_msg("%s %s was taken", name, parameters);
	assert_string_equal(a.error, "org.varlink.service.InvalidParameter");
	assert_string_equal(json_string_value(json_object_get(a.parameters, "parameter")), which);
	assert_int_equal(calls, before);
	control_answer_release(&a);
}

/* ---- Parameters ---- */

static void none_takes_what_it_does_not_know(void **)
{
	for (size_t i = 0; i < interface.method_count; i++)
		expect_invalid(methods[i].name, "{\"surprise\":1}", "surprise");
}

static void a_hash_is_hexadecimal(void **)
{
	char longest[200], call[250];

	expect_taken("Lookup", "{\"hash\":\"00fFaB\"}");
	expect_taken("Explain", "{\"hash\":\"00fFaB\"}");
	memset(longest, 'a', sizeof(longest));
	longest[128] = '\0';
	snprintf(call, sizeof(call), "{\"hash\":\"%s\"}", longest);
	expect_taken("Lookup", call);
	snprintf(call, sizeof(call), "{\"hash\":\"%sbb\"}", longest);
	expect_invalid("Lookup", call, "hash");
	expect_invalid("Lookup", "{}", "hash");
	expect_invalid("Lookup", "{\"hash\":\"\"}", "hash");
	expect_invalid("Lookup", "{\"hash\":\"0\"}", "hash");
	expect_invalid("Lookup", "{\"hash\":\"0x00\"}", "hash");
	expect_invalid("Lookup", "{\"hash\":17}", "hash");
	expect_invalid("Explain", "{\"hash\":\"x\"}", "hash");
	expect_invalid("Explain", "{}", "hash");
}

static void numbers_have_a_range(void **)
{
	expect_taken("Lookup", "{\"hash\":\"ab\",\"cursor\":4294967295}");
	expect_taken("Lookup", "{\"hash\":\"ab\",\"cursor\":null}");
	expect_invalid("Lookup", "{\"hash\":\"ab\",\"cursor\":4294967296}", "cursor");
	expect_invalid("Lookup", "{\"hash\":\"ab\",\"cursor\":-1}", "cursor");
	expect_taken("ListPartitions", "{}");
	expect_taken("ListPartitions", "{\"first\":16383,\"count\":512}");
	expect_invalid("ListPartitions", "{\"first\":16384}", "first");
	expect_invalid("ListPartitions", "{\"first\":-1}", "first");
	expect_invalid("ListPartitions", "{\"count\":513}", "count");
	expect_invalid("ListPartitions", "{\"count\":-1}", "count");
}

static void keys_are_hexadecimal(void **)
{
	expect_taken("AddKey", "{\"key\":\"" KEY "\"}");
	expect_invalid("AddKey", "{\"key\":\"" KEY "00\"}", "key");
	expect_invalid("AddKey", "{\"key\":\"00\"}", "key");
	expect_invalid("AddKey", "{\"key\":\"\"}", "key");
	expect_invalid("AddKey", "{}", "key");
	expect_taken("UseKey", "{\"id\":\"3F\"}");
	expect_taken("RemoveKey", "{\"id\":\"00\"}");
	expect_invalid("UseKey", "{\"id\":\"\"}", "id");
	expect_invalid("UseKey", "{\"id\":\"3\"}", "id");
	expect_invalid("RemoveKey", "{\"id\":\"3f3f\"}", "id");
	expect_invalid("RemoveKey", "{\"id\":3}", "id");
}

static void the_others_take_what_they_need(void **)
{
	expect_taken("Reload", "{\"dryRun\":true}");
	expect_taken("Reload", "{\"dryRun\":null}");
	expect_invalid("Reload", "{\"dryRun\":1}", "dryRun");
	expect_taken("AddPeer", "{\"address\":\"192.0.2.7\"}");
	expect_taken("DropPeer", "{\"address\":\"[::1]:9\"}");
	expect_invalid("AddPeer", "{}", "address");
	expect_invalid("DropPeer", "{\"address\":7}", "address");
	expect_taken("Import", "{\"page\":\"AAAA\",\"force\":true}");
	expect_invalid("Import", "{}", "page");
	expect_invalid("Import", "{\"page\":\"\",\"more\":1}", "more");
	expect_invalid("Export", "{\"page\":\"\"}", "page");
}

static void who_changes_is_a_question_of_permission(void **)
{
	static const char *const changing[] = {"Reload", "Shutdown", "SetLogLevel", "AddKey",
		"UseKey", "RemoveKey", "Drain", "Undrain", "AddPeer", "DropPeer", "Import"};
	size_t changes = 0;

	for (size_t i = 0; i < countof(changing); i++)
		assert_int_equal(method_of(changing[i])->access, CONTROL_CHANGE);
	for (size_t i = 0; i < interface.method_count; i++)
		changes += methods[i].access == CONTROL_CHANGE;
	assert_int_equal(changes, countof(changing));
	assert_int_equal(method_of("GetKeyFile")->access, CONTROL_OWN);
	assert_true(method_of("Monitor")->needs_more);
	assert_true(method_of("Export")->needs_more);
}

/* ---- The log ---- */

static void the_level_changes(void **)
{
	uint64_t sequence = log_newest(), lost;
	struct log_line line;

	struct control_answer a = ask("SetLogLevel", "{\"level\":\"warning\"}");
	assert_string_equal(json_string_value(json_object_get(a.parameters, "level")), "warning");
	assert_string_equal(json_string_value(json_object_get(a.parameters, "before")), "error");
	json_decref(a.parameters);
	assert_int_equal(log_get_level(), LOG_LEVEL_WARNING);
	assert_true(log_read(&sequence, LOG_LEVEL_DEBUG, &line, &lost));
	assert_int_equal(line.event, LOG_EVENT_LOG_LEVEL);
	assert_string_equal(line.message, "log level warning (was error), asked by " WHO);
	a = ask("SetLogLevel", "{\"level\":\"error\"}");
	assert_string_equal(json_string_value(json_object_get(a.parameters, "before")), "warning");
	json_decref(a.parameters);
	assert_int_equal(log_get_level(), LOG_LEVEL_ERROR);
	expect_invalid("SetLogLevel", "{\"level\":\"loud\"}", "level");
	expect_invalid("SetLogLevel", "{\"level\":null}", "level");
	expect_invalid("SetLogLevel", "{}", "level");
	assert_int_equal(log_get_level(), LOG_LEVEL_ERROR);
}

static const char *message_of(const json_t *entry)
{
	return json_string_value(json_object_get(entry, "message"));
}

static void the_newest_lines_are_given(void **)
{
	log_debug("one");
	log_debug("two");
	struct control_answer a = ask("GetLog", "{}");
	const json_t *list = json_object_get(a.parameters, "entries");
	size_t n = json_array_size(list);
	assert_true(n >= 2 && n <= LOG_RING);
	assert_string_equal(message_of(json_array_get(list, n - 2)), "one");
	assert_string_equal(message_of(json_array_get(list, n - 1)), "two");
	json_decref(a.parameters);
}

/* A control character takes six bytes in JSON, so a log full of them is larger than an answer may
 * be. */
static void the_log_fits_into_an_answer(void **)
{
	char text[LOG_RING_LINE_MAX], field[LOG_RING_FIELD_MAX - 10];
	struct log_field fields[] = {{"DHT_X", field}, {NULL, NULL}};

	memset(text, '\x01', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	memset(field, '\x01', sizeof(field) - 1);
	field[sizeof(field) - 1] = '\0';
	for (int i = 0; i < LOG_RING; i++)
		log_event(LOG_EVENT_SEND_FAILED, fields, "%s", text);
	log_debug("the last");
	struct control_answer a = ask("GetLog", "{}");
	const json_t *list = json_object_get(a.parameters, "entries");
	size_t n = json_array_size(list);
	assert_true(n > 0);
	assert_string_equal(message_of(json_array_get(list, n - 1)), "the last");
	assert_true(json_dumpb(a.parameters, NULL, 0, JSON_COMPACT) < CONTROL_OUT_MAX - 100);
	json_decref(a.parameters);
}

static json_t *item_of(const struct control_stream *s)
{
	bool last = false;
	json_t *item = s->next(s->state, &last);

	assert_false(last);
	return item;
}

static void expect_item(struct control_stream *s, const char *message, int lost)
{
	json_t *item = item_of(s);

	assert_non_null(item);
	assert_string_equal(message_of(json_object_get(item, "entry")), message);
	assert_int_equal(json_integer_value(json_object_get(item, "lost")), lost);
	json_decref(item);
}

static void a_monitor_shows_what_comes(void **)
{
	log_error("before");
	struct control_answer a = ask("Monitor", "{}");
	assert_non_null(a.stream.next);
	assert_null(item_of(&a.stream));
	log_debug("too quiet");
	log_info("one");
	log_warning("two");
	expect_item(&a.stream, "one", 0);
	expect_item(&a.stream, "two", 0);
	assert_null(item_of(&a.stream));
	a.stream.done(a.stream.state);
}

static void a_monitor_has_a_level(void **)
{
	struct control_answer a = ask("Monitor", "{\"level\":\"warning\"}");

	log_notice("too quiet");
	log_warning("loud");
	expect_item(&a.stream, "loud", 0);
	a.stream.done(a.stream.state);
	a = ask("Monitor", "{\"level\":\"debug\"}");
	log_debug("quiet");
	expect_item(&a.stream, "quiet", 0);
	a.stream.done(a.stream.state);
	expect_invalid("Monitor", "{\"level\":\"loud\"}", "level");
	expect_invalid("Monitor", "{\"level\":4}", "level");
}

static void a_slow_monitor_is_told_what_it_lost(void **)
{
	struct control_answer a = ask("Monitor", "{}");

	for (int i = 0; i < LOG_RING + 10; i++)
		log_debug("too quiet");
	assert_null(item_of(&a.stream));
	for (int i = 0; i < 5; i++)
		log_info("line");
	expect_item(&a.stream, "line", 10);
	expect_item(&a.stream, "line", 0);
	a.stream.done(a.stream.state);
}

/* ---- The description ---- */

/* Whether a line declares a method; gives the method's name. */
static bool method_in(const char *line, char name[static 64])
{
	return sscanf(line, "method %63[A-Za-z0-9](", name) == 1;
}

/* Calls each() for every line, together with the line before it. */
static void each_line(void (*each)(const char *line, const char *before, void *arg), void *arg)
{
	char line[200] = "", before[200] = "";

	for (const char *p = daemon_interface.description; *p;) {
		size_t len = strcspn(p, "\n");
		assert_true(len < sizeof(line));
		memcpy(before, line, sizeof(before));
		memcpy(line, p, len);
		line[len] = '\0';
		each(line, before, arg);
		p += len + (p[len] == '\n');
	}
}

static void check_method_line(const char *line, const char *, void *arg)
{
	size_t *count = arg;
	char name[64];

	if (!method_in(line, name))
		return;
	assert_true(*count < daemon_interface.method_count);
	assert_string_equal(daemon_interface.methods[(*count)++].name, name);
}

static void the_table_is_the_description(void **)
{
	size_t count = 0;

	each_line(check_method_line, &count);
	assert_int_equal(count, daemon_interface.method_count);
}

static void check_comment(const char *line, const char *before, void *)
{
	static const char *const words[] = {"method ", "type ", "error ", "interface "};

	for (size_t i = 0; i < countof(words); i++)
		if (strncmp(line, words[i], strlen(words[i])) == 0 && before[0] != '#')
			fail_msg("no comment above: %s", line);
}

static void everything_is_documented(void **)
{
	each_line(check_comment, NULL);
}

/* A small parser for the description language. It fails where the text does not follow the
 * grammar. */
static const char *at;

static void skip_space(void)
{
	for (;;) {
		at += strspn(at, " \t\n");
		if (*at != '#')
			return;
		at += strcspn(at, "\n");
	}
}

static bool take(const char *word)
{
	skip_space();
	if (strncmp(at, word, strlen(word)) != 0)
		return false;
	at += strlen(word);
	return true;
}

static void need(const char *word)
{
	if (!take(word))
		fail_msg("'%s' is missing before: %.60s", word, at);
}

/* Reads a name that fits a POSIX pattern, which must be anchored at its start. */
static void need_name(const char *pattern)
{
	regmatch_t match;
	regex_t r;

	skip_space();
	assert_int_equal(regcomp(&r, pattern, REG_EXTENDED), 0);
	int err = regexec(&r, at, 1, &match, 0);
	regfree(&r);
	if (err || match.rm_eo == 0)
		fail_msg("a name is missing before: %.60s", at);
	at += match.rm_eo;
}

#define FIELD_NAME "^[A-Za-z](_?[A-Za-z0-9])*"
#define TYPE_NAME  "^[A-Z][A-Za-z0-9]*"
#define INTERFACE  "^[A-Za-z]([-]*[A-Za-z0-9])*(\\.[A-Za-z0-9]([-]*[A-Za-z0-9])*)+"

static void parse_type(void);

/* Reads "(a: type, b: type)", or "(a, b)" for an enumeration. */
static void parse_struct(bool may_be_enum)
{
	need("(");
	if (take(")"))
		return;
	need_name(FIELD_NAME);
	bool is_enum = may_be_enum && !take(":");
	if (!may_be_enum)
		need(":");
	if (!is_enum)
		parse_type();
	while (take(",")) {
		need_name(FIELD_NAME);
		if (is_enum)
			continue;
		need(":");
		parse_type();
	}
	need(")");
}

static void parse_type(void)
{
	static const char *const plain[] = {"bool", "int", "float", "string", "object"};

	if (take("?"))
		assert_int_not_equal(*at, '?');
	while (take("[]") || take("[string]"))
		;
	for (size_t i = 0; i < countof(plain); i++)
		if (take(plain[i]))
			return;
	skip_space();
	if (*at == '(')
		parse_struct(true);
	else
		need_name(TYPE_NAME);
}

static void the_description_follows_the_grammar(void **)
{
	at = daemon_interface.description;
	need("interface");
	need_name(INTERFACE);
	for (skip_space(); *at; skip_space()) {
		if (take("method ")) {
			need_name(TYPE_NAME);
			parse_struct(false);
			need("->");
			parse_struct(false);
		} else if (take("error ")) {
			need_name(TYPE_NAME);
			parse_struct(false);
		} else {
			need("type ");
			need_name(TYPE_NAME);
			parse_struct(true);
		}
	}
}

#define TEST(f) cmocka_unit_test_setup(f, start)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(none_takes_what_it_does_not_know),
		TEST(a_hash_is_hexadecimal),
		TEST(numbers_have_a_range),
		TEST(keys_are_hexadecimal),
		TEST(the_others_take_what_they_need),
		TEST(who_changes_is_a_question_of_permission),
		TEST(the_level_changes),
		TEST(the_newest_lines_are_given),
		TEST(the_log_fits_into_an_answer),
		TEST(a_monitor_shows_what_comes),
		TEST(a_monitor_has_a_level),
		TEST(a_slow_monitor_is_told_what_it_lost),
		TEST(the_table_is_the_description),
		TEST(everything_is_documented),
		TEST(the_description_follows_the_grammar),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
