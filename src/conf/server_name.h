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

#define SERVER_HOST_MAX 256 /* with the NUL; even, so that there is no gap in the struct */
#define SERVER_NAME_MAX (SERVER_HOST_MAX + 8)

struct server_name {
	char host[SERVER_HOST_MAX]; /* an address in its usual form; zero after its end */
	uint16_t port;              /* 0: the default port */
};

/* DHT_EMALFORMED when text is neither a name (RFC 1123) nor an address, or has a bad port;
 * DHT_EINVAL for an address that no single host can have. */
int server_name_parse(const char *text, struct server_name *out);
void server_name_format(const struct server_name *s, char text[static SERVER_NAME_MAX]);

#endif
