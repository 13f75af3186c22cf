/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "cli/completion.h"

#define COMMANDS "copy\tcopies\nkeys\thas forms\nlevel\tsets it\nother\tis elsewhere\n"
#define HELP     "help\tshow the help of a command\n"
#define FORMATS  "table\njson\n"

static const char *const formats[] = {"table", "json", NULL};

static const struct opt globals[] = {
	{"output", 'o', OPT_CHOICE, "FORMAT", "how", 0, 0, 0, formats},
	{"profile", 0, OPT_TEXT, "PROFILE", "which", 0, 0, 0, NULL},
	{},
};

static const struct opt own[] = {
	{"save-all", 'a', OPT_FLAG, NULL, "all", 0, 0, 0, NULL},
	{"save", 'o', OPT_TEXT, "FILE", "where", 0, 0, 0, NULL},
	{},
};

static const struct subcommand copy = {
	.name = "copy", .summary = "copies", .operands = "in|out [FOLDER]...", .options = {own}};
static const struct subcommand keys = {
	.name = "keys", .summary = "has forms", .operands = "[list | use ID | save [FILE]]"};
static const struct subcommand level = {
	.name = "level", .summary = "sets it", .operands = "[LEVEL]", .choices = formats};
static const struct subcommand other = {
	.name = "other", .summary = "is elsewhere", .program = "not-installed"};
static const struct subcommand *const commands[] = {&copy, &keys, &level, &other, NULL};
static const struct program program = {.name = "prog", .options = globals, .commands = commands};

static void print_profiles(const char *name, int, char **, FILE *out)
{
	if (strcmp(name, "PROFILE") == 0)
		fputs("lab\n", out);
}

static void check_answer(const char *expected, const char **words)
{
	char **argv = (char **)words;
	char text[512] = "";
	FILE *out = fmemopen(text, sizeof(text), "w");
	int argc = 0;

	while (argv[argc])
		argc++;
	assert_true(completion_is_requested(argc, argv));
	completion_answer(&program, print_profiles, argc, argv, out);
	fclose(out);
	assert_string_equal(text, expected);
}

#define ANSWER(expected, ...)                                                                      \
	check_answer(expected, (const char *[]){"prog", "__complete", __VA_ARGS__, NULL})

static void a_request_has_a_current_word(void **)
{
	const char *bare[] = {"prog", "__complete", NULL};
	const char *operand[] = {"prog", "copy", "__complete", NULL};

	assert_false(completion_is_requested(2, (char **)bare));
	assert_false(completion_is_requested(3, (char **)operand));
}

static void commands_follow_global_options_and_help(void **)
{
	ANSWER(COMMANDS HELP, "");
	ANSWER(COMMANDS HELP, "--profile", "copy", "-ojson", "--output=json", "--wrong", "-x", "c");
	ANSWER(COMMANDS, "help", "");
	ANSWER("", "help", "copy", "");
	ANSWER(":files\n", "wrong", "-");
	ANSWER(":files\n", "", "");
	ANSWER(":files\n", "other", "-");
}

static void options_are_those_of_the_parser(void **)
{
	ANSWER("--output\thow\n-o\thow\n--profile\twhich\n", "-");
	ANSWER("--output\thow\n--profile\twhich\n"
	       "--save-all\tall\n-a\tall\n--save\twhere\n-o\twhere\n",
		"copy", "in", "--");
	ANSWER(":folders\n", "copy", "--", "--save", "-");
	ANSWER(":files\n", "--", "copy", "--save", "");
}

static void values_follow_from_the_option(void **)
{
	ANSWER(FORMATS, "-o", "");
	ANSWER(FORMATS, "copy", "--out", "");
	ANSWER(FORMATS, "copy", "--output=j");
	ANSWER("lab\n", "--profile", "");
	ANSWER(":files\n", "copy", "-ao", "");
	ANSWER(":files\n", "copy", "--save", "-");
	ANSWER("", "copy", "--save-all=");
	ANSWER("", "copy", "--wrong=");
}

static void operands_follow_from_the_usage(void **)
{
	ANSWER("in\nout\n", "copy", "--save", "--", "-a", "");
	ANSWER(":folders\n", "copy", "in", "");
	ANSWER(":folders\n", "copy", "in", "-", "", "");
	ANSWER("list\nuse\nsave\n", "keys", "");
	ANSWER(":files\n", "keys", "save", "");
	ANSWER("", "keys", "use", "");
	ANSWER("", "keys", "save", "file", "");
	ANSWER(FORMATS, "level", "");
	ANSWER("", "level", "json", "");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_has_a_current_word),
		cmocka_unit_test(commands_follow_global_options_and_help),
		cmocka_unit_test(options_are_those_of_the_parser),
		cmocka_unit_test(values_follow_from_the_option),
		cmocka_unit_test(operands_follow_from_the_usage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
