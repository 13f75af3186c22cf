/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * csrf: detects requests that a web page of another site makes through a user's browser (CSRF
 * and DNS rebinding). Pure, except for csrf_is_own_name().
 *
 * Such a page can reach addresses that its author cannot, including this machine's loopback. It has
 * two ways:
 * - It sends the request to our address. The browser then adds an Origin header with the page's
 *   site. Links and images get no Origin, but there the page cannot read the response.
 * - It makes its own host name resolve to our address, and then sends a request to its own site.
 *   The Host header then has that name.
 */
#ifndef DHT_HTTP_CSRF_H
#define DHT_HTTP_CSRF_H

#include "base/addr.h"

/* Whether the Host header is a host name, which could be another site's: neither an IP address nor
 * localhost, with or without a port. False for NULL, because browsers always send Host. */
bool csrf_foreign_host(const char *host);

#define CSRF_NAME_MAX 256

/* Whether the Host header is a name that anybody could have registered: it has a dot, and does not
 * end in a domain for private use, such as .internal. If so, it is copied to `name`, without port
 * or trailing dot. */
bool csrf_public_name(const char *host, char name[static CSRF_NAME_MAX]);

/* Whether a public name belongs to this machine. It must be the host name, or the host name's first
 * label in one of the machine's domains. Those are the search domains of resolv.conf, and the
 * domains that the resolver returns for the host name and for the address `local`. May block on a
 * DNS lookup. */
bool csrf_is_own_name(const char *name, const struct addr *local);

/* Whether the Origin header names a different site than the Host header. False if origin is
 * NULL. */
bool csrf_foreign_origin(const char *origin, const char *host);

#endif
