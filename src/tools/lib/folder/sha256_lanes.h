/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sha256_lanes: SHA-256 for the contents of files, by the fastest path that the CPU has.
 *
 * One SHA-256 computation is serial, so a CPU is faster if it interleaves several. Each of them is
 * called a lane. On a CPU with SHA instructions, each instruction waits for the result of the
 * previous one, and a second computation uses that idle time. A CPU that lacks those instructions
 * but has AVX2 runs eight computations side by side in its vector registers. The library Nettle
 * offers neither. Both paths exist only on x86-64. All other CPUs use Nettle, with one lane.
 *
 * The states are Nettle's (base/sha256.h), and all paths give the same results. Any thread may call
 * any function.
 */
#ifndef DHT_FOLDER_SHA256_LANES_H
#define DHT_FOLDER_SHA256_LANES_H

#include "base/sha256.h"

#define SHA256_LANES_MAX 8

/* The fastest first. */
enum sha256_path {
	SHA256_BY_SHA,
	SHA256_BY_AVX512,
	SHA256_BY_AVX2,
	SHA256_BY_NETTLE,
	SHA256_PATHS
};

/* For tests: uses this implementation from now on. Returns false if the CPU cannot run it. No lanes
 * may be busy. */
bool sha256_use(enum sha256_path path);

/* Like sha256_update(). It is faster on a CPU with AVX2 that has no SHA instructions. */
void sha256_add(struct sha256_ctx *state, size_t len, const uint8_t *data);

/* ---- Computations of equal length ---- */

/* How many computations this CPU advances best at once: 1, 2 or 8. */
size_t sha256_lanes_count(void);

/* Like sha256_add() for each of `count` states and its data. `count` is at most
 * sha256_lanes_count(). If it is above 1, `len` and the bytes that each state has taken so far are
 * multiples of SHA256_BLOCK_SIZE. */
void sha256_lanes_update(
	size_t count, struct sha256_ctx *states, const uint8_t *const *data, size_t len);

/* ---- Computations of any length, in lanes that are filled again as they end ---- */

/* It starts as zeros. */
struct sha256_lanes {
	size_t busy; /* the first `busy` lanes have work */
	void *owners[SHA256_LANES_MAX];
	struct sha256_ctx states[SHA256_LANES_MAX];
	const uint8_t *data[SHA256_LANES_MAX];
	size_t left[SHA256_LANES_MAX];
};

/* Starts hashing the data in a free lane, which borrows it until the lane ends. `state` is copied.
 * The number of bytes that it has hashed so far must be a multiple of SHA256_BLOCK_SIZE. */
void sha256_lanes_begin(struct sha256_lanes *l, void *owner, const struct sha256_ctx *state,
	const uint8_t *data, size_t len);

/* Advances all lanes until the shortest ends, and frees that lane. Returns its owner, and writes
 * its state. A lane has to be busy. */
void *sha256_lanes_end(struct sha256_lanes *l, struct sha256_ctx *state);

#endif
