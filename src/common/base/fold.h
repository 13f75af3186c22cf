/* SPDX-License-Identifier: BSD-2-Clause */
/* fold: XORs the two halves of a product, the step of Wang Yi's wyhash. Pure. */
#ifndef DHT_BASE_FOLD_H
#define DHT_BASE_FOLD_H

#include <stdint.h>

static inline uint64_t fold64(uint64_t a, uint64_t b)
{
	__uint128_t product = (__uint128_t)a * b;

	return (uint64_t)product ^ (uint64_t)(product >> 64);
}

#endif
