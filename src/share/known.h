/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * known: the finder's cache.
 *
 * A file's providers are cached for KNOWN_FOUND_MS, and an empty result for KNOWN_NOBODY_MS. A
 * provider that does not respond, or lacks a file, is skipped for KNOWN_FAILED_MS. That time
 * doubles with each further failure, up to KNOWN_FAILED_MAX_MS. So a good provider that was late
 * once is soon asked again, and a dead one costs little. That a provider has responded late, or has
 * sent wrong bytes, is kept for KNOWN_HABIT_MS.
 *
 * All tables have a fixed size, and a new entry overwrites the one in its slot. The caller does the
 * locking, and passes the time in.
 */
#ifndef DHT_SHARE_KNOWN_H
#define DHT_SHARE_KNOWN_H

#include "base/keyed.h"
#include "share/finder.h"

#define KNOWN_ANSWERS       2048
#define KNOWN_FAILURES      4096
#define KNOWN_HABITS        1024
#define KNOWN_FOUND_MS      5000
#define KNOWN_NOBODY_MS     1000
#define KNOWN_FAILED_MS     10000
#define KNOWN_FAILED_MAX_MS 80000
#define KNOWN_HABIT_MS      600000 /* Kubernetes retries a pull after up to five minutes */

struct known {
	uint8_t key[KEYED_KEY_LEN]; /* random, because untrusted clients choose the hashes */
	struct {
		uint8_t sha256[32];
		uint64_t until_ms; /* expiry; 0: the slot is empty */
		struct finder_answer answer;
	} answers[KNOWN_ANSWERS];
	struct known_failure {
		uint64_t fingerprint, until_ms;
		uint32_t span_ms;
		enum trouble_kind kind;
		int code;
	} failures[KNOWN_FAILURES];
	struct known_habit {
		uint64_t fingerprint, until_ms;
		uint32_t took_ms; /* latency of the late response */
	} late[KNOWN_HABITS], liars[KNOWN_HABITS];
};

/* Looks up a cached answer. Returns false if there is none, or it has expired. */
bool known_find(const struct known *k, const uint8_t sha256[static 32], uint64_t now_ms,
	struct finder_answer *out);
void known_keep(struct known *k, const uint8_t sha256[static 32], uint64_t now_ms,
	const struct finder_answer *answer);

/* Records that a provider is to be skipped. sha256: for this file only; NULL: for all files, as it
 * does not respond. span_ms: for how long; 0: KNOWN_FAILED_MS, or longer after repeated
 * failures. */
void known_failed(struct known *k, const struct trouble *t, const uint8_t *sha256, uint32_t span_ms,
	uint64_t now_ms);

/* Whether the provider failed lately, for this file or for all, and how. */
bool known_fails(const struct known *k, const struct addr *provider,
	const uint8_t sha256[static 32], uint64_t now_ms, struct trouble *out);

/* Records that a provider answered late, after took_ms. It is no longer skipped as silent. */
void known_late(struct known *k, const struct addr *provider, uint32_t took_ms, uint64_t now_ms);

/* The latency of the provider's last late response; 0 if there was none recently. */
uint32_t known_lateness(const struct known *k, const struct addr *provider, uint64_t now_ms);

void known_lied(struct known *k, const struct addr *provider, uint64_t now_ms);
bool known_lies(const struct known *k, const struct addr *provider, uint64_t now_ms);

/* Forgets answers and failures. */
void known_remove(struct known *k);

#endif
