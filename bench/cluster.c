/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * cluster: measures simulated clusters of several sizes and prints a table in Markdown.
 *
 *     bench/cluster                         3, 10, 64, 100 and 1000 servers
 *     bench/cluster --loss 86400 1000       a day of lost datagrams at 1000 servers
 *     bench/cluster --quick 10              a few seconds, for ./check lint
 *
 * Progress goes to standard error. The column for 1000 servers needs about 10 GB and half an hour
 * of CPU time, the others together a quarter of an hour.
 *
 * The exit status is 1 if a limit below is missed, a request is lost, refused or answered wrongly,
 * a running server is declared dead, or the servers disagree about the owners of a partition.
 */
#include <getopt.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>

#include "scale.h"

#define SIZES_MAX 8

#define BYTES_MOST 4096   /* per server and second, up to 1000 servers */
#define PEAK_MOST  300000 /* the same in any one second, while servers crash and restart */
#define LOAD_MOST  1.1    /* the fullest server over the mean, up to LOAD_SIZE servers */
#define LOAD_SIZE  64
#define MOVES_MOST 1.05
#define HOPS_MOST  1

struct line {
	const char *text;
	void (*print)(const struct scale *x);
};

static int missed(const struct scale *x, bool is, const char *what)
{
	if (is)
		printf("MISSED at %" PRIu32 " servers: %s\n", x->servers, what);
	return is;
}

static int check(const struct scale *x)
{
	return missed(x, x->hops_most > HOPS_MOST, "hops") +
	       missed(x, x->lost || x->wrong || x->refused, "requests") +
	       missed(x, x->member_bytes > BYTES_MOST, "bytes") +
	       missed(x, x->change_peak > PEAK_MOST, "peak") +
	       missed(x, x->false_deaths > 0, "false deaths") +
	       missed(x, x->servers <= LOAD_SIZE && x->load > LOAD_MOST, "load") +
	       missed(x, x->join_moved > MOVES_MOST, "moves") + missed(x, !x->alike, "owners");
}

#define LINES(X)                                                                                   \
	X(hops, "hops per request: max / mean", "%u / %.2f", x->hops_most, x->hops_mean)           \
	X(requests, "requests traced / unanswered / answered wrongly", "%u / %u / %u",             \
		x->requests, x->lost, x->wrong)                                                    \
	X(bytes, "membership traffic, bytes/s per server: idle mean / idle peak", "%.0f / %u",     \
		x->member_bytes, x->calm_peak)                                                     \
	X(news, "… mean in the minute after all have joined", "%.0f", x->news_bytes)               \
	X(peak, "… peak while servers crash and restart", "%u", x->change_peak)                    \
	X(digests, "digest traffic, bytes/s per server when idle", "%.0f", x->digest_bytes)        \
	X(half, "crash detection, s: by half of the servers / mean / p99 / max",                   \
		"%.1f / %.1f / %.1f / %.1f", x->half_s, x->mean_s, x->p99_s, x->all_s)             \
	X(crashes, "… crashes", "%u", x->crashes)                                                  \
	X(loss, "with 5 % packet loss: hours / suspicions / false deaths",                         \
		"%.2f / %" PRIu64 " / %" PRIu64, x->loss_s / 3600.0, x->suspicions,                \
		x->false_deaths)                                                                   \
	X(load, "load, max over mean: partitions / records", "%.3f / %.3f", x->load,               \
		x->record_load)                                                                    \
	X(records, "… records announced / refused", "%" PRIu64 " / %" PRIu64, x->records,          \
		x->refused)                                                                        \
	X(join, "data moved by a join, over the minimum: partitions / records", "%.3f / %.3f",     \
		x->join_moved, x->join_pulled)                                                     \
	X(share, "… partitions over an equal share / max duration, s", "%.3f / %.1f",              \
		x->join_share, x->join_s)                                                          \
	X(leave, "the same for a leave: partitions / records / max duration, s",                   \
		"%.3f / %.3f / %.1f", x->leave_moved, x->leave_pulled, x->leave_s)                 \
	X(form, "time to settle after all start at once, s", "%.1f", x->form_s)                    \
	X(memory, "memory for membership, ring and a view, MB per server", "%.2f",                 \
		(double)x->memory / 1e6)

#define X(name, text, ...)                                                                         \
	static void print_##name(const struct scale *x)                                            \
	{                                                                                          \
		printf(__VA_ARGS__);                                                               \
	}
LINES(X)
#undef X

static const struct line lines[] = {
#define X(name, text, ...) {text, print_##name},
	LINES(X)
#undef X
};

static const char method[] =
	"The servers are dhtd's core in the simulator, with virtual time. So the same\n"
	"arguments give the same table on any machine, however busy it is. They have the\n"
	"default settings (3 replicas, a write quorum of 2, a heartbeat every second,\n"
	"suspicion after 5 s, death after 10 s, repair every 30 s), equal weights, no\n"
	"zones, and a cluster key. The network delays each datagram by 0.05 to 0.55 ms.\n"
	"Each column is one run: all servers start, 10 ms apart; they idle; the network\n"
	"loses 5 % of the datagrams; servers crash, one at a time, and restart empty;\n"
	"records are announced; requests are traced, one at a time; servers join and leave.\n"
	"\n"
	"The benchmark fails on more than 1 hop, a lost or wrong reply, a false death,\n"
	"membership traffic above 4096 bytes/s when idle or 300,000 at its peak, a load\n"
	"above 1.1 with up to 64 servers, or more than 1.05 times the minimum of data moved.\n"
	"\n"
	"- **Hops** are server-to-server requests in sequence, 0 if the server that the\n"
	"  client asks is an owner. Half of the requests announce 16 hashes, and an eighth\n"
	"  look up hashes that nobody has.\n"
	"- **Traffic** is what one server sends, encrypted, with 28 bytes for UDP and IPv4.\n"
	"  Digests are COMPARE, COMPARED and CONFIRM. Membership is everything else that\n"
	"  neither carries records nor asks for them. A peak is the highest second of any\n"
	"  server. After a restart, all others do their handshake with that server at\n"
	"  once.\n"
	"- **Idle** traffic is measured after a minute plus a second for each server, when\n"
	"  the gossip about the joins has ended.\n"
	"- **Crash detection** is the time until another server lists the crashed one as\n"
	"  dead, sampled every 50 ms. `cluster.drop_after` asks for 10 s.\n"
	"- A **false death** is a running server that another one has declared dead.\n"
	"- **Load** compares the fullest server with the mean. In a larger cluster each\n"
	"  server has fewer partitions, so chance matters more.\n"
	"  `bench/ring` shows the load in 100 other clusters of a given size.\n"
	"- **Data moved** is 1 at best: just what the server that joins or leaves owns. The\n"
	"  duration ends when all servers have deleted what they no longer own.\n";

static void print_table(const struct scale *all, size_t count)
{
	printf("| servers |");
	for (size_t i = 0; i < count; i++)
		printf(" %" PRIu32 " |", all[i].servers);
	printf("\n| --- |");
	for (size_t i = 0; i < count; i++)
		printf(" --- |");
	for (size_t line = 0; line < countof(lines); line++) {
		printf("\n| %s |", lines[line].text);
		for (size_t i = 0; i < count; i++) {
			printf(" ");
			lines[line].print(&all[i]);
			printf(" |");
		}
	}
	printf("\n");
}

static int usage(void)
{
	fprintf(stderr, "usage: cluster [--seed N] [--loss SECONDS] [--records N] [--quick] "
			"[SERVERS …]\n");
	return 2;
}

static bool parse(struct scale_conf *conf, int argc, char **argv)
{
	static const struct option options[] = {
		{"seed", required_argument, NULL, 's'},
		{"loss", required_argument, NULL, 'l'},
		{"records", required_argument, NULL, 'r'},
		{"quick", no_argument, NULL, 'q'},
		{},
	};
	int option;

	while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
		switch (option) {
		case 's': conf->seed = strtoull(optarg, NULL, 0); break;
		case 'l': conf->loss_s = (uint32_t)strtoul(optarg, NULL, 0); break;
		case 'r': conf->records = strtoull(optarg, NULL, 0); break;
		case 'q':
			conf->calm_s = conf->loss_s = 60;
			conf->crashes = conf->changes = 1;
			conf->requests = 20;
			conf->records = 4096;
			break;
		default: return false;
		}
	}
	return conf->records >= WORLD_HASHES;
}

int main(int argc, char **argv)
{
	struct scale_conf conf = {
		.seed = 1,
		.calm_s = 120,
		.crashes = 5,
		.changes = 3,
		.requests = 200,
		.records = 262144,
	};
	uint32_t sizes[SIZES_MAX] = {3, 10, 64, 100, 1000};
	struct scale all[SIZES_MAX];
	size_t count = 5;
	int misses = 0;

	if (!parse(&conf, argc, argv) || argc - optind > SIZES_MAX)
		return usage();
	if (argc > optind)
		count = (size_t)(argc - optind);
	for (size_t i = 0; optind + (int)i < argc; i++)
		sizes[i] = (uint32_t)strtoul(argv[optind + (int)i], NULL, 0);
	for (size_t i = 0; i < count; i++) {
		if (sizes[i] < 3 || sizes[i] + conf.changes > PLAN_FLEET_MAX)
			return usage();
		scale_measure(&conf, sizes[i], &all[i]);
	}
	print_table(all, count);
	printf("\nThe seed is %" PRIu64 ".\n%s", conf.seed, method);
	for (size_t i = 0; i < count; i++)
		misses += check(&all[i]);
	return misses > 0;
}
