/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * warden: checks the password of an EXIT, away from the workers.
 *
 *     worker ── warden_try() ──▶ a few places ──▶ the warden's thread: Argon2 ──▶ eventfd
 *
 * Argon2 takes a good part of a second and much memory on purpose, so it runs in a thread of its
 * own. Each source (an IPv4 address or an IPv6 /64) has one try a second and one place in the
 * queue, so that a source with wrong passwords keeps no other out. In all, WARDEN_PLACES tries a
 * second are accepted; the rest is refused unchecked. No try ever makes a worker wait. Passwords
 * are wiped once they have been checked.
 *
 * The thread also runs while no password is set, because one may be set at any time. It gives a
 * sign of life, and excuses itself for WARDEN_LOOK_MAX_S while it checks a password.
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

/* Starts the thread. password: an Argon2 string, or plain text of 1 to SECRET_PASSWORD_MAX bytes;
 * copied. NULL: every try is refused. right: an eventfd, written to when the right password came.
 * NULL with errno. */
struct warden *warden_start(const char *password, int right);

/* Waits for a check that is under way. NULL does nothing. */
void warden_stop(struct warden *w);

/* Sets another password (as in warden_start()), or none. A check that is under way still uses the
 * old one. For the main thread. */
void warden_set_password(struct warden *w, const char *password);

/* Hands in a password that came from `from`; it is copied. False when it is refused unchecked. */
bool warden_try(struct warden *w, struct span password, const struct addr *from, uint64_t mono_ms);

/* Counts the right passwords (as requests) and the wrong ones. */
const struct stats *warden_stats(const struct warden *w);

/* Its sign of life. */
const struct heartbeat *warden_heartbeat(const struct warden *w);

/* Logs an EXIT that was dropped for its source; not more often than a log gate allows. */
void warden_tell_unproven(struct warden *w, const struct addr *from, uint64_t mono_ms);

#endif
