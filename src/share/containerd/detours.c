/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/detours.h"

#include <string.h>
#include <sys/param.h>

static struct detour_blob *find(struct detours *d, const uint8_t sha256[static 32])
{
	for (struct detour_blob *b = d->blobs; b < d->blobs + DETOUR_BLOBS; b++)
		if (memcmp(b->sha256, sha256, 32) == 0)
			return b;
	return NULL;
}

void detours_note(struct detours *d, const uint8_t sha256[static 32],
	const uint8_t repository[static 32], enum detour kind, uint64_t now_ms)
{
	pthread_mutex_lock(&d->lock);
	struct detour_blob *b = find(d, sha256);
	if (!b)
		b = &d->blobs[d->count++ % DETOUR_BLOBS];
	*b = (struct detour_blob){.kind = kind, .ms = now_ms};
	memcpy(b->sha256, sha256, 32);
	memcpy(b->repository, repository, 32);
	pthread_mutex_unlock(&d->lock);
}

void detours_begin_pull(struct detours *d, const uint8_t repository[static 32])
{
	pthread_mutex_lock(&d->lock);
	for (struct detour_blob *b = d->blobs; b < d->blobs + DETOUR_BLOBS; b++) {
		bool was_slow = b->kind == DETOUR_CUT || b->kind == DETOUR_SENT;
		if (was_slow && memcmp(b->repository, repository, 32) == 0)
			b->kind = DETOUR_RETRY;
	}
	pthread_mutex_unlock(&d->lock);
}

enum detour detours_ask(
	struct detours *d, const uint8_t sha256[static 32], bool is_resumed, uint64_t now_ms)
{
	enum detour kind = DETOUR_NONE;

	pthread_mutex_lock(&d->lock);
	struct detour_blob *b = find(d, sha256);
	if (b && now_ms < b->ms + DETOUR_MEMORY_MS) {
		if (b->kind == DETOUR_CUT)
			b->kind = DETOUR_SENT;
		else if (b->kind == DETOUR_SENT && !is_resumed)
			b->kind = DETOUR_RETRY;
		kind = b->kind;
	}
	if (kind == DETOUR_RETRY)
		d->patient_until_ms = now_ms + DETOUR_MEMORY_MS;
	pthread_mutex_unlock(&d->lock);
	return kind;
}

bool detours_finds_retry(struct detours *d, const struct ingest_stores *stores, uint64_t now_ms)
{
	for (size_t i = 0; i < DETOUR_BLOBS; i++) {
		pthread_mutex_lock(&d->lock);
		const struct detour_blob b = d->blobs[i];
		pthread_mutex_unlock(&d->lock);
		if (b.kind == DETOUR_RETRY && ingest_is_queued(stores, b.sha256) &&
			detours_ask(d, b.sha256, false, now_ms) == DETOUR_RETRY)
			return true;
	}
	return false;
}

bool detours_is_slow(struct detours *d, struct detour_sample *last, const struct detour_sample *now,
	uint64_t left, uint64_t now_ms)
{
	uint64_t ms = now->waited_ms - last->waited_ms;

	if (ms < DETOUR_WINDOW_MS)
		return false;
	bool is_slow = now->loaded - last->loaded < DETOUR_RATE / 1000 * ms;
	bool ends_soon = last->size + 2 * left <= now->size; /* within half a window */
	*last = *now;
	pthread_mutex_lock(&d->lock);
	bool is_patient = now_ms < d->patient_until_ms;
	if (is_patient && is_slow)
		d->patient_until_ms = MAX(d->patient_until_ms, now_ms + DETOUR_GAP_MS);
	pthread_mutex_unlock(&d->lock);
	return is_slow && !ends_soon && !is_patient;
}
