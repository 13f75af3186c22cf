/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf_text: joins a configuration file and everything that it includes into one text.
 *
 *   dht.conf:1   listen: {                     1   listen: {                    (dht.conf, 1)
 *   dht.conf:2   @include "ports.conf"   ──▶   2   ports = { client = 8470; };  (ports.conf, 1)
 *   dht.conf:3   };                            3                                (dht.conf, 2)
 *                                              4   };                           (dht.conf, 3)
 *
 * libconfig could include files itself, but its releases (Debian 12 and 13) resolve relative names
 * differently, and they silently misread numbers above 2^31. So this module does the including. A
 * name is relative to the folder of the including file. Large numbers get the suffix "L", which
 * makes libconfig read them correctly. A string must end on its line. If it does not, that is an
 * error, and the string is closed there so that the following lines still parse.
 *
 * Limits: CONF_FILES_MAX files, CONF_DEPTH_MAX levels of includes, CONF_TEXT_MAX bytes in all.
 * libconfig's time grows with the square of a group's settings, conf_syntax.h parses a text many
 * times, and the parser's stack is finite. So the text is also limited in its settings, the
 * elements of its lists, and their nesting. No valid configuration comes near these three limits.
 */
#ifndef DHT_CONF_CONF_TEXT_H
#define DHT_CONF_CONF_TEXT_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "conf/faults.h"

#define CONF_FILES_MAX 64
#define CONF_DEPTH_MAX 8
#define CONF_TEXT_MAX  (1u << 20)

#define CONF_SETTINGS_MAX 1000
#define CONF_ELEMENTS_MAX 10000
#define CONF_NESTING_MAX  100

struct conf_file {
	char *name;
	mode_t mode;
	bool read_only_mount;
};

/* A range of lines in the joined text that are consecutive lines of one file. */
struct conf_run {
	unsigned first; /* its first line in the joined text, from 1 */
	uint32_t file;  /* index into files */
	uint32_t line;  /* its first line in that file, from 1 */
};

/* A marker that is appended to a string whose closing quote was missing. */
#define CONF_TEXT_CUT "\x01"

struct conf_text {
	char *text; /* ends with a NUL */
	size_t len;
	unsigned line_count;
	unsigned setting_count;
	struct conf_run runs[2 * CONF_FILES_MAX];
	size_t run_count;
	struct conf_file files[CONF_FILES_MAX];
	uint32_t file_count;
	uint32_t failed_includes;
	bool broken; /* a string or comment was not closed */
};

/* Reads file into t, which must be all zero. Returns 0, or an error code after adding a message to
 * f. Up to CONF_FILES_MAX unreadable includes only add a message each, and are skipped. The caller
 * calls conf_text_fini() in either case. */
int conf_text_read(struct conf_text *t, const char *file, struct faults *f);
void conf_text_fini(struct conf_text *t);

/* Returns the file and line that line n (from 1) of the joined text came from. t owns the file's
 * name. */
struct place conf_text_place(const struct conf_text *t, unsigned n);

/* The file that line n came from. */
const struct conf_file *conf_text_file(const struct conf_text *t, unsigned n);

#endif
