/* SPDX-License-Identifier: BSD-2-Clause */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/err.h"
#include "base/saturate.h"
#include "core/coordinate/coordinate.h"
#include "core/coordinate/latest.h"
#include "core/reply/reply.h"
#include "core/reply/save.h"
#include "core/serve/handlers.h"
#include "core/state/apply.h"
#include "core/subscribe/subscriptions.h"
#include "wire/list.h"

/* Extra memory while records are loaded: two regions for each block size (pool.h). */
#define RESTORE_SPARE (UINT64_C(2) << 20)

/* How long a reported change is remembered, to recognise repeats. Within this time it reaches all
 * owners, and from them all servers with watchers. */
#define TOLD_WINDOW_MS 60000

/* Derives a secret for one part of the server, so that nothing learnt about one part helps against
 * another. */
static uint8_t *derive(const struct server_seed *seed, const char *part, uint8_t out[static 16])
{
	crypto_generichash(
		out, 16, (const uint8_t *)part, strlen(part), seed->secret, sizeof(seed->secret));
	return out;
}

static void assert_policy(const struct policy *p)
{
	assert(p->max_datagram >= LANE_DATAGRAM_MIN && p->max_datagram <= MSG_DATAGRAM_MAX);
	assert(p->ttl_s != 0 && p->max_ttl_s != 0);
	assert(p->name);
}

/* Creates a lane. The one with index == lanes belongs to the cluster's thread. */
static struct lane *lane_new(
	struct server *s, const struct server_seed *seed, uint32_t index, uint32_t lanes)
{
	size_t align = alignof(struct lane);
	struct lane *l = aligned_alloc(align, (sizeof(*l) + align - 1) / align * align);

	if (!l)
		return NULL;
	memset(l, 0, offsetof(struct lane, distinct));
	l->server = s;
	l->index = index;
	l->stream.index = (uint16_t)(index < lanes ? index + 1 : 0);
	rng_init(&l->rng, seed->random + index);
	proof_tokens_init(&l->tokens, &s->cookies);
	proof_tokens_init(&l->connections, &s->connections);
	l->ip_mix[0] = rng_u64(&l->rng) | 1;
	l->ip_mix[1] = rng_u64(&l->rng) | 1;
	return l;
}

static void lane_free(struct lane *l)
{
	if (!l)
		return;
	coordinator_free(l->coordinator);
	subscriptions_free(l->subscriptions);
	sodium_memzero(&l->tokens, sizeof(l->tokens));
	sodium_memzero(&l->connections, sizeof(l->connections));
	free(l);
}

static bool make_parts(struct server *s, const struct policy *policy,
	const struct server_seed *seed, const struct now *now)
{
	uint8_t secret[16];
	uint64_t salt;

	s->table = table_new(&policy->limits, derive(seed, "table", secret), now_mono_ms(now));
	s->watch = watch_new(derive(seed, "watch", secret));
	s->limit = limit_new(derive(seed, "limit", secret));
	s->carried_out = recent_new(derive(seed, "carried out", secret), MSG_REPEAT_WINDOW_MS);
	s->told = recent_new(derive(seed, "told", secret), TOLD_WINDOW_MS);
	derive(seed, "interest", s->subscriptions_secret);
	s->macs = recent_new(derive(seed, "macs", secret), AUTH_SEEN_MS);
	derive(seed, "versions", secret);
	memcpy(&salt, secret, sizeof(salt));
	version_clock_init(&s->clock, salt);
	sodium_memzero(secret, sizeof(secret));
	return s->table && s->watch && s->limit && s->carried_out && s->told && s->macs;
}

static bool make_lanes(struct server *s, const struct server_seed *seed, uint32_t lanes)
{
	s->lanes = calloc(lanes, sizeof(*s->lanes));
	if (!s->lanes)
		return false;
	for (s->lane_count = 0; s->lane_count < lanes; s->lane_count++) {
		struct lane *l = lane_new(s, seed, s->lane_count, lanes);
		if (!l)
			return false;
		s->lanes[s->lane_count] = l;
	}
	s->cluster_lane = lane_new(s, seed, lanes, lanes);
	return s->cluster_lane != NULL;
}

struct server *server_new(const struct policy *policy, const struct server_seed *seed,
	uint32_t lanes, const struct now *now)
{
	struct server *s = calloc(1, sizeof(*s));

	assert(lanes != 0 && lanes <= SERVER_LANES_MAX);
	assert_policy(policy);
	if (!s)
		return NULL;
	atomic_init(&s->policy, policy);
	s->start_us = now->mono_us;
	proof_init(&s->cookies, seed->cookies);
	proof_init(&s->connections, seed->connections);
	if (!make_parts(s, policy, seed, now) || !make_lanes(s, seed, lanes)) {
		server_free(s);
		return NULL;
	}
	table_set_filter(s->table, &policy->filter);
	return s;
}

void server_free(struct server *s)
{
	if (!s)
		return;
	server_forget_changes(s);
	for (uint32_t i = 0; i < s->lane_count; i++)
		lane_free(s->lanes[i]);
	free(s->lanes);
	lane_free(s->cluster_lane);
	recent_free(s->macs);
	recent_free(s->told);
	latest_free(s->latest);
	recent_free(s->carried_out);
	limit_free(s->limit);
	watch_free(s->watch);
	table_free(s->table);
	sodium_memzero(&s->cookies, sizeof(s->cookies));
	sodium_memzero(&s->connections, sizeof(s->connections));
	free(s);
}

void server_set_cookies(struct server *s, const uint8_t master[static 32], const struct now *now)
{
	proof_change(&s->cookies, master, now_mono_ms(now));
}

void server_set_connections(
	struct server *s, const uint8_t master[static 32], const struct now *now)
{
	proof_change(&s->connections, master, now_mono_ms(now));
}

/* Records that fitted before a restart must fit again, although they may take a little more
 * memory. */
uint64_t server_restored_max(const struct policy *p)
{
	uint64_t max = p->limits.max_memory;

	if (p->max_restored || !max)
		return p->max_restored;
	return max + max / 8 + RESTORE_SPARE;
}

void server_restoring(struct server *s, int more)
{
	spin_lock(&s->limiting);
	const struct policy *policy = atomic_load(&s->policy);
	const struct table_limits restoring = {
		.max_memory = server_restored_max(policy),
		.grave_ms = policy->limits.grave_ms,
	};
	s->restoring += more;
	atomic_store(&s->has_default_limit, policy->max_restored != 0);
	table_set_limits(s->table, s->restoring ? &restoring : &policy->limits);
	spin_unlock(&s->limiting);
}

void server_set_policy(struct server *s, const struct policy *policy)
{
	assert_policy(policy);
	atomic_store(&s->policy, policy);
	table_set_filter(s->table, &policy->filter);
	server_restoring(s, 0);
}

int server_join(struct server *s, struct seal *seal, const struct view *view, uint64_t random)
{
	s->latest = latest_new();
	if (!s->latest)
		return DHT_ENOMEM;
	for (uint32_t i = 0; i < s->lane_count; i++) {
		struct lane *l = s->lanes[i];
		l->coordinator = coordinator_new(l, random + 2 * i);
		l->subscriptions = subscriptions_new(l, random + 2 * i + 1);
		if (!l->coordinator || !l->subscriptions)
			return DHT_ENOMEM;
	}
	s->seal = seal;
	atomic_store(&s->view, view);
	return 0;
}

struct partition_states *server_parts(struct server *s)
{
	return &s->parts;
}

struct lane *server_cluster_lane(struct server *s)
{
	return s->cluster_lane;
}

void lane_set_arrival(struct lane *l, struct arrival a)
{
	l->arrival = a;
}

void server_set_clock_lead(struct server *s, uint64_t ms)
{
	atomic_store(&s->clock_lead_ms, ms);
}

bool server_lacks_memory(const struct server *s)
{
	return atomic_load(&s->refused_for_memory);
}

bool server_is_ahead(const struct server *s, const struct now *now)
{
	return lane_version_ahead(atomic_load(&s->clock.last), now);
}

void server_shut_down(struct server *s)
{
	atomic_store_explicit(&s->shutting_down, true, memory_order_relaxed);
}

struct lane *server_lane(struct server *s, uint32_t i)
{
	assert(i < s->lane_count);
	return s->lanes[i];
}

struct stats *lane_stats(struct lane *l)
{
	return &l->stats;
}

static void sweep(struct lane *l, uint64_t now_ms)
{
	struct server *s = l->server;

	/* A sweep visits all of this lane's partitions, so start one only when a record is due to
	 * expire. */
	if (table_deadline(s->table, l->index, s->lane_count) > now_ms)
		return;
	size_t n = table_sweep(s->table, l->index, s->lane_count, l->expired, LANE_EXPIRED, now_ms);

	stats_add(&l->stats, STATS_RECORDS_EXPIRED, n);
	for (size_t i = 0; i < n; i++) {
		const struct table_expired *e = &l->expired[i];
		if (!watch_any(s->watch, e->partition))
			continue;
		struct table_key key = table_key_of(
			(struct span){.p = e->item.hash, .len = e->item.hash_len});
		lane_tell(l, &key, EVENT_EXPIRED, &e->item.record, WATCH_OWN_TABLE, now_ms);
	}
}

static void send_event(struct outbox *out, const struct watch_due *due, uint64_t now_ms)
{
	struct provider p = {
		.ip = due->ip,
		.port = due->port,
		.ttl_s = due->event == EVENT_APPEARED ? ttl_left_s(due->expiry_ms, now_ms) : 0,
	};
	struct writer w = build_start(outbox_room(out), out->datagram_max, MSG_EVENT, due->txid);

	write_u32(&w, due->seq);
	write_u8(&w, due->event);
	write_hash_item(&w, hash_span(&due->hash));
	write_provider(&w, &p);
	outbox_push(out, &due->flow, (size_t)build_finish(&w));
}

/* Tells a client that its watch ends early, so that it subscribes again, here or at another
 * server. */
static void send_end(struct outbox *out, const struct watch_due *due)
{
	struct writer w = build_start(outbox_room(out), out->datagram_max, MSG_ERROR, due->txid);

	write_u16(&w, ERROR_SHUTTING_DOWN);
	outbox_push(out, &due->flow, (size_t)build_finish(&w));
}

/* Sends the HAVE for a WANT that was triggered. If the provider was withdrawn since, the WANT waits
 * again. */
static void send_have(struct lane *l, struct outbox *out, const struct policy *policy,
	const struct watch_due *due, const struct now *now)
{
	struct table_key key = table_key_of(hash_span(&due->hash));
	size_t room = due->room < policy->max_datagram ? due->room : policy->max_datagram;

	/* If the limit of watchers was reached meanwhile, the WANT is dropped: it is best
	 * effort. */
	(void)want_answer(l, out, &key, &due->flow, room, due->until_ms, now);
}

/* How many datagrams a tick may still make, if the outbox had `first` items when it began. */
static size_t tick_room(const struct outbox *out, size_t first)
{
	return LANE_OUT_MAX - (out->count - first);
}

/* Sends the HAVEs and EVENTs that are due, to clients and other servers; up to max. */
static void tell_watchers(struct lane *l, const struct policy *policy, const struct now *now,
	struct mail *mail, struct outbox *out, size_t max)
{
	uint64_t now_ms = now_mono_ms(now);
	size_t n = max ? watch_poll(l->server->watch, l->due, max, now_ms) : 0;

	for (size_t i = 0; i < n; i++) {
		struct watch_due *due = &l->due[i];
		due->flow.came_us = 0; /* an event does not count towards request latency */
		if (due->kind == WATCH_HAVE)
			send_have(l, out, policy, due, now);
		else if (due->kind == WATCH_ENDED)
			send_end(out, due);
		else if (due->flow.socket < FLOW_PEER)
			send_event(out, due, now_ms);
		else if (l->coordinator)
			subscriptions_notify(l, due, now_ms, mail);
	}
}

/* Asks other servers for this lane's clients, and tells the clients the results. */
static void ask_others(struct lane *l, const struct now *now, struct mail *mail, struct outbox *out)
{
	if (!l->coordinator)
		return;
	if (coordinator_deadline(l->coordinator) <= now->mono_us)
		coordinator_tick(l->coordinator, now, mail, out);
	if (subscriptions_deadline(l->subscriptions) <= now->mono_us)
		subscriptions_tick(l->subscriptions, now, mail);
}

void lane_tick(struct lane *l, const struct now *now, struct outbox *out)
{
	const struct policy *policy = atomic_load(&l->server->policy);
	struct mail mail = lane_mail(l, now, out, LANE_OUT_MAX);
	size_t first = out->count;

	assert(out->capacity - out->count >= LANE_OUT_MAX);
	assert(out->datagram_max >= policy->max_datagram);
	sweep(l, now_mono_ms(now));
	lane_release(l, now, &mail, out, LANE_OUT_MAX / 2);
	mail.left = tick_room(out, first);
	/* Requests to other servers and events for watchers take turns at going first, so that
	 * neither can starve the other of the tick's datagrams. */
	l->others_first = !l->others_first;
	if (l->others_first)
		ask_others(l, now, &mail, out);
	tell_watchers(l, policy, now, &mail, out, tick_room(out, first));
	mail.left = tick_room(out, first);
	if (!l->others_first)
		ask_others(l, now, &mail, out);
	mail_flush(&mail);
	lane_count_answers(l, out, first);
}

bool lane_is_waited_for(const struct lane *l)
{
	if (lane_has_pending_acks(l))
		return true;
	return l->coordinator && (coordinator_is_waited_for(l->coordinator) ||
					 subscriptions_is_waited_for(l->subscriptions));
}

void lane_finish(struct lane *l, const struct now *now)
{
	l->finishing = true;
	watch_close(l->server->watch);
	if (!l->coordinator)
		return;
	coordinator_finish(l->coordinator, now);
	subscriptions_finish(l->subscriptions);
}

uint64_t lane_deadline(const struct lane *l)
{
	const struct server *s = l->server;
	uint64_t ms = earlier(
		table_deadline(s->table, l->index, s->lane_count), watch_deadline(s->watch));
	uint64_t us = earlier(saturate_mul(ms, 1000), lane_release_us(l));

	if (!l->coordinator)
		return us;
	return earlier(us, earlier(coordinator_deadline(l->coordinator),
				   subscriptions_deadline(l->subscriptions)));
}

void server_stats(const struct server *s, uint64_t n[static STATS_COUNT])
{
	for (unsigned id = 0; id < STATS_COUNT; id++) {
		n[id] = stats_get(&s->cluster_lane->stats, (enum stats_id)id);
		for (uint32_t lane = 0; lane < s->lane_count; lane++)
			n[id] += stats_get(&s->lanes[lane]->stats, (enum stats_id)id);
	}
}

struct watch_usage server_watch_usage(const struct server *s)
{
	return watch_usage(s->watch);
}

struct table *server_table(const struct server *s)
{
	return s->table;
}
