/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pace: ANNOUNCEs at a steady rate, whatever the server does (an open loop), or LOOKUPs.
 *
 *     pace IPV4 PORT RATE SECONDS HASHES [lookup]
 *
 * Each of HASHES hashes is announced in turn, RATE of them a second, for SECONDS; after the first
 * round these are refreshes. The time of an answer counts from when its request was due, not from
 * when it was sent, so that a server that stalls does not look better for it. Prints one line:
 * percentiles in microseconds, and how many requests were not answered. RATE 0: announces each hash
 * once, as fast as the server answers.
 */
#include "config.h"

#include <endian.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "traffic.h"

#define SOCKETS 8
#define BATCH   64
#define LATE_NS UINT64_C(3000000000)

/* The histogram of times: 64 buckets for each doubling. */
#define STEPS   64
#define BUCKETS (STEPS * 40)

static int fds[SOCKETS];
static bool looks_up;
static uint64_t counts[BUCKETS], answered, worst_ns;

static uint64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

static void send_batch(int fd, uint64_t first, unsigned n, uint64_t hashes)
{
	static uint8_t bytes[BATCH][TRAFFIC_ANNOUNCE_LEN];
	struct mmsghdr out[BATCH];
	struct iovec iov[BATCH];

	for (unsigned i = 0; i < n; i++) {
		iov[i].iov_base = bytes[i];
		iov[i].iov_len = (looks_up ? traffic_lookup : traffic_announce)(
			bytes[i], first + i, (first + i) % hashes);
		out[i].msg_hdr = (struct msghdr){.msg_iov = &iov[i], .msg_iovlen = 1};
	}
	(void)sendmmsg(fd, out, n, 0);
}

static unsigned bucket_of(uint64_t ns)
{
	unsigned shift = 0;

	while (ns >> shift >= 2 * STEPS)
		shift++;
	unsigned b = shift * STEPS + (unsigned)(ns >> shift);
	return b < BUCKETS ? b : BUCKETS - 1;
}

static uint64_t ns_of(unsigned bucket)
{
	if (bucket < 2 * STEPS)
		return bucket;
	return (uint64_t)(bucket % STEPS + STEPS) << (bucket / STEPS - 1);
}

static void note(uint64_t ns)
{
	counts[bucket_of(ns)]++;
	answered++;
	if (ns > worst_ns)
		worst_ns = ns;
}

/* Reads the answers that have arrived, and returns how many. step_ns 0: does not measure their
 * time. */
static int receive_batch(int fd, uint64_t start_ns, double step_ns)
{
	static uint8_t bytes[BATCH][64];
	struct mmsghdr in[BATCH];
	struct iovec iov[BATCH];

	for (unsigned i = 0; i < BATCH; i++) {
		iov[i] = (struct iovec){bytes[i], sizeof(bytes[i])};
		in[i].msg_hdr = (struct msghdr){.msg_iov = &iov[i], .msg_iovlen = 1};
	}
	int n = recvmmsg(fd, in, BATCH, MSG_DONTWAIT, NULL);
	uint64_t now = now_ns();
	for (int i = 0; i < n && step_ns > 0; i++) {
		uint64_t txid;
		memcpy(&txid, bytes[i] + 3, 8);
		uint64_t due = start_ns + (uint64_t)((double)be64toh(txid) * step_ns);
		note(now > due ? now - due : 0);
	}
	return n > 0 ? n : 0;
}

static bool receive_all(uint64_t start_ns, double step_ns)
{
	bool any = false;

	for (int i = 0; i < SOCKETS; i++)
		while (receive_batch(fds[i], start_ns, step_ns) > 0)
			any = true;
	return any;
}

static uint64_t pace(double rate, double seconds, uint64_t hashes)
{
	double step_ns = 1e9 / rate;
	uint64_t start = now_ns(), sent = 0, total = (uint64_t)(rate * seconds);

	while (sent < total) {
		uint64_t due = (uint64_t)((double)(now_ns() - start) / step_ns);
		while (sent < due && sent < total) {
			uint64_t left = (due < total ? due : total) - sent;
			unsigned n = left < BATCH ? (unsigned)left : BATCH;
			send_batch(fds[sent / BATCH % SOCKETS], sent, n, hashes);
			sent += n;
		}
		if (!receive_all(start, step_ns))
			nanosleep(&(struct timespec){.tv_nsec = 50000}, NULL);
	}
	for (uint64_t end = now_ns() + LATE_NS; answered < sent && now_ns() < end;)
		receive_all(start, step_ns);
	return sent;
}

/* Sends each batch again until the server has answered all of it. */
static bool fill(uint64_t hashes)
{
	for (uint64_t first = 0; first < hashes; first += BATCH) {
		unsigned n = hashes - first < BATCH ? (unsigned)(hashes - first) : BATCH, got = 0;
		for (int tries = 0; got < n; tries++) {
			struct pollfd p = {.fd = fds[0], .events = POLLIN};
			if (tries == 20)
				return false;
			send_batch(fds[0], first, n, hashes);
			for (got = 0; got < n && poll(&p, 1, 1000) == 1;)
				got += (unsigned)receive_batch(fds[0], 0, 0);
		}
	}
	return true;
}

static bool open_sockets(const char *ip, int port)
{
	for (int i = 0; i < SOCKETS; i++) {
		fds[i] = traffic_socket(ip, port);
		if (fds[i] < 0)
			return false;
	}
	return true;
}

static double percentile_us(double share)
{
	uint64_t wanted = (uint64_t)((double)answered * share), sum = 0;

	for (unsigned b = 0; b < BUCKETS; b++) {
		sum += counts[b];
		if (sum > wanted)
			return (double)ns_of(b) / 1000;
	}
	return (double)worst_ns / 1000;
}

int main(int argc, char **argv)
{
	looks_up = argc == 7 && strcmp(argv[6], "lookup") == 0;
	if (argc != 6 + looks_up || !open_sockets(argv[1], atoi(argv[2]))) {
		fprintf(stderr, "usage: pace IPV4 PORT RATE SECONDS HASHES [lookup]\n");
		return 2;
	}
	double rate = atof(argv[3]), seconds = atof(argv[4]);
	uint64_t hashes = strtoull(argv[5], NULL, 10);
	if (rate <= 0)
		return fill(hashes) ? 0 : 1;
	uint64_t sent = pace(rate, seconds, hashes);
	printf("{\"sent\": %" PRIu64 ", \"lost\": %" PRIu64 ", \"p50\": %.1f, \"p90\": %.1f, "
	       "\"p99\": %.1f, \"p999\": %.1f, \"max\": %.1f}\n",
		sent, sent - answered, percentile_us(0.5), percentile_us(0.9), percentile_us(0.99),
		percentile_us(0.999), (double)worst_ns / 1000);
	return 0;
}
