/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * watchdog: tells systemd that the daemon is alive, as long as all its threads are.
 *
 *     every WatchdogSec / 10: has each thread's heartbeat moved, or is it excused?
 *                             has each worker answered what came to its real socket?
 *        yes ─▶ WATCHDOG=1, and a new round begins        no ─▶ look again soon, feed nothing
 *
 * systemd notices a hang when WATCHDOG=1 does not come any more. The last one may have been sent
 * just after the hang began. A round takes a tenth of WatchdogSec, so the restart is late by that
 * much at most.
 *
 * The watchdog runs in the main thread, so nothing is sent when that thread is stuck either. A
 * check that fails is repeated every WatchdogSec / 100. So a busy machine is late but not dead:
 * systemd restarts the daemon only when something has not moved for all of WatchdogSec. After half
 * of that time the log says which thread hangs, once until it moves again.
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
	const char *name; /* "worker-0", "warden" */
	const struct heartbeat *heartbeat;
	int worker; /* its number, for the probes; -1: it is no worker */
};

struct watchdog;

/* period_us: WATCHDOG_USEC, or 0 for a watchdog that does nothing. probes: NULL to send none.
 * watched is copied. feed has to send WATCHDOG=1 (in the daemon, with notify_passing()). NULL with
 * errno. */
struct watchdog *watchdog_new(sd_event *event, uint64_t period_us, const struct watched *watched,
	size_t count, struct probes *probes, void (*feed)(void *owner), void *owner);
void watchdog_free(struct watchdog *w);

/* WATCHDOG_USEC for this process (sd_watchdog_enabled(3)); 0: there is no watchdog. */
uint64_t watchdog_period_us(void);

#endif
