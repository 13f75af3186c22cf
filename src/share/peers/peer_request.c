/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "share/peers/peer_request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hex.h"
#include "share/tls/peer_tls.h"

static size_t on_header(char *line, size_t one, size_t len, void *arg)
{
	struct peer_request *r = arg;

	(void)one;
	head_add(&r->head, r->sha256, line, len);
	return len;
}

static CURLcode allow_only(CURL *curl, bool is_tls)
{
#if LIBCURL_VERSION_NUM >= 0x075500
	return curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, is_tls ? "https" : "http");
#else
	return curl_easy_setopt(
		curl, CURLOPT_PROTOCOLS, (long)(is_tls ? CURLPROTO_HTTPS : CURLPROTO_HTTP));
#endif
}

static curl_socket_t open_no_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *to)
{
	(void)arg, (void)purpose, (void)to;
	return CURL_SOCKET_BAD;
}

bool peer_request_aim(struct peer_request *r, const char *path)
{
	char at[ADDR_TEXT_MAX], *url;

	addr_format(&r->provider, at);
	if (asprintf(&url, "%s://%s%s", r->pass == PASS_PLAIN ? "http" : "https", at, path) < 0)
		return false;
	CURLcode result = curl_easy_setopt(r->curl, CURLOPT_URL, url);
	free(url);
	return result == CURLE_OK;
}

static bool set_url(struct peer_request *r, const char *client)
{
	char hash[65], path[IP_TEXT_MAX + 100];

	hex_encode(r->sha256, 32, hash);
	snprintf(path, sizeof(path), "/sha256/%s?hop=1%s%s", hash, *client ? "&for=" : "", client);
	return peer_request_aim(r, path);
}

bool peer_request_init_web(struct peer_request *r, const uint8_t sha256[static 32])
{
	CURL *curl = curl_easy_init();

	*r = (struct peer_request){.curl = curl, .provider.ip = ip_dummy()};
	memcpy(r->sha256, sha256, sizeof(r->sha256));
	return curl && curl_easy_setopt(curl, CURLOPT_PROXY, "") == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_USERAGENT, "dht/" PACKAGE_VERSION) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_header) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_HEADERDATA, r) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L) == CURLE_OK;
}

bool peer_request_init(
	struct peer_request *r, const struct addr *provider, const uint8_t sha256[static 32])
{
	if (!peer_request_init_web(r, sha256))
		return false;
	r->provider = *provider;
	r->pass = peer_tls_state();
	if (r->pass > PASS_READY &&
		curl_easy_setopt(r->curl, CURLOPT_OPENSOCKETFUNCTION, open_no_socket) != CURLE_OK)
		return false;
	return allow_only(r->curl, r->pass != PASS_PLAIN) == CURLE_OK &&
	       (r->pass == PASS_PLAIN || peer_tls_prepare(r->curl)) && set_url(r, "");
}

bool peer_request_for(struct peer_request *r, const struct ip *client)
{
	char text[IP_TEXT_MAX];

	ip_format(client, text);
	return set_url(r, text);
}

void peer_request_fini(struct peer_request *r)
{
	curl_easy_cleanup(r->curl);
	r->curl = NULL;
}

long peer_request_status(const struct peer_request *r)
{
	long status = 0;

	curl_easy_getinfo(r->curl, CURLINFO_RESPONSE_CODE, &status);
	return status;
}

uint64_t peer_request_length(const struct peer_request *r)
{
	curl_off_t length = -1;

	curl_easy_getinfo(r->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
	return length < 0 ? UINT64_MAX : (uint64_t)length;
}

struct peer_error peer_request_error(const struct peer_request *r, CURLcode result)
{
	long status = peer_request_status(r), error = 0;

	if (r->pass > PASS_READY && status == 0)
		return (struct peer_error){r->provider, PEER_ERR_NO_PASS, (int)r->pass};
	if ((status == 429 || status == 503) && r->head.retry_after)
		return (struct peer_error){r->provider, PEER_ERR_FULL, 0};
	if (status == 429 || status == 503)
		return (struct peer_error){r->provider, PEER_ERR_REFUSED, (int)status};
	if (status != 0 && status != 200)
		return (struct peer_error){r->provider, PEER_ERR_STATUS, (int)status};
	switch (result) {
	case CURLE_OK: return (struct peer_error){r->provider, PEER_ERR_UNPROVED, 0};
	case CURLE_OPERATION_TIMEDOUT: return (struct peer_error){r->provider, PEER_ERR_SILENT, 0};
	case CURLE_COULDNT_CONNECT:
		curl_easy_getinfo(r->curl, CURLINFO_OS_ERRNO, &error);
		return (struct peer_error){r->provider, PEER_ERR_UNREACHABLE, (int)error};
	case CURLE_SSL_CONNECT_ERROR:
	case CURLE_PEER_FAILED_VERIFICATION:
		return (struct peer_error){r->provider, PEER_ERR_REFUSED, PEER_NO_HANDSHAKE};
	case CURLE_GOT_NOTHING:
	case CURLE_SEND_ERROR:
	case CURLE_RECV_ERROR: return (struct peer_error){r->provider, PEER_ERR_REFUSED, 0};
	default: return (struct peer_error){r->provider, PEER_ERR_GARBLED, 0};
	}
}
