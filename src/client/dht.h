/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * dht.h: asking a dht server who has a hash, and telling it what you have.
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
 * There are two ways to make requests. The blocking calls do their work and return; they never wait
 * longer than their time-outs and tries allow. The non-blocking calls are for an event loop: wait
 * until dht_fd() is readable or dht_timeout_ms() has passed, then call dht_process(). It calls back
 * as the requests end that you started with dht_start_…().
 *
 * The library packs many hashes into few datagrams and keeps a window of datagrams in flight. It
 * repeats a datagram that was not answered, with growing pauses, and then tries the next server. It
 * first asks the server that answered last. When nobody listens at a server's address, or the
 * server is about to stop, it asks the next one at once. A server that did not answer is left out
 * for 10 s, and for twice as long each next time, up to 2 min; when all servers fail, all are
 * tried. An answer counts even if it comes after the next server was asked. Repeating is safe: a
 * server carries out a transaction once. When a request has used all its tries and no server was
 * heard meanwhile, the requests waiting behind it end with the same error, instead of each waiting
 * for its own time-out.
 *
 * A handle belongs to one thread at a time. Different handles share nothing. The library writes
 * nothing to standard output or error, and installs no signal handler. Only dht_open_configured()
 * reads environment variables and files, and the system's resolver when it looks up a name.
 *
 * The structs never change, as programs allocate them and arrays of them; new features come as new
 * functions. Zero the options before use ({0}); zero means the default.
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
#define DHT_ADDRESS_TEXT 54 /* room for any address as text, with its port and the NUL */

/* Calls return 0 (or a count) when they worked, and one of these when they failed. */
enum dht_error {
	DHT_ERR_ARGUMENT = -1, /* a parameter is wrong */
	DHT_ERR_MEMORY = -2,
	DHT_ERR_SYSTEM = -3,      /* a system call failed; errno says why */
	DHT_ERR_RESOLVE = -4,     /* no server's name has an address */
	DHT_ERR_UNREACHABLE = -5, /* nobody listens at the address, or no route leads to it */
	DHT_ERR_TIMEOUT = -6,     /* no answer from any server in all tries */
	DHT_ERR_REFUSED = -7,     /* the server's policy forbids it */
	DHT_ERR_AUTH_NEEDED = -8, /* the server wants a key */
	DHT_ERR_AUTH_FAILED = -9, /* the server does not accept this key */
	DHT_ERR_RATE_LIMITED = -10,
	DHT_ERR_SHUTTING_DOWN = -11,
	DHT_ERR_PROTOCOL = -12, /* the server cannot read our request, or we its answer */
	DHT_ERR_PARTIAL = -13,  /* some hashes were done and some not; see their statuses */
	DHT_ERR_CANCELLED = -14,
	DHT_ERR_FULL = -15,   /* the server has no room for the record */
	DHT_ERR_CONFIG = -16, /* client.ini or the key's file is wrong */
};

/* The error as a short lower-case text without a full stop. Never NULL. */
const char *dht_strerror(int error);

/* The library's version, "0.3.0". */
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
	uint32_t ttl_s; /* seconds left to live; 0: not known, as base messages do not say */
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

/* Writes the hash as hexadecimal with a NUL. text needs room for 2 * DHT_HASH_MAX + 1 bytes. */
void dht_hash_format(const struct dht_hash *h, char *text);

/* Computes the SHA-256 of what is left to read from fd. DHT_ERR_SYSTEM with errno,
 * DHT_ERR_MEMORY. */
int dht_hash_fd(int fd, struct dht_hash *out);

/* Writes "192.0.2.7:8000" or "[2001:db8::7]:8000"; leaves out the port when it is 0. text needs
 * room for DHT_ADDRESS_TEXT bytes. */
void dht_provider_format(const struct dht_provider *p, char *text);

/* Reads "192.0.2.7" or "2001:db8::7" into 16 bytes. DHT_ERR_ARGUMENT for anything else. */
int dht_ip_parse(const char *text, uint8_t ip[16]);

struct dht_options {
	/* "HOST[:PORT][,HOST[:PORT]…]", tried in this order; NULL: "127.0.0.1". Borrowed during
	 * dht_open(), which looks the names up and blocks meanwhile. Only the first 64 addresses
	 * are used. */
	const char *servers;
	/* How long the first try waits for an answer, up to 60000; 0: 500. Each next try waits 1.5
	 * times as long, up to 60 s. A random part of up to an eighth is added to each. */
	uint32_t timeout_ms;
	uint32_t tries;  /* for each request, over all servers together, up to 1000; 0: 6 */
	uint32_t window; /* datagrams in flight, up to 1024; 0: 64 */
	/* Speak only messages 0 to 4. They have no acknowledgements, no ports and no lifetimes, and
	 * each hash in flight takes a socket of its own, up to 64. */
	bool base_only;
	uint32_t max_datagram; /* the longest request, 512 to 65507 bytes; 0: 1232 */
	const char *key_name;  /* 1 to 64 bytes; the signing key's name; NULL: no AUTH. Copied. */
	const uint8_t *key;    /* 32 bytes. Copied. */
};

/* Gives a new handle in *out; free it with dht_close(). options may be NULL. Sends nothing.
 * DHT_ERR_ARGUMENT for options out of their range, DHT_ERR_RESOLVE, DHT_ERR_MEMORY, DHT_ERR_SYSTEM
 * with errno. */
int dht_open(struct dht **out, const struct dht_options *options);

/* Like dht_open(), but takes the servers, time-out, tries and key that options leave at zero from
 * where the program dht finds them: client.ini and DHT_SERVER. profile: NULL for that of
 * DHT_PROFILE, if any. With a single server, learning is on (dht_set_learning()). May also return
 * DHT_ERR_CONFIG. After an error why, unless NULL, has a message for people, with file and line. */
int dht_open_configured(struct dht **out, const struct dht_options *options, const char *profile,
	char *why, size_t why_size);

/* Frees the handle. Requests under way end with DHT_ERR_CANCELLED; their callbacks cannot start new
 * ones. NULL is fine. */
void dht_close(struct dht *d);

/* Whether the handle also learns servers by itself. It then asks a server that has answered for the
 * others of its cluster, again every 5 min, and uses those when its own list fails; up to 64
 * servers in all. It asks alongside other requests, in dht_process() and during blocking calls. Off
 * by default, because a cluster may know its servers by addresses that this machine cannot reach,
 * or is not meant to use. Has no effect with base_only. */
void dht_set_learning(struct dht *d, bool learning);

/* Looks up the servers' names once more, blocking as in dht_open(), if no server has answered and
 * no look-up was made for silent_ms; with 0 always. Addresses that are new are asked from now on,
 * after the known ones. DHT_ERR_RESOLVE when no name has an address now. dht_want() calls this by
 * itself. */
int dht_look_up_again(struct dht *d, uint32_t silent_ms);

/* How the last finished datagram went, for people to read. */
struct dht_trip {
	char server[DHT_ADDRESS_TEXT]; /* empty: none has finished yet */
	uint32_t round_trip_us;        /* 0: no answer */
	uint32_t tries;
};
void dht_last_trip(const struct dht *d, struct dht_trip *out);

/* The providers of one hash: all of them, fetched page by page, without duplicates, in random
 * order. With base_only only as many as one datagram holds: a random choice when there are more. */
struct dht_answer {
	int error;      /* 0, or why this hash has no answer */
	uint32_t total; /* how many there are, as the server said; they come and go */
	size_t provider_count;
	struct dht_provider *providers; /* NULL when there are none */
};

/* Called during a blocking call, each time that more of its hashes are done: done of total.
 * dht_want() does not call it. The callback may not make calls of the same handle. NULL: no
 * callback. */
typedef void dht_progress(void *arg, size_t done, size_t total);
void dht_set_progress(struct dht *d, dht_progress *progress, void *arg);

/* ---- Blocking calls ----
 *
 * Requests that were started with dht_start_…() go on during these calls, and call back. Callbacks
 * must not make blocking calls. Each call may also return DHT_ERR_ARGUMENT (a hash without a
 * length, NULL where something must be), DHT_ERR_MEMORY, and DHT_ERR_SYSTEM with errno. n may be 0,
 * except for dht_want(). */

/* Asks who has each of n hashes. Gives n answers in *out, even when some or all of them failed;
 * free them with dht_answers_free(). *out is NULL when the call itself could not be made. Returns 0
 * when each hash has an answer (which may be 'nobody'), DHT_ERR_PARTIAL when only some have,
 * otherwise the first error. */
int dht_get(struct dht *d, const struct dht_hash *hashes, size_t n, struct dht_answer **out);
void dht_answers_free(struct dht_answer *answers, size_t n);

struct dht_put_options {
	/* 16 bytes; NULL: the address that the server sees, or with base_only the one that this
	 * machine sends from. */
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

/* Announces n hashes. Hashes that the servers did not store in time are tried twice more, under the
 * same transaction; of several statuses for one hash the best counts. statuses: room for n of them,
 * or NULL. *granted_ttl_s, unless NULL, gets the shortest lifetime that was granted; 0 when none
 * was.
 *
 * Returns 0 when each hash is DHT_STORED, and DHT_ERR_PARTIAL when at least one is DHT_STORED or
 * DHT_BELOW_QUORUM. Otherwise returns the first error: DHT_ERR_REFUSED, DHT_ERR_FULL,
 * DHT_ERR_TIMEOUT (no answer, or not in time) and so on.
 *
 * With base_only the server acknowledges nothing, and cannot be told a port or lifetime. DHT_STORED
 * then means that the announcement was sent, and that the server answered a question that was sent
 * after it. *granted_ttl_s is 0. */
int dht_put(struct dht *d, const struct dht_hash *hashes, size_t n,
	const struct dht_put_options *options, uint8_t *statuses, uint32_t *granted_ttl_s);

/* Withdraws the announcements of n hashes for options' ip and port. With base_only:
 * DHT_ERR_ARGUMENT, because there is no such message. */
int dht_drop(struct dht *d, const struct dht_hash *hashes, size_t n,
	const struct dht_put_options *options, uint8_t *statuses);

/* Gives the provider's address that the last put or drop without an ip was about, as its server saw
 * it, whether or not the server refused the request. With base_only it is the address that this
 * machine sent. False when there was no such put or drop, or the server did not say; older servers
 * do not. */
bool dht_own_ip(const struct dht *d, uint8_t ip[16]);

/* Waits until somebody has one of n hashes, for at most wait_ms (UINT32_MAX: for ever). Gives the
 * index of that hash in *which and one of its providers; either may be NULL. DHT_ERR_TIMEOUT when
 * no provider came in time. When no server answers at the start, the call ends with that error as
 * soon as this is clear. When servers go away later, the call waits for them to return.
 *
 * A server watches 4096 hashes for all programs at one address together. If there are more, the
 * call asks once who has any of the n hashes, and returns DHT_ERR_FULL when nobody has.
 *
 * With base_only it waits for 30 hashes at a time; when there are more, they take turns of two
 * seconds.
 *
 * A signal handler does not end the call. To be able to stop, wait in short pieces or use
 * dht_start_watch(). */
int dht_want(struct dht *d, const struct dht_hash *hashes, size_t n, uint32_t wait_ms,
	size_t *which, struct dht_provider *provider);

struct dht_server_info {
	uint8_t protocol_version;
	uint16_t members;
	uint32_t uptime_s;
	char name[256];
};

/* Asks whether a server is there. info may be NULL. With base_only it asks for a hash that nobody
 * has, and info is all zeros. */
int dht_ping(struct dht *d, struct dht_server_info *info);

/* Gives the servers that the asked one knows: first itself, then the others sorted by address.
 * Their port is the one for clients, and ttl_s is 0. Free *out with free(). With base_only:
 * DHT_ERR_ARGUMENT. */
int dht_servers(struct dht *d, struct dht_provider **out, size_t *n);

/* EXIT: asks the first server of the list to stop, and waits until it no longer answers. If its
 * name has several addresses, the first one that answers is used; DHT_ERR_RESOLVE when it has none.
 * DHT_ERR_REFUSED when it still answers after wait_ms: the password is wrong, the server has none,
 * or it does not trust this address. When the server does not answer at the start, the call returns
 * the error that dht_ping() would. Passwords have up to 1024 bytes. */
int dht_exit(struct dht *d, const char *password, uint32_t wait_ms);

/* ---- Non-blocking calls ----
 *
 * Nothing is sent before dht_process(), so requests that are started together share datagrams. */

/* A descriptor that is readable when dht_process() has something to do. It stays the same for the
 * handle's whole life. Only wait for it; do not read from it. */
int dht_fd(const struct dht *d);

/* In how many milliseconds to call dht_process() even if dht_fd() is not readable; -1: never. Ask
 * again after each call that uses the handle. */
int dht_timeout_ms(const struct dht *d);

/* Does the work that is due: reads answers, sends and repeats requests, gives up, calls back. The
 * amount of work in one call is bounded. Returns 0, or DHT_ERR_SYSTEM with errno, for example when
 * no descriptors are left; nothing is lost then, and you may call it again. Callbacks may start and
 * cancel requests, but not close the handle. */
int dht_process(struct dht *d);

struct dht_request;

/* Called once, when a request ends, and never from inside dht_start_…(). The request is gone then.
 * For a get, error is 0 and answer is borrowed from the library, or error says why there is none
 * and answer is NULL. For a put or drop, error and status are as for dht_put(); error 0 means
 * stored, perhaps below quorum. Puts or drops that travelled in one datagram end together. */
typedef void dht_done(void *arg, const struct dht_hash *hash, int error, uint8_t status,
	const struct dht_answer *answer);

/* Start a request; hash and options are copied, and the handle owns the request. NULL with errno:
 * ENOMEM; EINVAL when a parameter is wrong, or base_only has no such message; ECANCELED while the
 * handle is being closed. */
struct dht_request *dht_start_get(
	struct dht *d, const struct dht_hash *hash, dht_done *done, void *arg);
struct dht_request *dht_start_put(struct dht *d, const struct dht_hash *hash,
	const struct dht_put_options *options, dht_done *done, void *arg);
struct dht_request *dht_start_drop(struct dht *d, const struct dht_hash *hash,
	const struct dht_put_options *options, dht_done *done, void *arg);

/* The lifetime that was granted, in seconds. Only for a callback of dht_start_put(); 0 when the put
 * has failed, or with base_only. */
uint32_t dht_granted_ttl_s(const struct dht *d);

enum dht_event_kind {
	DHT_APPEARED = 1,
	DHT_WITHDRAWN = 2,
	DHT_EXPIRED = 3,
	DHT_WATCH_ENDED = 4, /* error says why; the request is gone */
};

/* provider is borrowed from the library; NULL for DHT_WATCH_ENDED. error is 0 for all other
 * kinds. */
typedef void dht_event(void *arg, const struct dht_hash *hash, enum dht_event_kind kind, int error,
	const struct dht_provider *provider);

/* Calls back for every change of a hash's providers until you cancel it. Providers that are there
 * at the start are told as DHT_APPEARED.
 *
 * Every half minute the watch renews itself at the server and looks the hash up, to tell what it
 * missed; providers that have gone meanwhile are told as DHT_EXPIRED. When its server stops, the
 * watch goes on with the next one at once, or waits until there is one, and tells nothing twice.
 * Where there are other servers it checks every 10 s that its own is there, because a server that
 * was killed cannot say so. It does not look the servers' names up again: call dht_look_up_again(d,
 * 15000) now and then.
 *
 * The watch ends by itself when no server answers at the start, or when a server refuses it; with
 * DHT_ERR_FULL when the server watches 4096 hashes for this machine's address already.
 * Changes that undo each other within one dht_process() are not told. */
struct dht_request *dht_start_watch(
	struct dht *d, const struct dht_hash *hash, dht_event *event, void *arg);

/* Ends a request without calling back. A put or drop may already have been carried out. NULL is
 * fine. */
void dht_cancel(struct dht *d, struct dht_request *r);

/* ---- Sets of hashes that stay announced ----
 *
 * A set announces each hash that is added, renews it after half its lifetime, and withdraws it when
 * it is removed. What has failed is tried again after 5 s; what a server refused, after a minute.
 * The work is done in dht_process() and during blocking calls, and dht_timeout_ms() says when it is
 * due. A set of SHA-256 hashes takes about 50 bytes for each. */

struct dht_keep;

#define DHT_KEEP_PLACES_MAX 256

/* Gives a new, empty set in *out. Its hashes are announced for each of n places, which are copied;
 * with n = 0 as by dht_put() without options. DHT_ERR_ARGUMENT, DHT_ERR_MEMORY. */
int dht_keep_open(
	struct dht *d, const struct dht_put_options *places, size_t n, struct dht_keep **out);

/* Frees the set; so does dht_close(). Its announcements stay until they expire. NULL is fine. */
void dht_keep_close(struct dht_keep *k);

/* Adds n hashes, which are copied. DHT_ERR_ARGUMENT, and then none is added; DHT_ERR_MEMORY, and
 * then some may be. */
int dht_keep_add(struct dht_keep *k, const struct dht_hash *hashes, size_t n);

/* Removes and withdraws n hashes, also those that are not in the set. Errors as above. With
 * base_only nothing can be withdrawn: their status becomes DHT_REFUSED. */
int dht_keep_remove(struct dht_keep *k, const struct dht_hash *hashes, size_t n);

/* Removes and withdraws all hashes. */
void dht_keep_clear(struct dht_keep *k);

/* Whether the hash is in the set. *status, unless NULL, gets how its last announcement or
 * withdrawal went, the worst of all places: DHT_NO_ANSWER also while it is pending, and DHT_STORED
 * also for a hash that the set knows nothing of. */
bool dht_keep_has(const struct dht_keep *k, const struct dht_hash *hash, uint8_t *status);

struct dht_keep_state {
	size_t hashes;  /* in the set */
	size_t leaving; /* removed, but not known to be withdrawn */
	size_t pending; /* additions and removals whose first attempt has not ended */
	size_t failed;  /* hashes whose last attempt failed; they will be tried again */
	uint32_t ttl_s; /* the lifetime that was granted last; 0: none */
	int error;      /* why an attempt failed last; 0 when failed is 0 */
};
void dht_keep_state(const struct dht_keep *k, struct dht_keep_state *out);

#ifdef __cplusplus
}
#endif

#endif
