/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/progress/trace.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "cli/service_log.h"
#include "share/coding/no_delta.h"

#define TEXT_MAX 500

void trace(const struct addr *machine, const char *format, ...)
{
	const char *wanted = getenv("DHT_TRACE");
	char text[TEXT_MAX], at[ADDR_TEXT_MAX] = "the URL";
	struct timespec now;
	struct tm day;
	va_list args;

	if (!wanted || strcmp(wanted, "1") != 0)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (machine->port != 0)
		addr_format(machine, at);
	clock_gettime(CLOCK_REALTIME, &now);
	gmtime_r(&now.tv_sec, &day);
	const char *wipe = isatty(STDERR_FILENO) ? "\r\033[K" : ""; /* the progress bar */
	fprintf(service_log_stream(), "%strace %02d:%02d:%02d.%03ld %s: %s\n", wipe, day.tm_hour,
		day.tm_min, day.tm_sec, now.tv_nsec / 1000000, at, text);
}

void trace_plan(const struct addr *source, const struct choice_plan *plan, uint64_t at,
	const struct choice *c, const struct choice_file *f)
{
	static const char *const kinds[] = {[CHOICE_PLAIN] = "plain bytes",
		[CHOICE_SAMPLE] = "a sample of the link's speed",
		[CHOICE_RANGES] = "plain ranges",
		[CHOICE_COMPRESS] = "compressed bytes",
		[CHOICE_DELTA] = "a delta"};
	bool has_reason = plan->reason != CHOICE_NO_REASON && plan->kind != CHOICE_SAMPLE &&
	                  f->has_old;
	char bytes[32] = "the rest";

	if (plan->bytes < (f->size != 0 ? f->size - at : UINT64_MAX))
		snprintf(bytes, sizeof(bytes), "%" PRIu64 " kB", plan->bytes / 1000);
	trace(source,
		"asks for %s, %s from %" PRIu64 " kB on (link %" PRIu64
		" kB/s, round trip %u ms)%s%s",
		kinds[plan->kind], bytes, at / 1000, c ? c->link / 1000 : 0, f->trip_ms,
		has_reason ? "; no delta, because " : "",
		has_reason ? no_delta_text(&(struct no_delta){.reason = plan->reason}) : "");
}

void trace_window(const struct addr *source, const struct choice_window *w, const char *outcome)
{
	trace(source,
		"%s %s: %" PRIu64 " kB as %" PRIu64 " kB in %" PRIu64 " ms (preparing %" PRIu64
		" ms, coding %" PRIu64 " ms, decoding %" PRIu64 " ms)",
		w->has_names ? "the delta" : "the compression", outcome, w->bytes / 1000,
		w->transferred / 1000, w->all_us / 1000, w->prepare_us / 1000, w->sender_us / 1000,
		w->receiver_us / 1000);
}

void trace_join(const struct addr *head, const struct line_join *join,
	const struct line_ticket *ticket, long http_status)
{
	static const char *const reasons[LINE_REASONS] = {[LINE_NEW] = "it is new",
		[LINE_OVERTAKEN] = "its source serves another machine",
		[LINE_SLOW] = "its own link is slow",
		[LINE_FAR] = "its link or its zone's is slow"};

	if (ticket)
		trace(head, "joins the line at position %u with %" PRIu64 " kB, because %s",
			ticket->place.number, join->size / 1000, reasons[join->reason]);
	else
		trace(head, "gets no position in the line (HTTP status %ld)", http_status);
}

void trace_judgement(const struct line_judgement *j)
{
	static const char *const verdicts[] = {[LINE_STAY] = "stays",
		[LINE_MOVE_UP] = "moves up",
		[LINE_AGAIN] = "ends the probe",
		[LINE_TO_END] = "joins again",
		[LINE_LEAVE] = "leaves the line"};

	trace(&j->source,
		"%s, because %s (gets %" PRIu64 " kB/s, the source %" PRIu64 " kB/s; %" PRIu64
		" kB behind; round trips of %u and %u ms, the source's %u ms)",
		verdicts[j->verdict], j->why, j->rate / 1000, j->source_rate / 1000, j->lag / 1000,
		j->rtt_ms[1], j->rtt_ms[0], j->source_rtt_ms);
}
