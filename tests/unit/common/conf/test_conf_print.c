/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "base/err.h"
#include "conf/conf_print.h"
#include "daemon/conf/conf.h"
#include "share/settings.h"

#include "../../server/daemon/own_folder.h"

/* What conf_print_initial() writes; the caller frees it. */
static char *initial_text(const struct setting_table *t)
{
	char *text;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	assert_non_null(out);
	conf_print_initial(t, out);
	assert_int_equal(fclose(out), 0);
	return text;
}

static char *printed(const struct conf *conf)
{
	char *text;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	assert_non_null(out);
	assert_int_equal(conf_print(conf, out), 0);
	assert_int_equal(fclose(out), 0);
	return text;
}

static void load(struct conf *conf, const char *text)
{
	struct faults f = {};

	if (conf_load(conf, folder_write(&folder, "dht.conf", text, 0600), NULL, NULL, &f) != 0)
		fail_msg("%s", f.v[0].text);
}

/* The value of each setting as text, one a line, to compare two configurations. */
static char *values_of(const char *print)
{
	char *copy = strdup(print), *to = copy;

	assert_non_null(copy);
	for (const char *p = print; *p; p++) {
		if (p[0] == ' ' && p[1] == ' ' && p[2] == '#')
			p += strcspn(p, "\n");
		*to++ = *p;
	}
	*to = '\0';
	return copy;
}

/* Reads the file in etc/ of the source tree; gives an empty string when SRCDIR is not set. */
static void read_installed(const struct setting_table *t, char *to, size_t size)
{
	const char *source = getenv("SRCDIR");
	char path[1024];

	to[0] = '\0';
	if (!source)
		return;
	snprintf(path, sizeof(path), "%s/etc%s", source, strrchr(t->default_file, '/'));
	FILE *in = fopen(path, "r");
	assert_non_null(in);
	size_t len = fread(to, 1, size - 1, in);
	fclose(in);
	to[len] = '\0';
}

/* If this fails, `mkconf file > etc/dht.conf` writes the file anew, and `mkconf file share >
 * etc/share.conf` the other one. */
static void the_installed_files_are_this_table(void **)
{
	char installed[16384];

	for (int share = 0; share <= 1; share++) {
		const struct setting_table *t = share ? &share_settings : &dhtd_settings;
		read_installed(t, installed, sizeof(installed));
		if (installed[0] == '\0')
			SKIP("SRCDIR does not name the source tree");
		char *text = initial_text(t);
		assert_string_equal(installed, text);
		free(text);
	}
}

static void nothing_is_set_in_it(void **)
{
	char *text = initial_text(&dhtd_settings);
	struct conf conf;

	load(&conf, text);
	for (size_t i = 0; i < SETTINGS_MAX; i++)
		assert_null(conf.src.from[i].file);
	conf_fini(&conf);
	free(text);
}

/* Reads the text, and returns the values that it results in; the caller frees them. */
static char *read_values(const struct setting_table *t, const char *text, bool sets_all)
{
	union {
		struct config dhtd;
		struct share_values share;
	} values;
	const char *file = folder_write(&folder, "any.conf", text, 0600);
	struct conf_sources src;
	struct faults f = {};
	char *print;
	size_t size;
	FILE *out = open_memstream(&print, &size);

	memset(&values, 0, sizeof(values));
	assert_int_equal(reader_load(&src, &values, t, file, NULL, &f), 0);
	for (size_t i = 0; i < t->count; i++)
		assert_int_equal(!src.from[i].file, t->rows[i].type == SETTING_GROUP || !sets_all);
	assert_int_equal(conf_print_values(&src, &values, NULL, out), 0);
	assert_int_equal(fclose(out), 0);
	reader_fini(&src, &values);
	char *result = values_of(print);
	free(print);
	return result;
}

/* Removing each '#' without a space after it sets every setting to its default. */
static void assert_shows_defaults(const struct setting_table *t)
{
	char *text = initial_text(t), *to = text;

	for (const char *p = text; *p; p++)
		if (p[0] != '#' || p[1] == ' ' || p[1] == '\n')
			*to++ = *p;
	*to = '\0';
	char *all = read_values(t, text, true), *none = read_values(t, "", false);
	assert_string_equal(all, none);
	free(all);
	free(none);
	if (t == &dhtd_settings) { /* the defaults also pass dhtd's own checks */
		struct conf conf;
		load(&conf, text);
		conf_fini(&conf);
	}
	free(text);
}

static void it_shows_the_defaults(void **)
{
	assert_shows_defaults(&dhtd_settings);
	assert_shows_defaults(&share_settings);
}

static void its_lines_are_short(void **)
{
	char *dht = initial_text(&dhtd_settings), *share = initial_text(&share_settings);
	char *text;

	assert_true(asprintf(&text, "%s%s", dht, share) > 0);
	free(dht);
	free(share);
	for (char *line = strtok(text, "\n"); line; line = strtok(NULL, "\n")) {
		size_t column = 0;
		for (const char *p = line; *p; p++)
			column = *p == '\t' ? (column / 8 + 1) * 8 : column + 1;
		assert_true(column <= 100);
		assert_int_not_equal(line[strlen(line) - 1], ' ');
	}
	free(text);
}

static void what_is_printed_can_be_read_again(void **)
{
	struct conf first, second;

	load(&first, "listen: { address = \"::1\"; workers = 3; client_addresses = ( \"::\", "
		     "\"0.0.0.0\" ); "
		     "};\n"
		     "cluster: { name = \"a \\\"quoted\\\", back\\\\slashed name\"; };\n"
		     "records: { max_records = 5000000000; max_memory = \"3M\"; ttl = \"90s\"; };\n"
		     "clients: { allow = (); rate = 7; base_put = false; };\n"
		     "log: { level = \"warning\"; };\n");
	char *a = printed(&first);
	load(&second, a);
	char *b = printed(&second);
	char *a_values = values_of(a), *b_values = values_of(b);
	assert_string_equal(a_values, b_values);
	assert_string_equal(second.c.cluster.name, "a \"quoted\", back\\slashed name");
	assert_int_equal(second.c.records.max_records, 5000000000);
	free(a_values);
	free(b_values);
	free(a);
	free(b);
	conf_fini(&first);
	conf_fini(&second);
}

/* A default port that another setting has is not written out: it would be a conflict. */
static void a_port_that_is_taken_is_a_comment(void **)
{
	static const struct {
		const char *text, *line;
	} rows[] = {
		{"listen: { ports: { client = 8471; }; };", "#\t\tpeer = 8471;  # default\n"},
		{"listen: { ports: { client = 8469; }; };", "#\t\tkeepalive = 8469;  # default\n"},
		{"listen: { ports: { client = 6969; }; };", "#\tport = 6969;  # default"},
		{"", "\t\tpeer = 8471;  # default\n"},
	};
	struct conf first, second;

	for (size_t i = 0; i < countof(rows); i++) {
		load(&first, rows[i].text);
		char *print = printed(&first);
		assert_non_null(strstr(print, rows[i].line));
		load(&second, print);
		assert_int_equal(second.c.listen.client_port, first.c.listen.client_port);
		conf_fini(&first);
		conf_fini(&second);
		free(print);
	}
}

/* The line breaks before a long value, but never within it. */
static void a_long_value_has_a_line_of_its_own(void **)
{
	char file[201], want[300];
	struct conf conf;

	memset(file, 'x', sizeof(file) - 1);
	file[sizeof(file) - 1] = '\0';
	load(&conf, "");
	free(conf.c.clients.keys_file);
	conf.c.clients.keys_file = strdup(file);
	char *print = printed(&conf);
	snprintf(want, sizeof(want), "\tkeys_file = \n\t\t\"%s\";  # default\n", file);
	assert_non_null(strstr(print, want));
	free(print);
	conf_fini(&conf);
}

static void places_are_shown_and_secrets_are_not(void **)
{
	struct conf conf;
	char want[600];

	load(&conf, "password = \"sesame\";\n\nlog: { level = \"debug\"; };\n");
	char *text = printed(&conf);
	assert_null(strstr(text, "sesame"));
	snprintf(want, sizeof(want), "# password is set, and not shown  # %s:1\n",
		folder_path(&folder, "dht.conf"));
	assert_non_null(strstr(text, want));
	snprintf(want, sizeof(want), "level = \"debug\";  # %s:3\n",
		folder_path(&folder, "dht.conf"));
	assert_non_null(strstr(text, want));
	assert_non_null(strstr(text, "rate = 0;  # default\n"));
	free(text);
	conf_fini(&conf);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(the_installed_files_are_this_table),
		TEST(nothing_is_set_in_it),
		TEST(it_shows_the_defaults),
		TEST(its_lines_are_short),
		TEST(what_is_printed_can_be_read_again),
		TEST(a_port_that_is_taken_is_a_comment),
		TEST(a_long_value_has_a_line_of_its_own),
		TEST(places_are_shown_and_secrets_are_not),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
