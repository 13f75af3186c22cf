/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/client.h"

#define CONNECTIONS 2

void line_client_start(struct line_client *c, const struct addr *to,
	const uint8_t sha256[static 32], const char *body, const struct line_claim *claim)
{
	uint32_t usual_ms = claim ? LINE_STATUS_MS : LINE_CLIENT_MS;
	char header[LINE_HEADER_MAX];

	line_client_cancel(c);
	c->status = 0;
	c->len = 0;
	c->pool.connections = CONNECTIONS;
	if (claim)
		line_write_header(claim, header);
	peer_request_start(&c->request, &c->pool,
		&(struct peer_ask){.to = *to,
			.sha256 = sha256,
			.route = c->route ? c->route : "line",
			.post = body,
			.header = claim ? header : NULL,
			.timeout_ms = c->timeout_ms ? c->timeout_ms : usual_ms,
			.body = c->text,
			.body_size = sizeof(c->text),
			.body_len = &c->len});
}

bool line_client_is_running(const struct line_client *c)
{
	return peer_request_is_running(&c->request);
}

bool line_client_advance(struct line_client *c, int wait_ms)
{
	if (!line_client_is_running(c))
		return false;
	peer_pool_run(&c->pool, wait_ms);
	if (line_client_is_running(c))
		return false;
	if (c->request.result == CURLE_OK)
		c->status = peer_request_status(&c->request);
	line_client_cancel(c);
	return true;
}

long line_client_call(struct line_client *c, const struct addr *to, const uint8_t sha256[static 32],
	const char *body)
{
	line_client_start(c, to, sha256, body, NULL);
	while (line_client_is_running(c))
		line_client_advance(c, LINE_CLIENT_MS);
	return c->status;
}

void line_client_cancel(struct line_client *c)
{
	peer_request_fini(&c->request);
}

void line_client_fini(struct line_client *c)
{
	line_client_cancel(c);
	peer_pool_fini(&c->pool);
}
