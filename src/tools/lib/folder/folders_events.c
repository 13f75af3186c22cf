/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Counts the files that are left out, and reports them to the user.
 *
 * Many reasons are transient: rsync, for example, keeps a file unreadable until it is complete. So
 * after the first scan an entry is reported only when it has been left out for some seconds.
 */
#include <string.h>

#include "sys/clock.h"
#include "folder/folders_impl.h"

#define TELL_MS 3000 /* an entry is reported at the second tick of this timer */

#define NOT_FOLLOWED "left out: symbolic links are not followed"

/* A tick visits all entries, so the timer gets slower by a millisecond for so many of them. */
#define ENTRIES_PER_MS 100

static uint64_t next_tick_ms(const struct folders *f)
{
	return clock_boot_ms() + TELL_MS + f->tree.count / ENTRIES_PER_MS;
}

void events_send(struct folders *f, const struct folders_event *event)
{
	f->event(f->arg, event);
}

void events_about(struct folders *f, const struct entry *e, struct folders_event event)
{
	char path[PATH_MAX];

	tree_name(e, path);
	event.path = path;
	events_send(f, &event);
}

void events_trouble(struct folders *f, const struct entry *e, int error, const char *text)
{
	events_about(f, e,
		(struct folders_event){
			.kind = FOLDERS_TROUBLE,
			.text = text ? text : strerror(error),
			.error = error,
		});
}

static void tell_reason(struct folders *f, struct entry *e)
{
	static const char *const texts[FOLDERS_REASONS] = {
		[FOLDERS_WRITTEN] = "left out while it is being written",
		[FOLDERS_LINK] = NOT_FOLLOWED,
		[FOLDERS_INNER_LINK] = NOT_FOLLOWED,
		[FOLDERS_SPECIAL] = "left out: it is not a regular file",
	};

	e->untold = 0;
	events_about(f, e,
		(struct folders_event){
			.kind = e->error ? FOLDERS_TROUBLE : FOLDERS_NOTE,
			.reason = e->reason,
			.text = e->error ? strerror(e->error) : texts[e->reason],
			.error = e->error,
		});
}

void events_left_out(struct folders *f, struct entry *e, enum folders_reason reason, int error)
{
	if (e->reason == reason)
		return;
	f->counts.left_out[e->reason] -= e->reason != FOLDERS_NO_REASON;
	f->counts.left_out[reason] += reason != FOLDERS_NO_REASON;
	e->reason = reason;
	e->error = (uint8_t)error;
	e->untold = reason == FOLDERS_NO_REASON ? 0 : 2;
	if (e->untold && !f->started && reason != FOLDERS_WRITTEN)
		tell_reason(f, e);
	if (e->untold && f->tell_ms == 0)
		f->tell_ms = next_tick_ms(f);
}

static void tell_if_lasting(void *folders, struct entry *e)
{
	struct folders *f = folders;

	if (e->untold == 1) {
		tell_reason(f, e);
	} else if (e->untold > 1) {
		e->untold--;
		f->tell_ms = next_tick_ms(f);
	}
}

void events_run(struct folders *f, uint64_t now_ms)
{
	if (f->tell_ms == 0 || f->tell_ms > now_ms)
		return;
	f->tell_ms = 0;
	tree_each(&f->tree, tell_if_lasting, f);
}
