/* SPDX-License-Identifier: BSD-2-Clause */
/* The directory as a JSON API: look up the providers of a hash, announce and withdraw. */
#include <jansson.h>
#include <stdarg.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/addr.h"
#include "client/dht.h"
#include "share/peers/lookup.h"
#include "share/serve/routes_impl.h"
#include "cli/text.h"
#include "session/session.h"

#define PROVIDERS     20 /* providers in a response, unless the query sets "max" */
#define PROVIDERS_MAX 1000
#define HASHES_MAX    1000
#define FAULT_MAX     256
#define TTL_MAX       UINT32_MAX

/* Takes ownership of value; NULL means out of memory. */
static void answer_json(struct http_request *r, unsigned status, json_t *value)
{
	struct http_header fresh = {"Cache-Control", "no-store"};
	char *text = value ? json_dumps(value, JSON_COMPACT) : NULL;

	http_answer(r, &(struct http_answer){.status = text ? status : 503,
			       .type = "application/json",
			       .headers = &fresh,
			       .header_count = 1,
			       .body = text,
			       .length = text ? strlen(text) : 0});
	free(text);
	json_decref(value);
}

static void refuse(struct http_request *r, unsigned status, const char *code, const char *message)
{
	answer_json(
		r, status, json_pack("{s:{s:s, s:s}}", "error", "code", code, "message", message));
}

/* ---- GET /v1/providers/HASH ---- */

struct question {
	struct http_request *request;
	struct dht_hash hash;
	uint64_t max;
};

static json_t *place_json(const struct dht_provider *p)
{
	char address[IP_TEXT_MAX];
	const struct addr at = lookup_address(p);

	ip_format(&at.ip, address);
	return json_pack("{s:s, s:s, s:i, s:I}", "ip", address, "address", address, "port",
		(int)p->port, "ttlSeconds", (json_int_t)p->ttl_s);
}

/* The callback of lookup_list(): responds with the providers. */
static void answer_providers(void *arg, int error, const struct dht_answer *answer)
{
	struct question *q = arg;
	json_t *rows = json_array();

	if (error != 0) {
		refuse(q->request, 503, "noAnswer", dht_strerror(error));
		json_decref(rows);
	} else {
		for (size_t i = 0; i < answer->provider_count && i < q->max; i++)
			json_array_append_new(rows, place_json(&answer->providers[i]));
		answer_json(q->request, 200,
			json_pack("{s:o, s:I, s:o}", "hash", hash_json(&q->hash), "total",
				(json_int_t)answer->total, "providers", rows));
	}
	free(q);
}

void routes_providers(const struct routes *routes, struct http_request *r, const char *rest)
{
	struct question q = {.request = r, .max = PROVIDERS}, *kept;
	const char *max = http_query(r, "max");

	if (dht_hash_parse(rest, &q.hash) != 0) {
		refuse(r, 400, "malformed", "the path does not end in a valid hash");
	} else if (max && (!text_parse_number(max, PROVIDERS_MAX, &q.max) || q.max == 0)) {
		refuse(r, 400, "malformed", "max has to be a number from 1 to 1000");
	} else if (!(kept = malloc(sizeof(*kept)))) {
		answer_json(r, 503, NULL);
	} else {
		*kept = q;
		lookup_list(routes->lookup, &kept->hash, answer_providers, kept);
	}
}

/* ---- POST /v1/announce and /v1/withdraw ---- */

static const char *status_name(uint8_t status, const char *done)
{
	switch (status) {
	case DHT_STORED: return done;
	case DHT_BELOW_QUORUM: return "belowQuorum";
	case DHT_REFUSED: return "refused";
	case DHT_FULL: return "full";
	case DHT_NOT_IN_TIME: return "notInTime";
	default: return "noAnswer";
	}
}

static void answer_put(struct http_request *r, const char *done, const uint8_t *statuses, size_t n)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(rows, json_string(status_name(statuses[i], done)));
	answer_json(r, 200, json_pack("{s:o}", "results", rows));
}

/* The two callbacks of lookup_put(). */
static void answer_announced(void *arg, int, const uint8_t *statuses, size_t count)
{
	answer_put(arg, "stored", statuses, count);
}

static void answer_withdrawn(void *arg, int, const uint8_t *statuses, size_t count)
{
	answer_put(arg, "withdrawn", statuses, count);
}

/* A parsed request body: {"hashes": ["…"], "port": 8000, "ttlSeconds": 1800, "ip": "192.0.2.7"}.
 * The last two fields are optional. */
struct put {
	struct dht_hash hashes[HASHES_MAX];
	size_t count;
	struct dht_put_options options;
	bool has_ip;
	struct ip ip;
	char fault[FAULT_MAX]; /* the error message, if the body is invalid */
};

[[gnu::format(printf, 2, 3)]] static bool is_wrong(struct put *p, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(p->fault, sizeof(p->fault), format, args);
	va_end(args);
	return false;
}

/* Returns the field that a client probably means by this name, or NULL. Unknown fields are ignored,
 * but a misspelt one is an error: otherwise the response would be "stored" for something other than
 * the client asked for. */
static const char *meant_by(const char *name)
{
	static const char *const beginnings[][2] = {{"ttl", "ttlSeconds"}, {"expir", "ttlSeconds"},
		{"life", "ttlSeconds"}, {"ip", "ip"}, {"addr", "ip"}, {"host", "ip"},
		{"provider", "ip"}, {"port", "port"}, {"hash", "hashes"}};

	for (size_t i = 0; i < countof(beginnings); i++)
		if (strncasecmp(name, beginnings[i][0], strlen(beginnings[i][0])) == 0)
			return beginnings[i][1];
	return NULL;
}

static bool check_names(struct put *p, json_t *root)
{
	static const char plain[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
	const char *name;
	json_t *value;

	json_object_foreach(root, name, value)
	{
		const char *meant = meant_by(name);
		size_t shown = strspn(name, plain);
		if (meant && strcmp(meant, name) != 0)
			return is_wrong(p, "unknown field \"%.*s\": did you mean \"%s\"?",
				shown < 40 ? (int)shown : 40, name, meant);
	}
	return true;
}

static bool read_hashes(struct put *p, const json_t *list)
{
	p->count = json_array_size(list);
	if (p->count < 1 || p->count > HASHES_MAX)
		return is_wrong(p, "\"hashes\" has to be a list of 1 to %d hashes", HASHES_MAX);
	for (size_t i = 0; i < p->count; i++) {
		const char *text = json_string_value(json_array_get(list, i));
		if (!text || dht_hash_parse(text, &p->hashes[i]) != 0)
			return is_wrong(p, "hashes[%zu] is not a hash", i);
	}
	return true;
}

static bool is_between(const json_t *value, json_int_t least, json_int_t most)
{
	return json_is_integer(value) && json_integer_value(value) >= least &&
	       json_integer_value(value) <= most;
}

static bool read_members(struct put *p, json_t *root)
{
	const json_t *port = json_object_get(root, "port"), *ip = json_object_get(root, "ip");
	const json_t *ttl = json_object_get(root, "ttlSeconds");

	if (!json_is_object(root))
		return is_wrong(p, "the body has to be an object with \"hashes\" and \"port\"");
	if (!check_names(p, root) || !read_hashes(p, json_object_get(root, "hashes")))
		return false;
	if (!is_between(port, 1, UINT16_MAX))
		return is_wrong(p, "\"port\" has to be a whole number from 1 to 65535");
	if (ttl && !is_between(ttl, 0, TTL_MAX))
		return is_wrong(p, "\"ttlSeconds\" has to be a whole number from 0 to %u", TTL_MAX);
	if (ip && (!json_is_string(ip) || ip_parse(json_string_value(ip), &p->ip) != 0))
		return is_wrong(p, "\"ip\" has to be an IP address");
	p->has_ip = ip;
	p->options.port = (uint16_t)json_integer_value(port);
	p->options.ttl_s = (uint32_t)json_integer_value(ttl);
	return true;
}

static bool read_put(struct put *p, struct http_request *r)
{
	size_t length;
	const char *body = http_body(r, &length);
	json_error_t error;
	json_t *root = json_loadb(body ? body : "", length, JSON_REJECT_DUPLICATES, &error);
	bool ok = root && read_members(p, root);

	if (!root) /* not Jansson's own message, which may quote bytes that are not UTF-8 */
		is_wrong(p, "the body %s, at line %d, column %d",
			json_error_code(&error) == json_error_duplicate_key ? "has a field twice"
									    : "is not valid JSON",
			error.line, error.column);
	json_decref(root);
	return ok;
}

static void put(const struct routes *routes, struct http_request *r, bool withdraw)
{
	const char *type = http_header(r, "Content-Type");
	struct addr client = http_client(r), local = http_local(r);
	bool own = routes_is_own(&client, &local);
	struct put *p;

	if (!own && !prefixes_contain(routes->announcers, routes->announcer_count, &client.ip)) {
		refuse(r, 403, "refused", "this client's address is not in share.announcers");
		return;
	}
	if (!type || strncasecmp(type, "application/json", 16) != 0) {
		refuse(r, 415, "malformed", "the Content-Type has to be application/json");
		return;
	}
	if (!(p = calloc(1, sizeof(*p)))) {
		answer_json(r, 503, NULL);
	} else if (!read_put(p, r)) {
		refuse(r, 400, "malformed", p->fault);
	} else if (p->has_ip && !ip_equal(&p->ip, &client.ip)) {
		refuse(r, 403, "refused",
			"\"ip\" has to be the address that the request comes from");
	} else {
		p->options.ip = own && !p->has_ip ? NULL : client.ip.b;
		lookup_put(routes->lookup, withdraw, p->hashes, p->count, &p->options,
			withdraw ? answer_withdrawn : answer_announced, r);
	}
	free(p);
}

void routes_announce(const struct routes *routes, struct http_request *r, const char *)
{
	put(routes, r, false);
}

void routes_withdraw(const struct routes *routes, struct http_request *r, const char *)
{
	put(routes, r, true);
}
