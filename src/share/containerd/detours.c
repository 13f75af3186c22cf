/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/detours.h"

#include <string.h>
#include <sys/param.h>

static struct detour_blob *find(struct detours *d, const uint8_t sha256[static 32])
{
	for (struct detour_blob *b = d->blobs; b < d->blobs + DETOUR_BLOBS; b++)
		if (memcmp(b->request.sha256, sha256, 32) == 0)
			return b;
	return NULL;
}

void detours_note(
	struct detours *d, const struct detour_request *r, enum detour kind, uint64_t now_ms)
{
	pthread_mutex_lock(&d->lock);
	struct detour_blob *b = find(d, r->sha256);
	if (!b)
		b = &d->blobs[d->count++ % DETOUR_BLOBS];
	*b = (struct detour_blob){*r, kind, .ms = now_ms};
	if (kind == DETOUR_CUT)
		b->request.first = UINT64_MAX; /* how much the client has kept is not known yet */
	pthread_mutex_unlock(&d->lock);
}

void detours_begin_pull(struct detours *d, const uint8_t repository[static 32])
{
	pthread_mutex_lock(&d->lock);
	for (struct detour_blob *b = d->blobs; b < d->blobs + DETOUR_BLOBS; b++) {
		bool was_slow = b->kind == DETOUR_CUT || b->kind == DETOUR_SENT;
		if (was_slow && memcmp(b->request.repository, repository, 32) == 0)
			b->kind = DETOUR_RETRY;
	}
	pthread_mutex_unlock(&d->lock);
}

static enum detour answer(const struct detour_blob *b, uint64_t first)
{
	if (b->kind == DETOUR_CUT)
		return DETOUR_SENT;
	if (b->kind == DETOUR_SENT)
		return first == 0 ? DETOUR_RETRY : DETOUR_SENT;
	/* If the client has got further, the registry works, and the manifest was another pull's.
	 */
	return b->kind == DETOUR_RETRY && first > b->request.first ? DETOUR_SENT : b->kind;
}

enum detour detours_ask(struct detours *d, const struct detour_request *r, uint64_t now_ms)
{
	enum detour kind = DETOUR_NONE;

	pthread_mutex_lock(&d->lock);
	struct detour_blob *b = find(d, r->sha256);
	if (b && now_ms < b->ms + DETOUR_MEMORY_MS)
		kind = b->kind = answer(b, r->first);
	if (kind == DETOUR_SENT)
		b->request.first = r->first;
	if (kind == DETOUR_RETRY)
		d->patient_until_ms = b->patient_until_ms = now_ms + DETOUR_MEMORY_MS;
	pthread_mutex_unlock(&d->lock);
	return kind;
}

bool detours_finds_retry(struct detours *d, const struct ingest_stores *stores, uint64_t now_ms)
{
	for (size_t i = 0; i < DETOUR_BLOBS; i++) {
		pthread_mutex_lock(&d->lock);
		const struct detour_blob b = d->blobs[i];
		pthread_mutex_unlock(&d->lock);
		if (b.kind == DETOUR_RETRY && ingest_is_queued(stores, b.request.sha256) &&
			detours_ask(d, &b.request, now_ms) == DETOUR_RETRY)
			return true;
	}
	return false;
}

/* For a slow download. Patience with a repository lasts while one of those follows the other. */
static bool has_patience(struct detours *d, const uint8_t repository[static 32], uint64_t now_ms)
{
	pthread_mutex_lock(&d->lock);
	bool has = now_ms < d->patient_until_ms;
	for (struct detour_blob *b = d->blobs; b < d->blobs + DETOUR_BLOBS; b++) {
		if (now_ms >= b->patient_until_ms ||
			memcmp(b->request.repository, repository, 32) != 0)
			continue;
		b->patient_until_ms = MAX(b->patient_until_ms, now_ms + DETOUR_GAP_MS);
		has = true;
	}
	pthread_mutex_unlock(&d->lock);
	return has;
}

bool detours_is_slow(struct detours *d, const struct detour_request *r, struct detour_sample *last,
	const struct detour_sample *now, uint64_t left, uint64_t now_ms)
{
	uint64_t ms = now->waited_ms - last->waited_ms;

	if (ms < DETOUR_WINDOW_MS)
		return false;
	bool is_slow = now->loaded - last->loaded < DETOUR_RATE / 1000 * ms;
	bool ends_soon = last->size + 2 * left <= now->size; /* within half a window */
	*last = *now;
	return is_slow && !has_patience(d, r->repository, now_ms) && !ends_soon;
}
