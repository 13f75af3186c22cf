/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * outlet: how a download offers its growing file to this machine's `dht share`, which passes it on
 * to other machines. For a relay, which runs inside dht share, these functions act directly. For
 * `dht fetch` they use a Unix socket (local/agent_protocol.h).
 */
#ifndef DHT_SHARE_LINE_OUTLET_H
#define DHT_SHARE_LINE_OUTLET_H

#include "share/line/rules.h"
#include "share/local/agent_protocol.h"

static_assert(LINE_ADDRESSES_ZONE == ZONE_MAX, "struct line_addresses holds any zone");

struct outlet {
	/* Called at most once per file, before the download joins a line of machines. total: the
	 * file's size, or 0. Returns false if the file cannot be passed on. NULL: it never can. */
	bool (*open)(void *arg, uint64_t total, struct line_addresses *out);
	/* Called after open(), whenever the download's status changes, and every LINE_BEAT_MS. */
	void (*tell)(void *arg, const struct line_status *status);
	void *arg;
	/* Whether dht share has gone since open(), and is not back yet. May be NULL. */
	bool (*is_away)(void *arg);
};

#endif
