/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/neighbours.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdcountof.h>
#include <string.h>

#include "base/err.h"
#include "base/exitcode.h"
#include "conf/named_address.h"
#include "sys/clock.h"

static const char *const private_ranges[] = {
	"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"};

static pthread_mutex_t cluster_lock = PTHREAD_MUTEX_INITIALIZER;
static struct neighbours cluster;
static void (*renew_cluster)(void);
static _Atomic uint64_t renewed_s;

static void add(struct neighbours *n, const struct prefix *p)
{
	if (n->count < NEIGHBOURS_MAX)
		n->networks[n->count++] = *p;
}

/* Converts a netmask to a prefix length. IPv4 is mapped into IPv6, so its lengths start at 96. */
static uint8_t mask_len(const struct ip *mask, bool v4)
{
	uint8_t len = v4 ? 96 : 0;

	while (len < 128 && mask->b[len / 8] & (0x80 >> len % 8))
		len++;
	return len;
}

/* Adds the network of an interface. Skips interfaces without an IP address, and loopback and
 * link-local addresses, which are the same on every machine. */
static void add_own(struct neighbours *n, const struct ifaddrs *interface)
{
	struct addr own, mask;

	if (!interface->ifa_addr || !interface->ifa_netmask)
		return;
	if (addr_from_sockaddr(interface->ifa_addr, &own) != 0 ||
		ip_reach(&own.ip) != IP_REACH_WIDE)
		return;
	if (addr_from_sockaddr(interface->ifa_netmask, &mask) == 0)
		add(n, &(struct prefix){own.ip, mask_len(&mask.ip, ip_is_v4(&own.ip))});
}

void neighbours_set_cluster(const struct neighbours *networks)
{
	pthread_mutex_lock(&cluster_lock);
	cluster.count = 0;
	for (size_t i = 0; i < networks->count; i++) {
		const struct prefix *p = &networks->networks[i];
		bool is_everything = p->len == (ip_is_v4(&p->ip) ? 96 : 0);
		if (!is_everything && ip_reach(&p->ip) == IP_REACH_WIDE)
			add(&cluster, p);
	}
	pthread_mutex_unlock(&cluster_lock);
}

void neighbours_renew_by(void (*renew)(void))
{
	renew_cluster = renew;
}

void neighbours_default(struct neighbours *n)
{
	struct ifaddrs *all = NULL;
	struct prefix p;

	if (n->count > 0)
		return;
	uint64_t now_s = clock_ms() / 1000;
	if (renew_cluster && atomic_exchange(&renewed_s, now_s) != now_s)
		renew_cluster();
	for (size_t i = 0; i < countof(private_ranges); i++)
		if (prefix_parse(private_ranges[i], &p) == 0)
			add(n, &p);
	pthread_mutex_lock(&cluster_lock);
	for (size_t i = 0; i < cluster.count; i++)
		add(n, &cluster.networks[i]);
	pthread_mutex_unlock(&cluster_lock);
	if (getifaddrs(&all) != 0)
		return;
	for (const struct ifaddrs *one = all; one; one = one->ifa_next)
		add_own(n, one);
	freeifaddrs(all);
}

bool neighbours_is_guest(const struct ip *ip)
{
	struct ifaddrs *all = NULL;
	struct neighbours guests = {};

	if (getifaddrs(&all) != 0)
		return false;
	for (const struct ifaddrs *one = all; one; one = one->ifa_next)
		if (named_address_is_for_guests(one->ifa_name) && (one->ifa_flags & IFF_RUNNING))
			add_own(&guests, one);
	freeifaddrs(all);
	return neighbours_allow(&guests, ip);
}

static bool is_near(const struct ifaddrs *interfaces, const struct ip *ip)
{
	for (const struct ifaddrs *i = interfaces; i; i = i->ifa_next) {
		const void *own = i->ifa_addr;
		if (!own || i->ifa_addr->sa_family != (ip_is_v4(ip) ? AF_INET : AF_INET6))
			continue;
		if (ip_is_v4(ip) ? memcmp(&((const struct sockaddr_in *)own)->sin_addr, ip->b + 12,
					   3) == 0
				 : memcmp(&((const struct sockaddr_in6 *)own)->sin6_addr, ip->b,
					   8) == 0)
			return true;
	}
	return false;
}

size_t neighbours_near_first(struct addr *all, size_t count)
{
	struct ifaddrs *interfaces;
	size_t near = 0;

	if (count < 2 || getifaddrs(&interfaces) != 0)
		return 0;
	for (size_t i = 0; i < count; i++)
		if (is_near(interfaces, &all[i].ip)) {
			struct addr one = all[i];
			all[i] = all[near];
			all[near++] = one;
		}
	freeifaddrs(interfaces);
	return near;
}

bool neighbours_allow(const struct neighbours *n, const struct ip *ip)
{
	if (!ip_is_unicast(ip) || ip_is_reserved(ip) || ip_needs_interface(ip))
		return false;
	for (size_t i = 0; i < n->count; i++)
		if (prefix_contains(&n->networks[i], ip) &&
			ip_reach(&n->networks[i].ip) == ip_reach(ip))
			return true;
	return false;
}

int neighbours_parse(struct neighbours *n, const struct opt_texts *texts, struct fault *f)
{
	n->count = 0;
	for (size_t i = 0; i < texts->count; i++) {
		struct prefix p;
		int err = prefix_parse(texts->items[i], &p);
		if (err)
			return fault_set(f, EXIT_USAGE, "usage",
				err == DHT_EINVAL
					? "the bits after the prefix length have to be zero"
					: "give a network such as 192.0.2.0/24",
				"'%.200s' is not a value for --neighbours", texts->items[i]);
		add(n, &p);
	}
	return 0;
}
