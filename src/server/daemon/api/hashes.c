/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/api/api.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/hex.h"
#include "daemon/control/own_address.h"
#include "daemon/web/self_lookup.h"
#include "sys/interface.h"
#include "sys/clock.h"
#include "sys/number_json.h"

/* The most concurrent HTTP lookups. Each also runs an Explain query, of which at most EXPLAIN_MAX
 * can run at once; the other half is left for the control socket. */
#define QUESTIONS (EXPLAIN_MAX / 2)

/* How often to poll for replies. */
#define LOOK_US UINT64_C(10000)

/* The timeout of an HTTP lookup. It is longer than the time limits of its two parts: a lookup that
 * restarts once (2.3 s), and an Explain query (1 s). */
#define PATIENCE_MS 2500

/* An HTTP request for a hash that is waiting for replies from this server and from other
 * members. */
struct hash_question {
	struct http_request *request; /* NULL: this entry is free */
	uint64_t end_ms;
	struct control_stream explain;
	struct self_lookup lookup;
	json_t *found, *explained; /* results of Lookup and Explain; NULL: not known yet */
};

struct hash_questions {
	sd_event_source *timer; /* runs while any request is waiting */
	struct hash_question all[QUESTIONS];
};

/* ---- Answers ---- */

/* Sends the response. found and explained are the results of the methods Lookup and Explain, and
 * this takes ownership of both. explained is NULL without a cluster, or if it timed out. */
static void answer_found(
	struct http_request *r, json_t *found, json_t *explained, uint64_t leechers)
{
	json_t *replicas = json_object_get(explained, "replicas");
	uint64_t total = (uint64_t)json_integer_value(json_object_get(found, "total"));
	int err = json_object_set_new(
		found, "replicas", replicas ? json_incref(replicas) : json_null());

	json_object_del(found, "blockedBy"); /* the lists are not public */
	if (leechers != 0)
		err |= json_object_set_new(
			found, "leechers", number_json(leechers < total ? leechers : total));
	json_decref(explained);
	web_json(r, control_whole(found, err));
}

/* Returns the largest number of leechers that any owner of the hash reports. */
static uint64_t leechers_of(const json_t *explained)
{
	const json_t *replicas = json_object_get(explained, "replicas");
	json_int_t most = 0;

	for (size_t i = 0; i < json_array_size(replicas); i++) {
		const json_t *one = json_array_get(replicas, i);
		json_int_t n = json_integer_value(json_object_get(one, "leechers"));
		if (json_is_true(json_object_get(one, "owner")) && n > most)
			most = n;
	}
	return (uint64_t)most;
}

static uint64_t own_leechers(const struct daemon *d, struct span hash)
{
	struct table_key key = table_key_of(hash);
	struct table_swarm swarm = {};

	(void)table_swarm(
		server_table(d->server), &key, NULL, 0, NULL, &swarm, clock_now_us() / 1000);
	return swarm.leechers;
}

/* Frees the entry q, after its HTTP request has been answered. */
static void end_question(struct hash_question *q)
{
	q->explain.done(q->explain.state);
	self_lookup_end(&q->lookup);
	json_decref(q->found);
	json_decref(q->explained);
	*q = (struct hash_question){.request = NULL};
}

/* Polls for the results of the lookup and the Explain query. Answers the HTTP request once both
 * have arrived, or it has timed out. */
static void look(struct hash_question *q, uint64_t now_ms)
{
	bool last;

	if (!q->found)
		q->found = self_lookup_take(&q->lookup, now_ms);
	if (!q->explained)
		q->explained = q->explain.next(q->explain.state, &last);
	if ((!q->found || !q->explained) && now_ms < q->end_ms)
		return;
	if (q->found)
		answer_found(q->request, json_incref(q->found), json_incref(q->explained),
			leechers_of(q->explained));
	else
		web_text(q->request, 504,
			"This server did not reply to its own lookup. Check that clients.allow "
			"includes its address.\n");
	end_question(q);
}

static int on_look(sd_event_source *s, uint64_t, void *owner)
{
	struct hash_questions *all = owner;
	uint64_t now_ms = clock_now_us() / 1000;
	bool more = false;

	for (size_t i = 0; i < QUESTIONS; i++) {
		if (all->all[i].request)
			look(&all->all[i], now_ms);
		more |= all->all[i].request != NULL;
	}
	if (!more)
		return 0;
	int err = sd_event_source_set_time_relative(s, LOOK_US);
	return err < 0 ? err : sd_event_source_set_enabled(s, SD_EVENT_ONESHOT);
}

/* ---- Requests ---- */

static struct hash_question *free_place(struct hash_questions *all)
{
	for (size_t i = 0; i < QUESTIONS; i++)
		if (!all->all[i].request)
			return &all->all[i];
	return NULL;
}

static int start_timer(struct daemon *d, struct hash_questions *all)
{
	if (!all->timer)
		return sd_event_add_time_relative(loop_event(d->loop), &all->timer, CLOCK_MONOTONIC,
			LOOK_US, 0, on_look, all);
	int err = sd_event_source_set_time_relative(all->timer, LOOK_US);
	return err < 0 ? err : sd_event_source_set_enabled(all->timer, SD_EVENT_ONESHOT);
}

/* Starts the lookup at this server and at the others. Returns NULL, or an error text for the
 * client. */
static const char *ask(struct daemon *d, struct http_request *r, const struct control_call *call,
	struct span hash, uint32_t cursor)
{
	static const char busy[] = "Too many lookups are in progress. Try again.\n";
	uint64_t now_ms = clock_now_us() / 1000;

	if (!d->hashes)
		d->hashes = calloc(1, sizeof(*d->hashes));
	struct hash_question *q = d->hashes ? free_place(d->hashes) : NULL;
	if (!q || start_timer(d, d->hashes) < 0)
		return busy;
	struct control_answer explain = daemon_explain(d, call);
	if (!explain.stream.next) {
		json_decref(explain.parameters);
		return busy;
	}
	q->explain = explain.stream;
	const struct addr *own = &d->listeners.addrs[0];
	if (!interface_has_address(&own->ip) ||
		self_lookup_start(&q->lookup, own, hash, cursor, now_ms) != 0) {
		q->explain.done(q->explain.state);
		return "This server cannot send a lookup to itself. Check that listen.address is "
		       "an address of this machine.\n";
	}
	q->request = r;
	q->end_ms = now_ms + PATIENCE_MS;
	return NULL;
}

static bool read_cursor(const struct http_request *r, uint32_t *cursor)
{
	const char *text = http_query(r, "cursor");
	char *end;

	*cursor = 0;
	if (!text)
		return true;
	unsigned long long n = strtoull(text, &end, 10);
	*cursor = (uint32_t)n;
	return isdigit((unsigned char)text[0]) && !*end && n <= UINT32_MAX;
}

void daemon_answer_hash(void *owner, struct http_request *r, const char *rest)
{
	struct daemon *d = owner;
	uint8_t bytes[HASH_MAX];
	uint32_t cursor;
	int len = hex_decode(rest, strlen(rest), bytes, sizeof(bytes));

	if (len <= 0 || !read_cursor(r, &cursor)) {
		web_text(r, 400,
			"Ask for /v1/hashes/HASH, with 2 to 128 hexadecimal digits, and perhaps "
			"?cursor=NUMBER.\n");
		return;
	}
	struct span hash = {bytes, (size_t)len};
	json_t *parameters = json_pack("{s:s, s:o}", "hash", rest, "cursor", number_json(cursor));
	struct control_call call = {.parameters = parameters};
	const char *refused = NULL;
	if (d->cluster)
		refused = ask(d, r, &call, hash, cursor);
	else
		answer_found(r, daemon_lookup(d, &call).parameters, NULL, own_leechers(d, hash));
	if (refused)
		web_text(r, 503, refused);
	json_decref(parameters);
}

void daemon_forget_hashes(struct daemon *d)
{
	if (!d->hashes)
		return;
	for (size_t i = 0; i < QUESTIONS; i++) {
		struct hash_question *q = &d->hashes->all[i];
		if (!q->request)
			continue;
		web_text(q->request, 503, "The server is shutting down.\n");
		end_question(q);
	}
	sd_event_source_disable_unref(d->hashes->timer);
	free(d->hashes);
	d->hashes = NULL;
}
