/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * complaint: rate-limits log lines about an error that comes and goes.
 *
 * Each cause is logged at once, and then at most once per COMPLAINT_US, whether it persists or
 * recurs. A recovery is logged only if the last line logged was an error. So a disk that fails
 * every few seconds produces two lines a minute, and one that fails again on another day is
 * reported at once.
 *
 * Limits: the last COMPLAINT_CAUSES causes are remembered, by their first COMPLAINT_MAX - 1 bytes.
 */
#ifndef DHT_DAEMON_STORE_COMPLAINT_H
#define DHT_DAEMON_STORE_COMPLAINT_H

#include <stdbool.h>
#include <stdint.h>

#define COMPLAINT_US     UINT64_C(60000000)
#define COMPLAINT_CAUSES 4
#define COMPLAINT_MAX    240

/* Initialize it to all zero. */
struct complaint {
	struct {
		char why[COMPLAINT_MAX]; /* "": none */
		uint64_t said_us;
	} causes[COMPLAINT_CAUSES];
	bool stands; /* the last line logged was an error */
};

/* Reports an error with the cause `why`. Returns true if the caller should log it now. */
bool complaint_is_due(struct complaint *c, const char *why, uint64_t now_us);

/* Reports a success. Returns true if the caller should log the recovery. */
bool complaint_is_over(struct complaint *c);

#endif
