/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * layout: prints a table's texts in aligned columns that fit a terminal.
 *
 * If a table is too wide, these steps are tried in order until it fits:
 *
 *  1. one blank between the columns instead of two
 *  2. if it has a single row: a line for each column, so that nothing is lost
 *  3. columns that allow it are left out, from the right, unless step 5 would be enough
 *  4. columns that allow it are cut, with "..."
 *  5. the last column is folded between its words, or goes on a line of its own
 *  6. a line for each column, and an empty line between the rows
 *
 * A word is never broken, as people copy hashes and paths.
 */
#ifndef DHT_CLI_LAYOUT_H
#define DHT_CLI_LAYOUT_H

#include <jansson.h>
#include <stdio.h>

#define LAYOUT_COLUMNS_MAX 24

/* Which end of a cell may be truncated. CUT_END columns are truncated first. */
enum cut {
	CUT_NOTHING,
	CUT_END,    /* cut off the end, as for a hash */
	CUT_START,  /* cut off the start, as for a path */
	CUT_COLUMN, /* leave the whole column out; not for the first or the last one */
};

struct layout_column {
	const char *title; /* if NULL in the first column, the table has no header */
	bool right;
	enum cut cut; /* only for cells without colours */
	size_t width; /* width of the widest cell so far */
};

struct layout {
	struct layout_column columns[LAYOUT_COLUMNS_MAX];
	size_t count;
	size_t limit; /* the terminal's width; 0: none */
	bool bold;    /* print the titles in bold */
	size_t rows;  /* rows printed so far */
};

/* Prints more rows, with the header before the first. `cells` has their texts, row by row. Column
 * widths only grow from call to call. Set `last` if no more rows follow. */
void layout_print(struct layout *t, const json_t *cells, bool last, FILE *out);

#endif
