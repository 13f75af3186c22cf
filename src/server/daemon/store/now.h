/* SPDX-License-Identifier: BSD-2-Clause */
/* now: reads the two clocks that the core needs to expire records and to store their times. */
#ifndef DHT_DAEMON_STORE_NOW_H
#define DHT_DAEMON_STORE_NOW_H

#include "core/io/now.h"
#include "sys/clock.h"

static inline struct now clock_now(void)
{
	return (struct now){
		.mono_us = clock_now_us(),
		.wall_ms = clock_wall_us() / 1000,
	};
}

#endif
