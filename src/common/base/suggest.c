/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/suggest.h"

#include <assert.h>
#include <ctype.h>
#include <stdcountof.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* ---- Names ---- */

static size_t min3(size_t a, size_t b, size_t c)
{
	size_t m = a < b ? a : b;

	return m < c ? m : c;
}

size_t suggest_distance(const char *a, const char *b)
{
	/* Row i holds the distances from a's first i letters to each prefix of b. */
	size_t rows[3][SUGGEST_WORD_MAX + 1];
	size_t *before = rows[0], *last = rows[1], *now = rows[2];
	size_t la = strlen(a), lb = strlen(b);

	if (la > SUGGEST_WORD_MAX || lb > SUGGEST_WORD_MAX)
		return SIZE_MAX;
	for (size_t j = 0; j <= lb; j++)
		last[j] = j;
	for (size_t i = 1; i <= la; i++) {
		size_t *spare = before;

		now[0] = i;
		for (size_t j = 1; j <= lb; j++) {
			size_t change = last[j - 1] + (a[i - 1] != b[j - 1]);

			now[j] = min3(last[j] + 1, now[j - 1] + 1, change);
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] &&
				before[j - 2] + 1 < now[j])
				now[j] = before[j - 2] + 1;
		}
		before = last;
		last = now;
		now = spare;
	}
	return last[lb];
}

/* The name that starts with word; NULL unless there is just one. */
static const char *only_completion(const char *word, const char *const *names, size_t count)
{
	const char *found = NULL;

	for (size_t i = 0; i < count; i++) {
		assert(names[i]);
		if (strncmp(names[i], word, strlen(word)) != 0)
			continue;
		if (found)
			return NULL;
		found = names[i];
	}
	return found;
}

const char *suggest_nearest(const char *word, const char *const *names, size_t count)
{
	size_t limit = strlen(word) / 3 > 1 ? strlen(word) / 3 : 1;
	const char *best = NULL;

	if (!*word)
		return NULL;
	for (size_t i = 0; i < count; i++) {
		size_t d = suggest_distance(word, names[i]);

		if (d <= limit && (!best || d < suggest_distance(word, best)))
			best = names[i];
	}
	return best ? best : only_completion(word, names, count);
}

/* ---- Hashes ---- */

#define HEX "0123456789abcdefABCDEF"
/* fewer digits without a function's name may be a word or a file's name */
#define DIGITS_LEAST 16
#define STRAYS_MAX   2 /* with more other characters it is no hexadecimal at all */
#define AGAIN        "copy the whole hash again"

static const struct function {
	const char *prefix, *name;
	size_t digits;
} functions[] = {
	{"sha256", "a SHA-256", 64},
	{"sha1", "a SHA-1", 40},
	{"sha512", "a SHA-512", 128},
	{"md5", "an MD5", 32},
	{"sha384", "a SHA-384", 96},
	{"sha224", "a SHA-224", 56},
	{"blake3", "a BLAKE3", 64},
	{"blake2b", "a BLAKE2b", 128},
};

#define FUNCTIONS countof(functions)

/* Returns the function that *text names, and moves *text behind the name; or NULL. */
static const struct function *named_function(const char **text)
{
	const char *at = strrchr(*text, '@'), *start = at ? at + 1 : *text;

	for (size_t i = 0; i < FUNCTIONS; i++) {
		size_t len = strlen(functions[i].prefix);
		if (strncasecmp(start, functions[i].prefix, len) == 0 && start[len] &&
			strchr(":-=", start[len])) {
			*text = start + len + 1;
			return &functions[i];
		}
	}
	return NULL;
}

/* Returns the function with about this many digits, or else SHA-256. */
static const struct function *likely_function(size_t digits)
{
	for (size_t i = 0; i < FUNCTIONS; i++)
		if (digits + 1 >= functions[i].digits && digits <= functions[i].digits + 1)
			return &functions[i];
	return &functions[0];
}

static size_t count_strays(const char *text)
{
	size_t count = 0;

	for (; *text; text++)
		count += !isxdigit((unsigned char)*text) && (*text & 0xc0) != 0x80;
	return count;
}

bool suggest_hash_flaw(const char *text, char out[static SUGGEST_FLAW_MAX])
{
	const char *digits = text;
	const struct function *named = named_function(&digits);
	size_t good = strspn(digits, HEX), strays = count_strays(digits);
	const char *stray = digits + good;
	bool shortened = strcmp(stray, "...") == 0 || strcmp(stray, "…") == 0;
	bool is_file = *stray == '.' && isalpha((unsigned char)stray[1]);

	if (shortened && good > 0) {
		snprintf(out, SUGGEST_FLAW_MAX, "it is cut short after %zu digits: " AGAIN, good);
		return true;
	}
	if (strays > STRAYS_MAX || is_file || strchr(digits, '/') ||
		(strlen(digits) < DIGITS_LEAST && (!named || strays > 0)))
		return false;
	const struct function *meant = named ? named : likely_function(good);
	size_t place = (size_t)(stray - text) + 1;
	if (*stray && isgraph((unsigned char)*stray))
		snprintf(out, SUGGEST_FLAW_MAX, "character %zu, '%c', is not a hexadecimal digit",
			place, *stray);
	else if (*stray)
		snprintf(out, SUGGEST_FLAW_MAX, "character %zu is not a hexadecimal digit", place);
	else
		snprintf(out, SUGGEST_FLAW_MAX, "it has %zu digit%s, and %s has %zu: " AGAIN, good,
			good == 1 ? "" : "s", meant->name, meant->digits);
	return true;
}
