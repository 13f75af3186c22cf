/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/cells.h"

#include <string.h>

#include "base/addr.h"
#include "cli/text.h"

const char *reply_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

uint64_t reply_number(const json_t *object, const char *key)
{
	json_int_t n = json_integer_value(json_object_get(object, key));

	return n > 0 ? (uint64_t)n : 0;
}

bool reply_flag(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

bool reply_is(const json_t *object, const char *key, const char *text)
{
	return strcmp(reply_text(object, key), text) == 0;
}

json_t *cell_text(const json_t *row, const char *key)
{
	const char *text = reply_text(row, key);

	return *text ? json_string(text) : NULL;
}

json_t *cell_place(const json_t *row, const char *key)
{
	const char *ip = reply_text(row, key);
	uint64_t port = reply_number(row, "port");
	struct addr a = {.port = (uint16_t)port};
	char text[ADDR_TEXT_MAX];

	if (ip_parse(ip, &a.ip) != 0)
		return json_string(ip);
	if (ip_is_dummy(&a.ip))
		return json_string(IP_DUMMY_TEXT);
	if (port == 0 || port > UINT16_MAX)
		return json_string(ip);
	addr_format(&a, text);
	return json_string(text);
}

json_t *cell_duration(const json_t *row, const char *key)
{
	char text[TEXT_DURATION_MAX];

	text_duration(reply_number(row, key), text);
	return json_string(text);
}

json_t *cell_time_left(const json_t *row, const char *key)
{
	return reply_number(row, key) > 0 ? cell_duration(row, key) : NULL;
}

json_t *cell_micros(const json_t *row, const char *key)
{
	char text[TEXT_DURATION_MAX];

	text_micros(reply_number(row, key), text);
	return json_string(text);
}

json_t *cell_bytes(const json_t *row, const char *key)
{
	char text[TEXT_DURATION_MAX];

	text_bytes(reply_number(row, key), text);
	return json_string(text);
}
