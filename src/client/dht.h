/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * dht.h: the client library. It asks a dht server who has a hash, and announces the hashes that you
 * have.
 *
 *     struct dht *d;
 *     struct dht_hash h;
 *     struct dht_answer *a;
 *
 *     if (dht_hash_parse("sha256:9f86d0…", &h) || dht_open(&d, NULL)) // 127.0.0.1:8470
 *             return;
 *     if (dht_get(d, &h, 1, &a) == 0)
 *             for (size_t i = 0; i < a[0].provider_count; i++)
 *                     use(&a[0].providers[i]);
 *     dht_answers_free(a, 1);
 *     dht_close(d);
 *
 * There are two ways to make requests. The blocking calls return when their work is done; they
 * never wait longer than their timeouts and tries allow. The non-blocking calls are for an event
 * loop: start requests with dht_start_…(), wait until dht_fd() is readable or dht_timeout_ms() has
 * passed, then call dht_process(). It runs the callbacks of the requests that have finished.
 *
 * The library packs many hashes into few datagrams and keeps a window of datagrams in flight. It
 * retries an unanswered datagram with exponential backoff, and then fails over to the next server.
 * It first asks the server that answered last. When nobody listens at a server's address, or the
 * server is shutting down, it fails over at once. A server that did not answer is skipped for 10 s,
 * and for twice as long after each further failure, up to 2 min; when all servers fail, all are
 * tried. A late reply is accepted even after a failover. Retries are safe: a server carries out
 * each transaction once. When a request has used all its tries and no server has replied meanwhile,
 * the requests queued behind it fail with the same error, instead of each waiting for its own
 * timeout.
 *
 * A lookup that has no answer after a tenth of the timeout is hedged: it goes to another server
 * too, and the first answer counts. Announcements and withdrawals are never hedged.
 *
 * Only one thread may use a handle at a time. Different handles share nothing. The library writes
 * nothing to standard output or error, and installs no signal handler. Only dht_open_configured()
 * reads environment variables and files, apart from the system's resolver when it looks up a name.
 *
 * The structs never change, because programs allocate them and arrays of them; new features come as
 * new functions. Zero the options before use ({0}); zero means the default.
 *
 * The protocol is in PROTOCOL.md.
 */
#ifndef DHT_H
#define DHT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define DHT_HASH_MAX     64
#define DHT_PORT         8470
#define DHT_ADDRESS_TEXT 54 /* buffer size for any address with port and NUL */

/* Calls return 0 (or a count) when they worked, and one of these when they failed. */
enum dht_error {
	DHT_ERR_ARGUMENT = -1, /* a parameter is wrong */
	DHT_ERR_MEMORY = -2,
	DHT_ERR_SYSTEM = -3,      /* a system call failed; errno says why */
	DHT_ERR_RESOLVE = -4,     /* no server name could be resolved */
	DHT_ERR_UNREACHABLE = -5, /* nobody listens at the address, or no route leads to it */
	DHT_ERR_TIMEOUT = -6,     /* no answer from any server in all tries */
	DHT_ERR_REFUSED = -7,     /* the server's policy forbids it */
	DHT_ERR_AUTH_NEEDED = -8, /* the server requires a signing key */
	DHT_ERR_AUTH_FAILED = -9, /* the server does not accept this key */
	DHT_ERR_RATE_LIMITED = -10,
	DHT_ERR_SHUTTING_DOWN = -11,
	DHT_ERR_PROTOCOL = -12, /* a request or reply could not be parsed */
	DHT_ERR_PARTIAL = -13,  /* only some hashes succeeded; see their statuses */
	DHT_ERR_CANCELLED = -14,
	DHT_ERR_FULL = -15,   /* the server has no space for the record */
	DHT_ERR_CONFIG = -16, /* client.ini or the key file has an error */
};

/* The error as a short lower-case text without a full stop. Never NULL. */
const char *dht_strerror(int error);

/* The library's version, "1.5.0". */
const char *dht_version(void);

/* A handle. One thread may use it at a time. After fork(2) only one of the two processes may use
 * it; the other may only close it. Open one in each worker. */
struct dht;

struct dht_hash {
	uint8_t len; /* 1 to DHT_HASH_MAX */
	uint8_t bytes[DHT_HASH_MAX];
};

struct dht_provider {
	uint8_t ip[16]; /* network order; IPv4 as ::ffff:a.b.c.d */
	uint16_t port;  /* 0: the provider gave none */
	uint32_t ttl_s; /* seconds to live; 0: unknown (the base protocol has none) */
};

/* Reads a hash from text, which may be:
 *
 *  - hexadecimal of 1 to 64 bytes
 *  - "sha256:", "sha512-" and the like, before hexadecimal, base64 or Nix's base32
 *  - "repo/app@sha256:…"
 *  - "urn:sha1:…"
 *  - a magnet link (the first of its hashes), or only its urn:btih:… or urn:btmh:1220…
 *
 * DHT_ERR_ARGUMENT for anything else. */
int dht_hash_parse(const char *text, struct dht_hash *out);

/* Like dht_hash_parse(), but reads every different hash of a magnet link; hybrid torrents have two.
 * Writes the first n to out, and returns how many there are. */
int dht_hash_parse_all(const char *text, struct dht_hash *out, size_t n);

/* Writes the hash in hexadecimal, with a NUL. text must hold 2 * DHT_HASH_MAX + 1 bytes. */
void dht_hash_format(const struct dht_hash *h, char *text);

/* Computes the SHA-256 of the data from fd's current position to its end. Returns 0,
 * DHT_ERR_MEMORY, or DHT_ERR_SYSTEM with errno set. */
int dht_hash_fd(int fd, struct dht_hash *out);

/* Writes "192.0.2.7:8000" or "[2001:db8::7]:8000"; leaves out the port when it is 0. text must hold
 * DHT_ADDRESS_TEXT bytes. */
void dht_provider_format(const struct dht_provider *p, char *text);

/* Reads "192.0.2.7" or "2001:db8::7" into 16 bytes. DHT_ERR_ARGUMENT for anything else. */
int dht_ip_parse(const char *text, uint8_t ip[16]);

struct dht_options {
	/* "HOST[:PORT][,HOST[:PORT]…]", tried in this order; NULL: "127.0.0.1". dht_open() blocks
	 * while it resolves the names, and does not keep this pointer. Only the first 64 addresses
	 * are used. */
	const char *servers;
	/* Timeout of the first try, up to 60000; 0: 500. Each retry waits 1.5 times as long, up to
	 * 60 s. Random jitter of up to an eighth is added to each timeout. */
	uint32_t timeout_ms;
	uint32_t tries;  /* for each request, over all servers together, up to 1000; 0: 6 */
	uint32_t window; /* datagrams in flight, up to 1024; 0: 64 */
	/* Use only the base protocol (messages 0 to 4). It has no acknowledgements, ports or TTLs,
	 * and each hash in flight needs a socket of its own, up to 64. */
	bool base_only;
	uint32_t max_datagram; /* the longest request, 512 to 65507 bytes; 0: 1232 */
	const char *key_name;  /* 1 to 64 bytes; the signing key's name; NULL: no AUTH. Copied. */
	const uint8_t *key;    /* 32 bytes. Copied. */
};

/* Creates a handle in *out; free it with dht_close(). options may be NULL. Sends nothing. Fails
 * with DHT_ERR_ARGUMENT for options out of range, DHT_ERR_RESOLVE, DHT_ERR_MEMORY, or
 * DHT_ERR_SYSTEM with errno set. */
int dht_open(struct dht **out, const struct dht_options *options);

/* Like dht_open(), but if options leave the servers, timeout, tries or key at zero, reads them from
 * client.ini and DHT_SERVER, as the program dht does. `profile` selects a section [profile NAME] of
 * client.ini; if it is NULL, the variable DHT_PROFILE does, if set. With a single server, discovery
 * is on (dht_set_learning()). May also return DHT_ERR_CONFIG. On an error, writes a message with
 * file and line to `why`, unless that is NULL. If this user may not read the key that client.ini
 * names, lookups work, and each put and drop fails with DHT_ERR_CONFIG. */
int dht_open_configured(struct dht **out, const struct dht_options *options, const char *profile,
	char *why, size_t why_size);

/* Frees the handle. Pending requests fail with DHT_ERR_CANCELLED; their callbacks cannot start new
 * requests. d may be NULL. */
void dht_close(struct dht *d);

/* Turns server discovery on or off. The handle then asks a server that has answered for the other
 * members of its cluster, again every 5 min, and uses them when the configured servers fail; up to
 * 64 servers in all. This happens alongside other requests, in dht_process() and during blocking
 * calls. Off by default, because a cluster may know its servers by addresses that this machine
 * cannot reach, or is not meant to use. Has no effect with base_only. */
void dht_set_learning(struct dht *d, bool learning);

/* Resolves the servers' names again, if there has been neither a reply nor a name lookup for
 * silent_ms; with 0, always. Blocks like dht_open(). New addresses are added after the known ones.
 * Returns DHT_ERR_RESOLVE when no name resolves. dht_want() calls this by itself. */
int dht_look_up_again(struct dht *d, uint32_t silent_ms);

/* Adds servers after the known ones, as discovery does. From now on, a request that fails over goes
 * to these before any other. `servers` is spelt as in struct dht_options, and the call blocks while
 * it resolves names. Returns DHT_ERR_ARGUMENT or DHT_ERR_RESOLVE as dht_open() does. */
int dht_add_servers(struct dht *d, const char *servers);

/* Server, round-trip time and tries of the last finished transaction, for diagnostics. */
struct dht_trip {
	char server[DHT_ADDRESS_TEXT]; /* empty: none has finished yet */
	uint32_t round_trip_us;        /* 0: no answer */
	uint32_t tries;
};
void dht_last_trip(const struct dht *d, struct dht_trip *out);

/* All providers of one hash, without duplicates, in random order; the library fetches every page.
 * With base_only there are only as many as fit one datagram: a random sample if there are more. */
struct dht_answer {
	int error;      /* 0, or why this hash has no answer */
	uint32_t total; /* the server's count; it may differ from provider_count */
	size_t provider_count;
	struct dht_provider *providers; /* NULL when there are none */
};

/* Called during a blocking call whenever more of its hashes have finished: `done` of `total`.
 * dht_want() does not call it. The callback must not use the same handle. Set NULL for no
 * callback. */
typedef void dht_progress(void *arg, size_t done, size_t total);
void dht_set_progress(struct dht *d, dht_progress *progress, void *arg);

/*
 * ---- Blocking calls ----
 *
 * Requests that were started with dht_start_…() continue during these calls, and their callbacks
 * run. Callbacks must not make blocking calls. Each call may also return DHT_ERR_ARGUMENT (a hash
 * of invalid length, a required pointer that is NULL), DHT_ERR_MEMORY, or DHT_ERR_SYSTEM with errno
 * set. n may be 0, except for dht_want().
 */

/* Looks up the providers of n hashes. Stores n answers in *out, even when some or all of them
 * failed; free them with dht_answers_free(). *out is NULL when the call could not be started.
 * Returns 0 when each hash has an answer (which may list no provider), DHT_ERR_PARTIAL when only
 * some have, otherwise the first error. */
int dht_get(struct dht *d, const struct dht_hash *hashes, size_t n, struct dht_answer **out);
void dht_answers_free(struct dht_answer *answers, size_t n);

/* Like dht_get(), but a hash with more than `most` providers gets that many, chosen at random, and
 * the others are not fetched. 0: no limit. */
int dht_sample(struct dht *d, const struct dht_hash *hashes, size_t n, uint16_t most,
	struct dht_answer **out);

struct dht_put_options {
	/* The provider's address, 16 bytes. NULL: the source address that the server sees, or with
	 * base_only the one that this machine sends from. */
	const uint8_t *ip;
	uint16_t port;  /* 0: none */
	uint32_t ttl_s; /* 0: the server's default */
};

/* The result for one hash of a put or drop. */
enum dht_status {
	DHT_STORED = 0,       /* or, for a drop, removed */
	DHT_BELOW_QUORUM = 1, /* stored, on fewer servers than the quorum */
	DHT_REFUSED = 2,      /* the server's policy forbids it */
	DHT_FULL = 3,
	DHT_NOT_IN_TIME = 4, /* too few servers stored it in time, even after further tries */
	DHT_NO_ANSWER = 255, /* no answer, or an error for all hashes: see the call's error */
};

/*
 * Announces n hashes. Hashes that the servers did not store in time are retried twice, in the same
 * transaction; the best status of a hash counts. statuses is an array of n results, or NULL.
 * *granted_ttl_s, unless NULL, receives the shortest TTL that was granted, or 0 if none was.
 *
 * Returns 0 when each hash is DHT_STORED, and DHT_ERR_PARTIAL when at least one is DHT_STORED or
 * DHT_BELOW_QUORUM. Otherwise returns the first error: DHT_ERR_REFUSED, DHT_ERR_FULL,
 * DHT_ERR_TIMEOUT (no answer, or not in time) and so on.
 *
 * With base_only there is no acknowledgement, and no port or TTL is sent. DHT_STORED then means
 * that the announcement was sent, and that the server answered a request sent after it.
 * *granted_ttl_s is 0.
 */
int dht_put(struct dht *d, const struct dht_hash *hashes, size_t n,
	const struct dht_put_options *options, uint8_t *statuses, uint32_t *granted_ttl_s);

/* Withdraws the announcements of n hashes for the ip and port in options. Returns DHT_ERR_ARGUMENT
 * with base_only, because the base protocol cannot withdraw. */
int dht_drop(struct dht *d, const struct dht_hash *hashes, size_t n,
	const struct dht_put_options *options, uint8_t *statuses);

/* Stores this machine's address as the server saw it in the last put or drop that named no ip, even
 * if the server refused that request. With base_only it is the address that this machine sent.
 * Returns false if there was no such put or drop, or if the server did not report the address. */
bool dht_own_ip(const struct dht *d, uint8_t ip[16]);

enum dht_refusal {
	DHT_REFUSAL_NONE = 0,
	DHT_REFUSAL_ADDRESS = 1, /* the server does not take this provider address from us */
	DHT_REFUSAL_BLOCKED = 2, /* the server's lists block the hash */
};

/* Why a server gave the status DHT_REFUSED the last time that one did. */
enum dht_refusal dht_last_refusal(const struct dht *d);

/*
 * Waits until one of n hashes has a provider, for at most wait_ms (UINT32_MAX: for ever). Stores
 * the index of that hash in *which and one of its providers in *provider; either may be NULL.
 * Returns DHT_ERR_TIMEOUT if no provider appeared in time. If no server answers at the start, the
 * call fails without waiting for wait_ms. If servers go away later, it waits for them to return.
 *
 * A server watches at most 4096 hashes per client address. Above that limit, the call looks the n
 * hashes up once, and returns DHT_ERR_FULL if none has a provider.
 *
 * With base_only it waits for 30 hashes at a time; when there are more, they take turns of two
 * seconds.
 *
 * A signal does not interrupt the call. To be able to stop, use a short wait_ms in a loop, or
 * dht_start_watch().
 */
int dht_want(struct dht *d, const struct dht_hash *hashes, size_t n, uint32_t wait_ms,
	size_t *which, struct dht_provider *provider);

struct dht_server_info {
	uint8_t protocol_version;
	uint16_t members;
	uint32_t uptime_s;
	char name[256];
};

/* Checks that a server answers. info may be NULL. With base_only it looks up a random hash instead,
 * and info is all zeros. */
int dht_ping(struct dht *d, struct dht_server_info *info);

/* Lists the servers of the cluster: first the one that answered, then the others sorted by address.
 * Each has its client port, and ttl_s is 0. Free *out with free(). Returns DHT_ERR_ARGUMENT with
 * base_only. */
int dht_servers(struct dht *d, struct dht_provider **out, size_t *n);

/* EXIT: asks the first server of the list to stop, and waits until it no longer answers. If its
 * name has several addresses, the first one that answers is used; DHT_ERR_RESOLVE when it has none.
 * DHT_ERR_REFUSED when it still answers after wait_ms: the password is wrong, the server has none,
 * or it does not trust this address. When the server does not answer at the start, the call returns
 * the error that dht_ping() would. Passwords have up to 1024 bytes. */
int dht_exit(struct dht *d, const char *password, uint32_t wait_ms);

/*
 * ---- Non-blocking calls ----
 *
 * Nothing is sent before dht_process(), so requests that are started together share datagrams.
 */

/* A descriptor that is readable when dht_process() has something to do. It stays the same for the
 * handle's whole life. Only wait for it; do not read from it. */
int dht_fd(const struct dht *d);

/* In how many milliseconds to call dht_process() even if dht_fd() is not readable; -1: never. Ask
 * again after each call that uses the handle. */
int dht_timeout_ms(const struct dht *d);

/* Does the pending work: reads replies, sends and retries requests, handles timeouts, runs
 * callbacks. The work per call is bounded. Returns 0, or DHT_ERR_SYSTEM with errno set, for example
 * when no descriptors are left; nothing is lost then, and you may call it again. Callbacks may
 * start and cancel requests, but not close the handle. */
int dht_process(struct dht *d);

struct dht_request;

/* Called once when a request finishes, and never from inside dht_start_…(). The request's pointer
 * is invalid afterwards. For a get, either error is 0 and answer is valid during the callback, or
 * error is set and answer is NULL. For a put or drop, error and status are as for dht_put(); error
 * 0 means stored, perhaps below quorum. Puts or drops that shared a datagram finish together. */
typedef void dht_done(void *arg, const struct dht_hash *hash, int error, uint8_t status,
	const struct dht_answer *answer);

/* These start a request. hash and options are copied, and the handle owns the request. On failure
 * they return NULL and set errno: ENOMEM; EINVAL for a wrong parameter, or for a request that the
 * base protocol lacks if the option base_only is set; ECANCELED while the handle is being
 * closed. */
struct dht_request *dht_start_get(
	struct dht *d, const struct dht_hash *hash, dht_done *done, void *arg);
struct dht_request *dht_start_sample(
	struct dht *d, const struct dht_hash *hash, uint16_t most, dht_done *done, void *arg);
struct dht_request *dht_start_put(struct dht *d, const struct dht_hash *hash,
	const struct dht_put_options *options, dht_done *done, void *arg);
struct dht_request *dht_start_drop(struct dht *d, const struct dht_hash *hash,
	const struct dht_put_options *options, dht_done *done, void *arg);

/* Returns the TTL that the server granted, in seconds. Valid only in a callback of dht_start_put();
 * 0 if the put failed, or with base_only. */
uint32_t dht_granted_ttl_s(const struct dht *d);

enum dht_event_kind {
	DHT_APPEARED = 1,
	DHT_WITHDRAWN = 2,
	DHT_EXPIRED = 3,
	DHT_WATCH_ENDED = 4, /* see error; the request is freed */
};

/* provider is borrowed from the library; NULL for DHT_WATCH_ENDED. error is 0 for all other
 * kinds. */
typedef void dht_event(void *arg, const struct dht_hash *hash, enum dht_event_kind kind, int error,
	const struct dht_provider *provider);

/*
 * Calls `event` for every change of a hash's providers until you cancel the watch. Providers that
 * exist at the start are reported as DHT_APPEARED.
 *
 * Every 30 s the watch renews itself at the server and looks the hash up, to report missed changes;
 * providers that have gone meanwhile are reported as DHT_EXPIRED. When its server stops, the watch
 * moves to the next server at once, or waits until one answers. No change is reported twice. If
 * there are other servers, it checks every 10 s that its own is alive, because a killed server
 * sends no notice. It does not resolve the servers' names again: call dht_look_up_again(d, 15000)
 * periodically.
 *
 * The watch ends by itself if no server answers at the start, or if a server refuses it. The error
 * is DHT_ERR_FULL if the server watches 4096 hashes for this machine's address already. Changes
 * that undo each other within one dht_process() are not reported.
 */
struct dht_request *dht_start_watch(
	struct dht *d, const struct dht_hash *hash, dht_event *event, void *arg);

/* Cancels a request without calling its callback. A put or drop may already have been carried out.
 * r may be NULL. */
void dht_cancel(struct dht *d, struct dht_request *r);

/*
 * ---- Sets of hashes that stay announced ----
 *
 * A set announces each hash that is added, renews it after half its TTL, and withdraws it when it
 * is removed. A failed request is retried after 5 s, a refused one after a minute. The work is done
 * in dht_process() and during blocking calls, and dht_timeout_ms() says when it is due. A set takes
 * about 50 bytes per SHA-256 hash.
 *
 * Every 10 to 20 s a set looks up a few of its hashes. If the servers have lost one, it renews all.
 */

struct dht_keep;

#define DHT_KEEP_PLACES_MAX 256

/* Creates an empty set in *out. Its hashes are announced once for each of the n `places` (address,
 * port and TTL), which are copied. With n = 0 they are announced as by dht_put() without options.
 * Fails with DHT_ERR_ARGUMENT, DHT_ERR_MEMORY, or DHT_ERR_CONFIG (dht_open_configured()). */
int dht_keep_open(
	struct dht *d, const struct dht_put_options *places, size_t n, struct dht_keep **out);

/* Frees the set, as dht_close() also does. Its announcements stay until they expire. k may be
 * NULL. */
void dht_keep_close(struct dht_keep *k);

/* Adds n hashes, which are copied. After DHT_ERR_ARGUMENT none was added; after DHT_ERR_MEMORY some
 * may have been. */
int dht_keep_add(struct dht_keep *k, const struct dht_hash *hashes, size_t n);

/* Removes and withdraws n hashes, also those that are not in the set. Errors as above. With
 * base_only nothing can be withdrawn: their status becomes DHT_REFUSED. */
int dht_keep_remove(struct dht_keep *k, const struct dht_hash *hashes, size_t n);

/* Removes and withdraws all hashes. */
void dht_keep_clear(struct dht_keep *k);

/* Returns whether the hash is in the set. *status, unless NULL, receives the result of its last
 * announcement or withdrawal, the worst over all places. That is DHT_NO_ANSWER while the request is
 * pending, and DHT_STORED for a hash that the set does not know. */
bool dht_keep_has(const struct dht_keep *k, const struct dht_hash *hash, uint8_t *status);

struct dht_keep_state {
	size_t hashes;  /* number of hashes in the set */
	size_t leaving; /* removed, but not known to be withdrawn */
	size_t pending; /* additions and removals whose first attempt has not ended */
	size_t failed;  /* hashes whose last attempt failed; they will be tried again */
	uint32_t ttl_s; /* the lifetime that was granted last; 0: none */
	int error;      /* the last error; 0 when `failed` is 0 */
};
void dht_keep_state(const struct dht_keep *k, struct dht_keep_state *out);

/* For large sets: renews when a tenth of the TTL is left (at least 10 s) instead of half, and
 * spreads the renewals evenly over that time. That takes little over half as many datagrams, but
 * the announcements outlast a shorter outage. Call it before adding hashes. */
void dht_keep_spread(struct dht_keep *k);

enum dht_keep_event {
	DHT_KEEP_PUT = 1,  /* an announcement or renewal of the hash has ended with this status */
	DHT_KEEP_DROP = 2, /* a withdrawal has */
	DHT_KEEP_LOST =
		3, /* the servers have lost announcements, so all are renewed; hash is NULL */
};

/* Called from dht_process() with each result, unless the hash was added or removed again
 * meanwhile. It may read the set, but not change or close it. */
typedef void dht_keep_callback(
	void *arg, const struct dht_hash *hash, enum dht_keep_event event, uint8_t status);

/* Sets the set's callback; NULL: none. */
void dht_keep_set_callback(struct dht_keep *k, dht_keep_callback *callback, void *arg);

#ifdef __cplusplus
}
#endif

#endif
