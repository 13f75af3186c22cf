/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * recent: remembers recently executed requests, so that a duplicate is not executed twice.
 *
 * It is a set of keyed fingerprints of (source, transaction id, …) with timestamps, in memory of a
 * fixed size: rows of 8 slots of 8 bytes (40 bits of fingerprint, 24 of time in 1/16 s). A full row
 * evicts its oldest entry. So the set covers its time window, or about the last RECENT_SLOTS
 * requests if those are fewer. A false positive happens once in 2^37 lookups. Lookups take no lock;
 * adding takes one of many. If two workers add the same fingerprint at once, one of them learns
 * that it was there.
 */
#ifndef DHT_CORE_GATE_RECENT_H
#define DHT_CORE_GATE_RECENT_H

#include <stddef.h>
#include <stdint.h>

#define RECENT_SLOTS         (1u << 18)
#define RECENT_WINDOW_MAX_MS (24 * 3600 * 1000)

struct recent;

/* Creates a set whose entries expire after window_ms, up to RECENT_WINDOW_MAX_MS. Returns NULL if
 * memory runs out. */
struct recent *recent_new(const uint8_t secret[static 16], uint32_t window_ms);
void recent_free(struct recent *r);

/* A fingerprint of some bytes under the set's secret. */
uint64_t recent_fingerprint(const struct recent *r, const void *data, size_t len);

bool recent_has(const struct recent *r, uint64_t fingerprint, uint64_t mono_ms);

/* Adds a fingerprint. Returns false if it was already in the set. */
bool recent_add(struct recent *r, uint64_t fingerprint, uint64_t mono_ms);

#endif
