/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * bench/table: what a record costs in the table, in bytes and in nanoseconds.
 *
 *     table [records [key bytes]]        1000000 32
 *
 * PASSES and CROWDS below say how they are measured.
 */
#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "core/table/table.h"
#include "wire/list.h"

#define LIFE_MS 1800000
#define BATCH   32

#define PASSES                                                                                     \
	"\nThe table alone, in one thread and without datagrams, has %" PRIu32 " records.\n"       \
	"Each has a random hash of %" PRIu32 " bytes and one IPv4 provider. A figure is the\n"     \
	"CPU time of one pass over all records, for each record. Passes that name hashes do so\n"  \
	"in random order, and include making the key. A batch is %d hashes, which are\n"           \
	"prefetched as a worker does it.\n\n"                                                      \
	"A record takes **%.1f bytes** by the table's own count, and %.1f of resident memory.\n"   \
	"When all have expired, %.1f MiB more are resident than at the start.\n\n"
#define CROWDS                                                                                     \
	"\nOne hash has all these providers. *In order* is as another server sends them. The\n"    \
	"table counts memory too coarsely for the smaller rows.\n\n"

struct bench {
	struct table *table;
	uint32_t records;
	uint32_t key_len;
	uint64_t now_ms;
};

/* Processor time, as the machine may be busy with other things. */
static double seconds(void)
{
	struct timespec now;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static uint64_t resident_bytes(void)
{
	unsigned long long size, resident = 0;
	FILE *f = fopen("/proc/self/statm", "r");

	if (f && fscanf(f, "%llu %llu", &size, &resident) != 2)
		resident = 0;
	if (f)
		fclose(f);
	return resident * (uint64_t)sysconf(_SC_PAGESIZE);
}

static uint64_t mix(uint64_t z)
{
	return rng_mix(z + UINT64_C(0x9e3779b97f4a7c15));
}

/* The i-th hash: bytes that look random, and are computed each time instead of stored. */
static void make_hash(uint64_t i, uint8_t hash[static 64])
{
	for (uint64_t j = 0; j < 8; j++) {
		uint64_t word = mix(i * 8 + j);
		memcpy(hash + j * 8, &word, sizeof(word));
	}
}

/* A permutation of the records without a table of it: i times an odd number, modulo. */
static uint32_t shuffled(const struct bench *b, uint32_t i)
{
	return (uint32_t)((uint64_t)i * UINT64_C(2654435761) % b->records);
}

static struct record make_record(const struct bench *b, uint32_t i, uint64_t version)
{
	uint8_t v4[4] = {10, (uint8_t)(i >> 16), (uint8_t)(i >> 8), (uint8_t)i};

	return (struct record){
		.ip = ip_from_v4(v4),
		.port = 8470,
		.version = version << 16,
		.expiry_ms = b->now_ms + LIFE_MS / 2 + mix(i) % (LIFE_MS / 2),
	};
}

/* The cost of make_hash() and table_key_of(), which all other figures include. */
static uint64_t pass_nothing(struct bench *b, uint64_t offset)
{
	uint64_t sum = 0;
	uint8_t hash[64];

	for (uint32_t i = 0; i < b->records; i++) {
		make_hash(shuffled(b, i) + offset, hash);
		sum += table_key_of((struct span){.p = hash, .len = b->key_len}).h;
	}
	return sum & 1;
}

static uint64_t pass_merge(struct bench *b, uint64_t version)
{
	uint64_t changed = 0;
	uint8_t hash[64];

	for (uint32_t i = 0; i < b->records; i++) {
		uint32_t n = shuffled(b, i);
		make_hash(n, hash);
		struct table_key key = table_key_of((struct span){.p = hash, .len = b->key_len});
		struct record r = make_record(b, n, version);
		changed += table_merge(b->table, &key, &r, false, b->now_ms) > 0;
	}
	return changed;
}

static uint64_t pass_sample(struct bench *b, uint64_t offset)
{
	struct rng rng;
	uint64_t found = 0;
	uint8_t hash[64];

	rng_init(&rng, 1);
	for (uint32_t i = 0; i < b->records; i++) {
		struct record out[8];
		uint32_t total;
		make_hash(shuffled(b, i) + offset, hash);
		struct table_key key = table_key_of((struct span){.p = hash, .len = b->key_len});
		found += table_sample(b->table, &key, &rng, 8, out, &total, b->now_ms);
	}
	return found;
}

/* As a worker does it: prefetches all hashes of a batch first. */
static uint64_t pass_sample_batched(struct bench *b, uint64_t offset)
{
	struct rng rng;
	uint64_t found = 0;
	uint8_t hash[BATCH][64];
	struct table_key key[BATCH];

	rng_init(&rng, 1);
	for (uint32_t i = 0; i < b->records; i += BATCH) {
		uint32_t n = b->records - i < BATCH ? b->records - i : BATCH;
		for (uint32_t j = 0; j < n; j++) {
			make_hash(shuffled(b, i + j) + offset, hash[j]);
			key[j] = table_key_of((struct span){.p = hash[j], .len = b->key_len});
		}
		table_prefetch(b->table, key, n);
		for (uint32_t j = 0; j < n; j++) {
			struct record out[8];
			uint32_t total;
			found += table_sample(b->table, &key[j], &rng, 8, out, &total, b->now_ms);
		}
	}
	return found;
}

/* What a server does to compare all its partitions with another one. */
static uint64_t pass_digest(struct bench *b, uint64_t)
{
	uint64_t n = 0;

	for (uint32_t i = 0; i < TABLE_PARTITIONS; i++)
		n += table_digest(b->table, i, b->now_ms).count;
	return n;
}

/* What a server does to send another one all its records, in pieces of about a datagram. */
static uint64_t pass_scan(struct bench *b, uint64_t max)
{
	struct record_item out[TABLE_SCAN_MIN];
	uint64_t n = 0, cursor = 0;

	for (uint32_t i = 0; i < TABLE_PARTITIONS; i++) {
		do {
			n += table_scan(b->table, i, &cursor, out, max, b->now_ms);
		} while (cursor);
	}
	return n;
}

/* Lets time pass in steps of 100 ms until the table has reported all records as expired. */
static uint64_t pass_sweep(struct bench *b, uint64_t)
{
	static struct table_expired out[256];
	uint64_t gone = 0;

	while (table_usage(b->table).records > 0) {
		b->now_ms += 100;
		while (table_deadline(b->table, 0, 1) <= b->now_ms)
			gone += table_sweep(b->table, 0, 1, out, 256, b->now_ms);
	}
	return gone;
}

struct ranked {
	uint32_t cursor, i;
};

static int by_cursor(const void *a, const void *b)
{
	const struct ranked *x = a, *y = b;

	return (x->cursor > y->cursor) - (x->cursor < y->cursor);
}

/* The providers in the order in which to add them: by number, or as another server would send
 * them. */
static struct ranked *make_crowd(const struct bench *b, uint32_t providers, bool ordered)
{
	struct ranked *all = calloc(providers, sizeof(*all));

	if (!all)
		exit(1);
	for (uint32_t i = 0; i < providers; i++) {
		struct record r = make_record(b, i, 1);
		all[i] = (struct ranked){provider_cursor(&r.ip, r.port), i};
	}
	if (ordered)
		qsort(all, providers, sizeof(*all), by_cursor);
	return all;
}

/* One hash with very many providers: what adding, sampling and paging cost. */
static void crowd(struct bench *b, uint32_t providers, bool ordered)
{
	static struct record out[76];
	uint8_t hash[64] = {1};
	struct table_key key = table_key_of((struct span){.p = hash, .len = b->key_len});
	uint64_t memory = table_usage(b->table).memory;
	uint32_t total, cursor = 0, rounds = 10000;
	struct ranked *all = make_crowd(b, providers, ordered);
	struct rng rng;

	rng_init(&rng, 1);
	double start = seconds();
	for (uint32_t i = 0; i < providers; i++) {
		struct record r = make_record(b, all[i].i, 1);
		table_merge(b->table, &key, &r, false, b->now_ms);
	}
	double merged = seconds();
	for (uint32_t i = 0; i < rounds; i++)
		table_sample(b->table, &key, &rng, 76, out, &total, b->now_ms);
	double sampled = seconds();
	for (uint32_t i = 0; i < rounds; i++)
		table_page(b->table, &key, cursor, 60, out, &cursor, &total, b->now_ms);
	double paged = seconds();
	printf("| %" PRIu32 "%s | %.0f | %.0f | %.0f | ", total, ordered ? ", in order" : "",
		(merged - start) * 1e9 / providers, (sampled - merged) * 1e9 / rounds,
		(paged - sampled) * 1e9 / rounds);
	/* The table counts memory in regions, which is too coarse for a few hundred providers. */
	if (providers >= 10000)
		printf("%.1f", (double)(table_usage(b->table).memory - memory) / providers);
	puts(" |");
	free(all);
	pass_sweep(b, 0);
}

/* Prints a row. The pass has to count so many records. */
static void report(struct bench *b, const char *what, uint64_t (*pass)(struct bench *, uint64_t),
	uint64_t arg, uint64_t expected)
{
	double start = seconds();
	uint64_t n = pass(b, arg);
	double took = seconds() - start;

	if (pass != pass_nothing && n != expected) {
		fprintf(stderr, "%s: %" PRIu64 " records, not %" PRIu64 "\n", what, n, expected);
		exit(1);
	}
	printf("| %s | %.1f |\n", what, took * 1e9 / b->records);
}

static void report_passes(struct bench *b)
{
	double resident = (double)resident_bytes();
	uint64_t memory = table_usage(b->table).memory, all = b->records;

	puts("| the table | ns |\n| --- | --- |");
	report(b, "only making the key", pass_nothing, 0, 0);
	report(b, "a new record", pass_merge, 1, all);
	double counted = (double)(table_usage(b->table).memory - memory);
	double grown = (double)resident_bytes() - resident;
	report(b, "a refresh", pass_merge, 2, all);
	report(b, "a hit", pass_sample, 0, all);
	report(b, "a miss", pass_sample, all, 0);
	report(b, "a hit in a batch", pass_sample_batched, 0, all);
	report(b, "a miss in a batch", pass_sample_batched, all, 0);
	report(b, "the digests for repair, the first time", pass_digest, 0, all);
	report(b, "… again", pass_digest, 0, all);
	report(b, "a refresh that updates a digest", pass_merge, 3, all);
	report(b, "a scan, to send all to another server", pass_scan, TABLE_SCAN_MIN, all);
	report(b, "expiry", pass_sweep, 0, all);
	printf(PASSES, b->records, b->key_len, BATCH, counted / b->records, grown / b->records,
		((double)resident_bytes() - resident) / 1048576);
}

int main(int argc, char **argv)
{
	static const uint8_t secret[16] = "not secret here";
	struct table_limits limits = {.max_providers_per_hash = 65536};
	struct bench b = {
		.records = argc > 1 ? (uint32_t)strtoul(argv[1], NULL, 10) : 1000000,
		.key_len = argc > 2 ? (uint32_t)strtoul(argv[2], NULL, 10) : 32,
		.now_ms = 1000000,
	};

	mallopt(M_MMAP_THRESHOLD, 128 << 10); /* as in dhtd: freed memory goes back at once */
	b.table = table_new(&limits, secret, b.now_ms);
	if (!b.table || b.records == 0 || b.key_len == 0 || b.key_len > 64)
		return 1;
	report_passes(&b);
	puts("| providers | adding one, ns | a sample of 76, ns | a page of 60, ns | bytes each |\n"
	     "| --- | --- | --- | --- | --- |");
	crowd(&b, 100, false);
	crowd(&b, 1000, false);
	crowd(&b, 50000, false);
	crowd(&b, 50000, true);
	fputs(CROWDS, stdout);
	table_free(b.table);
	return 0;
}
