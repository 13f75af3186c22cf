/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * warden: verifies the password of an EXIT message, outside the worker threads.
 *
 *     worker ── warden_try() ──▶ a short queue ──▶ this module's thread: Argon2 ──▶ eventfd
 *
 * Argon2 deliberately takes much of a second and a lot of memory, so it runs in its own thread.
 * Each source (an IPv4 address or an IPv6 /64) gets one attempt per second and one slot in the
 * queue, so that a source with wrong passwords cannot lock others out. At most WARDEN_PLACES
 * attempts per second are accepted in all; the rest are refused unchecked. A worker never waits for
 * an attempt. Passwords are wiped once they have been checked.
 *
 * The thread also runs while no password is set, because a reload may set one. It has a heartbeat
 * for the watchdog, from which it is exempt for up to WARDEN_LOOK_MAX_S during a check.
 */
#ifndef DHT_DAEMON_NET_WARDEN_H
#define DHT_DAEMON_NET_WARDEN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "core/io/stats.h"
#include "sys/heartbeat.h"

#define WARDEN_INTERVAL_MS 1000
#define WARDEN_PLACES      8
#define WARDEN_LOOK_MAX_S  60

struct warden;

/* Starts the thread. password is an Argon2 hash, or plain text of 1 to SECRET_PASSWORD_MAX bytes,
 * and is copied. If it is NULL, every attempt is refused. The eventfd `right` is signalled when the
 * right password arrives. Returns NULL with errno on failure. */
struct warden *warden_start(const char *password, int right);

/* Stops the thread, after any check in progress, and frees w. w may be NULL. */
void warden_stop(struct warden *w);

/* Sets another password (as in warden_start()), or none. A check that is under way still uses the
 * old one. For the main thread. */
void warden_set_password(struct warden *w, const char *password);

/* Queues a copy of a password that came from `from`. Returns false if it is refused unchecked. */
bool warden_try(struct warden *w, struct span password, const struct addr *from, uint64_t mono_ms);

/* Counts the right passwords (as requests) and the wrong ones. */
const struct stats *warden_stats(const struct warden *w);

/* The thread's heartbeat, for the watchdog. */
const struct heartbeat *warden_heartbeat(const struct warden *w);

/* Logs, with a rate limit, that an EXIT was dropped because its source is not trusted. */
void warden_tell_unproven(struct warden *w, const struct addr *from, uint64_t mono_ms);

#endif
