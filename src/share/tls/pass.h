/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pass: a short-lived proof of holding a share key, in the form of a pre-shared key for TLS. Pure.
 *
 *     name     1.KEY-ID.UNTIL.NONCE        8, 16 and 32 hexadecimal digits; the PSK identity
 *     secret   BLAKE2b-256("dht share pass " name), keyed with the share key
 *
 * UNTIL is in Unix seconds. The name crosses the network in the clear. A provider computes the
 * secret from it, and so keeps no state. Who has one pass learns neither the key nor another pass.
 */
#ifndef DHT_SHARE_TLS_PASS_H
#define DHT_SHARE_TLS_PASS_H

#include <stddef.h>
#include <stdint.h>

#define SHARE_KEY_LEN   32
#define SHARE_KEY_ID    8 /* digits */
#define SHARE_KEYS_MAX  8
#define PASS_NAME_LEN   60
#define PASS_SECRET_LEN 32
#define PASS_NONCE_LEN  16
#define PASS_LIFETIME_S 900

/* The first key makes passes, and those of all are accepted. */
struct share_keys {
	size_t count;
	struct share_key {
		char id[SHARE_KEY_ID + 1]; /* the start of BLAKE2b-256(bytes); no secret */
		uint8_t bytes[SHARE_KEY_LEN];
	} key[SHARE_KEYS_MAX];
};

struct pass {
	char name[PASS_NAME_LEN + 1];
	uint8_t secret[PASS_SECRET_LEN];
};

enum pass_verdict {
	PASS_GOOD,
	PASS_MALFORMED,
	PASS_UNKNOWN_KEY,
	PASS_EXPIRED, /* or it ends more than twice its lifetime from now */
};

/* Sets key->id from key->bytes. */
void pass_name_key(struct share_key *key);

/* Makes a pass that holds for PASS_LIFETIME_S. nonce: random. */
void pass_make(struct pass *out, const struct share_key *key, uint64_t now_s,
	const uint8_t nonce[static PASS_NONCE_LEN]);

/* Checks a name, which may be any text. If it is good, *key is the one that it names. That the
 * client has the name's secret is for TLS to check. */
enum pass_verdict pass_check(const struct share_keys *keys, const char *name, uint64_t now_s,
	const struct share_key **key);

/* Computes the secret for a name of PASS_NAME_LEN characters. */
void pass_secret(
	uint8_t out[static PASS_SECRET_LEN], const struct share_key *key, const char *name);

#endif
