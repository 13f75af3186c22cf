/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/bad_hash.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/exitcode.h"

#define HEX "0123456789abcdefABCDEF"
#define DIGITS_LEAST                                                                               \
	16           /* fewer digits without a function's name may be a word or a file's name      \
	              */
#define STRAYS_MAX 2 /* with more other characters it is no hexadecimal at all */
#define AGAIN      "copy the whole hash again"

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

#define FUNCTIONS (sizeof(functions) / sizeof(functions[0]))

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

bool bad_hash_explain(const char *text, struct fault *f)
{
	const char *digits = text;
	const struct function *named = named_function(&digits);
	size_t good = strspn(digits, HEX), strays = count_strays(digits);
	const char *stray = digits + good;
	bool shortened = strcmp(stray, "...") == 0 || strcmp(stray, "…") == 0;
	bool is_file = *stray == '.' && isalpha((unsigned char)stray[1]);

	if (shortened && good > 0) {
		fault_hint(f, "it is cut short after %zu digits: " AGAIN, good);
		return true;
	}
	if (strays > STRAYS_MAX || is_file || strchr(digits, '/') ||
		(strlen(digits) < DIGITS_LEAST && (!named || strays > 0)))
		return false;
	const struct function *meant = named ? named : likely_function(good);
	size_t place = (size_t)(stray - text) + 1;
	if (*stray && isgraph((unsigned char)*stray))
		fault_hint(f, "character %zu, '%c', is not a hexadecimal digit", place, *stray);
	else if (*stray)
		fault_hint(f, "character %zu is not a hexadecimal digit", place);
	else
		fault_hint(f, "it has %zu digit%s, and %s has %zu: " AGAIN, good,
			good == 1 ? "" : "s", meant->name, meant->digits);
	return true;
}

int bad_hash_fault(const char *text, const char *hint, struct fault *f)
{
	if (f->status == 0) {
		fault_set(f, EXIT_USAGE, "notAHash", hint, "'%.200s' is not a hash", text);
		bad_hash_explain(text, f);
	}
	return f->status;
}
