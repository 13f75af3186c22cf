/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/gate/connection.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/keyed.h"

#define STEP_S   16
#define TIME_LEN 2
#define TAG_LEN  (TRACKER_CONNECTION_LEN - TIME_LEN)

static uint16_t step_of(const struct now *now)
{
	return (uint16_t)(now->wall_ms / 1000 / STEP_S);
}

static void make(const struct token *t, const struct ip *ip, uint16_t step,
	uint8_t id[static TRACKER_CONNECTION_LEN])
{
	uint8_t data[sizeof(ip->b) + TIME_LEN], tag[8];

	memcpy(data, ip->b, sizeof(ip->b));
	store_be16(data + sizeof(ip->b), step);
	store_be64(tag, keyed_hash64(t->master, data, sizeof(data)));
	store_be16(id, step);
	memcpy(id + TIME_LEN, tag, TAG_LEN);
}

void connection_make(struct proof_tokens *t, struct proof_secrets *s, const struct ip *ip,
	const struct now *now, uint8_t id[static TRACKER_CONNECTION_LEN])
{
	proof_renew(t, s);
	make(&t->current, ip, step_of(now), id);
}

static bool is_right(const struct token *t, const struct ip *ip, const uint8_t *id)
{
	uint8_t own[TRACKER_CONNECTION_LEN];

	make(t, ip, load_be16(id), own);
	return sodium_memcmp(own, id, sizeof(own)) == 0;
}

bool connection_check(struct proof_tokens *t, struct proof_secrets *s, const struct ip *ip,
	const struct now *now, uint32_t life_s, const uint8_t id[static TRACKER_CONNECTION_LEN])
{
	int32_t age = (int16_t)(step_of(now) - load_be16(id));

	/* An id from the future was made before the clock was set back, or by a server whose clock
	 * is ahead. */
	if (abs(age) > (int32_t)(life_s / STEP_S) + 1)
		return false;
	proof_renew(t, s);
	return is_right(&t->current, ip, id) ||
	       (proof_former_counts(t, now, life_s) && is_right(&t->former, ip, id));
}
