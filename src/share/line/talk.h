/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * talk: formats and parses the HTTP messages between the machines of a chain (rules.h). Pure.
 *
 *     POST /v1/line/HASH    a join     ─▶ a ticket
 *     GET  /v1/line/HASH               ─▶ a status
 *     GET  /sha256/HASH?hop=1 with the header Dht-Line, a claim ─▶ the file, also while it arrives
 *
 * A claim is the requester's position in its chain. dht-share(1) lists the JSON fields and status
 * codes. The talk_read functions accept any bytes, ignore unknown fields, and return false if the
 * text is invalid. The JSON writers return a string that the caller frees, or NULL if out of
 * memory.
 */
#ifndef DHT_SHARE_LINE_TALK_H
#define DHT_SHARE_LINE_TALK_H

#include "share/line/rules.h"

#define TALK_HEADER    "Dht-Line"
#define TALK_CLAIM_MAX 48
#define TALK_TEXT_MAX  4096

#define TALK_GONE   404
#define TALK_PASSED 409 /* also sent by a busy machine to a request with if_idle */
#define TALK_LATER  425

struct talk_claim {
	struct line_place place;
	bool if_idle; /* refuse if busy with this file: the requester has other providers */
};

void talk_write_claim(const struct talk_claim *c, char text[static TALK_CLAIM_MAX]);
bool talk_read_claim(const char *text, struct talk_claim *out);

struct talk_join {
	struct addr member; /* where it passes the file on; port 0: it cannot */
	bool if_idle;
	uint64_t spoiled; /* id of a chain that sent wrong bytes and must be replaced; 0: none */
};

char *talk_write_join(const struct talk_join *j);
bool talk_read_join(const char *text, size_t len, struct talk_join *out);

char *talk_write_ticket(const struct line_ticket *t);
bool talk_read_ticket(const char *text, size_t len, struct line_ticket *out);

char *talk_write_status(const struct line_status *s);
bool talk_read_status(const char *text, size_t len, struct line_status *out);

#endif
