/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * server_name: the name or address of another server, perhaps with a port.
 *
 *     "192.0.2.7"   "192.0.2.7:8471"   "2001:db8::7"   "[2001:db8::7]:8471" "dht.example.org:8471"
 *
 * Only the form is checked, strictly. No name is resolved here.
 */
#ifndef DHT_CONF_SERVER_NAME_H
#define DHT_CONF_SERVER_NAME_H

#include <stdint.h>

#define SERVER_HOST_MAX 256 /* with the NUL; even, so that the struct has no padding */
#define SERVER_NAME_MAX (SERVER_HOST_MAX + 8)

struct server_name {
	char host[SERVER_HOST_MAX]; /* a name or a canonical address; zero-filled */
	uint16_t port;              /* 0: the default port */
};

/* Parses "HOST" or "HOST:PORT". Returns 0; DHT_EMALFORMED if text is neither a name (RFC 1123) nor
 * an address, or has a bad port; or DHT_EINVAL for an address that is not unicast. */
[[nodiscard]] int server_name_parse(const char *text, struct server_name *out);
void server_name_format(const struct server_name *s, char text[static SERVER_NAME_MAX]);

#endif
