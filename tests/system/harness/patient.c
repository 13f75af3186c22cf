/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * patient: makes a second dht-share, for the tests that count what each machine sends.
 *
 * The real program overtakes an upstream machine that is slow or silent, and asks for plain bytes
 * if coding is slow. On a busy host any process can be slow. This one judges its upstream machine
 * only while that refuses connections, and a coded window only by its bytes. The unit tests of
 * share/line and share/coding test the real rules in virtual time.
 *
 * A head forgets its line after a quiet second, which a slow machine needs to start a fetch. So a
 * test can name an address in PATIENT_FIRST_MEMBER, which is then the first member of each line.
 * With PATIENT_KEEPS_LINE, a head never takes its line for ended: a busy host can keep a head
 * that sends at a crawl from running for that second.
 *
 * A server that lacks CPU time makes a probe with more connections fail, and the next one comes a
 * minute later. With PATIENT_PROBES, no probe fails for being slow.
 *
 * The lists of machines and channels wait for a silent machine for half a minute.
 */
#include <stdlib.h>

#include "base/link.h"
#include "share/coding/choice.h"
#include "share/line/member_impl.h"
#include "share/line/roster.h"
#include "share/peers/fanout.h"
#include "share/peers/width.h"
#include "share/upload/upload_impl.h"

int __real_fanout_ask(const struct fanout_request *r, struct fanout_target *targets, size_t count);
int __wrap_fanout_ask(const struct fanout_request *r, struct fanout_target *targets, size_t count);
enum line_verdict __real_line_step(struct line_watch *w, uint64_t size, uint64_t now_ms);
enum line_verdict __wrap_line_step(struct line_watch *w, uint64_t size, uint64_t now_ms);
bool __wrap_choice_ends_window(const struct choice *c, const struct choice_window *w);
void __real_choice_coded(struct choice *c, struct choice_file *f, const struct choice_window *w);
void __wrap_choice_coded(struct choice *c, struct choice_file *f, const struct choice_window *w);
void __real_line_enrol(
	struct line_roster *r, const struct line_join *j, uint64_t total, struct line_ticket *out);
void __wrap_line_enrol(
	struct line_roster *r, const struct line_join *j, uint64_t total, struct line_ticket *out);
void __real_upload_note_progress(struct upload *u, uint64_t now);
void __wrap_upload_note_progress(struct upload *u, uint64_t now);
void __real_width_judge(struct width *w, const struct width_sample *s, uint64_t now_ms);
void __wrap_width_judge(struct width *w, const struct width_sample *s, uint64_t now_ms);

enum line_verdict __wrap_line_step(struct line_watch *w, uint64_t size, uint64_t now_ms)
{
	const struct member *m = container_of(w, struct member, watch);

	if (m->upstream != UPSTREAM_DOWN)
		return LINE_STAY;
	return __real_line_step(w, size, now_ms);
}

bool __wrap_choice_ends_window(const struct choice *, const struct choice_window *)
{
	return false;
}

void __wrap_choice_coded(struct choice *c, struct choice_file *f, const struct choice_window *w)
{
	struct choice_window quick = *w;

	quick.prepare_us = quick.sender_us = quick.receiver_us = quick.trip_us = 0;
	__real_choice_coded(c, f, &quick);
}

void __wrap_line_enrol(
	struct line_roster *r, const struct line_join *j, uint64_t total, struct line_ticket *out)
{
	const char *address = getenv("PATIENT_FIRST_MEMBER");
	struct line_join first = {};

	if (address && r->count == 0 && addr_parse(address, 0, &first.member) == 0)
		__real_line_enrol(r, &first, total, out);
	__real_line_enrol(r, j, total, out);
}

/* A head calls this before it decides whether a newcomer begins a new line. */
void __wrap_upload_note_progress(struct upload *u, uint64_t now)
{
	__real_upload_note_progress(u, now);
	if (!getenv("PATIENT_KEEPS_LINE"))
		return;
	u->used_ms = now;
	u->has_lapsed = false;
}

void __wrap_width_judge(struct width *w, const struct width_sample *s, uint64_t now_ms)
{
	if (getenv("PATIENT_PROBES"))
		w->worse_ms = w->misses = 0;
	__real_width_judge(w, s, now_ms);
}

int __wrap_fanout_ask(const struct fanout_request *r, struct fanout_target *targets, size_t count)
{
	struct fanout_request patient = *r;

	patient.extra_ms += r->patience_ms != 0 ? 30000 : 0;
	patient.patience_ms = 0;
	return __real_fanout_ask(&patient, targets, count);
}
