/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * render: shows an answer as JSON, as a table or as plain text.
 *
 * An answer is a JSON document, and programs get it as it is. People see columns made of it: a row
 * for each object in one of its lists, or a sheet, which has a line for each field.
 *
 *     document  {"peers": [{"ip": "192.0.2.7", "port": 80, "ttlSeconds": 61}]}
 *     columns   {.key = "ip", .title = "PEER", .value = cell_place},
 *               {.key = "ttlSeconds", .title = "TIME LEFT", .right = true, .value = cell_duration}
 *     table     PEER          TIME LEFT
 *               192.0.2.7:80      1m 1s
 *     plain     192.0.2.7:80 1m 1s
 *
 * Each function frees the documents and rows that it is given. If one of them is NULL, the function
 * reports "out of memory", so callers need not check their allocations. Functions that return an
 * int return the exit status: `status`, or the status of the error if the output could not be
 * written.
 */
#ifndef DHT_CLI_RENDER_H
#define DHT_CLI_RENDER_H

#include "cli/console.h"
#include "cli/layout.h"

/* What a cell's value means. Shown as a colour, if the terminal has colours. */
enum tone {
	TONE_NONE,
	TONE_GOOD,
	TONE_WARN,
	TONE_BAD,
};

/* A column of the output. If its field is missing or null, a table shows a dash, and render_sheet()
 * omits the line. */
struct column {
	const char *key;   /* the field; NULL ends the columns */
	const char *title; /* if NULL in the first column, the table has no header */
	bool right;        /* aligned to the right */
	enum cut cut;      /* what may be left out where a terminal is too narrow */
	enum output only;  /* show only in OUTPUT_TABLE or only in OUTPUT_PLAIN */

	/* Set this if the field is the name of a local file. A script may want to open that file,
	 * so unless the output is a terminal, only line ends are replaced in it. Any other text may
	 * come from another machine, so all its control characters are replaced. */
	bool is_local_path;

	/* Formats the field for display (cells.h), and returns NULL to treat it as missing. If this
	 * pointer is NULL, the field is shown as it is. */
	json_t *(*value)(const json_t *row, const char *key);
	enum tone (*tone)(const char *text); /* chooses a cell's colour; may be NULL */
};

/* Makes a JSON string of arbitrary bytes, such as a file name. They stay as they are for tables,
 * and are made valid UTF-8 for JSON output. */
json_t *render_text(const struct console *c, const char *text);

/* Prints the document if the output format is JSON; otherwise prints nothing. */
int render_document(struct console *c, json_t *document, int status);

/* Shows each object in the document's `list` as a row. */
int render_rows(struct console *c, const struct column *columns, const char *list, json_t *document,
	int status);

/* Shows a line for each column, or several where the field is a list: "title  value", or plain
 * "key=value". */
int render_sheet(struct console *c, const struct column *columns, json_t *document, int status);

/* Prints one document of a stream immediately: as one line of JSON, or as a plain row. */
int render_event(struct console *c, const struct column *columns, json_t *event);

/* ---- Row by row, for lists of any length ---- */

struct renderer {
	struct console *console;
	const struct column *columns;
	enum output output;
	bool terminal, colour;
	json_t *document; /* JSON output: {list: rows}, and any added fields; else NULL */
	const char *list;
	json_t *rows;
	struct layout table;
	json_t *cells; /* the cells' texts: of all rows for a table, of one row for plain output */

	/* Of render_json(): Jansson's flags, the open brackets, and the text that waits. */
	size_t flags, depth, len;
	char text[BUFSIZ];
	char last; /* character of a format */
};

/* If list is NULL, JSON output has a line for each row, and no document around them. */
void render_start(
	struct renderer *r, struct console *c, const struct column *columns, const char *list);
void render_row(struct renderer *r, json_t *row);

/* Prints a row of JSON or a part of one, in place of render_row(), whose documents cost several
 * times as much as a lookup. The format is like that of json_pack(): s is a string that needs no
 * escaping, u an unsigned, and o a json_t. Commas are added, and up to 8 brackets may be open. The
 * output still forms a single document; a later error goes into its field "error". */
void render_json(struct renderer *r, const char *format, ...);

/* Prints the rows so far, except those that render_row() has added to a document. Returns
 * EXIT_DONE, or EXIT_FAILED when the output has failed. */
int render_flush(struct renderer *r);

int render_end(struct renderer *r, int status);

/* Whether the output is plain. A caller with millions of rows may then print them itself. */
static inline bool render_is_plain(const struct renderer *r)
{
	return r->cells && r->output == OUTPUT_PLAIN;
}

#endif
