/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/store/storage_impl.h"
#include "sys/clock.h"

/* How long the watchdog tolerates a blocked disk call: in effect for ever. storage_state() reports
 * slow calls instead. */
#define EXCUSE_US (UINT64_C(24) * 3600 * 1000000)

void storage_hurry(struct storage *st)
{
	if (atomic_exchange(&st->poked, true))
		return;
	/* Taking the lock ensures that the thread either sleeps already or will still see `poked`.
	 * Signal after unlocking, so that it does not wake only to wait for the lock. */
	pthread_mutex_lock(&st->lock);
	pthread_mutex_unlock(&st->lock);
	pthread_cond_signal(&st->woken);
}

void storage_begin_wait(struct storage *st, const char *what)
{
	uint64_t now_us = clock_monotonic_us();

	heartbeat_excuse(&st->heartbeat, now_us + EXCUSE_US);
	pthread_mutex_lock(&st->lock);
	st->waiting_since_us = now_us;
	st->waiting_for = what;
	pthread_mutex_unlock(&st->lock);
}

void storage_end_wait(struct storage *st)
{
	pthread_mutex_lock(&st->lock);
	st->waiting_since_us = 0;
	pthread_mutex_unlock(&st->lock);
	heartbeat_tick(&st->heartbeat);
}
