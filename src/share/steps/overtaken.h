/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * overtaken: decides whether a follower finishes a download although a newer release has been
 * published. Pure.
 *
 * Usually the follower turns to the newer release at once. But if releases come faster than it can
 * download them, it would then never switch. So after it has abandoned one download, it finishes
 * the next, and switches to that release.
 *
 * It must never switch to a release that was rolled back, or that batches are replacing. A record
 * does not say that it is a rollback: it only has the list of an earlier record. So the decision
 * needs the channel's history. If the history leaves any doubt, the download is abandoned.
 */
#ifndef DHT_SHARE_STEPS_OVERTAKEN_H
#define DHT_SHARE_STEPS_OVERTAKEN_H

#include "share/channel/history.h"

/* Initialize it with zeros. The caller keeps it up to date. */
struct overtaken {
	struct history history;
	bool has_abandoned; /* the previous download was abandoned */
};

enum overtaken_phase {
	OVERTAKEN_IDLE, /* the download has failed, or gets no bytes */
	OVERTAKEN_ADVANCING,
	OVERTAKEN_WHOLE,
};

/* Whether one of the last HISTORY_MAX records is missing. Older records do not matter, because
 * --rollback --to cannot go back to them. */
bool overtaken_needs_history(const struct overtaken *o);

/* Whether to go on with the download of this release, or to switch to it if it is whole. Call it
 * for each new record, because the history holds only the last ones. is_stale: there may be a
 * record that this machine cannot get. */
bool overtaken_goes_on(const struct overtaken *o, const struct record *release,
	enum overtaken_phase phase, bool is_stale);

#endif
