/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/protocol.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

static const char *const roles[LINE_ROLES] = {"joining", "member", "first", "head", "whole"};

/* ---- The Dht-Line header ---- */

void line_write_claim(const struct line_claim *c, char text[static LINE_CLAIM_MAX])
{
	snprintf(text, LINE_CLAIM_MAX, "%" PRIu64 " %" PRIu32 "%s%s", c->place.line,
		c->place.number, c->place.is_leaf ? " leaf" : "", c->if_idle ? " idle" : "");
}

/* Parses a number up to `most`, and skips the space after it, if any. */
static bool read_number(const char **text, uint64_t most, uint64_t *out)
{
	size_t digits = strspn(*text, "0123456789");
	const char *end = *text + digits;

	*out = strtoull(*text, NULL, 10);
	*text = end + (*end == ' ');
	return digits > 0 && *out <= most && (*end == ' ' || *end == '\0');
}

bool line_read_claim(const char *text, struct line_claim *out)
{
	uint64_t line, number;

	if (!read_number(&text, INT64_MAX, &line) || !read_number(&text, UINT32_MAX, &number))
		return false;
	*out = (struct line_claim){{line, (uint32_t)number, strstr(text, "leaf") != NULL},
		strstr(text, "idle") != NULL};
	return true;
}

/* ---- JSON ---- */

/* Serializes the value, which may be NULL, and releases it. */
static char *dump(json_t *value)
{
	char *text = value ? json_dumps(value, JSON_COMPACT) : NULL;

	json_decref(value);
	return text;
}

static json_t *address_json(const struct addr *a)
{
	char text[ADDR_TEXT_MAX];

	addr_format(a, text);
	return json_string(text);
}

static bool read_address(const json_t *value, struct addr *out)
{
	return json_is_string(value) && addr_parse(json_string_value(value), 0, out) == 0 &&
	       out->port != 0;
}

char *line_write_join(const struct line_join *j)
{
	return dump(json_pack("{s:o*, s:b, s:I}", "member",
		j->member.port ? address_json(&j->member) : NULL, "ifIdle", j->if_idle, "spoiled",
		(json_int_t)j->spoiled));
}

bool line_read_join(const char *text, size_t len, struct line_join *out)
{
	json_t *all = json_loadb(text, len, 0, NULL), *member = NULL;
	json_int_t spoiled = 0;
	int if_idle = 0;

	*out = (struct line_join){0};
	bool ok = all &&
	          json_unpack(all, "{s?o, s?b, s?I}", "member", &member, "ifIdle", &if_idle,
			  "spoiled", &spoiled) == 0 &&
	          (!member || read_address(member, &out->member));
	out->if_idle = if_idle;
	out->spoiled = (uint64_t)spoiled;
	json_decref(all);
	return ok;
}

char *line_write_ticket(const struct line_ticket *t)
{
	json_t *before = json_array();

	for (size_t i = 0; i < t->count; i++)
		json_array_append_new(before, address_json(&t->before[i]));
	return dump(json_pack("{s:I, s:I, s:I, s:o}", "line", (json_int_t)t->place.line, "number",
		(json_int_t)t->place.number, "totalBytes", (json_int_t)t->total, "before", before));
}

bool line_read_ticket(const char *text, size_t len, struct line_ticket *out)
{
	json_t *all = json_loadb(text, len, 0, NULL), *before = NULL;
	json_int_t line = 0, number = 0, total = 0;
	bool ok = all &&
	          json_unpack(all, "{s:I, s:I, s:I, s:o}", "line", &line, "number", &number,
			  "totalBytes", &total, "before", &before) == 0 &&
	          line > 0 && number > 0 && number <= UINT32_MAX && total >= 0 &&
	          json_is_array(before);

	*out = (struct line_ticket){
		.place = {(uint64_t)line, (uint32_t)number, false}, .total = (uint64_t)total};
	for (; ok && out->count < json_array_size(before) && out->count < LINE_BEFORE; out->count++)
		ok = read_address(json_array_get(before, out->count), &out->before[out->count]);
	json_decref(all);
	return ok;
}

char *line_write_status(const struct line_status *s)
{
	return dump(json_pack("{s:s, s:I, s:I, s:I, s:I, s:b, s:b, s:I, s:b}", "role",
		roles[s->role], "line", (json_int_t)s->place.line, "number",
		(json_int_t)s->place.number, "bytes", (json_int_t)s->size, "totalBytes",
		(json_int_t)s->total, "slow", s->is_slow, "tried", s->has_tried, "rttMs",
		(json_int_t)s->rtt_ms, "waiting", s->is_waiting));
}

bool line_read_status(const char *text, size_t len, struct line_status *out)
{
	json_t *all = json_loadb(text, len, 0, NULL);
	json_int_t line = 0, number = 0, size = 0, total = 0, rtt_ms = 0;
	const char *role = "";
	int is_slow = 0, has_tried = 0;
	bool ok = all &&
	          json_unpack(all, "{s:s, s?I, s?I, s:I, s:I, s?b, s?b, s?I}", "role", &role,
			  "line", &line, "number", &number, "bytes", &size, "totalBytes", &total,
			  "slow", &is_slow, "tried", &has_tried, "rttMs", &rtt_ms) == 0 &&
	          line >= 0 && number >= 0 && number <= UINT32_MAX && size >= 0 && total >= 0;

	*out = (struct line_status){LINE_MEMBER, {(uint64_t)line, (uint32_t)number, false},
		(uint64_t)size, (uint64_t)total, is_slow, has_tried, (uint32_t)rtt_ms,
		json_is_true(json_object_get(all, "waiting"))};
	for (int i = 0; i < LINE_ROLES; i++)
		if (strcmp(role, roles[i]) == 0)
			out->role = (enum line_role)i;
	json_decref(all);
	return ok;
}
