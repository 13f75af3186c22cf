/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * loop: the event loop of the main thread, for signals, systemd and the end of the process.
 *
 * SIGTERM, SIGINT or an EXIT with the right password ends the loop. SIGHUP reads the configuration
 * again, SIGUSR1 logs the counters, SIGUSR2 announces that the next stop is a restart. Every few
 * seconds the loop asks its owner for a line about the state, and sends it to systemd as STATUS=.
 * Other modules of the main thread (the control socket, the watchdog) add their own event sources.
 */
#ifndef DHT_DAEMON_SERVICE_LOOP_H
#define DHT_DAEMON_SERVICE_LOOP_H

#include <systemd/sd-event.h>

#define LOOP_TICK_S   5
#define LOOP_NOTICE_S 10 /* how long a SIGUSR2 (a restart announcement) stays valid */

/* The owner's callbacks. */
struct loop_calls {
	void (*show_stats)(void *owner);
	void (*reload)(void *owner);
	/* Called every LOOP_TICK_S. Returns one line about the present state, valid until the next
	 * call; NULL: nothing to say. */
	const char *(*tick)(void *owner);
	void *owner;
};

struct loop;

/* Call this first in the program. It blocks SIGHUP, SIGUSR1 and SIGUSR2, so that they stay pending
 * until loop_new() instead of killing the process. */
void loop_expect(void);

/* Blocks the loop's signals in this thread, so call it before starting other threads, which inherit
 * the mask. A write to the eventfd exit_fd ends the loop. calls is copied. Returns NULL with errno
 * on failure. */
struct loop *loop_new(const struct loop_calls *calls, int exit_fd);
void loop_free(struct loop *l);

/* For other modules' event sources. Valid as long as the loop. */
sd_event *loop_event(const struct loop *l);

/* Ends the loop as SIGTERM does, once the events that are ready now have been handled. reason is
 * logged. */
void loop_stop(struct loop *l, const char *reason);

/* Whether a SIGUSR2 has announced a restart within the last LOOP_NOTICE_S. */
bool loop_has_notice(const struct loop *l);

/* Runs until something ends the loop. 0, or a negative errno value. */
int loop_run(struct loop *l);

#endif
