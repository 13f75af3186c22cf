/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/keep/flusher.h"

/* The longest flush interval when replies wait for the disk. It matters for imports and for records
 * from other servers, which do not trigger a flush themselves. */
#define FIRST_MS 1000

void flusher_init(struct flusher *f, struct checkpoint *cp, bool first)
{
	*f = (struct flusher){.checkpoint = cp, .first = first};
}

uint64_t flusher_until_us(const struct flusher *f)
{
	return f->retry_us ? f->retry_us : f->next_us;
}

/* Whether a flush is due. After a failed write no reply waits for the disk, so nothing triggers a
 * flush before the retry time. */
static bool is_due(const struct flusher *f, const struct flusher_news *n)
{
	return n->stop_us || n->us >= flusher_until_us(f) ||
	       (!f->retry_us && (n->hurries || checkpoint_is_pressed(f->checkpoint)));
}

static enum flusher_step begin_round(struct flusher *f, const struct flusher_news *n)
{
	if (!is_due(f, n))
		return n->new_members && !f->retry_us && !f->members_us ? FLUSH_MEMBERS
		                                                        : FLUSH_REST;
	f->last = n->stop_us != 0;
	checkpoint_hurry(f->checkpoint, f->last);
	f->begun_us = n->us;
	f->retry_us = 0;
	f->more = true;
	f->has_all = false;
	return FLUSH_OPEN;
}

static enum flusher_step end_round(struct flusher *f, const struct flusher_news *n)
{
	uint64_t most_ms = f->first && n->interval_ms > FIRST_MS ? FIRST_MS : n->interval_ms;

	f->next_us = f->begun_us + checkpoint_rest_ms(f->checkpoint, most_ms) * 1000;
	if (f->members_us && f->members_us < f->next_us)
		f->next_us = f->members_us;
	return f->last ? FLUSH_END : FLUSH_REST;
}

static enum flusher_step write_members(struct flusher *f, const struct flusher_news *n)
{
	if (!f->last && n->us < f->members_us)
		return end_round(f, n);
	f->members_us = 0;
	return FLUSH_MEMBERS;
}

/* Call this when the planned batch is on the disk. Releases the replies that waited for it, or
 * fails them if the file is not yet the one that a restart would read. */
static enum flusher_step tell(struct flusher *f, const struct flusher_news *n)
{
	if (n->file == FLUSH_SETTLED)
		checkpoint_settled(f->checkpoint);
	else
		checkpoint_give_up(f->checkpoint);
	return FLUSH_TELL;
}

static enum flusher_step write_on(struct flusher *f, const struct flusher_news *n)
{
	bool stops = n->stop_us && (!f->last || n->us >= n->stop_us);

	if (f->more && !stops) {
		f->batch = checkpoint_plan(f->checkpoint, &n->at, n->now_ms, &f->more);
		return f->batch ? FLUSH_WRITE : tell(f, n);
	}
	if (f->more || checkpoint_usage(f->checkpoint).waiting)
		return write_members(f, n);
	if (n->file == FLUSH_NEW)
		return FLUSH_SETTLE;
	f->has_all = true;
	return FLUSH_WELL;
}

static enum flusher_step follow(struct flusher *f, const struct flusher_news *n)
{
	switch (f->step) {
	case FLUSH_REST:
	case FLUSH_END: return begin_round(f, n);
	case FLUSH_WELL: return write_members(f, n);
	case FLUSH_MEMBERS: return end_round(f, n);
	default: break;
	}
	if (f->retry_us)
		return write_members(f, n);
	switch (f->step) {
	case FLUSH_OPEN: return n->file == FLUSH_SPENT ? FLUSH_RENEW : write_on(f, n);
	case FLUSH_RENEW: checkpoint_restart(f->checkpoint); break;
	case FLUSH_WRITE: checkpoint_done(f->checkpoint, true); return tell(f, n);
	/* The new file is in place, so replies can wait for the next batch again. Write that batch
	 * now, or they would all be refused until the next flush. */
	case FLUSH_SETTLE: f->more = !f->last; break;
	default: break;
	}
	return write_on(f, n);
}

enum flusher_step flusher_next(struct flusher *f, const struct flusher_news *n)
{
	f->step = follow(f, n);
	return f->step;
}

void flusher_fail(struct flusher *f, uint64_t us)
{
	uint64_t retry_us = us + FLUSHER_RETRY_MS * UINT64_C(1000);

	f->has_all = false;
	if (f->step == FLUSH_MEMBERS) {
		f->members_us = retry_us;
		return;
	}
	f->retry_us = retry_us;
	if (f->step == FLUSH_WRITE)
		checkpoint_done(f->checkpoint, false);
	else
		checkpoint_give_up(f->checkpoint);
}
