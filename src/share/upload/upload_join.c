/* SPDX-License-Identifier: BSD-2-Clause */
/* A file's status, and the joins of the line that this machine heads for it. */
#include <stdio.h>
#include <sys/mman.h>
#include <sys/random.h>

#include "share/upload/upload_impl.h"
#include "sys/clock.h"

unsigned upload_status(struct uploads *all, const struct upload_request *r,
	const struct line_claim *claim, struct line_status *out)
{
	*out = (struct line_status){.role = LINE_WHOLE, .size = r->size, .total = r->size};
	pthread_mutex_lock(&all->lock);
	struct upload *u = upload_find(all, r->sha256);
	bool is_member = u && u->roster && claim && claim->place.line == u->roster->line;
	if (is_member) {
		u->used_ms = clock_ms();
		u->has_lapsed = false;
		u->roster->front = claim->size > u->roster->front ? claim->size : u->roster->front;
	}
	bool is_part = r->fd < 0 && u && u->fd >= 0;
	if (is_part) {
		*out = u->status;
		out->silent_ms = out->role == LINE_WHOLE ? 0 : (uint32_t)(clock_ms() - u->told_ms);
	}
	bool is_here = r->fd >= 0 || is_part || (is_member && u->is_release);
	pthread_mutex_unlock(&all->lock);
	return is_here ? 200 : LINE_HTTP_GONE;
}

unsigned upload_members(struct uploads *all, const uint8_t sha256[static 32], char **out)
{
	pthread_mutex_lock(&all->lock);
	const struct upload *u = upload_find(all, sha256);
	bool is_head = u && u->roster;
	*out = is_head ? line_write_members(u->roster) : NULL;
	pthread_mutex_unlock(&all->lock);
	return is_head ? 200 : LINE_HTTP_GONE;
}

void upload_end_line(struct upload *u)
{
	if (u->roster)
		munmap(u->roster, sizeof(*u->roster));
	u->roster = NULL;
}

/* A roster is large, mostly empty, and kept for long. In a mapping of its own, only the pages with
 * members take memory. */
static bool begin_line(struct upload *u)
{
	uint64_t random;

	u->had_other_line = u->had_other_line || u->roster;
	upload_end_line(u);
	if (getrandom(&random, sizeof(random), 0) != sizeof(random))
		return false;
	void *map = mmap(NULL, sizeof(*u->roster), PROT_READ | PROT_WRITE,
		MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (map == MAP_FAILED)
		return false;
	/* Neighbouring mappings merge, and a huge page would fill several of them. */
	(void)madvise(map, sizeof(*u->roster), MADV_NOHUGEPAGE);
	u->roster = map;
	/* The line's id stays within 53 bits, so it is exact as a number in JavaScript. */
	u->roster->line = (random >> 12) + 1;
	return true;
}

static bool has_narrow_link(const struct line_roster *r)
{
	for (size_t i = 0; i < r->count; i++)
		if (r->members[i].has_yielded || r->members[i].was_kept)
			return true;
	return false;
}

static unsigned enrol(struct upload *u, const struct upload_request *r, const char *zone,
	const struct line_join *join, struct line_ticket *out)
{
	uint64_t end_ms = clock_ms() + UPLOAD_HOLD_MS;

	while (r->fd < 0 && u->fd >= 0 && u->status.role == LINE_JOINING)
		if (!upload_await_change(u, end_ms))
			return LINE_HTTP_LATER;
	if (r->fd < 0 &&
		(u->fd < 0 || (u->status.role != LINE_HEAD && u->status.role != LINE_WHOLE)))
		return LINE_HTTP_GONE;
	uint64_t now = clock_ms();
	/* A member of a release may have some of its files, and is no head for it. */
	if (!upload_is_kind(u, join->is_release) ||
		(u->is_release && u->is_open && u->status.role != LINE_WHOLE))
		return LINE_HTTP_GONE;
	upload_note_progress(u, now);
	/* A newcomer must not queue behind a line that may have ended, even if a machine outside
	 * that line has just read the file. */
	bool is_over = join->reason == LINE_NEW && (u->has_lapsed || upload_is_quiet(u, now));
	/* Behind a narrow link it may well go on, and its members and latecomers need the roster.
	 */
	if (is_over && join->if_idle && u->roster && has_narrow_link(u->roster))
		return LINE_HTTP_PASSED;
	u->has_lapsed = false;
	if ((!u->roster || u->roster->line == join->spoiled || is_over) && !begin_line(u))
		return LINE_HTTP_GONE;
	if (join->if_idle &&
		(upload_is_busy(u, u->roster->line, now) || u->roster->count >= LINE_LONG))
		return LINE_HTTP_PASSED;
	u->used_ms = now;
	u->is_small = !join->is_release && r->fd >= 0 && r->size < LINE_FILE_MIN;
	snprintf(u->roster->zone, sizeof(u->roster->zone), "%s", zone);
	line_enrol(u->roster, join,
		join->is_release ? join->total
		: r->fd >= 0     ? r->size
				 : u->status.total,
		out);
	return 200;
}

unsigned upload_join(struct uploads *all, const struct upload_request *r, const char *zone,
	const struct line_join *join, struct line_ticket *out)
{
	pthread_mutex_lock(&all->lock);
	struct upload *u = r->fd >= 0 ? upload_find_or_add(all, r->sha256)
	                              : upload_find(all, r->sha256);
	unsigned status = u ? enrol(u, r, zone, join, out) : LINE_HTTP_GONE;
	pthread_mutex_unlock(&all->lock);
	return status;
}
