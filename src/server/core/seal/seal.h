/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * seal: encrypts and authenticates the datagrams between servers (*envelopes*), and knows which
 * servers have proven their identity.
 *
 *     SEALED   48 | LENGTH | KEYID u8 | NONCE 24 | AEAD( TIME u64 ‖ messages ) and its tag, 16
 *     PLAIN    49 | LENGTH |            NONCE 24 |       TIME u64 ‖ messages
 *
 *     NONCE = START, 16 random bytes of this start of the server
 *             ‖ STREAM u16 ‖ COUNT u48, which counts the envelopes of one of its threads from 1
 *     TIME  = the sender's own monotonic clock in microseconds
 *
 * The cipher is XChaCha20-Poly1305, with TYPE, LENGTH and KEYID as additional data. If the
 * configuration allows running without a key, the same fields are sent unencrypted, so that
 * handshakes, replay windows and times work in the same way. Base messages are then sent without an
 * envelope (mail.h).
 *
 * A *start* is one run of a server's process. It gets a *session* by a handshake: it answers a
 * challenge (PROVE) in time, from the address that it sends from, and names the address by which
 * other servers know it, which must have the same IP. Until then only PROVE and PROOF are processed
 * in its envelopes. A handshake ends the session of the same server's previous start.
 *
 *     A ── anything ──▶ B     A's start is new to B
 *     A ◀── PROVE ───── B     cookie = time of B's ‖ BLAKE2b(B's secret, time ‖ A's socket, start)
 *     A ── PROOF ─────▶ B     and PROVE, when B's start is new to A
 *     A ◀── PROOF ───── B
 *
 * Replay protection: each stream (sending thread) of a session has a sliding window (RFC 6479) of
 * SEAL_WINDOW envelopes. Envelopes that were sent before the session's PROOF are refused. So a
 * receiver that has restarted, and has empty windows, accepts nothing that was recorded earlier.
 * For the same reason a challenge that was issued before a session ended cannot open another one,
 * and the envelope with the PROOF is the first that the session's window marks as seen.
 *
 * Time: a reply to one of our envelopes gives a lower bound for the offset between the two
 * monotonic clocks (seal_skew.h). With it the receiver converts TIME to its own clock, never later
 * than the envelope was really sent. A record's remaining TTL counts from that time, so neither
 * queueing nor forwarding extends its life. Bounds are corrected for drift (SEAL_DRIFT_PPM), and
 * newer ones replace them after a minute or two.
 *
 * What always holds: before the tag is verified, nothing is changed, allocated or sent. The one
 * exception is a short list of senders whose envelopes could not be opened (rejected.h); no
 * decision depends on it. An envelope is accepted only once, and a nonce is used only once.
 *
 * Limits: SEAL_SESSIONS sessions and SEAL_WINDOWS windows. A window is allocated for the first
 * envelope of a stream, and freed with the session. When all windows are in use, envelopes of a new
 * stream are refused with SEAL_FULL. At either limit, a new session evicts the one that has been
 * silent for the longest.
 *
 * Thread-safe, except seal_new() and seal_free(). Locks are held for nanoseconds, and never while a
 * tag is computed. A struct seal_stream belongs to one thread.
 */
#ifndef DHT_CORE_SEAL_SEAL_H
#define DHT_CORE_SEAL_SEAL_H

#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "core/io/now.h"
#include "wire/peer.h"

#define SEAL_START_LEN 16
#define SEAL_KEY_LEN   32
#define SEAL_KEYS_MAX  8
#define SEAL_NONCE_LEN 24
#define SEAL_TAG_LEN   16
#define SEAL_WINDOW    2048 /* size of the replay window, in envelopes (RFC 6479) */
#define SEAL_SESSIONS  2048
#define SEAL_STREAMS   257 /* one for each worker and one for the cluster's thread */
/* replay windows of all sessions (20 MB): 1024 servers of 64 threads */
#define SEAL_WINDOWS   65536
#define SEAL_PROOF_MS  10000 /* a challenge must be answered within this time */
#define SEAL_DRIFT_PPM 1000  /* assumed worst drift between two clocks; each errs by half of it */

/* The most bytes that an envelope adds to its messages. */
#define SEAL_OVERHEAD (MSG_HEADER_LEN + 1 + SEAL_NONCE_LEN + 8 + SEAL_TAG_LEN)

struct seal;
struct rejected;

struct seal_key {
	uint8_t id; /* seal_key_id(); not secret, and two keys may have the same */
	uint8_t key[SEAL_KEY_LEN];
};

struct seal_keys {
	size_t count;                       /* 0: envelopes are not encrypted */
	struct seal_key key[SEAL_KEYS_MAX]; /* the first encrypts, all decrypt */
};

/* Whether the key is one of these. */
bool seal_keys_have(const struct seal_keys *keys, const struct seal_key *k);

struct seal_seed {
	uint8_t start[SEAL_START_LEN];
	uint8_t secret[32]; /* signs the cookies in challenges */
};

/* The nonce counter of one sending thread. */
struct seal_stream {
	uint16_t index; /* 0: the cluster's thread, i + 1: lane i */
	uint64_t count;
};

/* A packet: an envelope from another server, after decryption. */
struct packet {
	struct addr from; /* the address and port that it came from */
	bool known;       /* the sender has a session: id is valid, the messages are trusted */
	struct addr id;   /* the sender's IP and peer port */
	uint64_t start;   /* id of the sender's run: the first 8 bytes of start16, big-endian */
	uint8_t start16[SEAL_START_LEN];
	uint16_t stream; /* stream and count are the rest of the NONCE */
	uint64_t count;
	uint64_t time_us;     /* TIME, by the sender's clock */
	uint64_t sent_us;     /* TIME converted to our clock, never too late; valid if known */
	struct span messages; /* iterate with peer_next() */
};

enum seal_reason {
	SEAL_OPENED = 0,
	SEAL_NOT_ENVELOPE,  /* not of type 48 or 49 */
	SEAL_BAD_LENGTH,    /* LENGTH does not match the datagram, or is too small */
	SEAL_IN_CLEAR,      /* not encrypted while we have keys, or encrypted while we have none */
	SEAL_UNKNOWN_KEY,   /* no key has the envelope's KEYID */
	SEAL_FORGED,        /* the tag is wrong */
	SEAL_REPLAYED,      /* seen before, older than the window, or sent before the PROOF */
	SEAL_WRONG_ADDRESS, /* its session belongs to another IP */
	SEAL_OWN,           /* we sent it ourselves, and it came back */
	/* no replay window: out of memory, or over SEAL_WINDOWS or SEAL_STREAMS */
	SEAL_FULL,
};

/* self: the address that other servers know this one by. NULL when there is no memory. */
struct seal *seal_new(
	const struct addr *self, const struct seal_keys *keys, const struct seal_seed *seed);
void seal_free(struct seal *s);

/* Replaces the keys, with immediate effect. A running server cannot switch between having keys and
 * having none. */
void seal_set_keys(struct seal *s, const struct seal_keys *keys);

bool seal_is_clear(const struct seal *s);

/* Whether the datagram is an unwrapped message of the base protocol that this server accepts. Only
 * servers without keys send and accept those. */
bool seal_is_bare(const struct seal *s, const uint8_t *bytes, size_t len);

/* Copies the ids of the keys, in their order; returns their number. */
uint8_t seal_key_ids(struct seal *s, uint8_t ids[static SEAL_KEYS_MAX]);

/* Returns the id of this run of the server: the first 8 of the random bytes that begin its
 * nonces. */
uint64_t seal_start(const struct seal *s);

/* Verifies an envelope and decrypts it in place. On SEAL_OPENED it sets *out, whose messages point
 * into bytes. */
[[nodiscard]] enum seal_reason seal_open(struct seal *s, const struct now *now,
	const struct addr *from, uint8_t *bytes, size_t len, struct packet *out);

/* Begins an envelope in to[0 … size). Returns a writer for the messages, which leaves space for the
 * tag. */
struct writer seal_begin(const struct seal *s, uint8_t *to, size_t size);

/* Encrypts and closes the envelope; returns the datagram's size. The writer must not have failed,
 * and must hold at least one message. */
size_t seal_finish(
	struct seal *s, struct seal_stream *stream, const struct now *now, const struct writer *w);

/* Makes a challenge for the packet's sender, to be sent to the packet's `from` address. */
void seal_prove(
	struct seal *s, const struct now *now, const struct packet *pkt, struct peer_prove *out);

/* The answer to a challenge: always the same for the same cookie. */
struct peer_proof seal_proof_of(const struct seal *s, const struct peer_prove *p);

/* Verifies the reply to a challenge (PROOF) that came in the packet. If it is valid, opens a
 * session, sets pkt->id, pkt->sent_us and pkt->known, and returns true. Returns false and changes
 * nothing if the cookie is not ours, too old, or for another socket or run of the sender; if the
 * named address is not the sender's, or is our own; or if memory runs out. If the sender already
 * has a session, just returns true. */
[[nodiscard]] bool seal_proven(
	struct seal *s, const struct now *now, struct packet *pkt, const struct peer_proof *p);

/* Refines the estimate of the sender's clock offset from a packet that replies to an envelope of
 * ours, whose TIME was asked_us. Ignores an asked_us that is in the future or minutes old, and
 * packets without a session. */
void seal_clock_sample(
	struct seal *s, const struct now *now, const struct packet *pkt, uint64_t asked_us);

/* Whether the server with this id has a session. If so, sets *start to the id of its run. */
bool seal_session(struct seal *s, const struct addr *id, uint64_t *start);

/* The senders of envelopes that could not be opened, for administrators to look at. */
struct rejected *seal_rejected(struct seal *s);

/* The key's id: the first byte of BLAKE2b(key). */
uint8_t seal_key_id(const uint8_t key[static SEAL_KEY_LEN]);

#endif
