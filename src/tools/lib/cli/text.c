/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/text.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/units.h"

#define BASE64URL   "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
#define TOKEN_LEAST 24 /* a shorter word is more likely a host, such as dht1.example.org */

/* The length in bytes of the character at s; 1 when it is not UTF-8. */
static size_t character_length(const unsigned char *s)
{
	size_t n = s[0] >= 0xf0 ? 4 : s[0] >= 0xe0 ? 3 : s[0] >= 0xc0 ? 2 : 1;

	for (size_t i = 1; i < n; i++)
		if ((s[i] & 0xc0) != 0x80)
			return 1;
	return n;
}

/* Whether this character of n bytes is a control character: U+0000 to U+001F, or U+007F to U+009F.
 * The single bytes 0x80 to 0x9f count too, although they are not UTF-8: file names in other
 * encodings have them, and some terminals obey them. */
static bool is_control(const unsigned char *s, size_t n)
{
	if (n == 1)
		return s[0] < 0x20 || (s[0] >= 0x7f && s[0] < 0xa0);
	return s[0] == 0xc2 && s[1] < 0xa0;
}

void text_clean(char *s, bool for_terminal)
{
	while (*s) {
		size_t n = character_length((const unsigned char *)s);
		bool bad = is_control((const unsigned char *)s, n);
		if (bad && (for_terminal || *s == '\n' || *s == '\r'))
			memset(s, '?', n);
		s += n;
	}
}

static void hide_after(char *s, const char *prefix)
{
	while ((s = strstr(s, prefix))) {
		s += strlen(prefix);
		size_t len = strspn(s, BASE64URL);
		if (len < TOKEN_LEAST)
			continue;
		memset(s, '.', 2);
		memmove(s + 2, s + len, strlen(s + len) + 1);
	}
}

bool text_is_seed(const char *s)
{
	s += strspn(s, " \t\r\n");
	return strspn(s, "0123456789abcdefABCDEF") == 64 && !s[64 + strspn(s + 64, " \t\r\n")];
}

void text_hide_tokens(char *s)
{
	hide_after(s, TEXT_SERVER_TOKEN);
	hide_after(s, TEXT_CLIENT_TOKEN);
}

static size_t width_until(const char *s, const char *end)
{
	size_t n = 0;

	for (; s < end; s++) {
		if (s[0] == '\033' && s[1] == '[' && strchr(s, 'm'))
			s = strchr(s, 'm');
		else
			n += ((unsigned char)*s & 0xc0) != 0x80;
	}
	return n;
}

size_t text_width(const char *s)
{
	return width_until(s, s + strlen(s));
}

void text_fold(const char *text, size_t indent, size_t limit, FILE *out)
{
	size_t column = indent;

	while (*text) {
		const char *word = text + strspn(text, " "), *end = word + strcspn(word, " ");

		if (column > indent && column + width_until(text, end) > limit) {
			fprintf(out, "\n%*s", (int)indent, "");
			column = indent;
			text = word;
		}
		fwrite(text, 1, (size_t)(end - text), out);
		column += width_until(text, end);
		text = end;
	}
}

static bool has_control_character(const char *s)
{
	while ((unsigned char)*s >= ' ' && *s != 0x7f)
		s++;
	return *s != '\0';
}

void text_quote(const char *word, FILE *out)
{
	static const char plain[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+@:,=";
	bool escapes = has_control_character(word);

	if (*word && word[strspn(word, plain)] == '\0') {
		fputs(word, out);
		return;
	}
	fputs(escapes ? "$'" : "'", out);
	for (const unsigned char *c = (const unsigned char *)word; *c; c++)
		if (*c < ' ' || *c == 0x7f)
			fprintf(out, "\\%03o", *c);
		else if (escapes && strchr("'\\", *c))
			fprintf(out, "\\%c", *c);
		else if (*c == '\'')
			fputs("'\\''", out);
		else
			putc(*c, out);
	putc('\'', out);
}

void text_append(char *list, size_t size, const char *separator, const char *item)
{
	size_t len = strlen(list);

	snprintf(list + len, size - len, "%s%s", len > 0 ? separator : "", item);
}

void text_duration(uint64_t seconds, char out[static TEXT_DURATION_MAX])
{
	static const struct {
		uint64_t seconds;
		char letter;
	} units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
	size_t i = 0;
	int n;

	while (units[i].seconds > 1 && seconds < units[i].seconds)
		i++;
	n = snprintf(out, TEXT_DURATION_MAX, "%" PRIu64 "%c", seconds / units[i].seconds,
		units[i].letter);
	seconds %= units[i].seconds;
	if (units[i].seconds > 1 && seconds >= units[i + 1].seconds)
		snprintf(out + n, (size_t)(TEXT_DURATION_MAX - n), " %" PRIu64 "%c",
			seconds / units[i + 1].seconds, units[i + 1].letter);
}

void text_micros(uint64_t us, char out[static TEXT_DURATION_MAX])
{
	if (us < 1000)
		snprintf(out, TEXT_DURATION_MAX, "%" PRIu64 " us", us);
	else if (us < 1000 * 1000)
		snprintf(out, TEXT_DURATION_MAX, "%.2f ms", (double)us / 1e3);
	else
		snprintf(out, TEXT_DURATION_MAX, "%.2f s", (double)us / 1e6);
}

void text_bytes(uint64_t bytes, char out[static TEXT_DURATION_MAX])
{
	static const char *const units[] = {"KiB", "MiB", "GiB", "TiB"};
	double v = (double)bytes / 1024;
	size_t i = 0;

	if (bytes < 1024) {
		snprintf(out, TEXT_DURATION_MAX, "%" PRIu64 " B", bytes);
		return;
	}
	for (; v >= 1024 && i < 3; i++)
		v /= 1024;
	snprintf(out, TEXT_DURATION_MAX, "%.1f %s", v, units[i]);
}

bool text_parse_number(const char *text, uint64_t max, uint64_t *out)
{
	char *end;

	errno = 0;
	*out = strtoull(text, &end, 10);
	/* strtoull() would also take a sign and spaces. */
	return *text >= '0' && *text <= '9' && *end == '\0' && errno == 0 && *out <= max;
}

bool text_parse_ms(const char *text, uint64_t *out_ms)
{
	uint64_t seconds;

	if (!text_parse_number(text, UINT64_MAX / 1000, &seconds))
		return duration_parse(text, out_ms) == 0;
	*out_ms = seconds * 1000;
	return true;
}
