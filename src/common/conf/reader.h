/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reader: reads a program's configuration files, as its table of settings describes them.
 *
 *     defaults ◀── FILE (with its @includes) ◀── FILE.d, in order ◀── the command line
 *
 * Each source overrides only the settings that it names. Reading does not stop at the first error.
 * Every setting of every file is validated, and all errors go into a list (faults.h), sorted by
 * file and line. A value that a later file replaces by another gets a warning there.
 *
 * A reload must end before the watchdog fires. So the files in FILE.d, with their includes, are
 * limited together, in addition to the limits of each (conf_text.h).
 *
 * In these functions, `values` is the program's struct that has a field for each setting.
 */
#ifndef DHT_CONF_READER_H
#define DHT_CONF_READER_H

#include <stddef.h>

#include "conf/faults.h"
#include "conf/setting.h"

#define READER_FILES_MAX    10000
#define READER_SETTINGS_MAX 50000
#define READER_TEXT_MAX     (8u << 20)

/* The words between a setting and the place that overrides it, in that warning. */
#define READER_OVERRIDDEN " has no effect: it is overridden by "

/* A file's name, stored once. Each struct place points to one of these. */
struct conf_name {
	struct conf_name *next;
	char name[];
};

/* Where each setting's value came from. The arrays have one entry per setting in `table`. */
struct conf_sources {
	const struct setting_table *table;
	const char *main_file;           /* absolute, for reloads; NULL if there is none */
	struct place from[SETTINGS_MAX]; /* file is NULL for a default */
	/* The order in which the values were read, from 1; 0 for a default. */
	unsigned nth[SETTINGS_MAX];
	unsigned value_count;   /* how many values were read */
	bool bad[SETTINGS_MAX]; /* the value was invalid, and was not stored */
	bool broken;            /* reading stopped early, as after a syntax error */
	unsigned syntax_errors;
	/* The file names that main_file and from[] point to, the newest first. */
	struct conf_name *names;
};

/* Initialises src, and fills values, which must be all zero. If file is NULL, the table's default
 * file is read if it exists. A relative name starts at the working directory. words is NULL, or a
 * NULL-terminated list of "PATH=VALUE" that override the files. Returns 0, or DHT_EINVAL after
 * adding errors to f. The caller calls reader_fini() in either case. */
int reader_load(struct conf_sources *src, void *values, const struct setting_table *table,
	const char *file, const char *const *words, struct faults *f);

/* Replaces the list setting `path` with the count texts that a command line option gives. They are
 * written as in the file, without quotes. option is the option's name, for messages; src keeps the
 * pointer. A string, path or choice takes one text. Returns 0, or DHT_EINVAL after adding errors to
 * f. */
int reader_set_list(struct conf_sources *src, void *values, const char *path, const char *option,
	const char *const *texts, size_t count, struct faults *f);

/* Sorts the errors from index first on, in the order in which their files and lines were read. */
void reader_sort_faults(const struct conf_sources *src, struct faults *f, size_t first);

/* Frees what src and values own. src may be all zero. */
void reader_fini(struct conf_sources *src, void *values);

#endif
