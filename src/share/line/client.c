/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/client.h"

#include <stdio.h>

#include "base/hex.h"

#define CONNECTIONS 2L

static size_t on_text(char *data, size_t one, size_t len, void *arg)
{
	struct line_client *c = arg;

	(void)one;
	if (len > sizeof(c->text) - c->len)
		return 0;
	memcpy(c->text + c->len, data, len);
	c->len += len;
	return len;
}

static bool add_claim(struct line_client *c, const struct line_claim *claim)
{
	char header[LINE_HEADER_MAX];

	line_write_header(claim, header);
	c->headers = curl_slist_append(NULL, header);
	return c->headers &&
	       curl_easy_setopt(c->request.curl, CURLOPT_HTTPHEADER, c->headers) == CURLE_OK;
}

void line_client_start(struct line_client *c, const struct addr *to,
	const uint8_t sha256[static 32], const char *body, const struct line_claim *claim)
{
	char hash[65], path[100];

	line_client_cancel(c);
	c->status = 0;
	c->len = 0;
	if (!c->multi && (c->multi = curl_multi_init()))
		curl_multi_setopt(c->multi, CURLMOPT_MAXCONNECTS, CONNECTIONS);
	hex_encode(sha256, 32, hash);
	snprintf(path, sizeof(path), "/v1/%s/%s", c->route ? c->route : "line", hash);
	CURL *curl = c->multi && peer_request_init(&c->request, to, sha256) ? c->request.curl
	                                                                    : NULL;
	if (!curl || !peer_request_aim(&c->request, path) || (claim && !add_claim(c, claim)) ||
		(body && curl_easy_setopt(curl, CURLOPT_COPYPOSTFIELDS, body) != CURLE_OK) ||
		curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_text) != CURLE_OK ||
		curl_easy_setopt(curl, CURLOPT_WRITEDATA, c) != CURLE_OK ||
		curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS,
			c->timeout_ms ? c->timeout_ms : LINE_CLIENT_MS) != CURLE_OK ||
		curl_multi_add_handle(c->multi, curl) != CURLM_OK)
		peer_request_fini(&c->request);
}

bool line_client_is_running(const struct line_client *c)
{
	return c->request.curl != NULL;
}

bool line_client_advance(struct line_client *c, int wait_ms)
{
	int count;

	if (!line_client_is_running(c))
		return false;
	if (wait_ms > 0)
		curl_multi_poll(c->multi, NULL, 0, wait_ms, NULL);
	bool failed = curl_multi_perform(c->multi, &count) != CURLM_OK;
	const struct CURLMsg *m = curl_multi_info_read(c->multi, &count);
	if (!m && !failed)
		return false;
	if (m && m->data.result == CURLE_OK)
		c->status = peer_request_status(&c->request);
	line_client_cancel(c);
	return true;
}

void line_client_cancel(struct line_client *c)
{
	if (line_client_is_running(c))
		curl_multi_remove_handle(c->multi, c->request.curl);
	peer_request_fini(&c->request);
	curl_slist_free_all(c->headers);
	c->headers = NULL;
}

void line_client_fini(struct line_client *c)
{
	line_client_cancel(c);
	if (c->multi)
		curl_multi_cleanup(c->multi);
	c->multi = NULL;
}
