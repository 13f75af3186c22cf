/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/value_hint.h"

#include <ctype.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/addr.h"

static bool is_host_name(const char *text)
{
	bool letters = false;

	for (; *text; text++) {
		if (!isalnum((unsigned char)*text) && *text != '-' && *text != '.')
			return false;
		letters |= isalpha((unsigned char)*text) != 0;
	}
	return letters;
}

const char *value_hint_address(const char *text)
{
	return is_host_name(text) ? ": names are not looked up here: write the address" : "";
}

void value_hint_prefix(const char *text, char hint[static VALUE_HINT_MAX])
{
	char host[IP_TEXT_MAX], right[PREFIX_TEXT_MAX];
	struct prefix p;
	unsigned len;

	hint[0] = '\0';
	if (sscanf(text, "%45[^/]/%u", host, &len) != 2 || ip_parse(host, &p.ip) != 0)
		return;
	p.len = (uint8_t)(len + (strchr(host, ':') ? 0 : 96));
	for (size_t bit = p.len; bit < 128; bit++)
		p.ip.b[bit / 8] &= (uint8_t)~(0x80u >> bit % 8);
	prefix_format(&p, right);
	snprintf(hint, VALUE_HINT_MAX, ": %s, or %s alone?", right, host);
}

/* Common spellings of units that we do not accept, with the unit to suggest. A prefix of a word
 * matches too. */
static const struct {
	const char *word, *unit;
	bool is_time;
} units[] = {
	{"seconds", "s", true},
	{"secs", "s", true},
	{"minutes", "m", true},
	{"mins", "m", true},
	{"hours", "h", true},
	{"hrs", "h", true},
	{"days", "d", true},
	{"msecs", "ms", true},
	{"b", "", false},
	{"kb", "K", false},
	{"kib", "K", false},
	{"mb", "M", false},
	{"mib", "M", false},
	{"gb", "G", false},
	{"gib", "G", false},
	{"tb", "T", false},
	{"tib", "T", false},
};

/* Returns the unit that the word probably means, or NULL. */
static const char *unit_of(const char *word, bool is_time)
{
	for (size_t i = 0; i < countof(units); i++)
		if (units[i].is_time == is_time &&
			strncasecmp(units[i].word, word, strlen(word)) == 0)
			return units[i].unit;
	return NULL;
}

void value_hint_scaled(const char *text, bool is_time, char hint[static VALUE_HINT_MAX])
{
	const char *digits = text + strspn(text, " ");
	size_t len = strspn(digits, "0123456789");
	const char *word = digits + len + strspn(digits + len, " ");
	const char *unit = unit_of(word, is_time);

	hint[0] = '\0';
	if (len == 0 || len > 20 || !unit)
		return;
	if (*word == '\0')
		snprintf(hint, VALUE_HINT_MAX, ": \"%.*s%s\"?", (int)len, digits, unit);
	else
		snprintf(hint, VALUE_HINT_MAX, ": write \"%.*s%s\"", (int)len, digits, unit);
}
