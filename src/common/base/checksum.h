/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * checksum: a fast 64-bit checksum, for megabytes at a time.
 *
 * It finds accidents (a flipped bit, a write that was cut off), not attacks: anybody who can change
 * the bytes can also change the sum. Like Wang Yi's wyhash, it multiplies words and XORs the halves
 * of each product; its constants are digits of pi. It has two accumulators, which the CPU computes
 * in parallel. The result is the same on all machines.
 */
#ifndef DHT_BASE_CHECKSUM_H
#define DHT_BASE_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

uint64_t checksum64(const void *data, size_t len);

#endif
