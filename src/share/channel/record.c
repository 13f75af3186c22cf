/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/record.h"

#include <sodium.h>

#include "base/bytes.h"
#include "base/hex.h"
#include "share/channel/signature.h"

#define KEY_LEN  24
#define TEXT_MAX (16 + 32 + RECORD_STAGED_LEN + sizeof(struct grant))

static_assert(RECORD_SEQUENCE_MAX / GRANT_TERM_NUMBERS == GRANT_LAST_TERM);

enum {
	AT_SEQUENCE = crypto_sign_BYTES,
	AT_TIME = 68,
	AT_LIST = 76,
	AT_PREVIOUS = 108,
	AT_IP = 140,
	AT_PORT = 156
};

static size_t grant_len(const struct record *r)
{
	return grant_exists(&r->grant) ? sizeof(r->grant) : 0;
}

/* Writes what is signed, and returns its length. */
static size_t signed_text(
	const struct record *r, const struct channel *c, uint8_t out[static TEXT_MAX])
{
	const char *purpose = r->is_staged ? "dht trial 1" : "dht release 1";
	uint8_t *end = mempcpy(out, purpose, strlen(purpose));

	end = mempcpy(end, c->id, sizeof(c->id));
	end = mempcpy(end, r->bytes + AT_SEQUENCE, record_len(r) - AT_SEQUENCE);
	end = mempcpy(end, &r->grant, grant_len(r));
	return (size_t)(end - out);
}

void record_sign(struct record *r, const struct channel *c, const uint8_t secret[static 64])
{
	uint8_t text[TEXT_MAX];

	memset(r->bytes, 0, sizeof(r->bytes));
	store_be32(r->bytes + AT_SEQUENCE, r->sequence);
	store_be64(r->bytes + AT_TIME, r->time_s);
	memcpy(r->bytes + AT_LIST, r->list, sizeof(r->list));
	memcpy(r->bytes + AT_PREVIOUS, r->previous, sizeof(r->previous));
	if (r->is_staged) {
		memcpy(r->bytes + AT_IP, r->machine.ip.b, sizeof(r->machine.ip.b));
		store_be16(r->bytes + AT_PORT, r->machine.port);
	}
	crypto_sign_detached(r->bytes, NULL, text, signed_text(r, c, text), secret);
}

bool record_read(struct record *out, const struct channel *c, const uint8_t *bytes, size_t len)
{
	size_t appended = len > RECORD_STAGED_LEN ? sizeof(struct grant) : 0;
	struct record r = {.is_staged = len == RECORD_STAGED_LEN + appended};
	uint8_t text[TEXT_MAX];

	if (len != record_len(&r) + appended)
		return false;
	memcpy(r.bytes, bytes, record_len(&r));
	memcpy(&r.grant, bytes + record_len(&r), appended);
	r.sequence = load_be32(r.bytes + AT_SEQUENCE);
	if (appended != 0 && !(grant_covers(&r.grant, r.sequence) && grant_is_valid(&r.grant, c)))
		return false;
	if (!signature_is_valid(r.bytes, text, signed_text(&r, c, text), record_public_key(&r, c)))
		return false;
	r.time_s = load_be64(r.bytes + AT_TIME);
	if (r.sequence == 0 || r.sequence > RECORD_SEQUENCE_MAX || r.time_s > INT64_MAX)
		return false;
	memcpy(r.list, r.bytes + AT_LIST, sizeof(r.list));
	memcpy(r.previous, r.bytes + AT_PREVIOUS, sizeof(r.previous));
	memcpy(r.machine.ip.b, r.bytes + AT_IP, sizeof(r.machine.ip.b));
	r.machine.port = load_be16(r.bytes + AT_PORT);
	*out = r;
	return true;
}

bool record_parse(struct record *out, const struct channel *c, const char *text, size_t len)
{
	uint8_t bytes[RECORD_STAGED_LEN + sizeof(struct grant)];

	/* If the text is not hex, hex_decode() returns a negative error. Cast to size_t, that is
	 * not a valid length for a record, so record_read() refuses it. */
	return record_read(out, c, bytes, (size_t)hex_decode(text, len, bytes, sizeof(bytes)));
}

size_t record_write(const struct record *r, char out[static RECORD_LINE])
{
	hex_encode(r->bytes, record_len(r), out);
	hex_encode((const uint8_t *)&r->grant, grant_len(r), out + 2 * record_len(r));
	return 2 * (record_len(r) + grant_len(r));
}

bool record_equal(const struct record *a, const struct record *b)
{
	return memcmp(a->bytes, b->bytes, sizeof(a->bytes)) == 0;
}

static bool wins_tie(const struct record *a, const struct record *b)
{
	uint8_t x[32], y[32];

	if (a->is_staged != b->is_staged)
		return b->is_staged;
	if (grant_has_key(&a->grant) != grant_has_key(&b->grant))
		return grant_has_key(&b->grant);
	if (a->time_s != b->time_s)
		return a->time_s > b->time_s;
	crypto_hash_sha256(x, a->bytes, record_len(a));
	crypto_hash_sha256(y, b->bytes, record_len(b));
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
