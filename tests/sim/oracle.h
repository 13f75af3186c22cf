/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * oracle: records what clients requested and what servers acknowledged. From that it derives which
 * records a server may return, and which it must.
 *
 * For each key (hash, provider) it keeps *acts*: one for each request that changes the key. Several
 * copies of a request may reach several servers, and each may take effect with its own version. The
 * oracle sees a request when it enters a server (witness.h), so it knows of an act before the act
 * can have an effect. A copy that has waited in a paused server counts from its arrival: its client
 * may have failed over to another server, and what was acknowledged there later must win.
 *
 *     act:   first copy ─── last copy ─── done: acknowledged, or no copy can take a new version
 *            └ lives until this + ttl at least, and the last copy + ttl at most
 *
 * *a surely before b* means that a was done before b's first copy arrived, that b was acknowledged,
 * and that one of two things holds:
 * - When a was done, every server's clock was behind the clock that b's server had when b arrived.
 *   Then a's version is lower.
 * - a was acknowledged, and the quorums of both share an owner that still had a. Then b saw a, and
 *   took a higher version. (Servers that are cut off from each other have separate quorums, and b
 *   does not see what went to other owners.)
 *
 * It also holds if b was acknowledged, and both came to one server only, a before b.
 *
 * An owner that has lost its disk since a counts as not having a, even if repair has restored it.
 * So the oracle excuses a little more than it must. Acts that are surely before an acknowledged one
 * are forgotten. The remaining acts decide about the record:
 *
 *     some are acknowledged, and all announce  → it must be there until the first may expire
 *                                                (with a quorum of one, from some seconds later
 *                                                if its server had just started)
 *     some are acknowledged, and all withdraw  → it must not be there (once repaired)
 *     all have expired                         → it must not be there (once repaired; at once when
 *                                                every announcement ever made has expired)
 *     otherwise                                → it may be there
 *
 * A violation is excused after a quorum of servers or more have lost their disks. After a boot with
 * a clock that was set forward, records may expire that much earlier at every server.
 *
 * In a run with an administrator and without faults (promises.h), this is required of every reply
 * of every live server, even one that has just started or is being stopped. A server *reaches*
 * another when each has considered the other alive for a second. A server is *away* when it has
 * ever run, was not drained, and is not reached. Then:
 *
 *     found     A server must return a record when it or a server that it reaches has it. It must
 *               also do so when fewer servers are away than had the record at its acknowledgement,
 *               not counting those that have lost their disks since.
 *     gone      A server must not return a withdrawn record when the withdrawal is the newest
 *               version that it and those that it reaches have; nor when as few are away. A
 *               withdrawal counts from a second after it was acknowledged.
 *     kept      A server that was stopped or restarted cleanly has all the records that it had,
 *               or newer versions.
 *     status 0  means that write_quorum servers have the change, or all if there are fewer. "All"
 *               are the server itself, its seeds and the servers that it has met, except those
 *               that have left since.
 *
 * What no server could know is excused:
 * - records that only unreached servers have, or only servers that have met another one in the last
 *   second, which may have brought them;
 * - records of servers that were no longer reached when the reply came;
 * - a new provider in a reply that lists others, while the servers disagree about an owner: that
 *   owner answers from its own table, but is not sent the changes yet;
 * - changes made in another cluster, before the two were joined;
 * - what a disk need not keep: the last moments before a power cut, and the last quarter of a long
 *   lifetime.
 */
#ifndef DHT_TESTS_SIM_ORACLE_H
#define DHT_TESTS_SIM_ORACLE_H

#include "base/addr.h"
#include "core/table/table.h"
#include "wire/hash.h"

#include "outage.h"
#include "sim.h"

/* No record may be served for longer than this after it expires. It is also the precision with
 * which the oracle knows expiry times. */
#define ORACLE_SLACK_US (5 * SIM_SECOND)

/* The plan's providers are followed by one for each client: the client's own address. */
#define ORACLE_PROVIDERS (PLAN_PROVIDERS_MAX + PLAN_CLIENTS_MAX)
#define ORACLE_NONE      UINT32_MAX

/* The plan's hashes are followed by one for each of the auditor's probes, counted from 1, and by
 * one for each scene of outage.h. */
#define ORACLE_HASHES (PLAN_HASHES_MAX + PLAN_ROUNDS_MAX + 1 + OUTAGE_SCENES)

struct oracle;
struct node;
struct ask;

enum oracle_say {
	ORACLE_MAY,
	ORACLE_MUST,
	ORACLE_MUST_NOT,
	ORACLE_EXCUSED, /* it would be MUST or MUST_NOT, but too many disks were lost */
};

struct oracle *oracle_new(struct sim *s);
void oracle_free(struct oracle *o);

const struct hash *oracle_hash(const struct sim *s, uint32_t hash);
struct table_key oracle_key(const struct sim *s, uint32_t hash);

/* The provider's address and port. */
struct addr oracle_provider(const struct sim *s, uint32_t provider);

/* The provider with this address; ORACLE_NONE: there never was one. port NULL: with any port. */
uint32_t oracle_find(const struct sim *s, const struct ip *ip, const uint16_t *port);

/* Call it when a server handles a copy of a request that changes records. came_us: when the copy
 * entered that server's queue. */
void oracle_asked(struct sim *s, struct node *n, const struct ask *r, uint64_t came_us);

/* Call it when a server replies with the status for hash i of a request. */
void oracle_acked(struct sim *s, struct node *n, const struct ask *r, uint32_t i, uint8_t status);

/* Records that a server has lost the changes since since_us (0: everything). acked_there: it has
 * kept those that it acknowledged itself. */
void oracle_disk_lost(struct sim *s, uint32_t server, uint64_t since_us, bool acked_there);

/* Records that a machine has booted with its wall clock set forward by by_us, so that its copies
 * expire too early. Repair compares versions and not lifetimes, so it notices only once they have
 * expired. */
void oracle_lives_cut(struct sim *s, uint64_t by_us);

/* Records that no existing record has more than `most` copies. */
void oracle_limit_copies(struct sim *s, uint32_t most);

/* Records that the administrator has set the number of replicas, also for existing records. */
void oracle_want_copies(struct sim *s, uint32_t replicas);

/* Call it when all servers were found to have what they must. Earlier disk losses then excuse no
 * further losses. */
void oracle_repaired(struct sim *s);

/* Checks one provider that a server has returned. life_us: the remaining lifetime that the server
 * reports; SIM_NEVER if it reports none. */
void oracle_told(struct sim *s, struct node *n, uint32_t hash, uint32_t provider, uint64_t life_us);

/* Whether a record may, must or must not have been returned during all of from_us to to_us, which
 * is not in the future. repaired: repair has finished, so withdrawn records must be gone. */
enum oracle_say oracle_say(struct sim *s, uint32_t hash, uint32_t provider, uint64_t from_us,
	uint64_t to_us, bool repaired);

/* Returns a number n: with fewer than n servers away, each acknowledged change of this record is
 * still on a reachable server. 0: there is no guarantee. */
uint32_t oracle_spare(const struct sim *s, uint32_t hash, uint32_t provider);

/* How much too early a record may expire. */
uint64_t oracle_early_us(const struct sim *s);

/* How many copies of requests have arrived that announce this record, and that withdraw it. */
uint32_t oracle_announced(const struct sim *s, uint32_t hash, uint32_t provider);
uint32_t oracle_withdrawn(const struct sim *s, uint32_t hash, uint32_t provider);

/* Prints the record's history, to explain a failure. */
void oracle_explain(struct sim *s, uint32_t hash, uint32_t provider);

#endif
