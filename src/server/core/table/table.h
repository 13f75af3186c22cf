/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * table: the in-memory store of who has which hash.
 *
 * It owns the records of this server: (hash, provider IP and port) → expiry, version. The hash
 * space is divided into 16384 partitions, each with its own lock, so workers share the table and
 * seldom wait for each other.
 *
 *     partition ─┬─ shelf for hashes of up to 20 bytes ──┬─ index: 1-byte tags, positions
 *                ├─ shelf for up to 32 bytes             └─ chunks: a dense array of entries
 *                └─ shelf for up to 64 bytes
 *     entry = key, expiry, and either the one IPv4 provider with its version, or a provider set
 *
 * Entries are packed into chunks of 512 bytes, which come from a pool. So the table grows without
 * moving its entries, and is never rehashed as a whole. Expired records free their memory, and the
 * pools are compacted when much is free. A set keeps its providers sorted by a hash, in buckets
 * that split one at a time. So adding, paging and sampling cost as little with 50,000 providers as
 * with five.
 *
 * What always holds:
 * - A record is never returned after its expiry, which every read checks.
 * - In a merge the higher version wins (version.h). So the same changes give the same table in any
 *   order, repeated or split. Merging the same version again never extends a record's TTL. It
 *   shortens the TTL only if the new copy expires more than TABLE_LOST_MS earlier. A copy loses a
 *   little TTL whenever it is passed on (clock bounds, rounding), and this margin keeps the losses
 *   from adding up.
 * - A withdrawn record stays as a tombstone, which no lookup sees. The tombstone stays until its
 *   own expiry and those of all older copies that were merged with it. So the order of changes
 *   matters only for when a tombstone expires, and not even for that if withdrawals are given the
 *   longest possible TTL.
 * - A record is marked *shortened* (version.h) when it replaced an older copy that expires later,
 *   or when such a copy was merged afterwards. Without the mark the table would forget the record
 *   at its expiry, and the older copy, which other servers may still have, could come back. So a
 *   shortened record that expires becomes a tombstone of its version, which lasts as long as any
 *   older copy can. A withdrawal of it lasts as long. With another order of changes more or fewer
 *   records may be marked; that only affects which tombstones there are.
 * - Records and memory never exceed their limits. At a limit new records are refused, but existing
 *   ones can still be refreshed and withdrawn. Memory is counted as it is allocated: in regions of
 *   256 KiB for each of four block sizes, and from malloc. While records are loaded from the disk,
 *   only the memory limit applies, also to what clients announce meanwhile.
 * - Tombstones never count as records. An existing record can always be withdrawn, because its
 *   tombstone takes no more memory. So only memory limits their number, and within a hash the size
 *   of a provider set: about a million. Withdrawals of unknown records have a lower limit, or
 *   anybody could fill the memory with them: as many tombstones as max_records, but at least a
 *   million, and fewer if max_memory is small.
 *
 * The table can be used before all records are loaded from the disk. A *source* (struct
 * table_source) then loads each partition on demand. Reads and merges see no difference;
 * table_usage(), table_is_empty() and table_drop() do.
 *
 * The index's hash is keyed with a secret of this process, so an attacker cannot cause collisions.
 * The partition of a hash and the order of a page are computed with public keys, because all
 * servers of a cluster must agree on them. So anybody can fill one partition, up to the table's
 * limits.
 *
 * All functions but table_new() and table_free() are thread-safe. Times are milliseconds of the
 * caller's monotonic clock. Expiry times are rounded up to ticks of 100 ms.
 */
#ifndef DHT_CORE_TABLE_TABLE_H
#define DHT_CORE_TABLE_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "base/rng.h"
#include "wire/record.h"

#define TABLE_PARTITIONS 16384

struct table;

struct table_limits {
	uint64_t max_records;            /* 0: no limit */
	uint64_t max_memory;             /* bytes of all that grows with the records; 0: no limit */
	uint32_t max_providers_per_hash; /* 0: no limit */
	uint32_t max_peers_per_source;   /* per hash, for TABLE_PEER; 0: no limit */
	/* The TTL of the tombstone that a shortened record leaves when it expires. It should be the
	 * longest TTL that any record gets. 0: no tombstone is left. */
	uint64_t grave_ms;
};

/* A hash, with the values that the table derives from it, so that a request computes them only
 * once. It borrows the hash's bytes. */
struct table_key {
	struct span hash;
	uint64_t h;         /* a 64-bit hash of `hash`, the same on all servers */
	uint32_t partition; /* 0 to TABLE_PARTITIONS - 1: the top bits of h */
};

/* Where a merged record comes from. This decides which limits apply. */
enum table_origin : uint8_t {
	TABLE_CLIENT,
	/* The record comes from another server's table or from a file. The limit on tombstones does
	 * not apply, and the limit on providers per hash is four times as high. */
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
	uint64_t memory; /* bytes, as max_memory counts them: without the fixed 1.6 MB */
};

/* Expiry times are rounded up to a multiple of this. */
#define TABLE_TICK_MS 100

#define TABLE_LOST_MS 1000

/* The most lanes that can share the work of removing expired records. */
#define TABLE_LANES_MAX 256

/* Digests leave out records that expire within this time. */
#define TABLE_DIGEST_MARGIN_MS 5000

/* With an output array of at least this size, table_scan() seldom stops in the middle of a hash. */
#define TABLE_SCAN_MIN 28

struct table_digest {
	uint64_t sum;
	uint32_t count;
};

/* A record that was alive and has expired. */
struct table_expired {
	struct record_item item;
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

/* Sets the block and allow lists, or none if f is NULL. table_sample(), table_swarm(), table_page()
 * and table_graves() then return nothing for blocked hashes. Their records stay until they expire,
 * and are merged, scanned and summed like others, so that servers with different filters still get
 * the same digests. Borrows f. Another thread may still be reading the previous filter. */
void table_set_filter(struct table *t, const struct hash_filter *f);

/* Whether the filter blocks this hash. */
bool table_blocks(const struct table *t, const struct table_key *key);

/* The same for a caller that has no key. It computes one only if there is a filter. */
bool table_blocks_hash(const struct table *t, struct span hash);

/* Computes the key of a hash of 1 to 64 bytes. A pure function. */
struct table_key table_key_of(struct span hash);

/* Prefetches the memory that reads or merges of these keys will touch, for all keys at once. Worth
 * it for a batch, in a table that is larger than the caches. */
void table_prefetch(struct table *t, const struct table_key *keys, size_t n);

/* Merges one record into the table, or a tombstone if its version marks a withdrawal. Returns an
 * enum table_change; DHT_EFULL at a limit (nothing changed); or DHT_ENOMEM. A record that has
 * expired changes nothing. A withdrawal that has expired still withdraws an existing record, and
 * its tombstone lasts as long as that record would have. When the same version is merged again, the
 * result has the flag 'shortened' (version.h) if either copy has it. */
int table_merge(struct table *t, const struct table_key *key, const struct record *r,
	enum table_origin origin, uint64_t now_ms);

/* The state of one thread that loads records with table_fill(). Zero it first. */
struct table_filling {
	/* How many hashes the partition will have, to preallocate for them; 0: not known. */
	uint32_t expected;
	uint32_t records, hashes; /* reserved in batches from the shared counters */
	bool known_only;          /* refuse providers that are not in the table, with DHT_EFULL */
};

/* Merges a record that is loaded from the disk, like table_merge() with TABLE_COPY. */
int table_fill(struct table *t, struct table_filling *f, const struct table_key *key,
	const struct record *r, uint64_t now_ms);

/* Ends a thread's loading, and returns its unused reservations to the table's counters. */
void table_fill_end(struct table *t, struct table_filling *f);

/* A callback for loading on demand. fetch() loads a partition with table_fill(), unless that was
 * done before. Each thread that needs a partition calls it, perhaps several at once. It is the only
 * call that leaves the core, and may read a mapped file and allocate. */
struct table_source {
	void (*fetch)(struct table_source *s, uint32_t partition);
};

/* Whether all records are loaded from the disk, so that none is loaded on demand. */
bool table_is_whole(const struct table *t);

/* Sets the callback that loads partitions on demand; NULL: all records are loaded. Borrows s.
 * Another thread may still be inside the previous callback, whose struct must stay valid until that
 * call has returned. */
void table_set_source(struct table *t, struct table_source *s);

/* What a merge wrote, for a caller that keeps a copy of the table on disk. */
struct table_wrote {
	bool any;
	/* The merge was a small refresh, which need not be written at once. It moved the expiry by
	 * less than a quarter of the TTL, counted from the last refresh that was not small. Never
	 * true for TTLs below TABLE_LITTLE_LIFE_MS, or when anything else in the record has
	 * changed. */
	bool little;
	bool hash_full;       /* refused: the hash has too many providers */
	bool source_full;     /* refused: too many peers of one source; implies hash_full */
	struct record record; /* the record as stored now, or as given if it was not stored */
};

#define TABLE_LITTLE_LIFE_MS (UINT64_C(16) * 60 * 1000)

/* Like table_merge(), and describes the result in *wrote. */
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

/* The input and output of table_swarm(), which selects peers for a BitTorrent client. */
struct table_swarm {
	/* Input: the requesting client, which is left out, and which providers it can use. */
	struct ip ip;
	uint16_t port;
	bool v4;             /* providers with IPv4 addresses, otherwise those with IPv6 */
	bool leechers_only;  /* only providers that are still downloading */
	enum ip_scope scope; /* only addresses with at least this scope */
	/* Networks whose addresses may appear many times in one selection. Any other source (IPv4
	 * address or IPv6 /64) appears only once, if there are enough different sources. */
	const struct prefix *trusted;
	size_t trusted_count;
	/* Output: the counts of live providers and of leechers, in both families. */
	uint32_t total, leechers;
};

#define TABLE_SWARM_MAX 200 /* the most providers in one selection */

/* Whether the client can use this provider. Pure. */
bool table_swarm_takes(const struct table_swarm *asker, const struct record *r);

/* Selects up to max random providers that the client can use, and counts all live ones in *swarm.
 * Returns how many it selected. They are written to peers in no special order, in the wire format:
 * 4 or 16 bytes of address and 2 of port, in network order. If max is 0, rng and peers may be
 * NULL. */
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
 * The work per call is bounded. So among many expired providers a page may be short, even empty,
 * and yet not be the last.
 */
size_t table_page(struct table *t, const struct table_key *key, uint32_t cursor, size_t max,
	struct record *out, uint32_t *next, uint32_t *total, uint64_t now_ms);

/* Like table_page(), but lists the hash's tombstones. Among many live providers a page may be short
 * or empty without being the last. */
size_t table_graves(struct table *t, const struct table_key *key, uint32_t cursor, size_t max,
	struct record *out, uint32_t *next, uint64_t now_ms);

/*
 * Gives up to max records of a partition, tombstones too, but none that has expired. Returns their
 * number. *cursor is 0 for the first call; each call sets it to where the next goes on, and to 0 at
 * the end. Any other number is harmless. max is at least 1.
 *
 * A record that is there all the time is given at least once, and perhaps twice when others come
 * and go meanwhile. The work per call is bounded, so a call may return fewer than max records, even
 * none, before the end. When more than max providers of one hash have the same 31-bit provider
 * hash, one of them may be missed if another goes meanwhile.
 */
size_t table_scan(struct table *t, uint32_t partition, uint64_t *cursor, struct record_item *out,
	size_t max, uint64_t now_ms);

/* Returns a 64-bit fingerprint of a record's hash, provider and version (without the flag
 * 'shortened'). It is the same on every server. Any of its bits can be used to divide records into
 * groups. */
uint64_t table_fingerprint(
	const struct table_key *key, const struct ip *ip, uint16_t port, uint64_t version);

/*
 * Returns the digest of a partition: the sum of the fingerprints of all its records and tombstones.
 * It leaves out those that expire within TABLE_DIGEST_MARGIN_MS, because other servers may have
 * slightly different expiry times for them.
 *
 * The first digest of a partition reads all of it. From then on the table maintains the sum, and a
 * digest costs only as much as the records that it leaves out. If these are more than about 256,
 * they are read in pieces. If another thread changes the partition in between, the digest is wrong
 * and most likely matches no other. That does no harm: the servers find that they differ, and
 * compare again.
 */
struct table_digest table_digest(struct table *t, uint32_t partition, uint64_t now_ms);

/* Combines a digest's sum and count into the one number that servers send each other. Returns 0 for
 * an empty partition. */
uint64_t table_digest_of(struct table_digest d);

/* Whether a partition has no records. Reads two numbers without a lock. Expired records count until
 * they are swept. Returns false for every partition while the table is still loading from the
 * disk. */
bool table_is_empty(const struct table *t, uint32_t partition);

/* Removes all records of a partition, if its digest (table_digest_of()) still equals this one and
 * no other thread changes it meanwhile. Otherwise returns false and changes nothing. So a record
 * that was merged too late to be in the digest survives. Records that the digest leaves out because
 * they expire soon are removed as well, and no sweep reports them. Holds the lock no longer than a
 * digest does. Returns false while the table is still loading, which might bring the records
 * back. */
bool table_drop(struct table *t, uint32_t partition, uint64_t digest, uint64_t now_ms);

/*
 * Removes expired records from the partitions first, first + step, …, and turns the shortened ones
 * into tombstones. Reports up to max of the expired records in out, and returns their number.
 * Expired tombstones are not reported; out may be NULL if max is 0. Each record is reported once,
 * unless another replaced it between its expiry and the sweep.
 *
 * The work per call is bounded: if more is left, table_deadline() stays in the past. step: the
 * number of lanes, up to TABLE_LANES_MAX. first: less than step.
 */
size_t table_sweep(struct table *t, uint32_t first, uint32_t step, struct table_expired *out,
	size_t max, uint64_t now_ms);

/* Returns when table_sweep(first, step) is next due, which is within half a second after a record
 * expires; UINT64_MAX: never. If the last sweep was called with a different `step`, the next one is
 * due at once. Reads only two numbers. */
uint64_t table_deadline(const struct table *t, uint32_t first, uint32_t step);

/* Whether a record from the disk is still alive. Its expiry is on a clock that now shows clock_ms;
 * if it is alive, the expiry is converted to the clock of now_ms. The table rounds expiries up to a
 * tick. So that this does not add up over restarts, a record with less than a tick left counts as
 * expired. *ago_ms gets how long ago it expired. */
bool table_lives(struct record *r, uint64_t clock_ms, uint64_t now_ms, uint64_t *ago_ms);

/* Handles a record from the disk that expired ago_ms ago. If it had replaced older copies with a
 * longer TTL (the flag 'shortened'), turns r into a tombstone for those copies. Otherwise returns
 * false: nothing is left. The tombstone does not cover the record itself, because our clock may be
 * wrong, and another server that still has the record may be right. */
bool table_remains(const struct table *t, struct record *r, uint64_t ago_ms, uint64_t now_ms);

struct table_usage table_usage(const struct table *t);

#endif
