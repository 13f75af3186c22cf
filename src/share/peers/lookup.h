/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lookup: finds machines that have a file now, and checks that they really do.
 *
 * The directory returns the machines that have announced a hash. That may be out of date, or be
 * about another protocol than HTTP. So a lookup sends each provider a request
 *
 *     HEAD /sha256/HASH?hop=1        →  200, ETag: "sha256:HASH"
 *
 * and returns only those that respond like this. Such a response is called a proof. It asks a few
 * providers at once, and more and more while none responds, until all were asked. It connects only
 * to addresses in `neighbours`, because anybody may announce any address.
 *
 * It starts with a random sample of the providers, so that the lookups of a rollout do not grow
 * with the square of the fleet. If none of those has the file, it fetches all.
 *
 * A query waits patience_ms for a proof, but the HEAD requests go on for LOOKUP_PROOF_MS. So a late
 * proof is cached for the next query, and later queries wait longer for a provider that was late.
 *
 * Results are cached for a few seconds, so that many requests for one file cost one lookup. A
 * provider that failed is skipped for longer (peer_table.h). Both caches have a fixed size, and a
 * new entry evicts an old one. Up to LOOKUP_SEARCHES hashes are searched at a time. Further queries
 * are queued: the caller limits their number.
 *
 * A caller that has another source can set directory_ms, the deadline for a lookup. libdht's
 * timeout is then shortened, so that a second dht server is tried before the deadline. After a
 * lookup has failed or missed that deadline, queries fail at once with the same error for
 * LOOKUP_SILENCE_MS.
 *
 * One thread makes all lookups. All functions except lookup_new() and lookup_free() are
 * thread-safe.
 */
#ifndef DHT_SHARE_PEERS_LOOKUP_H
#define DHT_SHARE_PEERS_LOOKUP_H

#include "base/addr.h"
#include "client/dht.h"
#include "share/peers/pace.h"
#include "share/peers/peer_error.h"

#define LOOKUP_PROVIDERS   6    /* the most providers in one answer */
#define LOOKUP_SAMPLE      1000 /* the most providers that a download starts with */
#define LOOKUP_SEARCHES    64   /* hashes at a time */
#define LOOKUP_PATIENCE_MS 100  /* default wait for a provider's response */
#define LOOKUP_PROOF_MS    2000 /* timeout of a HEAD request, unless patience_ms is longer */
#define LOOKUP_SILENCE_MS  5000

struct lookup;

struct lookup_conf {
	const struct dht_options *servers; /* the dht servers; only used during lookup_new() */
	/* the networks in which providers may be contacted; copied */
	const struct prefix *neighbours;
	size_t neighbour_count; /* up to NEIGHBOURS_MAX; 0: the default of neighbours.h */
	uint32_t patience_ms;   /* 0: LOOKUP_PATIENCE_MS */
	uint32_t directory_ms;  /* deadline of a lookup; 0: only libdht's timeouts and retries */
	bool learns;            /* learn the cluster's other servers (dht_set_learning()) */
};

/* Starts the thread. Returns 0 or an enum dht_error; DHT_ERR_SYSTEM sets errno. */
int lookup_new(struct lookup **out, const struct lookup_conf *conf);

/* Applies the neighbours and the times of conf, and clears the cache. */
void lookup_update(struct lookup *l, const struct lookup_conf *conf);

/* Stops the thread. Pending queries get DHT_ERR_CANCELLED before it returns. No thread may start
 * another query. l may be NULL. */
void lookup_free(struct lookup *l);

struct lookup_answer {
	size_t count; /* number of providers that have proved to have the file */
	struct addr providers[LOOKUP_PROVIDERS]; /* the near ones first, then the fastest */
	uint64_t sizes[LOOKUP_PROVIDERS];  /* the file's size at each; UINT64_MAX: not reported */
	bool has_table[LOOKUP_PROVIDERS];  /* it offers the file's table of pieces */
	bool has_coding[LOOKUP_PROVIDERS]; /* it offers coded responses */
	bool is_near[LOOKUP_PROVIDERS];    /* it is in this machine's zone (zone.h) */
	uint32_t named;                    /* number of providers that the directory returned */
	uint32_t outside;                  /* how many of those are outside `neighbours` */
	uint32_t unheard;          /* how many more may have the file, but have not responded yet */
	bool has_late;             /* a provider has not responded within the usual timeout */
	bool is_private;           /* each of the providers says that its copy is */
	bool is_for_guest;         /* only public copies were asked for */
	struct peer_error failure; /* the most informative failure of a provider */
};

/* Called once for each query: on a cache hit by the calling thread, before lookup_ask() returns,
 * and otherwise by the lookup thread. It must not block. error: 0, or the enum dht_error of the
 * failed lookup; the answer is empty then. */
typedef void lookup_done(void *arg, int error, const struct lookup_answer *answer);
void lookup_ask(struct lookup *l, const uint8_t sha256[static 32], bool is_for_guest,
	lookup_done *done, void *arg);

/* A query that bypasses the cache: its answer is neither read from there nor stored. */
struct lookup_wish {
	const uint8_t *sha256;
	bool is_for_guest; /* ask only for public copies */
	bool patient;      /* wait up to the full timeout for a provider that has the file */
	const struct addr *except; /* providers to skip */
	size_t except_count;
	uint32_t proof_ms; /* replaces LOOKUP_PROOF_MS, if it is longer */
	/* A provider to ask in any case; port 0: none. If it has the file, the query does not wait
	 * long for the directory, and succeeds even if the directory fails. */
	struct addr known;
	const struct lookup_answer *assumed; /* replaces the proof of `known`; may be NULL */
};

/* Runs a query, and blocks until it is answered. Returns 0, or the enum dht_error of a failed
 * lookup. The answer is empty then. */
int lookup_wait(struct lookup *l, const struct lookup_wish *wish, struct lookup_answer *out);

/* Like lookup_wait(), but skips the providers that `sources` already has, and adds the new ones to
 * it. */
struct sources;
int lookup_sources(struct lookup *l, const struct lookup_wish *wish, struct sources *sources,
	struct lookup_answer *out);

/* Updates each provider in `sources` with what is known about it: whether it has sent wrong bytes,
 * its speed, and its round-trip time. */
void lookup_inform(struct lookup *l, struct sources *sources);

/* Excludes a provider from the answers. sha256: for this file only; NULL: for all files. span_ms:
 * for how long; 0: the usual backoff after a failure. */
void lookup_bar(
	struct lookup *l, const struct peer_error *e, const uint8_t *sha256, uint32_t span_ms);

/* Lifts the exclusion of all providers that were excluded with the code PEER_TOO_SLOW. */
void lookup_pardon_slow(struct lookup *l);

/* Whether the provider is excluded, for this file or for all. */
bool lookup_is_barred(
	struct lookup *l, const struct addr *provider, const uint8_t sha256[static 32]);

/* lookup_lied() records that a provider has sent wrong bytes. lookup_lies() returns whether it has
 * in the last ten minutes. */
void lookup_lied(struct lookup *l, const struct addr *provider);
bool lookup_lies(struct lookup *l, const struct addr *provider);

/* Records that a provider has sent `bytes` bytes in took_ms. */
void lookup_measured(
	struct lookup *l, const struct addr *provider, uint64_t bytes, uint64_t took_ms);

/* Sets this machine's zone label (zone.h) for later queries. Returns whether it has changed. */
bool lookup_set_zone(struct lookup *l, const char *label);

/* Whether the address is in `neighbours`. */
[[nodiscard]] bool lookup_allows(struct lookup *l, const struct ip *ip);

/* Clears the cached answers and failures, so that the next query does a new lookup. A HEAD
 * request that is still running no longer bars its provider if it fails. */
void lookup_forget(struct lookup *l);

/* ---- Plain requests to the directory, without checking providers ---- */

struct addr lookup_address(const struct dht_provider *p);

/* Calls dht_add_servers() for the module's own handle. `servers` is copied. */
void lookup_add_servers(struct lookup *l, const char *servers);

/* Called by the lookup thread. `answer` has all announced providers, unchecked, and is valid only
 * during the call. It is NULL on an error. */
typedef void lookup_listed(void *arg, int error, const struct dht_answer *answer);
void lookup_list(
	struct lookup *lookup, const struct dht_hash *hash, lookup_listed *done, void *arg);

/* lookup_put() announces or withdraws hashes. The lookup thread calls `done` when all are
 * finished. `statuses` has an enum dht_status for each hash, and is valid only during the call.
 * `error` is the first error of any hash; that hash's status is DHT_NO_ANSWER. */
typedef void lookup_put_done(void *arg, int error, const uint8_t *statuses, size_t count);
void lookup_put(struct lookup *lookup, bool withdraw, const struct dht_hash *hashes, size_t count,
	const struct dht_put_options *options, lookup_put_done *done, void *arg);

/* While it is corked, the lookup thread starts nothing, so that the requests in between can share
 * datagrams. Only one thread may use this, and must not block meanwhile. */
void lookup_cork(struct lookup *l, bool is_corked);

/* Like lookup_put(), for one hash. With `waits` it blocks until the request has finished, and
 * returns its error. Otherwise it returns 0 at once. */
int lookup_put_one(struct lookup *lookup, bool withdraw, const struct dht_hash *hash,
	const struct dht_put_options *options, bool waits);

#endif
