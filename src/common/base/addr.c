/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/addr.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/units.h"

static const uint8_t v4_mapped[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

bool ip_equal(const struct ip *a, const struct ip *b)
{
	return memcmp(a->b, b->b, sizeof(a->b)) == 0;
}

bool ip_is_v4(const struct ip *ip)
{
	return memcmp(ip->b, v4_mapped, sizeof(v4_mapped)) == 0;
}

struct ip ip_source(const struct ip *ip)
{
	struct ip net = *ip;

	if (!ip_is_v4(ip))
		memset(net.b + 8, 0, sizeof(net.b) - 8);
	return net;
}

bool ip_is_unspecified(const struct ip *ip)
{
	static const uint8_t zero[16];

	return memcmp(ip_is_v4(ip) ? ip->b + 12 : ip->b, zero, ip_is_v4(ip) ? 4 : 16) == 0;
}

bool ip_is_loopback(const struct ip *ip)
{
	static const uint8_t one[16] = {[15] = 1};

	return ip_is_v4(ip) ? ip->b[12] == 127 : memcmp(ip->b, one, sizeof(one)) == 0;
}

bool ip_is_unicast(const struct ip *ip)
{
	if (ip_is_v4(ip))
		return ip->b[12] != 0 && (ip->b[12] < 224 || ip->b[12] >= 240) &&
		       load_be32(ip->b + 12) != UINT32_MAX;
	return ip->b[0] != 0xff && !ip_is_unspecified(ip);
}

bool ip_needs_interface(const struct ip *ip)
{
	return ip->b[0] == 0xfe && (ip->b[1] & 0xc0) == 0x80;
}

bool ip_is_link_local(const struct ip *ip)
{
	return ip_needs_interface(ip) || (ip_is_v4(ip) && ip->b[12] == 169 && ip->b[13] == 254);
}

struct ip ip_dummy(void)
{
	return ip_from_v4((const uint8_t[]){192, 0, 0, 8});
}

bool ip_is_dummy(const struct ip *ip)
{
	const struct ip dummy = ip_dummy();

	return ip_equal(ip, &dummy);
}

bool ip_is_reserved(const struct ip *ip)
{
	static const uint8_t translated[4] = {0, 0x64, 0xff, 0x9b};

	if (ip_is_v4(ip))
		return ip_is_dummy(ip);
	return ip->b[0] == 0 && !ip_is_loopback(ip) &&
	       memcmp(ip->b, translated, sizeof(translated)) != 0;
}

enum ip_reach ip_reach(const struct ip *ip)
{
	if (ip_is_loopback(ip))
		return IP_REACH_HOST;
	return ip_is_link_local(ip) ? IP_REACH_LINK : IP_REACH_WIDE;
}

enum ip_scope ip_scope(const struct ip *ip)
{
	return ip_is_v4(ip) ? ip_scope_of_bytes(ip->b + 12, true) : ip_scope_of_bytes(ip->b, false);
}

struct ip ip_from_v4(const uint8_t v4[static 4])
{
	struct ip ip;

	memcpy(ip.b, v4_mapped, sizeof(v4_mapped));
	memcpy(ip.b + 12, v4, 4);
	return ip;
}

int ip_parse(const char *text, struct ip *out)
{
	uint8_t v4[4];

	if (inet_pton(AF_INET, text, v4) == 1) {
		*out = ip_from_v4(v4);
		return 0;
	}
	return inet_pton(AF_INET6, text, out->b) == 1 ? 0 : DHT_EMALFORMED;
}

/* Formats ip without a NUL. Returns the end of the text. */
static char *put_ip(const struct ip *ip, char text[static IP_TEXT_MAX])
{
	if (!ip_is_v4(ip))
		return inet_ntop(AF_INET6, ip->b, text, IP_TEXT_MAX) ? text + strlen(text) : text;
	for (size_t i = 12; i < 16; i++) {
		text = decimal_put(text, ip->b[i]);
		*text++ = '.';
	}
	return text - 1;
}

void ip_format(const struct ip *ip, char text[static IP_TEXT_MAX])
{
	*put_ip(ip, text) = '\0';
}

bool addr_equal(const struct addr *a, const struct addr *b)
{
	return a->port == b->port && ip_equal(&a->ip, &b->ip);
}

bool addrs_contain(const struct addr *all, size_t count, const struct addr *a)
{
	for (size_t i = 0; i < count; i++)
		if (addr_equal(&all[i], a))
			return true;
	return false;
}

int addr_cmp(const struct addr *a, const struct addr *b)
{
	int order = memcmp(a->ip.b, b->ip.b, sizeof(a->ip.b));

	return order ? order : (int)a->port - (int)b->port;
}

int port_parse(const char *text, uint16_t *out)
{
	char *end;
	unsigned long v = strtoul(text, &end, 10);

	/* strtoul() would also take a sign and spaces. */
	if (*text < '0' || *text > '9' || *end != '\0')
		return DHT_EMALFORMED;
	if (v > UINT16_MAX)
		return DHT_ERANGE;
	*out = (uint16_t)v;
	return 0;
}

int addr_split(const char *text, char *host, size_t size, const char **port)
{
	const char *end = text + strlen(text), *colon = strchr(text, ':');

	*port = NULL;
	if (text[0] == '[') {
		end = strchr(++text, ']');
		if (!end || (end[1] != '\0' && end[1] != ':'))
			return DHT_EMALFORMED;
		*port = end[1] == ':' ? end + 2 : NULL;
	} else if (colon && !strchr(colon + 1, ':')) {
		*port = colon + 1;
		end = colon;
	}
	size_t len = (size_t)(end - text);
	if (len == 0 || len >= size)
		return DHT_EMALFORMED;
	memcpy(host, text, len);
	host[len] = '\0';
	return 0;
}

int addr_parse(const char *text, uint16_t default_port, struct addr *out)
{
	struct addr a = {.port = default_port};
	char host[IP_TEXT_MAX];
	const char *port;
	int err = addr_split(text, host, sizeof(host), &port);

	if (err == 0)
		err = ip_parse(host, &a.ip);
	if (err == 0 && port)
		err = port_parse(port, &a.port);
	if (err == 0 && port && a.port == 0 && default_port != 0)
		err = DHT_ERANGE;
	if (err == 0)
		*out = a;
	return err;
}

void addr_format(const struct addr *a, char text[static ADDR_TEXT_MAX])
{
	bool v6 = !ip_is_v4(&a->ip);

	if (v6)
		*text++ = '[';
	text = put_ip(&a->ip, text);
	if (v6)
		*text++ = ']';
	*text++ = ':';
	*decimal_put(text, a->port) = '\0';
}

void addr_format_short(const struct addr *a, unsigned default_port, char text[static ADDR_TEXT_MAX])
{
	if (a->port == default_port)
		ip_format(&a->ip, text);
	else
		addr_format(a, text);
}

/* Whether every bit from the len'th on is zero. */
static bool tail_is_zero(const struct ip *ip, unsigned len)
{
	for (unsigned i = len; i < 128; i++)
		if (ip->b[i / 8] & (0x80 >> i % 8))
			return false;
	return true;
}

int prefix_parse(const char *text, struct prefix *out)
{
	char host[IP_TEXT_MAX];
	const char *slash = strchr(text, '/');
	size_t host_len = slash ? (size_t)(slash - text) : strlen(text);
	uint16_t bits = 0;
	struct prefix p;

	if (host_len >= sizeof(host))
		return DHT_EMALFORMED;
	memcpy(host, text, host_len);
	host[host_len] = '\0';
	int err = ip_parse(host, &p.ip);
	if (err == 0 && slash)
		err = port_parse(slash + 1, &bits);
	if (err)
		return err;
	/* "::ffff:1.2.3.4/120" counts in 128 bits, "1.2.3.0/24" in 32. */
	bool dotted = !strchr(host, ':');
	unsigned width = dotted ? 32 : 128;
	unsigned len = slash ? bits : width;
	if (len > width)
		return DHT_ERANGE;
	p.len = (uint8_t)(dotted ? len + 96 : len);
	if (!tail_is_zero(&p.ip, p.len))
		return DHT_EINVAL;
	*out = p;
	return 0;
}

void prefix_format(const struct prefix *p, char text[static PREFIX_TEXT_MAX])
{
	char ip[IP_TEXT_MAX];
	bool v4 = ip_is_v4(&p->ip) && p->len >= 96;

	ip_format(&p->ip, ip);
	snprintf(text, PREFIX_TEXT_MAX, "%s/%u", ip, (unsigned)(v4 ? p->len - 96 : p->len));
}

bool prefix_contains(const struct prefix *p, const struct ip *ip)
{
	unsigned whole = p->len / 8, rest = p->len % 8;

	/* "::/0" covers the mapped addresses by its bits, but nobody who writes it means IPv4. */
	if (p->len < 96 && ip_is_v4(ip))
		return false;
	if (memcmp(p->ip.b, ip->b, whole) != 0)
		return false;
	return rest == 0 || ((p->ip.b[whole] ^ ip->b[whole]) >> (8 - rest)) == 0;
}

bool prefixes_contain(const struct prefix *prefixes, size_t count, const struct ip *ip)
{
	for (size_t i = 0; i < count; i++)
		if (prefix_contains(&prefixes[i], ip))
			return true;
	return false;
}

socklen_t addr_to_sockaddr(const struct addr *a, bool v4_socket, struct sockaddr_storage *ss)
{
	if (v4_socket && ip_is_v4(&a->ip)) {
		struct sockaddr_in sin = {.sin_family = AF_INET, .sin_port = htons(a->port)};
		memcpy(&sin.sin_addr, a->ip.b + 12, 4);
		memcpy(ss, &sin, sizeof(sin));
		return sizeof(sin);
	}
	struct sockaddr_in6 sin6 = {.sin6_family = AF_INET6, .sin6_port = htons(a->port)};
	memcpy(&sin6.sin6_addr, a->ip.b, 16);
	memcpy(ss, &sin6, sizeof(sin6));
	return sizeof(sin6);
}

int addr_from_sockaddr(const void *sockaddr, struct addr *out)
{
	sa_family_t family;

	memcpy(&family, sockaddr, sizeof(family));
	if (family == AF_INET) {
		struct sockaddr_in sin;
		memcpy(&sin, sockaddr, sizeof(sin));
		out->ip = ip_from_v4((const uint8_t *)&sin.sin_addr);
		out->port = ntohs(sin.sin_port);
		return 0;
	}
	if (family == AF_INET6) {
		struct sockaddr_in6 sin6;
		memcpy(&sin6, sockaddr, sizeof(sin6));
		memcpy(out->ip.b, &sin6.sin6_addr, 16);
		out->port = ntohs(sin6.sin6_port);
		return 0;
	}
	return DHT_EINVAL;
}

void addr_describe(const struct addr *a, char out[static ADDR_TEXT_MAX])
{
	if (ip_is_dummy(&a->ip))
		snprintf(out, ADDR_TEXT_MAX, IP_DUMMY_TEXT ":%u", a->port);
	else
		addr_format(a, out);
}
