/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/notify.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>

#include "sys/thread.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static char texts[NOTIFY_KINDS][1024];
static unsigned due; /* a bit for each kind */
static bool has_thread, is_sending;

/* Call this with the lock. */
static void send_due(void)
{
	char text[sizeof(texts[0])];

	for (is_sending = true; due != 0;) {
		strcpy(text, texts[ffs((int)due) - 1]);
		due &= due - 1;
		pthread_mutex_unlock(&lock);
		sd_notify(0, text);
		pthread_mutex_lock(&lock);
	}
	is_sending = false;
	pthread_cond_broadcast(&changed);
}

[[noreturn]] static void *run_sender(void *)
{
	thread_name("notify");
	for (pthread_mutex_lock(&lock);; pthread_cond_wait(&changed, &lock))
		send_due();
}

void notify_send(enum notify_kind kind, const char *format, ...)
{
	char text[sizeof(texts[0])];
	struct timespec end;
	pthread_t thread;
	va_list args;

	if (!getenv("NOTIFY_SOCKET"))
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_sec++;
	pthread_mutex_lock(&lock);
	if (kind != NOTIFY_STATUS || strcmp(texts[kind], text) != 0)
		due |= 1U << kind;
	strcpy(texts[kind], text);
	has_thread = has_thread || thread_start(&thread, run_sender, nullptr) == 0;
	if (!has_thread)
		send_due(); /* at the limit of tasks, READY=1 must still arrive */
	pthread_cond_broadcast(&changed);
	while (kind > NOTIFY_STATUS && (due != 0 || is_sending) &&
		pthread_cond_clockwait(&changed, &lock, CLOCK_MONOTONIC, &end) == 0)
		continue;
	pthread_mutex_unlock(&lock);
}
