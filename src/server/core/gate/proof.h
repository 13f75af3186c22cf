/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * proof: cookies, with which a client proves that it receives at the address it sends from.
 *
 *     COOKIE (16) = TIME u32 (UNIX seconds) ‖ the first 12 bytes of SipHash-128(secret, IP ‖ TIME)
 *
 * The server stores nothing for a cookie that it gives out. Each epoch of 10 minutes has its own
 * secret, BLAKE2b(master key, epoch). A cookie is refused when its epoch is neither this one nor
 * the last, or when its TIME is over a minute in the future (the shape of RFC 9018's server
 * cookies).
 *
 * The servers of a cluster derive the master key from the cluster's key, so they accept each
 * other's cookies. It changes with the keys: somebody who knows a key that was removed must not be
 * able to go on making valid cookies. Cookies that were made with the former master key stay valid
 * for as long as any cookie does.
 *
 * Each lane has its own copies of the keys, and renews them when it next makes or checks a cookie.
 */
#ifndef DHT_CORE_GATE_PROOF_H
#define DHT_CORE_GATE_PROOF_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/spin.h"
#include "core/io/now.h"
#include "wire/msg.h"

#define TOKEN_KEY_LEN 32
#define TOKEN_EPOCH_S 600

/* A master key, with the secrets of two epochs. */
struct token {
	uint8_t master[TOKEN_KEY_LEN];
	uint64_t epoch[2]; /* the epoch of secret[i]; UINT64_MAX: none yet */
	uint8_t secret[2][16];
};

void token_init(struct token *t, const uint8_t master[static TOKEN_KEY_LEN]);

void token_make(struct token *t, const struct ip *ip, uint64_t wall_s,
	uint8_t cookie[static MSG_COOKIE_LEN]);

/* Verifies a cookie, in constant time for a given TIME. */
[[nodiscard]] bool token_check(struct token *t, const struct ip *ip, uint64_t wall_s,
	const uint8_t cookie[static MSG_COOKIE_LEN]);

struct proof_secrets {
	_Atomic(uint32_t) turn; /* counts the key changes */
	struct spin lock;       /* guards all below */
	uint8_t current[TOKEN_KEY_LEN];
	uint8_t former[TOKEN_KEY_LEN];
	uint64_t changed_ms; /* monotonic time of the last key change */
};

/* A lane's own copy of the keys, which it uses without a lock. */
struct proof_tokens {
	uint32_t turn;
	uint64_t changed_ms;
	struct token current, former;
};

void proof_init(struct proof_secrets *s, const uint8_t master[static TOKEN_KEY_LEN]);

/* Rotates the master key: new cookies are made with this one. Does nothing if it is the current
 * key. */
void proof_change(
	struct proof_secrets *s, const uint8_t master[static TOKEN_KEY_LEN], uint64_t now_ms);

void proof_tokens_init(struct proof_tokens *t, struct proof_secrets *s);

/* Updates a lane's copy t from the shared keys s, if these have changed. */
void proof_renew(struct proof_tokens *t, struct proof_secrets *s);

/* Whether the previous master key is still accepted. It stays valid for life_s seconds after a
 * rotation, so a stolen key is useless after that. */
bool proof_former_counts(const struct proof_tokens *t, const struct now *now, uint32_t life_s);

void proof_make(struct proof_tokens *t, struct proof_secrets *s, const struct ip *ip,
	const struct now *now, uint8_t cookie[static MSG_COOKIE_LEN]);

[[nodiscard]] bool proof_check(struct proof_tokens *t, struct proof_secrets *s, const struct ip *ip,
	const struct now *now, const uint8_t cookie[static MSG_COOKIE_LEN]);

#endif
