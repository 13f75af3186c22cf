/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * log_form: formats a log line for standard error.
 *
 *     plain  dhtd: ready on 192.0.2.11:8470
 *     text   2026-12-22T08:26:33.123Z notice dhtd: ready on 192.0.2.11:8470
 *     json   {"__REALTIME_TIMESTAMP":"1798014393123456","PRIORITY":"5",…}
 *
 * The plain format is for a person who has just typed the command. A line without a prefix (a
 * configuration error) stays plain in the text format too, so that it starts with FILE:LINE for
 * editors. The JSON has the journal's fields as 'journalctl -o json' prints them, all as strings.
 */
#ifndef DHT_DAEMON_LOG_LOG_FORM_H
#define DHT_DAEMON_LOG_LOG_FORM_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

enum log_form { LOG_FORM_PLAIN, LOG_FORM_TEXT, LOG_FORM_JSON };

/* What to write. The texts are valid UTF-8 without control characters, except for the newlines in
 * fields. */
struct log_said {
	uint64_t wall_us;
	int priority;      /* a priority of syslog(3) */
	const char *level; /* the name of that priority */
	const char *prefix, *message;
	const char *message_id, *event; /* NULL: no event */
	const char *fields;             /* the journal fields, each as "NAME=value\n" */
};

/* Formats the line with its newline, and returns its length. A text line that does not fit is
 * truncated. JSON that does not fit is replaced by text. */
size_t log_form_write(char *to, size_t size, enum log_form form, const struct log_said *s);

/* Adds each "NAME=value\n" in fields to the JSON object `to`. */
void log_form_fields(json_t *to, const char *fields);

#endif
