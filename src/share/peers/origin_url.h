/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * origin_url: the URL that the user has given as a file's origin.
 *
 * It is requested as the curl program would do it: through the proxy from the environment, and
 * following redirects, but only over HTTP and HTTPS. A user name and password in it are sent only
 * to its own host. Its path and query may be secret too, so messages show only scheme, host and
 * port.
 */
#ifndef DHT_SHARE_PEERS_ORIGIN_URL_H
#define DHT_SHARE_PEERS_ORIGIN_URL_H

#include <curl/curl.h>
#include <stdbool.h>

#define ORIGIN_URL_NAME_MAX 128

/* Writes scheme, host and port: "https://example.org:8443". False if it is not an HTTP(S) URL. */
bool origin_url_name(const char *url, char out[static ORIGIN_URL_NAME_MAX]);

/* Points a libcurl handle from peer_request.h at this URL. Returns false if out of memory. */
bool origin_url_aim(CURL *curl, const char *url);

#endif
