/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/log/log_form.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define TIME_MAX 40

#define FIELD_NAME_MAX 64 /* the journal's limit */

static void add_member(json_t *to, const char *name, const char *value)
{
	if (value)
		json_object_set_new(to, name, json_string(value));
}

void log_form_fields(json_t *to, const char *fields)
{
	for (const char *end; (end = strchr(fields, '\n')); fields = end + 1) {
		size_t len = strcspn(fields, "=");
		char name[FIELD_NAME_MAX + 1];

		snprintf(name, sizeof(name), "%.*s", (int)len, fields);
		json_object_set_new(
			to, name, json_stringn(fields + len + 1, (size_t)(end - fields) - len - 1));
	}
}

/* Returns the length, or 0 if the line does not fit or memory ran out. */
static size_t write_json(char *to, size_t size, const struct log_said *s)
{
	char time[TIME_MAX], priority[TIME_MAX];
	json_t *line = json_object();

	snprintf(time, sizeof(time), "%" PRIu64, s->wall_us);
	snprintf(priority, sizeof(priority), "%d", s->priority);
	add_member(line, "__REALTIME_TIMESTAMP", time);
	add_member(line, "PRIORITY", priority);
	add_member(line, "SYSLOG_IDENTIFIER", "dhtd");
	add_member(line, "MESSAGE_ID", s->message_id);
	add_member(line, "DHT_EVENT", s->event);
	log_form_fields(line, s->fields);
	add_member(line, "MESSAGE", s->message);
	size_t len = json_dumpb(line, to, size, JSON_COMPACT);
	json_decref(line);
	return len < size ? len : 0;
}

static size_t write_text(char *to, size_t size, bool with_time, const struct log_said *s)
{
	time_t seconds = (time_t)(s->wall_us / 1000000);
	char date[TIME_MAX], head[2 * TIME_MAX] = "";
	struct tm parts = {};

	if (with_time) {
		gmtime_r(&seconds, &parts);
		strftime(date, sizeof(date), "%Y-%m-%dT%H:%M:%S", &parts);
		snprintf(head, sizeof(head), "%s.%03uZ %s ", date,
			(unsigned)(s->wall_us / 1000 % 1000), s->level);
	}
	int n = snprintf(to, size, "%s%s%s", head, s->prefix, s->message);
	return (size_t)n < size ? (size_t)n : size - 1;
}

size_t log_form_write(char *to, size_t size, enum log_form form, const struct log_said *s)
{
	size_t len = form == LOG_FORM_JSON ? write_json(to, size, s) : 0;

	if (len == 0)
		len = write_text(to, size, form == LOG_FORM_TEXT && s->prefix[0], s);
	to[len] = '\n';
	return len + 1;
}
