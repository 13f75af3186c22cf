/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/url_request.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "cli/text.h"
#include "folder/sha256_lanes.h"

/* A reply without a length that ends after so many bytes may have been cut off. */
#define DOUBT_MIN ((uint64_t)1 << 20)

/* ---- Messages ---- */

/* Ends the request with a message that begins with the server's name. Returns false. */
[[gnu::format(printf, 3, 4)]] static bool complain(
	struct url_request *u, enum url_result result, const char *format, ...)
{
	char name[ORIGIN_URL_NAME_MAX];
	va_list args;

	(void)origin_url_name(origin_hop_url(u->hop), name);
	if (strcmp(name, u->hop->origin->name) == 0)
		strcpy(u->text, name);
	else
		snprintf(u->text, sizeof(u->text), "%s (a redirect from %s)", name,
			u->hop->origin->name);
	size_t at = strlen(u->text);
	va_start(args, format);
	vsnprintf(u->text + at, sizeof(u->text) - at, format, args);
	va_end(args);
	u->result = result;
	return false;
}

static bool is_temporary_status(long status)
{
	return (status >= 500 && status != 501 && status != 511) || status == 408 ||
	       status == 425 || status == 429;
}

static bool is_temporary_error(CURLcode result)
{
	switch (result) {
	case CURLE_UNSUPPORTED_PROTOCOL:
	case CURLE_URL_MALFORMAT:
	case CURLE_READ_ERROR:
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CACERT_BADFILE:
	case CURLE_WEIRD_SERVER_REPLY: return false;
	default: return true;
	}
}

static bool complain_of_status(struct url_request *u, const struct peer_request *r, long status)
{
	const char *hint = "";
	char proxy[ORIGIN_URL_NAME_MAX];
	bool has_proxy = origin_url_proxy(origin_hop_url(u->hop), proxy);
	curl_off_t after_s = 0;

	if (status == 407 && has_proxy)
		return complain(u, URL_FAILED, ": the proxy %s wants a password (407)", proxy);
	if (status == 401 && u->hop->has_left)
		hint = ", and only .netrc can give that host a password";
	else if (status == 401)
		hint = ": check the password in .netrc or the URL, or the token in --header";
	curl_easy_getinfo(r->curl, CURLINFO_RETRY_AFTER, &after_s);
	u->retry_after_s = after_s > 0 ? (uint64_t)after_s : 0;
	/* GitHub and others report a rate limit as 403 with Retry-After. */
	bool is_busy = is_temporary_status(status) || (status == 403 && after_s > 0);
	enum url_result result = is_busy ? URL_BUSY : URL_FAILED;
	if (status == 400 || status == 413)
		result = URL_TOO_MUCH;
	return complain(u, result, " answered %ld%s%s%s", status,
		has_proxy ? " through the proxy " : "", has_proxy ? proxy : "", hint);
}

static void complain_of_error(struct url_request *u, const struct peer_request *r, CURLcode error)
{
	enum url_result result = is_temporary_error(error) ? URL_BUSY : URL_FAILED;
	const char *words = curl_easy_strerror(error);
	char proxy[ORIGIN_URL_NAME_MAX];
	bool has_proxy = origin_url_proxy(origin_hop_url(u->hop), proxy);
	long tunnel = 0;

	curl_easy_getinfo(r->curl, CURLINFO_HTTP_CONNECTCODE, &tunnel);
	if (error == CURLE_READ_ERROR)
		complain(u, result, ": .netrc has an error");
	else if (has_proxy && tunnel >= 300)
		complain(u, is_temporary_status(tunnel) ? URL_BUSY : URL_FAILED,
			": the proxy %s %s (%ld)", proxy,
			tunnel == 407 ? "wants a password" : "has not connected to it", tunnel);
	else if (has_proxy &&
		 (error == CURLE_COULDNT_RESOLVE_PROXY || error == CURLE_COULDNT_CONNECT))
		complain(u, result, ": the proxy %s cannot be reached: %s", proxy, words);
	else if (has_proxy)
		complain(u, result, ", through the proxy %s: %s", proxy, words);
	else
		complain(u, result, "%s: %s", u->is_accepted ? " stopped" : "", words);
}

static bool is_page(const struct peer_request *r)
{
	const char *type = NULL;

	curl_easy_getinfo(r->curl, CURLINFO_CONTENT_TYPE, &type);
	return type && strncasecmp(type, "text/html", 9) == 0;
}

static bool complain_of_page(struct url_request *u, const struct peer_request *r, uint64_t length)
{
	char size[TEXT_DURATION_MAX];

	text_bytes(length, size);
	if (is_page(r))
		return complain(u, URL_FAILED,
			" sent a web page of %s instead of the file: it may want you to sign in",
			size);
	return complain(u, URL_FAILED, " sent something else than the file, with %s", size);
}

/* ---- The request ---- */

void url_request_aim(struct url_request *u, struct peer_ask *ask)
{
	u->had = u->verify->size;
	ask->hop = u->hop;
	ask->first = u->from_start ? 0 : u->had;
	ask->end = u->most && !u->from_start ? u->had + u->most : 0;
}

bool url_request_drops(struct url_request *u, const struct peer_request *r, size_t len)
{
	return !u->is_accepted && peer_request_status(r) / 100 == 3 &&
	       (u->seen += len) <= URL_PAGE_MAX;
}

bool url_request_accept(struct url_request *u, const struct peer_request *r)
{
	long status = peer_request_status(r);
	uint64_t length = peer_request_length(r);
	uint64_t total = status == 206 ? r->head.total : length == UINT64_MAX ? 0 : length;

	if (status != 200 && status != 206)
		return false;
	if (status == 206 &&
		(!r->head.has_range || (r->head.first != u->had && r->head.first != 0)))
		return complain(u, URL_BUSY, " sent a different byte range than requested");
	if (total != 0 && u->total != 0 && total != u->total)
		return complain_of_page(u, r, total);
	u->is_compared = u->had > 0 && (status == 200 || r->head.first == 0);
	/* The size in a reply that is compared counts only once that has proved equal. */
	if (total != 0 && !u->is_compared)
		u->total = total;
	u->reported = total;
	sha256_init(&u->hash);
	return u->is_accepted = true;
}

static bool is_another_file(const struct url_request *u)
{
	return u->differs && u->seen > URL_PAGE_MAX && u->seen > u->had;
}

size_t url_request_skip(struct url_request *u, const void *data, size_t len)
{
	if (!u->is_compared)
		return 0;
	size_t known = u->differs || len < u->had - u->seen ? len : (size_t)(u->had - u->seen);
	if (!u->differs && !partial_has(u->verify->file, u->seen, data, known)) {
		u->differs = true;
		known = len;
	}
	sha256_add(&u->hash, known, data);
	u->seen += known;
	if (!u->differs && u->seen == u->had && u->total == 0)
		u->total = u->reported;
	return is_another_file(u) ? SIZE_MAX : known;
}

bool url_request_follow(struct url_request *u, const struct peer_request *r)
{
	const char *location = NULL;

	curl_easy_getinfo(r->curl, CURLINFO_REDIRECT_URL, &location);
	if (peer_request_status(r) / 100 != 3 || !location)
		return false;
	if (u->hop->redirects == ORIGIN_URL_REDIRECTS)
		return complain(u, URL_FAILED, " redirects again and again");
	if (!origin_hop_follow(u->hop, location))
		return complain(
			u, URL_FAILED, ": Unsupported protocol or invalid URL in a redirect");
	u->seen = 0;
	return true;
}

/* Judges a reply that has come to its regular end. */
static void judge_body(struct url_request *u, const struct peer_request *r)
{
	uint64_t size = u->verify->size;
	uint8_t found[32];

	if (u->is_compared && (u->differs || u->seen < u->had)) {
		sha256_result(&u->hash, found);
		if (memcmp(found, u->verify->sha256, sizeof(found)) == 0)
			u->result = URL_DIFFERS;
		else
			complain_of_page(u, r, u->seen);
	} else if (u->total != 0 ? size < u->total
				 : peer_request_status(r) == 206 ||
					   (size > u->had && size >= DOUBT_MIN)) {
		complain(u, URL_PARTLY, " sent only a part of the file");
	} else {
		complain(u, URL_WHOLE, " sent a file with another hash%s",
			is_page(r) ? ": it is a web page, which may want you to sign in" : "");
	}
}

void url_request_replace(struct url_request *u)
{
	if (u->verify->size == u->total) {
		complain(u, URL_WHOLE, " sent a file with another hash");
		return;
	}
	origin_hop_reset(u->hop);
	/* The range names its end, like those that have worked. Azure ignores one that does not. */
	uint64_t most = u->most ? u->most : UINT64_MAX;
	*u = (struct url_request){u->hop, u->verify, .most = MIN(most, u->total - u->verify->size),
		.total = u->total};
}

void url_request_resume(struct url_request *u)
{
	*u = (struct url_request){u->hop, u->verify, .most = u->most, .total = u->total,
		.had = u->had, .is_accepted = true};
}

bool url_request_end(struct url_request *u, const struct peer_request *r)
{
	long status = peer_request_status(r);

	if (u->text[0])
		return false;
	if (status == 416 && u->had > 0 && !u->from_start && r->head.total == u->had)
		complain(u, URL_WHOLE, " sent a file with another hash");
	else if (status == 416 && u->had > 0 && !u->from_start)
		u->result = URL_TOO_SHORT;
	else if (status >= 200 && status != 200 && status != 206)
		complain_of_status(u, r, status);
	else if (is_another_file(u))
		u->result = URL_DIFFERS;
	else if (r->result != CURLE_OK)
		complain_of_error(u, r, r->result);
	else
		judge_body(u, r);
	return u->result == URL_WHOLE || u->result == URL_PARTLY;
}
