/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/origin_url.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REDIRECTS  20L
#define CONNECT_MS 30000L
#define SILENT_S   60L

bool origin_url_name(const char *url, char out[static ORIGIN_URL_NAME_MAX])
{
	CURLU *parsed = curl_url();
	char *scheme = NULL, *host = NULL, *port = NULL;
	bool ok = parsed && curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
	          curl_url_get(parsed, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
	          (strcmp(scheme, "http") == 0 || strcmp(scheme, "https") == 0) &&
	          curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK;

	out[0] = '\0';
	if (ok) {
		(void)curl_url_get(parsed, CURLUPART_PORT, &port, 0);
		snprintf(out, ORIGIN_URL_NAME_MAX, "%s://%s%s%s", scheme, host, port ? ":" : "",
			port ? port : "");
	}
	curl_free(scheme);
	curl_free(host);
	curl_free(port);
	curl_url_cleanup(parsed);
	return ok;
}

static CURLcode allow_the_web(CURL *curl)
{
#if LIBCURL_VERSION_NUM >= 0x075500
	return curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
#else
	return curl_easy_setopt(curl, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
}

/* Applies the environment variables for CA certificates, which curl reads but libcurl does not. */
static bool trust_as_curl_does(CURL *curl)
{
	const char *file = getenv("CURL_CA_BUNDLE"), *folder = getenv("SSL_CERT_DIR");

	if (!file || !*file)
		file = getenv("SSL_CERT_FILE");
	return (!file || !*file || curl_easy_setopt(curl, CURLOPT_CAINFO, file) == CURLE_OK) &&
	       (!folder || !*folder || curl_easy_setopt(curl, CURLOPT_CAPATH, folder) == CURLE_OK);
}

bool origin_url_aim(CURL *curl, const char *url)
{
	return curl_easy_setopt(curl, CURLOPT_URL, url) == CURLE_OK &&
	       allow_the_web(curl) == CURLE_OK && trust_as_curl_does(curl) &&
	       curl_easy_setopt(curl, CURLOPT_PROXY, NULL) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 1L) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_MAXREDIRS, REDIRECTS) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_MS) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, SILENT_S) == CURLE_OK;
}
