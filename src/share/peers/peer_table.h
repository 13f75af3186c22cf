/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * peer_table: a cache of lookup results, and of how each provider has behaved.
 *
 * A file's providers are cached for PEER_FOUND_MS, and an empty result for PEER_NOBODY_MS. A
 * provider that does not respond, or lacks a file, is skipped for PEER_FAILED_MS. That time
 * doubles with each further failure, up to PEER_FAILED_MAX_MS. So a good provider that was late
 * once is soon asked again, and a dead one costs little. That a provider has responded late, or has
 * sent wrong bytes, is kept for PEER_HABIT_MS, and its speed for PACE_MEMORY_MS.
 *
 * All tables have a fixed size, and a new entry overwrites the one in its slot. The caller does the
 * locking, and passes the time in.
 */
#ifndef DHT_SHARE_PEERS_PEER_TABLE_H
#define DHT_SHARE_PEERS_PEER_TABLE_H

#include "base/keyed.h"
#include "share/peers/lookup.h"

#define PEER_ANSWERS       2048
#define PEER_FAILURES      4096
#define PEER_HABITS        1024
#define PEER_FOUND_MS      5000
#define PEER_NOBODY_MS     1000
#define PEER_FAILED_MS     10000
#define PEER_FAILED_MAX_MS 80000
#define PEER_HABIT_MS      600000 /* Kubernetes retries a pull after up to five minutes */

struct peer_table {
	uint8_t key[KEYED_KEY_LEN]; /* random, because untrusted clients choose the hashes */
	struct {
		uint8_t sha256[32];
		uint64_t until_ms; /* expiry; 0: the slot is empty */
		struct lookup_answer answer;
	} answers[PEER_ANSWERS];
	struct peer_table_failure {
		uint64_t fingerprint, until_ms;
		uint32_t span_ms;
		enum peer_error_kind kind;
		int code;
	} failures[PEER_FAILURES];
	struct peer_table_habit {
		uint64_t fingerprint, until_ms;
		uint64_t value; /* the latency of the late response in ms, or bytes per second */
	} late[PEER_HABITS], liars[PEER_HABITS], speeds[PEER_HABITS];
};

/* Looks up a cached answer. Returns false if there is none, or it has expired. */
bool peer_table_find(const struct peer_table *table, const uint8_t sha256[static 32],
	uint64_t now_ms, struct lookup_answer *out);
void peer_table_keep(struct peer_table *table, const uint8_t sha256[static 32], uint64_t now_ms,
	const struct lookup_answer *answer);

/* Records that a provider is to be skipped. sha256: for this file only; NULL: for all files, as it
 * does not respond. span_ms: for how long; 0: PEER_FAILED_MS, or longer after repeated
 * failures. */
void peer_table_failed(struct peer_table *table, const struct peer_error *e, const uint8_t *sha256,
	uint32_t span_ms, uint64_t now_ms);

/* Whether the provider failed lately, for this file or for all, and how. */
bool peer_table_fails(const struct peer_table *table, const struct addr *provider,
	const uint8_t sha256[static 32], uint64_t now_ms, struct peer_error *out);

/* Forgets the failures that have the code PEER_TOO_SLOW. */
void peer_table_pardon_slow(struct peer_table *table);

/* Records that a provider answered late, after took_ms. It is no longer skipped as silent. */
void peer_table_late(
	struct peer_table *table, const struct addr *provider, uint32_t took_ms, uint64_t now_ms);

/* The latency of the provider's last late response; 0 if there was none recently. */
uint32_t peer_table_lateness(
	const struct peer_table *table, const struct addr *provider, uint64_t now_ms);

void peer_table_lied(struct peer_table *table, const struct addr *provider, uint64_t now_ms);
bool peer_table_lies(const struct peer_table *table, const struct addr *provider, uint64_t now_ms);

/* peer_table_paced() stores a provider's measured speed. peer_table_pace() returns it, or all zeros
 * if there is none or it has expired. */
void peer_table_paced(
	struct peer_table *table, const struct addr *provider, const struct pace *pace);
struct pace peer_table_pace(
	const struct peer_table *table, const struct addr *provider, uint64_t now_ms);

/* Forgets answers and failures. */
void peer_table_clear(struct peer_table *table);

#endif
