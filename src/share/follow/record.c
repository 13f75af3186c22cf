/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/record.h"

#include <sodium.h>

#include "base/bytes.h"

#define PURPOSE "dht release 1"
#define KEY_LEN 24

enum { AT_SEQUENCE = crypto_sign_BYTES, AT_TIME = 68, AT_LIST = 76, AT_PREVIOUS = 108 };

struct signed_text {
	char purpose[sizeof(PURPOSE) - 1];
	uint8_t channel[32];
	uint8_t fields[RECORD_LEN - AT_SEQUENCE];
};

static struct signed_text text_of(const struct channel *c, const uint8_t bytes[static RECORD_LEN])
{
	struct signed_text t;

	memcpy(t.purpose, PURPOSE, sizeof(t.purpose));
	memcpy(t.channel, c->id, sizeof(t.channel));
	memcpy(t.fields, bytes + AT_SEQUENCE, sizeof(t.fields));
	return t;
}

void record_sign(struct record *r, const struct channel *c, const uint8_t secret[static 64])
{
	store_be32(r->bytes + AT_SEQUENCE, r->sequence);
	store_be64(r->bytes + AT_TIME, r->time_s);
	memcpy(r->bytes + AT_LIST, r->list, sizeof(r->list));
	memcpy(r->bytes + AT_PREVIOUS, r->previous, sizeof(r->previous));
	const struct signed_text t = text_of(c, r->bytes);
	crypto_sign_detached(r->bytes, NULL, (const uint8_t *)&t, sizeof(t), secret);
}

bool record_read(struct record *out, const struct channel *c, const uint8_t *bytes, size_t len)
{
	if (len != RECORD_LEN)
		return false;
	const struct signed_text t = text_of(c, bytes);
	if (crypto_sign_verify_detached(bytes, (const uint8_t *)&t, sizeof(t), c->key) != 0)
		return false;
	struct record r = {
		.sequence = load_be32(bytes + AT_SEQUENCE), .time_s = load_be64(bytes + AT_TIME)};
	if (r.sequence == 0 || r.sequence > RECORD_SEQUENCE_MAX || r.time_s > INT64_MAX)
		return false;
	memcpy(r.list, bytes + AT_LIST, sizeof(r.list));
	memcpy(r.previous, bytes + AT_PREVIOUS, sizeof(r.previous));
	memcpy(r.bytes, bytes, sizeof(r.bytes));
	*out = r;
	return true;
}

bool record_equal(const struct record *a, const struct record *b)
{
	return memcmp(a->bytes, b->bytes, RECORD_LEN) == 0;
}

static bool wins_tie(const struct record *a, const struct record *b)
{
	uint8_t x[32], y[32];

	crypto_hash_sha256(x, a->bytes, sizeof(a->bytes));
	crypto_hash_sha256(y, b->bytes, sizeof(b->bytes));
	return memcmp(x, y, sizeof(x)) > 0;
}

bool record_take(struct record *own, const struct record *other)
{
	if (other->sequence < own->sequence ||
		(other->sequence == own->sequence && !wins_tie(other, own)))
		return false;
	*own = *other;
	return true;
}

uint32_t record_tag(const struct record *r)
{
	return load_be32(r->bytes);
}

struct dht_hash record_key(const struct channel *c, enum record_role role, uint32_t number)
{
	uint8_t text[sizeof(c->id) + 1 + 4];
	struct dht_hash key = {.len = KEY_LEN};

	memcpy(text, c->id, sizeof(c->id));
	text[sizeof(c->id)] = (uint8_t)role;
	store_be32(text + sizeof(c->id) + 1, number);
	crypto_hash_sha256(key.bytes, text, sizeof(text));
	memset(key.bytes + KEY_LEN, 0, sizeof(key.bytes) - KEY_LEN);
	return key;
}

size_t record_held_keys(
	const struct channel *c, uint32_t sequence, struct dht_hash out[static RECORD_KEYS_MAX])
{
	size_t count = 0;

	for (; sequence != 0; sequence &= sequence - 1)
		out[count++] = record_key(c, RECORD_HOLDER, sequence);
	out[count++] = record_key(c, RECORD_HOLDER, 0);
	return count;
}

/* A greater number has the same high bits, and then a 1 where this one has a 0. */
size_t record_newer_keys(
	const struct channel *c, uint32_t sequence, struct dht_hash out[static RECORD_KEYS_MAX])
{
	size_t count = 0;

	for (unsigned bit = 0; bit < RECORD_BITS; bit++)
		if (!(sequence >> bit & 1))
			out[count++] = record_key(c, RECORD_HOLDER, (sequence >> bit | 1) << bit);
	return count;
}
