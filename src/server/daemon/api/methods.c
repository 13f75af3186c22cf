/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/api/api.h"

#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>

#include "daemon/control/placement.h"
#include "daemon/log/log.h"
#include "daemon/log/log_json.h"
#include "daemon/reload.h"
#include "sys/number_json.h"
#include "wire/hash.h"

/* The most bytes of entries in one GetLog reply; older entries are left out. The 4096 bytes are for
 * the rest of the reply. */
#define LOG_BYTES_MAX (CONTROL_OUT_MAX - 4096)

/* ---- The log ---- */

/* Returns the parameter "level", `otherwise` if it is absent, or a negative value if it is
 * invalid. */
static int level_of(const struct control_call *call, enum log_level otherwise)
{
	const char *name = json_string_value(json_object_get(call->parameters, "level"));

	return name ? log_level_parse(name) : (int)otherwise;
}

static void say_level(enum log_level level, enum log_level before, const struct control_call *call)
{
	const char *name = log_level_names[level];
	char uid[24];

	snprintf(uid, sizeof(uid), "%" PRIu64, (uint64_t)call->peer->uid);
	struct log_field fields[] = {{"DHT_LEVEL", name}, {"DHT_UID", uid}, {NULL, NULL}};
	log_event(LOG_EVENT_LOG_LEVEL, fields, "log level %s (was %s), asked by %s", name,
		log_level_names[before], call->asked_by);
}

static struct control_answer set_log_level(void *, const struct control_call *call)
{
	enum log_level before = log_get_level();
	int level = level_of(call, before);

	if (level < 0)
		return control_invalid("level");
	/* Log the change while the more verbose of the old and new levels is in effect. */
	if ((enum log_level)level > before)
		log_set_level((enum log_level)level);
	say_level((enum log_level)level, before, call);
	log_set_level((enum log_level)level);
	return control_reply(json_pack(
		"{s:s, s:s}", "level", log_level_names[level], "before", log_level_names[before]));
}

static size_t size_of(const json_t *entry)
{
	return json_dumpb(entry, NULL, 0, JSON_COMPACT) + 1;
}

/* Appends the entries of the log's ring buffer to list, the newest that fit. Returns 0 or -1. */
static int collect_log(json_t *list)
{
	uint64_t sequence = 0, lost, newest = log_newest();
	size_t bytes = 0;
	struct log_line line;

	while (sequence < newest && log_read(&sequence, LOG_LEVEL_DEBUG, &line, &lost)) {
		json_t *entry = log_json(&line);
		bytes += size_of(entry);
		if (json_array_append_new(list, entry) != 0)
			return -1;
		while (bytes > LOG_BYTES_MAX) {
			bytes -= size_of(json_array_get(list, 0));
			json_array_remove(list, 0);
		}
	}
	return 0;
}

static struct control_answer get_log(void *, const struct control_call *)
{
	json_t *list = json_array();
	int err = collect_log(list);

	return control_reply(json_pack("{s:o}", "entries", control_whole(list, err)));
}

struct monitor {
	uint64_t sequence;
	enum log_level level;
	uint64_t lost; /* lost entries that the client has not been told of yet */
};

static json_t *next_entry(void *state, bool *last)
{
	struct monitor *m = state;
	struct log_line line;
	uint64_t lost = 0;
	bool found = log_read(&m->sequence, m->level, &line, &lost);

	*last = false;
	m->lost += lost;
	if (!found)
		return NULL;
	json_t *item = json_pack(
		"{s:o, s:o}", "entry", log_json(&line), "lost", number_json(m->lost));
	m->lost = item ? 0 : m->lost + 1;
	return item;
}

static struct control_answer monitor(void *, const struct control_call *call)
{
	int level = level_of(call, LOG_LEVEL_INFO);

	if (level < 0)
		return control_invalid("level");
	struct monitor *m = malloc(sizeof(*m));
	if (!m)
		return control_reply(NULL);
	*m = (struct monitor){.sequence = log_newest(), .level = (enum log_level)level};
	return (struct control_answer){.stream = {.next = next_entry, .done = free, .state = m}};
}

/* ---- The table of methods ---- */

static const struct control_method methods[] = {
	{"GetStatus", CONTROL_READ, .run = daemon_status},
	{"GetStats", CONTROL_READ, .run = daemon_stats},
	{"GetMetrics", CONTROL_READ, .run = daemon_get_metrics},
	{"ListPeers", CONTROL_READ, .run = daemon_list_peers},
	{"ListPartitions", CONTROL_READ, .run = daemon_list_partitions,
		.params = {{"first", CONTROL_NUMBER, .optional = true, .max = TABLE_PARTITIONS - 1},
			{"count", CONTROL_NUMBER, .optional = true, .max = PLACEMENT_ROWS}}},
	{"Lookup", CONTROL_READ, .run = daemon_lookup,
		.params = {{"hash", CONTROL_HEX, .min = 1, .max = HASH_MAX},
			{"cursor", CONTROL_NUMBER, .optional = true, .max = UINT32_MAX}}},
	{"Explain", CONTROL_READ, .run = daemon_explain,
		.params = {{"hash", CONTROL_HEX, .min = 1, .max = HASH_MAX}}},
	{"GetConfig", CONTROL_READ, .run = daemon_get_config},
	{"Reload", CONTROL_CHANGE, .run = daemon_reload,
		.params = {{"dryRun", CONTROL_FLAG, .optional = true}}},
	{"Shutdown", CONTROL_CHANGE, .run = daemon_shut_down},
	{"ListKeys", CONTROL_READ, .run = daemon_list_keys},
	{"GetKeyFile", CONTROL_OWN, .run = daemon_get_key_file},
	{"AddKey", CONTROL_CHANGE, .run = daemon_add_key,
		.params = {{"key", CONTROL_HEX, .min = SEAL_KEY_LEN, .max = SEAL_KEY_LEN}}},
	{"UseKey", CONTROL_CHANGE, .run = daemon_use_key,
		.params = {{"id", CONTROL_HEX, .min = 1, .max = 1}}},
	{"RemoveKey", CONTROL_CHANGE, .run = daemon_remove_key,
		.params = {{"id", CONTROL_HEX, .min = 1, .max = 1}}},
	{"Drain", CONTROL_CHANGE, .run = daemon_drain},
	{"Undrain", CONTROL_CHANGE, .run = daemon_undrain},
	{"AddPeer", CONTROL_CHANGE, .run = daemon_add_peer,
		.params = {{"address", .type = CONTROL_TEXT}}},
	{"DropPeer", CONTROL_CHANGE, .run = daemon_drop_peer,
		.params = {{"address", .type = CONTROL_TEXT}}},
	{"SetLogLevel", CONTROL_CHANGE, .run = set_log_level,
		.params = {{"level", .type = CONTROL_TEXT}}},
	{"GetLog", CONTROL_READ, .run = get_log},
	{"Monitor", CONTROL_READ, .needs_more = true, .run = monitor,
		.params = {{"level", CONTROL_TEXT, .optional = true}}},
	{"Export", CONTROL_READ, .needs_more = true, .run = daemon_export},
	{"Import", CONTROL_CHANGE, .run = daemon_import,
		.params = {{"page", .type = CONTROL_TEXT},
			{"force", CONTROL_FLAG, .optional = true}}},
};

static const unsigned char description[] = {
#embed "org.dht.Control.varlink" suffix(, 0)
};

const struct control_interface daemon_interface = {
	.name = "org.dht.Control",
	.description = (const char *)description,
	.methods = methods,
	.method_count = countof(methods),
};
