/* SPDX-License-Identifier: BSD-2-Clause */
/* bytes: contents for the files of a test. */
#ifndef DHT_TESTS_CODING_BYTES_H
#define DHT_TESTS_CODING_BYTES_H

#include <stddef.h>
#include <stdint.h>

#define KIB ((size_t)1 << 10)
#define MIB ((size_t)1 << 20)

/* Bytes that do not shrink. The values in test_chunk.c depend on this generator. */
static inline void fill_noise(uint8_t *data, size_t len, uint32_t seed)
{
	for (size_t i = 0; i < len; i++) {
		seed = seed * 1664525 + 1013904223;
		data[i] = (uint8_t)(seed >> 24);
	}
}

#endif
