/* SPDX-License-Identifier: BSD-2-Clause */
/* log_json: converts a line from the log's ring buffer to JSON (the control protocol's
 * LogEntry). */
#ifndef DHT_DAEMON_LOG_LOG_JSON_H
#define DHT_DAEMON_LOG_LOG_JSON_H

#include <jansson.h>

#include "daemon/log/log.h"

/* Converts a line from log_read(). Returns a new reference, or NULL when out of memory. */
json_t *log_json(const struct log_line *line);

#endif
