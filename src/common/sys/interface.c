/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/interface.h"

#include <errno.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <net/route.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/hex.h"
#include "sys/fd.h"

#define ROUTES_MAX 256 /* a router may have a million */
#define PROBES     4
#define V4_BITS    96 /* of the prefix that maps IPv4 addresses into IPv6 */

/* ---- Interfaces ---- */

/* `name` may be that of a second address, such as eth0:1. */
static bool ask_kernel(const char *name, unsigned request, struct ifreq *r)
{
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	snprintf(r->ifr_name, sizeof(r->ifr_name), "%.*s", (int)strcspn(name, ":"), name);
	bool has_answered = fd >= 0 && ioctl(fd, request, r) == 0;
	fd_close(fd);
	return has_answered;
}

static bool has_driver(const char *name, const char *driver)
{
	struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};

	return ask_kernel(name, SIOCETHTOOL, &(struct ifreq){.ifr_data = (void *)&info}) &&
	       strcmp(info.driver, driver) == 0;
}

static bool is_loopback(const char *name)
{
	struct ifreq r = {};

	return ask_kernel(name, SIOCGIFFLAGS, &r) && r.ifr_flags & IFF_LOOPBACK;
}

bool interface_is_down(const char *name)
{
	struct ifreq r = {};

	return ask_kernel(name, SIOCGIFFLAGS, &r) && !(r.ifr_flags & IFF_UP);
}

bool interface_is_bridge(const char *name)
{
	return has_driver(name, "bridge");
}

/* ---- Routes ---- */

struct route {
	char device[IF_NAMESIZE];
	struct prefix to;
	unsigned flags;
};

/* The columns are: interface, destination, gateway, flags, references, uses, metric, mask. */
static bool read_v4_route(const char *line, struct route *r)
{
	uint32_t to, mask;

	if (sscanf(line, "%15s %x %*x %x %*s %*s %*s %x", r->device, &to, &r->flags, &mask) != 4)
		return false;
	r->to = (struct prefix){
		ip_from_v4((const uint8_t *)&to), (uint8_t)(V4_BITS + __builtin_popcount(mask))};
	return true;
}

/* The columns are: destination and its length, source and its length, next hop, metric, references,
 * uses, flags, interface. */
static bool read_v6_route(const char *line, struct route *r)
{
	char hex[33];

	return sscanf(line, "%32s %hhx %*s %*s %*s %*s %*s %*s %x %15s", hex, &r->to.len, &r->flags,
		       r->device) == 4 &&
	       hex_decode(hex, strlen(hex), r->to.ip.b, sizeof(r->to.ip.b)) == sizeof(r->to.ip.b);
}

static FILE *open_routes(bool v4)
{
	return fopen(v4 ? "/proc/self/net/route" : "/proc/self/net/ipv6_route", "re");
}

static bool next_route(FILE *routes, bool v4, struct route *r)
{
	char line[256];

	while (routes && fgets(line, sizeof(line), routes))
		if (v4 ? read_v4_route(line, r) : read_v6_route(line, r))
			return true;
	return false;
}

static bool is_default(const struct route *r)
{
	return r->to.len == (ip_is_v4(&r->to.ip) ? V4_BITS : 0);
}

bool interface_has_default_route(const char *name)
{
	FILE *routes = open_routes(true);
	bool found = false;

	for (struct route r; !found && next_route(routes, true, &r);)
		found = is_default(&r) && strcmp(r.device, name) == 0;
	if (routes)
		fclose(routes);
	return found;
}

/* Finds the address from which the kernel would send. Connecting a UDP socket only looks that up.
 */
static bool find_source(const struct ip *to, struct addr *source)
{
	bool v4 = ip_is_v4(to);
	struct sockaddr_storage ss;
	socklen_t len = addr_to_sockaddr(&(struct addr){*to, 9}, v4, &ss);
	int fd = socket(v4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	bool is_found = fd >= 0 && connect(fd, (struct sockaddr *)&ss, len) == 0 &&
	                getsockname(fd, (struct sockaddr *)&ss, &len) == 0 &&
	                addr_from_sockaddr(&ss, source) == 0;
	fd_close(fd);
	return is_found;
}

static bool is_source(const struct interface_sources *s, const struct ip *ip)
{
	for (size_t i = 0; i < s->count; i++)
		if (ip_equal(&s->ips[i], ip))
			return true;
	return false;
}

/* /proc does not show a route's source, so this looks it up for an address behind the route. An
 * address of this machine is its own source, and then the next one is tried. */
static void add_source(struct interface_sources *s, const struct route *r)
{
	struct ip first = r->to.ip;
	struct addr source;

	if (is_default(r)) /* the networks for documentation seldom have a route of their own */
		(void)ip_parse(ip_is_v4(&first) ? "203.0.113.0" : "2001:db8:ffff::", &first);
	for (uint8_t host = 0; host < PROBES; host++) {
		struct ip to = first;
		to.b[sizeof(to.b) - 1] |= host;
		if (!prefix_contains(&r->to, &to) || !ip_is_unicast(&to) ||
			!find_source(&to, &source) || ip_equal(&source.ip, &to))
			continue;
		if (s->count < INTERFACE_SOURCES && !is_source(s, &source.ip))
			s->ips[s->count++] = source.ip;
		return;
	}
}

static bool leads_nowhere(const char *name)
{
	return is_loopback(name) || has_driver(name, "dummy");
}

/* A route to a container may go through an interface without an address. The kernel then takes any
 * address as the source, and lo's come first. */
static bool shows_own_address(const struct route *r)
{
	return !leads_nowhere(r->device) &&
	       (r->flags & RTF_GATEWAY || ask_kernel(r->device, SIOCGIFADDR, &(struct ifreq){}));
}

static void read_sources(struct interface_sources *s, bool v4)
{
	FILE *routes = open_routes(v4);
	struct route r;

	for (int i = 0; i < ROUTES_MAX && next_route(routes, v4, &r); i++)
		if (shows_own_address(&r))
			add_source(s, &r);
	if (routes)
		fclose(routes);
}

bool interface_has_virtual_ip(struct interface_sources *s, const char *name, const struct ip *ip)
{
	if (ip_is_loopback(ip) || !leads_nowhere(name))
		return false;
	if (!s->is_read) {
		read_sources(s, true);
		read_sources(s, false);
		s->is_read = true;
	}
	return !is_source(s, ip);
}

/* ---- Sockets ---- */

/* The second column is the local address, as 32-bit words in this machine's byte order. */
bool interface_has_udp_socket(const struct addr *at)
{
	bool v4 = ip_is_v4(&at->ip), found = false;
	FILE *sockets = fopen(v4 ? "/proc/self/net/udp" : "/proc/self/net/udp6", "re");
	char wanted[48] = ": ", line[256];
	size_t len = strlen(wanted);
	uint32_t word;

	for (size_t i = v4 ? V4_BITS / 8 : 0; i < sizeof(at->ip.b); i += sizeof(word)) {
		memcpy(&word, at->ip.b + i, sizeof(word));
		len += (size_t)snprintf(wanted + len, sizeof(wanted) - len, "%08X", word);
	}
	snprintf(wanted + len, sizeof(wanted) - len, ":%04X ", at->port);
	while (sockets && !found && fgets(line, sizeof(line), sockets))
		found = strstr(line, wanted) != NULL;
	if (sockets)
		fclose(sockets);
	return found;
}

/* Tests the address by binding a socket to it, because the systemd unit forbids netlink. With
 * net.ipv4.ip_nonlocal_bind, bind() accepts any address; but connect() then fails if this machine
 * lacks it. */
bool interface_has_address(const struct ip *ip)
{
	struct addr at = {.ip = *ip};
	struct sockaddr_storage ss;
	bool v4 = ip_is_v4(ip);
	int fd = socket(v4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return true;
	socklen_t len = addr_to_sockaddr(&at, v4, &ss);
	int err = bind(fd, (const struct sockaddr *)&ss, len) == 0 ? 0 : errno;
	at.port = 9; /* any port */
	len = addr_to_sockaddr(&at, v4, &ss);
	/* connect() on a UDP socket sends nothing. */
	if (err == 0 && v4 && connect(fd, (const struct sockaddr *)&ss, len) != 0)
		err = errno == EINVAL ? EADDRNOTAVAIL : 0;
	close(fd);
	return err != EADDRNOTAVAIL;
}
