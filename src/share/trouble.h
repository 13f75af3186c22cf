/* SPDX-License-Identifier: BSD-2-Clause */
/* trouble: why a provider did not deliver a file, as a value and as a message. */
#ifndef DHT_SHARE_TROUBLE_H
#define DHT_SHARE_TROUBLE_H

#include "base/addr.h"

#define TROUBLE_TEXT_MAX (ADDR_TEXT_MAX + 160)

/* Ordered from least to most informative: if several providers fail, the highest kind is
 * reported. */
enum trouble_kind {
	TROUBLE_NONE,
	TROUBLE_SILENT,      /* no answer in time */
	TROUBLE_UNREACHABLE, /* code: the errno of the connection */
	TROUBLE_GARBLED,     /* its response is not HTTP */
	TROUBLE_STATUS,      /* code: the unexpected HTTP status */
	TROUBLE_UNPROVED,    /* 200, without the right ETag */
	TROUBLE_STOPPED,     /* it stopped in the middle of the file */
	TROUBLE_LIED,
	/* It may be at its connection limit. code: 429 or 503 without Retry-After; 0: it closed the
	 * connection without a response. */
	TROUBLE_REFUSED,
	TROUBLE_FULL, /* 429 or 503 with Retry-After */
};

struct trouble {
	struct addr provider;
	enum trouble_kind kind;
	int code;
};

/* Formats a message such as "192.0.2.7:8480 answered 404". Returns out. */
const char *trouble_format(const struct trouble *t, char out[static TROUBLE_TEXT_MAX]);

/* Returns a static hint on what to do about it, or NULL. */
const char *trouble_hint(const struct trouble *t);

#endif
