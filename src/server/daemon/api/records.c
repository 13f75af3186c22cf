/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/api/api.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/hex.h"
#include "core/reply/reply.h"
#include "daemon/control/transfer.h"
#include "daemon/log/log.h"
#include "daemon/persistence.h"
#include "daemon/store/now.h"
#include "sys/number_json.h"
#include "wire/hash.h"

/* The most providers in one reply to Lookup. */
#define LOOKUP_PAGE 256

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

const char *daemon_blocked_by(const struct daemon *d, struct span hash)
{
	struct table_key key = table_key_of(hash);

	if (hash_filter_blocks(&(struct hash_filter){.blocked = d->conf.blocked}, &key))
		return "records.blocked_file";
	if (hash_filter_blocks(&(struct hash_filter){.allowed = d->conf.allowed}, &key))
		return "records.allowed_file";
	return NULL;
}

json_t *daemon_with_block(json_t *reply, const char *setting)
{
	if (!setting)
		return reply;
	return control_whole(reply, json_object_set_new(reply, "blockedBy", json_string(setting)));
}

struct control_answer daemon_lookup(void *daemon, const struct control_call *call)
{
	const struct daemon *d = daemon;
	uint8_t bytes[HASH_MAX];
	struct span hash = {bytes, control_bytes(call, "hash", bytes, sizeof(bytes))};
	struct table_key key = table_key_of(hash);
	/* json_integer_value() returns 0 if the parameter is missing. */
	json_int_t cursor = json_integer_value(json_object_get(call->parameters, "cursor"));
	uint64_t now_ms = clock_now().mono_us / 1000;
	struct record page[LOOKUP_PAGE];
	uint32_t next = 0, total = 0;
	char hex[2 * HASH_MAX + 1];

	size_t n = table_page(server_table(d->server), &key, (uint32_t)cursor, LOOKUP_PAGE, page,
		&next, &total, now_ms);
	hex_encode(hash.p, hash.len, hex);
	json_t *reply = json_pack("{s:s, s:o, s:o, s:o}", "hash", hex, "total", number_json(total),
		"providers", providers_json(page, n, now_ms), "next", number_json(next));
	return control_reply(daemon_with_block(reply, daemon_blocked_by(d, hash)));
}

/* ---- Export and import of all records ---- */

/* An import takes many calls, so log at most one of them per minute. */
#define IMPORT_SAID_US UINT64_C(60000000)

static json_t *next_item(void *state, bool *last)
{
	struct now now = clock_now();

	return export_next(state, last, &now);
}

static enum export_load load_of(void *daemon)
{
	if (!daemon_has_records(daemon))
		return EXPORT_LOADING;
	struct storage_state state = daemon_storage_state(daemon);
	if (state.is_unloaded)
		return EXPORT_NOT_LOADED;
	return state.has_set_aside ? EXPORT_SET_ASIDE : EXPORT_LOADED;
}

struct control_answer daemon_export(void *daemon, const struct control_call *)
{
	struct daemon *d = daemon;
	char server[ADDR_TEXT_MAX];
	struct now now = clock_now();

	addr_format(&d->listeners.addrs[0], server);
	struct export *e = export_new(d->server, d->conf.c.cluster.name, server, &now);
	if (!e)
		return control_reply(NULL);
	export_await_load(e, load_of, d);
	return (struct control_answer){.stream = {.next = next_item,
					       .done = export_free,
					       .state = e,
					       .flows = true,
					       .pauses = export_pauses,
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
