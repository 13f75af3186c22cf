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
	X(1, "longest life", "a newer version keeps an older one's life when that is longer")      \
	X(2, "first version", "a newer version of a provider who is there is ignored")             \
	X(3, "read the dead", "a client is told of records whose end has come")                    \
	X(4, "their clock", "a life is counted from what the sender's clock said")                 \
	X(5, "arrival", "a life is counted from when it arrived, not from when it was sent")       \
	X(6, "owner short", "one server too few owns each partition")                              \
	X(7, "dead owners", "half of the servers have members that are dead own partitions")       \
	X(8, "leave at once", "a server that leaves goes before others have its records")          \
	X(9, "complete at once", "a new owner says that it has all before it has anything")        \
	X(10, "drop at once", "a former owner drops a partition before the owners have it")        \
	X(11, "own copy", "a coordinator that is an owner counts itself and stores nothing")       \
	X(12, "early ack", "a write is acknowledged as soon as one server has it")                 \
	X(13, "count digest", "digests are those of how many records there are, not of which")     \
	X(14, "wrong partition", "a server that pulls gets another partition's records")           \
	X(15, "no floor", "a proof lets in what was sent before it")                               \
	X(16, "newest twice", "the newest envelope is not written down as seen")                   \
	X(17, "any cookie", "a proof's cookie is not looked at")                                   \
	X(18, "suspect for ever", "a server does not answer to being suspected")                   \
	X(19, "dead for ever", "a server does not answer to being held dead or gone")              \
	X(20, "no tombstone", "a tombstone goes as soon as it has come")                           \
	X(21, "last wins", "what came last replaces what is newer")                                \
	X(22, "rounded up", "what is left of a life is rounded up to ten seconds when told")       \
	X(23, "full is kept", "a server that is full says that it has kept a record")              \
	X(24, "proofs for ever", "a proof is answered by asking for one")                          \
	X(25, "any address", "a proven start is believed from whatever address it comes")          \
	X(26, "quorum of some", "a quorum is one of those that are alive")                         \
	X(27, "leak", "an operation whose time is over is not given back")                         \
	X(28, "partial nobody", "an owner that has not all is believed when it knows nobody")      \
	X(29, "late accuser", "a server that stood still does not forgive those it did not hear")  \
	X(30, "not shortened", "what took a longer life's place does not remember it")             \
	X(31, "told by each", "a change is told for each server that tells of it")                 \
	X(32, "behind", "what a version from a clock ahead hides is acknowledged as stored")       \
	X(33, "done unsaved", "a client is told that it is done before it is on the disk")         \
	X(34, "stored unsaved", "another server is told so before it is on the disk")              \
	X(35, "no clock", "ends that were read back are taken for ends of this clock")             \
	X(36, "journal first", "the journal's pages go before images have what is in them")        \
	X(37, "failed is done", "what was in a batch that failed is not written again")            \
	X(38, "half a file", "a new file has only what is changed from then on")                   \
	X(39, "time goes back", "a wall clock that has gone back is not noticed")                  \
	X(40, "no graves", "tombstones are not written down")                                      \
	X(41, "not yet there", "a partition is used before it was read back")                      \
	X(42, "behind itself", "a start stamps below versions that were not read back yet")        \
	X(43, "hands over", "a stop hands over what the server has, and deletes its own copy")     \
	X(44, "alone has all", "a server that hears nobody takes its copy for complete")           \
	X(45, "out of memory", "a server forgets at its end who the others were")                  \
	X(46, "goes on", "a server that meets another goes on as if it had all")                   \
	X(47, "stopped is gone", "a stopped server is forgotten, as if it were drained")           \
	X(48, "unmet seeds", "seeds that were never met do not count for a quorum")                \
	X(49, "old list", "what a server remembers of a member wins over what others say of it")   \
	X(50, "early watch", "a WATCH is acknowledged before an owner has noted it")               \
	X(51, "graves count", "tombstones count towards the limit of records")                     \
	X(52, "slow nobody", "a new cluster waits a repair interval before it is complete")        \
	X(53, "full", "an owner that has refused a record takes its providers for all")            \
	X(54, "beyond", "a copy is called complete to a server whose group is not in sight")       \
	X(55, "rewatch", "a server does not subscribe again at an owner that has restarted")       \
	X(56, "late is new", "a change that has waited in a paused server is stamped as new")

#ifdef DHT_MUTANTS
extern unsigned dht_mutant;
#define MUTANT(number) (dht_mutant == (number))
#define MUTANT_VERSION " (with mutants, not to be used)"
#else
#define MUTANT(number) false
#define MUTANT_VERSION ""
#endif

#endif
