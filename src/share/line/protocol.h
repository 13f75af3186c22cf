/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * protocol: formats and parses the HTTP messages between the machines of a line (rules.h). Pure.
 *
 *     POST /v1/line/HASH    a join     ─▶ a ticket
 *     GET  /v1/line/HASH               ─▶ a status
 *     GET  /sha256/HASH?hop=1 with the header Dht-Line, a claim ─▶ the file, also while it arrives
 *
 * A claim is the requester's position in its line. PROTOCOL.md lists the JSON fields and
 * status codes. The line_read functions accept any bytes, ignore unknown fields, and return false
 * if the text is invalid. The JSON writers return a string that the caller frees, or NULL if out of
 * memory.
 */
#ifndef DHT_SHARE_LINE_PROTOCOL_H
#define DHT_SHARE_LINE_PROTOCOL_H

#include "share/line/roster.h"

#define LINE_HEADER     "Dht-Line"
#define LINE_CLAIM_MAX  224
#define LINE_HEADER_MAX (sizeof(LINE_HEADER ": ") + LINE_CLAIM_MAX)
#define LINE_TEXT_MAX   4096

#define LINE_HTTP_PRIVATE 403 /* the client is a guest */
#define LINE_HTTP_GONE    404
#define LINE_HTTP_PASSED  409 /* also sent by a busy machine to a request with if_idle */
/* The upstream machine lacks this file of the release. Get it from a provider, and stay in the
 * line. */
#define LINE_HTTP_LACKS 410
#define LINE_HTTP_LATER 425

struct line_claim {
	struct line_place place;
	bool if_idle;    /* refuse if busy with this file: the requester has other providers */
	bool in_release; /* the position is in the line of this release: */
	uint8_t release[32];
	uint64_t step; /* the file's number in the release's order of download */
	uint64_t size; /* in a request for the status: the bytes that the requester has */
};

/* Computes the key of a release's line from the hash of its list. The key is the HASH in
 * /v1/line/HASH. */
void line_release_key(const uint8_t list[static 32], uint8_t out[static 32]);

void line_write_claim(const struct line_claim *c, char text[static LINE_CLAIM_MAX]);
void line_write_header(const struct line_claim *c, char text[static LINE_HEADER_MAX]);
[[nodiscard]] bool line_read_claim(const char *text, struct line_claim *out);

char *line_write_join(const struct line_join *j);
[[nodiscard]] bool line_read_join(const char *text, size_t len, struct line_join *out);

char *line_write_ticket(const struct line_ticket *t);
[[nodiscard]] bool line_read_ticket(const char *text, size_t len, struct line_ticket *out);

char *line_write_members(const struct line_roster *r);

char *line_write_status(const struct line_status *s);
[[nodiscard]] bool line_read_status(const char *text, size_t len, struct line_status *out);

#endif
