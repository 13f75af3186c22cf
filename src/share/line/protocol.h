/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * protocol: formats and parses the HTTP messages between the machines of a line (rules.h). Pure.
 *
 *     POST /v1/line/HASH    a join     ─▶ a ticket
 *     GET  /v1/line/HASH               ─▶ a status
 *     GET  /sha256/HASH?hop=1 with the header Dht-Line, a claim ─▶ the file, also while it arrives
 *
 * A claim is the requester's position in its line. dht-share(1) lists the JSON fields and status
 * codes. The line_read functions accept any bytes, ignore unknown fields, and return false if the
 * text is invalid. The JSON writers return a string that the caller frees, or NULL if out of
 * memory.
 */
#ifndef DHT_SHARE_LINE_PROTOCOL_H
#define DHT_SHARE_LINE_PROTOCOL_H

#include "share/line/rules.h"

#define LINE_HEADER    "Dht-Line"
#define LINE_CLAIM_MAX 48
#define LINE_TEXT_MAX  4096

#define LINE_HTTP_GONE   404
#define LINE_HTTP_PASSED 409 /* also sent by a busy machine to a request with if_idle */
#define LINE_HTTP_LATER  425

struct line_claim {
	struct line_place place;
	bool if_idle; /* refuse if busy with this file: the requester has other providers */
};

void line_write_claim(const struct line_claim *c, char text[static LINE_CLAIM_MAX]);
bool line_read_claim(const char *text, struct line_claim *out);

struct line_join {
	struct addr member; /* where it passes the file on; port 0: it cannot */
	bool if_idle;
	uint64_t spoiled; /* id of a line that sent wrong bytes and must be replaced; 0: none */
};

char *line_write_join(const struct line_join *j);
bool line_read_join(const char *text, size_t len, struct line_join *out);

char *line_write_ticket(const struct line_ticket *t);
bool line_read_ticket(const char *text, size_t len, struct line_ticket *out);

char *line_write_status(const struct line_status *s);
bool line_read_status(const char *text, size_t len, struct line_status *out);

#endif
