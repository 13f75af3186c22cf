/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * version: says which of two copies of a record is the newer.
 *
 * A hybrid logical clock (Kulkarni et al., 2014) in one number:
 *
 *     63           20 19        3  2   1   0
 *     | wall ms (44) | count (17) | P | S | W |
 *
 * The clock follows the wall clock (until the year 2527), never goes back when that does, and is
 * above every version that it was shown.
 *
 * When two servers change one record at the same moment, they must not make the same *stamp* (a
 * version without its flags), or each would take the other's change for its own. So each server
 * draws its own numbers: in each millisecond its count begins somewhere in the first quarter, and
 * goes on in steps of 16 to 239. After a version of another server, all servers whose clocks are
 * behind would go on from the same number, so each first leaps ahead by up to a sixteenth of the
 * count. On average that leaves more than 750 stamps for a millisecond, before the clock borrows
 * from the next one. But if servers alternate, each making a stamp after the previous one's
 * version, every stamp costs a leap: with more than about 30 of them in a millisecond, the versions
 * run ahead of the servers' clocks.
 *
 * W says that the record was withdrawn. It is the lowest bit, so a withdrawal wins against an
 * announcement with the very same stamp, on every server alike.
 *
 * S says 'shortened': the record replaced a copy that would have lived longer, so such copies on
 * other servers may outlive it. S is a note about a version, not a part of it. Versions are
 * compared without it, by version_order().
 *
 * P ('partial' in PROTOCOL.md) marks a leecher: a provider that is still downloading the content.
 * It is a part of the version.
 *
 * One clock serves all workers of a server (an atomic, touched once for each change).
 */
#ifndef DHT_CORE_TABLE_VERSION_H
#define DHT_CORE_TABLE_VERSION_H

#include <stdatomic.h>
#include <stdint.h>

#define VERSION_WALL_SHIFT 20

struct version_clock {
	_Atomic(uint64_t) last;
	uint64_t salt; /* random per server; seeds the steps */
};

void version_clock_init(struct version_clock *c, uint64_t salt);

/* Returns a new version that is above every earlier one, with its three flag bits clear. */
uint64_t version_next(struct version_clock *c, uint64_t wall_ms);

/* Returns a version for a past moment, for a change that was delayed. A later wall_us gives a
 * higher version. */
uint64_t version_past(struct version_clock *c, uint64_t wall_us);

/* Advances the clock past another server's version, so that our later versions are above it. */
void version_observe(struct version_clock *c, uint64_t version);

/* Returns the version without the 'shortened' flag S, which comparisons must ignore. */
static inline uint64_t version_order(uint64_t version)
{
	return version & ~UINT64_C(2);
}

static inline bool version_is_withdrawal(uint64_t version)
{
	return version & 1;
}

static inline uint64_t version_withdrawal(uint64_t stamp)
{
	return stamp | 1;
}

/* The version of the tombstone that a record of this version leaves. */
static inline uint64_t version_tombstone(uint64_t version)
{
	return version_withdrawal(version_order(version));
}

/* Returns the version of a tombstone that deletes all older versions, but not this one, which must
 * not be a withdrawal. It is for a server that finds the record expired, but whose clock may be
 * wrong. */
static inline uint64_t version_tombstone_before(uint64_t version)
{
	return version_withdrawal((version & ~UINT64_C(3)) - 4);
}

static inline bool version_is_leecher(uint64_t version)
{
	return version & 4;
}

static inline uint64_t version_leecher(uint64_t stamp)
{
	return stamp | 4;
}

static inline bool version_is_shortened(uint64_t version)
{
	return version & 2;
}

static inline uint64_t version_shortened(uint64_t version)
{
	return version | 2;
}

/* The lowest version of this moment. */
static inline uint64_t version_at(uint64_t wall_ms)
{
	return wall_ms << VERSION_WALL_SHIFT;
}

static inline uint64_t version_wall_ms(uint64_t version)
{
	return version >> VERSION_WALL_SHIFT;
}

#endif
