/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/peer_table.h"

#include <string.h>

static size_t place_of(const struct peer_table *table, const uint8_t sha256[static 32])
{
	return keyed_hash64(table->key, sha256, 32) % PEER_ANSWERS;
}

bool peer_table_find(const struct peer_table *table, const uint8_t sha256[static 32],
	uint64_t now_ms, struct lookup_answer *out)
{
	size_t i = place_of(table, sha256);

	if (table->answers[i].until_ms <= now_ms ||
		memcmp(table->answers[i].sha256, sha256, 32) != 0)
		return false;
	*out = table->answers[i].answer;
	return true;
}

void peer_table_keep(struct peer_table *table, const uint8_t sha256[static 32], uint64_t now_ms,
	const struct lookup_answer *answer)
{
	size_t i = place_of(table, sha256);

	memcpy(table->answers[i].sha256, sha256, 32);
	table->answers[i].until_ms = now_ms + (answer->count > 0 ? PEER_FOUND_MS : PEER_NOBODY_MS);
	table->answers[i].answer = *answer;
}

static uint64_t fingerprint_of(
	const struct peer_table *table, const struct addr *provider, const uint8_t *sha256)
{
	uint64_t fingerprint = keyed_addr64(table->key, provider);

	return sha256 ? fingerprint ^ keyed_hash64(table->key, sha256, 32) : fingerprint;
}

void peer_table_failed(struct peer_table *table, const struct peer_error *e, const uint8_t *sha256,
	uint32_t span_ms, uint64_t now_ms)
{
	uint64_t fingerprint = fingerprint_of(table, &e->provider, sha256);
	struct peer_table_failure *f = &table->failures[fingerprint % PEER_FAILURES];
	bool again = f->fingerprint == fingerprint && now_ms < f->until_ms + f->span_ms;

	if (span_ms == 0 && again && now_ms < f->until_ms)
		span_ms = f->span_ms; /* concurrent requests fail together: back off only once */
	else if (span_ms == 0 && again)
		span_ms = f->span_ms < PEER_FAILED_MAX_MS / 2 ? 2 * f->span_ms : PEER_FAILED_MAX_MS;
	else if (span_ms == 0)
		span_ms = PEER_FAILED_MS;
	*f = (struct peer_table_failure){fingerprint, now_ms + span_ms, span_ms, e->kind, e->code};
	if (sha256)
		table->answers[place_of(table, sha256)].until_ms = 0;
}

bool peer_table_fails(const struct peer_table *table, const struct addr *provider,
	const uint8_t sha256[static 32], uint64_t now_ms, struct peer_error *out)
{
	const uint64_t fingerprints[] = {
		fingerprint_of(table, provider, sha256), fingerprint_of(table, provider, NULL)};

	for (size_t i = 0; i < 2; i++) {
		const struct peer_table_failure *f =
			&table->failures[fingerprints[i] % PEER_FAILURES];
		if (f->fingerprint == fingerprints[i] && f->until_ms > now_ms) {
			*out = (struct peer_error){*provider, f->kind, f->code};
			return true;
		}
	}
	return false;
}

void peer_table_pardon_slow(struct peer_table *table)
{
	for (size_t i = 0; i < PEER_FAILURES; i++)
		if (table->failures[i].code == PEER_TOO_SLOW)
			table->failures[i] = (struct peer_table_failure){};
}

/* Returns the provider's entry in one of the tables of habits; zeros if it has none now. */
static struct peer_table_habit find_habit(const struct peer_table *table,
	const struct peer_table_habit *habits, const struct addr *provider, uint64_t now_ms)
{
	uint64_t fingerprint = fingerprint_of(table, provider, NULL);
	const struct peer_table_habit *h = &habits[fingerprint % PEER_HABITS];

	return h->fingerprint == fingerprint && h->until_ms > now_ms ? *h
	                                                             : (struct peer_table_habit){};
}

void peer_table_late(
	struct peer_table *table, const struct addr *provider, uint32_t took_ms, uint64_t now_ms)
{
	uint64_t fingerprint = fingerprint_of(table, provider, NULL);
	struct peer_table_failure *f = &table->failures[fingerprint % PEER_FAILURES];

	if (f->fingerprint == fingerprint)
		*f = (struct peer_table_failure){};
	table->late[fingerprint % PEER_HABITS] = (struct peer_table_habit){
		fingerprint, now_ms + PEER_HABIT_MS, took_ms};
}

uint32_t peer_table_lateness(
	const struct peer_table *table, const struct addr *provider, uint64_t now_ms)
{
	return (uint32_t)find_habit(table, table->late, provider, now_ms).value;
}

void peer_table_lied(struct peer_table *table, const struct addr *provider, uint64_t now_ms)
{
	uint64_t fingerprint = fingerprint_of(table, provider, NULL);

	table->liars[fingerprint % PEER_HABITS] = (struct peer_table_habit){
		fingerprint, now_ms + PEER_HABIT_MS, 0};
}

bool peer_table_lies(const struct peer_table *table, const struct addr *provider, uint64_t now_ms)
{
	return find_habit(table, table->liars, provider, now_ms).until_ms != 0;
}

void peer_table_paced(
	struct peer_table *table, const struct addr *provider, const struct pace *pace)
{
	uint64_t fingerprint = fingerprint_of(table, provider, NULL);

	table->speeds[fingerprint % PEER_HABITS] = (struct peer_table_habit){
		fingerprint, pace->until_ms, pace->rate};
}

struct pace peer_table_pace(
	const struct peer_table *table, const struct addr *provider, uint64_t now_ms)
{
	const struct peer_table_habit h = find_habit(table, table->speeds, provider, now_ms);

	return (struct pace){.rate = h.value, .until_ms = h.until_ms};
}

void peer_table_clear(struct peer_table *table)
{
	memset(table->answers, 0, sizeof(table->answers));
	memset(table->failures, 0, sizeof(table->failures));
}
