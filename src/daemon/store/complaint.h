/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * complaint: decides when to log a trouble that comes and goes.
 *
 * Each cause is logged at once, and then at most once in COMPLAINT_US, whether it lasts or comes
 * back. That all is well again is logged only when the log's last word was a trouble. So a disk
 * that fails every few seconds takes two lines a minute, and one that fails again on another day is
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

/* All zero at first. */
struct complaint {
	struct {
		char why[COMPLAINT_MAX]; /* "": none */
		uint64_t said_us;
	} causes[COMPLAINT_CAUSES];
	bool stands; /* the log's last word was a trouble */
};

/* There is a trouble. True when the caller is to log it now. */
bool complaint_is_due(struct complaint *c, const char *why, uint64_t now_us);

/* All is well. True when the caller is to log that. */
bool complaint_is_over(struct complaint *c);

#endif
