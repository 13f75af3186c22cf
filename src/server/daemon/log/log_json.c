/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/log/log_json.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "sys/number_json.h"

/* Formats a time as in RFC 3339, in UTC. */
static json_t *time_json(uint64_t wall_us)
{
	time_t seconds = (time_t)(wall_us / 1000000);
	char date[32], text[64];
	struct tm tm;

	if (!gmtime_r(&seconds, &tm) || strftime(date, sizeof(date), "%Y-%m-%dT%H:%M:%S", &tm) == 0)
		return json_string("");
	snprintf(text, sizeof(text), "%s.%06" PRIu64 "Z", date, wall_us % 1000000);
	return json_string(text);
}

json_t *log_json(const struct log_line *line)
{
	const char *event = line->event < 0 ? NULL : log_event_name((enum log_event)line->event);
	json_t *fields = json_object();

	log_form_fields(fields, line->fields);
	return json_pack("{s:o, s:o, s:s, s:s, s:s*, s:o}", "sequence", number_json(line->sequence),
		"time", time_json(line->wall_us), "level", log_level_names[line->level], "message",
		line->message, "event", event, "fields", fields);
}
