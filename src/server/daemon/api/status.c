/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/api/api.h"

#include <stdcountof.h>
#include <unistd.h>

#include "daemon/cluster/members.h"
#include "daemon/cluster/statistics.h"
#include "daemon/conf/conf_json.h"
#include "daemon/control/statsjson.h"
#include "daemon/health.h"
#include "daemon/log/log.h"
#include "daemon/store/now.h"
#include "sys/number_json.h"
#include "sys/text_json.h"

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

static const char *unloaded_note(const struct storage_state *stored)
{
	if (!stored->is_unloaded || !stored->why[0])
		return "";
	return "any stored records are not loaded, and stay untouched on the disk; a restart loses "
	       "the changes that are made meanwhile";
}

/* Returns the status's notes: things worth knowing that do not make the server degraded. */
static json_t *notes_json(const struct daemon *d)
{
	char missing[HEALTH_FAULT_MAX], unmet[HEALTH_FAULT_MAX], seeds[SEEDS_FAULT_MAX];
	const char *unread = health_counts(&d->health, HEALTH_UNREAD) ? "" : d->unread;
	const char *notes[] = {unloaded_note(&d->stored), missing, unmet, unread, seeds};
	json_t *list = json_array();
	int err = 0;

	census_note(&d->census, missing);
	census_note_unmet(&d->census, unmet);
	seeds_fault(d->seeds, seeds);
	for (size_t i = 0; i < countof(notes); i++)
		if (notes[i][0])
			err |= json_array_append_new(list, text_json(notes[i]));
	return control_whole(list, err);
}

/* Returns the status fields about this server's membership and partitions. */
static json_t *place_json(const struct census *c)
{
	return json_pack("{s:i, s:i, s:b, s:b, s:b, s:b, s:o}", "members", (int)c->status.members,
		"known", (int)c->known, "starting", (int)c->starting, "settled",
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

/* Returns the status fields about the records, the storage and the process. */
static json_t *course_json(const struct daemon *d, uint64_t now_us)
{
	struct table_usage usage = table_usage(server_table(d->server));

	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:i, s:i, s:s, s:s, s:o, s:O}", "records",
		number_json(usage.records), "hashes", number_json(usage.hashes), "memoryBytes",
		number_json(usage.memory), "storage", storage_json(d), "requestsPerSecond",
		number_json(d->rate), "uptimeSeconds",
		number_json((now_us - d->start_us) / 1000000), "workers", (int)d->worker_count,
		"processId", (int)getpid(), "version", PACKAGE_VERSION, "logLevel",
		log_level_names[log_get_level()], "configFile", text_json(d->conf.src.main_file),
		"restartNeeded", d->restart_needed);
}

static json_t *url_json(const char *scheme, const struct addr *at, const char *path)
{
	char text[ADDR_TEXT_MAX];

	addr_format(at, text);
	return at->port ? json_sprintf("%s://%s%s", scheme, text, path) : json_null();
}

/* Returns the tracker's announce URL and the status page's URL. */
static json_t *urls_json(const struct daemon *d)
{
	const struct config *c = &d->conf.c;
	const struct ip *own = &d->listeners.addrs[0].ip;
	struct addr page = web_address(d->web);
	struct addr tracker = {.ip = d->listeners.addrs[0].ip,
		.port = c->tracker.enabled ? (uint16_t)c->tracker.port : 0};

	/* A browser cannot connect to a wildcard, so show the server's own address. */
	if (ip_is_unspecified(&page.ip) && ip_is_v4(&page.ip) == ip_is_v4(own))
		page.ip = *own;
	return json_pack("{s:o, s:o}", "tracker", url_json("udp", &tracker, "/announce"), "page",
		url_json("http", &page, "/"));
}

struct control_answer daemon_status(void *daemon, const struct control_call *)
{
	struct daemon *d = daemon;
	uint64_t now_us = clock_now().mono_us;
	char address[IP_TEXT_MAX];

	/* Check again, so that the reply includes what has happened since the last tick. */
	daemon_check_health(d);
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
	for (size_t i = 0; i < countof(more); i++) {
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

struct control_answer daemon_stats(void *daemon, const struct control_call *)
{
	uint64_t n[STATS_COUNT];

	daemon_read_counters(daemon, n);
	return control_reply(stats_json(daemon, n));
}

/* Returns the member list as JSON, as of the last daemon_census(). */
static json_t *peers_json(const struct daemon *d)
{
	json_t *reply = census_peers(&d->census);
	char fault[SEEDS_FAULT_MAX];

	seeds_fault(d->seeds, fault);
	if (fault[0])
		json_object_set_new(reply, "seedFault", text_json(fault));
	return reply;
}

struct control_answer daemon_list_peers(void *daemon, const struct control_call *)
{
	daemon_census(daemon);
	return control_reply(peers_json(daemon));
}

json_t *daemon_overview(struct daemon *d, json_t *latency)
{
	/* Call this first: it refreshes d->census and d->counted, which the rest uses. */
	json_t *status = daemon_status(d, NULL).parameters;

	return json_pack("{s:o, s:o, s:o, s:o}", "status", status, "peers", peers_json(d), "stats",
		stats_json(d, d->counted), "latency", latency);
}

struct control_answer daemon_get_config(void *daemon, const struct control_call *)
{
	const struct daemon *d = daemon;

	return control_reply(conf_json(&d->conf));
}

struct control_answer daemon_shut_down(void *daemon, const struct control_call *call)
{
	const struct daemon *d = daemon;

	loop_stop(d->loop, call->asked_by);
	return (struct control_answer){.parameters = NULL};
}
