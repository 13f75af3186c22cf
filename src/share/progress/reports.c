/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/progress/reports.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/text.h"

struct entry {
	uint8_t sha256[32];
	uint64_t came_ms;
	struct report report;
};

struct reports {
	pthread_mutex_t lock;
	size_t count;
	struct entry entries[REPORTS_MAX];
};

struct reports *reports_new(void)
{
	struct reports *all = calloc(1, sizeof(*all));

	if (all)
		pthread_mutex_init(&all->lock, NULL);
	return all;
}

void reports_free(struct reports *all)
{
	if (all)
		pthread_mutex_destroy(&all->lock);
	free(all);
}

static struct entry *find_entry(struct reports *all, const uint8_t sha256[static 32])
{
	for (struct entry *e = all->entries; e < all->entries + all->count; e++)
		if (memcmp(e->sha256, sha256, sizeof(e->sha256)) == 0)
			return e;
	return NULL;
}

static struct entry *make_room(struct reports *all)
{
	struct entry *oldest = all->entries;

	if (all->count < REPORTS_MAX)
		return &all->entries[all->count++];
	for (struct entry *e = all->entries; e < all->entries + REPORTS_MAX; e++)
		if (e->came_ms < oldest->came_ms)
			oldest = e;
	return oldest;
}

void reports_put(struct reports *all, const uint8_t sha256[static 32], const struct report *r,
	uint64_t now_ms)
{
	pthread_mutex_lock(&all->lock);
	for (struct entry *e = all->entries; r->target != 0 && e < all->entries + all->count; e++)
		if (e->report.target == r->target)
			e->report = (struct report){.state = REPORT_NONE};
	struct entry *e = find_entry(all, sha256);
	if (!e)
		e = make_room(all);
	memcpy(e->sha256, sha256, sizeof(e->sha256));
	e->came_ms = now_ms;
	e->report = *r;
	pthread_mutex_unlock(&all->lock);
}

uint64_t reports_get(
	struct reports *all, const uint8_t sha256[static 32], struct report *out, uint64_t now_ms)
{
	char span[TEXT_DURATION_MAX];

	pthread_mutex_lock(&all->lock);
	const struct entry *e = find_entry(all, sha256);
	uint64_t age_ms = e && now_ms > e->came_ms ? now_ms - e->came_ms : 0;
	*out = e && age_ms / 1000 < REPORT_TTL_S ? e->report
	                                         : (struct report){.state = REPORT_NONE};
	pthread_mutex_unlock(&all->lock);
	if (report_is_running(out) && age_ms >= REPORT_SILENT_MS) {
		out->state = REPORT_INTERRUPTED;
		text_duration(age_ms / 1000, span);
		snprintf(out->reason, sizeof(out->reason),
			"its dht fetch was killed or stopped %s ago", span);
	}
	return age_ms;
}
