/* SPDX-License-Identifier: BSD-2-Clause */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "chance.h"
#include "fleet.h"
#include "place.h"
#include "post.h"
#include "selfcheck.h"
#include "shell.h"
#include "witness.h"

#define LOOP_US  20               /* the least time between two calls of a thread */
#define STOOD_US (3 * SIM_SECOND) /* a stall of this length starts the grace period BLAMES_US */
/* after such a stall, a thread must suspect no server for so long */
#define BLAMES_US (4 * SIM_SECOND)
#define SPINS_MAX 20000 /* a thread with more ticks per second is spinning */
#define RECORD    256   /* buffer overhead of a queued datagram */

static struct thread *thread_of(struct node *n, uint32_t index)
{
	return &n->threads[index];
}

static struct lane *lane_of(const struct thread *t)
{
	return server_lane(t->node->server, t->index - 1);
}

static uint64_t deadline_us(const struct thread *t)
{
	uint64_t mono = t->index == 0 ? cluster_deadline(t->node->cluster)
	                              : lane_deadline(lane_of(t));

	return clock_sim_us(&t->node->clock, mono);
}

static void wake(struct sim *s, struct thread *t)
{
	if (t->stalled)
		return;
	uint64_t at_us = deadline_us(t);

	if (at_us == SIM_NEVER)
		sim_cancel(s, &t->wake);
	else
		sim_at(s, &t->wake, at_us > s->now_us ? at_us : s->now_us + LOOP_US);
}

void shell_wake(struct sim *s, struct node *n)
{
	for (uint32_t i = 0; i <= n->lanes; i++)
		wake(s, thread_of(n, i));
}

static struct outbox *outbox_of(struct sim *s, const struct node *n)
{
	struct outbox *out = &s->fleet->out;

	*out = (struct outbox){
		.items = s->fleet->items,
		.bytes = s->fleet->bytes,
		.capacity = CLUSTER_OUT_MAX,
		.datagram_max = n->conf.datagram_max,
	};
	return out;
}

static struct addr source_of(const struct thread *t, uint32_t socket)
{
	uint16_t port = PORT_CLIENT;

	switch (socket) {
	case FLOW_PEER: port = PORT_PEER; break;
	case FLOW_ASK: port = (uint16_t)(PORT_ASK + t->index); break;
	case FLOW_KEEP_ALIVE: port = PORT_KEEP_ALIVE; break;
	default: break;
	}
	return place_addr(PLACE_SERVER, t->node->index, true, port);
}

/* Sends what a call has put into the outbox. */
static void flush(struct sim *s, struct thread *t)
{
	const struct outbox *out = &s->fleet->out;

	for (size_t i = 0; i < out->count; i++) {
		const struct outgoing *item = &out->items[i];
		struct addr from = source_of(t, item->flow.socket);
		const uint8_t *bytes = outbox_bytes(out, i);
		if (from.port == PORT_CLIENT)
			witness_told(s, t->node, &item->flow.remote, bytes, item->len);
		net_send(s, &from, &item->flow.remote, bytes, item->len, 0);
	}
	if (t->index == 0)
		t->node->own_datagrams += out->count;
	t->node->sent += out->count;
}

/* Whether a replaced view can be freed: each lane has been called since it was replaced. */
static bool let_go(const struct node *n, const struct retired *r)
{
	for (uint32_t i = 0; i < n->lanes; i++)
		if (n->threads[1 + i].calls == r->calls[i])
			return false;
	return true;
}

static void free_retired(struct node *n, bool all)
{
	struct retired **at = &n->retired;

	while (*at) {
		struct retired *r = *at;
		if (!all && !let_go(n, r)) {
			at = &r->next;
			continue;
		}
		*at = r->next;
		view_free(r->view);
		free(r);
	}
}

/* Keeps a replaced view until the lanes no longer use it, and wakes them for that. */
static void retire(struct sim *s, struct node *n, struct view *view)
{
	struct retired *r = calloc(1, sizeof(*r));

	assert(r);
	r->view = view;
	r->next = n->retired;
	n->retired = r;
	for (uint32_t i = 0; i < n->lanes; i++) {
		struct thread *t = thread_of(n, 1 + i);
		r->calls[i] = t->calls;
		if (!t->stalled)
			sim_at(s, &t->wake, s->now_us + rng_below(&n->rng, 1000));
	}
}

/* Saves the member list for the next start, as dhtd's cluster thread does. */
static void remember(struct sim *s, struct node *n)
{
	uint64_t epoch = members_memory_epoch(cluster_members(n->cluster));
	uint8_t known[MEMBER_MEMORY];

	if (epoch == n->remembered)
		return;
	n->remembered = epoch;
	keep_members(
		s, n, (struct span){known, members_memory(cluster_members(n->cluster), known)});
}

static void called(struct sim *s, struct thread *t)
{
	struct node *n = t->node;
	struct view *view;

	t->calls++;
	s->fleet->was_full = s->fleet->was_full || selfcheck_is_full(s, n);
	flush(s, t);
	keep_look(s, n, t->index != 0 ? lane_of(t) : NULL);
	if (t->index == 0)
		remember(s, n);
	shell_wake(s, n);
	if (t->index != 0 && n->retired)
		free_retired(n, false);
	while (t->index == 0 && (view = cluster_retired_view(n->cluster)))
		retire(s, n, view);
}

/* Ticks the cluster's thread, and checks its detection of stalls. A server that was stalled must
 * suspect no other server. A server that was not stalled must not believe that it was. */
static void cluster_thread_tick(
	struct sim *s, struct thread *t, const struct now *now, struct outbox *out)
{
	const struct stats *stats = lane_stats(server_cluster_lane(t->node->server));
	uint64_t before = stats_get(stats, STATS_SUSPICIONS);
	uint64_t late = stats_get(stats, STATS_LATE_TICKS);

	cluster_tick(t->node->cluster, now, out);
	if (s->now_us < t->blames_us && stats_get(stats, STATS_SUSPICIONS) != before)
		sim_fail(s, "accusation", "server %u stood still and suspects others",
			t->node->index);
	if (s->now_us > t->node->paused_us + SIM_SECOND &&
		stats_get(stats, STATS_LATE_TICKS) != late)
		sim_fail(s, "dream", "server %u believes that it stood still", t->node->index);
}

static void tick(struct sim *s, struct event *e)
{
	struct thread *t = (struct thread *)(void *)((char *)e - offsetof(struct thread, wake));
	struct now now = node_now(s, t->node);
	struct outbox *out = outbox_of(s, t->node);

	if (++t->ticks == SPINS_MAX)
		sim_fail(s, "spinning", "thread %u of server %u", t->index, t->node->index);
	if (t->index == 0)
		cluster_thread_tick(s, t, &now, out);
	else
		lane_tick(lane_of(t), &now, out);
	called(s, t);
}

static struct flow flow_of(const struct datagram *p, uint32_t socket)
{
	return (struct flow){.remote = p->from, .local = p->to.ip, .socket = socket};
}

/* The datagram's arrival time, as dhtd gets it from the kernel's timestamp. */
static struct arrival arrival_of(
	const struct sim *s, const struct node *n, const struct datagram *p)
{
	uint64_t waited_us = s->now_us - p->queued_us;
	uint64_t wall_ms = clock_now(&n->clock, p->queued_us).wall_ms;

	if (waited_us <= ARRIVAL_LATE_US)
		return (struct arrival){};
	return (struct arrival){
		.wall_us = wall_ms * SIM_MS + p->queued_us % SIM_MS, .waited_us = waited_us};
}

static void client_input(struct sim *s, struct thread *t, struct datagram *p)
{
	struct now now = node_now(s, t->node);
	struct flow flow = flow_of(p, 0);
	uint64_t versions[ASK_HASHES] = {};
	struct span password;

	witness_asked(s, t->node, p);
	witness_versions(s, t->node, p, versions);
	lane_set_arrival(lane_of(t), arrival_of(s, t->node, p));
	/* Garbage may parse as an EXIT. Its password is wrong, so it is ignored here. */
	(void)lane_input(
		lane_of(t), &now, &flow, p->bytes, p->len, outbox_of(s, t->node), &password);
	witness_handled(s, t->node, p, versions);
}

/* How many envelopes a thread has accepted. */
static uint64_t heard(const struct thread *t)
{
	struct server *server = t->node->server;
	struct lane *l = t->index == 0 ? server_cluster_lane(server) : lane_of(t);

	return stats_get(lane_stats(l), STATS_CLUSTER_ENVELOPES);
}

/* Checks an envelope that a server has accepted. It must be uncorrupted, come from its real sender,
 * and be accepted only once, even across restarts. */
static void taken(struct sim *s, const struct node *n, struct datagram *p)
{
	if (p->harmed || p->strange)
		sim_fail(s, "harmed", "server %u listens to an envelope that %s", n->index,
			p->harmed ? "is not as it was sent" : "comes from somebody else");
	if (!p->twin)
		return;
	if (p->twin->taken_by != 0)
		sim_fail(s, "replay", "server %u took an envelope again", n->index);
	p->twin->taken_by = seal_start(n->seal);
}

static void peer_input(struct sim *s, struct thread *t, struct datagram *p, uint32_t socket)
{
	struct now now = node_now(s, t->node);
	struct flow flow = flow_of(p, socket);
	struct queued_packet *queued = &s->fleet->queued;
	struct outbox *out = outbox_of(s, t->node);
	bool has = lane_peer_input(lane_of(t), &now, &flow, p->bytes, p->len, out, queued);

	if (p->harmed && out->count)
		sim_fail(s, "harmed", "server %u answers a harmed envelope", t->node->index);
	if (has)
		post_send(s, t->node, queued);
}

static void cluster_thread_input(struct sim *s, struct thread *t, struct datagram *p)
{
	struct now now = node_now(s, t->node);
	bool keep_alive = p->to.port == PORT_KEEP_ALIVE;
	struct flow flow = flow_of(p, keep_alive ? FLOW_KEEP_ALIVE : FLOW_ASK);
	struct outbox *out = outbox_of(s, t->node);

	cluster_input(t->node->cluster, &now, keep_alive ? PLANE_KEEP_ALIVE : PLANE_PEER, &flow,
		p->bytes, p->len, out);
	if (p->harmed && out->count)
		sim_fail(s, "harmed", "server %u answers a harmed envelope", t->node->index);
}

/* Gives a datagram to a thread. Takes ownership of p. */
static void input(struct sim *s, struct thread *t, struct datagram *p)
{
	uint64_t before = heard(t);

	if (t->index == 0)
		cluster_thread_input(s, t, p);
	else if (p->to.port == PORT_CLIENT)
		client_input(s, t, p);
	else
		peer_input(s, t, p, p->to.port == PORT_PEER ? FLOW_PEER : FLOW_ASK);
	if (heard(t) != before)
		taken(s, t->node, p);
	net_release(s, p);
	called(s, t);
}

/* The thread whose socket the datagram is for; NULL: there is none. */
static struct thread *receiver(struct node *n, const struct datagram *p)
{
	uint32_t lane = (p->from.ip.b[15] + p->from.port) % n->lanes;

	if (p->to.port == PORT_CLIENT || p->to.port == PORT_PEER)
		return thread_of(n, 1 + lane);
	if (p->to.port == PORT_KEEP_ALIVE)
		return thread_of(n, 0);
	if (p->to.port >= PORT_ASK && p->to.port <= PORT_ASK + n->lanes)
		return thread_of(n, p->to.port - PORT_ASK);
	return NULL;
}

static void wait_in_buffer(struct sim *s, struct thread *t, struct datagram *p)
{
	if (t->waiting + p->len + RECORD > FLEET_BUFFER) {
		sim_count(s, TALLY_OVERFLOW);
		net_release(s, p);
		return;
	}
	t->waiting += p->len + RECORD;
	p->next = NULL;
	*t->last = p;
	t->last = &p->next;
}

void shell_receive(struct sim *s, struct node *n, struct datagram *p)
{
	struct thread *t = receiver(n, p);

	p->queued_us = s->now_us;
	if (!t)
		net_release(s, p);
	else if (t->stalled)
		wait_in_buffer(s, t, p);
	else
		input(s, t, p);
}

void shell_resume(struct sim *s, struct thread *t)
{
	struct datagram *p = t->first;

	t->stalled = false;
	if (s->now_us - t->stalled_us >= STOOD_US)
		t->blames_us = s->now_us + BLAMES_US;
	t->first = NULL;
	t->last = &t->first;
	t->waiting = 0;
	sim_cancel(s, &t->resume);
	while (p) {
		struct datagram *next = p->next;
		input(s, t, p);
		p = next;
	}
	if (t->index == 0)
		post_resume(s, t->node);
	wake(s, t);
}

static void resume(struct sim *s, struct event *e)
{
	struct thread *t = (struct thread *)(void *)((char *)e - offsetof(struct thread, resume));

	sim_say(s, "server %u: thread %u goes on", t->node->index, t->index);
	shell_resume(s, t);
}

void shell_start(struct node *n)
{
	for (uint32_t i = 0; i < FLEET_THREADS; i++) {
		struct thread *t = thread_of(n, i);
		*t = (struct thread){.node = n, .index = i};
		t->wake.fire = tick;
		t->resume.fire = resume;
		t->last = &t->first;
	}
}

void shell_stop(struct sim *s, struct node *n)
{
	for (uint32_t i = 0; i < FLEET_THREADS; i++) {
		struct thread *t = thread_of(n, i);
		sim_cancel(s, &t->wake);
		sim_cancel(s, &t->resume);
		while (t->first) {
			struct datagram *next = t->first->next;
			net_release(s, t->first);
			t->first = next;
		}
		t->last = &t->first;
	}
	post_forget(s, n);
	free_retired(n, true);
}

void shell_take(struct sim *s, struct node *n, struct queued_packet *p)
{
	struct now now = node_now(s, n);

	cluster_take(n->cluster, &now, p, outbox_of(s, n));
	called(s, thread_of(n, 0));
}

void shell_say(struct sim *s, struct node *n,
	bool (*say)(struct cluster *c, const struct now *now, struct outbox *out))
{
	struct now now = node_now(s, n);
	bool more;

	do {
		more = say(n->cluster, &now, outbox_of(s, n));
		flush(s, thread_of(n, 0));
	} while (more);
}
