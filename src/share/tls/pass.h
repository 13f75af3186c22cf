/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pass: a short-lived proof of holding a share key, in the form of a pre-shared key for TLS. Pure.
 *
 *     name     1.KEY-ID.UNTIL.NONCE        8, 16 and 32 hexadecimal digits; the PSK identity
 *     secret   BLAKE2b-256("dht share pass " name), keyed with the share key
 *
 * UNTIL is the expiry time, in Unix seconds. The name crosses the network unencrypted. A provider
 * computes the secret from the name, and so keeps no state. A pass reveals neither the share key
 * nor any other pass.
 *
 * The NONCE of a guest's pass (encryption.h) begins with PASS_GUEST_ZEROS bytes of zeros. The guest
 * cannot change them, because the secret covers the name.
 */
#ifndef DHT_SHARE_TLS_PASS_H
#define DHT_SHARE_TLS_PASS_H

#include <stddef.h>
#include <stdint.h>

#define SHARE_KEY_LEN    32
#define SHARE_KEY_ID     8 /* digits */
#define SHARE_KEYS_MAX   8
#define PASS_NAME_LEN    60
#define PASS_SECRET_LEN  32
#define PASS_NONCE_LEN   16
#define PASS_LIFETIME_S  900
#define PASS_GUEST_ZEROS 6

/* New passes are made with the first key. A pass from any of the keys is accepted. */
struct share_keys {
	size_t count;
	struct share_key {
		char id[SHARE_KEY_ID + 1]; /* the start of BLAKE2b-256(bytes); it is public */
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
	PASS_EXPIRED, /* also if it expires more than 2 * PASS_LIFETIME_S from now */
};

/* Sets key->id from key->bytes. */
void pass_name_key(struct share_key *key);

/* Makes a pass that holds for PASS_LIFETIME_S. nonce: random. */
void pass_make(struct pass *out, const struct share_key *key, uint64_t now_s,
	const uint8_t nonce[static PASS_NONCE_LEN]);

/* Checks the name of a pass, which may be any text. With PASS_GOOD, *key is the share key that the
 * name refers to. This does not prove that the client has the pass's secret: the TLS handshake
 * checks that. */
[[nodiscard]] enum pass_verdict pass_check(const struct share_keys *keys, const char *name,
	uint64_t now_s, const struct share_key **key);

/* Whether a name of PASS_NAME_LEN characters is that of a guest's pass. */
bool pass_is_for_guest(const char *name);

/* Computes the secret for a name of PASS_NAME_LEN characters. */
void pass_secret(
	uint8_t out[static PASS_SECRET_LEN], const struct share_key *key, const char *name);

#endif
