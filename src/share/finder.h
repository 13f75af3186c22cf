/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * finder: finds machines that have a file now, and checks that they really do.
 *
 * The directory returns the machines that have announced a hash. That may be out of date, or be
 * about another protocol than HTTP. So the finder sends each provider a request
 *
 *     HEAD /sha256/HASH?hop=1        →  200, ETag: "sha256:HASH"
 *
 * and returns only those that respond like this. Such a response is called a proof. It asks a few
 * providers at once, and more and more while none responds, until all were asked. It connects only
 * to addresses in `neighbours`, because anybody may announce any address.
 *
 * A query waits patience_ms for a proof, but the HEAD requests go on for FINDER_PROOF_MS. So a late
 * proof is cached for the next query, and later queries wait longer for a provider that was late.
 *
 * Results are cached for a few seconds, so that many requests for one file cost one lookup. A
 * provider that failed is skipped for longer (known.h). Both caches have a fixed size, and a new
 * entry evicts an old one. Up to FINDER_SEARCHES hashes are searched at a time. Further queries are
 * queued: the caller limits their number.
 *
 * A caller that has another source can set directory_ms, the deadline for a lookup. libdht's
 * timeout is then shortened, so that a second server is asked in time. After a lookup has failed or
 * missed that deadline, queries fail at once with the same error for FINDER_SILENCE_MS.
 *
 * The finder has its own thread. All functions except finder_new() and finder_free() are
 * thread-safe.
 */
#ifndef DHT_SHARE_FINDER_H
#define DHT_SHARE_FINDER_H

#include "base/addr.h"
#include "client/dht.h"
#include "share/trouble.h"

#define FINDER_PROVIDERS   6    /* a search stops when it has found this many providers */
#define FINDER_SEARCHES    64   /* hashes at a time */
#define FINDER_PATIENCE_MS 100  /* default wait for a provider's response */
#define FINDER_PROOF_MS    2000 /* timeout of a HEAD request, unless patience_ms is longer */
#define FINDER_SILENCE_MS  5000

struct finder;

struct finder_conf {
	const struct dht_options *servers; /* the dht servers; only used during finder_new() */
	/* the networks in which providers may be contacted; copied */
	const struct prefix *neighbours;
	size_t neighbour_count; /* up to NEIGHBOURS_MAX; 0: the default of neighbours.h */
	uint32_t patience_ms;   /* 0: FINDER_PATIENCE_MS */
	uint32_t directory_ms;  /* deadline of a lookup; 0: only libdht's timeouts and retries */
	bool learns;            /* learn the cluster's other servers (dht_set_learning()) */
};

/* Starts the thread. Returns 0 or an enum dht_error; DHT_ERR_SYSTEM sets errno. */
int finder_new(struct finder **out, const struct finder_conf *conf);

/* Stops the thread. Pending queries get DHT_ERR_CANCELLED before it returns. No thread may start
 * another query. f may be NULL. */
void finder_free(struct finder *f);

struct finder_answer {
	size_t count; /* number of providers that have proved to have the file */
	struct addr providers[FINDER_PROVIDERS]; /* the fastest first */
	uint64_t sizes[FINDER_PROVIDERS]; /* the file's size at each; UINT64_MAX: not reported */
	uint32_t named;                   /* number of providers that the directory returned */
	uint32_t outside;                 /* how many of those are outside `neighbours` */
	uint32_t unheard;       /* how many more may have it, but have not responded yet */
	struct trouble trouble; /* the most informative failure of a provider */
};

/* Called once for each query: on a cache hit by the calling thread, before finder_ask() returns,
 * and otherwise by the finder's thread. It must not block. error: 0, or the enum dht_error of the
 * failed lookup; the answer is empty then. */
typedef void finder_done(void *arg, int error, const struct finder_answer *answer);
void finder_ask(struct finder *f, const uint8_t sha256[static 32], finder_done *done, void *arg);

/* A query that bypasses the cache: its answer is neither read from there nor stored. */
struct finder_wish {
	const uint8_t *sha256;
	bool patient;              /* wait each provider's full timeout, until one has the file */
	const struct addr *except; /* providers to skip */
	size_t except_count;
};

/* Runs a query, and blocks until it is answered. Returns 0, or the error as for finder_done. */
int finder_wait(struct finder *f, const struct finder_wish *wish, struct finder_answer *out);

/* Excludes a provider from the answers. sha256: for this file only; NULL: for all files. span_ms:
 * for how long; 0: the usual backoff after a failure. */
void finder_bar(struct finder *f, const struct trouble *t, const uint8_t *sha256, uint32_t span_ms);

/* finder_lied() records that a provider has sent wrong bytes. finder_lies() returns whether it has
 * in the last ten minutes. */
void finder_lied(struct finder *f, const struct addr *provider);
bool finder_lies(struct finder *f, const struct addr *provider);

/* Whether the address is in `neighbours`. */
bool finder_allows(struct finder *f, const struct ip *ip);

/* Clears the cached answers and failures, so that the next query does a new lookup. */
void finder_forget(struct finder *f);

/* ---- Plain requests to the directory, without checking providers ---- */

/* Called by the finder's thread. `answer` has all announced providers, unchecked, and is valid only
 * during the call. It is NULL on an error. */
typedef void finder_listed(void *arg, int error, const struct dht_answer *answer);
void finder_list(struct finder *f, const struct dht_hash *hash, finder_listed *done, void *arg);

/* finder_put() announces or withdraws hashes. The finder's thread calls `done` when all are
 * finished. `statuses` has an enum dht_status for each hash, and is valid only during the call.
 * `error` is the first error of any hash; that hash's status is DHT_NO_ANSWER. */
typedef void finder_put_done(void *arg, int error, const uint8_t *statuses, size_t count);
void finder_put(struct finder *f, bool withdraw, const struct dht_hash *hashes, size_t count,
	const struct dht_put_options *options, finder_put_done *done, void *arg);

#endif
