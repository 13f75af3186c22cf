/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/seal/seal.h"

#include <assert.h>
#include <stdlib.h>

#include <sodium.h>

#include "base/clusterkey.h"
#include "base/keyed.h"
#include "base/spin.h"
#include "core/seal/seal_session.h"
#include "core/seal/rejected.h"

#define TIME_LEN      8
#define COOKIE_TAG    16
#define COUNT_BITS    48
#define COUNT_MAX     ((UINT64_C(1) << COUNT_BITS) - 1)
#define PLAIN_INSIDE  (MSG_HEADER_LEN + SEAL_NONCE_LEN) /* offset of an envelope's TIME field */
#define SEALED_INSIDE (PLAIN_INSIDE + 1)

static_assert(SEAL_KEY_LEN == crypto_aead_xchacha20poly1305_ietf_KEYBYTES,
	"must be the length of the cipher's key");
static_assert(SEAL_KEY_LEN == CLUSTERKEY_LEN, "must be the length of a key in the key file");
static_assert(SEAL_NONCE_LEN == crypto_aead_xchacha20poly1305_ietf_NPUBBYTES,
	"must be the length of the cipher's nonce");
static_assert(SEAL_TAG_LEN == crypto_aead_xchacha20poly1305_ietf_ABYTES,
	"must be the length of the cipher's tag");
static_assert(PEER_COOKIE_LEN == TIME_LEN + COOKIE_TAG, "a cookie must hold a time and a tag");

struct seal {
	struct addr self;
	uint8_t start[SEAL_START_LEN];
	uint8_t secret[32];
	bool clear;
	struct spin lock; /* guards keys */
	struct seal_keys keys;
	struct sessions *sessions;
	struct rejected rejected;
};

struct seal *seal_new(
	const struct addr *self, const struct seal_keys *keys, const struct seal_seed *seed)
{
	static const uint8_t purpose[] = "sessions";
	uint8_t secret[KEYED_KEY_LEN];
	struct seal *s = calloc(1, sizeof(*s));

	assert(keys->count <= SEAL_KEYS_MAX);
	if (!s)
		return NULL;
	crypto_generichash(secret, sizeof(secret), purpose, sizeof(purpose), seed->secret,
		sizeof(seed->secret));
	s->sessions = sessions_new(secret);
	if (!s->sessions) {
		free(s);
		return NULL;
	}
	s->self = *self;
	memcpy(s->start, seed->start, sizeof(s->start));
	memcpy(s->secret, seed->secret, sizeof(s->secret));
	s->clear = keys->count == 0;
	s->keys = *keys;
	return s;
}

void seal_free(struct seal *s)
{
	if (!s)
		return;
	sessions_free(s->sessions);
	sodium_memzero(s, sizeof(*s));
	free(s);
}

bool seal_keys_have(const struct seal_keys *keys, const struct seal_key *k)
{
	for (size_t i = 0; i < keys->count; i++)
		if (sodium_memcmp(keys->key[i].key, k->key, sizeof(k->key)) == 0)
			return true;
	return false;
}

/* For each key that is in a but not in b, removes the entries about it from the list of senders
 * with wrong keys (rejected.h). They are out of date when that key is added or removed. */
static void note_changes(struct seal *s, const struct seal_keys *a, const struct seal_keys *b)
{
	for (size_t i = 0; i < a->count; i++)
		if (!seal_keys_have(b, &a->key[i]))
			rejected_key_changed(&s->rejected, a->key[i].id);
}

void seal_set_keys(struct seal *s, const struct seal_keys *keys)
{
	assert(keys->count <= SEAL_KEYS_MAX && (keys->count == 0) == s->clear);
	spin_lock(&s->lock);
	struct seal_keys old = s->keys;
	s->keys = *keys;
	spin_unlock(&s->lock);
	note_changes(s, &old, keys);
	note_changes(s, keys, &old);
	sodium_memzero(&old, sizeof(old));
}

bool seal_is_clear(const struct seal *s)
{
	return s->clear;
}

bool seal_is_bare(const struct seal *s, const uint8_t *bytes, size_t len)
{
	return s->clear && len > 0 && msg_is_between_servers(bytes[0]);
}

uint8_t seal_key_ids(struct seal *s, uint8_t ids[static SEAL_KEYS_MAX])
{
	spin_lock(&s->lock);
	uint8_t n = (uint8_t)s->keys.count;
	for (uint8_t i = 0; i < n; i++)
		ids[i] = s->keys.key[i].id;
	spin_unlock(&s->lock);
	return n;
}

uint64_t seal_start(const struct seal *s)
{
	return load_be64(s->start);
}

uint8_t seal_key_id(const uint8_t key[static SEAL_KEY_LEN])
{
	return clusterkey_id(key);
}

static struct seal_key first_key(struct seal *s)
{
	spin_lock(&s->lock);
	struct seal_key key = s->keys.key[0];
	spin_unlock(&s->lock);
	return key;
}

/* Copies the keys that have this id. */
static size_t keys_of(struct seal *s, uint8_t id, struct seal_key out[static SEAL_KEYS_MAX])
{
	size_t n = 0;

	spin_lock(&s->lock);
	for (size_t i = 0; i < s->keys.count; i++)
		if (s->keys.key[i].id == id)
			out[n++] = s->keys.key[i];
	spin_unlock(&s->lock);
	return n;
}

/* Decrypts in place or, if only_look is set, just verifies the authentication tag. The latter is
 * for trying several keys: decrypting with a wrong one destroys the bytes. */
static bool unlock(uint8_t *bytes, size_t len, const struct seal_key *key, bool only_look)
{
	uint8_t *inside = bytes + SEALED_INSIDE, *tag = bytes + len - SEAL_TAG_LEN;

	return crypto_aead_xchacha20poly1305_ietf_decrypt_detached(only_look ? NULL : inside, NULL,
		       inside, (size_t)(tag - inside), tag, bytes, MSG_HEADER_LEN + 1,
		       bytes + MSG_HEADER_LEN + 1, key->key) == 0;
}

static enum seal_reason decrypt(struct seal *s, uint8_t *bytes, size_t len)
{
	struct seal_key keys[SEAL_KEYS_MAX];
	size_t n = keys_of(s, bytes[MSG_HEADER_LEN], keys), i = 0;

	if (n == 0)
		return SEAL_UNKNOWN_KEY;
	while (i + 1 < n && !unlock(bytes, len, &keys[i], true))
		i++;
	return unlock(bytes, len, &keys[i], false) ? SEAL_OPENED : SEAL_FORGED;
}

/* Validates an envelope's type and length, which needs no key. */
static enum seal_reason check_without_key(const struct seal *s, const uint8_t *bytes, size_t len)
{
	size_t least = TIME_LEN + MSG_HEADER_LEN;

	if (!s->clear && len >= MSG_HEADER_LEN && msg_is_between_servers(bytes[0]))
		return SEAL_IN_CLEAR;
	if (len == 0 || (bytes[0] != PEER_SEALED && bytes[0] != PEER_PLAIN))
		return SEAL_NOT_ENVELOPE;
	least += bytes[0] == PEER_SEALED ? SEALED_INSIDE + SEAL_TAG_LEN : PLAIN_INSIDE;
	if (len < least || len - MSG_HEADER_LEN != load_be16(bytes + 1))
		return SEAL_BAD_LENGTH;
	return s->clear == (bytes[0] == PEER_PLAIN) ? SEAL_OPENED : SEAL_IN_CLEAR;
}

/* Parses the header of a decrypted envelope into *out. */
static void read_packet(const struct seal *s, const struct addr *from, const uint8_t *bytes,
	size_t len, struct packet *out)
{
	size_t inside = s->clear ? PLAIN_INSIDE : SEALED_INSIDE;
	size_t end = len - (s->clear ? 0 : SEAL_TAG_LEN);
	const uint8_t *nonce = bytes + inside - SEAL_NONCE_LEN;
	uint64_t stream_count = load_be64(nonce + SEAL_START_LEN);

	*out = (struct packet){
		.from = *from,
		.start = load_be64(nonce),
		.stream = (uint16_t)(stream_count >> COUNT_BITS),
		.count = stream_count & COUNT_MAX,
		.time_us = load_be64(bytes + inside),
		.messages = {bytes + inside + TIME_LEN, end - inside - TIME_LEN},
	};
	memcpy(out->start16, nonce, sizeof(out->start16));
}

static enum seal_reason open_envelope(struct seal *s, const struct now *now,
	const struct addr *from, uint8_t *bytes, size_t len, struct packet *out)
{
	enum seal_reason reason = check_without_key(s, bytes, len);
	struct packet pkt;

	if (reason != SEAL_OPENED)
		return reason;
	if (memcmp(bytes + (s->clear ? PLAIN_INSIDE : SEALED_INSIDE) - SEAL_NONCE_LEN, s->start,
		    sizeof(s->start)) == 0)
		return SEAL_OWN;
	if (!s->clear) {
		reason = decrypt(s, bytes, len);
		if (reason != SEAL_OPENED)
			return reason;
	}
	read_packet(s, from, bytes, len, &pkt);
	reason = sessions_admit(s->sessions, now, &pkt);
	if (reason == SEAL_OPENED)
		*out = pkt;
	return reason;
}

/* Notes a sender whose keys differ from ours, so that an administrator can find it. */
static void note_rejected(struct seal *s, const struct now *now, const struct addr *from,
	enum seal_reason reason, const uint8_t *bytes)
{
	struct rejected_sender what = {};

	switch (reason) {
	case SEAL_UNKNOWN_KEY: what.fault = REJECTED_UNKNOWN_KEY; break;
	case SEAL_FORGED: what.fault = REJECTED_FORGED; break;
	case SEAL_IN_CLEAR: what.fault = s->clear ? REJECTED_SEALED : REJECTED_IN_CLEAR; break;
	default: return;
	}
	if (what.fault != REJECTED_IN_CLEAR)
		what.key_id = bytes[MSG_HEADER_LEN];
	rejected_note(&s->rejected, from, &what, now_mono_ms(now));
}

enum seal_reason seal_open(struct seal *s, const struct now *now, const struct addr *from,
	uint8_t *bytes, size_t len, struct packet *out)
{
	enum seal_reason reason = open_envelope(s, now, from, bytes, len, out);

	if (reason == SEAL_OPENED)
		rejected_is_right(&s->rejected, from, false);
	else
		note_rejected(s, now, from, reason, bytes);
	return reason;
}

struct rejected *seal_rejected(struct seal *s)
{
	return &s->rejected;
}

struct writer seal_begin(const struct seal *s, uint8_t *to, size_t size)
{
	size_t tail = s->clear ? 0 : SEAL_TAG_LEN;
	struct writer w = writer_of(to, size > tail ? size - tail : 0);

	write_u8(&w, s->clear ? PEER_PLAIN : PEER_SEALED);
	write_room(&w, (s->clear ? PLAIN_INSIDE : SEALED_INSIDE) - 1 + TIME_LEN);
	return w;
}

size_t seal_finish(
	struct seal *s, struct seal_stream *stream, const struct now *now, const struct writer *w)
{
	uint8_t *bytes = w->start;
	size_t inside = s->clear ? PLAIN_INSIDE : SEALED_INSIDE, used = writer_used(w);
	size_t len = used + (s->clear ? 0 : SEAL_TAG_LEN);

	assert(!w->failed && used > inside + TIME_LEN && len - MSG_HEADER_LEN <= UINT16_MAX);
	assert(stream->index < SEAL_STREAMS && stream->count < COUNT_MAX);
	stream->count++;
	store_be16(bytes + 1, (uint16_t)(len - MSG_HEADER_LEN));
	memcpy(bytes + inside - SEAL_NONCE_LEN, s->start, SEAL_START_LEN);
	store_be64(bytes + inside - 8, (uint64_t)stream->index << COUNT_BITS | stream->count);
	store_be64(bytes + inside, now->mono_us);
	if (!s->clear) {
		struct seal_key key = first_key(s);
		bytes[MSG_HEADER_LEN] = key.id;
		crypto_aead_xchacha20poly1305_ietf_encrypt_detached(bytes + inside, bytes + used,
			NULL, bytes + inside, used - inside, bytes, MSG_HEADER_LEN + 1, NULL,
			bytes + MSG_HEADER_LEN + 1, key.key);
	}
	return len;
}

/* Computes the MAC of a challenge's cookie, over time_us, the sender's address and the id of its
 * run. */
static void cookie_tag(const struct seal *s, uint64_t time_us, const struct packet *pkt,
	uint8_t tag[static COOKIE_TAG])
{
	uint8_t data[TIME_LEN + sizeof(pkt->from.ip.b) + 2 + SEAL_START_LEN];
	struct writer w = writer_of(data, sizeof(data));

	write_u64(&w, time_us);
	write_copy(&w, pkt->from.ip.b, sizeof(pkt->from.ip.b));
	write_u16(&w, pkt->from.port);
	write_copy(&w, pkt->start16, sizeof(pkt->start16));
	crypto_generichash(tag, COOKIE_TAG, data, sizeof(data), s->secret, sizeof(s->secret));
}

void seal_prove(
	struct seal *s, const struct now *now, const struct packet *pkt, struct peer_prove *out)
{
	sessions_challenged(s->sessions, now->mono_us);
	store_be64(out->cookie, now->mono_us);
	cookie_tag(s, now->mono_us, pkt, out->cookie + TIME_LEN);
}

struct peer_proof seal_proof_of(const struct seal *s, const struct peer_prove *p)
{
	struct peer_proof proof = {.id = s->self};

	memcpy(proof.cookie, p->cookie, sizeof(proof.cookie));
	return proof;
}

/* Whether we issued this cookie within the last SEAL_PROOF_MS, to the same run of the sender at the
 * same address and port. */
static bool cookie_good(const struct seal *s, const struct now *now, const struct packet *pkt,
	const uint8_t *cookie)
{
	uint64_t time_us = load_be64(cookie);
	uint8_t tag[COOKIE_TAG];

	if (time_us > now->mono_us || now->mono_us - time_us > SEAL_PROOF_MS * UINT64_C(1000))
		return false;
	cookie_tag(s, time_us, pkt, tag);
	return sodium_memcmp(tag, cookie + TIME_LEN, COOKIE_TAG) == 0;
}

bool seal_proven(
	struct seal *s, const struct now *now, struct packet *pkt, const struct peer_proof *p)
{
	if (pkt->known)
		return true;
	if (p->id.port == 0 || addr_equal(&p->id, &s->self) || !cookie_good(s, now, pkt, p->cookie))
		return false;
	if (!ip_equal(&p->id.ip, &pkt->from.ip)) {
		struct rejected_sender what = {.fault = REJECTED_ELSEWHERE, .says = p->id.ip};
		rejected_note(&s->rejected, &pkt->from, &what, now_mono_ms(now));
		return false;
	}
	if (!sessions_add(s->sessions, now, pkt, &p->id, load_be64(p->cookie)))
		return false;
	rejected_is_right(&s->rejected, &pkt->from, true);
	return true;
}

void seal_clock_sample(
	struct seal *s, const struct now *now, const struct packet *pkt, uint64_t asked_us)
{
	if (pkt->known)
		sessions_sample(s->sessions, now, pkt, asked_us);
}

bool seal_session(struct seal *s, const struct addr *id, uint64_t *start)
{
	return sessions_find(s->sessions, id, start);
}
