/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * peer_request: a libcurl handle that asks a provider for a file.
 *
 * It asks for http://PROVIDER:PORT/sha256/HASH?hop=1, and connects to that address and to nothing
 * else: it follows no redirect, uses no proxy, and sends no credential. It uses TLS if the process
 * does (peer_tls.h). If that has no pass, the request fails before it connects.
 */
#ifndef DHT_SHARE_PEERS_PEER_REQUEST_H
#define DHT_SHARE_PEERS_PEER_REQUEST_H

#include <curl/curl.h>

#include "base/addr.h"
#include "share/peers/head.h"
#include "share/peers/peer_error.h"
#include "share/tls/pass_client.h"

/* It must not move between peer_request_init() and peer_request_fini(). */
struct peer_request {
	CURL *curl;
	struct addr provider;
	uint8_t sha256[32];
	enum pass_state pass;
	struct head head; /* the parsed response headers */
};

/* Returns false if out of memory. Call peer_request_fini() either way. */
bool peer_request_init(
	struct peer_request *r, const struct addr *provider, const uint8_t sha256[static 32]);
/* The same for a web server, whose URL the caller sets. It gets no pass, and its certificate is
 * checked. */
bool peer_request_init_web(struct peer_request *r, const uint8_t sha256[static 32]);
void peer_request_fini(struct peer_request *r);

/* Asks the provider for another path, such as "/v1/line/HASH". Returns false if out of memory. */
bool peer_request_aim(struct peer_request *r, const char *path);

/* Makes the request on behalf of another machine. head.admits then says whether that machine may
 * read the file. Returns false if out of memory. */
bool peer_request_for(struct peer_request *r, const struct ip *client);

/* The HTTP status of the response; 0 if none arrived. */
long peer_request_status(const struct peer_request *r);

/* The response's Content-Length; UINT64_MAX if it has none. */
uint64_t peer_request_length(const struct peer_request *r);

/* Classifies why a request that ended with this result did not deliver the file. */
struct peer_error peer_request_error(const struct peer_request *r, CURLcode result);

#endif
