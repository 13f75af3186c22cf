/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * request: a libcurl handle that asks a provider for a file.
 *
 * It asks for http://PROVIDER:PORT/sha256/HASH?hop=1, and connects to that address and to nothing
 * else: it follows no redirect, uses no proxy, and sends no credential.
 */
#ifndef DHT_SHARE_REQUEST_H
#define DHT_SHARE_REQUEST_H

#include <curl/curl.h>

#include "base/addr.h"
#include "share/head.h"
#include "share/trouble.h"

/* It must not move between request_init() and request_fini(). */
struct request {
	CURL *curl;
	struct addr provider;
	uint8_t sha256[32];
	struct head head; /* the parsed response headers */
};

/* Returns false if out of memory. Call request_fini() either way. */
bool request_init(struct request *r, const struct addr *provider, const uint8_t sha256[static 32]);
void request_fini(struct request *r);

/* Makes the request on behalf of another machine. head.admits then says whether that machine may
 * read the file. Returns false if out of memory. */
bool request_for(struct request *r, const struct ip *client);

/* The HTTP status of the response; 0 if none arrived. */
long request_status(const struct request *r);

/* The response's Content-Length; UINT64_MAX if it has none. */
uint64_t request_length(const struct request *r);

/* Classifies why a request that ended with this result did not deliver the file. */
struct trouble request_trouble(const struct request *r, CURLcode result);

#endif
