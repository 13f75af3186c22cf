/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * stats: counters, each with a name that does not change and a line that explains it.
 *
 * The lists below are the only place where counters are defined. Code that shows or documents them
 * goes through stats_info(). Each worker has its own counters (one writer, so an increment is a
 * plain add), and a reader adds up those of all workers. Counters start at zero with the process
 * and are never reset.
 */
#ifndef DHT_CORE_IO_STATS_H
#define DHT_CORE_IO_STATS_H

#include <stdatomic.h>
#include <stdint.h>

/* X(identifier, name, help). Names are camelCase, as in the control protocol's JSON. */

/* Datagrams that were accepted, by type. */
#define STATS_REQUESTS(X)                                                                          \
	X(GET, "get", "GET requests")                                                              \
	X(PUT, "put", "PUT requests")                                                              \
	X(WANT, "want", "WANT requests")                                                           \
	X(EXIT, "exit", "EXIT requests")                                                           \
	X(LOOKUP, "lookup", "LOOKUP requests")                                                     \
	X(ANNOUNCE, "announce", "ANNOUNCE requests")                                               \
	X(WITHDRAW, "withdraw", "WITHDRAW requests")                                               \
	X(WATCH, "watch", "WATCH requests")                                                        \
	X(SEEN, "seen", "SEEN acknowledgements of events")                                         \
	X(PING, "ping", "PING requests")                                                           \
	X(SERVERS, "servers", "SERVERS requests")                                                  \
	X(TRACKER_CONNECT, "trackerConnect", "connect requests of BitTorrent clients")             \
	X(TRACKER_ANNOUNCE, "trackerAnnounce", "announce requests of BitTorrent clients")          \
	X(TRACKER_SCRAPE, "trackerScrape", "scrape requests of BitTorrent clients")

/* Datagrams that were sent, by type. */
#define STATS_ANSWERS(X)                                                                           \
	X(HAVE, "have", "HAVE datagrams sent")                                                     \
	X(PROVIDERS, "providers", "PROVIDERS datagrams sent")                                      \
	X(DONE, "done", "DONE datagrams sent")                                                     \
	X(ERROR, "error", "ERROR datagrams sent")                                                  \
	X(EVENT, "event", "EVENT datagrams sent, including retransmissions")                       \
	X(CHALLENGE, "challenge", "CHALLENGE datagrams sent")                                      \
	X(PONG, "pong", "PONG datagrams sent")                                                     \
	X(SERVER_LIST, "serverList", "SERVER_LIST datagrams sent")                                 \
	X(TRACKER, "tracker", "replies sent to BitTorrent clients")                                \
	X(TRACKER_ERROR, "trackerError", "error replies sent to BitTorrent clients")

/* Datagrams from clients that were dropped or refused, by reason. Each datagram is counted once. */
#define STATS_DROPS(X)                                                                             \
	X(SHORT, "short", "the datagram is shorter than a header")                                 \
	X(LENGTH, "length", "the LENGTH field does not match the datagram's size")                 \
	X(UNKNOWN_TYPE, "unknownType", "the message type is not served on this port")              \
	X(MALFORMED, "malformed", "the message cannot be parsed")                                  \
	X(NOT_A_REQUEST, "notARequest", "the message is a reply, not a request")                   \
	X(DENIED, "denied", "the source is not in clients.allow, or is in clients.deny")           \
	X(BAD_SOURCE, "badSource", "the source port is 0, or the source is no unicast address")    \
	X(RATE_LIMITED, "rateLimited", "the source exceeds the rate limit clients.rate")           \
	X(UNPROVEN, "unproven",                                                                    \
		"the source is not verified, and the reply would be longer than the request")      \
	X(UNKNOWN_OPTION, "unknownOption",                                                         \
		"the request has an unknown option that is marked critical")                       \
	X(AUTH_NEEDED, "authNeeded", "the request is not signed (AUTH option), but has to be")     \
	X(AUTH_FAILED, "authFailed",                                                               \
		"the signature (AUTH option) has a wrong key, time or MAC, or is replayed")        \
	X(POLICY, "policy", "refused by clients.base_put or clients.third_party_put")              \
	X(BAD_PROVIDER, "badProvider", "the provider's address is no unicast address")             \
	X(FULL, "full", "a PUT or WANT refused because a limit is reached")                        \
	X(SHUTTING_DOWN, "shuttingDown", "a write request while the server shuts down")            \
	X(EXIT_REFUSED, "exitRefused",                                                             \
		"EXIT while no password is set, over its rate limit, or from an untrusted source") \
	X(EXIT_WRONG, "exitWrong", "EXIT with a wrong password")                                   \
	X(BUSY, "busy", "too many requests are already waiting for other servers")                 \
	X(TRUNCATED, "truncated", "the datagram is too long; see listen.max_datagram")             \
	X(CONNECTION, "connection",                                                                \
		"a BitTorrent request with an invalid or expired connection id")                   \
	X(BLOCKED, "blocked", "a PUT or a BitTorrent announce of a hash that is blocked")

/* Records, lookups and socket errors. */
#define STATS_EVENTS(X)                                                                            \
	X(RECORDS_NEW, "recordsNew", "new records stored")                                         \
	X(RECORDS_REFRESHED, "recordsRefreshed", "records refreshed with a new TTL")               \
	X(RECORDS_WITHDRAWN, "recordsWithdrawn", "records that were withdrawn")                    \
	X(RECORDS_EXPIRED, "recordsExpired", "records that expired")                               \
	X(RECORDS_REFUSED, "recordsRefused",                                                       \
		"records refused at a limit in the section records, or for lack of memory")        \
	X(RECORDS_BLOCKED, "recordsBlocked", "records refused because their hash is blocked")      \
	X(PEERS_REFUSED, "peersRefused",                                                           \
		"BitTorrent peers refused because of tracker.max_peers_per_address")               \
	X(NOT_SAVED, "notSaved",                                                                   \
		"changed hashes that were not acknowledged because writing to the disk failed")    \
	X(REPEATS, "repeats", "duplicate requests, recognised by their transaction id")            \
	X(HITS, "hits", "looked-up hashes that had a provider")                                    \
	X(MISSES, "misses", "looked-up hashes that had no provider")                               \
	X(PROBES, "probes",                                                                        \
		"health checks that the server sent to itself; no other counter includes them")    \
	X(SEND_ERRORS, "sendErrors", "datagrams that the kernel refused to send")                  \
	X(RECEIVE_OVERFLOWS, "receiveOverflows",                                                   \
		"datagrams lost because the receive buffer was full")

/* Datagrams from other servers that were dropped, by reason. */
#define STATS_PEER_DROPS(X)                                                                        \
	X(PEER_NO_CLUSTER, "noCluster", "this server is in no cluster")                            \
	X(PEER_NOT_ENVELOPE, "notEnvelope",                                                        \
		"neither an envelope (the format between servers) nor a base message")             \
	X(PEER_LENGTH, "length",                                                                   \
		"the LENGTH field does not match the datagram's size, or is too small")            \
	X(PEER_IN_CLEAR, "inClear",                                                                \
		"unencrypted though this server has a key, or encrypted though it has none")       \
	X(PEER_UNKNOWN_KEY, "unknownKey", "encrypted with a key that this server does not have")   \
	X(PEER_FORGED, "forged", "forged, damaged, or encrypted with another key of the same id")  \
	X(PEER_REPLAYED, "replayed", "a duplicate, or too old for the replay window")              \
	X(PEER_WRONG_ADDRESS, "wrongAddress",                                                      \
		"the source address is not that of the member that sent it")                       \
	X(PEER_OWN, "own", "sent by this server itself")                                           \
	X(PEER_FULL, "full", "no memory for the sender's replay window")                           \
	X(PEER_UNPROVEN, "unproven", "the sender has not completed the handshake yet")             \
	X(PEER_BAD_PROOF, "badProof",                                                              \
		"a handshake reply that is late, for another server, or from a wrong address")     \
	X(PEER_MALFORMED, "malformed",                                                             \
		"one message in the datagram cannot be parsed; the others were handled")           \
	X(PEER_LOST, "lost", "the queue of the cluster thread was full")

/* Traffic between servers, membership and repair. */
#define STATS_CLUSTER(X)                                                                           \
	X(CLUSTER_ENVELOPES, "envelopes", "datagrams (envelopes) accepted from other servers")     \
	X(CLUSTER_CHALLENGES, "challenges", "handshake challenges sent to other servers")          \
	X(CLUSTER_SENT, "sent", "datagrams sent to other servers")                                 \
	X(CLUSTER_SENT_BYTES, "sentBytes",                                                         \
		"bytes sent to other servers, without UDP and IP headers")                         \
	X(CLUSTER_MAIL_DROPPED, "mailDropped",                                                     \
		"messages to other servers dropped because the send queue was full")               \
	X(SUBSCRIBES_SENT, "subscribesSent",                                                       \
		"subscriptions to changes of a hash that were sent to its owners")                 \
	X(NOTIFIES_SENT, "notifiesSent",                                                           \
		"change notifications sent to other servers, including retransmissions")           \
	X(NOTIFIES_TAKEN, "notifiesTaken", "change notifications received from other servers")     \
	X(INTEREST_FULL, "interestFull",                                                           \
		"watched hashes not subscribed to at their owners, as the table was full")         \
	X(CLUSTER_FORWARDED, "forwarded", "client requests that were forwarded to other servers")  \
	X(CLUSTER_STORES_SENT, "storesSent",                                                       \
		"write requests (STORE) sent to other servers, including retries")                 \
	X(CLUSTER_FETCHES_SENT, "fetchesSent",                                                     \
		"read requests (FETCH) sent to other servers, including retries")                  \
	X(CLUSTER_RETRIES, "retries",                                                              \
		"requests to other servers (STORE, FETCH) that were retried after a timeout")      \
	X(CLUSTER_HEDGES, "hedges",                                                                \
		"hedged requests: a second server was asked because the first was slow")           \
	X(CLUSTER_STRAYS, "strays", "replies from other servers that matched no pending request")  \
	X(CLUSTER_RESTAMPED, "restamped",                                                          \
		"writes retried with a higher version, because another server's clock is ahead")   \
	X(CLUSTER_QUORUM_MISSES, "quorumMisses",                                                   \
		"changed hashes stored on fewer servers than cluster.write_quorum")                \
	X(CLUSTER_READS_CUT, "readsCut", "forwarded reads that timed out")                         \
	X(CLUSTER_OPS_REFUSED, "opsRefused",                                                       \
		"client requests not forwarded, because too many were pending")                    \
	X(CLUSTER_OPS_CUT, "opsCut",                                                               \
		"forwarded requests whose result was cut short for lack of memory")                \
	X(CLUSTER_STORES_TAKEN, "storesTaken",                                                     \
		"write requests (STORE) received from other servers")                              \
	X(CLUSTER_FETCHES_TAKEN, "fetchesTaken",                                                   \
		"read requests (FETCH) received from other servers")                               \
	X(CLUSTER_VIEWS, "views", "changes of this server's view of the cluster's membership")     \
	X(KEEP_ALIVES_SENT, "keepAlivesSent", "heartbeats (KEEP_ALIVE) sent")                      \
	X(ANSWERS_HEARD, "answersHeard",                                                           \
		"replies to heartbeats (KEEP_ALIVE) that arrived in time")                         \
	X(KEEP_ALIVES_ANSWERED, "keepAlivesAnswered",                                              \
		"heartbeats (KEEP_ALIVE) of other servers that were answered")                     \
	X(HELPS_REFUSED, "helpsRefused",                                                           \
		"requests for an indirect probe (ASK_FOR) refused as too many or as duplicates")   \
	X(SUSPICIONS, "suspicions", "times that this server suspected a member of having failed")  \
	X(DEATHS, "deaths", "times that this server declared a member dead")                       \
	X(RETURNS, "returns", "times that a member answered again after it was declared dead")     \
	X(REFUTATIONS, "refutations", "times that this server refuted gossip that it had failed")  \
	X(STALE_GOSSIP, "staleGossip", "gossip updates that were ignored as out of date")          \
	X(IMPLAUSIBLE_GOSSIP, "implausibleGossip",                                                 \
		"gossip updates that were ignored for an implausible incarnation number")          \
	X(SYNCS, "syncs", "requests to another server for its full member list")                   \
	X(SYNCS_REFUSED, "syncsRefused",                                                           \
		"requests for a page of the member list (SYNC) refused as too many")               \
	X(NEW_REFUSED, "newRefused",                                                               \
		"join requests (NEW) refused because they name this server, or not their sender")  \
	X(YES_UNEXPECTED, "yesUnexpected",                                                         \
		"join replies (YES) from a server that was sent no join request")                  \
	X(DECO_REFUSED, "decoRefused", "leave messages (DECO) from a server that is not a member") \
	X(HINTS_DROPPED, "hintsDropped",                                                           \
		"addresses of possible members that were not contacted, as there were too many")   \
	X(MEMBERS_REFUSED, "membersRefused", "servers refused because the member table was full")  \
	X(MEMBERS_FORGOTTEN, "membersForgotten",                                                   \
		"departed members evicted from the full member table")                             \
	X(PULLED_RECORDS, "pulledRecords", "records that repair copied from other servers")        \
	X(PULLED_BYTES, "pulledBytes", "bytes of the messages in which repair received records")   \
	X(PULLED_REFUSED, "pulledRefused", "records that repair received but could not store")     \
	X(PULLS_GIVEN_UP, "pullsGivenUp",                                                          \
		"partition transfers that repair aborted, to retry later")                         \
	X(PARTITIONS_DROPPED, "partitionsDropped",                                                 \
		"partitions deleted from this server after their owners had copied them")          \
	X(CONFIRMS_LOST, "confirmsLost",                                                           \
		"repair confirmations dropped from a full queue, and requested again")             \
	X(LATE_TICKS, "lateTicks",                                                                 \
		"times that the cluster thread was late for its timer, as under CPU overload")

enum stats_id {
#define X(id, name, help) STATS_REQUEST_##id,
	STATS_REQUESTS(X)
#undef X
#define X(id, name, help) STATS_ANSWER_##id,
		STATS_ANSWERS(X)
#undef X
#define X(id, name, help) STATS_DROP_##id,
			STATS_DROPS(X)
#undef X
#define X(id, name, help) STATS_##id,
				STATS_EVENTS(X)
#undef X
#define X(id, name, help) STATS_##id,
					STATS_PEER_DROPS(X) STATS_CLUSTER(X)
#undef X
						STATS_COUNT,
};

enum stats_group {
	STATS_GROUP_REQUESTS,
	STATS_GROUP_ANSWERS,
	STATS_GROUP_DROPS,
	STATS_GROUP_EVENTS,
	STATS_GROUP_PEER_DROPS,
	STATS_GROUP_CLUSTER,
};

struct stats_info {
	enum stats_group group;
	const char *name;
	const char *help;
};

/* One worker's counters. */
struct stats {
	alignas(64) _Atomic(uint64_t) n[STATS_COUNT];
};

/* id: 0 to STATS_COUNT - 1. */
const struct stats_info *stats_info(enum stats_id id);

/* Only the thread that owns s may call this. */
static inline void stats_add(struct stats *s, enum stats_id id, uint64_t v)
{
	uint64_t old = atomic_load_explicit(&s->n[id], memory_order_relaxed);
	atomic_store_explicit(&s->n[id], old + v, memory_order_relaxed);
}

static inline void stats_inc(struct stats *s, enum stats_id id)
{
	stats_add(s, id, 1);
}

static inline uint64_t stats_get(const struct stats *s, enum stats_id id)
{
	return atomic_load_explicit(&s->n[id], memory_order_relaxed);
}

#endif
