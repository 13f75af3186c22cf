/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reload_signal: how a running `dht share` is asked to read its settings again.
 *
 *     kill -HUP             ── SIGHUP ───▶  the result is only in the log
 *     dht share --reload    ── SIGRTMIN ─▶
 *                           ◀─ SIGURG ────  with the exit status as its value
 *
 * A real-time signal is queued, so each request gets its answer. A process ignores SIGURG by
 * default, so an answer that comes too late harms nobody.
 */
#ifndef DHT_SHARE_RELOAD_SIGNAL_H
#define DHT_SHARE_RELOAD_SIGNAL_H

#include <sys/types.h>

#include "cli/fault.h"

/* Blocks the signals that ask for a reload, and returns a signalfd for them, or -1 with errno. With
 * `hangup` SIGHUP is one of them, and is taken out of `interrupts`, from interrupt_open(). */
int reload_signal_open(int interrupts, bool hangup);

/* Reads a request from that descriptor. Returns the process that waits for the answer, or 0. */
pid_t reload_signal_take(int fd);

/* Tells that process the result, an exit status. Does nothing if asker is 0. */
void reload_signal_answer(pid_t asker, int status);

/* Asks the process to reload, and waits for the result. Returns 0, or the exit status of the error
 * in f. */
int reload_signal_ask(pid_t pid, struct fault *f);

#endif
