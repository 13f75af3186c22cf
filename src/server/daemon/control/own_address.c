/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/own_address.h"

#include <stdio.h>
#include <string.h>

#include "sys/interface.h"

static const char advice[] =
	": this machine has no such address yet; it is served as soon as it is there "
	"('ip address' lists this machine's)";

/* The space for addresses in the message. The rest is for the advice, and for the number of
 * addresses that do not fit. */
#define ADDRESSES_MAX (HEALTH_FAULT_MAX - sizeof(advice) - sizeof(" and 63 more"))

struct missing {
	char *text;
	size_t len;
	const char *setting; /* the setting of the last address in text */
	size_t untold;
};

static void note_if_missing(struct missing *m, const struct named_address *a, const char *setting)
{
	char one[NAMED_ADDRESS_MAX + 90], text[NAMED_ADDRESS_MAX];

	if (interface_has_address(&a->ip))
		return;
	named_address_format(a, text);
	int len = snprintf(one, sizeof(one), "%s%s%s%s%s", m->len ? ", " : "",
		setting == m->setting ? "" : setting, setting == m->setting ? "" : " ", text,
		named_address_may_be_host(a) ? " (an interface; host names are not resolved here)"
					     : "");
	if (m->untold || m->len + (size_t)len > ADDRESSES_MAX) {
		m->untold++;
		return;
	}
	memcpy(m->text + m->len, one, (size_t)len + 1);
	m->len += (size_t)len;
	m->setting = setting;
}

/* Detects a common mistake when setting up a cluster: listen.address is still loopback, from which
 * the seeds on other machines cannot be reached. */
static void look_at_loopback(const struct conf *conf, char told[static HEALTH_FAULT_MAX])
{
	const struct server_list *seeds = &conf->c.cluster.seeds;
	const struct ip *own = &conf->c.listen.address.ip;
	char text[IP_TEXT_MAX];
	struct ip ip;

	ip_format(own, text);
	for (size_t i = 0; ip_is_loopback(own) && i < seeds->count; i++) {
		if (ip_parse(seeds->v[i].host, &ip) != 0 || ip_is_loopback(&ip))
			continue;
		snprintf(told, HEALTH_FAULT_MAX,
			"listen.address is %s, and nobody at %.64s can be reached from there: set "
			"it to this machine's own address",
			text, seeds->v[i].host);
		return;
	}
}

void own_address_trouble(const struct conf *conf, char told[static HEALTH_FAULT_MAX])
{
	const struct ip_list *more = &conf->c.listen.client_addresses;
	const struct addr *web = &conf->c.metrics.listen;
	struct missing m = {.text = told};
	char untold[32] = "";

	told[0] = '\0';
	note_if_missing(&m, &conf->c.listen.address, "listen.address");
	for (size_t i = 0; i < more->count; i++)
		note_if_missing(
			&m, &(struct named_address){.ip = more->v[i]}, "listen.client_addresses");
	if (web->port)
		note_if_missing(&m, &(struct named_address){.ip = web->ip}, "metrics.listen");
	if (m.len == 0) {
		look_at_loopback(conf, told);
		return;
	}
	if (m.untold)
		snprintf(untold, sizeof(untold), " and %zu more", m.untold);
	snprintf(told + m.len, HEALTH_FAULT_MAX - m.len, "%s%s", untold, advice);
}

bool own_address_has_moved(const struct named_address *a)
{
	if (!a->name[0] || interface_has_address(&a->ip))
		return false;
	struct ip now = named_address_find(a->name);
	return interface_has_address(&now);
}

/* The first test is the cheap one. The second is needed because of ip_nonlocal_bind in IPv6, and
 * because all of 127.0.0.0/8 is here. */
static bool is_on_interface(const struct ip *ip)
{
	if (!interface_has_address(ip))
		return false;
	struct ip found = named_address_in(&(struct prefix){*ip, 8 * sizeof(ip->b)}, 0);
	return ip_equal(&found, ip);
}

bool own_address_misses_seed(
	const struct conf *conf, const struct addr *seed, char text[static OWN_ADDRESS_SEED_MAX])
{
	const struct named_address *own = &conf->c.listen.address;
	const struct addr self = conf_self(&conf->c).peer;
	char named[IP_TEXT_MAX], chosen[IP_TEXT_MAX];
	bool was_chosen = own->name[0] && !ip_is_dummy(&own->ip);
	bool is_served = ip_equal(&seed->ip, &own->ip) || ip_equal(&seed->ip, &self.ip);

	if (!was_chosen || is_served || seed->port != self.port || !is_on_interface(&seed->ip))
		return false;
	ip_format(&seed->ip, named);
	ip_format(&own->ip, chosen);
	snprintf(text, OWN_ADDRESS_SEED_MAX,
		"the seed %.39s is on this machine, but listen.address has chosen %.39s: set "
		"listen.address to the seed, unless that is a load balancer",
		named, chosen);
	return true;
}
