/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * member_news: finds out what has happened to the members since the last look, for the log.
 *
 * A member that came and went between two looks is not reported. For the main thread only.
 */
#ifndef DHT_DAEMON_CLUSTER_MEMBER_NEWS_H
#define DHT_DAEMON_CLUSTER_MEMBER_NEWS_H

#include <stddef.h>
#include <stdint.h>

#include "core/member/member.h"

enum member_event {
	MEMBER_EVENT_JOINED,
	MEMBER_EVENT_SUSPECTED,
	MEMBER_EVENT_DEAD,
	MEMBER_EVENT_RETURNED,  /* was suspect or dead, and is heard again */
	MEMBER_EVENT_RESTARTED, /* was stopped and started again */
	MEMBER_EVENT_LEAVING,   /* hands over its records */
	MEMBER_EVENT_STAYS,     /* was leaving, and owns its share again */
	MEMBER_EVENT_LEFT,
	MEMBER_EVENT_STOPPED, /* said that it stops, and may come back */
};

/* A member as it was at the last look. */
struct member_seen {
	struct addr id;
	uint8_t state;
	uint64_t start;
};

typedef void member_news_fn(void *owner, enum member_event event, const struct addr *id);

struct member_news {
	member_news_fn *tell;
	void *owner;
	struct member_seen *seen; /* in the order of ids; room for RING_SLOTS */
	size_t count;
};

/* 0 or DHT_ENOMEM. */
int member_news_init(struct member_news *n, member_news_fn *tell, void *owner);
void member_news_fini(struct member_news *n);

/* all: from members_list(), in its order; at most RING_SLOTS. Calls tell for each change, at
 * most twice for one member. */
void member_news_look(struct member_news *n, const struct member_info *all, size_t count);

#endif
