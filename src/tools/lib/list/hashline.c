/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/hashline.h"

#include <stdio.h>
#include <string.h>

#include "base/hex.h"

#define BLANKS   " \t\r\n"
#define TEXT_MAX 256 /* enough for a hash function's name and any digest */

/* Parses a digest together with the name of its hash function. Some encodings, such as base64, are
 * ambiguous without that name. */
static int read_named(
	const char *name, int name_len, const char *digits, struct dht_hash *out, size_t n)
{
	char text[TEXT_MAX];
	int len = snprintf(text, sizeof(text), "%.*s%s%.*s", name_len, name, name_len ? ":" : "",
		(int)strcspn(digits, BLANKS), digits);

	return len < TEXT_MAX ? dht_hash_parse_all(text, out, n) : DHT_ERR_ARGUMENT;
}

/* Returns the digest in a line of the form "SHA256 (file) = digest", whatever characters the file's
 * name has. Returns NULL for a line of another form. */
static char *tagged_digits(char *line)
{
	char *name = line + strcspn(line, " (");
	char *end = strrchr(name, ')');

	name += *name == ' ';
	if (*name != '(' || !end)
		return NULL;
	end += 1 + strspn(end + 1, BLANKS);
	return *end == '=' ? end + 1 + strspn(end + 1, BLANKS) : NULL;
}

static int read_tagged(char *line, char *digits, struct dht_hash *out, size_t n)
{
	int found = read_named(line, (int)strcspn(line, " ("), digits, out, n);

	return found > 0 ? found : read_named("", 0, digits, out, n);
}

/* Parses a line of the form "HASH …" or "SHA256 HASH …". */
static int read_words(char *line, struct dht_hash *out, size_t n)
{
	size_t len = strcspn(line, BLANKS);
	char end = line[len];
	int found;

	line[len] = '\0';
	found = dht_hash_parse_all(line, out, n);
	line[len] = end;
	return found > 0 ? found
	                 : read_named(
				   line, (int)len, line + len + strspn(line + len, BLANKS), out, n);
}

/* Replaces the quotes and separators of a CSV line by blanks. */
static void open_cells(char *line)
{
	for (char *at = line; (at = strpbrk(at, "\"',;")); at++)
		*at = ' ';
	memmove(line, line + strspn(line, BLANKS), strlen(line + strspn(line, BLANKS)) + 1);
}

static int read_line(char *line, struct dht_hash *out, size_t n)
{
	char *digits = tagged_digits(line);

	return digits ? read_tagged(line, digits, out, n) : read_words(line, out, n);
}

/* The fast path: parses a line that has nothing but hexadecimal digits. */
static bool read_bare(const char *line, struct dht_hash *out)
{
	int len = hex_decode_public(line, strlen(line), out->bytes, sizeof(out->bytes));

	out->len = (uint8_t)len;
	return len > 0;
}

int hashline_read(char *line, struct dht_hash *out, size_t n)
{
	char *start, *digits;
	int found;

	if (n > 0 && read_bare(line, out))
		return 1;
	start = line + strspn(line, BLANKS);
	/* sha256sum begins a line with a backslash if the name is escaped */
	start += *start == '\\';
	memmove(line, start, strlen(start) + 1);
	if (!*line || *line == '#')
		return 0;
	found = read_line(line, out, n);
	if (found > 0)
		return found;
	open_cells(line);
	found = *line ? read_line(line, out, n) : 0;
	digits = tagged_digits(line);
	if (digits)
		memmove(line, digits, strlen(digits) + 1);
	line[strcspn(line, BLANKS)] = '\0';
	return found;
}

/* ---- Names ---- */

void hashline_unescape(char *name)
{
	char *out = name;

	for (; *name; name++) {
		bool escaped = name[0] == '\\' && name[1];
		name += escaped;
		*out++ = (char)(escaped && *name == 'n'   ? '\n'
				: escaped && *name == 'r' ? '\r'
							  : *name);
	}
	*out = '\0';
}

/* Whether the word parses as a hash. */
static bool is_hash(const char *word, size_t len)
{
	char text[TEXT_MAX];
	struct dht_hash hash;

	snprintf(text, sizeof(text), "%.*s", (int)len, word);
	return read_named("", 0, text, &hash, 1) > 0;
}

/* Copies the CSV cell that follows the hash to name, without its quotes. */
static void copy_cell(const char *at, char *name)
{
	at += strspn(at, "\"'");
	at += strspn(at, ",;" BLANKS);
	bool is_quoted = *at == '"' || *at == '\'';
	const char *ends = !is_quoted ? ",;" : *at == '"' ? "\"" : "'";

	for (at += is_quoted; *at; at++) {
		if (strchr(ends, *at) && (!is_quoted || *++at != *ends))
			break;
		*name++ = *at;
	}
	*name = '\0';
}

/* Copies the file name from a line of the form "HASH name" or "SHA256 HASH name". Returns the
 * length of the text before the name. */
static size_t copy_after_hash(const char *line, char *name)
{
	static const char gaps[] = "\"',;" BLANKS;
	const char *word = line + strspn(line, gaps);
	size_t len = strcspn(word, gaps);
	bool has_columns = !is_hash(word, len);

	if (has_columns) {
		word += len + strspn(word + len, gaps);
		len = strcspn(word, gaps);
	}
	const char *at = word + len;
	if (*at != ' ' && *at != '\t') {
		copy_cell(at, name);
		return (size_t)(at - line);
	}
	/* A file name may begin with a blank, except in PowerShell's table, which pads its
	 * columns. */
	at += has_columns ? strspn(at, BLANKS) : at[1] == ' ' || at[1] == '*' ? 2U : 1U;
	size_t name_len = strlen(at);
	while (has_columns && name_len > 0 && at[name_len - 1] == ' ')
		name_len--;
	if (name_len > 0 && *line == '"' && at[name_len - 1] == '"')
		name_len--; /* the whole line is one quoted CSV cell */
	sprintf(name, "%.*s", (int)name_len, at);
	return (size_t)(at - line);
}

/* Whether the line names BLAKE, SHA-3 or a BitTorrent v2 hash. Those have the length of a file's
 * SHA-256, and must not be taken for one. */
static bool names_other_function(const char *line, size_t len)
{
	char text[TEXT_MAX];

	snprintf(text, sizeof(text), "%.*s", (int)len, line);
	return strncasecmp(text, "blake", 5) == 0 || strncasecmp(text, "sha3-", 5) == 0 ||
	       strcasestr(text, "btmh:");
}

int hashline_read_named(char *line, struct dht_hash *out, char *name)
{
	char *start = line + strspn(line, BLANKS);
	bool is_escaped = *start == '\\';
	size_t before;

	start += is_escaped;
	/* A line that begins with a hash is not in BSD's format, even if the file's name is "(1) =
	 * 2". */
	size_t tag = strcspn(start, " (");
	const char *digits = is_hash(start, tag) ? NULL : tagged_digits(start);
	if (digits) {
		const char *first = strchr(start, '(') + 1;
		sprintf(name, "%.*s", (int)(strrchr(start, ')') - first), first);
		before = tag;
	} else {
		before = copy_after_hash(start, name);
	}
	if (is_escaped)
		hashline_unescape(name);
	if (names_other_function(start, before))
		return DHT_ERR_ARGUMENT;
	if (!digits && is_hash(start, tag))
		start[tag] = '\0';
	return hashline_read(line, out, 1);
}
