/* SPDX-License-Identifier: BSD-2-Clause */
/* peer_error: why a provider did not deliver a file, as a value and as a message. */
#ifndef DHT_SHARE_PEERS_PEER_ERROR_H
#define DHT_SHARE_PEERS_PEER_ERROR_H

#include "base/addr.h"

#define PEER_ERROR_TEXT_MAX   (ADDR_TEXT_MAX + 160)
#define PEER_NO_HANDSHAKE     (-1)
#define PEER_SILENT_AGAIN     (-2)
#define PEER_TOO_SLOW         (-3)
#define PEER_UPGRADE_REQUIRED 426 /* the HTTP status for a plain request where TLS is required */
#define PEER_PRIVATE_CURE                                                                          \
	"ask as root, or have this user added to the group _dht-share, which can also read the "   \
	"share key"

/* Ordered from least to most informative: if several providers fail, the highest kind is
 * reported. */
enum peer_error_kind {
	PEER_ERR_NONE,
	/* No answer in time. code: 0, or PEER_SILENT_AGAIN if the timeout had been extended. */
	PEER_ERR_SILENT,
	PEER_ERR_UNREACHABLE, /* code: the errno of the connection */
	PEER_ERR_GARBLED,     /* its response is not HTTP */
	PEER_ERR_STATUS,      /* code: the unexpected HTTP status */
	PEER_ERR_UNPROVED,    /* 200, without the right ETag */
	PEER_ERR_PRIVATE,     /* 403 to a guest; code: the enum pass_state */
	PEER_ERR_STOPPED,     /* it stopped in the middle of the file; code: 0, or PEER_TOO_SLOW */
	PEER_ERR_LIED,
	PEER_ERR_NO_PASS, /* it was not asked; code: the enum pass_state */
	/* It may be at its connection limit. code: 429 or 503 without Retry-After; 0: it closed the
	 * connection without a response; or PEER_NO_HANDSHAKE: the TLS handshake failed, for any
	 * reason. */
	PEER_ERR_REFUSED,
	PEER_ERR_FULL, /* 429 or 503 with Retry-After */
};

struct peer_error {
	struct addr provider;
	enum peer_error_kind kind;
	int code;
};

/* Formats a message such as "192.0.2.7:8480 answered 404". Returns out. */
const char *peer_error_format(const struct peer_error *e, char out[static PEER_ERROR_TEXT_MAX]);

/* Returns a static hint on what to do about it, or NULL. */
const char *peer_error_hint(const struct peer_error *e);

#endif
