/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * origin_url: the URL that the user has given as a file's origin, with his headers for it.
 *
 * It is requested as the curl program would do it: through the proxy from the environment, with the
 * passwords of .netrc, but only over HTTP and HTTPS. libcurl would send the headers to any host
 * that a redirect names, so the caller follows redirects itself, with origin_hop_follow().
 *
 * What always holds: the headers, and a user name and password in the URL, go to the URL's own
 * scheme, host and port, or from http to https there. They are never sent after a redirect to
 * anywhere else, and neither is the default entry of .netrc. Path and query may be secret too, so
 * messages show only scheme, host and port.
 *
 * An entry of .netrc that names a host is always used for that host. The default entry is not used
 * for a signed URL. Unless the environment names CA certificates, the system's are trusted,
 * wherever Debian, RHEL, Fedora or SUSE keep them.
 */
#ifndef DHT_SHARE_PEERS_ORIGIN_URL_H
#define DHT_SHARE_PEERS_ORIGIN_URL_H

#include <curl/curl.h>

#include "cli/opts.h"

#define ORIGIN_URL_NAME_MAX  128
#define ORIGIN_URL_REDIRECTS 20
#define ORIGIN_URL_FILE_MAX  65536 /* bytes in a file with a URL or headers */

/* Initialize it with zeros. */
struct origin_url {
	char *text;
	struct curl_slist *headers;
	char name[ORIGIN_URL_NAME_MAX]; /* as from origin_url_name() */
	/* The URL has a query or a password, or comes with a header, so it may carry credentials
	 * that expire. A server checks them only when a request begins. So it may refuse the next
	 * request although the current one still runs. */
	bool may_expire;
};

/* Takes the values of --from and --header. Each may be @FILE, or @- for standard input. Returns 0,
 * or the exit status of the error in f, which never quotes a value. Call origin_url_fini() either
 * way. */
[[nodiscard]] int origin_url_parse(
	struct origin_url *o, const char *from, const struct opt_texts *headers, struct fault *f);
void origin_url_fini(struct origin_url *o);

/* Whether a request for the URL may carry credentials, also from .netrc or after a redirect. */
bool origin_url_may_log_in(const struct origin_url *o);

/* Writes scheme, host and port: "https://example.org:8443". False if it is not an HTTP(S) URL. */
bool origin_url_name(const char *url, char out[static ORIGIN_URL_NAME_MAX]);

/* Writes host and port of the proxy that libcurl uses for this URL. False if it uses none. */
bool origin_url_proxy(const char *url, char out[static ORIGIN_URL_NAME_MAX]);

/* Where the redirects from the origin have led so far. The caller sets `origin`, and zeros the
 * rest. */
struct origin_hop {
	const struct origin_url *origin;
	char *location; /* NULL: no redirect yet */
	unsigned redirects;
	bool has_left; /* a redirect has led to another host */
};

const char *origin_hop_url(const struct origin_hop *h);

/* Moves on to an absolute URL. Returns false if that is not an HTTP(S) URL. */
bool origin_hop_follow(struct origin_hop *h, const char *given);

/* Goes back to the origin, and frees what the hop holds. */
void origin_hop_reset(struct origin_hop *h);

/* Points a libcurl handle at the hop's URL. Returns false if out of memory. */
bool origin_hop_aim(const struct origin_hop *h, CURL *curl);

#endif
