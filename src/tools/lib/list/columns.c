/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/columns.h"

#include <string.h>

#define BLANKS  " \t"
#define DIGITS  "0123456789"
#define HEX_LEN 64

static bool is_one_of(char c, const char *set)
{
	return c != '\0' && strchr(set, c);
}

void columns_note(struct columns *c, const char *line)
{
	const char *hash = line + strspn(line, BLANKS "\\");
	bool is_plain = strspn(hash, DIGITS "abcdefABCDEF") == HEX_LEN;
	const char *gap = is_plain ? hash + HEX_LEN : "";
	size_t width = strspn(gap, BLANKS);
	const char *word = width > 0 ? gap + width : "";
	const char *after_number = word + strspn(word, DIGITS);
	bool is_padded = width > 2 || (width == 2 && memchr(gap, '\t', width));

	c->has_lines = true;
	c->lacks_padding |= !is_padded || !*word;
	c->lacks_lfs |= width != 1 || !is_one_of(*word, "*-") || word[1] != ' ';
	c->lacks_mode |= width != 1 || *gap != ' ' || !is_one_of(*word, "U^?");
	c->lacks_number |= after_number == word || !is_one_of(*after_number, BLANKS);
	c->is_aligned |= is_one_of(*line, BLANKS) || is_padded || *after_number == '\t';
	c->is_narrow |= width == 1;
}

enum columns_form columns_form(const struct columns *c)
{
	if (!c->has_lines)
		return COLUMNS_NONE;
	if (!c->lacks_number && c->is_aligned)
		return COLUMNS_SIZE;
	if (!c->lacks_mode || (!c->lacks_number && c->is_narrow))
		return COLUMNS_UNCLEAR;
	return !c->lacks_lfs ? COLUMNS_LFS : !c->lacks_padding ? COLUMNS_PADDED : COLUMNS_NONE;
}

/* Returns the length of a name without the " (1.2 MB)" of git lfs ls-files --size. */
static size_t without_lfs_size(const char *name, size_t len)
{
	const char *open = strrchr(name, '(');

	if (!open || open == name || open[-1] != ' ' || !is_one_of(open[1], DIGITS))
		return len;
	const char *unit = open + 1 + strspn(open + 1, DIGITS ".");
	if (*unit++ != ' ')
		return len;
	return strcmp(unit + is_one_of(*unit, "KMGTP"), "B)") == 0 ? (size_t)(open - 1 - name)
	                                                           : len;
}

void columns_drop(enum columns_form form, char *name)
{
	const char *start = name + (form == COLUMNS_LFS && *name == '-');

	start += strspn(start, BLANKS);
	if (form == COLUMNS_SIZE) {
		start += strspn(start, DIGITS);
		start += strspn(start, BLANKS);
	}
	size_t len = strlen(start);
	if (form == COLUMNS_LFS)
		len = without_lfs_size(start, len);
	while (form == COLUMNS_PADDED && len > 0 && is_one_of(start[len - 1], BLANKS))
		len--;
	memmove(name, start, len);
	name[len] = '\0';
}
