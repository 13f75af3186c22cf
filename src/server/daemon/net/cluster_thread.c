/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/cluster_thread.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <urcu/urcu-qsbr.h>

#include "daemon/log/log.h"
#include "daemon/net/worker.h"
#include "daemon/store/now.h"
#include "daemon/store/storage.h"
#include "sys/fd.h"
#include "sys/thread.h"

#define OUTBOX_CAPACITY (UDP_BATCH + CLUSTER_OUT_MAX)
#define EVENTS_MAX      8

/* Limits on the work per event, so that timers are checked often enough. */
#define PACKETS_A_ROUND 256
#define BATCHES_MAX     4
#define TICKS_MAX       16

#define TIMEOUT_MAX_MS 100
static_assert(TIMEOUT_MAX_MS <= HEARTBEAT_IDLE_MAX_MS, "so long a wait would trigger the watchdog");

/* The source of an epoll event. */
enum source {
	SOURCE_KEEP_ALIVE,
	SOURCE_ASK,
	SOURCE_QUEUE,
	SOURCE_WAKE,
};

struct cluster_thread {
	struct heartbeat heartbeat;
	struct cluster_parts parts;
	struct cluster *cluster;
	pthread_mutex_t lock;
	pthread_t thread;
	bool runs;
	int epoll_fd, wake_fd;
	uint64_t news;       /* cluster_news() when it was last reported */
	uint64_t remembered; /* members_memory_epoch() when the members were last stored */
	bool recalled;       /* the member list that the last run stored has been loaded */
	_Atomic(bool) stopping;
	struct udp_buffers udp;
};

static struct log_gate send_gate;

/* ---- Views ---- */

#define RETIRED_MAX 16

struct retired_views {
	struct view *v[RETIRED_MAX];
	size_t count;
};

/* Called with the lock held. */
static void collect_views(struct cluster_thread *t, struct retired_views *r)
{
	struct view *v;

	r->count = 0;
	while (r->count < RETIRED_MAX && (v = cluster_retired_view(t->cluster)) != NULL)
		r->v[r->count++] = v;
}

/* Waits until no worker uses the old views, and frees them. Called without the lock. */
static void free_views(const struct cluster_thread *t, const struct retired_views *r)
{
	if (r->count == 0)
		return;
	workers_await(t->parts.heartbeats, t->parts.workers);
	for (size_t i = 0; i < r->count; i++)
		view_free(r->v[i]);
}

/* ---- Datagrams ---- */

static const struct udp_socket *socket_of(const void *owner, uint32_t flow_socket)
{
	const struct peer_sockets *s = ((const struct cluster_thread *)owner)->parts.sockets;

	switch (flow_socket) {
	case FLOW_KEEP_ALIVE: return &s->keep_alive;
	case FLOW_ASK: return &s->ask[s->workers];
	default: return &s->out[0];
	}
}

static void flush_if_full(struct cluster_thread *t, const struct now *now)
{
	if (t->udp.out.capacity - t->udp.out.count < CLUSTER_OUT_MAX)
		udp_send(&t->udp, now_mono_ms(now));
}

static void serve_socket(struct cluster_thread *t, struct udp_socket *s, uint32_t flow_socket)
{
	enum msg_plane plane = flow_socket == FLOW_KEEP_ALIVE ? PLANE_KEEP_ALIVE : PLANE_PEER;

	for (int batch = 0; batch < BATCHES_MAX; batch++) {
		size_t taken = udp_receive(s, flow_socket, &t->udp);
		struct now now = clock_now();
		for (size_t i = 0; i < t->udp.count; i++) {
			struct udp_got *g = &t->udp.got[i];
			flush_if_full(t, &now);
			cluster_input(
				t->cluster, &now, plane, &g->flow, g->bytes, g->len, &t->udp.out);
		}
		udp_send(&t->udp, now_mono_ms(&now));
		if (taken < UDP_BATCH)
			return;
	}
}

static void serve_queue(struct cluster_thread *t)
{
	struct now now = clock_now();
	const struct queued_packet *p;

	packet_queue_clear(t->parts.packet_queue);
	for (int n = 0; (p = packet_queue_next(t->parts.packet_queue)) != NULL; n++) {
		/* Leave the remaining packets for the next iteration of the thread's loop. */
		if (n == PACKETS_A_ROUND) {
			eventfd_write(t->wake_fd, 1);
			break;
		}
		flush_if_full(t, &now);
		cluster_take(t->cluster, &now, p, &t->udp.out);
		packet_queue_done(t->parts.packet_queue);
	}
	udp_send(&t->udp, now_mono_ms(&now));
}

static void serve_wake(struct cluster_thread *t)
{
	eventfd_t n;

	eventfd_read(t->wake_fd, &n);
	serve_queue(t);
}

static void serve(struct cluster_thread *t, uint32_t source)
{
	struct peer_sockets *s = t->parts.sockets;

	switch (source) {
	case SOURCE_KEEP_ALIVE: serve_socket(t, &s->keep_alive, FLOW_KEEP_ALIVE); break;
	case SOURCE_ASK: serve_socket(t, &s->ask[s->workers], FLOW_ASK); break;
	case SOURCE_QUEUE: serve_queue(t); break;
	default: serve_wake(t); break;
	}
}

static void tick(struct cluster_thread *t)
{
	for (int i = 0; i < TICKS_MAX; i++) {
		struct now now = clock_now();
		if (cluster_deadline(t->cluster) > now.mono_us)
			return;
		cluster_tick(t->cluster, &now, &t->udp.out);
		udp_send(&t->udp, now_mono_ms(&now));
	}
}

/* ---- The thread ---- */

static void tell_news(struct cluster_thread *t)
{
	uint64_t news = cluster_news(t->cluster);

	if (news == t->news)
		return;
	t->news = news;
	eventfd_write(t->parts.news_fd, 1);
}

/* Loads the member list that the last run stored, as soon as the storage thread has read it.
 * Returns whether it is loaded. */
static bool recall(struct cluster_thread *t)
{
	uint8_t known[MEMBER_MEMORY];

	if (t->recalled || !storage_has_read_members(t->parts.storage))
		return t->recalled;
	struct span memory = {known, storage_members(t->parts.storage, known, sizeof(known))};
	members_recall(cluster_members(t->cluster), memory);
	t->recalled = true;
	return true;
}

/* Stores the member list for the next start, if it has changed. Nothing is stored while this
 * server's address is still the placeholder ip_dummy(): it has met no member, and its next start
 * would mistake the placeholder for a real address. */
static void remember(struct cluster_thread *t)
{
	uint8_t known[MEMBER_MEMORY];

	if (!recall(t) || ip_is_dummy(&t->parts.conf.member.self.ip))
		return;
	uint64_t epoch = members_memory_epoch(cluster_members(t->cluster));
	if (epoch == t->remembered)
		return;
	t->parts.is_provisional &= cluster_status(t->cluster).members <= 1;
	if (t->parts.is_provisional)
		return;
	t->remembered = epoch;
	storage_keep_members(
		t->parts.storage, known, members_memory(cluster_members(t->cluster), known));
}

static int timeout_ms(struct cluster_thread *t)
{
	uint64_t deadline = cluster_deadline(t->cluster), now_us = clock_now().mono_us;

	if (deadline <= now_us)
		return 0;
	uint64_t ms = (deadline - now_us) / 1000 + 1;
	return ms < TIMEOUT_MAX_MS ? (int)ms : TIMEOUT_MAX_MS;
}

static void once(struct cluster_thread *t, int timeout)
{
	struct epoll_event events[EVENTS_MAX];
	struct retired_views old;

	urcu_qsbr_thread_offline();
	int n = epoll_wait(t->epoll_fd, events, EVENTS_MAX, timeout);
	urcu_qsbr_thread_online();
	pthread_mutex_lock(&t->lock);
	for (int i = 0; i < n; i++)
		serve(t, events[i].data.u32);
	tick(t);
	collect_views(t, &old);
	tell_news(t);
	remember(t);
	pthread_mutex_unlock(&t->lock);
	free_views(t, &old);
}

static void *run_cluster(void *arg)
{
	struct cluster_thread *t = arg;

	thread_name("cluster");
	urcu_qsbr_register_thread();
	while (!atomic_load_explicit(&t->stopping, memory_order_relaxed)) {
		heartbeat_tick(&t->heartbeat);
		pthread_mutex_lock(&t->lock);
		int timeout = timeout_ms(t);
		pthread_mutex_unlock(&t->lock);
		once(t, timeout);
	}
	urcu_qsbr_unregister_thread();
	return NULL;
}

static int watch_fd(const struct cluster_thread *t, int fd, uint32_t source)
{
	struct epoll_event e = {.events = EPOLLIN, .data.u32 = source};

	return epoll_ctl(t->epoll_fd, EPOLL_CTL_ADD, fd, &e);
}

static int open_events(struct cluster_thread *t)
{
	const struct peer_sockets *s = t->parts.sockets;

	t->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	t->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (t->epoll_fd < 0 || t->wake_fd < 0)
		return -1;
	return watch_fd(t, s->keep_alive.fd, SOURCE_KEEP_ALIVE) |
	       watch_fd(t, s->ask[s->workers].fd, SOURCE_ASK) |
	       watch_fd(t, packet_queue_fd(t->parts.packet_queue), SOURCE_QUEUE) |
	       watch_fd(t, t->wake_fd, SOURCE_WAKE);
}

struct cluster_thread *cluster_thread_new(const struct cluster_parts *parts)
{
	struct cluster_thread *t = aligned_alloc(alignof(struct cluster_thread), sizeof(*t));
	struct now now = clock_now();

	if (!t)
		return NULL;
	memset(t, 0, sizeof(*t));
	t->parts = *parts;
	t->epoll_fd = t->wake_fd = -1;
	t->udp = (struct udp_buffers){.stats = lane_stats(server_cluster_lane(parts->server)),
		.what = "datagrams for other servers",
		.gate = &send_gate,
		.socket_of = socket_of,
		.owner = t};
	pthread_mutex_init(&t->lock, NULL);
	uint8_t known[MEMBER_MEMORY];
	struct span memory = {.p = known};
	t->recalled = storage_has_read_members(parts->storage);
	if (t->recalled)
		memory.len = storage_members(parts->storage, known, sizeof(known));
	t->cluster = cluster_new(parts->server, parts->seal, &parts->conf, parts->random,
		parts->has_seeds, memory, &now);
	if (!t->cluster)
		errno = ENOMEM;
	if (t->cluster && udp_buffers_init(&t->udp, PACKET_MAX, OUTBOX_CAPACITY, PACKET_MAX) == 0 &&
		open_events(t) == 0)
		return t;
	cluster_thread_free(t);
	return NULL;
}

int cluster_thread_start(struct cluster_thread *t)
{
	t->runs = thread_start(&t->thread, run_cluster, t) == 0;
	return t->runs ? 0 : -1;
}

void cluster_thread_stop(struct cluster_thread *t)
{
	if (!t || !t->runs)
		return;
	atomic_store_explicit(&t->stopping, true, memory_order_relaxed);
	eventfd_write(t->wake_fd, 1);
	pthread_join(t->thread, NULL);
	t->runs = false;
}

void cluster_thread_free(struct cluster_thread *t)
{
	int why = errno;

	if (!t)
		return;
	cluster_thread_stop(t);
	cluster_free(t->cluster);
	udp_buffers_fini(&t->udp);
	fd_close(t->wake_fd);
	fd_close(t->epoll_fd);
	pthread_mutex_destroy(&t->lock);
	free(t);
	errno = why;
}

const struct heartbeat *cluster_thread_heartbeat(const struct cluster_thread *t)
{
	return &t->heartbeat;
}

struct cluster *cluster_thread_lock(struct cluster_thread *t)
{
	pthread_mutex_lock(&t->lock);
	return t->cluster;
}

void cluster_thread_unlock(struct cluster_thread *t)
{
	pthread_mutex_unlock(&t->lock);
	eventfd_write(t->wake_fd, 1);
}

static void say_to_all(struct cluster_thread *t,
	bool (*say)(struct cluster *c, const struct now *now, struct outbox *out))
{
	struct now now = clock_now();
	bool more;

	do {
		more = say(t->cluster, &now, &t->udp.out);
		udp_send(&t->udp, now_mono_ms(&now));
	} while (more);
}

void cluster_thread_part(struct cluster_thread *t)
{
	say_to_all(t, cluster_part);
}

void cluster_thread_announce_restart(struct cluster_thread *t)
{
	say_to_all(t, cluster_announce_restart);
}
