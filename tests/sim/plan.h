/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * plan: the parameters of a run, which its seed decides: sizes, classes of faults, and their
 * strengths.
 *
 * All are drawn at the start, and each group of parameters has its own random generator. So leaving
 * out a class of faults, or asking for fewer servers, changes nothing else. There are two
 * exceptions: most runs with the class 'admin' have no other faults, and records with long
 * lifetimes; and runs with the class 'forget' are longer, and may have more servers.
 */
#ifndef DHT_TESTS_SIM_PLAN_H
#define DHT_TESTS_SIM_PLAN_H

#include <stddef.h>
#include <stdint.h>

/* X(identifier, name, help) */
#define PLAN_FAULTS(X)                                                                             \
	X(LOSS, "loss", "datagrams between servers are lost")                                      \
	X(REPEAT, "repeat", "they come twice")                                                     \
	X(DELAY, "delay", "they come late, some very late, and in another order")                  \
	X(HARM, "harm", "bits flip, ends are missing, senders are not who they seem")              \
	X(REPLAY, "replay", "recorded ones come again, up to an hour later")                       \
	X(CLOG, "clog", "a link holds back all for some seconds")                                  \
	X(CUT, "cut", "links are cut, also in one direction")                                      \
	X(CRASH, "crash", "servers die, and come back with their disks")                           \
	X(WIPE, "wipe", "servers die, and come back with nothing")                                 \
	X(STALE, "stale", "servers die, and come back with an old disk")                           \
	X(PAUSE, "pause", "servers stand still for a while")                                       \
	X(STALL, "stall", "one thread of a server stands still for a while")                       \
	X(LEAVE, "leave", "servers leave")                                                         \
	X(JOIN, "join", "servers join, also several at once")                                      \
	X(OFFSET, "offset", "wall clocks differ")                                                  \
	X(DRIFT, "drift", "clocks go at different speeds")                                         \
	X(STEP, "step", "wall clocks jump")                                                        \
	X(QUEUE, "queue", "what lanes pass to the cluster's thread is late or lost")               \
	X(CLIENTS, "clients", "clients' datagrams are lost, late and repeated")                    \
	X(GARBAGE, "garbage", "strangers send nonsense to all planes")                             \
	X(ROTATE, "rotate", "the cluster's key is changed")                                        \
	X(FULL, "full", "tables are small and overflow")                                           \
	X(DISK, "disk", "disks are written late or not at all, are slow, full or broken")          \
	X(TORN, "torn", "servers die, and come back with a damaged disk")                          \
	X(POWER, "power", "all servers die at once, and come back with their disks")               \
	X(ADMIN, "admin", "a person sets up, stops, starts, adds, drains and mends servers")       \
	X(HASTY, "hasty", "clients change a record again without waiting for the reply")           \
	X(FORGET, "forget", "dead servers are soon forgotten; splits and outages outlast that")

enum plan_fault {
#define X(id, name, help) FAULT_##id,
	PLAN_FAULTS(X)
#undef X
		FAULT_COUNT,
};

/* The disks that servers have. */
enum plan_disks {
	DISKS_NONE, /* no disks: for runs that another program drives (sim_with) */
	DISKS_OFF,
	DISKS_BATCH,
	DISKS_SYNC,
	DISKS_MIXED, /* each server draws its own mode */
};

#define PLAN_SERVERS_MAX   128  /* most servers over a whole seeded run */
#define PLAN_FLEET_MAX     1024 /* the same for a run that another program drives (sim_with) */
#define PLAN_CLIENTS_MAX   4
#define PLAN_HASHES_MAX    300
#define PLAN_PROVIDERS_MAX 64
#define PLAN_ROUNDS_MAX    3

/* X(identifier): what an administrator may have to do (admin.h). */
#define PLAN_TASKS(X)                                                                              \
	X(SET_UP)    /* start the servers for the first time, with pauses */                       \
	X(UNITE)     /* start each as a cluster of its own, then join them */                      \
	X(STOP)      /* stop one or some, and start them again */                                  \
	X(RESTART)   /* restart one after the other */                                             \
	X(OFF)       /* stop all, and start one after the other */                                 \
	X(UNPLUG)    /* cut the power of some or all, and start them again */                      \
	X(GROW)      /* add servers, new or drained ones */                                        \
	X(SHRINK)    /* drain servers and take them away, perhaps all but one */                   \
	X(REPLACE)   /* give servers new disks */                                                  \
	X(RENAME)    /* give servers other addresses */                                            \
	X(LOSE)      /* a machine is broken for good: drop it */                                   \
	X(CONFIGURE) /* change replicas, quorum, weights and zones, one server after the other */

enum plan_task {
#define X(id) TASK_##id,
	PLAN_TASKS(X)
#undef X
		TASK_COUNT,
};

/* The options of a run. */
struct plan_options {
	uint64_t seed;
	uint32_t without;  /* classes of faults to leave out, 1 << FAULT_… */
	uint32_t with;     /* classes to have, whatever the seed says */
	uint32_t servers;  /* 0: from the seed */
	uint64_t until_us; /* 0: from the seed */
	bool spies;        /* prints the state of one key (spy.h) */
	uint32_t hash, provider;
};

struct plan {
	uint64_t seed;
	uint32_t faults;         /* 1 << FAULT_… */
	bool calm;               /* no faults: all lookups must be right */
	bool clear;              /* no cluster key */
	bool spare_disks;        /* fewer disks than a quorum are lost in a round */
	bool first_alone;        /* the first server is configured without seeds */
	bool unlisted;           /* seeds are not configured: servers remember each other */
	bool proven;             /* clients are in clients.trusted */
	bool zones, weights;     /* servers have different zones; different weights */
	bool confirm_misses;     /* the setting of that name */
	bool shared;             /* clients announce each other's providers */
	uint32_t servers, lanes; /* servers at the start; lanes per server */
	uint32_t most;           /* most servers over the whole run */
	uint32_t basic;          /* peers that know base messages only */
	uint32_t replicas, quorum;
	uint32_t clients, hashes, providers;
	uint32_t ttl_max_s; /* the longest lifetime that clients ask for */
	uint32_t rate;      /* requests per minute from each client */
	uint32_t rounds;
	uint64_t chaos_us[PLAN_ROUNDS_MAX];
	uint64_t until_us;

	/* Strengths of the faults, used if their class is enabled. Probabilities are in
	 * millionths. */
	uint32_t loss, repeat, flip, truncate, replay;
	uint32_t clients_loss, clients_repeat;
	uint64_t delay_us, clients_delay_us; /* mean */
	uint32_t queue_loss;
	uint64_t queue_us;
	uint64_t every_us[FAULT_COUNT];  /* mean time between two faults of a class */
	uint64_t for_us[FAULT_COUNT];    /* how long one of them lasts, at most */
	uint32_t max_records;            /* 0: no limit */
	uint64_t interval_us, repair_us; /* keep-alive and repair intervals */
	uint64_t suspect_us, drop_us, forget_us;
	enum plan_disks disks;  /* with FAULT_DISK; otherwise disks keep everything */
	uint64_t disk_us;       /* mean time that a batch takes */
	uint64_t disk_every_us; /* between two batches, when no request waits */
	uint64_t leave_us;      /* how long a leaving server may hand over its records */

	/* For the administrator. */
	uint32_t tasks;    /* the tasks enabled for this seed, 1 << TASK_… */
	uint32_t jobs;     /* jobs per round */
	uint64_t pause_us; /* the longest wait between two steps */
};

void plan_draw(struct plan *p, const struct plan_options *options);

static inline bool plan_has(const struct plan *p, enum plan_fault f)
{
	return p->faults >> f & 1;
}

static inline bool plan_has_task(const struct plan *p, enum plan_task t)
{
	return p->tasks >> t & 1;
}

/* The name of a class, and what it does. */
const char *plan_fault_name(enum plan_fault f);
const char *plan_fault_help(enum plan_fault f);

/* Parses a list such as "loss,cut" into bits. Returns false for an unknown name. */
bool plan_faults_parse(const char *text, uint32_t *faults);

/* Writes the plan as one line. */
void plan_format(const struct plan *p, char *to, size_t size);

#endif
