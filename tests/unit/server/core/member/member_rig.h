/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * member_rig: the memberships of some servers, and a network between them that the test controls.
 *
 *     net_run() ─▶ all datagrams and ticks that are due by then, in the order of time
 *
 * Server i is 10.0.0.(i + 1), with the usual ports: 8471 for peers, 8472 for keep-alives, and
 * NET_ASK_PORT for its own questions. Datagrams to any other address are *caught*, so that a test
 * can play a server byte by byte. The rig checks each call into a server: at most MEMBER_OUT
 * datagrams come out, and its invariants hold.
 */
#ifndef DHT_TESTS_UNIT_CORE_MEMBER_RIG_H
#define DHT_TESTS_UNIT_CORE_MEMBER_RIG_H

#include "base/rng.h"
#include "core/member/member.h"

#include "unit/unit.h"

#define NET_MAX      24
#define NET_DATAGRAM 1232
#define NET_ASK_PORT 9000
#define NET_BOTH     1 /* both of the other ports */
#define NET_CAUGHT   512
#define NET_BACKLOG  256 /* datagrams that the sockets of a paused server hold */
#define SECOND       UINT64_C(1000000)
#define MINUTE       (60 * SECOND)
#define HOUR         (60 * MINUTE)

struct sent {
	uint64_t at_us; /* when it arrives */
	uint64_t order;
	struct addr from, to;
	size_t len;
	uint8_t bytes[NET_DATAGRAM];
};

struct node {
	bool on, paused;
	struct addr id;
	struct member_conf conf;
	struct seal *seal;
	struct seal_stream stream;
	struct stats stats;
	struct members *m;
	uint64_t mono_us; /* how far its clock is ahead of the network's time */
	int64_t wall_ms;  /* how far its wall clock is ahead of the network's */
	uint8_t starts;
	struct addr seeds[4];
	size_t seed_count;
	uint8_t memory[MEMBER_MEMORY]; /* what its next start remembers */
	size_t memory_len;
	struct sent *backlog[NET_BACKLOG];
	size_t backlog_count;
	uint64_t out_count, out_bytes;
};

struct net {
	uint64_t now_us;
	struct rng rng;
	bool keyed;
	bool slow;                  /* servers do not catch up with settled ones */
	uint16_t reply_port;        /* what leaves from the peer port has this one; 0: its own */
	uint64_t packet_age_us;     /* how old the packets of net_packet() are */
	unsigned loss;              /* percent of the datagrams that get lost */
	unsigned doubled;           /* percent that arrive twice */
	uint64_t delay_us;          /* the longest delay */
	bool cut[NET_MAX][NET_MAX]; /* from, to */
	/* The ports that a firewall at a server closes: for datagrams that come in to them, and for
	 * those that go out to them; 0: none. What comes to NET_ASK_PORT are answers. */
	uint16_t closed_in[NET_MAX], closed_out[NET_MAX];
	size_t count;
	struct node nodes[NET_MAX];
	struct sent **queue; /* a heap */
	size_t queued, room;
	uint64_t order;
	struct sent caught[NET_CAUGHT];
	size_t caught_count;
	uint64_t checks;
};

/* Makes n servers and starts none of them. */
struct net *net_new(size_t n, bool keyed, uint64_t seed);
void net_free(struct net *net);

struct addr net_addr(const char *text);

/* Starts server i with server `seed` as its only seed; without one if that is server i itself. */
void net_start(struct net *net, size_t i, size_t seed);
/* Starts all servers with server 0 as their seed. Server 0 has all others as seeds. */
void net_start_all(struct net *net);
/* Server i ends without telling anybody. */
void net_kill(struct net *net, size_t i);
void net_restart(struct net *net, size_t i);
/* The next starts of server i remember the members that it knows now. */
void net_remember(struct net *net, size_t i);
/* Server i ends and sends a DECO to all others. */
void net_stop(struct net *net, size_t i);
/* An administrator tells server i to drop a member. Returns what members_drop() does. */
int net_drop(struct net *net, size_t i, const struct addr *id);
void net_pause(struct net *net, size_t i);
void net_resume(struct net *net, size_t i);

void net_run(struct net *net, uint64_t us);
/* Runs until holds() is true, for us at most, and fails if it never is. Returns how long it
 * took. */
uint64_t net_until(struct net *net, bool (*holds)(struct net *net), uint64_t us);

/* Cuts the link between two servers in both directions, or mends it. */
void net_cut(struct net *net, size_t a, size_t b, bool cut);
/* Cuts or mends all links between the first a servers and the others. */
void net_split(struct net *net, size_t a, bool cut);

/* Whether every running server sees exactly the other running ones as alive, and all have the same
 * digest. */
bool net_agrees(struct net *net);

/* How server i sees server k: an enum peer_state, 0 when it does not know it. */
uint8_t net_state(struct net *net, size_t i, size_t k);
struct member_info net_info(struct net *net, size_t i, size_t k);
struct member_info net_info_of(struct net *net, size_t i, const struct addr *id);
size_t net_known(struct net *net, size_t i);

/* Whether server i knows its cluster, or has given up looking for others. */
bool net_bootstrapped(const struct net *net, size_t i);
/* Whether any other server has answered this one since its start. */
bool net_was_answered(const struct net *net, size_t i);

/* The sum of one counter over all servers. */
uint64_t net_total(struct net *net, enum stats_id id);

/* Delivers bytes from outside at once. */
void net_inject(struct net *net, const char *from, const char *to, const char *hex);
/* Takes the first caught datagram that was sent to this address, as hexadecimal text; NULL: there
 * is none. */
const char *net_caught(struct net *net, const char *to);
/* Finds the last message of this type in the unencrypted envelopes that were caught on their way to
 * this address. out views what was caught. */
bool net_said(struct net *net, const char *to, uint8_t type, struct peer_msg *out);
/* The same for the entry about this id in a GOSSIP. */
bool net_told(struct net *net, const char *to, const struct addr *id, struct peer_entry *out);
void net_forget_caught(struct net *net);

/* Gives messages directly to members_take(), as if they had come in a packet of the server known by
 * id. The rig sends what comes out. */
void net_packet(struct net *net, size_t i, const struct addr *id, uint64_t start,
	const struct peer_msg *msgs, size_t n);
void net_packet_base(
	struct net *net, size_t i, const struct addr *id, uint64_t start, const struct msg *msg);

#endif
