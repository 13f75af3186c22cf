/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/gate/proof.h"

#include <string.h>

#include <sodium.h>

#include "base/bytes.h"
#include "base/keyed.h"

#define TIME_LEN     4
#define TAG_LEN      (MSG_COOKIE_LEN - TIME_LEN)
#define MAX_AHEAD_S  60
#define MAX_BEHIND_S (2 * TOKEN_EPOCH_S) /* the longest that a cookie is valid */

void token_init(struct token *t, const uint8_t master[static TOKEN_KEY_LEN])
{
	memset(t, 0, sizeof(*t));
	memcpy(t->master, master, TOKEN_KEY_LEN);
	t->epoch[0] = t->epoch[1] = UINT64_MAX;
}

/* Returns the epoch's secret from a cache of two. Adjacent epochs use different entries, so both
 * valid ones stay cached. */
static const uint8_t *secret_of(struct token *t, uint64_t epoch)
{
	size_t i = epoch & 1;

	if (t->epoch[i] != epoch) {
		uint8_t number[8];
		store_be64(number, epoch);
		crypto_generichash(t->secret[i], sizeof(t->secret[i]), number, sizeof(number),
			t->master, sizeof(t->master));
		t->epoch[i] = epoch;
	}
	return t->secret[i];
}

static void tag_of(struct token *t, const struct ip *ip, uint64_t time_s, uint8_t tag[static 16])
{
	uint8_t data[sizeof(ip->b) + TIME_LEN];

	memcpy(data, ip->b, sizeof(ip->b));
	store_be32(data + sizeof(ip->b), (uint32_t)time_s);
	keyed_tag(secret_of(t, time_s / TOKEN_EPOCH_S), data, sizeof(data), tag);
}

void token_make(struct token *t, const struct ip *ip, uint64_t wall_s,
	uint8_t cookie[static MSG_COOKIE_LEN])
{
	uint8_t tag[16];

	tag_of(t, ip, wall_s, tag);
	store_be32(cookie, (uint32_t)wall_s);
	memcpy(cookie + TIME_LEN, tag, TAG_LEN);
}

bool token_check(struct token *t, const struct ip *ip, uint64_t wall_s,
	const uint8_t cookie[static MSG_COOKIE_LEN])
{
	/* The cookie has only the low 32 bits of the time. The full time is the one nearest to
	 * now. */
	int64_t ahead_s = (int32_t)(load_be32(cookie) - (uint32_t)wall_s);
	uint64_t time_s = wall_s + (uint64_t)ahead_s;
	uint8_t tag[16];

	if (ahead_s > MAX_AHEAD_S || ahead_s < -MAX_BEHIND_S)
		return false;
	if (ahead_s < 0 && time_s > wall_s) /* before 1970 */
		return false;
	if (time_s / TOKEN_EPOCH_S + 1 < wall_s / TOKEN_EPOCH_S)
		return false;
	tag_of(t, ip, time_s, tag);
	return sodium_memcmp(tag, cookie + TIME_LEN, TAG_LEN) == 0;
}

void proof_init(struct proof_secrets *s, const uint8_t master[static TOKEN_KEY_LEN])
{
	memset(s, 0, sizeof(*s));
	memcpy(s->current, master, TOKEN_KEY_LEN);
}

void proof_change(
	struct proof_secrets *s, const uint8_t master[static TOKEN_KEY_LEN], uint64_t now_ms)
{
	spin_lock(&s->lock);
	if (sodium_memcmp(s->current, master, TOKEN_KEY_LEN) != 0) {
		memcpy(s->former, s->current, TOKEN_KEY_LEN);
		memcpy(s->current, master, TOKEN_KEY_LEN);
		s->changed_ms = now_ms;
		atomic_fetch_add_explicit(&s->turn, 1, memory_order_release);
	}
	spin_unlock(&s->lock);
}

void proof_tokens_init(struct proof_tokens *t, struct proof_secrets *s)
{
	spin_lock(&s->lock);
	t->turn = atomic_load_explicit(&s->turn, memory_order_relaxed);
	t->changed_ms = s->changed_ms;
	token_init(&t->current, s->current);
	token_init(&t->former, s->former);
	spin_unlock(&s->lock);
}

void proof_renew(struct proof_tokens *t, struct proof_secrets *s)
{
	if (atomic_load_explicit(&s->turn, memory_order_acquire) != t->turn)
		proof_tokens_init(t, s);
}

bool proof_former_counts(const struct proof_tokens *t, const struct now *now, uint32_t life_s)
{
	return t->turn != 0 && now_mono_ms(now) < t->changed_ms + life_s * UINT64_C(1000);
}

void proof_make(struct proof_tokens *t, struct proof_secrets *s, const struct ip *ip,
	const struct now *now, uint8_t cookie[static MSG_COOKIE_LEN])
{
	proof_renew(t, s);
	token_make(&t->current, ip, now->wall_ms / 1000, cookie);
}

bool proof_check(struct proof_tokens *t, struct proof_secrets *s, const struct ip *ip,
	const struct now *now, const uint8_t cookie[static MSG_COOKIE_LEN])
{
	uint64_t wall_s = now->wall_ms / 1000;

	proof_renew(t, s);
	return token_check(&t->current, ip, wall_s, cookie) ||
	       (proof_former_counts(t, now, MAX_BEHIND_S) &&
		       token_check(&t->former, ip, wall_s, cookie));
}
