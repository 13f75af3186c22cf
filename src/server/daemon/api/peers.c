/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/api/api.h"

#include <stdlib.h>

#include "base/err.h"
#include "base/hex.h"
#include "daemon/cluster/members.h"
#include "daemon/control/placement.h"
#include "daemon/log/log.h"
#include "daemon/store/now.h"

/* ---- Queries ---- */

struct control_answer daemon_no_cluster(void)
{
	return control_refuse(CONTROL_REFUSED, "set cluster.seeds and cluster.key_file",
		"this server is in no cluster");
}

struct control_answer daemon_list_partitions(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	const json_t *wanted = json_object_get(call->parameters, "count");
	/* json_integer_value() returns 0 if the parameter is missing. */
	uint32_t first = (uint32_t)json_integer_value(json_object_get(call->parameters, "first"));
	uint32_t count = json_is_integer(wanted) ? (uint32_t)json_integer_value(wanted)
	                                         : PLACEMENT_ROWS;
	struct addr self = conf_self(&d->conf.c).peer;
	struct view *v;

	if (d->cluster) {
		v = placement_copy(cluster_view(cluster_thread_lock(d->cluster)));
		cluster_thread_unlock(d->cluster);
	} else {
		v = placement_alone(&self);
	}
	if (!v)
		return control_reply(NULL);
	json_t *reply = placement_json(
		v, d->cluster ? server_parts(d->server) : NULL, first, count);
	view_free(v);
	return control_reply(reply);
}

struct asked {
	struct daemon *daemon;
	uint64_t question;
	const char *blocked_by;
	char hash[2 * HASH_MAX + 1];
};

/* Returns the result of the Explain query, or NULL while replies of other servers are
 * outstanding. */
static json_t *next_explained(void *state, bool *last)
{
	const struct asked *a = state;
	struct explanation found;

	*last = true;
	struct cluster *c = cluster_thread_lock(a->daemon->cluster);
	bool over = explain_look(cluster_explain(c), a->question, &found);
	cluster_thread_unlock(a->daemon->cluster);
	return over ? daemon_with_block(placement_explained(a->hash, &found), a->blocked_by) : NULL;
}

static void end_explain(void *state)
{
	struct asked *a = state;

	explain_end(cluster_explain(cluster_thread_lock(a->daemon->cluster)), a->question);
	cluster_thread_unlock(a->daemon->cluster);
	free(a);
}

struct control_answer daemon_explain(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	uint8_t bytes[HASH_MAX];
	struct span hash = {bytes, control_bytes(call, "hash", bytes, sizeof(bytes))};
	const char *blocked_by = daemon_blocked_by(d, hash);

	if (!d->cluster && blocked_by)
		return control_refuse(CONTROL_REFUSED, "change the list, then run dhtctl reload",
			"this server is in no cluster, and its %s blocks this hash", blocked_by);
	if (!d->cluster)
		return daemon_no_cluster();
	struct asked *a = malloc(sizeof(*a));
	if (!a)
		return control_reply(NULL);
	a->daemon = d;
	a->blocked_by = blocked_by;
	hex_encode(hash.p, hash.len, a->hash);
	struct cluster *c = cluster_thread_lock(d->cluster);
	struct now now = clock_now();
	int err = explain_start(cluster_explain(c), cluster_view(c), hash, &now, &a->question);
	cluster_thread_unlock(d->cluster);
	if (err == 0)
		return (struct control_answer){
			.stream = {.next = next_explained, .done = end_explain, .state = a}};
	free(a);
	return control_refuse(CONTROL_REFUSED, "try again",
		"%d explain requests are already in progress", EXPLAIN_MAX);
}

/* ---- Changes ---- */

static struct control_answer set_leaving(
	struct daemon *d, const struct control_call *call, bool leaving)
{
	if (!d->cluster)
		return daemon_no_cluster();
	const struct census *c = daemon_census(d);
	if (leaving && c->storing <= 1 + census_leaving(c))
		return control_refuse(CONTROL_REFUSED,
			census_leaving(c) > 0 ? "all other members are being drained too" : NULL,
			"no other member can take over this server's records");
	struct cluster *cluster = cluster_thread_lock(d->cluster);
	bool changed = cluster_status(cluster).leaving != leaving;
	cluster_set_leaving(cluster, leaving);
	cluster_thread_unlock(d->cluster);
	if (changed)
		log_event(LOG_EVENT_DRAIN, NULL, "%s, asked by %s",
			leaving ? "draining: handing this server's records to the others"
				: "drain cancelled: this server owns partitions again",
			call->asked_by);
	c = daemon_census(d);
	return control_reply(json_pack("{s:b, s:o, s:b}", "drained", (int)c->drained, "partitions",
		census_partitions(c), "changed", (int)changed));
}

struct control_answer daemon_drain(void *daemon, const struct control_call *call)
{
	return set_leaving(daemon, call, true);
}

struct control_answer daemon_undrain(void *daemon, const struct control_call *call)
{
	return set_leaving(daemon, call, false);
}

/* Parses the parameter "address", which must be another server's. The returned answer has `error`
 * set on failure. */
static struct control_answer parse_peer(
	const struct daemon *d, const struct control_call *call, struct addr *id)
{
	const char *text = json_string_value(json_object_get(call->parameters, "address"));
	struct addr self = conf_self(&d->conf.c).peer;

	if (!d->cluster)
		return daemon_no_cluster();
	if (addr_parse(text, (uint16_t)d->conf.c.listen.peer_port, id) != 0)
		return control_invalid("address");
	if (addr_equal(id, &self))
		return control_refuse(CONTROL_REFUSED, "dhtctl peers lists the others",
			"this is the address of the server that you are talking to");
	return (struct control_answer){.error = NULL};
}

/* Returns the member's enum peer_state, or 0 if it is not a member. */
static uint8_t state_of(const struct census *c, const struct addr *id)
{
	for (size_t i = 0; i < c->count; i++)
		if (addr_equal(&c->all[i].id, id))
			return c->all[i].state;
	return 0;
}

struct control_answer daemon_add_peer(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	struct addr self = conf_self(&d->conf.c).peer, id;
	struct control_answer refusal = parse_peer(d, call, &id);
	char at[ADDR_TEXT_MAX];

	if (refusal.error)
		return refusal;
	/* A server has one address, so it can send to addresses of the same family only. */
	if (ip_is_v4(&self.ip) != ip_is_v4(&id.ip)) {
		addr_describe(&self, at);
		return control_refuse(CONTROL_REFUSED, "all members have addresses of one family",
			"this server is %s and sends to no %s address", at,
			ip_is_v4(&id.ip) ? "IPv4" : "IPv6");
	}
	uint8_t was = state_of(daemon_census(d), &id);
	int err = members_add(cluster_members(cluster_thread_lock(d->cluster)), &id);
	cluster_thread_unlock(d->cluster);
	if (err == DHT_EFULL)
		return control_refuse(
			CONTROL_REFUSED, NULL, "too many invitations to join are pending");
	if (err)
		return control_invalid("address");
	addr_format(&id, at);
	if (!was || was == PEER_DEAD)
		log_info("asking %s to join, asked by %s", at, call->asked_by);
	json_t *reply = json_pack("{s:s}", "address", at);
	if (was)
		json_object_set_new(reply, "member", json_string(census_state_name(was)));
	return control_reply(reply);
}

struct control_answer daemon_drop_peer(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	struct addr id;
	struct control_answer refusal = parse_peer(d, call, &id);
	char at[ADDR_TEXT_MAX];

	if (refusal.error)
		return refusal;
	addr_format(&id, at);
	bool dead = state_of(daemon_census(d), &id) == PEER_DEAD;
	struct members *members = cluster_members(cluster_thread_lock(d->cluster));
	struct now now = clock_now();
	int err = members_drop(members, &id, &now);
	cluster_thread_unlock(d->cluster);
	if (err)
		return control_refuse(
			CONTROL_NOT_FOUND, "dhtctl peers lists them", "%s is no member", at);
	log_info("%s %s, asked by %s", at,
		dead ? "is forgotten" : "will be probed once more, and forgotten unless it replies",
		call->asked_by);
	return control_reply(json_pack("{s:s, s:b}", "address", at, "forgotten", (int)dead));
}
