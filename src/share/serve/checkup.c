/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/checkup.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "folder/folders.h"
#include "share/containerd/audit.h"
#include "share/peers/request.h"
#include "share/serve/metrics.h"
#include "share/serve/relay.h"
#include "share/serve/routes_impl.h"
#include "share/serve/silence.h"
#include "sys/clock.h"

#define FETCH_MS 5000

enum problem { NO_STORE, NO_SERVERS, REFUSED, NO_NEIGHBOURS, PROBLEMS };

static const struct audit_text texts[PROBLEMS] = {
	[NO_STORE] = {"no_store", NULL,
		"containerd's folder of layers is missing or unreadable, so nothing is shared: "
		"check share.folders, or the chart's platform and containerd.root"},
	[NO_SERVERS] = {"no_servers", NULL,
		"no dht server answers: check that they run, and that 8470/udp is open to them"},
	[REFUSED] = {"key_refused", NULL,
		"the dht servers refuse this machine's announcements: give it a key of their "
		"clients.keys_file"},
	[NO_NEIGHBOURS] = {"no_neighbours", NULL,
		"other machines do not answer: check that 8480/tcp is open between them, and that "
		"they have the same share key"},
};

static void answer_health(struct checkup *c, struct http_request *r)
{
	uint64_t beat_ms = c->beat_ms;

	if (clock_ms() - beat_ms >= CHECKUP_STUCK_MS)
		routes_answer(r, 503, "text/plain", "The main thread is stuck.\n");
	else if (relays_stuck_ms(c->relays) >= CHECKUP_STUCK_MS)
		routes_answer(r, 503, "text/plain", "A relay is stuck.\n");
	else
		routes_answer(r, 200, "text/plain", "ok\n");
}

static enum peer_take take_one(void *has_come, const void *, size_t len)
{
	*(bool *)has_come = len > 0;
	return PEER_STOP;
}

static bool delivers(const struct addr *provider, const uint8_t sha256[static 32])
{
	struct peer_pool pool = {};
	struct peer_request request = {};
	bool has_come = false;

	peer_request_start(&request, &pool,
		&(struct peer_ask){.to = *provider,
			.sha256 = sha256,
			.timeout_ms = FETCH_MS,
			.take = take_one,
			.arg = &has_come});
	while (peer_request_is_running(&request))
		peer_pool_run(&pool, FETCH_MS);
	peer_request_fini(&request);
	peer_pool_fini(&pool);
	return has_come;
}

/* Asks the servers, and for a hash the other machines. Returns whether one has delivered. */
static bool try_others(struct relays *relays, const char *hash, bool has[static PROBLEMS])
{
	const struct relays_conf conf = relays_conf(relays);
	uint8_t sha256[32] = {};
	const struct lookup_wish wish = {.sha256 = sha256,
		.patient = true,
		.except = conf.addresses.at,
		.except_count = conf.addresses.count};
	bool fetches = hash && routes_read_hash(hash, sha256);
	struct lookup_answer found;

	if (fetches) /* the firewall may have been opened just now */
		lookup_forget(conf.lookup);
	int error = lookup_wait(conf.lookup, &wish, &found);
	has[NO_SERVERS] = error == DHT_ERR_TIMEOUT || error == DHT_ERR_UNREACHABLE;
	has[REFUSED] |= error == DHT_ERR_AUTH_NEEDED || error == DHT_ERR_AUTH_FAILED;
	if (!fetches || (found.count == 0 && found.failure.kind == PEER_ERR_NONE))
		return false;
	has[NO_NEIGHBOURS] = found.count == 0 || !delivers(&found.providers[0], sha256);
	if (!has[NO_NEIGHBOURS])
		silence_end(relays_silence(relays));
	return !has[NO_NEIGHBOURS];
}

static void recall_problems(struct relays *relays, bool has[static PROBLEMS])
{
	const struct relays_conf conf = relays_conf(relays);
	struct folders_status now = {};

	folders_status(conf.folders, &now);
	has[NO_STORE] = ingest_lacks_store(&conf.stores);
	has[NO_SERVERS] = now.error == DHT_ERR_TIMEOUT || now.error == DHT_ERR_UNREACHABLE;
	has[REFUSED] = now.error == DHT_ERR_AUTH_NEEDED || now.error == DHT_ERR_AUTH_FAILED;
	has[NO_NEIGHBOURS] = silence_lasts(relays_silence(relays));
}

static void add_problem(json_t *problems, const struct audit_text *text)
{
	json_array_append_new(
		problems, json_pack("{s:s, s:s}", "code", text->code, "message", text->message));
}

static void answer_mirror(struct checkup *c, struct http_request *r)
{
	const struct addr client = http_client(r), local = http_local(r);
	const char *hash = http_query(r, "fetch");
	json_t *problems = json_array();
	uint64_t hits = c->hits, requests = c->requests;
	bool has[PROBLEMS] = {}, is_fetched = false;

	recall_problems(c->relays, has);
	if (routes_is_own(&client, &local))
		is_fetched = try_others(c->relays, hash, has);
	for (int i = 0; i < AUDIT_PROBLEMS; i++)
		if (audit_has(c->audit, (enum audit_problem)i))
			add_problem(problems, &audit_texts[i]);
	for (int i = 0; i < PROBLEMS; i++)
		if (has[i])
			add_problem(problems, &texts[i]);
	json_t *all = json_pack("{s:I, s:I, s:I, s:I, s:o}", "requests", (json_int_t)requests,
		"hits", (json_int_t)hits, "misses", (json_int_t)(requests - hits), "receivedBytes",
		(json_int_t)c->counts->relayed_bytes, "problems", problems);
	if (c->containerd_major != 0)
		json_object_set_new(all, "containerdMajor", json_integer(c->containerd_major));
	if (hash)
		json_object_set_new(all, "fetched", json_boolean(is_fetched));
	char *text = json_dumps(all, 0);

	if (text)
		routes_answer(r, 200, "application/json", text);
	else
		routes_answer(r, 503, "text/plain", "Out of memory.\n");
	free(text);
	json_decref(all);
}

bool checkup_answer(struct checkup *c, struct http_request *r)
{
	const char *path = http_path(r), *method = http_method(r);

	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
		return false;
	if (strcmp(path, "/v1/health") == 0)
		answer_health(c, r);
	else if (strcmp(path, "/v1/mirror") == 0)
		answer_mirror(c, r);
	else
		return false;
	return true;
}
