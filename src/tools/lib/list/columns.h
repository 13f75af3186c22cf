/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * columns: finds out whether a checksum list has something between each hash and its name.
 *
 *     HASH     name       padded columns
 *     HASH * name         git lfs ls-files -l; "-" in place of "*" if the file is not checked out
 *      HASH   1234 name   Debian's Release and .dsc files
 *     HASH Uname          shasum -U; also "^" and "?" for its other modes
 *
 * Each of these lines could also be an ordinary line of sha256sum with an unusual file name. So a
 * form is recognized only if all lines of the list have it.
 */
#ifndef DHT_LIST_COLUMNS_H
#define DHT_LIST_COLUMNS_H

enum columns_form {
	COLUMNS_NONE,
	COLUMNS_PADDED,
	COLUMNS_LFS,
	COLUMNS_SIZE,
	COLUMNS_UNCLEAR, /* it may be a column, or the start of ordinary names */
};

/* Initialize it with zeros. */
struct columns {
	bool has_lines;
	bool lacks_padding, lacks_lfs, lacks_number, lacks_mode; /* in at least one line */
	bool is_aligned; /* some line has blanks where sha256sum puts none */
	bool is_narrow;  /* some line has a single blank after its hash */
};

/* Call it for each line that names a file. */
void columns_note(struct columns *c, const char *line);

/* Returns the form of all lines so far. */
enum columns_form columns_form(const struct columns *c);

/* Removes the form's column from a name as hashline_read_named() has returned it. */
void columns_drop(enum columns_form form, char *name);

#endif
