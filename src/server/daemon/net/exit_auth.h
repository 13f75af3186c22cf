/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * exit_auth: verifies the password of an EXIT message, outside the worker threads.
 *
 *     worker ── exit_auth_try() ──▶ a short queue ──▶ this module's thread: Argon2 ──▶ eventfd
 *
 * Argon2 deliberately takes much of a second and a lot of memory, so it runs in its own thread.
 * Each source (an IPv4 address or an IPv6 /64) gets one attempt per second and one slot in the
 * queue, so that a source with wrong passwords cannot lock others out. At most EXIT_AUTH_PLACES
 * attempts per second are accepted in all; the rest are refused unchecked. A worker never waits for
 * an attempt. Passwords are wiped once they have been checked.
 *
 * The thread also runs while no password is set, because a reload may set one. It has a heartbeat
 * for the watchdog, from which it is exempt for up to EXIT_AUTH_LOOK_MAX_S during a check.
 */
#ifndef DHT_DAEMON_NET_EXIT_AUTH_H
#define DHT_DAEMON_NET_EXIT_AUTH_H

#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "core/io/stats.h"
#include "sys/heartbeat.h"

#define EXIT_AUTH_INTERVAL_MS 1000
#define EXIT_AUTH_PLACES      8
#define EXIT_AUTH_LOOK_MAX_S  60

struct exit_auth;

/* Starts the thread. password is an Argon2 hash, or plain text of 1 to SECRET_PASSWORD_MAX bytes,
 * and is copied. If it is NULL, every attempt is refused. The eventfd `right` is signalled when the
 * right password arrives. Returns NULL with errno on failure. */
struct exit_auth *exit_auth_start(const char *password, int right);

/* Stops the thread, after any check in progress, and frees w. w may be NULL. */
void exit_auth_stop(struct exit_auth *w);

/* Sets another password (as in exit_auth_start()), or none. A check that is under way still uses
 * the old one. For the main thread. */
void exit_auth_set_password(struct exit_auth *w, const char *password);

/* Queues a copy of a password that came from `from`. Returns false if it is refused unchecked. */
bool exit_auth_try(
	struct exit_auth *w, struct span password, const struct addr *from, uint64_t mono_ms);

/* Returns the thread's counters: EXIT messages with the right password (counted as requests), and
 * with a wrong one. */
const struct stats *exit_auth_stats(const struct exit_auth *w);

/* The thread's heartbeat, for the watchdog. */
const struct heartbeat *exit_auth_heartbeat(const struct exit_auth *w);

/* Logs, with a rate limit, that an EXIT was dropped because its source is not trusted. */
void exit_auth_tell_unproven(struct exit_auth *w, const struct addr *from, uint64_t mono_ms);

#endif
