/* SPDX-License-Identifier: BSD-2-Clause */
/* dht bench: puts a server under load for a set time, and prints the request rate and latency
 * percentiles. */
#include <pthread.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/exitcode.h"
#include "sys/text_json.h"
#include "cli/cells.h"
#include "tools/dht/commands.h"
#include "session/connect.h"
#include "tools/dht/load.h"
#include "session/session.h"

#define CONNECTIONS_MAX 64
#define HASH_BYTES      32
#define SPARE_TTL_S     60 /* hashes that are not withdrawn expire this long after the run */

#define DEFAULT_SECONDS     5
#define DEFAULT_HASHES      10000
#define DEFAULT_GET_SHARE   90
#define DEFAULT_CONNECTIONS 4
#define DEFAULT_DEPTH       16

struct bench_args {
	uint32_t seconds;
	uint32_t hashes;
	uint32_t get_share; /* percentage of requests that are gets */
	uint32_t connections;
	uint32_t depth;
};

static const struct opt options[] = {
	{"seconds", 0, OPT_SECONDS, "T", "how long to run" OPT_DEFAULT(DEFAULT_SECONDS, "s"),
		offsetof(struct bench_args, seconds), 1, 86400, NULL},
	{"hashes", 0, OPT_NUMBER, "N", "number of distinct hashes" OPT_DEFAULT(DEFAULT_HASHES, ""),
		offsetof(struct bench_args, hashes), 1, 10000000, NULL},
	{"get-share", 0, OPT_NUMBER, "P",
		"percentage of lookups" OPT_DEFAULT(DEFAULT_GET_SHARE, ""),
		offsetof(struct bench_args, get_share), 0, 100, NULL},
	{"connections", 0, OPT_NUMBER, "N",
		"sockets, each with a thread" OPT_DEFAULT(DEFAULT_CONNECTIONS, ""),
		offsetof(struct bench_args, connections), 1, CONNECTIONS_MAX, NULL},
	{"depth", 0, OPT_NUMBER, "N",
		"requests in flight on each socket" OPT_DEFAULT(DEFAULT_DEPTH, ""),
		offsetof(struct bench_args, depth), 1, 1024, NULL},
	{},
};

static const struct bench_args defaults = {
	.seconds = DEFAULT_SECONDS,
	.hashes = DEFAULT_HASHES,
	.get_share = DEFAULT_GET_SHARE,
	.connections = DEFAULT_CONNECTIONS,
	.depth = DEFAULT_DEPTH,
};

struct bench {
	struct session *session;
	struct bench_args args;
	struct load_plan plan;
	struct dht_hash *hashes;
	struct load *loads; /* one for each connection */
	struct rng rng;
};

/* ---- Before and after ---- */

/* Generates random hashes. The seed is new for each run, so they do not collide with anybody
 * else's. */
static bool make_hashes(struct bench *b)
{
	uint64_t seed;

	b->hashes = calloc(b->args.hashes, sizeof(*b->hashes));
	if (!b->hashes || getrandom(&seed, sizeof(seed), 0) != sizeof(seed))
		return false;
	rng_init(&b->rng, seed);
	for (uint32_t i = 0; i < b->args.hashes; i++) {
		b->hashes[i].len = HASH_BYTES;
		for (size_t at = 0; at < HASH_BYTES; at += sizeof(uint64_t)) {
			uint64_t word = rng_u64(&b->rng);

			memcpy(b->hashes[i].bytes + at, &word, sizeof(word));
		}
	}
	return true;
}

/* Announces the hashes, so that the gets find something. */
static int populate(struct bench *b)
{
	const struct dht_put_options put = {.ttl_s = b->plan.ttl_s};
	struct progress progress;
	int err;

	if (connect_open(b->session) != 0)
		return b->session->console.fault.status;
	session_progress(b->session, &progress, "announcing");
	err = dht_put(b->session->dht, b->hashes, b->args.hashes, &put, NULL, NULL);
	progress_end(&progress);
	return err ? connect_fault(b->session, err) : 0;
}

/* Withdraws the hashes. The base protocol (--base) cannot withdraw, so there they just expire. */
static void tidy(struct bench *b)
{
	const struct dht_put_options put = {};
	struct progress progress;

	if (b->session->flags.base)
		return;
	session_progress(b->session, &progress, "withdrawing");
	dht_drop(b->session->dht, b->hashes, b->args.hashes, &put, NULL);
	progress_end(&progress);
}

/* ---- The run ---- */

static int open_loads(struct bench *b)
{
	struct dht_options chosen;
	struct named_key key;
	int err = 0;

	b->loads = calloc(b->args.connections, sizeof(*b->loads));
	if (!b->loads)
		return connect_fault(b->session, DHT_ERR_MEMORY);
	if (connect_options(b->session, &key, &chosen) != 0)
		return b->session->console.fault.status;
	chosen.window = b->args.depth;
	for (uint32_t i = 0; i < b->args.connections && !err; i++) {
		b->loads[i].plan = &b->plan;
		rng_init(&b->loads[i].rng, rng_u64(&b->rng));
		err = dht_open(&b->loads[i].dht, &chosen);
	}
	explicit_bzero(&key, sizeof(key));
	return err ? connect_fault(b->session, err) : 0;
}

static void run_loads(struct bench *b)
{
	pthread_t threads[CONNECTIONS_MAX];
	uint32_t started = 0;

	while (started < b->args.connections &&
		pthread_create(&threads[started], NULL, load_run, &b->loads[started]) == 0)
		started++;
	if (started < b->args.connections)
		console_note(&b->session->console,
			"using only %u connections: cannot start more threads", started);
	while (started > 0)
		pthread_join(threads[--started], NULL);
}

/* Adds the results of all connections into b->loads[0], and returns it. */
static const struct load *sum(const struct bench *b)
{
	struct load *first = &b->loads[0];

	for (uint32_t i = 1; i < b->args.connections; i++) {
		const struct load *l = &b->loads[i];

		for (int o = 0; o < LOAD_OPERATIONS; o++)
			histogram_merge(&first->latency_ns[o], &l->latency_ns[o]);
		if (first->errors == 0)
			first->first_error = l->first_error;
		first->errors += l->errors;
		if (l->run_ns > first->run_ns)
			first->run_ns = l->run_ns;
	}
	return first;
}

/* ---- The result ---- */

/* Each percentile has two columns: this one with a unit for tables, and a bare number for plain
 * output. */
#define PERCENTILE(key_, title_)                                                                   \
	{.key = key_, .title = title_, .right = true, .only = OUTPUT_TABLE, .value = cell_micros}

static const struct column columns[] = {
	{.key = "operation", .title = "OPERATION"},
	{.key = "requests", .title = "REQUESTS", .right = true},
	{.key = "requestsPerSecond", .title = "PER SECOND", .right = true},
	PERCENTILE("p50Microseconds", "P50"),
	PERCENTILE("p90Microseconds", "P90"),
	PERCENTILE("p99Microseconds", "P99"),
	PERCENTILE("p999Microseconds", "P99.9"),
	PERCENTILE("maxMicroseconds", "MAX"),
	{.key = "p50Microseconds", .only = OUTPUT_PLAIN},
	{.key = "p90Microseconds", .only = OUTPUT_PLAIN},
	{.key = "p99Microseconds", .only = OUTPUT_PLAIN},
	{.key = "p999Microseconds", .only = OUTPUT_PLAIN},
	{.key = "maxMicroseconds", .only = OUTPUT_PLAIN},
	{},
};

static const struct {
	const char *key;
	uint32_t part;
} percentiles[] = {{"p50Microseconds", 5000}, {"p90Microseconds", 9000}, {"p99Microseconds", 9900},
	{"p999Microseconds", 9990}, {"maxMicroseconds", 10000}};

static json_t *operation_json(const char *name, const struct histogram *h, uint64_t run_ns)
{
	double per_second = (double)h->total * 1e9 / (double)(run_ns ? run_ns : 1);
	json_t *row = json_pack("{s:s, s:I, s:I}", "operation", name, "requests",
		(json_int_t)h->total, "requestsPerSecond", (json_int_t)per_second);

	for (size_t i = 0; i < countof(percentiles); i++)
		json_object_set_new(row, percentiles[i].key,
			json_integer(
				(json_int_t)(histogram_percentile(h, percentiles[i].part) / 1000)));
	return row;
}

static int show_bench(const struct bench *b, const struct load *all)
{
	struct session *s = b->session;
	json_t *results = json_array();
	struct dht_trip trip;

	dht_last_trip(s->dht, &trip);
	if (b->args.get_share > 0)
		json_array_append_new(
			results, operation_json("get", &all->latency_ns[LOAD_GET], all->run_ns));
	if (b->args.get_share < 100)
		json_array_append_new(
			results, operation_json("put", &all->latency_ns[LOAD_PUT], all->run_ns));
	return render_rows(&s->console, columns, "results",
		json_pack("{s:o, s:I, s:I, s:I, s:I, s:o}", "server", text_json(trip.server),
			"connections", (json_int_t)b->args.connections, "depth",
			(json_int_t)b->args.depth, "durationMilliseconds",
			(json_int_t)(all->run_ns / 1000000), "errors", (json_int_t)all->errors,
			"results", results),
		all->errors > 0 ? EXIT_PARTIAL : EXIT_DONE);
}

static int bench(struct bench *b)
{
	const struct load *all;
	int status;

	if (populate(b) != 0 || open_loads(b) != 0)
		return b->session->console.fault.status;
	run_loads(b);
	all = sum(b);
	tidy(b);
	if (all->latency_ns[LOAD_GET].total + all->latency_ns[LOAD_PUT].total == 0)
		return connect_fault(b->session, all->first_error);
	status = show_bench(b, all);
	if (all->errors > 0)
		console_note(&b->session->console, "%lu requests failed; the first: %s",
			(unsigned long)all->errors, dht_strerror(all->first_error));
	session_trip(b->session);
	return status;
}

static int bench_run(const struct invocation *v)
{
	struct bench b = {.session = v->context, .args = *(struct bench_args *)v->args};
	int status;

	if (!make_hashes(&b)) {
		free(b.hashes);
		return connect_fault(b.session, DHT_ERR_SYSTEM);
	}
	b.plan = (struct load_plan){
		.hashes = b.hashes,
		.hash_count = b.args.hashes,
		.get_percent = b.args.get_share,
		.depth = b.args.depth,
		.duration_ms = b.args.seconds * 1000,
		.ttl_s = b.args.seconds + SPARE_TTL_S,
	};
	status = bench(&b);
	for (uint32_t i = 0; b.loads && i < b.args.connections; i++)
		dht_close(b.loads[i].dht);
	free(b.loads);
	free(b.hashes);
	return status;
}

const struct subcommand cmd_bench = {
	.name = "bench",
	.summary = "measure a server's request rate and latency",
	.brief = "measure a server",
	.notes = "First announces random hashes for this machine, and withdraws them at the end.\n"
		 "A request is one hash; the library may put several in a datagram.\n"
		 "Plain output: operation, requests, per second, and p50 p90 p99 p99.9 max in\n"
		 "microseconds. Exit status: 0 done, 7 some requests failed.",
	.options = {options},
	.args_size = sizeof(struct bench_args),
	.defaults = &defaults,
	.example = "dht -S 192.0.2.11 bench --seconds 10s",
	.run = bench_run,
};
