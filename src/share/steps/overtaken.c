/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/steps/overtaken.h"

bool overtaken_needs_history(const struct overtaken *o)
{
	return history_find_gap(&o->history) != 0;
}

static bool only_new_releases_follow(const struct history *h, const struct record *release)
{
	for (const struct record *r = h->records; r < h->records + h->count; r++) {
		/* Another publisher may have won the release's own number. */
		if (r->sequence <= release->sequence)
			return r != h->records && record_is_release(r, release);
		const struct change c = history_classify(h, r);
		if (r->is_staged || c.kind != CHANGE_RELEASE || c.repeats_files)
			return false;
	}
	return true;
}

bool overtaken_goes_on(const struct overtaken *o, const struct record *release,
	enum overtaken_phase phase, bool is_stale)
{
	if (!o->has_abandoned || release->is_staged || phase == OVERTAKEN_IDLE)
		return false;
	if (record_has_lapsed(release, o->history.records[0].sequence))
		return false;
	if (phase == OVERTAKEN_WHOLE && (is_stale || overtaken_needs_history(o)))
		return false;
	return history_find_gap(&o->history) < release->sequence &&
	       only_new_releases_follow(&o->history, release);
}
