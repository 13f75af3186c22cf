/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/setup/client_ini.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define BLANKS  " \t"
#define BOM     "\xef\xbb\xbf"
#define SECTION "[default]"

static bool begins(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

static bool sets_server(const char *line)
{
	line += strspn(line, BLANKS);
	if (!begins(line, "server"))
		return false;
	line += strlen("server");
	line += strspn(line, BLANKS);
	return *line == '=' || *line == ':';
}

static const char *next_line(const char *line)
{
	line += strcspn(line, "\n");
	return *line ? line + 1 : line;
}

char *client_ini_with(const char *text, const char *servers, unsigned *replaced)
{
	const char *from = NULL, *to = NULL; /* the new line replaces this range */
	bool is_default = false;
	bool is_other_example = false; /* we are below a section header that is commented out */
	unsigned number = 0;
	char *result;

	*replaced = 0;
	for (const char *line = text + (begins(text, BOM) ? strlen(BOM) : 0); *line;
		line = next_line(line)) {
		const char *word = line + strspn(line, BLANKS);

		number++;
		if (*word == '[') {
			is_default = begins(word, SECTION);
			is_other_example = false;
		} else if (*word == '#' && word[1 + strspn(word + 1, BLANKS)] == '[') {
			is_other_example = true;
		}
		if (is_default && sets_server(word)) {
			*replaced = number;
			from = line;
			to = next_line(line);
		} else if (is_default && !*replaced && !is_other_example &&
			   (!from || (*word == '#' && sets_server(word + 1)))) {
			/* Insert below a commented-out "server" line, or else below the section
			 * header. */
			from = to = next_line(line);
		}
	}
	size_t kept = from ? (size_t)(from - text) : strlen(text);
	if (asprintf(&result, "%.*s%s%sserver = %s\n%s", (int)kept, text,
		    kept > 0 && text[kept - 1] != '\n' ? "\n" : "", from ? "" : SECTION "\n",
		    servers, to ? to : "") < 0)
		return NULL;
	return result;
}
