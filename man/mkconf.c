/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * mkconf: writes those parts of the source tree that are made from the tables of settings. Not
 * installed.
 *
 *     mkconf file > etc/dht.conf
 *     mkconf manual          the list of settings for dht.conf(5), in mdoc
 *     mkconf file share > etc/share.conf
 *     mkconf manual share    the same for share.conf(5)
 */
#include <stdio.h>
#include <string.h>

#include "base/units.h"
#include "conf/conf_print.h"
#include "daemon/conf/settings.h"
#include "share/settings.h"

/* "a whole number, 1 to 65535" and the like. */
static void print_type(const struct setting *s)
{
	char min[UNITS_TEXT_MAX], max[UNITS_TEXT_MAX];

	printf("%s", setting_types[s->type].name);
	if (s->type == SETTING_INT) {
		printf(", %llu to %llu", (unsigned long long)s->min, (unsigned long long)s->max);
	} else if (s->type == SETTING_DURATION) {
		duration_format(s->min, min);
		duration_format(s->max, max);
		printf(", %s to %s", min, max);
	} else if (s->type == SETTING_SIZE) {
		size_format(s->min, min);
		size_format(s->max, max);
		printf(", %s%s to %s", s->or_zero ? "0 or " : "", min, max);
		if (s->or_share)
			printf(", or 1%% to 100%% of the memory that dhtd may have (the machine's, "
			       "or its control group's)");
	} else if (s->type == SETTING_CHOICE) {
		for (size_t i = 0; s->words[i]; i++)
			printf("%s %s", i ? "," : ":", s->words[i]);
	} else if (s->type == SETTING_STRING) {
		printf(" of %llu to %llu bytes", (unsigned long long)s->min,
			(unsigned long long)s->max);
	}
}

static void print_row(const struct setting *s)
{
	printf(".It Ic %s\n%s\nType: ", s->path, s->help);
	print_type(s);
	/* The default is on a line of text, because mdoc removes the quotes from a macro's
	 * arguments. */
	printf(".\nDefault: %s.\n", s->initial);
	if (!s->live)
		puts("Requires a restart.");
}

static void print_manual(const struct setting_table *t)
{
	puts(".Bl -tag -width indent");
	for (size_t i = 0; i < t->count; i++)
		if (t->rows[i].type != SETTING_GROUP)
			print_row(&t->rows[i]);
	puts(".El");
}

int main(int argc, char **argv)
{
	const char *what = argc > 1 ? argv[1] : "";
	bool share = argc == 3 && strcmp(argv[2], "share") == 0;
	const struct setting_table *t = share ? &share_settings : &dhtd_settings;

	if ((argc == 2 || share) && strcmp(what, "manual") == 0) {
		print_manual(t);
		return 0;
	}
	if ((argc == 2 || share) && strcmp(what, "file") == 0) {
		conf_print_initial(t, stdout);
		return 0;
	}
	fputs("usage: mkconf file | manual [share]\n", stderr);
	return 2;
}
