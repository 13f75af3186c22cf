/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/named_address.h"

#include <net/if.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/err.h"
#include "base/hex.h"
#include "sys/interface.h"

#define INTERFACES_MAX 1024
#define MATCHES_MAX    32 /* the most interfaces kept; the lowest ranked are dropped */

/* IFA_F_TEMPORARY | IFA_F_DADFAILED | IFA_F_DEPRECATED | IFA_F_TENTATIVE. An IPv6 address with one
 * of these flags is not stable enough to give to others. */
#define PASSING 0x69

struct wanted {
	const char *name; /* an interface's name; NULL: match by prefix */
	struct prefix prefix;
	bool alike; /* the address must have the same scope as the prefix */
};

/* Ranks addresses by how likely other machines reach this machine there, the best first. */
enum rank { ORDINARY, BRIDGE, VIRTUAL_IP, INSIDE };

/* The matching addresses: one per interface, the best first. */
struct matches {
	size_t count;
	struct match {
		char name[IF_NAMESIZE];
		struct ip ip;
		enum rank rank;
	} v[MATCHES_MAX + 1];
	struct interface_sources sources;
};

static bool is_network(const char *text, struct prefix *out)
{
	return strchr(text, '/') && prefix_parse(text, out) == 0;
}

#define DIGITS  "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* Whether the name is that of a VLAN, such as eth0.100 or eth0.100.7. No host name ends in a
 * number, and a name with three dots is a mistyped IPv4 address. */
static bool is_vlan(const char *text)
{
	const char *last = strrchr(text, '.');
	size_t dots = 0;

	for (const char *c = text; *c; c++)
		dots += *c == '.';
	return dots < 3 && last[1] && !last[1 + strspn(last + 1, DIGITS)];
}

static bool is_interface(const char *text)
{
	if (text[0] == '\0' || strlen(text) >= IF_NAMESIZE || strpbrk(text, "/: \t\""))
		return false;
	if (if_nametoindex(text) != 0)
		return true;
	if (!strchr(text, '.') && strpbrk(text, DIGITS) && !strchr(DIGITS, text[0]))
		return true;
	if (!strpbrk(text, LETTERS) || text[strspn(text, LETTERS DIGITS "-_.")])
		return false;
	return strchr(text, '.') ? is_vlan(text) : strpbrk(text, "-_") != NULL;
}

/* Whether an interface's address matches. A link-local address matches only a network, never an
 * interface's name: eth0 may have one just until DHCP is done. */
static bool is_meant(const struct wanted *w, const char *name, const struct ip *ip)
{
	if (!ip_is_unicast(ip) || (w->alike && ip_reach(ip) != ip_reach(&w->prefix.ip)))
		return false;
	return w->name ? strcmp(w->name, name) == 0 && !ip_is_link_local(ip)
	               : prefix_contains(&w->prefix, ip);
}

/* ---- Which interface is best ---- */

bool named_address_is_for_guests(const char *name)
{
	static const char *const starts[] = {"docker", "podman", "cni", "nerdctl", "flannel",
		"cilium_", "kube-", "tunl0", "vxlan.calico", "nodelocaldns", "virbr", "lxcbr",
		"lxdbr", "incusbr", "vboxnet", "vmnet"};

	for (size_t i = 0; i < countof(starts); i++)
		if (strncmp(name, starts[i], strlen(starts[i])) == 0)
			return true;
	/* The bridges of Docker's user-defined networks: "br-" and 12 hexadecimal digits. */
	return strncmp(name, "br-", 3) == 0 && strspn(name + 3, "0123456789abcdef") == 12;
}

static enum rank rank_of(struct matches *m, const char *name, const struct ip *ip)
{
	if (interface_is_down(name) || named_address_is_for_guests(name))
		return INSIDE;
	if (interface_has_virtual_ip(&m->sources, name, ip))
		return VIRTUAL_IP;
	return interface_is_bridge(name) && !interface_has_default_route(name) ? BRIDGE : ORDINARY;
}

/* Orders matches by rank. Within a rank, IPv4 addresses keep the kernel's order. IPv6 addresses are
 * sorted numerically, because the kernel's order of them changes with each boot. */
static bool is_before(const struct match *a, const struct match *b)
{
	if (a->rank != b->rank)
		return a->rank < b->rank;
	return !ip_is_v4(&a->ip) && !ip_is_v4(&b->ip) &&
	       memcmp(a->ip.b, b->ip.b, sizeof(a->ip.b)) < 0;
}

static void add_match(struct matches *m, const char *name, const struct ip *ip)
{
	struct match new = {.ip = *ip, .rank = rank_of(m, name, ip)};
	size_t i = 0;

	snprintf(new.name, sizeof(new.name), "%s", name);
	while (i < m->count && strcmp(m->v[i].name, name) != 0)
		i++;
	if (i < m->count && !is_before(&new, &m->v[i]))
		return;
	if (i == m->count && m->count < MATCHES_MAX)
		m->count++;
	for (; i > 0 && is_before(&new, &m->v[i - 1]); i--)
		m->v[i] = m->v[i - 1];
	m->v[i] = new;
}

/* ---- Addresses ---- */

static void find_v4(const struct wanted *w, struct matches *m)
{
	static struct ifreq all[INTERFACES_MAX];
	struct ifconf list = {.ifc_len = sizeof(all), .ifc_req = all};
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return;
	size_t n = ioctl(fd, SIOCGIFCONF, &list) == 0 ? (size_t)list.ifc_len / sizeof(all[0]) : 0;
	close(fd);
	for (size_t i = 0; i < n; i++) {
		struct sockaddr_storage ss = {};
		struct addr at;
		memcpy(&ss, &all[i].ifr_addr, sizeof(all[i].ifr_addr));
		/* A second address of eth0 may be called eth0:1. */
		all[i].ifr_name[strcspn(all[i].ifr_name, ":")] = '\0';
		if (addr_from_sockaddr(&ss, &at) == 0 && is_meant(w, all[i].ifr_name, &at.ip))
			add_match(m, all[i].ifr_name, &at.ip);
	}
}

static void find_v6(const struct wanted *w, struct matches *m)
{
	FILE *f = fopen("/proc/self/net/if_inet6", "re");
	char hex[33], name[IF_NAMESIZE];
	unsigned scope, flags;

	/* The columns are: address, interface index, prefix length, scope, flags, interface
	 * name. */
	while (f && fscanf(f, "%32s %*x %*x %x %x %15s", hex, &scope, &flags, name) == 4) {
		struct ip ip;
		if (hex_decode(hex, strlen(hex), ip.b, sizeof(ip.b)) == sizeof(ip.b) &&
			!(flags & PASSING) && (scope == 0 || !w->name) && is_meant(w, name, &ip))
			add_match(m, name, &ip);
	}
	if (f)
		fclose(f);
}

static struct matches find_all(const struct wanted *w)
{
	struct matches m = {};

	find_v4(w, &m);
	if (m.count == 0)
		find_v6(w, &m);
	return m;
}

static struct ip find(const struct wanted *w, size_t index)
{
	const struct matches m = find_all(w);

	return index < m.count && (index == 0 || m.v[index].rank != INSIDE) ? m.v[index].ip
	                                                                    : ip_dummy();
}

struct ip named_address_find(const char *name)
{
	struct wanted w = {};

	if (!is_network(name, &w.prefix))
		w.name = name;
	return find(&w, 0);
}

struct ip named_address_in(const struct prefix *network, size_t index)
{
	return find(&(struct wanted){.prefix = *network, .alike = true}, index);
}

bool named_address_is_virtual_ip(const struct ip *ip)
{
	const struct matches m = find_all(&(struct wanted){.prefix = {*ip, 8 * sizeof(ip->b)}});

	/* The same address may be on an ordinary interface too. */
	return m.count > 0 && m.v[0].rank == VIRTUAL_IP;
}

bool named_address_has_virtual_ip(const struct prefix *network)
{
	const struct matches m = find_all(&(struct wanted){.prefix = *network});

	for (size_t i = 0; i < m.count; i++)
		if (m.v[i].rank == VIRTUAL_IP)
			return true;
	return false;
}

int named_address_read(const char *text, struct named_address *out)
{
	struct prefix network;

	if (strlen(text) >= NAMED_ADDRESS_MAX ||
		!(is_network(text, &network) || is_interface(text)))
		return DHT_EMALFORMED;
	*out = (struct named_address){.ip = named_address_find(text)};
	memcpy(out->name, text, strlen(text));
	return 0;
}

bool named_address_may_be_host(const struct named_address *a)
{
	return a->name[0] && !strpbrk(a->name, "/._") && if_nametoindex(a->name) == 0;
}

void named_address_format(const struct named_address *a, char text[static NAMED_ADDRESS_MAX])
{
	if (a->name[0])
		memcpy(text, a->name, sizeof(a->name));
	else
		ip_format(&a->ip, text);
}

bool named_address_equal(const struct named_address *a, const struct named_address *b)
{
	return strcmp(a->name, b->name) == 0 && (a->name[0] || ip_equal(&a->ip, &b->ip));
}
