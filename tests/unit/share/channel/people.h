/* SPDX-License-Identifier: BSD-2-Clause */
/* A channel whose owner is person 0, and the records and grants of other people. */
#ifndef DHT_TESTS_SHARE_CHANNEL_PEOPLE_H
#define DHT_TESTS_SHARE_CHANNEL_PEOPLE_H

#include <sodium.h>

#include "base/hex.h"
#include "share/channel/record.h"
#include "unit/unit.h"

enum { OWNER, CI, ONCALL };

struct person {
	uint8_t secret[64];
	struct channel channel; /* of their own key */
};

static inline struct person person_of(uint8_t number)
{
	struct person p;
	uint8_t key[32];

	crypto_sign_seed_keypair(key, p.secret, (uint8_t[32]){number});
	assert_int_equal(channel_make(&p.channel, "model", key, &(struct fault){}), 0);
	return p;
}

/* Person 1 is called p1. */
static inline struct grant grant_for(uint8_t number, uint32_t term)
{
	const struct person owner = person_of(OWNER), p = person_of(number);
	struct grant g = {};

	memcpy(g.key, p.channel.key, sizeof(g.key));
	sprintf(g.name, "p%u", number);
	grant_sign(&g, term, &owner.channel, owner.secret);
	return g;
}

/* Signs it with the grant that it has. */
static inline struct record signed_as(uint8_t number, struct record r)
{
	const struct person owner = person_of(OWNER), p = person_of(number);

	record_sign(&r, &owner.channel, p.secret);
	return r;
}

static inline struct record record_by(uint8_t number, struct record r)
{
	if (number != OWNER)
		r.grant = grant_for(number, r.sequence / 10000);
	return signed_as(number, r);
}

/* The first record of a term, with the list 1. */
static inline struct record opening(uint32_t sequence)
{
	return record_by(OWNER, (struct record){sequence, .list = {1}, .previous = {1}});
}

#endif
