/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * bench/ring: measures how long it takes to place all partitions, and how evenly they are placed.
 *
 *     ring [servers[,servers...] [replicas [zones [clusters]]]]           64 3 0 100
 *
 * It prints a row for each number of servers, which LEGEND explains.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/member/ring.h"

#define ROUNDS 50
#define TENTH  1.1 /* times the mean: no server should own more */

#define LEGEND                                                                                     \
	"\nThe ring places 16384 partitions with %" PRIu32 " replicas in %" PRIu32 " zones.\n"     \
	"Times are CPU time: to place all, and to adapt when one server joins or leaves (the\n"    \
	"mean of %d). *Moved* is the copies that a join moves, over an equal share. *Load* is\n"   \
	"a server's partitions over the mean. The last column has the fullest server of each\n"    \
	"of %" PRIu32 " other clusters, and in how many it is above %.1f.\n"

struct bench {
	struct ring *ring;
	uint32_t servers, replicas, zones;
	uint16_t *before; /* the rows at the last remember() */
};

/* Processor time, as the machine may be busy with other things. */
static double seconds(void)
{
	struct timespec now;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void set(struct bench *b, uint32_t slot, uint32_t number, uint8_t weight)
{
	uint8_t v4[4] = {10, (uint8_t)(number >> 16), (uint8_t)(number >> 8), (uint8_t)number};
	struct ring_member m = {
		.id = {.ip = ip_from_v4(v4), .port = 8471},
		.zone = b->zones ? 1 + number % b->zones : 0,
		.weight = weight,
	};

	ring_set(b->ring, (uint16_t)slot, &m);
}

static void remember(struct bench *b)
{
	memcpy(b->before, ring_rows(b->ring),
		sizeof(uint16_t) * TABLE_PARTITIONS * ring_row_len(b->ring));
}

static bool has(const uint16_t *row, uint32_t replicas, uint16_t slot)
{
	for (uint32_t i = 0; i < replicas; i++)
		if (row[i] == slot)
			return true;
	return false;
}

/* How many copies of partitions have moved to another server since remember(). */
static uint64_t moved(const struct bench *b)
{
	uint64_t n = 0;

	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		const uint16_t *row = ring_row(b->ring, p);
		for (uint32_t i = 0; i < b->replicas && row[i] != RING_NONE; i++)
			n += !has(
				b->before + (size_t)p * ring_row_len(b->ring), b->replicas, row[i]);
	}
	return n;
}

static void build(struct bench *b)
{
	double start = seconds();

	for (uint32_t i = 0; i < b->servers; i++)
		set(b, i, i, 1);
	ring_settle(b->ring);
	printf("| %" PRIu32 " | %.1f ", b->servers, (seconds() - start) * 1e3);
}

/* The partitions of the fullest and the emptiest server, divided by the mean. */
struct load {
	double max, min;
};

static struct load load_of(const struct bench *b)
{
	uint32_t load[RING_SLOTS] = {}, max = 0, min = UINT32_MAX;
	uint64_t sum = 0;

	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		const uint16_t *row = ring_row(b->ring, p);
		for (uint32_t i = 0; i < b->replicas && row[i] != RING_NONE; i++)
			load[row[i]]++;
	}
	for (uint32_t i = 0; i < b->servers; i++) {
		sum += load[i];
		max = load[i] > max ? load[i] : max;
		min = load[i] < min ? load[i] : min;
	}
	double mean = (double)sum / b->servers;
	return (struct load){.max = max / mean, .min = min / mean};
}

static void report_load(const struct bench *b)
{
	struct load l = load_of(b);

	printf("| %.3f / %.3f ", l.max, l.min);
}

/* Places the partitions of other clusters of the same size, and prints how evenly they are
 * loaded. */
static void report_clusters(struct bench *b, uint32_t clusters)
{
	double sum = 0, most = 0;
	uint32_t above = 0;

	for (uint32_t c = 1; c <= clusters; c++) {
		for (uint32_t i = 0; i < b->servers; i++)
			set(b, i, c * RING_SLOTS + i, 1);
		ring_settle(b->ring);
		double max = load_of(b).max;
		sum += max;
		most = max > most ? max : most;
		above += max > TENTH;
	}
	printf("| %.3f / %.3f / %" PRIu32 " |\n", sum / clusters, most, above);
}

/* One more server joins and leaves, with another address each time. */
static void come_and_go(struct bench *b)
{
	double came = 0, went = 0;
	uint64_t moved_in = 0;

	for (uint32_t i = 0; i < ROUNDS; i++) {
		remember(b);
		double start = seconds();
		set(b, b->servers, b->servers + i, 1);
		ring_settle(b->ring);
		double middle = seconds();
		moved_in += moved(b);
		double again = seconds();
		set(b, b->servers, 0, 0);
		ring_settle(b->ring);
		went += seconds() - again;
		came += middle - start;
	}
	uint32_t owners = b->servers + 1 < b->replicas ? b->servers + 1 : b->replicas;
	double least = (double)TABLE_PARTITIONS * owners / (b->servers + 1);
	printf("| %.2f / %.2f | %.3f ", came * 1e3 / ROUNDS, went * 1e3 / ROUNDS,
		(double)moved_in / ROUNDS / least);
}

static void report(struct bench *b, uint32_t clusters)
{
	b->ring = ring_new((uint8_t)b->replicas);
	b->before = malloc(sizeof(uint16_t) * TABLE_PARTITIONS * RING_ROW_MAX);
	if (!b->ring || !b->before)
		abort();
	build(b);
	report_load(b);
	come_and_go(b);
	report_clusters(b, clusters);
	free(b->before);
	ring_free(b->ring);
}

int main(int argc, char **argv)
{
	struct bench b = {
		.replicas = argc > 2 ? (uint32_t)strtoul(argv[2], NULL, 10) : 3,
		.zones = argc > 3 ? (uint32_t)strtoul(argv[3], NULL, 10) : 0,
	};
	uint32_t clusters = argc > 4 ? (uint32_t)strtoul(argv[4], NULL, 10) : 100;
	const char *sizes = argc > 1 ? argv[1] : "64";

	if (clusters < 1 || b.replicas < 1 || b.replicas > RING_REPLICAS)
		return 1;
	puts("| servers | all, ms | load: max / min | a join / a leave, ms | moved "
	     "| other clusters: mean / max / above |\n| --- | --- | --- | --- | --- | --- |");
	while (*sizes) {
		char *end;
		b.servers = (uint32_t)strtoul(sizes, &end, 10);
		if (b.servers < 1 || b.servers >= RING_SLOTS)
			return 1;
		report(&b, clusters);
		sizes = end + (*end == ',');
	}
	printf(LEGEND, b.replicas, b.zones, ROUNDS, clusters, TENTH);
	return 0;
}
