/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * addr: IP addresses, ports and prefixes, as values.
 *
 * There is one kind of address: 16 bytes, IPv4 in its mapped form ::ffff:a.b.c.d. So 192.0.2.7 and
 * ::ffff:192.0.2.7 are the same address everywhere, whatever socket it came in on. Text for people
 * has IPv4 in its usual form. Nothing here asks the system or resolves a name.
 */
#ifndef DHT_BASE_ADDR_H
#define DHT_BASE_ADDR_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

struct ip {
	uint8_t b[16];
};

struct addr {
	struct ip ip;
	uint16_t port; /* host order */
};

/* All addresses whose first len bits are those of ip. len counts in the 128 bits of the mapped
 * form. */
struct prefix {
	struct ip ip;
	uint8_t len;
};

#define IP_TEXT_MAX     46 /* with the NUL: "ffff:…:255.255.255.255" */
#define ADDR_TEXT_MAX   54 /* with the NUL: "[" IP "]:65535" */
#define PREFIX_TEXT_MAX 50

bool ip_equal(const struct ip *a, const struct ip *b);
bool ip_is_v4(const struct ip *ip);

/* The key for per-source limits: an IPv4 address itself, or an IPv6 address's /64, because one host
 * can use every address in a /64. */
struct ip ip_source(const struct ip *ip);

/* :: or 0.0.0.0. */
bool ip_is_unspecified(const struct ip *ip);
bool ip_is_loopback(const struct ip *ip);

/* Whether ip is an address of one host: not unspecified, multicast or broadcast, and not in
 * 0.0.0.0/8. Link-local and private addresses are unicast. */
bool ip_is_unicast(const struct ip *ip);

/* Whether ip is in fe80::/10, where an address means nothing without an interface. */
bool ip_needs_interface(const struct ip *ip);

/* In 169.254.0.0/16 or fe80::/10. */
bool ip_is_link_local(const struct ip *ip);

/* 192.0.0.8, the dummy address of RFC 7600, which no machine has and no router forwards. It is a
 * placeholder for an address that is not known yet. */
struct ip ip_dummy(void);
bool ip_is_dummy(const struct ip *ip);

#define IP_DUMMY_TEXT "(no address yet)" /* what people are shown in its place */

/* Whether no host can have ip: the dummy address, or one in ::/8 other than ::1 and 64:ff9b::/32
 * (IPv4 through a translator). Typing errors lead to such addresses: ::192.0.2.7 for an IPv4
 * address without its ffff, ::50 for a port written where the address belongs. */
bool ip_is_reserved(const struct ip *ip);

/* Where an address is valid: on its own host, on its link, or anywhere. */
enum ip_reach {
	IP_REACH_HOST, /* loopback */
	IP_REACH_LINK, /* link-local */
	IP_REACH_WIDE, /* any other */
};
enum ip_reach ip_reach(const struct ip *ip);

/* The scope of an address, from the narrowest to the widest. */
enum ip_scope : uint8_t {
	IP_SCOPE_HOST,    /* loopback */
	IP_SCOPE_PRIVATE, /* RFC 1918, carrier-grade NAT (RFC 6598), fc00::/7, and link-local */
	IP_SCOPE_PUBLIC,
};

/* b: an address of 4 bytes if v4, otherwise of 16. */
static inline enum ip_scope ip_scope_of_bytes(const uint8_t *b, bool v4)
{
	static const uint8_t loopback[16] = {[15] = 1};

	if (!v4 && b[0] == 0 && memcmp(b, loopback, sizeof(loopback)) == 0)
		return IP_SCOPE_HOST;
	if (!v4)
		return (b[0] & 0xfe) == 0xfc || (b[0] == 0xfe && (b[1] & 0xc0) == 0x80)
		               ? IP_SCOPE_PRIVATE
		               : IP_SCOPE_PUBLIC;
	switch (b[0]) {
	case 127: return IP_SCOPE_HOST;
	case 10: return IP_SCOPE_PRIVATE;
	case 100: return (b[1] & 0xc0) == 64 ? IP_SCOPE_PRIVATE : IP_SCOPE_PUBLIC;
	case 169: return b[1] == 254 ? IP_SCOPE_PRIVATE : IP_SCOPE_PUBLIC;
	case 172: return (b[1] & 0xf0) == 16 ? IP_SCOPE_PRIVATE : IP_SCOPE_PUBLIC;
	case 192: return b[1] == 168 ? IP_SCOPE_PRIVATE : IP_SCOPE_PUBLIC;
	default: return IP_SCOPE_PUBLIC;
	}
}

enum ip_scope ip_scope(const struct ip *ip);

/* The address from four bytes in network order. */
struct ip ip_from_v4(const uint8_t v4[static 4]);

/* "192.0.2.7", "2001:db8::7", "::ffff:192.0.2.7". DHT_EMALFORMED for anything else. */
[[nodiscard]] int ip_parse(const char *text, struct ip *out);
void ip_format(const struct ip *ip, char text[static IP_TEXT_MAX]);

bool addr_equal(const struct addr *a, const struct addr *b);

/* Whether `a` is one of the `count` addresses. */
bool addrs_contain(const struct addr *all, size_t count, const struct addr *a);

/* Negative, 0 or positive: the order of the IP's bytes, then of the port. */
int addr_cmp(const struct addr *a, const struct addr *b);

/* Parses a port, in digits only. Returns 0, DHT_EMALFORMED, or DHT_ERANGE above 65535. */
[[nodiscard]] int port_parse(const char *text, uint16_t *out);

/* Splits HOST, HOST:PORT, IPv6, [IPv6] or [IPv6]:PORT, without validating the parts. Copies the
 * host into a buffer of `size` bytes. *port points to the port's text, or is NULL if there is none.
 * Returns 0 or DHT_EMALFORMED. */
int addr_split(const char *text, char *host, size_t size, const char **port);

/* "192.0.2.7", "192.0.2.7:8470", "2001:db8::7", "[2001:db8::7]", "[2001:db8::7]:8470"; without
 * a port the address gets default_port. DHT_EMALFORMED, or DHT_ERANGE for a port above 65535 or 0
 * (0 is taken when default_port is 0). */
[[nodiscard]] int addr_parse(const char *text, uint16_t default_port, struct addr *out);

/* "192.0.2.7:8470" or "[2001:db8::7]:8470". */
void addr_format(const struct addr *a, char text[static ADDR_TEXT_MAX]);

/* As addr_format(), for a message: the dummy address becomes IP_DUMMY_TEXT. */
void addr_describe(const struct addr *a, char out[static ADDR_TEXT_MAX]);
/* The same, but only the IP if the port is default_port. addr_parse() reads that back. */
void addr_format_short(
	const struct addr *a, unsigned default_port, char text[static ADDR_TEXT_MAX]);

/* "10.0.0.0/8", "::1", "fc00::/7". DHT_EINVAL when bits after the prefix are not zero, which
 * catches typing errors. "::/0" is every IPv6 address and no IPv4 one. */
[[nodiscard]] int prefix_parse(const char *text, struct prefix *out);
void prefix_format(const struct prefix *p, char text[static PREFIX_TEXT_MAX]);
bool prefix_contains(const struct prefix *p, const struct ip *ip);

/* Whether ip is in any of the `count` prefixes. */
bool prefixes_contain(const struct prefix *prefixes, size_t count, const struct ip *ip);

/* Writes a sockaddr_in for an IPv4 address when v4_socket, otherwise a sockaddr_in6. Returns its
 * size. */
socklen_t addr_to_sockaddr(const struct addr *a, bool v4_socket, struct sockaddr_storage *ss);

/* sockaddr: any kind of struct sockaddr. DHT_EINVAL for another family than IPv4 and IPv6. */
int addr_from_sockaddr(const void *sockaddr, struct addr *out);

#endif
