/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * mutant: bugs that are planted on purpose.
 *
 * When the simulator finds nothing, that proves something only if it would have found a real bug.
 * So where this code is easy to get wrong, the mistake stands beside the right code:
 *
 *     if (!MUTANT(16) || number != w->top)
 *
 * In a normal build MUTANT(n) is false, and the compiler removes the mistake. In a build that was
 * configured with --enable-mutants, dht_mutant chooses one bug of the list below (0: none), and
 * tests/sim/mutants.py lets the simulator look for each. Such a build is for nothing else:
 * --version says so, and 'make install' refuses it.
 *
 * Each is a mistake that somebody could make, mostly in one place, and that no other part of the
 * code makes up for. A number stays with its mutant for ever; a new one gets the next.
 */
#ifndef DHT_BASE_MUTANT_H
#define DHT_BASE_MUTANT_H

#include <stdbool.h>

/* X(number, name, what goes wrong) */
#define MUTANTS(X)                                                                                 \
	X(1, "longest life", "a newer version keeps the older one's TTL if that is longer")        \
	X(2, "first version", "a newer version of an existing record is ignored")                  \
	X(3, "read the dead", "expired records are returned to clients")                           \
	X(4, "their clock", "a TTL is counted from the time on the sender's clock")                \
	X(5, "arrival", "a TTL is counted from its arrival, not from when it was sent")            \
	X(6, "owner short", "one server too few owns each partition")                              \
	X(7, "dead owners", "half of the servers let dead members own partitions")                 \
	X(8, "leave at once", "a leaving server stops before others have its records")             \
	X(9, "complete at once", "a new owner reports a complete copy before it has pulled any")   \
	X(10, "drop at once", "a former owner drops a partition before the owners have it")        \
	X(11, "own copy", "a coordinator that is an owner counts itself and stores nothing")       \
	X(12, "early ack", "a write is acknowledged as soon as one server has it")                 \
	X(13, "count digest", "a digest covers the number of records, not their contents")         \
	X(14, "wrong partition", "a server that pulls gets another partition's records")           \
	X(15, "no floor", "datagrams from before a handshake are accepted")                        \
	X(16, "newest twice", "the newest datagram is not marked in the replay window")            \
	X(17, "any cookie", "the cookie in a handshake is not checked")                            \
	X(18, "suspect for ever", "a server does not refute a suspicion")                          \
	X(19, "dead for ever", "a server does not refute that it is dead or has left")             \
	X(20, "no tombstone", "a tombstone is deleted as soon as it arrives")                      \
	X(21, "last wins", "the last record to arrive wins, not the newest version")               \
	X(22, "rounded up", "a TTL sent to another server is rounded up to ten seconds")           \
	X(23, "full is kept", "a server that is full says that it has kept a record")              \
	X(24, "proofs for ever", "the last message of a handshake starts a new handshake")         \
	X(25, "any address", "an authenticated server is accepted from any address")               \
	X(26, "quorum of some", "a write is 'stored' with fewer live owners than the quorum")      \
	X(27, "leak", "an op that has timed out is never freed")                                   \
	X(28, "partial nobody", "a miss counts even from an owner with an incomplete copy")        \
	X(29, "late accuser", "a paused server suspects those it missed during the pause")         \
	X(30, "not shortened", "a record forgets that it replaced one with a longer TTL")          \
	X(31, "told by each", "a watcher gets an event from each server that reports it")          \
	X(32, "behind", "a write that lost to a clock that is ahead is acknowledged")              \
	X(33, "done unsaved", "a client gets its DONE before the change is on the disk")           \
	X(34, "stored unsaved", "a server gets its STORED before the change is on the disk")       \
	X(35, "no clock", "expiry times from the disk are not converted to this clock")            \
	X(36, "journal first", "journal pages are deleted before snapshots cover them")            \
	X(37, "failed is done", "the changes of a failed batch are not written again")             \
	X(38, "half a file", "a new state file has only the changes made after it")                \
	X(39, "time goes back", "a wall clock that has gone back is not noticed")                  \
	X(40, "no graves", "tombstones are not written to the disk")                               \
	X(41, "not yet there", "a partition is used before it was read back")                      \
	X(42, "behind itself", "new versions may be lower than those still on the disk")           \
	X(43, "hands over", "a stopping server hands over its records, and deletes them")          \
	X(44, "alone has all", "an isolated server takes its copy for complete")                   \
	X(45, "out of memory", "a server forgets the other members when it stops")                 \
	X(46, "goes on", "a server that meets another does not compare records first")             \
	X(47, "stopped is gone", "a stopped server is forgotten, as if it were drained")           \
	X(48, "unmet seeds", "seeds that were never met do not count for a quorum")                \
	X(49, "old list", "a member's stored state wins over gossip about it")                     \
	X(50, "early watch", "a WATCH is acknowledged before an owner has noted it")               \
	X(51, "graves count", "tombstones count towards the limit of records")                     \
	X(52, "slow nobody", "a new cluster waits a repair interval before it is complete")        \
	X(53, "full", "an owner that refused a record still answers reads alone")                  \
	X(54, "beyond", "a copy is reported as complete to a server from an unseen group")         \
	X(55, "rewatch", "a server does not subscribe again at an owner that has restarted")       \
	X(56, "late is new", "a change that has waited in a paused server is stamped as new")      \
	X(57, "passes its successor", "a retried write overwrites a change that arrived after it") \
	X(58, "over is nothing", "a record that expires on its way leaves the older version")      \
	X(59, "forgotten for ever", "a server never contacts the members that it has forgotten")   \
	X(60, "cut off denies", "a server that is cut off says at once that nobody has a hash")    \
	X(61, "stale event", "a watch reports the providers of an incomplete copy")                \
	X(62, "stale have", "a WANT is answered from an incomplete copy")                          \
	X(63, "early last try", "a write is not sent again after an outage of 4 s")                \
	X(64, "only owners repair", "a server that is no owner gives a withdrawal up")             \
	X(65, "blind to graves", "a watch does not learn of withdrawals from before it began")

#ifdef DHT_MUTANTS
extern unsigned dht_mutant;
#define MUTANT(number) (dht_mutant == (number))
#define MUTANT_VERSION " (with mutants, not to be used)"
#else
#define MUTANT(number) false
#define MUTANT_VERSION ""
#endif

#endif
