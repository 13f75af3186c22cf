/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/placement.h"

#include <inttypes.h>
#include <string.h>

#include "core/reply/reply.h"
#include "daemon/control/census.h"
#include "daemon/control/control.h"

struct view *placement_copy(const struct view *v)
{
	struct view *copy = view_new(v->slots, v->row_len);

	if (!copy)
		return NULL;
	copy->self = v->self;
	copy->replicas = v->replicas;
	memcpy(copy->members, v->members, v->slots * sizeof(v->members[0]));
	memcpy(copy->rows, v->rows, (size_t)TABLE_PARTITIONS * v->row_len * sizeof(v->rows[0]));
	return copy;
}

struct view *placement_alone(const struct addr *self)
{
	struct view *v = view_new(1, RING_ROW_MAX);

	if (!v)
		return NULL;
	v->replicas = 1;
	v->members[0].id = *self;
	return v;
}

static enum partition_state state_of(const struct partition_states *parts, uint32_t partition)
{
	return parts ? partition_state_get(parts, partition) : PARTITION_COMPLETE;
}

/* Counts this server's partitions by how complete its copy is. Those that it still has a copy of,
 * but does not own, are counted as "kept". */
static json_t *own_json(const struct view *v, const struct partition_states *parts)
{
	int states[PARTITION_COMPLETE + 1] = {}, kept = 0;

	for (uint32_t i = 0; i < TABLE_PARTITIONS; i++) {
		enum partition_state state = state_of(parts, i);
		if (state == PARTITION_NONE || view_owns(v, i, v->self))
			states[state]++;
		else
			kept++;
	}
	return json_pack("{s:i, s:i, s:i, s:i}", "none", states[PARTITION_NONE], "partial",
		states[PARTITION_PARTIAL], "complete", states[PARTITION_COMPLETE], "kept", kept);
}

static json_t *servers_json(const struct view *v)
{
	int owned[RING_SLOTS] = {}, err = 0;
	json_t *list = json_array();
	char ip[IP_TEXT_MAX];

	for (uint32_t i = 0; i < TABLE_PARTITIONS; i++)
		for (uint32_t k = 0; k < view_owner_count(v, i); k++)
			owned[view_row(v, i)[k]]++;
	for (uint16_t i = 0; i < v->slots; i++) {
		const struct addr *id = &v->members[i].id;
		if (id->port == 0 || (owned[i] == 0 && i != v->self))
			continue;
		ip_format(&id->ip, ip);
		err |= json_array_append_new(
			list, json_pack("{s:s, s:i, s:i, s:b}", "address", ip, "port",
				      (int)id->port, "partitions", owned[i], "self", i == v->self));
	}
	return control_whole(list, err);
}

static json_t *row_json(
	const struct view *v, const struct partition_states *parts, uint32_t partition)
{
	static const char *const names[] = {[PARTITION_NONE] = "none",
		[PARTITION_PARTIAL] = "partial",
		[PARTITION_COMPLETE] = "complete"};
	json_t *owners = json_array();
	char at[ADDR_TEXT_MAX];
	int err = 0;

	for (uint32_t i = 0; i < view_owner_count(v, partition); i++) {
		addr_format(&v->members[view_row(v, partition)[i]].id, at);
		err |= json_array_append_new(owners, json_string(at));
	}
	return json_pack("{s:i, s:s, s:o}", "partition", (int)partition, "state",
		names[state_of(parts, partition)], "owners", control_whole(owners, err));
}

json_t *placement_json(
	const struct view *v, const struct partition_states *parts, uint32_t first, uint32_t count)
{
	uint32_t rest = TABLE_PARTITIONS - first,
		 max = rest < PLACEMENT_ROWS ? rest : PLACEMENT_ROWS;
	uint32_t next = first + (count < max ? count : max);
	json_t *rows = json_array();
	int err = 0;

	for (uint32_t i = first; i < next; i++)
		err |= json_array_append_new(rows, row_json(v, parts, i));
	return json_pack("{s:i, s:i, s:o, s:o, s:o, s:i}", "total", TABLE_PARTITIONS, "replicas",
		(int)v->replicas, "own", own_json(v, parts), "servers", servers_json(v),
		"partitions", control_whole(rows, err), "next",
		next < TABLE_PARTITIONS ? (int)next : 0);
}

/* ---- One hash ---- */

static json_t *version_json(uint64_t version)
{
	return version ? json_sprintf("%016" PRIx64, version) : json_null();
}

static json_t *replica_json(const struct explain_replica *r)
{
	char ip[IP_TEXT_MAX];

	ip_format(&r->id.ip, ip);
	return json_pack("{s:s, s:i, s:s, s:b, s:b, s:b, s:b, s:o, s:o*, s:o, s:o}", "address", ip,
		"port", (int)r->id.port, "state", census_state_name(r->state), "self", (int)r->self,
		"owner", (int)r->owner, "answered", (int)r->answered, "complete", (int)r->complete,
		"providers", json_integer(r->providers), "leechers",
		r->leechers ? json_integer(r->leechers) : NULL, "version", version_json(r->version),
		"ttlSeconds", json_integer(ttl_left_s(r->left_ms, 0)));
}

json_t *placement_explained(const char *hash, const struct explanation *x)
{
	json_t *list = json_array();
	int err = 0;

	for (size_t i = 0; i < x->count; i++)
		err |= json_array_append_new(list, replica_json(&x->replicas[i]));
	return json_pack("{s:s, s:i, s:o}", "hash", hash, "partition", (int)x->partition,
		"replicas", control_whole(list, err));
}
