/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * trace: with DHT_TRACE=1, one line on standard error for each decision of a download, with its
 * time, its reason and its measured inputs.
 *
 * The lines are for people, and may change. They name machines by their addresses. They never have
 * a URL, a header or a file's name, because those can be secret. Any thread may call these.
 */
#ifndef DHT_SHARE_PROGRESS_TRACE_H
#define DHT_SHARE_PROGRESS_TRACE_H

#include "share/coding/choice.h"
#include "share/line/rules.h"

/* Prints one line. `machine` is the machine that the message is about; its port is 0 for a web
 * server. */
[[gnu::format(printf, 2, 3)]] void trace(const struct addr *machine, const char *format, ...);

/* A request for the bytes from `at` on is about to be sent. */
void trace_plan(const struct addr *source, const struct choice_plan *plan, uint64_t at,
	const struct choice *c, const struct choice_file *f);

/* A coded request has ended. `outcome` is the verdict on it, such as "has saved time". */
void trace_window(const struct addr *source, const struct choice_window *w, const char *outcome);

/* The head of a line has answered a request to join. ticket is NULL if it gave no position. */
void trace_join(const struct addr *head, const struct line_join *join,
	const struct line_ticket *ticket, long http_status);

void trace_judgement(const struct line_judgement *j);

#endif
