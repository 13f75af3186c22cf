/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sim: runs whole clusters of the real core in one process, with a simulated network and clocks.
 *
 *     plan ──────▶ what this seed is: sizes, faults, strengths
 *     chaos ─────▶ when servers crash, pause, leave, join, are cut off …       │ time
 *     admin ─────▶ stops and starts them, as a person does                     │
 *     fleet ─────▶ servers: struct server, seal and cluster, a shell, a disk   ▼
 *         ▲  ╲
 *         │   net: loses, delays, repeats, reorders, harms and replays datagrams
 *         ▼  ╱
 *     crowd ─────▶ clients: requests, retries, subscriptions
 *         ╲
 *          oracle: what clients asked for and were told, and so what may and what must be there
 *          promises: which servers see each other, and so what a lookup must say while an
 *                    administrator is at work
 *     audit ─────▶ after each healing: does every server know what it must, and only that
 *
 * The seed decides all of a run (with the options that leave faults out). There is one thread, one
 * queue of events and virtual time in microseconds. All random numbers come from generators that
 * the seed starts, one for each use, so that leaving out a class of faults changes the rest as
 * little as possible. Nothing depends on a memory address or on the real time. The trace is a hash
 * over each datagram that is delivered (time, sender, receiver, bytes) and each event of the plan:
 * equal traces are equal runs, with any compiler and any sanitizer.
 *
 * A server's disk has what the core's checkpointer has written there, a batch at a time, and the
 * checkpointer reads it back as well. In a run disks are off, written in batches, written before
 * anything is acknowledged ('sync'), or some of each. They are slow, full and broken at times, and
 * the power may fail in the middle of a batch, for one machine or for all. Without the class 'disk'
 * a disk has at the end all that its server had. Files come back as they were, in an old state,
 * damaged or not at all, and wall clocks are set while a server is down. One case is left out, as
 * no server could notice it: a wall clock is set back by less than the time that its machine was
 * down, and the machine reboots.
 *
 * A run has one to three rounds. In each, faults come for some minutes, of the classes that the
 * seed has (most classes have a chance of one half). Meanwhile everything that leaves a server is
 * checked for what must never happen: this is *safety*. Then all faults stop, and servers that are
 * down come back or stay away for good. After a stated time the audit demands the rest, *liveness*:
 * agreement, and everything that was acknowledged. Some seeds are *calm*: they have no faults, but
 * servers join and leave, and every lookup on the way must be right as well.
 *
 * With the class 'admin', which half of the seeds have, a round lasts until an administrator has
 * done his jobs (admin.h): he stops servers in order, restarts or unplugs them, one or all, and
 * starts them again, seconds or hours later. Three quarters of these runs are calm, and there each
 * answer of each live server must be what the design promises (oracle.h).
 *
 * With the class 'forget', servers forget the dead within half a minute. Splits and outages then
 * last long enough for that, and the servers must find each other again without seeds.
 *
 * sim_fail() reports what goes wrong, under the name of the rule that was broken. The first failure
 * ends the run:
 *
 *     invention     a server returned a record that was never announced
 *     immortality   a server returned a record over 5 s after its expiry, or with too long a TTL
 *     resurrection  a withdrawal was acknowledged, and after healing the record is back; in a calm
 *                   run with an administrator at any time
 *     loss          an announcement was acknowledged, and after healing a server does not find it
 *     miss          the same in a calm run, at any time
 *     denial        a server that is cut off said at once that nobody has a hash that somebody has
 *     ghost         a WATCH or WANT reported a provider that was withdrawn before (outage.h)
 *     behind        an owner lacks a change 5 s after a short outage (outage.h)
 *     overtaking    a change queued in a paused server got a version newer than its arrival
 *     forgotten     a server was stopped cleanly, and is back without a record that it had
 *     silence       a request, WANT or WATCH got no answer though nothing was wrong
 *     deaf          in a calm run a client watches a hash for seconds, and an owner does not know
 *     slow          in a calm run a server is not complete 15 s after the last one came or went
 *     echo          a server sent a subscription one change twice, or answered a WANT twice
 *     agreement     live servers differ about who is a member, some time after healing
 *     unfinished    repair has not ended, some time after healing
 *     copies        an acknowledged record is on fewer servers than should own it
 *     storm         a server sends too many datagrams unasked
 *     restless      an idle server sends too many datagrams
 *     amplification a server sent more to an unproven address than had come from there
 *     harmed        a corrupted envelope, or one with a forged sender, had an effect
 *     replay        one envelope had its effect twice
 *     accusation    a server that was itself stalled suspects others at once
 *     dream         a server believes that it was stalled, and it was not
 *     early         a server acknowledged a change before enough servers had it, or a WATCH
 *                   before an owner had
 *     limit         there are more records, members or watchers than the limits allow
 *     spinning      a server wants to be called again and again, and time stands still
 *     unread        a server cannot load a disk that was not damaged
 *     unsaved       after healing a server's disk lacks something that its table has
 *     status        a server sends an impossible reply
 *
 * Excused losses are counted. An acknowledged record may be lost when more than write_quorum - 1
 * servers have lost it with their disks since the last audit. What a crash may lose depends on the
 * disk's mode. Without a disk it is everything. With batches it is what came after the last whole
 * one had begun. In sync it is nothing that the server has acknowledged itself, to a client or
 * another server, so that even a power cut of all servers excuses nothing. But a server has
 * acknowledged to nobody what it got from a partition's former owner. When all servers come back
 * with old files, nothing is promised of what was changed since, withdrawals too.
 */
#ifndef DHT_TESTS_SIM_SIM_H
#define DHT_TESTS_SIM_SIM_H

#include <stddef.h>
#include <stdint.h>

#include "base/heap.h"
#include "base/rng.h"

#include "plan.h"

#define SIM_SECOND UINT64_C(1000000)
#define SIM_MS     UINT64_C(1000)
#define SIM_NEVER  UINT64_MAX

/* The capacity of the event queue. When it is full, datagrams are dropped. */
#define SIM_EVENTS 262144

struct sim;
struct datagram;

/* A timer in the simulator's queue. It is embedded in the struct that it belongs to, which must not
 * move while the event is queued. */
struct event {
	struct heap_node place;
	void (*fire)(struct sim *s, struct event *e);
};

/* Counters for the report. */
#define SIM_TALLIES(X)                                                                             \
	X(EVENTS, "events")                                                                        \
	X(SENT, "datagrams sent")                                                                  \
	X(DELIVERED, "delivered")                                                                  \
	X(LOST, "lost")                                                                            \
	X(REPEATED, "repeated")                                                                    \
	X(HARMED, "harmed")                                                                        \
	X(REPLAYED, "replayed")                                                                    \
	X(CUT, "stopped by a cut")                                                                 \
	X(OVERFLOW, "lost for a full buffer")                                                      \
	X(STARTS, "starts of servers")                                                             \
	X(CRASHES, "crashes")                                                                      \
	X(WIPES, "disks lost")                                                                     \
	X(LATE, "crashes before all was written")                                                  \
	X(UNWRITTEN, "batches not written")                                                        \
	X(ASIDE, "disks set aside")                                                                \
	X(BLACKOUTS, "power cuts")                                                                 \
	X(PAUSES, "pauses")                                                                        \
	X(LEAVES, "leaves")                                                                        \
	X(STOPS, "orderly stops")                                                                  \
	X(CUTS, "cuts")                                                                            \
	X(REQUESTS, "requests")                                                                    \
	X(ACKED, "announcements acknowledged")                                                     \
	X(NOT_ACKED, "announcements without a quorum")                                             \
	X(WITHDRAWN, "withdrawals acknowledged")                                                   \
	X(ANSWERED, "lookups answered")                                                            \
	X(PROVIDERS, "providers told")                                                             \
	X(TOLD, "events told")                                                                     \
	X(AUDITS, "audits")                                                                        \
	X(DEMANDED, "records demanded")                                                            \
	X(FORBIDDEN, "records forbidden")                                                          \
	X(EXCUSED, "records excused")

enum sim_tally {
#define X(id, text) TALLY_##id,
	SIM_TALLIES(X)
#undef X
		TALLY_COUNT,
};

struct sim_failure {
	bool failed;
	uint64_t at_us;
	char check[16];
	char text[240];
};

struct sim {
	struct plan plan;
	struct plan_options options;
	uint64_t now_us;
	bool over;               /* the run has ended */
	bool healed;             /* no faults at the moment */
	uint64_t heal_us;        /* when faults last stopped */
	uint64_t heal_restamped; /* fleet_restamped() at heal_us */
	uint64_t trace;
	uint64_t tally[TALLY_COUNT];
	struct sim_failure failure;
	char spied[1000];                        /* the spy's last line */
	void (*say)(void *to, const char *line); /* prints a line of the trace; may be NULL */
	void *say_to;
	/* NULL, or called for each datagram that is sent, also for one that is then lost. */
	void (*tap)(void *to, const struct datagram *p);
	void *tap_to;

	struct net *net;
	struct fleet *fleet;
	struct crowd *crowd;
	struct oracle *oracle;
	struct promises *promises;
	struct chaos *chaos;
	struct admin *admin;
	struct visitor *visitor;
	struct audit *audit;
	struct outage *outage;

	struct heap queue;
	uint64_t order;
	struct heap_node **slots;
};

/* Draws the plan, and creates the simulation. Returns NULL if out of memory. */
struct sim *sim_new(const struct plan_options *options);
void sim_free(struct sim *s);

/* Runs until the plan's end, a failure, or options.until_us. */
void sim_run(struct sim *s);

/* For programs that drive a fleet themselves, without chaos, clients and audits, such as
 * bench/scale.c. sim_with() makes everything for a plan with up to PLAN_FLEET_MAX servers.
 * sim_until() runs until a failure or until_us, which is then the time. */
struct sim *sim_with(const struct plan *p);
void sim_until(struct sim *s, uint64_t until_us);

/* Schedules or reschedules e for at_us, or for now if that is past. The caller has set e->fire.
 * Events for the same time fire in the order of these calls. */
void sim_at(struct sim *s, struct event *e, uint64_t at_us);
void sim_cancel(struct sim *s, struct event *e);
static inline bool sim_waits(const struct event *e)
{
	return e->place.at != 0;
}

/* Whether the queue has room for another event. */
static inline bool sim_has_room(const struct sim *s)
{
	return s->queue.count < s->queue.capacity;
}

/* Seeds a random generator for one purpose. `what` and `which` are any numbers that identify it. */
void sim_rng(const struct sim *s, struct rng *rng, uint32_t what, uint32_t which);

/* Adds bytes to the trace. */
void sim_trace(struct sim *s, const void *bytes, size_t len);
void sim_trace_number(struct sim *s, uint64_t n);

/* Logs one line about what happens, and adds it to the trace hash. */
[[gnu::format(printf, 2, 3)]] void sim_say(struct sim *s, const char *format, ...);

/* Fails the run: the rule `check` was broken. Only the first failure counts. */
[[gnu::format(printf, 3, 4)]] void sim_fail(
	struct sim *s, const char *check, const char *format, ...);

static inline void sim_count(struct sim *s, enum sim_tally id)
{
	s->tally[id]++;
}

#endif
