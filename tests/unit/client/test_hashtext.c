/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "client/dht.h"

#include "unit/unit.h"

#define SHA1   "da39a3ee5e6b4b0d3255bfef95601890afd80709"
#define SHA1_B "3I42H3S6NNFQ2MSVX7XZKYAYSCX5QBYJ" /* the same in base32 */
#define MD5    "d41d8cd98f00b204e9800998ecf8427e"
#define SHA256 "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define SHA512                                                                                     \
	"cf83e1357eefb8bdf1542850d66d8007d620e4050b5715dc83f4a921d36ce9ce47d0d13c5d85f2b0ff8318d2" \
	"877eec2f63b931bd47417a81a538327af927da3e"
#define SHA256_64 "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
#define SHA512_64                                                                                  \
	"z4PhNX7vuL3xVChQ1m2AB9Yg5AULVxXcg/SpIdNs6c5H0NE8XYXysP+DGNKHfuwvY7kxvUdBeoGlODJ6+SfaPg=="
#define SHA1_NIX   "143xibwh31h9bvxzalr0sjvbbvpa6ffs"
#define SHA256_NIX "0mdqa9w1p6cmli6976v4wi0sw9r4p5prkj7lzfd1877wk11c9c73"

/* Checks that text means the hash that hex means. */
static void same(const char *text, const char *hex)
{
	struct dht_hash h;
	char back[2 * DHT_HASH_MAX + 1];

	assert_int_equal(dht_hash_parse(text, &h), 0);
	dht_hash_format(&h, back);
	assert_string_equal(back, hex);
}

static void refused(const char *text)
{
	struct dht_hash h = {.len = 77};

	assert_int_equal(dht_hash_parse(text, &h), DHT_ERR_ARGUMENT);
	assert_int_equal(h.len, 77);
}

static void hexadecimal_of_any_length(void **)
{
	char longest[2 * DHT_HASH_MAX + 3];

	same("00", "00");
	same("DeadBeef", "deadbeef");
	memset(longest, 'a', sizeof(longest));
	longest[2 * DHT_HASH_MAX] = '\0';
	same(longest, longest);
	longest[2 * DHT_HASH_MAX] = 'a';
	longest[2 * DHT_HASH_MAX + 2] = '\0';
	refused(longest);
	refused("");
	refused("abc");
	refused("0x12");
	refused(" 12");
	refused("12 ");
	refused("hello");
}

static void a_named_hash_has_its_length(void **)
{
	same("sha256:" SHA256, SHA256);
	same("SHA256:" SHA256, SHA256);
	same("sha1:" SHA1, SHA1);
	same("md5:" MD5, MD5);
	refused("sha256:" SHA1);
	refused("sha1:" MD5);
	refused("md5:" SHA1);
	refused("sha1:");
	refused("sha512:" SHA256);
	refused(":" SHA1);
	refused("sha3:" SHA256);
}

static void as_other_tools_write_it(void **)
{
	/* Subresource integrity, also with options; Nix; HTTP's Digest. */
	same("sha256-" SHA256_64, SHA256);
	same("sha256-" SHA256_64 "?foo", SHA256);
	same("sha512-" SHA512_64, SHA512);
	same("sha512:" SHA512, SHA512);
	same("sha256:" SHA256_NIX, SHA256);
	same(SHA256_NIX, SHA256);
	same("sha1:" SHA1_NIX, SHA1);
	same("SHA-256=" SHA256_64, SHA256);
	/* Base64 without padding, and in the alphabet of URLs. */
	same("ni:///sha-256;47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU", SHA256);
	same("ni://example.org/sha-256;47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU?ct=x", SHA256);
	/* Container images. */
	same("repo/app@sha256:" SHA256, SHA256);
	same("registry.example:5000/repo/app:1.2@sha256:" SHA256, SHA256);
	same("docker-pullable://repo/app@sha256:" SHA256, SHA256);
	same("urn:sha1:" SHA1_B, SHA1);
	same("urn:md5:2QOYZWMPACZAJ2MABGMOZ6CCPY", MD5);
	refused("urn:md5:2QOYZWMPACZAJ2MABGMOZ6CCPZ"); /* has bits after the last whole byte */
	same("urn:sha256:" SHA256, SHA256);
	refused("sha256-" SHA1);
	refused("sha256-47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuF");
	refused("sha256-47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU*");
	refused("repo/app@" SHA256);
	refused("repo/app@sha256:" SHA1);
	refused("@sha256:" SHA256);
	refused("ni:sha-256;" SHA256);
	refused("urn:sha1:143xibwh31h9bvxzalr0sjvbbvpa6ffs"); /* Nix's digits */
	refused("0mdqa9w1p6cmli6976v4wi0sw9r4p5prkj7lzfd1877wk11c9c7e");
	refused("zzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzz"); /* 260 bits */
}

static void a_link_may_have_several(void **)
{
	static const char hybrid[] = "magnet:?xt=urn:btih:" SHA1 "&xt=urn:btmh:1220" SHA256
				     "&xt=urn:btih:" SHA1_B;
	struct dht_hash h[3] = {};
	char text[2 * DHT_HASH_MAX + 1];

	assert_int_equal(dht_hash_parse_all(hybrid, h, 3), 2);
	dht_hash_format(&h[0], text);
	assert_string_equal(text, SHA1);
	dht_hash_format(&h[1], text);
	assert_string_equal(text, SHA256);
	assert_int_equal(h[2].len, 0);
	h[1].len = 0;
	assert_int_equal(dht_hash_parse_all(hybrid, h, 1), 2);
	assert_int_equal(h[1].len, 0);
	assert_int_equal(dht_hash_parse_all("00", h, 3), 1);
	assert_int_equal(dht_hash_parse_all("x", h, 3), DHT_ERR_ARGUMENT);
	assert_int_equal(dht_hash_parse_all(NULL, h, 3), DHT_ERR_ARGUMENT);
	/* A link with a BitTorrent hash means that one, whatever other hashes it has. */
	same("magnet:?xt=urn:sha1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA&xt=urn:btih:" SHA1, SHA1);
	same("magnet:?xt=urn:sha1:" SHA1_B, SHA1);
}

static void magnet_links(void **)
{
	same("magnet:?xt=urn:btih:" SHA1, SHA1);
	same("magnet:?xt=urn:btih:" SHA1 "&dn=a%20name&tr=udp%3A%2F%2Fx", SHA1);
	same("magnet:?dn=x&xt=urn:btih:" SHA1_B, SHA1);
	same("MAGNET:?XT=URN:BTIH:" SHA1, SHA1);
	same("magnet:?xt=urn%3Abtih%3a" SHA1, SHA1);
	same("magnet:?xt=urn:btmh:1220" SHA256, SHA256);
	same("magnet:?xt.1=urn:sha1:" SHA1_B "&xt.2=urn:btih:" SHA1, SHA1);
	same("magnet:?xt=urn:btih:" SHA1 "&xt=urn:btmh:1220" SHA256, SHA1);
	same("urn:btih:" SHA1, SHA1);
	same("urn:btih:" SHA1_B, SHA1);
	same("urn:btmh:1220" SHA256, SHA256);
}

static void base32_in_either_case(void **)
{
	same("urn:btih:3i42h3s6nnfq2msvx7xzkyayscx5qbyj", SHA1);
	same("urn:btih:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
		"0000000000000000000000000000000000000000");
	same("urn:btih:77777777777777777777777777777777",
		"ffffffffffffffffffffffffffffffffffffffff");
	refused("urn:btih:1I42H3S6NNFQ2MSVX7XZKYAYSCX5QBYJ");
	refused("urn:btih:3I42H3S6NNFQ2MSVX7XZKYAYSCX5QBY=");
	refused("urn:btih:3I42H3S6NNFQ2MSVX7XZKYAYSCX5QBYJJ");
}

static void what_is_no_magnet_link_of_ours(void **)
{
	refused("magnet:");
	refused("magnet:?");
	refused("magnet:?xt");
	refused("magnet:?xt=");
	refused("magnet:?xt=urn:btih:");
	refused("magnet:?xt&=urn:btih:" SHA1);
	refused("magnet:?dn=urn:btih:" SHA1);
	refused("magnet:?xtx=urn:btih:" SHA1);
	refused("magnet:?xt=magnet:?xt=urn:btih:" SHA1);
	refused("magnet:?xt=urn:btih:" SHA1 "00");
	refused("magnet:?xt=urn:btih:" SHA1 "%");
	refused("magnet:?xt=urn:btmh:1114" SHA1);
	refused("magnet:?xt=urn:ed2k:31d6cfe0d16ae931b73c59d7e0c089c0");
	refused("magnet:?xt=urn:btmh:1220" SHA256 SHA256 SHA256 SHA256);
	assert_int_equal(dht_hash_parse(NULL, NULL), DHT_ERR_ARGUMENT);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hexadecimal_of_any_length),
		cmocka_unit_test(a_named_hash_has_its_length),
		cmocka_unit_test(as_other_tools_write_it),
		cmocka_unit_test(a_link_may_have_several),
		cmocka_unit_test(magnet_links),
		cmocka_unit_test(base32_in_either_case),
		cmocka_unit_test(what_is_no_magnet_link_of_ours),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
