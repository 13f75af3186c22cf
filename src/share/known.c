/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/known.h"

#include <string.h>

static size_t place_of(const struct known *k, const uint8_t sha256[static 32])
{
	return keyed_hash64(k->key, sha256, 32) % KNOWN_ANSWERS;
}

bool known_find(const struct known *k, const uint8_t sha256[static 32], uint64_t now_ms,
	struct finder_answer *out)
{
	size_t i = place_of(k, sha256);

	if (k->answers[i].until_ms <= now_ms || memcmp(k->answers[i].sha256, sha256, 32) != 0)
		return false;
	*out = k->answers[i].answer;
	return true;
}

void known_keep(struct known *k, const uint8_t sha256[static 32], uint64_t now_ms,
	const struct finder_answer *answer)
{
	size_t i = place_of(k, sha256);

	memcpy(k->answers[i].sha256, sha256, 32);
	k->answers[i].until_ms = now_ms + (answer->count > 0 ? KNOWN_FOUND_MS : KNOWN_NOBODY_MS);
	k->answers[i].answer = *answer;
}

static uint64_t fingerprint_of(
	const struct known *k, const struct addr *provider, const uint8_t *sha256)
{
	uint64_t fingerprint = keyed_addr64(k->key, provider);

	return sha256 ? fingerprint ^ keyed_hash64(k->key, sha256, 32) : fingerprint;
}

void known_failed(struct known *k, const struct trouble *t, const uint8_t *sha256, uint32_t span_ms,
	uint64_t now_ms)
{
	uint64_t fingerprint = fingerprint_of(k, &t->provider, sha256);
	struct known_failure *f = &k->failures[fingerprint % KNOWN_FAILURES];
	bool again = f->fingerprint == fingerprint && now_ms < f->until_ms + f->span_ms;

	if (span_ms == 0 && again && now_ms < f->until_ms)
		span_ms = f->span_ms; /* concurrent requests fail together: back off only once */
	else if (span_ms == 0 && again)
		span_ms = f->span_ms < KNOWN_FAILED_MAX_MS / 2 ? 2 * f->span_ms
		                                               : KNOWN_FAILED_MAX_MS;
	else if (span_ms == 0)
		span_ms = KNOWN_FAILED_MS;
	*f = (struct known_failure){fingerprint, now_ms + span_ms, span_ms, t->kind, t->code};
	if (sha256)
		k->answers[place_of(k, sha256)].until_ms = 0;
}

bool known_fails(const struct known *k, const struct addr *provider,
	const uint8_t sha256[static 32], uint64_t now_ms, struct trouble *out)
{
	const uint64_t fingerprints[] = {
		fingerprint_of(k, provider, sha256), fingerprint_of(k, provider, NULL)};

	for (size_t i = 0; i < 2; i++) {
		const struct known_failure *f = &k->failures[fingerprints[i] % KNOWN_FAILURES];
		if (f->fingerprint == fingerprints[i] && f->until_ms > now_ms) {
			*out = (struct trouble){*provider, f->kind, f->code};
			return true;
		}
	}
	return false;
}

void known_late(struct known *k, const struct addr *provider, uint32_t took_ms, uint64_t now_ms)
{
	uint64_t fingerprint = fingerprint_of(k, provider, NULL);
	struct known_failure *f = &k->failures[fingerprint % KNOWN_FAILURES];

	if (f->fingerprint == fingerprint)
		*f = (struct known_failure){0};
	k->late[fingerprint % KNOWN_HABITS] = (struct known_habit){
		fingerprint, now_ms + KNOWN_HABIT_MS, took_ms};
}

uint32_t known_lateness(const struct known *k, const struct addr *provider, uint64_t now_ms)
{
	uint64_t fingerprint = fingerprint_of(k, provider, NULL);
	const struct known_habit *h = &k->late[fingerprint % KNOWN_HABITS];

	return h->fingerprint == fingerprint && h->until_ms > now_ms ? h->took_ms : 0;
}

void known_lied(struct known *k, const struct addr *provider, uint64_t now_ms)
{
	uint64_t fingerprint = fingerprint_of(k, provider, NULL);

	k->liars[fingerprint % KNOWN_HABITS] = (struct known_habit){
		fingerprint, now_ms + KNOWN_HABIT_MS, 0};
}

bool known_lies(const struct known *k, const struct addr *provider, uint64_t now_ms)
{
	uint64_t fingerprint = fingerprint_of(k, provider, NULL);
	const struct known_habit *h = &k->liars[fingerprint % KNOWN_HABITS];

	return h->fingerprint == fingerprint && h->until_ms > now_ms;
}

void known_remove(struct known *k)
{
	memset(k->answers, 0, sizeof(k->answers));
	memset(k->failures, 0, sizeof(k->failures));
}
