/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/release.h"

#include "share/download/download_impl.h"
#include "sys/clock.h"

void release_begin(struct download *d, struct release_line *r, const uint8_t anchor[static 32])
{
	memcpy(r->anchor, anchor, sizeof(r->anchor));
	d->line = (struct membership){.joins.size = r->had};
	d->release = r;
	d->source = (struct addr){0};
	d->head_gone_ms = 0;
	member_open(d, r->total);
	(void)member_learn_zone(d);
	d->error = lookup_wait(d->lookup, &(struct lookup_wish){.sha256 = anchor}, &d->answer);
	(void)member_join_holder(d);
	for (size_t i = 0; i < d->answer.count; i++)
		if (addr_equal(&d->answer.providers[i], &d->line.head))
			r->is_head_near = d->answer.is_near[i];
	if (!d->line.is_placed)
		release_end(d, false);
}

void release_end(struct download *d, bool is_whole)
{
	if (!d->release)
		return;
	line_client_cancel(&d->call);
	d->line.is_placed = d->line.was_passed = false;
	member_become(d, is_whole ? LINE_WHOLE : LINE_MEMBER);
	d->release = NULL;
}

const struct addr *release_watch(struct download *d, uint64_t slack, bool *has_moved)
{
	struct membership *m = &d->line;
	const struct addr *source = member_source(d);

	m->watch.slack = slack;
	enum line_verdict verdict = source ? member_watch(d) : LINE_STAY;
	m->watch.slack = 0;
	*has_moved = verdict != LINE_STAY;
	member_follow(d, verdict);
	source = member_source(d);
	if (!m->is_placed) {
		release_end(d, false);
		return NULL;
	}
	if (!source)
		member_check(d, &m->head, clock_ms());
	if (m->status.role != (source ? LINE_MEMBER : LINE_FIRST))
		member_become(d, source ? LINE_MEMBER : LINE_FIRST);
	member_tell(d, NULL);
	return source;
}

struct line_claim release_claim(const struct download *d, uint64_t step)
{
	struct line_claim claim = member_claim(d);

	claim.step = step;
	return claim;
}

bool release_refused(struct download *d, const struct peer_error *why)
{
	enum line_verdict verdict = member_refused(d, why);

	if (!line_source(&d->line.watch) && verdict != LINE_TO_END)
		return false;
	member_follow(d, verdict);
	return verdict != LINE_STAY;
}

bool release_awaits_head(struct download *d)
{
	return member_awaits_head(d);
}

void release_served(struct download *d)
{
	d->head_gone_ms = 0;
	d->line.status.is_waiting = false;
	member_served(d);
}
