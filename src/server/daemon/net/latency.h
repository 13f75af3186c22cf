/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * latency: a histogram of request latency.
 *
 * Latency is measured from when a worker has read the request until the reply has been sent, so it
 * includes waiting for other servers and the disk. Requests without a reply (PUT, and dropped ones)
 * do not count, nor do the watchdog's probes.
 *
 * Each worker has its own histogram (one writer, so adding is a plain store). A reader adds up
 * those of all workers. They start at zero with the process and are never reset.
 */
#ifndef DHT_DAEMON_NET_LATENCY_H
#define DHT_DAEMON_NET_LATENCY_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "core/io/outbox.h"

/* Bucket i counts latencies up to latency_bound_us(i) that are in no earlier bucket. The last one
 * counts all above 4.2 s. */
#define LATENCY_BUCKETS 21

struct latency {
	alignas(64) _Atomic(uint64_t) buckets[LATENCY_BUCKETS];
	_Atomic(uint64_t) sum_us;
};

/* The sum of several workers' histograms. Starts as all zero. */
struct latency_sum {
	uint64_t buckets[LATENCY_BUCKETS];
	uint64_t count, sum_us;
};

/* A bucket's upper bound: 8 µs for the first, doubling with each, and UINT64_MAX for the last. */
uint64_t latency_bound_us(size_t bucket);

/* Records the latency of the replies among `sent`, which were sent at now_us. Only the thread that
 * owns l may call it. */
void latency_note(struct latency *l, const struct outgoing *sent, size_t count, uint64_t now_us);

void latency_add(struct latency_sum *sum, const struct latency *l);

#endif
