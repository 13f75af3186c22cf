/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * mirror_key: the key and the self-signed certificate by which containerd recognizes dht share.
 *
 * containerd gives a registry's password to any mirror that asks, and any user can listen at the
 * port of a stopped service. So hosts.toml names the mirror with https, and pins this certificate.
 *
 *     mirror.key    the key and the certificate, as PEM; only the folder's owner can read it
 *     mirror.crt    the certificate, which everybody can read
 *
 * The folder is $STATE_DIRECTORY, or else that of dht-share.service if it exists, or else the
 * user's cache. Whoever first needs the files creates them, and replaces them if they are damaged.
 * Nothing is kept in memory, so the service and `dht mirror add` always agree without a restart.
 */
#ifndef DHT_SHARE_MIRROR_KEY_H
#define DHT_SHARE_MIRROR_KEY_H

#include "http/http.h"
#include "cli/fault.h"

/* Whether the certificate is valid for the host of this http URL: 127.0.0.1, ::1 or localhost. */
bool mirror_key_covers(const char *url);

/* Writes the text of mirror.key. Returns false if this user can neither read nor create it. This is
 * thread-safe, and implements find_certificate() of struct http_tls. */
bool mirror_key_read(char pem[static HTTP_PEM_MAX]);

/* Writes the certificate as PEM, without anything else that its file may contain. For root it works
 * before the service has ever run. $STATE_DIRECTORY counts only if a dht share has run there.
 * Returns 0, or an exit status with f set. */
int mirror_key_certificate(char pem[static HTTP_PEM_MAX], struct fault *f);

#endif
