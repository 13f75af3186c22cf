/* SPDX-License-Identifier: BSD-2-Clause */
/* The simulation's program; run.py builds it, and says how it is used. */
#include <inttypes.h>
#include <stdlib.h>

#include "sim.h"

#define WORLDS         8
#define LOSS_PERMILLE  10
#define LOSS_RATIO_MAX 1.3
#define LOSS_RUNS      5

/* Each seed has one world of each kind. */
static struct world *(*const draws[WORLDS])(uint64_t) = {world_draw, world_of_jobs,
	world_of_mishaps, world_of_one_witness, world_of_hanging_command, world_of_reboots,
	world_of_autoscaler, world_of_churn};

static int run_seeds(uint64_t first, uint64_t last, const char *wanted)
{
	size_t findings = 0, machines = 0, demanded = 0, ends[LEAD_ROLLBACK_STOPPED + 1] = {};

	for (uint64_t run = WORLDS * first; run < WORLDS * (last + 1); run++) {
		uint64_t seed = run / WORLDS;
		if (getenv("WORLD") && run % WORLDS != strtoul(getenv("WORLD"), NULL, 10))
			continue;
		struct world *w = draws[run % WORLDS](seed);
		w->traces = first == last && !wanted;
		world_run(w);
		const char *finding = w->finding;
		machines += w->count;
		demanded += w->churn.demanded;
		for (const struct job *j = w->jobs; j < w->jobs + w->job_count; j++)
			ends[j->screen.end] += j->has_concluded;
		free(w);
		if (!finding || (wanted && !strstr(finding, wanted)))
			continue;
		printf("seed %" PRIu64 ", world %" PRIu64 ": %s\n", seed, run % WORLDS, finding);
		findings++;
		if (wanted)
			return 1;
	}
	printf("seeds %" PRIu64 "..%" PRIu64 ": %zu findings; %zu machines; publishers: %zu done, "
	       "%zu held, %zu reverted, %zu overtaken, %zu cut off; %zu had to succeed in churn\n",
		first, last, findings, machines, ends[LEAD_DONE], ends[LEAD_HELD],
		ends[LEAD_REVERTED], ends[LEAD_OVERTAKEN], ends[LEAD_CUT_OFF], demanded);
	return findings > 0;
}

static int by_value(const void *a, const void *b)
{
	const double *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* Returns the median time of a good release to 1,000 machines, or 0 after a finding. */
static double median_s(uint32_t percent, uint32_t loss_permille)
{
	double took_s[LOSS_RUNS];

	for (uint64_t run = 0; run < LOSS_RUNS; run++) {
		struct world *w = world_of_thousand(run + 1, percent, loss_permille);
		world_run(w);
		const char *finding = w->finding;
		took_s[run] = (double)(w->jobs[0].ended_ms - w->jobs[0].start_ms) / 1000;
		free(w);
		if (finding) {
			printf("1,000 machines: %s\n", finding);
			return 0;
		}
	}
	qsort(took_s, LOSS_RUNS, sizeof(*took_s), by_value);
	return took_s[LOSS_RUNS / 2];
}

static int compare_losses(uint32_t percent)
{
	double without_s = median_s(percent, 0), with_s = median_s(percent, LOSS_PERMILLE);

	if (without_s == 0 || with_s == 0)
		return 1;
	printf("1,000 machines, --batch %u%%: %.1f s, and %.1f s with 1 %% lost requests: %.2f\n",
		percent, without_s, with_s, with_s / without_s);
	return with_s / without_s > LOSS_RATIO_MAX;
}

int main(int argc, char **argv)
{
	if (argc == 3 && strcmp(argv[1], "losses") == 0)
		return compare_losses((uint32_t)strtoul(argv[2], NULL, 10));
	if (argc == 3 || argc == 4)
		return run_seeds(strtoull(argv[1], NULL, 10), strtoull(argv[2], NULL, 10), argv[3]);
	fprintf(stderr, "usage: %s FIRST LAST [FINDING] | losses PERCENT\n", argv[0]);
	return 2;
}
