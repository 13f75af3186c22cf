/* SPDX-License-Identifier: BSD-2-Clause */
#include "visitor.h"

#include <stdlib.h>

#include "crowd.h"
#include "fleet.h"
#include "promises.h"

#define OFTEN_US  (100 * SIM_MS)
#define SELDOM_US (10 * SIM_SECOND)
#define STIR_US   (40 * SIM_SECOND) /* how long the lookups stay frequent after a change */

struct visitor {
	struct event event;
	uint32_t hash; /* the next one to look up */
};

struct visitor *visitor_new(struct sim *)
{
	return calloc(1, sizeof(struct visitor));
}

void visitor_free(struct visitor *r)
{
	free(r);
}

/* Looks up the next hashes at one server. */
static void ask(struct sim *s, uint32_t server)
{
	struct ask *r = crowd_new_ask(s, CROWD_VISITOR, ASK_LOOKUP);

	if (!r)
		return;
	for (uint32_t i = 0; i < ASK_HASHES; i++)
		r->hashes[r->hash_count++] = (uint16_t)((s->visitor->hash + i) % s->plan.hashes);
	r->stays = true;
	crowd_send(s, r, server);
}

static void read_on(struct sim *s, struct event *e)
{
	bool stirred = s->now_us < promises_stirred_us(s) + STIR_US;

	for (uint32_t i = 0; i < s->fleet->count; i++)
		if (s->fleet->nodes[i].state == SERVER_UP)
			ask(s, i);
	s->visitor->hash = (s->visitor->hash + ASK_HASHES) % s->plan.hashes;
	sim_at(s, e, s->now_us + (stirred ? OFTEN_US : SELDOM_US));
}

void visitor_start(struct sim *s)
{
	s->visitor->event.fire = read_on;
	if (promises_hold(s))
		sim_at(s, &s->visitor->event, s->now_us);
}
