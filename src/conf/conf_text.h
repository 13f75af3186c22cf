/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf_text: a configuration file with everything that it includes, as one text.
 *
 *     dht.conf:1   listen: {                     1   listen: {                    (dht.conf, 1)
 *     dht.conf:2   @include "ports.conf"   ──▶   2   ports = { client = 8470; };  (ports.conf, 1)
 *     dht.conf:3   };                            3                                (dht.conf, 2)
 *                                                4   };                           (dht.conf, 3)
 *
 * It is for the administrator whose files are to mean the same on Debian 12 and 13.
 *
 * libconfig could include files itself, but its releases differ in what a relative name counts
 * from, and they silently misread a number above 2^31. So the text is put together here. An
 * included file's name counts from the folder of the file that includes it. Big numbers get the
 * mark ("L") that makes libconfig read them right. A string must end on its line: one that does not
 * is a fault, and is closed there, so that the lines after it are read as they were meant.
 *
 * Limits: CONF_FILES_MAX files, CONF_DEPTH_MAX deep, CONF_TEXT_MAX bytes in all.
 */
#ifndef DHT_CONF_CONF_TEXT_H
#define DHT_CONF_CONF_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "conf/faults.h"

#define CONF_FILES_MAX 64
#define CONF_DEPTH_MAX 8
#define CONF_TEXT_MAX  (1u << 20)

struct conf_file {
	char *name;
	mode_t mode;
	bool read_only_mount;
};

/* Lines of the text that follow each other in a file. */
struct conf_run {
	unsigned first; /* line of the text, from 1 */
	uint32_t file;  /* index into files */
	uint32_t line;  /* of the file, from 1 */
};

/* Ends the value of a string that had no end on its line. */
#define CONF_TEXT_CUT "\x01"

struct conf_text {
	char *text; /* ends with a NUL */
	size_t len;
	unsigned line_count;
	struct conf_run runs[2 * CONF_FILES_MAX];
	size_t run_count;
	struct conf_file files[CONF_FILES_MAX];
	uint32_t file_count;
	bool broken; /* a string or comment has no end */
};

/* Reads file into t, which must be all zero. 0, or an error with a fault added. An include that
 * cannot be read only adds a fault, and is left out. The caller calls conf_text_fini() in any
 * case. */
int conf_text_read(struct conf_text *t, const char *file, struct faults *f);
void conf_text_fini(struct conf_text *t);

/* Where line n (from 1) of the text came from. The file's name is t's. */
struct place conf_text_place(const struct conf_text *t, unsigned n);

/* The file that line n came from. */
const struct conf_file *conf_text_file(const struct conf_text *t, unsigned n);

#endif
