/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Rollouts to 15 simulated machines, with a slow and a dead one at each place.
 * tests/unit/share/line/fleet.h has the model.
 *
 *     places              prints the table
 *     places ROW NUMBER   prints the joins and verdicts of one run; rows count from 1
 */
#include <inttypes.h>
#include <stdcountof.h>
#include <stdlib.h>

#include "../tests/unit/share/line/fleet.h"

#define PAIRS    (FLEET_PLACES * FLEET_PLACES)
#define RUNS_MAX (45 * PAIRS)
#define METHOD                                                                                     \
	"\nThis is a model, which runs the real code of the line in virtual time. Its links\n"     \
	"have queues, socket buffers and noise. 15 machines fetch a file at 12 Mbit/s, as in\n"    \
	"the racks of `make bench-rollout`. *Wide* racks have links of four times that speed,\n"   \
	"and two sites have half of it between them. One machine's uplink or downlink has an\n"    \
	"eighth, from the start or from a *later* moment, and another machine dies. The\n"         \
	"moments are drawn, and each row tries all %d pairs of places equally often. A\n"          \
	"machine with a slow downlink is left out of the figures. One that *starts late* is\n"     \
	"not slow, and needs 1.15 to 1.75 for itself.\n\n"                                         \
	"The times run from the first start to the last end, as a multiple of size / speed of\n"   \
	"the narrowest link. On average *cross* copies entered the rack that got the most.\n"      \
	"`bench/places ROW NUMBER` prints the trace of one run, such as the worst.\n"

static const char *const layouts[FLEET_LAYOUTS] = {
	"one switch", "racks", "wide racks", "two sites"};
static const char *const faults[] = {[FLEET_UP] = "uplink",
	[FLEET_DOWN] = "downlink",
	[FLEET_LATE] = "starts late",
	[FLEET_UP | FLEET_LATE] = "uplink, later",
	[FLEET_DOWN | FLEET_LATE] = "downlink, later"};

static const struct row {
	enum fleet_layout layout;
	unsigned megabytes, slowness;
	unsigned rounds; /* of all pairs; 0: no machine is faulty */
} rows[] = {
	{FLEET_IN_RACKS, 12, FLEET_UP, 45},
	{FLEET_IN_RACKS, 90, FLEET_UP, 2},
	{FLEET_IN_RACKS, 90, FLEET_UP | FLEET_LATE, 1},
	{FLEET_IN_RACKS, 12, FLEET_DOWN, 5},
	{FLEET_IN_RACKS, 90, FLEET_DOWN, 1},
	{FLEET_IN_RACKS, 90, FLEET_DOWN | FLEET_LATE, 1},
	{FLEET_IN_RACKS, 90, 0, 0},
	{FLEET_WIDE_RACKS, 12, FLEET_UP, 5},
	{FLEET_WIDE_RACKS, 90, FLEET_UP, 1},
	{FLEET_WIDE_RACKS, 12, FLEET_DOWN, 5},
	{FLEET_FLAT, 12, FLEET_UP, 5},
	{FLEET_FLAT, 90, FLEET_UP, 1},
	{FLEET_FLAT, 12, FLEET_DOWN, 5},
	{FLEET_FLAT, 90, FLEET_DOWN | FLEET_LATE, 1},
	{FLEET_SITES, 12, FLEET_UP, 3},
	{FLEET_SITES, 90, FLEET_UP, 1},
	{FLEET_SITES, 90, FLEET_UP | FLEET_LATE, 1},
	{FLEET_SITES, 12, FLEET_DOWN, 3},
	{FLEET_SITES, 90, FLEET_DOWN | FLEET_LATE, 1},
	{FLEET_SITES, 12, 0, 0},
	{FLEET_SITES, 90, 0, 0},
	{FLEET_IN_RACKS, 90, FLEET_LATE, 1},
	{FLEET_WIDE_RACKS, 90, FLEET_LATE, 1},
};

#define ROWS countof(rows)

static struct fleet_result play(const struct row *row, unsigned number, FILE *trace)
{
	const struct fleet_case kind = {
		.layout = row->layout, .megabytes = row->megabytes, .slowness = row->slowness};
	struct fleet_case c = fleet_case_at(kind, number);

	if (row->rounds == 0)
		c.slow = c.dead = 0;
	if (trace)
		fprintf(trace, "slow: %d, at %u %%; dead: %d, at %u %%\n", c.slow, c.slows_at,
			c.dead, c.dies_at);
	return fleet_play(&c, trace);
}

static int by_value(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

/* Returns whether all runs have ended. */
static bool print_row(const struct row *row)
{
	static uint64_t times[RUNS_MAX];
	unsigned runs = row->rounds ? row->rounds * PAIRS : PAIRS, worst = 0, above_3 = 0;
	uint64_t crossed = 0;

	for (unsigned i = 0; i < runs; i++) {
		const struct fleet_result result = play(row, i, NULL);
		times[i] = result.time;
		crossed += result.crossed;
		above_3 += result.time > 300;
		worst = times[i] > times[worst] ? i : worst;
	}
	qsort(times, runs, sizeof(times[0]), by_value);
	uint64_t median = times[runs / 2], p99 = times[runs * 99 / 100];
	printf("| %td | %s | %s | %u | %u | %.2f | %.2f | %.2f | %u | %u | %.2f |\n",
		row - rows + 1, layouts[row->layout],
		row->rounds ? faults[row->slowness] : "no fault", row->megabytes, runs,
		(double)median / 100, (double)p99 / 100, (double)times[runs - 1] / 100, worst,
		above_3, (double)crossed / runs / 100);
	fflush(stdout);
	return times[runs - 1] != UINT64_MAX;
}

static int print_trace(const char *row_text, const char *number_text)
{
	char *row_end, *number_end;
	unsigned long row = strtoul(row_text, &row_end, 10);
	unsigned long number = strtoul(number_text, &number_end, 10);

	if (*row_end || *number_end || row < 1 || row > ROWS || number > UINT32_MAX) {
		fprintf(stderr, "places: give a row from 1 to %zu, and the number of a run\n",
			ROWS);
		return EXIT_FAILURE;
	}
	const struct fleet_result result = play(&rows[row - 1], (unsigned)number, stdout);
	printf("time: %.2f\n", (double)result.time / 100);
	return EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
	bool has_ended = true;

	if (argc > 1)
		return print_trace(argv[1], argc == 3 ? argv[2] : "?");
	puts("| row | layout | slow | MB | runs | median | p99 | worst | its number | above 3 | "
	     "cross |\n"
	     "| --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |");
	for (size_t i = 0; i < ROWS; i++)
		has_ended = print_row(&rows[i]) && has_ended;
	printf(METHOD, PAIRS);
	return has_ended ? EXIT_SUCCESS : EXIT_FAILURE;
}
