/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * peer_tls: whether this process asks other machines by TLS, and with which pass (pass.h).
 *
 * The choice is global to the process, so that no request can bypass it. Requests use plain HTTP
 * until a peer_tls_use_*() function is called. All functions are thread-safe.
 *
 * The client's side of TLS is OpenSSL, inside libcurl. It speaks only TLS 1.3 and refuses every
 * certificate, so a handshake succeeds only with a server that knows the pass's secret.
 */
#ifndef DHT_SHARE_PEERS_PEER_TLS_H
#define DHT_SHARE_PEERS_PEER_TLS_H

#include <curl/curl.h>

#include "share/local/pass_client.h"

/* Whether libcurl was built with our major version of OpenSSL. Otherwise no request by TLS can be
 * made. */
bool peer_tls_is_supported(void);

/* From now on, the process makes its own passes with these keys, which are copied. If keys is NULL,
 * requests use plain HTTP. `file` is the key file, or NULL. It is borrowed, and the keys are read
 * from it again whenever it changes. */
void peer_tls_use_keys(const struct share_keys *keys, const char *file);

/* From now on, the process gets its passes from this machine's dht share, which also decides
 * whether to use TLS. Set expects_service if the settings say that a service with a key should run.
 * Otherwise a missing socket of the service means plain HTTP. */
void peer_tls_use_service(bool expects_service);

/* After peer_tls_use_service(): also takes passes in a user namespace (pass_client.h). A download
 * may do so, because it describes a private file only if it knows the service (exposure.h). */
void peer_tls_admit_unmapped(void);

/* How the next request is to be made. It may block, as pass_client_renew() does. */
enum pass_state peer_tls_state(void);

/* Whether the latest pass from this machine's dht share is a guest's. */
bool peer_tls_is_guest(void);

/* Sets a handle up for https:// URLs of other machines. Returns false if that is not possible. */
bool peer_tls_prepare(CURL *curl);

#endif
