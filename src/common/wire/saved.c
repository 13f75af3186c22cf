/* SPDX-License-Identifier: BSD-2-Clause */
#include "wire/saved.h"

#include <sodium.h>

#include "base/checksum.h"
#include "wire/hash.h"

#define SAME  1 /* flag: the entry has the same hash as the one before */
#define V4    2
#define FLAGS (SAME | V4)

#define CHECK_AT 4

/* Returns the checksum of all bytes of the page except the checksum field. */
static uint64_t check_of(const uint8_t *page, size_t len)
{
	uint8_t all[CHECK_AT + 8];

	memcpy(all, page, CHECK_AT);
	store_be64(all + CHECK_AT, checksum64(page + SAVED_HEAD_LEN, len - SAVED_HEAD_LEN));
	return checksum64(all, sizeof(all));
}

void saved_begin(struct saved_writer *s, enum saved_kind kind, uint8_t *room, size_t len)
{
	*s = (struct saved_writer){.w = writer_of(room, len), .kind = (uint8_t)kind};
	write_room(&s->w, SAVED_HEAD_LEN);
}

static bool is_same(const struct saved_writer *s, struct span hash)
{
	return s->last.len == hash.len && memcmp(s->last.p, hash.p, hash.len) == 0;
}

static void write_expiry(struct writer *w, uint64_t ms)
{
	if (ms > SAVED_EXPIRY_MAX)
		ms = SAVED_EXPIRY_MAX;
	write_u16(w, (uint16_t)(ms >> 32));
	write_u32(w, (uint32_t)ms);
}

bool saved_add(struct saved_writer *s, struct span hash, const struct record *r)
{
	bool same = is_same(s, hash), v4 = ip_is_v4(&r->ip);
	struct writer before = s->w;

	write_u8(&s->w, (uint8_t)((same ? SAME : 0) | (v4 ? V4 : 0)));
	if (!same) {
		write_u8(&s->w, (uint8_t)hash.len);
		write_span(&s->w, hash);
	}
	if (v4)
		write_copy(&s->w, r->ip.b + 12, 4);
	else
		write_copy(&s->w, r->ip.b, 16);
	write_u16(&s->w, r->port);
	write_u64(&s->w, r->version);
	write_expiry(&s->w, r->expiry_ms);
	if (s->w.failed || s->count == UINT16_MAX) {
		s->w = before;
		return false;
	}
	if (!same)
		s->last = (struct span){.p = before.p + 2, .len = hash.len};
	s->count++;
	return true;
}

size_t saved_end(struct saved_writer *s)
{
	uint8_t *page = s->w.start;
	size_t len = writer_used(&s->w);

	if (s->count == 0)
		return 0;
	page[0] = SAVED_FORMAT;
	page[1] = s->kind;
	store_be16(page + 2, s->count);
	store_be64(page + CHECK_AT, check_of(page, len));
	return len;
}

int saved_open(struct saved_reader *s, struct span page)
{
	struct reader r = reader_of(page.p, page.len);
	uint8_t format = read_u8(&r), kind = read_u8(&r);
	uint16_t count = read_u16(&r);
	uint64_t check = read_u64(&r);

	if (r.failed || format != SAVED_FORMAT || kind >= SAVED_KINDS)
		return DHT_EMALFORMED;
	if (check != check_of(page.p, page.len))
		return DHT_EMALFORMED;
	*s = (struct saved_reader){.r = r, .kind = kind, .left = count};
	return 0;
}

static struct span read_hash(struct saved_reader *s, uint8_t flags)
{
	if (flags & SAME)
		return s->last;
	struct span hash = read_span(&s->r, read_u8(&s->r));
	return hash.len <= HASH_MAX ? hash : (struct span){};
}

bool saved_next(struct saved_reader *s, struct span *hash, struct record *r)
{
	if (s->left == 0)
		return false;
	uint8_t flags = read_u8(&s->r);
	s->last = read_hash(s, flags);
	if (flags & V4) {
		const uint8_t *v4 = read_view(&s->r, 4);
		r->ip = v4 ? ip_from_v4(v4) : (struct ip){};
	} else {
		read_copy(&s->r, r->ip.b, 16);
	}
	r->port = read_u16(&s->r);
	r->version = read_u64(&s->r);
	r->expiry_ms = (uint64_t)read_u16(&s->r) << 32;
	r->expiry_ms |= read_u32(&s->r);
	if (s->r.failed || (flags & ~FLAGS) || s->last.len == 0) {
		s->left = 0;
		return false;
	}
	s->left--;
	*hash = s->last;
	return true;
}

/* ---- Base64. libsodium's runs in constant time, and is slow, so it gets only the last group. ----
 */

#define BASE64 sodium_base64_VARIANT_ORIGINAL

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

void saved_to_text(const uint8_t *bytes, size_t len, char *text)
{
	for (; len >= 3; len -= 3, bytes += 3, text += 4) {
		int group = bytes[0] << 16 | bytes[1] << 8 | bytes[2];

		text[0] = digits[group >> 18];
		text[1] = digits[group >> 12 & 63];
		text[2] = digits[group >> 6 & 63];
		text[3] = digits[group & 63];
	}
	sodium_bin2base64(text, SAVED_TEXT_SIZE(len), bytes, len, BASE64);
}

int saved_from_text(const char *text, size_t text_len, uint8_t *out, size_t size)
{
	const uint8_t *at = (const uint8_t *)text;
	uint32_t values[256]; /* all bits are set for a character that is no digit */
	size_t len = 0, last;

	memset(values, 0xff, sizeof(values));
	for (uint32_t i = 0; i < 64; i++)
		values[(uint8_t)digits[i]] = i;
	for (; text_len > 4 && size - len >= 3; text_len -= 4, at += 4) {
		uint32_t group = values[at[0]] << 18 | values[at[1]] << 12 | values[at[2]] << 6 |
		                 values[at[3]];

		if (group >> 24)
			return DHT_EMALFORMED;
		out[len++] = (uint8_t)(group >> 16);
		out[len++] = (uint8_t)(group >> 8);
		out[len++] = (uint8_t)group;
	}
	if (sodium_base642bin(
		    out + len, size - len, (const char *)at, text_len, NULL, &last, NULL, BASE64))
		return DHT_EMALFORMED;
	return (int)(len + last);
}
