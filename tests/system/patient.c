/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * patient: makes a second dht-share, for the tests that count what each machine of a line sends.
 *
 * The real program overtakes an upstream machine that is slow or silent, and on a busy host any
 * process can be both. This one judges its upstream machine only while that refuses connections.
 * tests/unit/share/line tests the rules for overtaking in virtual time.
 */
#include "base/link.h"
#include "share/line/member_impl.h"

enum line_verdict __real_line_step(struct line_watch *w, uint64_t size, uint64_t now_ms);
enum line_verdict __wrap_line_step(struct line_watch *w, uint64_t size, uint64_t now_ms);

enum line_verdict __wrap_line_step(struct line_watch *w, uint64_t size, uint64_t now_ms)
{
	const struct member *m = container_of(w, struct member, watch);

	if (m->upstream != UPSTREAM_DOWN)
		return LINE_STAY;
	return __real_line_step(w, size, now_ms);
}
