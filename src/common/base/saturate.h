/* SPDX-License-Identifier: BSD-2-Clause */
/* saturate: sums and products that stop at UINT64_MAX, which stands for "never" or "too much". */
#ifndef DHT_BASE_SATURATE_H
#define DHT_BASE_SATURATE_H

#include <stdckdint.h>
#include <stdint.h>

static inline uint64_t saturate_add(uint64_t a, uint64_t b)
{
	uint64_t sum;

	return ckd_add(&sum, a, b) ? UINT64_MAX : sum;
}

static inline uint64_t saturate_mul(uint64_t a, uint64_t b)
{
	uint64_t product;

	return ckd_mul(&product, a, b) ? UINT64_MAX : product;
}

#endif
