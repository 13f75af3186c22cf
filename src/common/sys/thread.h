/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * thread: starts threads with the right signal mask, and names them.
 *
 * New threads block all signals, so that the main thread receives them. The exceptions are the
 * signals of a crash (SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS). So the SIGABRT
 * that systemd sends to a hung daemon kills it as long as any thread can still run.
 */
#ifndef DHT_SYS_THREAD_H
#define DHT_SYS_THREAD_H

#include <pthread.h>

/* The kernel's limit for a thread's name, including the NUL. */
#define THREAD_NAME_MAX 16

/* Like pthread_create(), but returns 0, or -1 with errno. */
int thread_start(pthread_t *thread, void *(*run)(void *arg), void *arg);

/* Names the calling thread, for ps, top and gdb; cut to THREAD_NAME_MAX. */
[[gnu::format(printf, 1, 2)]] void thread_name(const char *format, ...);

/* Leaves the calling thread about a tenth of a CPU that others compete for. It cannot be undone.
 * A nice value counts only within one scheduling group. Where the CPU controller gives each service
 * or container its own group, the thread does not yield to the other ones. */
void thread_lower_priority(void);

/* Like pthread_cond_init(), for deadlines by CLOCK_MONOTONIC. */
void thread_cond_init(pthread_cond_t *cond);

#endif
