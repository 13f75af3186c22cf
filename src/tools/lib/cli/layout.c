/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/layout.h"

#include <assert.h>
#include <string.h>

#include "cli/text.h"

#define GAP        2  /* blanks between two columns */
#define CUT_LEAST  15 /* least width of a truncated cell: twelve digits of a hash, and "..." */
#define FOLD_LEAST 12
#define OWN_INDENT 4 /* indent of a row's last cell when it gets a line of its own */
#define DOTS       "..."

/* The column widths and the gap that one call of layout_print() uses. */
struct fit {
	size_t widths[LAYOUT_COLUMNS_MAX];
	bool is_left_out[LAYOUT_COLUMNS_MAX];
	size_t gap;
};

static size_t total_width(const struct layout *t, const struct fit *fit)
{
	size_t total = 0;

	for (size_t i = 0; i < t->count; i++)
		total += fit->is_left_out[i] ? 0 : fit->widths[i] + fit->gap;
	return total - fit->gap;
}

static bool fits(const struct layout *t, const struct fit *fit)
{
	return t->limit == 0 || total_width(t, fit) <= t->limit;
}

/* Narrows column i until the table fits, but not below `least` characters. */
static void narrow(const struct layout *t, struct fit *fit, size_t i, size_t least)
{
	if (fits(t, fit) || fit->widths[i] <= least)
		return;
	size_t excess = total_width(t, fit) - t->limit, spare = fit->widths[i] - least;
	fit->widths[i] -= excess < spare ? excess : spare;
}

/* Computes the column widths. Returns false if the table cannot fit, so that each cell needs a line
 * of its own. */
static bool find_fit(const struct layout *t, bool single, struct fit *fit)
{
	bool titled = t->columns[0].title;

	for (size_t i = 0; i < t->count; i++)
		fit->widths[i] = t->columns[i].width;
	for (fit->gap = GAP; fit->gap >= (titled ? 1 : GAP); fit->gap--)
		if (fits(t, fit))
			return true;
	if (single && titled)
		return false;
	fit->gap = GAP;
	size_t last = fit->widths[t->count - 1], folded = last > FOLD_LEAST ? last - FOLD_LEAST : 0;
	for (size_t i = t->count; i-- > 0 && total_width(t, fit) - folded > t->limit;)
		fit->is_left_out[i] = t->columns[i].cut == CUT_COLUMN;
	for (enum cut cut = CUT_END; cut <= CUT_START; cut++)
		for (size_t i = 0; i < t->count; i++)
			if (t->columns[i].cut == cut)
				narrow(t, fit, i, CUT_LEAST);
	if (!t->columns[t->count - 1].right && !t->columns[t->count - 1].cut)
		narrow(t, fit, t->count - 1, FOLD_LEAST);
	return fits(t, fit) || !titled;
}

/* ---- Cells ---- */

/* Skips the first n UTF-8 characters of text. */
static const char *behind(const char *text, size_t n)
{
	for (; *text && n > 0; n--)
		do
			text++;
		while (((unsigned char)*text & 0xc0) == 0x80);
	return text;
}

static void print_cut(const char *text, enum cut cut, size_t width, FILE *out)
{
	size_t kept = width - strlen(DOTS);

	if (cut == CUT_END)
		fprintf(out, "%.*s" DOTS, (int)(behind(text, kept) - text), text);
	else
		fprintf(out, DOTS "%s", behind(text, text_width(text) - kept));
}

static void pad(int blanks, FILE *out)
{
	while (blanks-- > 0)
		putc(' ', out);
}

static void print_title(const struct layout *t, const char *title, FILE *out)
{
	fprintf(out, t->bold ? "\033[1m%s\033[0m" : "%s", title);
}

/* Prints one row, without trailing padding. If texts is NULL, prints the header. */
static void print_row(
	const struct layout *t, const struct fit *fit, const char *const *texts, FILE *out)
{
	size_t indent = 0;

	for (size_t i = 0; i < t->count; i++) {
		if (fit->is_left_out[i])
			continue;
		const struct layout_column *c = &t->columns[i];
		const char *text = texts ? texts[i] : c->title;
		size_t width = text_width(text);
		int padding = width < fit->widths[i] ? (int)(fit->widths[i] - width) : 0;

		if (t->columns[0].title && !c->cut && width > fit->widths[i] &&
			strcspn(text, " ") > fit->widths[i]) {
			indent = OWN_INDENT;
			fprintf(out, "\n%*s", OWN_INDENT, "");
		}
		pad(c->right ? padding : 0, out);
		if (!texts)
			print_title(t, text, out);
		else if (width <= fit->widths[i])
			fputs(text, out);
		else if (c->cut)
			print_cut(text, c->cut, fit->widths[i], out);
		else
			text_fold(text, indent, t->limit, out);
		if (i + 1 < t->count)
			pad((int)fit->gap + (c->right ? 0 : padding), out);
		indent += fit->widths[i] + fit->gap;
	}
	fputc('\n', out);
}

static void print_lines(const struct layout *t, const char *const *texts, FILE *out)
{
	size_t indent = 0;

	for (size_t i = 0; i < t->count; i++) {
		assert(t->columns[i].title);
		if (strlen(t->columns[i].title) + GAP > indent)
			indent = strlen(t->columns[i].title) + GAP;
	}
	if (t->rows > 0)
		fputc('\n', out);
	for (size_t i = 0; i < t->count; i++) {
		print_title(t, t->columns[i].title, out);
		fprintf(out, "%*s", (int)(indent - strlen(t->columns[i].title)), "");
		text_fold(texts[i], indent, t->limit, out);
		fputc('\n', out);
	}
}

static void widen_column(struct layout_column *c, const char *text)
{
	size_t width = text ? text_width(text) : 0;

	if (width > c->width)
		c->width = width;
}

void layout_print(struct layout *t, const json_t *cells, bool last, FILE *out)
{
	size_t rows = json_array_size(cells) / t->count;
	const char *texts[LAYOUT_COLUMNS_MAX] = {};
	struct fit fit = {};

	if (rows == 0)
		return;
	for (size_t i = 0; i < t->count && t->columns[0].title; i++)
		widen_column(&t->columns[i], t->columns[i].title);
	for (size_t i = 0; i < rows * t->count; i++)
		widen_column(
			&t->columns[i % t->count], json_string_value(json_array_get(cells, i)));
	bool as_rows = find_fit(t, last && t->rows + rows == 1, &fit);
	if (as_rows && t->rows == 0 && t->columns[0].title)
		print_row(t, &fit, NULL, out);
	for (size_t row = 0; row < rows; row++, t->rows++) {
		for (size_t i = 0; i < t->count; i++)
			texts[i] = json_string_value(json_array_get(cells, row * t->count + i));
		if (as_rows)
			print_row(t, &fit, texts, out);
		else
			print_lines(t, texts, out);
	}
}
