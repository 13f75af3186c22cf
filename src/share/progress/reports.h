/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reports: the latest report (progress/report.h) of each fetch on this machine.
 *
 * It keeps one report for each hash, for REPORT_TTL_S, and up to REPORTS_MAX of them. A further one
 * replaces the oldest. All functions are thread-safe, and the caller passes the time in.
 */
#ifndef DHT_SHARE_PROGRESS_REPORTS_H
#define DHT_SHARE_PROGRESS_REPORTS_H

#include "share/progress/report.h"

#define REPORTS_MAX 256

struct reports;

/* Returns NULL if out of memory. */
struct reports *reports_new(void);
void reports_free(struct reports *all);

/* Stores the report. If it is of a successful fetch, earlier reports with the same `target` are
 * cleared, because this fetch has replaced their files. */
void reports_put(struct reports *all, const uint8_t sha256[static 32], const struct report *r,
	uint64_t now_ms);

/* Gets the report for this hash, or one with REPORT_NONE. A fetch that has stopped reporting is
 * REPORT_INTERRUPTED. Returns the report's age. */
uint64_t reports_get(
	struct reports *all, const uint8_t sha256[static 32], struct report *out, uint64_t now_ms);

#endif
