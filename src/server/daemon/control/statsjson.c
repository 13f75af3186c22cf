/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/control/statsjson.h"

#include <stdcountof.h>
#include <stddef.h>

#include "sys/number_json.h"

static const char *const group_names[] = {
	[STATS_GROUP_REQUESTS] = "requests",
	[STATS_GROUP_ANSWERS] = "answers",
	[STATS_GROUP_DROPS] = "drops",
	[STATS_GROUP_EVENTS] = "events",
	[STATS_GROUP_PEER_DROPS] = "peerDrops",
	[STATS_GROUP_CLUSTER] = "cluster",
};

#define GROUPS countof(group_names)

static int set_number(json_t *object, const char *name, uint64_t n)
{
	return json_object_set_new(object, name, number_json(n));
}

static int set_group(json_t *object, size_t group, const uint64_t n[static STATS_COUNT])
{
	json_t *members = json_object();
	int err = 0;

	for (int id = 0; id < STATS_COUNT; id++) {
		const struct stats_info *info = stats_info((enum stats_id)id);
		if (info->group == group)
			err |= set_number(members, info->name, n[id]);
	}
	/* This frees `members` if it fails. */
	return json_object_set_new(object, group_names[group], members) | err;
}

static json_t *control_json(const struct control_counts *c)
{
	return json_pack("{s:o, s:o, s:o, s:o, s:o}", "accepted", number_json(c->accepted),
		"refused", number_json(c->refused), "cutOff", number_json(c->cut_off), "calls",
		number_json(c->calls), "denied", number_json(c->denied));
}

json_t *statsjson_new(const uint64_t n[static STATS_COUNT], const struct table_usage *table,
	const struct watch_usage *watch, const struct control_counts *control)
{
	json_t *object = json_object();
	int err = 0;

	for (size_t group = 0; group < GROUPS; group++)
		err |= set_group(object, group, n);
	err |= json_object_set_new(object, "control", control_json(control));
	err |= set_number(object, "records", table->records);
	err |= set_number(object, "tombstones", table->tombstones);
	err |= set_number(object, "hashes", table->hashes);
	err |= set_number(object, "watchers", watch->watchers);
	err |= set_number(object, "memoryBytes", table->memory);
	return control_whole(object, err);
}
