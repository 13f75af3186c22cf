/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/pattern.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

/* Returns the length of the element that matches one character: "a", "\a", "?" or "[a-z]". */
static size_t element_len(const char *p)
{
	if (*p != '[')
		return *p == '\\' && p[1] ? 2 : 1;
	const char *at = p + 1 + (p[1] == '!' || p[1] == '^');
	do {
		const char *class_end = strncmp(at, "[:", 2) == 0 ? strstr(at, ":]") : NULL;
		if (!*at)
			return 1; /* without an end, the bracket stands for itself */
		at = class_end ? class_end + 2 : at + (*at == '\\' && at[1] ? 2 : 1);
	} while (*at != ']');
	return (size_t)(at + 1 - p);
}

static bool element_matches(const char *p, char c)
{
	char element[PATH_MAX];

	if (!strchr("[?\\", *p))
		return *p == c;
	snprintf(element, sizeof(element), "%.*s", (int)element_len(p), p);
	return fnmatch(element, (char[]){c, '\0'}, FNM_PATHNAME) == 0;
}

/* After a mismatch, the last single star takes one more character. If that would be a slash, the
 * last two stars take one more. Earlier stars need no other try, so many stars stay fast. */
static bool matches_path(const char *p, const char *path)
{
	struct retry {
		const char *pattern, *path;
	} one = {}, two = {};

	while (*p || *path) {
		size_t stars = strspn(p, "*");
		if (stars > 0) {
			p += stars;
			one = stars == 1 ? (struct retry){p, path} : (struct retry){};
			two = stars == 1 ? two : (struct retry){p, path};
		} else if (*p && *path && element_matches(p, *path)) {
			p += element_len(p);
			path++;
		} else if (one.path && *one.path && *one.path != '/') {
			p = one.pattern;
			path = ++one.path;
		} else if (two.path && *two.path) {
			p = two.pattern;
			path = ++two.path;
			one = (struct retry){};
		} else {
			return false;
		}
	}
	return true;
}

bool pattern_matches(const char *pattern, const char *path, bool is_folder)
{
	const char *slash = strrchr(path, '/');
	char text[PATH_MAX];
	size_t len = strlen(pattern);
	bool needs_folder = len > 0 && pattern[len - 1] == '/';

	snprintf(text, sizeof(text), "%.*s", (int)len - needs_folder, pattern);
	if (needs_folder && !is_folder)
		return false;
	if (!strchr(text, '/'))
		return fnmatch(text, slash ? slash + 1 : path, 0) == 0;
	const char *start = text + (text[0] == '/' ? 1 : strncmp(text, "./", 2) ? 0 : 2);
	return matches_path(start, path) ||
	       (strncmp(start, "**/", 3) == 0 && matches_path(start + 3, path));
}
