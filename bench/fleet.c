/* SPDX-License-Identifier: BSD-2-Clause */
/* Rollouts to a simulated data centre, under the real rules of the line.
 * tests/unit/share/line/fleet.h has the model. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "../tests/unit/share/line/fleet.h"

#define SEEDS     60
#define FEW_SEEDS 5 /* coded runs take longer, and those without a fault hardly differ */
#define METHOD                                                                                     \
	"\nThis is a model, which runs the real code of the line in virtual time. 1,000\n"         \
	"machines in 25 racks fetch 10 GB at 10 Gbit/s. A hop takes 2 ms, a rack's link has\n"     \
	"40 Gbit/s, and a machine pauses for 20 ms after each shard. *Faulty* machines send or\n"  \
	"receive at a tenth, die, stop, or have a closed port.\n\n"                                \
	"In the rows *compressed* and *delta* all links have a tenth of that speed. Each\n"        \
	"100 MB shrink to between 1 and 48 %%, a machine decodes at most 1 GB/s, and the size\n"   \
	"below is the coded one. With *delta*, a machine also scans its old file for 35 ms\n"      \
	"before each 32 MiB, so even one machine needs 1.53. These rows, and those\n"              \
	"without faulty machines, have %d seeds.\n\n"                                              \
	"*Best*, *median* and *worst* are of %d seeds: the time of the slowest healthy\n"          \
	"machine, as a multiple of size / link speed. On average *copies* left the origin, and\n"  \
	"*cross* entered each other rack. *Cycles* counts how often machines read from each\n"     \
	"other in a circle.\n"

static int by_value(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static bool print_row(const char *title, struct fleet_conf conf, int faulty)
{
	uint64_t times[SEEDS], crossed = 0, sent = 0;
	unsigned cycles = 0, seeds = conf.is_coded || faulty == 0 ? FEW_SEEDS : SEEDS;
	bool finished = true;

	for (uint64_t seed = 1; seed <= seeds; seed++) {
		struct fleet *f = fleet_data_centre(conf, faulty, seed);
		finished = fleet_run(f, 20, true) && finished;
		times[seed - 1] = fleet_slowest(f);
		for (int i = 1; i < FLEET_RACKS; i++)
			crossed += f->racks[i].got * 100 / f->conf.total;
		sent += f->m[0].sent * 100 / f->conf.total;
		cycles += f->cycles;
		fleet_free(f);
	}
	qsort(times, seeds, sizeof(times[0]), by_value);
	uint64_t median = times[seeds / 2];
	printf("| %s | %d | %.2f | %.2f | %.2f | %.2f | %.2f | %u |\n", title, faulty,
		(double)times[0] / 100, (double)median / 100, (double)times[seeds - 1] / 100,
		(double)sent / seeds / 100, (double)crossed / seeds / (FLEET_RACKS - 1) / 100,
		cycles);
	fflush(stdout);
	return finished;
}

static bool print_rows(const char *title, struct fleet_conf conf)
{
	return print_row(title, conf, 0) && print_row(title, conf, 10);
}

int main(void)
{
	puts("| | faulty | best | median | worst | copies | cross | cycles |\n"
	     "| --- | --- | --- | --- | --- | --- | --- | --- |");
	bool finished = print_rows("one file", fleet_plain(1)) &&
	                print_rows("30 shards", fleet_plain(30)) &&
	                print_rows("compressed", fleet_coded(0)) &&
	                print_rows("delta", fleet_coded(35));
	printf(METHOD, FEW_SEEDS, SEEDS);
	return finished ? EXIT_SUCCESS : EXIT_FAILURE;
}
