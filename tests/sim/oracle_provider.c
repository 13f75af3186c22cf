/* SPDX-License-Identifier: BSD-2-Clause */
#include "oracle.h"

#include "place.h"

/* A third of the providers have no port, so that PUT can announce them too. */
struct addr oracle_provider(const struct sim *s, uint32_t provider)
{
	uint32_t client = provider - PLAN_PROVIDERS_MAX;

	if (provider >= PLAN_PROVIDERS_MAX)
		return place_addr(PLACE_CLIENT, client, s->plan.proven, 7000);
	return place_addr(PLACE_PROVIDER, provider, true,
		provider % 3 == 0 ? 0 : (uint16_t)(6000 + provider));
}

uint32_t oracle_find(const struct sim *s, const struct ip *ip, const uint16_t *port)
{
	struct place p = place_of(ip);
	uint32_t found = ORACLE_NONE;

	if (p.kind == PLACE_PROVIDER && p.index < PLAN_PROVIDERS_MAX)
		found = p.index;
	else if (p.kind == PLACE_CLIENT && p.index < PLAN_CLIENTS_MAX)
		found = PLAN_PROVIDERS_MAX + p.index;
	if (found == ORACLE_NONE)
		return found;
	struct addr a = oracle_provider(s, found);
	if (!ip_equal(&a.ip, ip) || (port && *port != a.port))
		return ORACLE_NONE;
	return found;
}
