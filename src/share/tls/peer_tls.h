/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * peer_tls: whether this process asks other machines by TLS, and with which pass (pass.h).
 *
 * That is one choice for the whole process, so that no request can be left out. Until it is made,
 * requests are plain. All functions are thread-safe.
 *
 * The client's side of TLS is OpenSSL, inside libcurl. It speaks only TLS 1.3 and refuses every
 * certificate, so a handshake succeeds only with a server that knows the pass's secret.
 */
#ifndef DHT_SHARE_TLS_PEER_TLS_H
#define DHT_SHARE_TLS_PEER_TLS_H

#include <curl/curl.h>

#include "share/tls/pass_client.h"

/* Whether libcurl was built with our major version of OpenSSL. Otherwise no request by TLS can be
 * made. */
bool peer_tls_is_supported(void);

/* Makes passes with these keys, which are copied; NULL: requests are plain. file: borrowed, and
 * read again whenever it changes; or NULL. */
void peer_tls_use_keys(const struct share_keys *keys, const char *file);

/* Does as this machine's dht share says. expects_service: see pass_client_init(). */
void peer_tls_use_service(bool expects_service);

/* How the next request is to be made. It may block, as pass_client_renew() does. */
enum pass_state peer_tls_state(void);

/* Sets a handle up for https:// URLs of other machines. Returns false if that is not possible. */
bool peer_tls_prepare(CURL *curl);

#endif
