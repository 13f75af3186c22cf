/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * option: the options at the end of a request, (CODE u8, LEN u8, VALUE) zero or more times.
 *
 * An unknown code of 128 or more is an error, because the request must not be carried out without
 * it. Lower unknown codes are ignored. msg_decode() accepts any code. The server calls
 * options_parse(), which knows the codes, before it acts on a request.
 */
#ifndef DHT_WIRE_OPTION_H
#define DHT_WIRE_OPTION_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/cursor.h"
#include "wire/msg.h"

enum option_code {
	OPTION_COOKIE = 1,
	OPTION_PADDING = 2,
	OPTION_ADDRESS = 3,
	OPTION_AUTH = 130,
};

#define OPTION_CRITICAL 128
#define OPTION_MAC_LEN  16
/* the space left for the name in an option's 255 bytes */
#define OPTION_KEY_NAME_MAX (255 - 1 - 8 - OPTION_MAC_LEN)

struct options {
	const uint8_t *cookie; /* MSG_COOKIE_LEN bytes, or NULL */
	bool address;          /* the client wants the provider's address at the end of DONE */
	bool has_auth;
	struct span auth_key_name;
	uint64_t auth_time_s; /* UNIX time */
	const uint8_t *mac;   /* OPTION_MAC_LEN bytes in the datagram */
};

/* Reads options that msg_decode() has accepted. DHT_EMALFORMED for a COOKIE or AUTH that has the
 * wrong shape or comes twice, DHT_EINVAL for an unknown code of 128 or more. */
[[nodiscard]] int options_parse(struct span raw, struct options *out);

/* Whether raw consists of (CODE, LEN, VALUE), whatever they are. */
bool options_ok(struct span raw);

/* Appends an option, whose value has up to 255 bytes. */
void write_option(struct writer *w, enum option_code code, struct span value);

/* Adds padding options of zeros until the writer holds at least size bytes. The result may be one
 * byte longer than asked: an option is two bytes at least. */
void write_padding_to(struct writer *w, size_t size);

/* Adds AUTH with a MAC of zeros. Returns where the caller has to put the MAC (the last 16 bytes
 * written); NULL when it did not fit or the name is longer than OPTION_KEY_NAME_MAX. The MAC covers
 * the whole datagram, so the caller fills in LENGTH before computing it. */
uint8_t *write_auth_option(struct writer *w, struct span key_name, uint64_t time_s);

#endif
