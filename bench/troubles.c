/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Downloads of a minute to 15 simulated machines, with one fault and with two.
 * tests/unit/share/line/fleet.h has the model.
 *
 *     troubles            prints the table
 *     troubles RUNS       the same, with so many runs for each kind of fault in each layout
 *     troubles ROW SEED   prints the joins and verdicts of one run; rows count from 1
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "../tests/unit/share/line/fleet.h"

#define RUNS     250
#define RUNS_MAX 10000
#define KINDS    (TROUBLES - 1)
#define LAYOUTS  3
/* Each layout has a row without a fault, one for each kind, and one for two faults. */
#define LAYOUT_ROWS (TROUBLES + 1)
#define ROWS        (LAYOUTS * LAYOUT_ROWS)
#define METHOD                                                                                     \
	"\nThis is a model, which runs the real code of the line in virtual time. 15 machines\n"   \
	"fetch a file that takes a minute, at 12 Mbit/s with queues, or at 10 Gbit/s without.\n"   \
	"Racks have links of four times that speed, and two sites have half of it between\n"       \
	"them. In a third of the runs, the starts are spread over five seconds. The place and\n"   \
	"the moment of each fault are chosen at random.\n\n"                                       \
	"An *uplink* or a *disk* has 40 to 70 % of its speed, and a *NIC* a tenth in both\n"       \
	"directions. In an *outage*, a zone's link is down for 1 to 20 s (on one switch, a\n"      \
	"machine's). Up to three *latecomers* start in one zone. With *credits*, all links\n"      \
	"have three times their speed for the first 3 to 10 s.\n\n"                                \
	"The times are those of the slowest healthy machine, less the outage, as a multiple of\n"  \
	"size / speed of the narrowest link. *Cross* copies entered the zone that got the\n"       \
	"most, on average and at worst. *Back* counts the runs in which over a tenth of a copy\n"  \
	"returned to the origin's zone. *Moves* is how often a machine left its source, also\n"    \
	"to probe. `bench/troubles ROW SEED` prints the trace of one run.\n"

static const struct {
	enum fleet_layout layout;
	const char *name;
} layouts[LAYOUTS] = {
	{FLEET_FLAT, "one switch"}, {FLEET_WIDE_RACKS, "racks"}, {FLEET_SITES, "two sites"}};

struct tally {
	uint64_t times[LAYOUTS * KINDS * RUNS_MAX];
	unsigned runs, above_2, above_3, returned, moves;
	uint64_t worst, worst_seed, crossed, most_crossed;
};

/* row: from 0. */
static struct fleet_outcome play(unsigned row, uint64_t seed, FILE *trace)
{
	enum fleet_layout layout = layouts[row / LAYOUT_ROWS].layout;

	if (row % LAYOUT_ROWS < TROUBLES)
		return fleet_play_troubles(layout, row % LAYOUT_ROWS, TROUBLE_NONE, seed, trace);
	return fleet_play_troubles(layout, 1 + seed % KINDS, 1 + seed / KINDS % KINDS, seed, trace);
}

static void count(struct tally *t, const struct fleet_outcome *one, uint64_t seed)
{
	t->times[t->runs++] = one->time;
	t->above_2 += one->time > 200;
	t->above_3 += one->time > 300;
	t->moves += one->moves;
	t->worst_seed = one->time > t->worst ? seed : t->worst_seed;
	t->worst = MAX(t->worst, one->time);
	t->crossed += one->crossed;
	t->most_crossed = MAX(t->most_crossed, one->crossed);
	t->returned += one->returned > 10;
}

static int by_value(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static void print_figures(struct tally *t)
{
	qsort(t->times, t->runs, sizeof(t->times[0]), by_value);
	uint64_t median = t->times[t->runs / 2], p99 = t->times[t->runs * 99 / 100];
	printf(" %u | %.2f | %.2f | %.2f | %" PRIu64 " | %u | %u | %.2f | %.2f | %u | %.1f |\n",
		t->runs, (double)median / 100, (double)p99 / 100, (double)t->worst / 100,
		t->worst_seed, t->above_2, t->above_3, (double)t->crossed / t->runs / 100,
		(double)t->most_crossed / 100, t->returned, (double)t->moves / t->runs);
	fflush(stdout);
}

/* Returns whether all runs have ended. */
static bool print_table(unsigned runs)
{
	static struct tally by_faults[3], own;

	puts("| row | layout | fault | runs | median | p99 | worst | its seed | above 2 | above 3 "
	     "| "
	     "cross | at worst | back | moves |\n"
	     "| --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- "
	     "|");
	for (unsigned row = 0; row < ROWS; row++) {
		unsigned kind = row % LAYOUT_ROWS,
			 faults = kind == TROUBLES ? 2 : kind != TROUBLE_NONE;
		memset(&own, 0, sizeof(own));
		for (uint64_t seed = 0; seed < (faults == 2 ? KINDS * runs : runs); seed++) {
			const struct fleet_outcome one = play(row, seed, NULL);
			count(&own, &one, seed);
			count(&by_faults[faults], &one, seed);
		}
		printf("| %u | %s | %s |", row + 1, layouts[row / LAYOUT_ROWS].name,
			faults == 2 ? "any two" : fleet_trouble_names[kind]);
		print_figures(&own);
	}
	for (unsigned faults = 1; faults <= 2; faults++) {
		printf("| | all | any %s |", faults == 1 ? "one" : "two");
		print_figures(&by_faults[faults]);
	}
	fputs(METHOD, stdout);
	return MAX(by_faults[0].worst, MAX(by_faults[1].worst, by_faults[2].worst)) != UINT64_MAX;
}

static bool read_number(const char *text, unsigned least, unsigned most, unsigned *out)
{
	char *end;
	unsigned long number = strtoul(text, &end, 10);

	*out = (unsigned)number;
	return end != text && *end == '\0' && number >= least && number <= most;
}

int main(int argc, char **argv)
{
	unsigned runs = RUNS, row, seed;

	if (argc == 1 || (argc == 2 && read_number(argv[1], 1, RUNS_MAX, &runs)))
		return print_table(runs) ? EXIT_SUCCESS : EXIT_FAILURE;
	if (argc != 3 || !read_number(argv[1], 1, ROWS, &row) ||
		!read_number(argv[2], 0, UINT32_MAX, &seed)) {
		fprintf(stderr, "troubles: pass up to %d runs, or a row from 1 to %d and a seed\n",
			RUNS_MAX, ROWS);
		return EXIT_FAILURE;
	}
	printf("time: %.2f\n", (double)play(row - 1, seed, stdout).time / 100);
	return EXIT_SUCCESS;
}
