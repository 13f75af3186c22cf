/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * error_log: rate-limits log lines about an error that comes and goes.
 *
 * Each cause is logged at once, and then at most once per ERROR_LOG_US, whether it persists or
 * recurs. A recovery is logged only if the last line logged was an error. So a disk that fails
 * every few seconds produces two lines a minute, and one that fails again on another day is
 * reported at once.
 *
 * Limits: the last ERROR_LOG_CAUSES causes are remembered, by their first ERROR_LOG_MAX - 1 bytes.
 */
#ifndef DHT_DAEMON_STORE_ERROR_LOG_H
#define DHT_DAEMON_STORE_ERROR_LOG_H

#include <stdint.h>

#define ERROR_LOG_US     UINT64_C(60000000)
#define ERROR_LOG_CAUSES 4
#define ERROR_LOG_MAX    240

/* Initialize it to all zero. */
struct error_log {
	struct {
		char why[ERROR_LOG_MAX]; /* "": none */
		uint64_t said_us;
	} causes[ERROR_LOG_CAUSES];
	bool stands; /* the last line logged was an error */
};

/* Reports an error with the cause `why`. Returns true if the caller should log it now. */
bool error_log_is_due(struct error_log *c, const char *why, uint64_t now_us);

/* Reports a success. Returns true if the caller should log the recovery. */
bool error_log_is_over(struct error_log *c);

#endif
