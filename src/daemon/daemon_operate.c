/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/daemon_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/hex.h"
#include "core/reply/reply.h"
#include "daemon/conf/conf_json.h"
#include "daemon/control/statsjson.h"
#include "daemon/control/transfer.h"
#include "daemon/log/log.h"
#include "daemon/own_address.h"
#include "daemon/store/now.h"
#include "sys/number_json.h"
#include "sys/text_json.h"
#include "wire/hash.h"

/* Providers in one page of Lookup. */
#define LOOKUP_PAGE 256

/* All counters, including the warden's. */
static void read_counters(const struct daemon *d, uint64_t n[static STATS_COUNT])
{
	server_stats(d->server, n);
	for (int i = 0; i < STATS_COUNT; i++)
		n[i] += stats_get(warden_stats(d->warden), (enum stats_id)i);
}

static uint64_t requests_of(const uint64_t n[static STATS_COUNT])
{
	uint64_t sum = 0;

	for (int i = 0; i < STATS_COUNT; i++)
		if (stats_info((enum stats_id)i)->group == STATS_GROUP_REQUESTS)
			sum += n[i];
	return sum;
}

/* ---- Rate, health and status ---- */

/* A rate measured over less time than this means nothing. */
#define RATE_MIN_US UINT64_C(1000000)

static void measure_rate(struct daemon *d, const uint64_t n[static STATS_COUNT], uint64_t now_us)
{
	uint64_t requests = requests_of(n);

	if (now_us - d->rate_us < RATE_MIN_US)
		return;
	if (d->rate_us && now_us > d->rate_us)
		d->rate = (requests - d->rate_requests) * 1000000 / (now_us - d->rate_us);
	d->rate_requests = requests;
	d->rate_us = now_us;
}

/* For what happens without news from the cluster, and cannot wait for the next tick. */
#define SOON_US UINT64_C(50000)

static int on_soon(sd_event_source *s, uint64_t now_us, void *owner)
{
	struct daemon *d = owner;

	(void)now_us;
	sd_event_source_set_floating(s, 0); /* nothing else refers to it, so this frees it */
	d->looks_soon = false;
	daemon_look_at_health(d);
	return 0;
}

static void look_soon(struct daemon *d)
{
	if (!d->looks_soon)
		d->looks_soon = sd_event_add_time_relative(loop_event(d->loop), NULL,
					CLOCK_MONOTONIC, SOON_US, 1, on_soon, d) >= 0;
}

/* Smaller differences of clocks are errors of measurement, and do no harm. */
#define LEAD_MIN_MS 200

static void look_at_clock(struct daemon *d, char told[static HEALTH_FAULT_MAX])
{
	struct now now = clock_now();
	int64_t ahead_ms = census_clocks(&d->census).ahead_ms;

	server_set_clock_lead(d->server, ahead_ms < -LEAD_MIN_MS ? 0 - (uint64_t)ahead_ms : 0);
	if (d->census.status.known > 1 && server_is_ahead(d->server, &now))
		snprintf(told, HEALTH_FAULT_MAX,
			"the clock has gone back by more than a day, and the other servers may "
			"refuse "
			"all changes from this one: if the clock is right now, restart this "
			"server");
}

void daemon_look_at_health(struct daemon *d)
{
	char reasons[HEALTH_TROUBLES][HEALTH_REASON_MAX];

	read_counters(d, d->counted);
	d->stored = daemon_storage_state(d);
	struct health_facts facts = {
		.now_us = clock_now().mono_us,
		.refused = d->counted[STATS_RECORDS_REFUSED],
		.overflows = d->counted[STATS_RECEIVE_OVERFLOWS],
		/* Without the workers' errors: those are about clients' addresses. */
		.unsent = stats_get(lane_stats(server_cluster_lane(d->server)), STATS_SEND_ERRORS),
	};

	own_address_trouble(&d->conf, facts.told[HEALTH_ADDRESS]);
	daemon_storage_trouble(&d->stored, facts.told[HEALTH_STORAGE]);
	daemon_web_trouble(d, facts.told[HEALTH_WEB]);
	daemon_keys_trouble(d, facts.told[HEALTH_KEYS]);
	daemon_secrets_trouble(d, facts.told[HEALTH_SECRET]);
	daemon_names_trouble(d, facts.told[HEALTH_NAME]);
	daemon_drop_replaced(d);
	if (daemon_compare_clocks(d) || d->replaced.waits)
		look_soon(d);
	census_troubles(&d->census, facts.told);
	look_at_clock(d, facts.told[HEALTH_VERSIONS]);
	facts.starting = d->census.starting;
	facts.changes = d->census.changes;
	if (d->census.status.repair.owned < TABLE_PARTITIONS)
		facts.round_us = d->conf.c.cluster.repair_interval_ms * 1000;
	daemon_look_at_files(d);
	memcpy(facts.told[HEALTH_CONFIG], d->rejected, sizeof(d->rejected));
	memcpy(facts.told[HEALTH_EDITED], d->faulty, sizeof(d->faulty));
	memcpy(facts.told[HEALTH_UNREAD], d->unread, sizeof(d->unread));
	daemon_restart_trouble(d, facts.told[HEALTH_RESTART]);
	health_observe(&d->health, &facts);
	if (health_wants_look(&d->health))
		look_soon(d);
	bool healthy = health_lasting(&d->health, reasons) == 0;
	if (healthy && !d->was_healthy)
		log_event(LOG_EVENT_HEALTHY, NULL, "healthy again");
	if (!healthy && d->was_healthy)
		log_event(LOG_EVENT_DEGRADED, (struct log_field[]){{"DHT_REASON", reasons[0]}, {0}},
			"degraded: %s", reasons[0]);
	d->was_healthy = healthy;
}

static void write_status(struct daemon *d)
{
	char reasons[HEALTH_TROUBLES][HEALTH_REASON_MAX];
	struct table_usage usage = table_usage(server_table(d->server));
	size_t troubles = health_lasting(&d->health, reasons);
	bool waits = json_array_size(d->restart_needed) > 0;
	unsigned members = d->census.status.members;

	snprintf(d->status, sizeof(d->status),
		"%u member%s, %" PRIu64 " records of %" PRIu64 " hashes, %" PRIu64
		" requests/s%s%s%s",
		members, members == 1 ? "" : "s", usage.records, usage.hashes, d->rate,
		waits && !troubles ? "; settings wait for a restart (dhtctl status)" : "",
		troubles ? "; degraded: " : "", troubles ? reasons[0] : "");
}

/* When this server has just lost all other members, its seeds may have moved: look them up soon. */
static void hurry_when_alone(struct daemon *d)
{
	bool alone = d->census.status.members <= 1;

	if (alone && !d->was_alone)
		seeds_hurry(d->seeds);
	d->was_alone = alone;
}

const char *daemon_tick(void *daemon)
{
	struct daemon *d = daemon;

	daemon_look_at_health(d);
	measure_rate(d, d->counted, d->health.now_us);
	daemon_ask_names(d, true);
	hurry_when_alone(d);
	daemon_retry_fdstore(d);
	write_status(d);
	return d->status;
}

/* ---- Answers ---- */

static json_t *reasons_json(const struct daemon *d)
{
	char reasons[HEALTH_TROUBLES][HEALTH_REASON_MAX];
	size_t n = health_reasons(&d->health, reasons);
	json_t *list = json_array();
	int err = 0;

	for (size_t i = 0; i < n; i++)
		err |= json_array_append_new(list, text_json(reasons[i]));
	return control_whole(list, err);
}

/* What is worth knowing, but needs no action now. */
static json_t *notes_json(const struct daemon *d)
{
	char missing[HEALTH_FAULT_MAX], unmet[HEALTH_FAULT_MAX], seeds[SEEDS_FAULT_MAX];
	const char *unread = health_counts(&d->health, HEALTH_UNREAD) ? "" : d->unread;
	const char *notes[] = {missing, unmet, unread, seeds};
	json_t *list = json_array();
	int err = 0;

	census_note(&d->census, missing);
	census_note_unmet(&d->census, unmet);
	seeds_fault(d->seeds, seeds);
	for (size_t i = 0; i < sizeof(notes) / sizeof(notes[0]); i++)
		if (notes[i][0])
			err |= json_array_append_new(list, text_json(notes[i]));
	return control_whole(list, err);
}

/* This server's place in the cluster. */
static json_t *place_json(const struct census *c)
{
	return json_pack("{s:i, s:i, s:b, s:b, s:b, s:b, s:o}", "members", (int)c->status.members,
		"known", (int)c->status.known, "starting", (int)c->starting, "settled",
		(int)c->status.settled, "leaving", (int)c->status.leaving, "drained",
		(int)c->drained, "partitions", census_partitions(c));
}

static json_t *storage_json(const struct daemon *d)
{
	static const char *const modes[] = {
		[STORAGE_OFF] = "off", [STORAGE_BATCH] = "batch", [STORAGE_SYNC] = "sync"};
	const struct storage_state *state = &d->stored;

	return json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "mode",
		modes[d->storage ? d->conf.c.storage.mode : STORAGE_OFF], "folder",
		text_json(d->storage ? storage_folder(d->storage) : NULL), "fault",
		text_json(state->why[0] ? state->why : NULL), "setAside",
		text_json(state->aside[0] ? state->aside : NULL), "fileBytes",
		number_json(state->file_bytes), "notWritten", number_json(state->waiting),
		"lastWriteMicroseconds", number_json(state->write_us), "readBack",
		number_json(state->loaded));
}

/* What this server holds, and how it runs. */
static json_t *course_json(const struct daemon *d, uint64_t now_us)
{
	struct table_usage usage = table_usage(server_table(d->server));

	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:i, s:i, s:s, s:s, s:o, s:O}", "records",
		number_json(usage.records), "hashes", number_json(usage.hashes), "memoryBytes",
		number_json(usage.memory), "storage", storage_json(d), "requestsPerSecond",
		number_json(d->rate), "uptimeSeconds",
		number_json((now_us - d->start_us) / 1000000), "workers", (int)d->worker_count,
		"processId", (int)getpid(), "version", PACKAGE_VERSION, "logLevel",
		log_level_names[log_get_level()], "configFile", conf_json_file(&d->conf),
		"restartNeeded", d->restart_needed);
}

static json_t *url_json(const char *scheme, const struct addr *at, const char *path)
{
	char text[ADDR_TEXT_MAX];

	addr_format(at, text);
	return at->port ? json_sprintf("%s://%s%s", scheme, text, path) : json_null();
}

/* Where BitTorrent clients and browsers find this server. */
static json_t *urls_json(const struct daemon *d)
{
	const struct config *c = &d->conf.c;
	const struct ip *own = &d->listeners.addrs[0].ip;
	struct addr page = web_address(d->web);
	struct addr tracker = {.ip = d->listeners.addrs[0].ip,
		.port = c->tracker.enabled ? (uint16_t)c->tracker.port : 0};

	/* A wildcard is no address that a browser could reach. */
	if (ip_is_unspecified(&page.ip) && ip_is_v4(&page.ip) == ip_is_v4(own))
		page.ip = *own;
	return json_pack("{s:o, s:o}", "tracker", url_json("udp", &tracker, "/announce"), "page",
		url_json("http", &page, "/"));
}

struct control_answer daemon_status(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	uint64_t now_us = clock_now().mono_us;
	char address[IP_TEXT_MAX];

	(void)call;
	/* So that the answer includes what has happened since the last tick. */
	daemon_look_at_health(d);
	ip_format(&d->listeners.addrs[0].ip, address);
	json_t *reasons = reasons_json(d);
	json_t *object = json_pack("{s:s, s:o, s:o, s:s, s:s, s:i, s:s}", "health",
		json_array_size(reasons) ? "degraded" : "healthy", "reasons", reasons, "notes",
		notes_json(d), "name", d->conf.c.cluster.name, "address", address, "port",
		(int)d->listeners.addrs[0].port, "zone", d->conf.c.cluster.zone);
	json_t *more[] = {place_json(&d->census), course_json(d, now_us), urls_json(d),
		d->conf.c.tracker.enabled ? figures_tracker_json(daemon_figures(d))
					  : json_object()};
	int err = 0;
	for (size_t i = 0; i < sizeof(more) / sizeof(more[0]); i++) {
		err |= json_object_update(object, more[i]);
		json_decref(more[i]);
	}
	return control_reply(control_whole(object, err));
}

static json_t *stats_json(const struct daemon *d, const uint64_t n[static STATS_COUNT])
{
	struct table_usage table = table_usage(server_table(d->server));
	struct watch_usage watch = server_watch_usage(d->server);
	struct control_counts control = d->control ? control_counts(d->control) : d->control_counts;

	return statsjson_new(n, &table, &watch, &control);
}

struct control_answer daemon_stats(void *daemon, const struct control_call *call)
{
	uint64_t n[STATS_COUNT];

	(void)call;
	read_counters(daemon, n);
	return control_reply(stats_json(daemon, n));
}

/* The members as of the last census. */
static json_t *peers_json(const struct daemon *d)
{
	json_t *reply = census_peers(&d->census);
	char fault[SEEDS_FAULT_MAX];

	seeds_fault(d->seeds, fault);
	if (fault[0])
		json_object_set_new(reply, "seedFault", text_json(fault));
	return reply;
}

struct control_answer daemon_list_peers(void *daemon, const struct control_call *call)
{
	(void)call;
	daemon_census(daemon);
	return control_reply(peers_json(daemon));
}

json_t *daemon_overview(struct daemon *d, json_t *latency)
{
	/* This comes first: it takes the census and reads the counters. */
	json_t *status = daemon_status(d, NULL).parameters;

	return json_pack("{s:o, s:o, s:o, s:o}", "status", status, "peers", peers_json(d), "stats",
		stats_json(d, d->counted), "latency", latency);
}

struct control_answer daemon_get_config(void *daemon, const struct control_call *call)
{
	const struct daemon *d = daemon;

	(void)call;
	return control_reply(conf_json(&d->conf));
}

static json_t *provider_json(const struct record *r, uint64_t now_ms)
{
	char ip[IP_TEXT_MAX], version[20];

	ip_format(&r->ip, ip);
	snprintf(version, sizeof(version), "%016" PRIx64, r->version);
	return json_pack("{s:s, s:i, s:o, s:s}", "ip", ip, "port", (int)r->port, "ttlSeconds",
		number_json(ttl_left_s(r->expiry_ms, now_ms)), "version", version);
}

static json_t *providers_json(const struct record *records, size_t count, uint64_t now_ms)
{
	json_t *list = json_array();
	int err = 0;

	for (size_t i = 0; i < count; i++)
		err |= json_array_append_new(list, provider_json(&records[i], now_ms));
	return control_whole(list, err);
}

struct control_answer daemon_lookup(void *daemon, const struct control_call *call)
{
	const struct daemon *d = daemon;
	uint8_t bytes[HASH_MAX];
	struct span hash = {bytes, control_bytes(call, "hash", bytes, sizeof(bytes))};
	struct table_key key = table_key_of(hash);
	/* 0 when there is no such parameter. */
	json_int_t cursor = json_integer_value(json_object_get(call->parameters, "cursor"));
	uint64_t now_ms = clock_now().mono_us / 1000;
	struct record page[LOOKUP_PAGE];
	uint32_t next = 0, total = 0;
	char hex[2 * HASH_MAX + 1];

	size_t n = table_page(server_table(d->server), &key, (uint32_t)cursor, LOOKUP_PAGE, page,
		&next, &total, now_ms);
	hex_encode(hash.p, hash.len, hex);
	return control_reply(
		json_pack("{s:s, s:o, s:o, s:o}", "hash", hex, "total", number_json(total),
			"providers", providers_json(page, n, now_ms), "next", number_json(next)));
}

struct control_answer daemon_shut_down(void *daemon, const struct control_call *call)
{
	const struct daemon *d = daemon;

	loop_stop(d->loop, call->asked_by);
	return (struct control_answer){.parameters = NULL};
}

/* ---- Export and import of all records ---- */

/* An import takes many calls, but is logged once a minute. */
#define IMPORT_SAID_US UINT64_C(60000000)

static json_t *next_item(void *state, bool *last)
{
	struct now now = clock_now();

	return export_next(state, last, &now);
}

struct control_answer daemon_export(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	char server[ADDR_TEXT_MAX];
	struct now now = clock_now();

	(void)call;
	addr_format(&d->listeners.addrs[0], server);
	struct export *e = export_new(d->server, d->conf.c.cluster.name, server, &now);
	if (!e)
		return control_reply(NULL);
	return (struct control_answer){.stream = {.next = next_item,
					       .done = export_free,
					       .state = e,
					       .flows = true,
					       .page = export_page}};
}

struct control_answer daemon_import(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	const char *page = json_string_value(json_object_get(call->parameters, "page"));
	bool force = json_is_true(json_object_get(call->parameters, "force")), malformed;
	struct now now = clock_now();
	json_t *reply = import_page(d->server, page, force, &malformed, &now);

	if (malformed)
		return control_invalid("page");
	if (now.mono_us >= d->import_said_us) {
		log_info("importing records, asked by %s", call->asked_by);
		d->import_said_us = now.mono_us + IMPORT_SAID_US;
	}
	return control_reply(reply);
}
