/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fleet: whole fleets in virtual time. Each machine runs the real member and sources, and its dht
 * share the real rules and roster. For the unit tests and bench/fleet.c.
 *
 * A machine's uplink, and each rack's link in each direction, is shared equally among the transfers
 * that use it. Each machine delays the bytes by one tick. Every tick is searched for a cycle.
 *
 * In a coded transfer, each 100 MB of the file shrink to between 1 and 48 %, and a machine decodes
 * at most 1 GB/s.
 */
#ifndef DHT_TESTS_FLEET_H
#define DHT_TESTS_FLEET_H

#include "base/rng.h"
#include "share/line/member.h"

#define FLEET_BEGIN_MS 1000
#define FLEET_HEADS    2 /* machine 0 has the file, and machine 1 loads it from a URL */
#define FLEET_RACKS    25

struct fleet_conf {
	uint64_t tick_ms, total;
	uint64_t speed;      /* of a machine's link, in bytes a tick */
	uint64_t rack_speed; /* of the link between a rack and the others */
	unsigned shards;     /* the file is a release of so many */
	uint64_t shard_ms;   /* a machine's pause after each, to sync it and ask for the next */
	bool is_coded;
	uint64_t scan_ms; /* a machine's pause before each coded window, to scan its old file */
	/* For so long a transfer has only short requests, which its source does not see running. */
	uint64_t opening_ms;
};

enum fleet_fault {
	FLEET_RESTART, /* its dht share refuses connections, and forgets its line */
	FLEET_CUT,     /* no packet gets to it or from it */
	FLEET_STOP,    /* its download is stopped, while its dht share goes on */
	FLEET_HANG,    /* machine 1: its web server sends nothing */
	FLEET_FAULTS,
};

struct fleet_span {
	uint64_t from_ms, to_ms;
};

struct machine {
	/* A test may change these before the run. */
	uint64_t starts_ms, dies_ms;
	struct fleet_span faults[FLEET_FAULTS];
	uint64_t up, down;     /* bytes in a tick */
	uint64_t upload_limit; /* bytes per second that its dht share says it keeps to */
	unsigned rack;
	bool is_leaf;
	bool queues;      /* a full link delays its packets, also the acknowledgements */
	bool stalls;      /* it takes a position, and its download stops */
	bool is_closed;   /* it refuses connections */
	bool is_old;      /* it joins and asks as dht 0.3.0 does */
	bool sends_plain; /* it has share.compress = false */
	bool is_plain;    /* it knows nothing of coding or wire bytes, like dht 0.7.0 */

	bool gave_up; /* it has reached the limit of joins */
	struct member *member;
	struct sources sources;
	struct provider *provider; /* of its request, if that is not to an upstream machine */
	struct line_status status; /* as its dht share has it */
	uint64_t size, done_ms, sent, told_ms, pause_ms;
	uint64_t transferred, scanned_ms; /* its bytes on the wire; the end of its scan */
	uint64_t opened_ms;               /* the end of its short requests */
	struct line_turn served;          /* by its dht share */
	uint64_t blocked_ms;              /* it sleeps, or waits for a response, until then */
	uint64_t byte_ms;                 /* when its request began, or last brought a byte */
	int polled;                       /* whose status it waits for, */
	uint64_t polled_ms;               /* until then */
	unsigned turn;
	int source;                    /* that serves it now */
	bool was_cut;                  /* by that machine */
	int first_reader, next_reader; /* lists by source, made in each tick */
	unsigned readers;
	uint64_t seen; /* by the search for cycles */
};

struct fleet {
	struct fleet_conf conf;
	struct rng rng;
	int count, heads;
	uint64_t limit_ms; /* size on the wire / link speed */
	uint64_t now, walks;
	unsigned cycles;
	struct rack {
		unsigned in, out; /* transfers */
		uint64_t got;
	} racks[FLEET_RACKS];
	struct line_roster rosters[FLEET_HEADS];
	struct machine m[];
};

/* Returns healthy machines in rack 0, for fleet_free(). heads: with 1 all use machine 0; with 2
 * each begins at either; with 0 each begins at machine 1. */
struct fleet *fleet_new(const struct fleet_conf *conf, int askers, int heads, uint64_t seed);

void fleet_free(struct fleet *f);

/* 10 GB at 10 Gbit/s, with 2 ms a hop and 40 Gbit/s for each rack. */
struct fleet_conf fleet_plain(unsigned shards);

/* The same as one coded file, on links of a tenth. */
struct fleet_conf fleet_coded(uint64_t scan_ms);

/* 1,000 machines in 25 racks. They start within half a second. `faulty` of them have, in turn: an
 * uplink of a tenth, a downlink of a tenth, a sudden death, a stopped download, a closed port. */
struct fleet *fleet_data_centre(struct fleet_conf conf, int faulty, uint64_t seed);

bool fleet_is_healthy(const struct fleet *f, const struct machine *m);

/* Runs until each live machine has the file, or each healthy one. Returns false if that takes more
 * than so many times the limit, or if a cycle has formed. */
bool fleet_run(struct fleet *f, uint64_t limits, bool only_healthy);

/* The longest download of a healthy machine, in percent of the limit. */
uint64_t fleet_slowest(const struct fleet *f);

/* The most that one rack has received from others, in percent of the file. */
uint64_t fleet_crossed(const struct fleet *f);

#endif
