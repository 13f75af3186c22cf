/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/render.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/units.h"
#include "sys/text_json.h"
#include "cli/terminal.h"
#include "cli/text.h"

/* ---- JSON ---- */

/* Jansson's flags for escaping. JSON allows U+007F to U+009F unescaped, but some terminals treat
 * them as control codes. */
static size_t escapes_for(const struct console *c)
{
	return isatty(console_fd(c)) ? JSON_ENSURE_ASCII : 0;
}

static int dump(struct console *c, json_t *document, size_t shape, int status)
{
	if (!document)
		return fault_no_memory(&c->fault);
	if (json_dumpf(document, c->out, shape | escapes_for(c)) != 0 && !ferror(c->out))
		status = fault_no_memory(&c->fault);
	fputc('\n', c->out);
	json_decref(document);
	return console_written(c, status);
}

json_t *render_text(const struct console *c, const char *text)
{
	return console_json(c) ? text_json(text) : json_string_nocheck(text);
}

int render_document(struct console *c, json_t *document, int status)
{
	if (console_json(c))
		return dump(c, document, JSON_INDENT(2), status);
	json_decref(document);
	return status;
}

/* ---- JSON piece by piece ---- */

static inline void put(struct renderer *r, const char *bytes, size_t len)
{
	if (len > sizeof(r->text) - r->len) {
		fwrite(r->text, 1, r->len, r->console->out);
		fwrite(bytes, 1, len, r->console->out);
		r->len = 0;
	} else {
		memcpy(r->text + r->len, bytes, len);
		r->len += len;
	}
}

static void break_line(struct renderer *r)
{
	static const char indented[] = "\n                ";

	assert(2 * r->depth < strlen(indented));
	if (r->list)
		put(r, indented, 1 + 2 * r->depth);
}

/* Jansson's output callback. Jansson passes each newline in a call of its own. */
static int put_indented(const char *piece, size_t len, void *renderer)
{
	if (len == 1 && *piece == '\n')
		break_line(renderer);
	else
		put(renderer, piece, len);
	return 0;
}

/* Prints what one character of render_json()'s format stands for. */
static void put_part(struct renderer *r, const char *part, va_list *args)
{
	char digits[20];

	if (*part == 's') {
		const char *word = va_arg(*args, const char *);
		put(r, "\"", 1);
		put(r, word, strlen(word));
		put(r, "\"", 1);
	} else if (*part == 'u') {
		put(r, digits, (size_t)(decimal_put(digits, va_arg(*args, unsigned)) - digits));
	} else if (*part == 'o') {
		json_t *value = va_arg(*args, json_t *);
		if (json_dump_callback(value, put_indented, r, r->flags | JSON_ENCODE_ANY) != 0)
			fault_no_memory(&r->console->fault);
		json_decref(value);
	} else {
		put(r, part, 1);
		if (*part == ':' && r->list)
			put(r, " ", 1);
	}
}

void render_json(struct renderer *r, const char *format, ...)
{
	va_list args;

	if (r->list && r->last == '\0') {
		r->last = '}';
		render_json(r, "{s:[", r->list);
	}
	va_start(args, format);
	for (const char *at = format; *at; r->last = *at++) {
		while (*at == ',' || *at == ' ')
			at++;
		bool closes = *at == '}' || *at == ']', is_first = r->last == '{' || r->last == '[';
		bool is_member = r->depth > 0 && !closes && *at != ':' && r->last != ':';

		r->depth -= closes;
		if (is_member && !is_first)
			put(r, ",", 1);
		if (is_member || (closes && !is_first))
			break_line(r);
		put_part(r, at, &args);
		r->depth += *at == '{' || *at == '[';
		if (r->depth == 0)
			put(r, "\n", 1);
	}
	va_end(args);
}

/* Prints the rest of a document whose rows were printed. */
static void end_document(struct renderer *r)
{
	struct console *c = r->console;
	const char *key;
	json_t *value;

	render_json(r, "]");
	json_object_del(r->document, r->list);
	if (c->fault.status != 0)
		c->fault.shown = json_object_set_new(r->document, "error", fault_json(&c->fault)) ==
		                 0;
	json_object_foreach(r->document, key, value) render_json(r, "s:o", key, json_incref(value));
	render_json(r, "}");
	json_decref(r->document);
}

/* ---- Cells ---- */

static bool is_shown(const struct renderer *r, const struct column *c)
{
	return c->only == OUTPUT_AUTO || c->only == r->output;
}

/* Returns a new reference to the row's value for column c, or NULL if it has none. */
static json_t *value_of(const struct column *c, const json_t *row)
{
	json_t *field = json_object_get(row, c->key);

	if (!field || json_is_null(field))
		return NULL;
	return c->value ? c->value(row, c->key) : json_incref(field);
}

/* Adds a cell, with control characters replaced. `escape` is its colour sequence, or "". */
static void add_cell(
	struct renderer *r, const struct column *c, const char *text, const char *escape)
{
	char *clean = strdup(text);
	json_t *cell = NULL;

	if (clean) {
		text_clean(clean, r->terminal || !c->is_local_path);
		cell = *escape ? json_sprintf("%s%s\033[0m", escape, clean)
		               : json_string_nocheck(clean);
	}
	if (json_array_append_new(r->cells, cell) != 0)
		fault_no_memory(&r->console->fault);
	free(clean);
}

static void add_value(struct renderer *r, const struct column *c, const json_t *value)
{
	static const char *const escapes[] = {[TONE_NONE] = "",
		[TONE_GOOD] = "\033[32m",
		[TONE_WARN] = "\033[33m",
		[TONE_BAD] = "\033[31m"};
	char number[24] = "-";
	const char *text = number;

	if (json_is_integer(value))
		snprintf(
			number, sizeof(number), "%" JSON_INTEGER_FORMAT, json_integer_value(value));
	else if (json_is_boolean(value))
		text = json_is_true(value) ? "yes" : "no";
	else if (json_is_string(value))
		text = json_string_value(value);
	add_cell(r, c, text, r->colour && c->tone ? escapes[c->tone(text)] : "");
}

/* Prints the row at once if the output is plain, which needs no column widths. */
static void end_row(struct renderer *r, const char *gap)
{
	json_t *cell;
	size_t i;

	if (r->output != OUTPUT_PLAIN)
		return;
	json_array_foreach(r->cells, i, cell)
		fprintf(r->console->out, "%s%s", i > 0 ? gap : "", json_string_value(cell));
	fputc('\n', r->console->out);
	json_array_clear(r->cells);
}

/* ---- Rows ---- */

static void start_table(struct renderer *r, int fd)
{
	struct layout *t = &r->table;

	r->output = OUTPUT_TABLE;
	r->colour = t->bold = terminal_colour(fd);
	t->limit = r->terminal ? (size_t)terminal_width(fd) : 0;
	for (const struct column *c = r->columns; c->key; c++)
		if (is_shown(r, c))
			t->columns[t->count++] = (struct layout_column){
				.title = c->title, .right = c->right, .cut = c->cut};
}

void render_start(
	struct renderer *r, struct console *c, const struct column *columns, const char *list)
{
	int fd = console_fd(c);

	*r = (struct renderer){
		.console = c, .columns = columns, .output = OUTPUT_PLAIN, .list = list};
	if (console_json(c)) {
		r->flags = (list ? JSON_INDENT(2) : JSON_COMPACT) | escapes_for(c);
		r->rows = list ? json_array() : NULL;
		r->document = list ? json_pack("{s:O}", list, r->rows) : NULL;
		return;
	}
	r->cells = json_array();
	r->terminal = isatty(fd);
	if (c->output == OUTPUT_TABLE)
		start_table(r, fd);
}

void render_row(struct renderer *r, json_t *row)
{
	if (r->rows) {
		/* Drop the whole document, so that no row is silently missing. */
		if (json_array_append_new(r->rows, row) != 0) {
			json_decref(r->document);
			r->document = NULL;
		}
		return;
	}
	if (!row)
		fault_no_memory(&r->console->fault);
	for (const struct column *c = r->columns; c->key; c++) {
		json_t *value;

		if (!is_shown(r, c))
			continue;
		value = value_of(c, row);
		add_value(r, c, value);
		json_decref(value);
	}
	json_decref(row);
	end_row(r, " ");
}

int render_flush(struct renderer *r)
{
	if (r->rows && !r->document)
		return fault_no_memory(&r->console->fault);
	fwrite(r->text, 1, r->len, r->console->out);
	r->len = 0;
	if (r->output == OUTPUT_TABLE)
		layout_print(&r->table, r->cells, false, r->console->out);
	json_array_clear(r->cells);
	return console_written(r->console, EXIT_DONE);
}

int render_end(struct renderer *r, int status)
{
	if (console_json(r->console) && r->list && r->depth == 0) {
		json_decref(r->rows);
		return render_document(r->console, r->document, status);
	}
	if (r->depth > 0)
		end_document(r);
	fwrite(r->text, 1, r->len, r->console->out);
	if (r->output == OUTPUT_TABLE)
		layout_print(&r->table, r->cells, true, r->console->out);
	json_decref(r->rows);
	json_decref(r->cells);
	status = console_written(r->console, status);
	return r->console->fault.status ? r->console->fault.status : status;
}

int render_rows(struct console *c, const struct column *columns, const char *list, json_t *document,
	int status)
{
	struct renderer r;
	json_t *row;
	size_t i;

	if (!document)
		return fault_no_memory(&c->fault);
	if (console_json(c))
		return render_document(c, document, status);
	render_start(&r, c, columns, list);
	json_array_foreach(json_object_get(document, list), i, row)
		render_row(&r, json_incref(row));
	json_decref(document);
	return render_end(&r, status);
}

int render_event(struct console *c, const struct column *columns, json_t *event)
{
	struct renderer r;

	if (console_json(c))
		return dump(c, event, JSON_COMPACT, EXIT_DONE);
	render_start(&r, c, columns, NULL);
	r.output = OUTPUT_PLAIN; /* the widths of later rows are not known */
	render_row(&r, event);
	return render_end(&r, EXIT_DONE);
}

/* ---- Sheets: one line for each field ---- */

static void add_line(struct renderer *r, const struct column *c, const json_t *value)
{
	add_cell(r, c, c->title && r->output == OUTPUT_TABLE ? c->title : c->key, "");
	add_value(r, c, value);
	end_row(r, "=");
}

int render_sheet(struct console *c, const struct column *columns, json_t *document, int status)
{
	static const struct column line[] = {{.key = "title"}, {.key = "value"}, {}};
	struct renderer r;

	if (!document)
		return fault_no_memory(&c->fault);
	if (console_json(c))
		return render_document(c, document, status);
	render_start(&r, c, line, NULL);
	for (; columns->key; columns++) {
		json_t *value = is_shown(&r, columns) ? value_of(columns, document) : NULL, *item;
		size_t i;

		json_array_foreach(value, i, item) add_line(&r, columns, item);
		if (value && !json_is_array(value))
			add_line(&r, columns, value);
		json_decref(value);
	}
	json_decref(document);
	return render_end(&r, status);
}
