/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * member_news: compares the member list with its previous version, and reports the changes for the
 * log.
 *
 * A member that came and went between two comparisons is not reported. Only the main thread may use
 * this module.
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
	MEMBER_EVENT_RETURNED,  /* was suspect or dead, and is reachable again */
	MEMBER_EVENT_RESTARTED, /* was stopped and started again */
	MEMBER_EVENT_LEAVING,   /* hands over its records */
	MEMBER_EVENT_STAYS,     /* its drain was cancelled */
	MEMBER_EVENT_LEFT,
	MEMBER_EVENT_STOPPED,   /* announced its shutdown, and may come back */
	MEMBER_EVENT_FORGOTTEN, /* was dead, and is no member any more */
};

/* A member's state at the last comparison. */
struct member_seen {
	struct addr id;
	enum peer_state state;
	uint64_t start;
};

typedef void member_news_fn(void *owner, enum member_event event, const struct addr *id);

struct member_news {
	member_news_fn *tell;
	void *owner;
	struct member_seen *seen; /* sorted by id; RING_SLOTS entries */
	size_t count;
};

/* 0 or DHT_ENOMEM. */
int member_news_init(struct member_news *n, member_news_fn *tell, void *owner);
void member_news_fini(struct member_news *n);

/* Calls the callback for each change since the last call, at most twice per member. `all` is the
 * sorted result of members_list(), with at most RING_SLOTS entries. */
void member_news_look(struct member_news *n, const struct member_info *all, size_t count);

#endif
