/* SPDX-License-Identifier: BSD-2-Clause */
/* Rollouts to a simulated data centre, under the real rules of the line.
 * tests/unit/share/line/fleet.h has the model. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "../tests/unit/share/line/fleet.h"

#define SEEDS 20

static int by_value(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static bool print_row(const char *title, unsigned shards, int faulty)
{
	uint64_t times[SEEDS], crossed = 0, sent = 0;
	unsigned cycles = 0;
	bool finished = true;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct fleet *f = fleet_data_centre(shards, faulty, seed);
		finished = fleet_run(f, 20, true) && finished;
		times[seed - 1] = fleet_slowest(f);
		for (int i = 1; i < FLEET_RACKS; i++)
			crossed += f->racks[i].got * 100 / f->conf.total;
		sent += f->m[0].sent * 100 / f->conf.total;
		cycles += f->cycles;
		free(f);
	}
	qsort(times, SEEDS, sizeof(times[0]), by_value);
	uint64_t median = times[SEEDS / 2];
	printf("%-10s %6d %6.2f %6.2f %6.2f %6.2f %6.2f %6u\n", title, faulty,
		(double)times[0] / 100, (double)median / 100, (double)times[SEEDS - 1] / 100,
		(double)sent / SEEDS / 100, (double)crossed / SEEDS / (FLEET_RACKS - 1) / 100,
		cycles);
	fflush(stdout);
	return finished;
}

int main(void)
{
	printf("A model: 1,000 machines in 25 racks fetch 10 GB at 10 Gbit/s. A hop takes 2 ms, a\n"
	       "rack's link has 40 Gbit/s, and a machine pauses for 20 ms after each shard. "
	       "FAULTY\n"
	       "machines send or receive at a tenth, die, stop, or have a closed port.\n"
	       "BEST, MEDIAN, WORST: of %d seeds, the time of the slowest healthy machine, as a\n"
	       "multiple of size / link speed. COPIES left the origin, and CROSS entered each\n"
	       "other rack, on average.\n\n"
	       "           FAULTY   BEST MEDIAN  WORST COPIES  CROSS CYCLES\n",
		SEEDS);
	bool finished = print_row("one file", 1, 0) && print_row("one file", 1, 10) &&
	                print_row("30 shards", 30, 0) && print_row("30 shards", 30, 10);
	return finished ? EXIT_SUCCESS : EXIT_FAILURE;
}
