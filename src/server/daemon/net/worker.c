/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/worker.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <urcu/urcu-qsbr.h>

#include "core/reply/save.h"
#include "daemon/log/log.h"
#include "daemon/net/listeners.h"
#include "daemon/net/netstat.h"
#include "daemon/net/pause.h"
#include "daemon/store/now.h"
#include "sys/fd.h"
#include "sys/thread.h"
#include "wire/tracker.h"

/* How many full batches are read from one socket before the other sockets and the timers get their
 * turn: about 5 ms of work. */
#define BATCHES_MAX 16

/* Enough batches to drain a socket left over from an earlier run, which receives no new
 * datagrams. */
#define SURPLUS_BATCHES_MAX 1024

/* At shutdown: enough calls of the lane's tick function to answer all requests that can be
 * pending. */
#define FINISH_TICKS 1024

/* Space for the replies to a batch, plus the most that one more request can produce. */
#define OUTBOX_CAPACITY (UDP_BATCH + LANE_OUT_MAX)

#define EVENTS_MAX  16
#define STOP_EVENT  UINT32_MAX
#define SAVED_EVENT (UINT32_MAX - 1)

/* The longest sleep. Another worker can move this one's deadline earlier, by storing a record that
 * this one has to expire. Polling for that is cheaper than waking each other. */
#define TIMEOUT_MAX_MS 200
static_assert(TIMEOUT_MAX_MS <= HEARTBEAT_IDLE_MAX_MS, "so long a wait would trigger the watchdog");
static_assert(
	2 * TIMEOUT_MAX_MS * 1000 <= PAUSE_MIN_US, "so long a wait would be mistaken for a pause");

#define OVERFLOWS_EVERY_US 500000
#define NETSTAT_EVERY_US   10000000

struct worker {
	struct heartbeat heartbeat;
	struct worker_parts parts;
	struct stats *stats; /* the counters in this worker's lane; only it writes them */
	pthread_t thread;
	int epoll_fd, stop_fd;
	_Atomic(bool) stopping;
	bool leaves; /* the argument `leave` of worker_ask_stop() */
	struct udp_buffers udp;
	size_t request_max; /* bytes */
	struct latency latency;
	uint64_t overflows_due_us, netstat_due_us;
	int64_t netstat; /* the last result of netstat_other_losses() */
};

/* Rate limit for log lines about send errors, shared by all workers. */
static struct log_gate send_gate;

/* The pause detector, shared by all workers. */
static struct pause pauses;

static const struct udp_socket *socket_of(const void *owner, uint32_t flow_socket)
{
	const struct worker *w = owner;

	if (flow_socket == FLOW_PEER)
		return w->parts.peer_out;
	if (flow_socket == FLOW_ASK)
		return w->parts.ask;
	return &w->parts.out[flow_socket & ~(uint32_t)FLOW_TRACKER];
}

/* Returns the value of struct flow's `socket` for datagrams from this listener. */
static uint32_t flow_of(const struct worker *w, uint32_t listener)
{
	return listener < w->parts.clients ? listener : listener | FLOW_TRACKER;
}

/* Sends the outbox, and records the latency of the replies in it. */
static void send_out(struct worker *w, const struct now *now)
{
	size_t count = w->udp.out.count;

	udp_send(&w->udp, now_mono_ms(now));
	if (count)
		latency_note(&w->latency, w->udp.out.items, count, clock_now_us());
}

static void flush_if_full(struct worker *w, const struct now *now)
{
	if (w->udp.out.capacity - w->udp.out.count < LANE_OUT_MAX)
		send_out(w, now);
}

static void answer_client(struct worker *w, const struct udp_got *g, const struct now *now)
{
	struct span password;
	enum lane_verdict verdict = lane_input(
		w->parts.lane, now, &g->flow, g->bytes, g->len, &w->udp.out, &password);

	if (verdict == LANE_EXIT_UNPROVEN)
		exit_auth_tell_unproven(w->parts.exit_auth, &g->flow.remote, now_mono_ms(now));
	if (verdict != LANE_EXIT)
		return;
	if (!exit_auth_try(w->parts.exit_auth, password, &g->flow.remote, now_mono_ms(now)))
		stats_inc(w->stats, STATS_DROP_EXIT_REFUSED);
}

/* Handles a datagram from another server. */
static void take_peer_datagram(struct worker *w, struct udp_got *g, const struct now *now)
{
	struct queued_packet lost, *room = packet_queue_room(w->parts.packet_queue, w->parts.index);

	if (!lane_peer_input(w->parts.lane, now, &g->flow, g->bytes, g->len, &w->udp.out,
		    room ? room : &lost))
		return;
	if (room)
		packet_queue_send(w->parts.packet_queue, w->parts.index);
	else
		stats_inc(w->stats, STATS_PEER_LOST);
}

static void handle(struct worker *w, struct udp_got *g, const struct now *now)
{
	const struct probes *probes = w->parts.probes;

	flush_if_full(w, now);
	if (g->flow.socket >= FLOW_PEER) {
		take_peer_datagram(w, g, now);
		return;
	}
	g->flow.came_us = (uint32_t)now->mono_us;
	if (g->flow.socket & FLOW_TRACKER) {
		lane_tracker_input(w->parts.lane, now, &g->flow, g->bytes, g->len, &w->udp.out);
		return;
	}
	if (g->len > w->request_max) {
		stats_inc(w->stats, STATS_DROP_TRUNCATED);
		return;
	}
	g->flow.own = probes && probe_is_own(probes, &g->flow.remote);
	if (g->flow.own)
		g->flow.came_us = 0;
	answer_client(w, g, now);
}

/* Prefetches into the CPU cache the parts of the table that the batch will need. */
static void prefetch(struct worker *w)
{
	struct span datagrams[UDP_BATCH];

	if (w->udp.count < 2 || w->udp.got[0].flow.socket >= FLOW_PEER)
		return;
	for (size_t i = 0; i < w->udp.count; i++)
		datagrams[i] = (struct span){.p = w->udp.got[i].bytes, .len = w->udp.got[i].len};
	lane_prefetch(
		w->parts.lane, w->udp.got[0].flow.socket & FLOW_TRACKER, datagrams, w->udp.count);
}

static struct udp_socket *in_of(const struct worker *w, uint32_t flow_socket)
{
	if (flow_socket == FLOW_PEER)
		return w->parts.peer;
	if (flow_socket == FLOW_ASK)
		return w->parts.ask;
	return &w->parts.in[flow_socket & ~(uint32_t)FLOW_TRACKER];
}

static void tick_if_due(struct worker *w, const struct now *now)
{
	if (lane_deadline(w->parts.lane) > now->mono_us)
		return;
	flush_if_full(w, now);
	lane_tick(w->parts.lane, now, &w->udp.out);
}

/* Whether any request of the batch may have been queued for long. Checking the first, which is the
 * oldest, is enough. */
static bool may_have_waited(const struct worker *w, const struct now *now)
{
	uint64_t stamp_us = w->udp.count ? udp_stamp_us(&w->udp.got[0]) : 0;

	return stamp_us && (stamp_us + ARRIVAL_LATE_US < (now->wall_ms + 1) * 1000 ||
				   pause_is_recent(&pauses, now->mono_us));
}

static void handle_late(struct worker *w, const struct now *now)
{
	uint64_t own_us = clock_wall_us(), kernel_us = clock_kernel_wall_us();
	bool same_clock = kernel_us - own_us < 1000000;

	for (size_t i = 0; i < w->udp.count; i++) {
		uint64_t stamp_us = udp_stamp_us(&w->udp.got[i]);
		uint64_t ago_us = stamp_us && stamp_us < kernel_us ? kernel_us - stamp_us : 0;
		uint64_t wall_us = (same_clock ? kernel_us : own_us) - ago_us;
		lane_set_arrival(
			w->parts.lane, pause_arrival(&pauses, now->mono_us, wall_us, ago_us));
		handle(w, &w->udp.got[i], now);
	}
	lane_set_arrival(w->parts.lane, (struct arrival){});
}

/* Answers one batch from one socket. Returns how many datagrams it took off the queue. */
static size_t serve_batch(struct worker *w, struct udp_socket *in, uint32_t flow_socket)
{
	size_t taken = udp_receive(in, flow_socket, &w->udp);

	if (taken == 0)
		return 0;
	struct now now = clock_now();
	pause_note(&pauses, now.mono_us);
	prefetch(w);
	if (flow_socket < FLOW_PEER && may_have_waited(w, &now))
		handle_late(w, &now);
	else
		for (size_t i = 0; i < w->udp.count; i++)
			handle(w, &w->udp.got[i], &now);
	/* Run the lane's timers now, so that requests forwarded to other servers are sent in the
	 * same batch as the replies. */
	tick_if_due(w, &now);
	send_out(w, &now);
	if (w->parts.probes && flow_socket == 0)
		probe_note(w->parts.probes, w->parts.index);
	return taken;
}

/* Serves up to BATCHES_MAX batches from one socket. Returns true if the socket is then empty. */
static bool serve(struct worker *w, uint32_t flow_socket)
{
	for (int i = 0; i < BATCHES_MAX; i++)
		if (serve_batch(w, in_of(w, flow_socket), flow_socket) < UDP_BATCH)
			return true;
	return false;
}

/* Drains and closes the surplus sockets, which an earlier run with more workers has left. */
static void serve_surplus(struct worker *w)
{
	for (size_t i = 0; i < w->parts.surplus_count; i++) {
		struct surplus *s = &w->parts.surplus[i];
		for (int n = 0; n < SURPLUS_BATCHES_MAX; n++) {
			heartbeat_tick(&w->heartbeat);
			if (serve_batch(w, &s->socket, flow_of(w, s->listener)) == 0)
				break;
		}
		udp_close(&s->socket);
	}
}

/* Counts receive buffer overflows, every OVERFLOWS_EVERY_US and when the worker stops. A socket's
 * drop counter also includes other causes, such as checksum errors. The kernel counts those only
 * for the whole machine, so that number's increase is subtracted. */
static void count_overflows(struct worker *w, uint64_t mono_us)
{
	uint32_t lost = 0;

	w->overflows_due_us = mono_us + OVERFLOWS_EVERY_US;
	for (uint32_t i = 0; i < w->parts.listeners; i++)
		lost += udp_overflows(&w->parts.in[i]);
	if (w->parts.peer)
		lost += udp_overflows(w->parts.peer) + udp_overflows(w->parts.ask);
	if (lost == 0 && mono_us < w->netstat_due_us)
		return;
	int64_t others = netstat_other_losses(), more = others - w->netstat;
	if (more < lost)
		stats_add(
			w->stats, STATS_RECEIVE_OVERFLOWS, lost - (more > 0 ? (uint64_t)more : 0));
	w->netstat = others;
	w->netstat_due_us = mono_us + NETSTAT_EVERY_US;
}

static void tick(struct worker *w, const struct now *now)
{
	pause_note(&pauses, now->mono_us);
	if (now->mono_us >= w->overflows_due_us)
		count_overflows(w, now->mono_us);
	tick_if_due(w, now);
	send_out(w, now);
}

/* Returns the milliseconds until the worker's next timer is due, rounded up so that it does not
 * wake too early. */
static int timeout_ms(const struct worker *w, const struct now *now)
{
	uint64_t deadline = lane_deadline(w->parts.lane);

	if (deadline <= now->mono_us)
		return 0;
	uint64_t ms = (deadline - now->mono_us) / 1000 + 1;
	return ms < TIMEOUT_MAX_MS ? (int)ms : TIMEOUT_MAX_MS;
}

/* Waits for events. The worker holds no view of the cluster meanwhile, so it goes offline for RCU,
 * and old views can be freed. */
static int wait(struct worker *w, struct epoll_event *events, const struct now *now)
{
	if (lane_has_pending_acks(w->parts.lane))
		storage_await(w->parts.storage, w->parts.index);
	if (lane_hurries(w->parts.lane))
		storage_hurry(w->parts.storage);
	/* Compute the timeout after storage_await(): a write that completed before that call does
	 * not wake us. */
	int timeout = timeout_ms(w, now);
	heartbeat_tick(&w->heartbeat);
	urcu_qsbr_thread_offline();
	int n = epoll_wait(w->epoll_fd, events, EVENTS_MAX, timeout);
	urcu_qsbr_thread_online();
	return n;
}

static bool is_left(const struct worker *w, const struct udp_socket *s)
{
	return s->fd < 0 || (w->leaves && s->rests);
}

/* Serves all sockets once, and returns true if all are then empty. Sockets whose queues are kept
 * for the next dhtd (a restart) are served only if with_left is true. */
static bool serve_all(struct worker *w, bool with_left)
{
	bool empty = true;

	for (uint32_t i = 0; i < w->parts.listeners; i++) {
		const struct udp_socket *s = &w->parts.in[i];
		if (s->fd >= 0 && (with_left || !is_left(w, s)))
			empty &= serve(w, flow_of(w, i));
	}
	if (!w->parts.peer)
		return empty;
	if (with_left || !is_left(w, w->parts.peer))
		empty &= serve(w, FLOW_PEER);
	return serve(w, FLOW_ASK) && empty;
}

/* Removes the sockets whose queues are kept for the next dhtd from epoll, so that they no longer
 * wake this worker. */
static void forget_left(struct worker *w)
{
	for (uint32_t i = 0; i < w->parts.listeners; i++)
		if (w->parts.in[i].fd >= 0 && is_left(w, &w->parts.in[i]))
			epoll_ctl(w->epoll_fd, EPOLL_CTL_DEL, w->parts.in[i].fd, NULL);
	if (w->parts.peer && is_left(w, w->parts.peer))
		epoll_ctl(w->epoll_fd, EPOLL_CTL_DEL, w->parts.peer->fd, NULL);
}

/* Replies to clients whose writes are still pending, with the status reached so far. */
static void finish(struct worker *w)
{
	struct now now = clock_now();

	lane_finish(w->parts.lane, &now);
	for (int i = 0; i < FINISH_TICKS && lane_deadline(w->parts.lane) <= now.mono_us; i++)
		tick(w, &now);
}

/* Handles one epoll event. SAVED_EVENT means that a disk write has ended; the next tick then sends
 * the replies that were waiting for it. */
static void take_event(struct worker *w, uint32_t what)
{
	eventfd_t times;

	if (what == SAVED_EVENT)
		eventfd_read(storage_wake_fd(w->parts.storage, w->parts.index), &times);
	else if (what != STOP_EVENT)
		serve(w, what);
}

/* At a stop, answers the queued requests and those that wait for other servers, so that every
 * request that arrived in time gets a reply. */
static void drain(struct worker *w)
{
	struct now now = clock_now();
	uint64_t end_us = now.mono_us + WORKER_DRAIN_MS * 1000;
	struct epoll_event events[EVENTS_MAX];
	eventfd_t stop;

	eventfd_read(w->stop_fd, &stop); /* reset it, or epoll_wait() would always return at once */
	if (w->leaves)
		serve_all(w, true);
	forget_left(w);
	while (now.mono_us < end_us) {
		bool empty = serve_all(w, false);
		now = clock_now();
		tick(w, &now);
		if (empty && !lane_is_waited_for(w->parts.lane))
			break;
		int n = empty ? wait(w, events, &now) : 0;
		for (int i = 0; i < n; i++)
			take_event(w, events[i].data.u32);
		now = clock_now();
	}
	finish(w);
	count_overflows(w, end_us);
}

static void *run_worker(void *arg)
{
	struct epoll_event events[EVENTS_MAX];
	struct worker *w = arg;

	thread_name("worker-%" PRIu32, w->parts.index);
	urcu_qsbr_register_thread();
	serve_surplus(w);
	while (!atomic_load_explicit(&w->stopping, memory_order_acquire)) {
		heartbeat_tick(&w->heartbeat);
		struct now now = clock_now();
		tick(w, &now);
		int n = wait(w, events, &now);
		for (int i = 0; i < n; i++)
			take_event(w, events[i].data.u32);
	}
	drain(w);
	urcu_qsbr_unregister_thread();
	return NULL;
}

static int watch_fd(const struct worker *w, int fd, uint32_t what)
{
	struct epoll_event e = {.events = EPOLLIN, .data.u32 = what};

	return epoll_ctl(w->epoll_fd, EPOLL_CTL_ADD, fd, &e);
}

static int open_events(struct worker *w)
{
	w->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	w->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (w->epoll_fd < 0 || w->stop_fd < 0 || watch_fd(w, w->stop_fd, STOP_EVENT) != 0)
		return -1;
	for (uint32_t i = 0; i < w->parts.listeners; i++)
		if (w->parts.in[i].fd >= 0 && watch_fd(w, w->parts.in[i].fd, flow_of(w, i)) != 0)
			return -1;
	if (w->parts.storage &&
		watch_fd(w, storage_wake_fd(w->parts.storage, w->parts.index), SAVED_EVENT) != 0)
		return -1;
	if (!w->parts.peer)
		return 0;
	return watch_fd(w, w->parts.peer->fd, FLOW_PEER) | watch_fd(w, w->parts.ask->fd, FLOW_ASK);
}

static void release(struct worker *w)
{
	int why = errno;

	udp_buffers_fini(&w->udp);
	fd_close(w->stop_fd);
	fd_close(w->epoll_fd);
	free(w);
	errno = why;
}

struct worker *worker_start(const struct worker_parts *parts)
{
	struct worker *w = aligned_alloc(alignof(struct worker), sizeof(*w));

	if (!w)
		return NULL;
	memset(w, 0, sizeof(*w));
	w->parts = *parts;
	w->stats = lane_stats(parts->lane);
	w->udp = (struct udp_buffers){.stats = w->stats,
		.what = "datagrams",
		.gate = &send_gate,
		.socket_of = socket_of,
		.owner = w};
	w->epoll_fd = w->stop_fd = -1;
	pause_init(&pauses, clock_now_us());
	w->netstat = netstat_other_losses();
	/* The watchdog's probes go to the first listening address. */
	if (parts->probes)
		parts->probes->sockets[parts->index] = parts->in[0].fd;
	/* Clients and other servers do not know our listen.max_datagram, so always accept the size
	 * that fits every IPv6 path. */
	size_t max = parts->datagram_max, in_max = max > PACKET_MAX ? max : PACKET_MAX;
	w->request_max = in_max;
	if (parts->listeners > parts->clients && in_max < TRACKER_DATAGRAM_MAX)
		in_max = TRACKER_DATAGRAM_MAX;
	if (udp_buffers_init(&w->udp, in_max, OUTBOX_CAPACITY, max) == 0 && open_events(w) == 0 &&
		thread_start(&w->thread, run_worker, w) == 0)
		return w;
	release(w);
	return NULL;
}

void worker_ask_stop(struct worker *w, bool leave)
{
	w->leaves = leave;
	atomic_store_explicit(&w->stopping, true, memory_order_release);
	eventfd_write(w->stop_fd, 1);
}

void worker_join(struct worker *w)
{
	if (!w)
		return;
	pthread_join(w->thread, NULL);
	release(w);
}

const struct heartbeat *worker_heartbeat(const struct worker *w)
{
	return &w->heartbeat;
}

const struct latency *worker_latency(const struct worker *w)
{
	return &w->latency;
}

/* A worker increments its heartbeat before it goes offline for RCU. So reading the heartbeats here
 * ensures that the worker's reads of the old data happen before this function returns. */
void workers_await(const struct heartbeat *const *heartbeats, size_t count)
{
	urcu_qsbr_synchronize_rcu();
	for (size_t i = 0; i < count; i++)
		if (heartbeats[i])
			(void)heartbeat_count(heartbeats[i]);
}
