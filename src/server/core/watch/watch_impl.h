/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * watch_impl: what the files behind watch.h share. No other code includes it.
 *
 *     watch_impl.c    topics, watchers, subscriptions: making, finding, ending them
 *     watch.c         wants and subscriptions that come and go
 *     watch_known.c   what clients know already, so that they are told only what differs from it
 *     watch_poll.c    what is to be sent: posts become HAVEs and EVENTs
 *
 * Everything here is called with the lock held.
 */
#ifndef DHT_CORE_WATCH_WATCH_IMPL_H
#define DHT_CORE_WATCH_WATCH_IMPL_H

#include <stdatomic.h>

#include "base/heap.h"
#include "base/hmap.h"
#include "base/link.h"
#include "base/spin.h"
#include "core/watch/watch.h"

#define WATCH_CHAINS  32768u
#define WATCH_SOURCES 65536u

/* Whether the providers that a hash's subscribers know are tracked (watch_known.c). */
enum knowledge {
	KNOWS_EVENTS, /* not tracked: changes are forwarded as they come */
	KNOWS_ALL,
};

/* A hash that somebody watches. Structs that are freed through free_later() start with a link. */
struct topic {
	struct link free_link;
	struct hmap_node by_hash;
	struct hash hash;
	uint32_t partition;
	uint32_t users; /* reference count: watchers and posts */
	struct link wants, members;
	struct link in_broken;     /* in watch.broken, when its clients' subscriptions are to end */
	uint32_t clients, servers; /* how many of its subscribers are clients, and other servers */
	uint32_t known_count;      /* length of the list `known` */
	struct link known;         /* struct known; the one that changed last comes last */
	/* Records below this version count as older than the watch. The first watch_promise() sets
	 * it; 0: not set. */
	uint64_t since;
	uint8_t knowledge;
};

/* A provider, as the clients that watch its hash know it. */
struct known {
	struct link in_topic;
	struct ip ip;
	uint16_t port;
	bool there;
	uint64_t version, expiry_ms, changed_ms;
	uint64_t not_at;    /* bit mask of the owners that lack it */
	uint64_t gone_for;  /* bit mask of the owners that lack it and have a complete copy */
	uint64_t missed_ms; /* when an owner was first found to lack it */
};

/* One address that waits for one hash, because of a WANT or as part of a subscription. */
struct watcher {
	struct link in_topic; /* in topic->wants, topic->members or watch.fired */
	struct link in_sub;
	struct hmap_node by_address;
	struct heap_node end;
	struct topic *topic;
	struct subscription *sub; /* NULL: the watcher is a WANT */
	struct flow flow;
	uint32_t room;
	uint16_t source;
	uint64_t joined; /* sequence number; a hash's subscribers are sorted by it */
};

struct subscription {
	struct link free_link;
	struct hmap_node by_txid;
	struct flow flow;
	uint8_t txid[MSG_TXID_LEN];
	uint32_t seq;         /* sequence number of the last event */
	uint32_t renewed_seq; /* `seq` at another server's last renewal; 0 for a client */
	unsigned given_up;    /* consecutive events that timed out since the renewal */
	struct link members, events;
};

struct event {
	struct link in_queue; /* in the list watch.sent[tries - 1] */
	struct link in_sub;
	struct hmap_node by_seq;
	struct subscription *sub;
	struct hash hash;
	struct ip ip;
	uint16_t port;
	uint8_t kind;
	unsigned tries;
	uint32_t seq;
	uint64_t version, expiry_ms, due_ms;
};

/* A queued change. It becomes one event for each subscriber that had joined before it. */
struct post {
	struct link in_queue;
	struct topic *topic;
	struct ip ip;
	uint16_t port;
	uint8_t kind;
	bool for_clients, for_servers;
	uint64_t version, expiry_ms;
	uint64_t joined; /* only subscribers with watcher.joined up to this get the change */
};

struct watch {
	struct spin lock;
	_Atomic(uint64_t) deadline;
	uint8_t secret[16];
	struct hmap topics, watchers, subs, events;
	struct heap ends;
	struct link fired, posts, broken, sent[WATCH_EVENT_TRIES];
	struct link *walk; /* next subscriber to get the oldest change; NULL: the first */
	struct link to_free;
	uint64_t joined;
	size_t event_count, post_count, known_count;
	uint64_t given_up;
	unsigned turn;
	bool closing;

	_Atomic(uint32_t) any[TABLE_PARTITIONS]; /* watched hashes per partition */
	/* number of watchers per client address, by a hash of it */
	uint16_t sources[WATCH_SOURCES];
	struct hmap_node *chains[4][WATCH_CHAINS];
	struct heap_node *slots[WATCH_MAX];
};

/* Memory that an operation may need, allocated before it takes the lock. The operation sets the
 * pointers that it uses to NULL. */
struct spares {
	struct topic *topic;
	struct watcher *watcher;
	struct subscription *sub;
	struct post *post;
	struct known *known;
};

/* Whether the watcher with this flow is another server. */
static inline bool is_server(const struct flow *flow)
{
	return flow->socket >= FLOW_PEER;
}

/* Releases the lock, then frees what free_later() was given. */
void watch_unlock(struct watch *w);

/* The oldest event that was sent try + 1 times, NULL when there is none. */
struct event *watch_first_sent(const struct watch *w, size_t try);

struct topic *topic_find(const struct watch *w, struct span hash);

/* Iterate over the watchers that one client has for one hash. */
struct watcher *watcher_first(
	const struct watch *w, const struct topic *t, const struct addr *remote);
struct watcher *watcher_next(const struct watcher *x);

/* Creates a watcher, which the caller then links into the list `wants` or `members` of its topic.
 * for_wants: it stands for a WANT, sent here or to another server, so lower limits apply. Returns
 * DHT_EFULL at a limit. */
int watcher_make(struct watch *w, const struct table_key *key, const struct flow *flow,
	uint64_t until_ms, bool for_wants, struct spares *spares, struct watcher **out);

/* Ends a watcher, and also its subscription if that has no other watcher. */
void watcher_free(struct watch *w, struct watcher *x);

struct subscription *sub_find(
	const struct watch *w, const struct addr *remote, const uint8_t *txid);
struct subscription *sub_get(
	struct watch *w, const struct flow *flow, const uint8_t *txid, struct spares *spares);

/* Ends a subscription, with all its watchers and unacknowledged events. */
void sub_end(struct watch *w, struct subscription *sub);

uint64_t event_fingerprint(const struct watch *w, const struct subscription *sub, uint32_t seq);
void event_free(struct watch *w, struct event *e);

void post_free(struct watch *w, struct post *p);

/* Queues a change for the hash's subscribers: for clients if for_clients is set, and for other
 * servers if the change was made in our own table. */
void post_add(struct watch *w, struct topic *t, const struct watch_change *c, bool for_clients,
	struct spares *spares);

/* Applies a change to the set of providers that the clients know. Returns whether they must be
 * notified. */
bool known_change(
	struct watch *w, struct topic *t, const struct watch_change *c, struct spares *spares);

/* Stops tracking which providers the clients that watch this hash know. */
void known_forget(struct watch *w, struct topic *t);

void spares_free(struct spares *spares);

/* Defers freeing a struct until watch_unlock(). `first` is the link at the start of the struct. */
void free_later(struct watch *w, struct link *first);

#endif
