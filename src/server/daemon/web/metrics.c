/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/web/metrics.h"

#include <ctype.h>
#include <stdcountof.h>

#include "base/hex.h"

#define HELP_MAX 256

/* ---- Counters ---- */

/* How the counters of each group are exported. A group with a label is one family, because the sum
 * of its counters has a meaning. In the other groups each counter is its own family, and `name` is
 * the prefix of its name. */
static const struct {
	const char *name, *label, *help;
} groups[] = {
	[STATS_GROUP_REQUESTS] = {"dhtd_requests", "kind", "Requests that were accepted."},
	[STATS_GROUP_ANSWERS] = {"dhtd_answers", "kind", "Datagrams sent to clients."},
	[STATS_GROUP_DROPS] = {"dhtd_dropped_requests", "reason",
		"Datagrams from clients that were dropped or refused."},
	[STATS_GROUP_EVENTS] = {"dhtd_", NULL, NULL},
	[STATS_GROUP_PEER_DROPS] = {"dhtd_cluster_dropped_datagrams", "reason",
		"Datagrams from other servers that were dropped."},
	[STATS_GROUP_CLUSTER] = {"dhtd_cluster_", NULL, NULL},
};

#define GROUPS countof(groups)

/* Writes prefix and the counter's name in snake case: "sentBytes" becomes "sent_bytes". */
static void add_name(char to[static EXPOSITION_NAME_MAX], const char *prefix, const char *name)
{
	size_t len = (size_t)snprintf(to, EXPOSITION_NAME_MAX, "%s", prefix);

	for (; *name && len + 2 < EXPOSITION_NAME_MAX; name++) {
		if (isupper((unsigned char)*name))
			to[len++] = '_';
		to[len++] = (char)tolower((unsigned char)*name);
	}
	to[len] = '\0';
}

/* Turns a counter's help text into a sentence, with a capital letter and a full stop. */
static void make_sentence(char to[static HELP_MAX], const char *help)
{
	snprintf(to, HELP_MAX, "%s.", help);
	to[0] = (char)toupper((unsigned char)to[0]);
}

static void write_group(struct exposition *e, const struct metrics *m, size_t group)
{
	const char *label = groups[group].label;
	char name[EXPOSITION_NAME_MAX], help[HELP_MAX];

	if (label)
		exposition_family(e, EXPOSITION_COUNTER, groups[group].name, groups[group].help);
	for (int id = 0; id < STATS_COUNT; id++) {
		const struct stats_info *info = stats_info((enum stats_id)id);
		if (info->group != group)
			continue;
		if (!label) {
			add_name(name, groups[group].name, info->name);
			make_sentence(help, info->help);
			exposition_family(e, EXPOSITION_COUNTER, name, help);
		}
		exposition_number(e, label, info->name, m->counters[id]);
	}
}

static void write_latency(struct exposition *e, const struct latency_sum *l)
{
	uint64_t count = 0;

	exposition_family(e, EXPOSITION_HISTOGRAM, "dhtd_request_duration_seconds",
		"Request latency, from reading a client's request to sending the reply.");
	for (size_t i = 0; i < LATENCY_BUCKETS; i++) {
		count += l->buckets[i];
		exposition_bucket(e, latency_bound_us(i), count);
	}
	exposition_sum(e, l->sum_us, count);
}

/* ---- Single numbers ---- */

static void write_gauge(struct exposition *e, const char *name, const char *help, uint64_t n)
{
	exposition_family(e, EXPOSITION_GAUGE, name, help);
	exposition_number(e, NULL, NULL, n);
}

static void write_counter(struct exposition *e, const char *name, const char *help, uint64_t n)
{
	exposition_family(e, EXPOSITION_COUNTER, name, help);
	exposition_number(e, NULL, NULL, n);
}

static void write_limit(struct exposition *e, const char *name, const char *help, uint64_t n)
{
	exposition_family(e, EXPOSITION_GAUGE, name, help);
	exposition_limit(e, n);
}

static void write_time(struct exposition *e, const char *name, const char *help, uint64_t us)
{
	exposition_family(e, EXPOSITION_GAUGE, name, help);
	exposition_time(e, NULL, NULL, us);
}

static void write_records(struct exposition *e, const struct metrics *m)
{
	write_gauge(e, "dhtd_records", "Records in the table.", m->table.records);
	write_limit(e, "dhtd_records_limit", "Maximum number of records (records.max_records).",
		m->max_records);
	write_gauge(e, "dhtd_hashes", "Hashes in the table.", m->table.hashes);
	write_gauge(e, "dhtd_tombstones",
		"Tombstones: markers that keep withdrawn records from coming back.",
		m->table.tombstones);
	write_gauge(e, "dhtd_table_memory_bytes", "Memory used by records.", m->table.memory);
	write_limit(e, "dhtd_table_memory_limit_bytes",
		"Memory limit for records (records.max_memory).", m->max_memory);
	write_gauge(e, "dhtd_watchers",
		"Active watches (WANT, WATCH), one for each client and hash.", m->watch.watchers);
}

static void write_storage(struct exposition *e, const struct metrics *m)
{
	const struct storage_state *s = &m->storage;

	write_gauge(e, "dhtd_storage_enabled", "1 if records are stored on the disk, otherwise 0.",
		m->stores);
	write_gauge(e, "dhtd_storage_failing",
		"1 if changes cannot be written to the disk, otherwise 0.", s->why[0] != '\0');
	write_gauge(e, "dhtd_storage_unwritten_partitions",
		"Partitions with changes that are not on the disk yet.", s->waiting);
	write_gauge(e, "dhtd_storage_file_bytes",
		"Size of the state file, which stores the records.", s->file_bytes);
	write_time(e, "dhtd_storage_last_write_seconds", "Duration of the last write to the disk.",
		s->write_us);
}

/* ---- The tracker ---- */

static void write_peers(
	struct exposition *e, const char *name, const char *help, const uint64_t n[static 2])
{
	exposition_family(e, EXPOSITION_GAUGE, name, help);
	exposition_number(e, "family", "ipv4", n[0]);
	exposition_number(e, "family", "ipv6", n[1]);
}

static void write_largest(struct exposition *e, const struct swarms *s, bool seeders)
{
	char hash[2 * TRACKER_HASH_LEN + 1];

	for (size_t i = 0; i < s->largest_count; i++) {
		const struct swarm_size *one = &s->largest[i];
		hex_encode(one->hash, sizeof(one->hash), hash);
		exposition_number(e, "info_hash", hash, seeders ? one->seeders : one->leechers);
	}
}

/* Every tracker exports the numbers of the whole cluster, so queries must use max(), not sum(). */
static void write_tracker(struct exposition *e, const struct swarms *s)
{
	write_gauge(e, "dhtd_tracker_torrents",
		"Torrents with at least one peer, in the whole cluster.", s->torrents);
	write_peers(e, "dhtd_tracker_seeders", "Seeders in the whole cluster.", s->seeders);
	write_peers(e, "dhtd_tracker_leechers", "Leechers in the whole cluster.", s->leechers);
	exposition_family(e, EXPOSITION_GAUGE, "dhtd_tracker_top_seeders",
		"Seeders of the ten torrents with the most peers.");
	write_largest(e, s, true);
	exposition_family(e, EXPOSITION_GAUGE, "dhtd_tracker_top_leechers",
		"Leechers of the ten torrents with the most peers.");
	write_largest(e, s, false);
}

/* ---- The cluster ---- */

/* The member states in the metrics; each member is in exactly one. A stopped member is expected
 * back; a dead one is not. */
enum { ALIVE, SUSPECT, LEAVING, STOPPED, DEAD, STATES };

static const char *const state_names[] = {"alive", "suspect", "leaving", "stopped", "dead"};

static int state_of(const struct member_info *m)
{
	switch (m->state) {
	case PEER_ALIVE: return ALIVE;
	case PEER_SUSPECT: return SUSPECT;
	case PEER_LEAVING: return LEAVING;
	default: return m->stopped ? STOPPED : DEAD;
	}
}

static void write_members(struct exposition *e, const struct census *c)
{
	uint64_t n[STATES] = {};
	char at[ADDR_TEXT_MAX];

	n[c->status.leaving ? LEAVING : ALIVE]++;
	for (size_t i = 0; i < c->count; i++)
		n[state_of(&c->all[i])]++;
	exposition_family(e, EXPOSITION_GAUGE, "dhtd_members",
		"Members of the cluster as this server sees them, itself included.");
	for (int i = 0; i < STATES; i++)
		exposition_number(e, "state", state_names[i], n[i]);
	exposition_family(e, EXPOSITION_GAUGE, "dhtd_member_round_trip_seconds",
		"Round-trip time (RTT) to another member; 0 if it is unknown.");
	for (size_t i = 0; i < c->count && c->count < METRICS_MEMBERS; i++) {
		addr_format(&c->all[i].id, at);
		exposition_time(e, "member", at, c->all[i].rtt_us);
	}
}

static void write_partitions(struct exposition *e, const struct repair_progress *r)
{
	exposition_family(e, EXPOSITION_GAUGE, "dhtd_partitions",
		"Partitions on this server by state: complete, partial (still being copied to it), "
		"or kept (until their new owners have copied them).");
	exposition_number(e, "state", "complete", r->owned - r->partial);
	exposition_number(e, "state", "partial", r->partial);
	exposition_number(e, "state", "kept", r->kept);
}

/* ---- The server itself ---- */

static void write_health(struct exposition *e, const struct metrics *m)
{
	char reasons[HEALTH_TROUBLES][HEALTH_REASON_MAX];

	exposition_family(e, EXPOSITION_INFO, "dhtd_build", "The version of dhtd, in the label.");
	exposition_number(e, "version", PACKAGE_VERSION, 1);
	write_gauge(e, "dhtd_healthy",
		"1 if the server is healthy, 0 if it is degraded (dhtctl status says why).",
		health_reasons(m->health, reasons) == 0);
	write_gauge(e, "dhtd_workers", "Worker threads, which answer requests.", m->workers);
}

static void write_config(struct exposition *e, const struct metrics *m)
{
	write_gauge(e, "dhtd_config_last_reload_successful",
		"1 if the last reload of the configuration succeeded, 0 if it was rejected.",
		!m->reload_failed);
	write_time(e, "dhtd_config_last_reload_success_timestamp_seconds",
		"Time of the last successful load of the configuration, in Unix seconds.",
		m->loaded_ms * 1000);
	write_gauge(e, "dhtd_config_restart_needed_settings",
		"Changed settings that take effect only after a restart.", m->restart_needed);
	exposition_family(e, EXPOSITION_GAUGE, "dhtd_config_listed_hashes",
		"Hashes in records.blocked_file and records.allowed_file.");
	exposition_number(e, "list", "blocked", hashset_count(m->filter.blocked));
	exposition_number(e, "list", "allowed", hashset_count(m->filter.allowed));
}

/* The counters of the control socket and of the HTTP server. */
static void write_askers(struct exposition *e, const struct metrics *m)
{
	const struct control_counts *c = &m->control;

	write_counter(
		e, "dhtd_control_connections", "Connections to the control socket.", c->accepted);
	write_counter(e, "dhtd_control_refused_connections",
		"Connections to the control socket that were refused, mostly at the connection "
		"limit.",
		c->refused);
	write_counter(e, "dhtd_control_cut_off_connections",
		"Connections to the control socket that were closed to enforce a limit.",
		c->cut_off);
	write_counter(
		e, "dhtd_control_calls", "Method calls received on the control socket.", c->calls);
	write_counter(e, "dhtd_control_denied_calls",
		"Method calls on the control socket that were denied permission.", c->denied);
	write_counter(e, "dhtd_http_requests", "HTTP requests for metrics and the status page.",
		m->web_requests);
	write_counter(e, "dhtd_http_refused_requests",
		"HTTP requests refused because the request queue was full.", m->web_refused);
}

/* The standard process metrics, under the names that Prometheus' client libraries use. */
static void write_process(struct exposition *e, const struct metrics *m)
{
	const struct own_process *p = &m->process;

	exposition_family(e, EXPOSITION_COUNTER, "process_cpu_seconds",
		"User and system CPU time of the process, in seconds.");
	exposition_time(e, NULL, NULL, p->cpu_us);
	write_gauge(e, "process_resident_memory_bytes",
		"Resident memory (RSS) of the process, in bytes.", p->memory_bytes);
	write_gauge(e, "process_open_fds", "Open file descriptors.", p->files);
	write_gauge(e, "process_max_fds", "Maximum number of open file descriptors.", p->files_max);
	write_time(e, "process_start_time_seconds", "Start time of the process, in Unix seconds.",
		m->started_ms * 1000);
}

char *metrics_text(const struct metrics *m, enum exposition_form form, size_t *length)
{
	struct exposition e;

	if (exposition_open(&e, form) != 0)
		return NULL;
	write_health(&e, m);
	for (size_t group = 0; group < GROUPS; group++)
		write_group(&e, m, group);
	write_latency(&e, &m->latency);
	write_records(&e, m);
	write_tracker(&e, &m->swarms);
	write_storage(&e, m);
	write_members(&e, m->census);
	write_partitions(&e, &m->census->status.repair);
	write_config(&e, m);
	write_askers(&e, m);
	write_process(&e, m);
	return exposition_close(&e, length);
}
