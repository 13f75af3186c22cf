/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pause: detects that the whole process was paused, and corrects the arrival time of datagrams for
 * that.
 *
 * The kernel timestamps each datagram. But a paused virtual machine's kernel is paused too:
 * datagrams queue up outside it, and get their timestamps when it resumes. So a datagram whose
 * timestamp is within PAUSE_AROUND_US of the end of a pause may be older by the length of that
 * pause.
 *
 * Workers wake regularly, so a period in which none has run is a pause. A pause during which the
 * machine's clocks also stop cannot be detected. Any thread may call these functions. They read no
 * clock.
 */
#ifndef DHT_DAEMON_NET_PAUSE_H
#define DHT_DAEMON_NET_PAUSE_H

#include <stdatomic.h>
#include <stdint.h>

#include "core/serve/server.h"

#define PAUSE_MIN_US    UINT64_C(400000)
#define PAUSE_AROUND_US UINT64_C(250000)

/* After a pause of this length a corrected arrival is vague. libdht may have moved to a new port
 * meanwhile (client/port.c), so its next write may reach another worker than the one before. */
#define PAUSE_LONG_US UINT64_C(5000000)

/* All times are CLOCK_BOOTTIME, in microseconds. */
struct pause {
	_Atomic(uint64_t) awake_us;          /* when a worker last ran, roughly */
	_Atomic(uint64_t) end_us, length_us; /* of the last pause; 0: there was none */
};

/* Starts detecting pauses from now_us on. */
void pause_init(struct pause *p, uint64_t now_us);

/* Workers call this whenever they run. A long gap since the last call is recorded as a pause. */
void pause_note(struct pause *p, uint64_t now_us);

/* Estimates when a datagram really arrived. wall_us is its kernel timestamp, and ago_us how long
 * before now_us that was. Returns all zero if the datagram has waited no longer than
 * ARRIVAL_LATE_US. */
struct arrival pause_arrival(
	const struct pause *p, uint64_t now_us, uint64_t wall_us, uint64_t ago_us);

/* Whether a pause ended so recently that even a datagram with a fresh timestamp may have waited. */
bool pause_is_recent(const struct pause *p, uint64_t now_us);

#endif
