/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads hashes as people paste them:
 *
 *     da39a3ee…                      hexadecimal
 *     sha256:…, sha512-…, md5=…      with the function's name: SRI, Nix, HTTP's Digest
 *     registry/app:1@sha256:…        a container image by its digest
 *     urn:sha1:…, ni:///sha-256;…    URIs that name content by its hash
 *     magnet:?xt=urn:btih:…&xt=…     a link, with one hash for each kind of swarm
 */
#include <sodium.h>
#include <stdcountof.h>
#include <string.h>
#include <strings.h>

#include "base/hex.h"
#include "client/dht.h"

#define TOPIC_MAX    192 /* longer than any hash in a magnet link's xt= */
#define NIX_BARE_LEN 52  /* a SHA-256 in Nix's base32, accepted without prefix */
#define SHA1_LEN     20
#define SHA256_LEN   32
struct function {
	const char *name;
	uint8_t len;
};

static const struct function functions[] = {
	{"md5", 16},
	{"sha1", SHA1_LEN},
	{"sha-1", SHA1_LEN},
	{"sha224", 28},
	{"sha256", SHA256_LEN},
	{"sha-256", SHA256_LEN},
	{"sha384", 48},
	{"sha-384", 48},
	{"sha512", 64},
	{"sha-512", 64},
	{"blake2b", 64},
	{"blake3", 32},
};

/* ---- Hexadecimal, base32 and base64 ---- */

enum base32 {
	BASE32_RFC, /* RFC 4648's, without padding: magnet links, Gnutella */
	BASE32_NIX, /* nix-hash, nix-prefetch-url */
};

/* The number of base32 digits for `size` bytes. The last digit is padded with zero bits. */
static size_t base32_len(size_t size)
{
	return (size * 8 + 4) / 5;
}

static int digit_of(const char *alphabet, char c)
{
	char lower = c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
	const char *found = c ? strchr(alphabet, lower) : NULL;

	return found ? (int)(found - alphabet) : -1;
}

/* Decodes RFC 4648 base32: the first digit has the highest bits of the first byte. */
static bool read_rfc(const char *text, size_t len, uint8_t *out)
{
	uint32_t bits = 0;
	size_t have = 0, used = 0;

	for (size_t i = 0; i < len; i++) {
		int digit = digit_of("abcdefghijklmnopqrstuvwxyz234567", text[i]);
		if (digit < 0)
			return false;
		bits = bits << 5 | (uint32_t)digit;
		have += 5;
		if (have >= 8) {
			have -= 8;
			out[used++] = (uint8_t)(bits >> have);
			bits &= (1U << have) - 1;
		}
	}
	return bits == 0;
}

/* Decodes Nix's base32: the last digit has the lowest bits of the first byte. */
static bool read_nix(const char *text, size_t len, uint8_t *out, size_t size)
{
	memset(out, 0, size);
	for (size_t i = 0; i < len; i++) {
		int digit = digit_of("0123456789abcdfghijklmnpqrsvwxyz", text[len - 1 - i]);
		size_t at = i * 5 / 8, shift = i * 5 % 8;
		if (digit < 0)
			return false;
		uint32_t bits = (uint32_t)digit << shift;
		out[at] |= (uint8_t)bits;
		if (at + 1 < size)
			out[at + 1] |= (uint8_t)(bits >> 8);
		else if (bits >> 8)
			return false;
	}
	return true;
}

/* Reads base64 with or without padding, in the standard alphabet or the one for files and URLs. */
static bool read_base64(const char *text, size_t len, uint8_t *out, size_t size)
{
	static const int variants[] = {sodium_base64_VARIANT_ORIGINAL,
		sodium_base64_VARIANT_ORIGINAL_NO_PADDING, sodium_base64_VARIANT_URLSAFE,
		sodium_base64_VARIANT_URLSAFE_NO_PADDING};

	for (size_t i = 0; i < countof(variants); i++) {
		size_t found = 0;
		if (sodium_base642bin(out, size, text, len, NULL, &found, NULL, variants[i]) == 0 &&
			found == size)
			return true;
	}
	return false;
}

/* Reads text[0..len) as size bytes in hexadecimal, base32 or base64. Its length tells which. */
static int read_as(
	const char *text, size_t len, enum base32 kind, uint8_t size, struct dht_hash *out)
{
	struct dht_hash h = {.len = size};
	bool ok;

	if (len == 2 * (size_t)size)
		ok = hex_decode(text, len, h.bytes, size) == size;
	else if (len == base32_len(size))
		ok = kind == BASE32_NIX ? read_nix(text, len, h.bytes, size)
		                        : read_rfc(text, len, h.bytes);
	else
		ok = read_base64(text, len, h.bytes, size);
	if (!ok)
		return DHT_ERR_ARGUMENT;
	*out = h;
	return 0;
}

/* ---- Hashes with an algorithm prefix ---- */

/* Parses an algorithm's name, one of the `separators`, and the digest up to a character of
 * `end`. */
static int parse_named(const char *text, const char *separators, const char *end, enum base32 kind,
	struct dht_hash *out)
{
	for (size_t i = 0; i < countof(functions); i++) {
		size_t len = strlen(functions[i].name);
		if (strncasecmp(text, functions[i].name, len) != 0 || !text[len] ||
			!strchr(separators, text[len]))
			continue;
		text += len + 1;
		return read_as(text, strcspn(text, end), kind, functions[i].len, out);
	}
	return DHT_ERR_ARGUMENT;
}

/* ---- URIs that name content by its hash ---- */

static int parse_btih(const char *rest, struct dht_hash *out)
{
	return read_as(rest, strlen(rest), BASE32_RFC, SHA1_LEN, out);
}

/* BEP 52: a multihash. Only SHA-256 (0x12, 0x20) is read. */
static int parse_btmh(const char *rest, struct dht_hash *out)
{
	return strlen(rest) == 2 * (size_t)SHA256_LEN
	               ? read_as(rest, strlen(rest), BASE32_RFC, SHA256_LEN, out)
	               : DHT_ERR_ARGUMENT;
}

static int parse_urn(const char *rest, struct dht_hash *out)
{
	return parse_named(rest, ":", "", BASE32_RFC, out);
}

/* Parses what follows "ni:" (RFC 6920): "//" authority "/" algorithm ";" digest, and an optional
 * query. */
static int parse_ni(const char *rest, struct dht_hash *out)
{
	const char *name = strncmp(rest, "//", 2) == 0 ? strchr(rest + 2, '/') : NULL;

	return name ? parse_named(name + 1, ";", "?", BASE32_RFC, out) : DHT_ERR_ARGUMENT;
}

struct form {
	const char *prefix;
	int (*parse)(const char *rest, struct dht_hash *out);
};

/* The URI forms. The first SWARMS entries are BitTorrent info hashes. If a magnet link has one of
 * those, its other hashes are ignored. */
static const struct form forms[] = {
	{"urn:btih:", parse_btih},
	{"urn:btmh:1220", parse_btmh},
	{"urn:", parse_urn},
	{"ni:", parse_ni},
};

#define SWARMS 2

/* Parses text as one of the URI forms in forms[from..to). */
static int parse_forms(size_t from, size_t to, const char *text, struct dht_hash *out)
{
	for (size_t i = from; i < to; i++) {
		size_t len = strlen(forms[i].prefix);
		if (strncasecmp(text, forms[i].prefix, len) == 0)
			return forms[i].parse(text + len, out);
	}
	return DHT_ERR_ARGUMENT;
}

/* ---- Magnet links ---- */

struct found {
	struct dht_hash *out;
	size_t room;
	int count;
};

static void add_hash(struct found *f, const struct dht_hash *h)
{
	size_t have = (size_t)f->count < f->room ? (size_t)f->count : f->room;

	for (size_t i = 0; i < have; i++)
		if (f->out[i].len == h->len && memcmp(f->out[i].bytes, h->bytes, h->len) == 0)
			return;
	if (have < f->room)
		f->out[have] = *h;
	f->count++;
}

/* Copies the value of a magnet link's xt parameter, percent-decoded and truncated to fit. */
static void copy_topic(const char *from, size_t len, char to[static TOPIC_MAX])
{
	size_t used = 0;

	for (size_t i = 0; i < len && used < TOPIC_MAX - 1; i++) {
		uint8_t byte;
		if (from[i] == '%' && len - i > 2 && hex_decode(from + i + 1, 2, &byte, 1) == 1) {
			to[used++] = (char)byte;
			i += 2;
		} else {
			to[used++] = from[i];
		}
	}
	to[used] = '\0';
}

/* Parses a magnet link's query, "?xt=…&dn=…&xt.1=…". Adds to f each xt value that is a hash in one
 * of forms[from..to). */
static void add_topics(const char *text, size_t from, size_t to, struct found *f)
{
	char topic[TOPIC_MAX];
	struct dht_hash h;

	while (*text == '?' || *text == '&') {
		size_t len = strcspn(++text, "&");
		size_t name = strcspn(text, "=&");
		if (name < len &&
			(strncasecmp(text, "xt=", 3) == 0 || strncasecmp(text, "xt.", 3) == 0)) {
			copy_topic(text + name + 1, len - name - 1, topic);
			if (parse_forms(from, to, topic, &h) == 0)
				add_hash(f, &h);
		}
		text += len;
	}
}

/* ---- Any text ---- */

static int parse_bare(const char *text, struct dht_hash *out)
{
	struct dht_hash h = {};
	size_t len = strlen(text);
	int size = hex_decode(text, len, h.bytes, sizeof(h.bytes));

	if (size < 1)
		return len == NIX_BARE_LEN ? read_as(text, len, BASE32_NIX, SHA256_LEN, out)
		                           : DHT_ERR_ARGUMENT;
	h.len = (uint8_t)size;
	*out = h;
	return 0;
}

static int parse_one(const char *text, struct dht_hash *out)
{
	const char *digest = strrchr(text, '@');

	if (parse_bare(text, out) == 0 || parse_forms(0, countof(forms), text, out) == 0)
		return 0;
	/* Subresource Integrity (SRI) allows options after a question mark. */
	if (parse_named(text, ":-=", "?", BASE32_NIX, out) == 0)
		return 0;
	return digest && digest > text ? parse_named(digest + 1, ":", "", BASE32_NIX, out)
	                               : DHT_ERR_ARGUMENT;
}

int dht_hash_parse_all(const char *text, struct dht_hash *out, size_t n)
{
	struct found f = {.out = out, .room = n};
	struct dht_hash h;

	if (!text || (!out && n > 0))
		return DHT_ERR_ARGUMENT;
	if (strncasecmp(text, "magnet:", 7) == 0) {
		add_topics(text + 7, 0, SWARMS, &f);
		if (f.count == 0)
			add_topics(text + 7, SWARMS, countof(forms), &f);
	} else if (parse_one(text, &h) == 0) {
		add_hash(&f, &h);
	}
	return f.count > 0 ? f.count : DHT_ERR_ARGUMENT;
}

int dht_hash_parse(const char *text, struct dht_hash *out)
{
	struct dht_hash h;

	if (!out || dht_hash_parse_all(text, &h, 1) < 1)
		return DHT_ERR_ARGUMENT;
	*out = h;
	return 0;
}

void dht_hash_format(const struct dht_hash *h, char *text)
{
	size_t len = h->len <= DHT_HASH_MAX ? h->len : DHT_HASH_MAX;

	hex_encode(h->bytes, len, text);
}
