/* SPDX-License-Identifier: BSD-2-Clause */
/* Prints the joins and the verdicts of a simulated fleet. */
#include <inttypes.h>

#include "fleet.h"

/* A machine's name is its rack's letter and its number. */
static void trace_name(const struct fleet *f, int i)
{
	fprintf(f->conf.trace, " %c%d", 'a' + f->m[i].rack, i > 0 ? i - 1 : 0);
}

static void trace_begin(const struct fleet *f, int i)
{
	fprintf(f->conf.trace, "%6" PRIu64 " ms,", f->now - FLEET_BEGIN_MS);
	trace_name(f, i);
	fprintf(f->conf.trace, " with %" PRIu64 " kB", f->m[i].size / 1000);
}

void fleet_trace_join(const struct fleet *f, int i, enum line_reason reason, int head)
{
	static const char *const reasons[LINE_REASONS] = {"new", "overtaken", "slow", "far"};

	trace_begin(f, i);
	fprintf(f->conf.trace, " joins as %s:", reasons[reason]);
	for (size_t k = 0; k < f->m[head].roster->count; k++)
		trace_name(f, f->m[head].roster->members[k].at.port - 1);
	fputc('\n', f->conf.trace);
}

void fleet_trace_judgement(const struct fleet *f, int i, const struct line_judgement *j)
{
	trace_begin(f, i);
	fputs(j->verdict == LINE_STAY ? " stays behind" : " leaves", f->conf.trace);
	trace_name(f, j->source.port - 1);
	fprintf(f->conf.trace,
		": %s (%" PRIu64 " of %" PRIu64 " kB/s, %" PRIu64
		" kB behind; %u and %u ms, the source %u)\n",
		j->why, j->rate / 1000, j->source_rate / 1000, j->lag / 1000, j->rtt_ms[1],
		j->rtt_ms[0], j->source_rtt_ms);
}

void fleet_trace_machine(const struct fleet *f, int i)
{
	const struct machine *m = &f->m[i];
	const struct fleet_span *cut = m->faults[FLEET_CUT].to_ms ? &m->faults[FLEET_CUT]
	                                                          : &f->racks[m->rack].outage;

	trace_name(f, i);
	fprintf(f->conf.trace, " starts at %" PRIu64 " ms", m->starts_ms - FLEET_BEGIN_MS);
	if (m->change.ms != 0)
		fprintf(f->conf.trace,
			", sends at %" PRIu64 " %% and receives at %" PRIu64 " %% from %" PRIu64,
			m->change.up * 100 / f->conf.speed, m->change.down * 100 / f->conf.speed,
			m->change.ms - FLEET_BEGIN_MS);
	if (cut->to_ms != 0)
		fprintf(f->conf.trace, ", is cut off from %" PRIu64 " to %" PRIu64,
			cut->from_ms - FLEET_BEGIN_MS, cut->to_ms - FLEET_BEGIN_MS);
	if (m->dies_ms != UINT64_MAX)
		fprintf(f->conf.trace, ", dies at %" PRIu64, m->dies_ms - FLEET_BEGIN_MS);
	if (m->done_ms != 0)
		fprintf(f->conf.trace, ", is done at %" PRIu64, m->done_ms - FLEET_BEGIN_MS);
	fputc('\n', f->conf.trace);
}
