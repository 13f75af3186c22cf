/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * watchdog: tells systemd that the daemon is alive, as long as all its threads are.
 *
 *   every WatchdogSec / 10: has each thread's heartbeat advanced, or has it announced a wait?
 *                           has each worker answered a probe sent to its real socket?
 *      yes ─▶ WATCHDOG=1, and a new round begins        no ─▶ send nothing, check again soon
 *
 * systemd notices a hang when WATCHDOG=1 stops arriving. The last one may have been sent just after
 * the hang began, so the restart is late by at most one round, a tenth of WatchdogSec.
 *
 * The watchdog runs in the main thread, so a hang of that thread stops the messages too. A failed
 * check is repeated every WatchdogSec / 100. So a busy machine only delays the message: systemd
 * restarts the daemon only if a thread makes no progress for all of WatchdogSec. After half of that
 * time the thread's name is logged, once per hang.
 *
 * Without WatchdogSec= (or outside systemd) the watchdog does nothing, and sends no probes.
 */
#ifndef DHT_DAEMON_SERVICE_WATCHDOG_H
#define DHT_DAEMON_SERVICE_WATCHDOG_H

#include <stddef.h>
#include <stdint.h>
#include <systemd/sd-event.h>

#include "daemon/net/probe.h"
#include "sys/heartbeat.h"

#define WATCHDOG_ROUNDS 10

/* A thread to watch. Its name and heartbeat are borrowed. */
struct watched {
	const char *name; /* the thread's name, such as "worker-0" */
	const struct heartbeat *heartbeat;
	int worker; /* the worker's index, for the probes; -1 for other threads */
};

struct watchdog;

/* period_us is WATCHDOG_USEC, or 0 to disable the watchdog. probes may be NULL. watched is copied.
 * The callback feed must send WATCHDOG=1. Returns NULL with errno on failure. */
struct watchdog *watchdog_new(sd_event *event, uint64_t period_us, const struct watched *watched,
	size_t count, struct probes *probes, void (*feed)(void *owner), void *owner);
void watchdog_free(struct watchdog *w);

/* Returns WATCHDOG_USEC for this process (sd_watchdog_enabled(3)), or 0 if there is no watchdog. */
uint64_t watchdog_period_us(void);

#endif
