/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * table: who has which hash.
 *
 * It owns the records of this server: (hash, provider IP and port) → expiry, version. The hash
 * space is cut into 16384 partitions, each with a lock of its own, so workers share the table and
 * seldom wait for each other.
 *
 *     partition ─┬─ shelf for hashes of up to 20 bytes ──┬─ index: 1-byte tags, positions
 *                ├─ shelf for up to 32 bytes             └─ chunks: a dense row of entries
 *                └─ shelf for up to 64 bytes
 *     entry = key, expiry, and either the one IPv4 provider with its version, or a provider set
 *
 * Entries stand without gaps in chunks of 512 bytes, which come from a pool. So the table grows
 * without moving its entries and is never rehashed as a whole. Expired records free their memory,
 * and when much has gone, the rest is moved together. A set keeps its providers sorted by a hash,
 * in buckets that split one at a time, so adding to, paging through and sampling 50,000 of them
 * cost as little as five.
 *
 * What always holds:
 *  - A record is never given out after its expiry, which every read checks.
 *  - In a merge the higher version wins (version.h). So the same changes give the same table in any
 *    order, repeated or split. Merging the same version again never extends a record's lifetime. It
 *    shortens it only if the new copy has lost more than TABLE_LOST_MS: copies lose a little
 *    whenever they are passed on (bounds of clocks, rounding), and so these losses do not add up.
 *  - A withdrawn record stays as a tombstone, which no lookup sees. It stays until its own expiry
 *    and those of all older copies that were merged with it. So the order of changes matters only
 *    for when a tombstone ends, and not even for that when withdrawals are given the longest
 *    lifetime there can be.
 *  - A record is marked 'shortened' (version.h) when it replaced an older copy with a longer life,
 *    or when such a copy was merged later. Without the mark the table would forget the record at
 *    its end, and the older copy, which other servers may still have, could come back for the rest
 *    of its life. So at its end a shortened record becomes a tombstone of its version, which lasts
 *    for as long as any older copy can. A withdrawal of it lasts as long. In another order of
 *    changes more or fewer records may be marked: that matters only for which tombstones there are.
 *  - Records and memory never exceed their limits. At a limit new records are refused, but existing
 *    ones can still be refreshed and withdrawn. Memory is counted as it is taken: in regions of 256
 *    KiB for each of four sizes of blocks, and from malloc. While records are read back from disk,
 *    only the limit of memory holds, also for what clients announce meanwhile.
 *  - Tombstones never count as records. An existing record can always be withdrawn: its tombstone
 *    takes no more memory than it did. So only memory limits their number, and within a hash the
 *    size of a provider set: about a million. There is a lower limit for withdrawals of records
 *    that are not there, or anybody could fill the memory with them: as many tombstones as
 *    max_records, but at least a million, and fewer where max_memory is small.
 *
 * The table can be used before all records were read back from disk. A source (struct table_source)
 * then loads each partition when it is first needed. Reads and merges see no difference;
 * table_usage(), table_is_empty() and table_drop() do.
 *
 * The index's hash is keyed by a secret of this process, so nobody outside can aim at one slot. The
 * partition of a hash and the order of a page are computed with public keys, because every server
 * of a cluster must compute the same. So anybody can fill one partition, which takes whatever the
 * limits allow.
 *
 * All functions but table_new() and table_free() may be called from several threads. Times are
 * milliseconds of the caller's monotonic clock. Lifetimes are kept in steps of 100 ms, rounded up.
 */
#ifndef DHT_CORE_TABLE_TABLE_H
#define DHT_CORE_TABLE_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "base/rng.h"
#include "wire/record.h"

#define TABLE_PARTITIONS 16384

struct table;

struct table_limits {
	uint64_t max_records;            /* 0: none */
	uint64_t max_memory;             /* bytes of everything that grows with records; 0: none */
	uint32_t max_providers_per_hash; /* 0: none */
	uint32_t max_peers_per_source;   /* in one hash, for TABLE_PEER; 0: none */
	/* How long the tombstone stays that a shortened record leaves at its end: the longest life
	 * that any record is given. 0: it leaves none. */
	uint64_t grave_ms;
};

/* A hash with what the table computes from it, once for a request. Points to the hash's bytes. */
struct table_key {
	struct span hash;
	uint64_t h;         /* the same on all servers */
	uint32_t partition; /* 0 to TABLE_PARTITIONS - 1: the top bits of h */
};

/* Where a record that is merged comes from. That decides which limits hold. */
enum table_origin {
	TABLE_CLIENT,
	/* Another server's table, or a file. The limit of tombstones does not hold, and that of
	 * providers is four times as high. */
	TABLE_COPY,
	TABLE_PEER, /* a BitTorrent client that is not trusted: max_peers_per_source holds too */
};

/* What table_merge() did. */
enum table_change {
	TABLE_UNCHANGED, /* the table has this version already, or a newer one */
	TABLE_APPEARED,  /* a provider that was not there, or had expired or been withdrawn */
	TABLE_REFRESHED,
	TABLE_WITHDRAWN, /* a live record was withdrawn */
	TABLE_BURIED,    /* there is a new or longer tombstone, but no record was alive */
};

struct table_usage {
	uint64_t records; /* alive, or expired and not yet swept; without tombstones */
	uint64_t tombstones;
	uint64_t hashes; /* with at least one record or tombstone */
	uint64_t memory; /* bytes, as max_memory counts them: without 1.6 MB that do not grow */
};

/* Lifetimes are kept in steps of this, rounded up. */
#define TABLE_TICK_MS 100

#define TABLE_LOST_MS 1000

/* The most lanes that can share the sweeping. */
#define TABLE_LANES_MAX 256

/* Digests leave out records that end within this time. */
#define TABLE_DIGEST_MARGIN_MS 5000

/* With room for at least so many records, table_scan() seldom stops within a hash. */
#define TABLE_SCAN_MIN 28

struct table_digest {
	uint64_t sum;
	uint32_t count;
};

/* A record that was alive and has expired. */
struct table_expired {
	struct table_item item;
	uint32_t partition;
};

/* Makes a table; NULL when there is no memory. secret: 16 random bytes. now_ms: no later call may
 * give an earlier time. */
struct table *table_new(
	const struct table_limits *limits, const uint8_t secret[static 16], uint64_t now_ms);
void table_free(struct table *t);

/* New limits hold from now on; existing records stay. */
void table_set_limits(struct table *t, const struct table_limits *limits);

struct hash_filter; /* hashset.h */

/* From now on table_sample(), _swarm(), _page() and _graves() find nothing of the hashes that the
 * filter blocks; NULL: there is none. Their records stay until they end, and are merged, scanned
 * and summed like others, so that servers with different filters still come to the same digests.
 * Borrows f. Another thread may still be reading the former one. */
void table_set_filter(struct table *t, const struct hash_filter *f);

/* Whether the filter blocks this hash. */
bool table_blocks(const struct table *t, const struct table_key *key);

/* hash: 1 to 64 bytes. Pure. */
struct table_key table_key_of(struct span hash);

/* Prefetches the memory that reads or merges of these keys will touch, for all keys at once. Worth
 * it for a batch, in a table that is larger than the caches. */
void table_prefetch(struct table *t, const struct table_key *keys, size_t n);

/* Merges one record, or a tombstone when the version is a withdrawal's. Returns an enum
 * table_change; DHT_EFULL at a limit (nothing changed); or DHT_ENOMEM. A record that has expired
 * changes nothing. A withdrawal that has expired still withdraws an existing record, and lasts as
 * long as that would have. When the same version is merged again, the result is 'shortened' if
 * either copy is. */
int table_merge(struct table *t, const struct table_key *key, const struct record *r,
	enum table_origin origin, uint64_t now_ms);

/* What one thread keeps while it reads records back with table_fill(). All zero at first. */
struct table_filling {
	uint32_t expected;        /* how many hashes the partition will have, so that
	                           * room for them is made at once; 0: not known */
	uint32_t records, hashes; /* counted in advance, so that threads seldom meet */
	bool known_only;          /* refuse providers that are not there: DHT_EFULL */
};

/* Merges a record that is read back from disk, as table_merge() does a copy. */
int table_fill(struct table *t, struct table_filling *f, const struct table_key *key,
	const struct record *r, uint64_t now_ms);

/* Ends the filling, and gives back what was counted in advance. */
void table_fill_end(struct table *t, struct table_filling *f);

/* Loads the records that are not in the table yet. fetch() loads a partition with table_fill(),
 * unless that was done before. Each thread that needs a partition calls it, perhaps several at
 * once. It is the one call that leaves the core, and may read a mapped file and allocate. */
struct table_source {
	void (*fetch)(struct table_source *s, uint32_t partition);
};

/* Whether all records are in the table: there is no source. */
bool table_is_whole(const struct table *t);

/* Sets the source; NULL: all records are there. Borrows s. Another thread may still be calling the
 * former source, which must stay until that has returned. */
void table_set_source(struct table *t, struct table_source *s);

/* What a merge wrote, for a caller that keeps a copy of the table on disk. */
struct table_wrote {
	bool any;
	/* It was a refresh that moved the end by little: by less than a quarter of the lifetime,
	 * counted from the last refresh that was not little. Never true for lifetimes below
	 * TABLE_LITTLE_LIFE_MS, or when anything else of the record has changed. */
	bool little;
	bool hash_full;       /* it was refused because its hash has too many providers */
	bool source_full;     /* … of the record's own source; hash_full is set too */
	struct record record; /* as it is in the table now; if it is not, as it was given */
};

#define TABLE_LITTLE_LIFE_MS (UINT64_C(16) * 60 * 1000)

/* As table_merge(), and tells what it wrote. */
int table_merge_tell(struct table *t, const struct table_key *key, const struct record *r,
	enum table_origin origin, uint64_t now_ms, struct table_wrote *wrote);

/* Finds this provider's record or tombstone. False when there is neither. */
bool table_look(struct table *t, const struct table_key *key, const struct ip *ip, uint16_t port,
	uint64_t now_ms, struct record *out);

/* Finds this provider's record. False when it is not there, expired or withdrawn. */
bool table_find(struct table *t, const struct table_key *key, const struct ip *ip, uint16_t port,
	uint64_t now_ms, struct record *out);

/* The version of this provider's record or tombstone; 0 when there is neither. */
uint64_t table_version(struct table *t, const struct table_key *key, const struct ip *ip,
	uint16_t port, uint64_t now_ms);

/* Gives up to max live providers in random order: a fair sample without repetition when there are
 * more. Returns their number, and in *total how many are alive. */
size_t table_sample(struct table *t, const struct table_key *key, struct rng *rng, size_t max,
	struct record *out, uint32_t *total, uint64_t now_ms);

/* The providers of a hash as a BitTorrent client sees them (version.h: P). */
struct table_swarm {
	/* The client that asks, which is left out; and what it can use: */
	struct ip ip;
	uint16_t port;
	bool v4;           /* providers with IPv4 addresses, otherwise those with IPv6 */
	bool partial_only; /* those that do not have all of it yet */
	uint8_t scope;     /* those whose addresses have at least this enum ip_scope */
	/* Sources that may have much of a choice. Others have one peer in it, as far as there are
	 * enough sources. */
	const struct prefix *trusted;
	size_t trusted_count;
	/* What there is, of both families: */
	uint32_t total, partial;
};

#define TABLE_SWARM_MAX 200 /* providers in a choice */

/* Whether the client can use this provider. Pure. */
bool table_swarm_takes(const struct table_swarm *asker, const struct record *r);

/* Gives a random choice of up to max providers that the client can use, in no special order, and
 * counts all that are alive. Returns how many it gives. They are written to peers as clients get
 * them: 4 or 16 bytes of address and 2 of port, in network order. With a max of 0, rng and peers
 * may be NULL. */
size_t table_swarm(struct table *t, const struct table_key *key, struct rng *rng, size_t max,
	uint8_t *peers, struct table_swarm *swarm, uint64_t now_ms);

/*
 * Gives up to max live providers from cursor on (0: from the start), and in *next the cursor of the
 * next page, 0 at the end. The order is the same on every server, and others that come and go do
 * not disturb it: a provider that is there all the time is seen exactly once.
 *
 * Providers are sorted by a 31-bit number that is computed from each. Those with the same number
 * come on one page. Among 50,000 providers some have the same number by chance, so let max be at
 * least 4; it must be at least 1. If more than max have the same number, the page has a sample of
 * them. All servers take the same sample, and each refresh changes it.
 *
 * A page looks at a bounded number of places. Among many expired providers it may be short, even
 * empty, and yet not be the last.
 */
size_t table_page(struct table *t, const struct table_key *key, uint32_t cursor, size_t max,
	struct record *out, uint32_t *next, uint32_t *total, uint64_t now_ms);

/* The same for the hash's tombstones, with live providers in the place of expired ones. */
size_t table_graves(struct table *t, const struct table_key *key, uint32_t cursor, size_t max,
	struct record *out, uint32_t *next, uint64_t now_ms);

/* The cursor of a page that begins with this provider. Pure. */
uint32_t table_cursor_of(const struct ip *ip, uint16_t port);

/*
 * Gives up to max records of a partition, tombstones too, but none that has expired. Returns their
 * number. *cursor is 0 for the first call; each call sets it to where the next goes on, and to 0 at
 * the end. Any other number is harmless. max is at least 1.
 *
 * A record that is there all the time is given at least once, and perhaps twice when others come
 * and go meanwhile. A call looks at a bounded number of places, so it may give fewer than max
 * records, even none, before the end. When more than max providers of one hash have the same 31-bit
 * provider hash, one of them may be missed if another goes meanwhile.
 */
size_t table_scan(struct table *t, uint32_t partition, uint64_t *cursor, struct table_item *out,
	size_t max, uint64_t now_ms);

/* The fingerprint of (hash, provider, version without S), the same on every server. Any of its bits
 * can be used to divide records into groups. */
uint64_t table_print(
	const struct table_key *key, const struct ip *ip, uint16_t port, uint64_t version);

/*
 * The sum of the prints of all records in a partition, tombstones too. It leaves out those that end
 * within TABLE_DIGEST_MARGIN_MS, because other servers may have slightly different ends for them.
 *
 * The first digest of a partition reads all of it. From then on the table keeps the sum, and a
 * digest costs only as much as the records that it leaves out. If these are more than some 256,
 * they are read in pieces. When another thread changes the partition in between, the digest is
 * wrong and most likely equal to no other. That does no harm: the servers find that they differ,
 * and compare again.
 */
struct table_digest table_digest(struct table *t, uint32_t partition, uint64_t now_ms);

/* Sum and count as one number, which servers send each other; 0 when there is nothing. */
uint64_t table_digest_of(struct table_digest d);

/* Whether a partition has no records. Reads two numbers without a lock. Expired records count until
 * they are swept. False for every partition as long as there is a source, which may still bring
 * records. */
bool table_is_empty(const struct table *t, uint32_t partition);

/* Removes all records of a partition, if its digest (table_digest_of()) is still this one and no
 * other thread changes it meanwhile. Otherwise returns false and changes nothing. So a record that
 * was merged too late to be in the digest survives. Records that the digest leaves out because they
 * end soon are removed as well, and no sweep tells of their end. Holds the lock no longer than a
 * digest does. False as long as there is a source, which might bring the records again. */
bool table_drop(struct table *t, uint32_t partition, uint64_t digest, uint64_t now_ms);

/*
 * Removes expired records from the partitions first, first + step, …, and makes tombstones of those
 * that were shortened. Writes the records that were alive into out, at most max, and returns their
 * number. It does not tell of tombstones, and of nothing when out is NULL and max 0. It tells of
 * each record once, but not when another took its place between its end and the sweep.
 *
 * A call does a bounded amount of work: when there is more to do, table_deadline() is past. step:
 * the number of lanes, up to TABLE_LANES_MAX; first: below it.
 */
size_t table_sweep(struct table *t, uint32_t first, uint32_t step, struct table_expired *out,
	size_t max, uint64_t now_ms);

/* When table_sweep(first, step) next has something to do, which is within half a second of a
 * record's end. Past when the last sweep was for another step; UINT64_MAX: never. Reads two
 * numbers. */
uint64_t table_deadline(const struct table *t, uint32_t first, uint32_t step);

/* Whether a record from disk is still alive. Its expiry is on a clock that now stands at clock_ms;
 * if it is alive, converts the expiry to the clock of now_ms. The table rounds expiries up to its
 * tick. So that this does not add up, a record with less than a tick left counts as over. *ago_ms:
 * how long ago it ended. */
bool table_lives(struct record *r, uint64_t clock_ms, uint64_t now_ms, uint64_t *ago_ms);

/* What is left of a record from disk that ended ago_ms ago. If it was shortened, changes r to a
 * tombstone of the older copies that it had replaced. Otherwise nothing is left (false). The
 * tombstone does not cover the record itself: another server that still has it may be right, as
 * this one's clock may have been wrong. */
bool table_remains(const struct table *t, struct record *r, uint64_t ago_ms, uint64_t now_ms);

struct table_usage table_usage(const struct table *t);

#endif
