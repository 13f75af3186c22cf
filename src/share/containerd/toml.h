/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * toml: splits a TOML text into its table headers and its key/value pairs.
 *
 * It says where each of them is in the text, so that lines can be added without a change to the
 * rest. Values are not decoded, nor are escapes in keys. Numbers and dates are only delimited.
 */
#ifndef DHT_SHARE_CONTAINERD_TOML_H
#define DHT_SHARE_CONTAINERD_TOML_H

#include <stddef.h>

#define TOML_DEPTH 16

struct toml_span {
	const char *at;
	size_t len;
};

/* The caller sets text and at to a string, and zeros the rest. The spans point into it. */
struct toml {
	const char *text;
	const char *at;
	bool is_broken; /* there is a syntax error at `at` */

	/* The statement that toml_next() has found. */
	const char *line; /* the start of its first line */
	bool is_table;
	struct toml_span path[TOML_DEPTH]; /* the table's keys, and then a pair's; without quotes */
	size_t depth, table_depth;
	struct toml_span value;
};

/* Finds the next statement. Returns false at the end of the text, or at an error. */
bool toml_next(struct toml *t);

/* The number of the line that t->at is in, from 1. */
unsigned toml_line_number(const struct toml *t);

bool toml_is(struct toml_span span, const char *text);

/* Takes the next string out of a value, which may be an array. Returns false if none is left. */
bool toml_next_string(struct toml_span *value, struct toml_span *out);

/* Reads a file of up to 1 MiB, as a string for the caller to free. Returns NULL with errno: EINVAL
 * if it is no regular file, or no text. */
char *toml_read(const char *path);

#endif
