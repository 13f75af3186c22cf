/* SPDX-License-Identifier: BSD-2-Clause */
#include "client/resolve.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/dht.h"

#define HOST_MAX 256 /* RFC 1035: a name has 253 characters */
#define PORT_MAX 8

struct target {
	char host[HOST_MAX];
	char port[PORT_MAX];
};

/* Whether host is a shortened numeric address. getaddrinfo() reads "127.7" and "0x7f.1" as
 * 127.0.0.7 and 127.0.0.1, but people do not expect that. No host name ends in a number. */
static bool is_short(const char *host)
{
	const char *dot = strrchr(host, '.'), *last = dot ? dot + 1 : host;
	bool hex = last[0] == '0' && (last[1] == 'x' || last[1] == 'X');
	size_t digits = hex ? 2 + strspn(last + 2, "0123456789abcdefABCDEF")
	                    : strspn(last, "0123456789");
	struct in_addr whole;

	return !strchr(host, ':') && digits > 0 && last[digits] == '\0' &&
	       inet_pton(AF_INET, host, &whole) != 1;
}

/* Reads text[0..len), which is HOST, HOST:PORT, [V6], [V6]:PORT or a bare V6. */
static bool read_target(const char *text, size_t len, struct target *t)
{
	char one[HOST_MAX + PORT_MAX];
	uint16_t port = DHT_PORT;
	const char *digits;

	if (len >= sizeof(one))
		return false;
	memcpy(one, text, len);
	one[len] = '\0';
	if (addr_split(one, t->host, sizeof(t->host), &digits) ||
		(digits && port_parse(digits, &port)))
		return false;
	snprintf(t->port, sizeof(t->port), "%u", port);
	return port != 0 && !is_short(t->host);
}

static bool is_known(const struct resolved *all, size_t count, const struct addr *addr)
{
	for (size_t i = 0; i < count; i++)
		if (addr_equal(&all[i].addr, addr))
			return true;
	return false;
}

/* Resolves a name and appends its addresses to out[0..count). Returns the new count. */
static size_t add_target(const struct target *t, struct resolved *out, size_t count, size_t max)
{
	struct addrinfo hints = {.ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICSERV};
	struct addrinfo *found = NULL;

	if (getaddrinfo(t->host, t->port, &hints, &found) != 0)
		return count;
	for (struct addrinfo *a = found; a && count < max; a = a->ai_next) {
		struct resolved one = {.to_len = a->ai_addrlen};
		if (a->ai_addrlen > sizeof(one.to))
			continue;
		memcpy(&one.to, a->ai_addr, a->ai_addrlen);
		if (addr_from_sockaddr(&one.to, &one.addr) || is_known(out, count, &one.addr))
			continue;
		/* Send to an IPv4-mapped address over IPv4. */
		if (ip_is_v4(&one.addr.ip))
			one.to_len = addr_to_sockaddr(&one.addr, true, &one.to);
		out[count++] = one;
	}
	freeaddrinfo(found);
	return count;
}

int resolve_servers(const char *list, struct resolved *out, size_t max)
{
	size_t count = 0;

	for (bool first = true;; first = false) {
		struct target target;
		list += strspn(list, " \t");
		size_t len = strcspn(list, ",");
		size_t used = strcspn(list, ", \t");
		if (strspn(list + used, " \t") != len - used || !read_target(list, used, &target))
			return DHT_ERR_ARGUMENT;
		count = add_target(&target, out, count, max);
		for (size_t i = 0; first && i < count; i++)
			out[i].first = true;
		if (list[len] == '\0')
			return count ? (int)count : DHT_ERR_RESOLVE;
		list += len + 1;
	}
}

struct resolved resolve_addr(const struct addr *addr)
{
	struct resolved one = {.addr = *addr};

	one.to_len = addr_to_sockaddr(addr, true, &one.to);
	return one;
}

struct ip resolve_local(const struct resolved *server)
{
	struct addr local = {};
	struct sockaddr_storage ss = {};
	socklen_t len = sizeof(ss);
	int fd = socket(server->to.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return local.ip;
	/* Connecting a datagram socket sends nothing: it looks up the route. */
	if (connect(fd, (const struct sockaddr *)&server->to, server->to_len) == 0 &&
		getsockname(fd, (struct sockaddr *)&ss, &len) == 0)
		(void)addr_from_sockaddr(&ss, &local);
	close(fd);
	return local.ip;
}
