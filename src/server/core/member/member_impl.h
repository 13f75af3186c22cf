/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * member_impl: what the files that implement member.h share; no other file includes it.
 *
 *     member.c         creation, adding members, this server's own profile
 *     member_take.c    dispatches a message to its handler
 *     member_beat.c    probes and replies: KEEP_ALIVE and BEAT; indirect probes: ASK_FOR and HEARD
 *     member_port.c    which of a member's two ports is probed, and which one is blocked
 *     member_probe.c   the probe schedule, suspicion and death, late ticks
 *     member_dead.c    forgetting dead members, and finding them again
 *     member_gossip.c  updates about members: which one wins, and how it spreads
 *     member_join.c    joining and leaving: seeds and hints, NEW, YES, NEW_SERV, DECO
 *     member_memory.c  saving and restoring the member list; bootstrapping
 *     member_sync.c    fetching another server's list: SYNC and ROSTER
 *     member_view.c    views, lists and digests for other modules
 *
 * A message updates the state and may get a reply; everything else is sent from ticks. Call
 * member_changed() after each change of a member. It updates all derived state: the count of
 * members that are up, the digest, the ring's candidates and the timer. A member has a timer while
 * it is up (alive or suspect) and a probe is due or unanswered, and from when it has left until it
 * is forgotten.
 */
#ifndef DHT_CORE_MEMBER_MEMBER_IMPL_H
#define DHT_CORE_MEMBER_MEMBER_IMPL_H

#include "base/heap.h"
#include "base/link.h"
#include "base/rng.h"
#include "core/member/member.h"
#include "core/member/ring.h"
#include "wire/msg.h"

#define SECOND_US UINT64_C(1000000)

#define MEMBER_DEAD_EVERY_US (5 * SECOND_US) /* how often a dead member is probed */

#define MEMBER_HEALTH_MAX      8  /* worst local health score (Lifeguard); 0 is the best */
#define MEMBER_ASKS            8  /* extra probes per interval, beyond the scheduled ones */
#define MEMBER_HELPS_MAX       64 /* concurrent indirect probes on behalf of others */
#define MEMBER_NEWS_MAX        40 /* more than any gossip update is ever sent */
#define MEMBER_ASK_ROOM        3  /* the most datagrams that one probe needs */
#define MEMBER_DEATHS          8
#define MEMBER_INCARNATION_MAX (UINT32_MAX - 1) /* higher incarnations are rejected */
/* A member that has ignored this many envelopes (seal.h) is assumed to speak only the base
 * protocol. */
#define MEMBER_OPENINGS 4

/* The ports at which a member is probed, as bits. */
enum member_port {
	MEMBER_PORT_KEEP_ALIVE = 1,
	MEMBER_PORT_PEER = 2,
};

/* Detects that one of a member's two ports is blocked (member_port.c). */
struct member_ports {
	uint8_t asked, answered; /* masks: ports last probed; ports that have replied */
	uint8_t doubted;         /* the port that did not reply while the other did */
	uint8_t times;           /* consecutive probes in which only `doubted` was silent */
	bool own_closed;         /* the member reports that our peer port does not reply */
};

struct member {
	struct addr id; /* port 0: the slot is free */
	uint16_t slot;
	enum peer_state state; /* never PEER_LEAVING */
	bool has_profile;
	uint32_t incarnation;         /* 0: not known */
	uint32_t profile_incarnation; /* the incarnation that the profile came with */
	uint64_t start;               /* id of its current run; 0: it has sent only base messages */
	/* id of its previous run, if it rejoined without giving a new one */
	uint64_t last_start;
	uint32_t last_incarnation;
	struct peer_profile profile;
	uint64_t since_us; /* when it got into this state */

	/* Values that member_changed() derives from the other fields. It keeps them to detect
	 * changes. */
	bool up, base_up;
	uint64_t mix, look, memo;
	uint16_t terms;

	/* Restored from the disk and not heard since. It is not gossiped about yet. */
	bool recalled;
	bool awaited; /* it was alive or suspect when the list was saved */
	bool stopped; /* it has announced a planned stop */
	bool dropped; /* an administrator dropped it: it is removed unless it replies */

	/* Probing. Times are on our monotonic clock; 0 means never. */
	struct heap_node timer;
	bool waiting;     /* it has not replied to our last probe */
	bool ask_now;     /* an extra probe is due at ask_us */
	bool newcomer;    /* it must be announced to the members with only the base protocol */
	bool behind;      /* it reports an older incarnation or run than we know of */
	uint8_t openings; /* envelopes sent to it before we know that it supports them */
	struct member_ports ports;
	uint16_t loss_permille;
	uint32_t seq; /* sequence number of the last probe */
	uint32_t rtt_us;
	int64_t clock_offset_ms;
	bool has_clock; /* clock_offset_ms is valid */
	uint64_t ask_us;
	uint64_t asked_us;
	uint64_t unanswered_us; /* first probe with no reply, direct or through a helper */
	uint64_t silent_us;     /* first probe with no direct reply */
	uint64_t help_us;       /* when to request indirect probes */
	uint64_t helped_us;     /* when they were last requested */
	uint64_t heard_us;      /* when its last message arrived */
	uint64_t answered_us;   /* when it was last known to hear us, too */
	uint64_t through_us;
	uint64_t excused_us; /* grace period: it is not suspected before this time */
	uint64_t opening_us;

	/* Gossip. */
	struct link news; /* in a list of members.news while its update is to be sent */
	uint8_t told;     /* how often its update was sent */
	uint8_t own_told; /* how often our own update was sent to it */
	uint32_t own_incarnation;
	uint64_t own_told_us;
	uint64_t own_to;     /* id of the member's run to which we sent our update */
	uint64_t differs_us; /* since when its digest differs from ours; 0: it does not */
};

/* An address to which we send join requests (NEW): a configured seed, or a hint (an address that
 * another server has named). */
struct contact {
	struct addr to;     /* port 0: free */
	struct addr member; /* the member that answered; port 0: none yet */
	bool seed;
	bool waiting; /* NEW was sent, and its reply (YES) is outstanding */
	bool met;     /* the handshake was done when NEW was sent */
	uint8_t tries, tries_max;
	uint64_t asked_us, again_us;
	uint64_t silent_us; /* for a seed: since when no member is there */
	uint64_t next_us;   /* when run_contact() is due */
};

/* An indirect probe: another member (at `back`) has asked us to probe the member `id`. */
struct help {
	struct flow back;
	struct addr id;
	uint32_t seq;
	uint64_t until_us;
	uint64_t asked_us; /* when we sent the probe */
};

/* The state of fetching another server's member list, page by page. */
struct sync {
	bool active;
	uint8_t tries;
	struct addr with, after;
	uint64_t begun_us, asked_us;
};

struct members {
	struct member_conf conf;
	struct seal *seal;
	struct stats *stats;
	struct rng rng;
	struct now now; /* the time that the latest call passed in */

	struct member all[RING_SLOTS]; /* by slot; slot 0 is this server */
	uint16_t sorted[RING_SLOTS];   /* slots of all members by id */
	uint16_t count, slots;         /* number of members; number of slots ever used */
	uint16_t up, base_up;          /* others that are up; those with only the base protocol */
	uint64_t digest;
	uint64_t memory_epoch;
	struct ring *ring;
	uint8_t replicas;     /* the largest configured count among the servers that are up */
	uint8_t least_quorum; /* the smallest write quorum among them */
	bool terms_changed;   /* replicas and least_quorum must be recomputed */
	bool ring_changed, view_changed;
	uint64_t epoch;
	uint64_t restarts; /* restarts of others that we have heard of */

	bool bootstrapped, settled, leaving, for_good, parted, restarting;
	bool recalling;    /* some members are known only from the list on the disk */
	bool awaits_seeds; /* seeds are configured, but their addresses are not known yet */
	bool lonely;       /* most others have been silent so long that they consider us dead */
	uint16_t part_at;  /* index in sorted of the next member to tell of our stop or restart */
	uint64_t recalled_us;
	uint16_t recalled_count;           /* entries in the restored list, including this server */
	uint64_t find_end_us;              /* see members_bootstrap_due() */
	uint64_t deaths_us[MEMBER_DEATHS]; /* when others declared us dead; a ring buffer */
	uint32_t death_count;
	uint64_t held_until_us;
	uint64_t few_since_us; /* since when too few others can own partitions; 0: enough can */
	uint64_t enough_us;    /* since when `replicas` servers are alive; 0: they are not */

	struct heap timers;
	struct heap_node *timer_slots[RING_SLOTS];
	uint64_t round_us, quiet_until_us;
	uint8_t health, asks_left, helps_left, hails;
	uint16_t order[RING_SLOTS]; /* slots of members that were up, shuffled; some may be gone */
	uint16_t order_count, order_at;
	struct help helps[MEMBER_HELPS_MAX];
	uint16_t help_count;
	/* The sender's run id and the timestamp of the last packet that contained a probe. */
	uint64_t question_start, question_us;

	struct link news[MEMBER_NEWS_MAX]; /* updates to send, by how often each was sent */
	bool newcomers;
	bool urgent; /* the last call ran out of datagrams: tick again at once */

	struct contact contacts[2 * MEMBER_HINTS]; /* seeds, then hints */
	uint16_t contact_at;
	uint64_t join_us;     /* when the next contact is due */
	uint64_t new_from_us; /* start of the second in which new_count NEWs were sent */
	uint8_t new_count;

	uint64_t pages_from_us; /* start of the second in which `pages` ROSTERs were sent */
	uint8_t pages;

	struct sync sync;
	bool synced;        /* we have had another server's whole member list */
	uint64_t agreed_us; /* when another server's digest last matched ours */
};

/* Where a message came from. */
struct source {
	struct mail *mail;
	const struct flow *flow;
	const struct packet *packet; /* NULL: it came without an envelope */
	struct member *member;       /* NULL: the sender is no member */
};

typedef void member_take_fn(
	struct members *m, const struct source *from, const struct peer_msg *msg);
typedef void member_take_base_fn(
	struct members *m, const struct source *from, const struct msg *msg);

member_take_fn member_take_beat, member_take_gossip, member_take_ask_for, member_take_heard,
	member_take_sync, member_take_roster;
member_take_base_fn member_take_new, member_take_deco, member_take_keep_alive, member_take_yes,
	member_take_new_serv;

static inline struct member *members_self(struct members *m)
{
	return &m->all[0];
}

/* Alive or suspect, and not this server. */
static inline bool member_is_up(const struct member *x)
{
	return x->slot != 0 && (x->state == PEER_ALIVE || x->state == PEER_SUSPECT);
}

/* Whether the member supports the internal messages beyond the base protocol, or we have not ruled
 * that out yet. */
static inline bool member_may_speak(const struct member *x)
{
	return x->start != 0 || x->openings < MEMBER_OPENINGS;
}

static inline bool member_has_current_profile(const struct member *x)
{
	return x->has_profile && x->profile_incarnation == x->incarnation;
}

/* Whether the member owns partitions while it is up. */
static inline bool member_may_own(const struct member *x)
{
	return x->start && x->has_profile && x->profile.weight > 0 &&
	       !(x->profile.flags & PEER_MEMBER_LEAVING);
}

static inline bool member_is_drained(const struct member *x)
{
	return x->profile.flags & PEER_MEMBER_DRAINED;
}

/* member.c */

/* Returns NULL if id is not a member. */
struct member *member_find(const struct members *m, const struct addr *id);
/* The first member with this IP, as an index into `sorted`. When there is none, the index is
 * m->count or that of another IP. */
uint16_t members_at_ip(const struct members *m, const struct ip *ip);
/* Adds a member in the state alive, with only its id known. The caller fills in the rest and calls
 * member_changed(). Returns NULL if the list is full. */
struct member *member_add(struct members *m, const struct addr *id);
void member_forget(struct members *m, struct member *x);
/* Call this after each change of a member's state, incarnation, run id (`start`) or settings
 * (`profile`). */
void member_changed(struct members *m, struct member *x);
void member_set_state(struct members *m, struct member *x, enum peer_state state);
/* Returns the state that x gets when it is reported to be in the state `said`. They differ in one
 * case: a dead member that an administrator has dropped becomes 'left'. */
static inline uint8_t member_state_of(const struct member *x, uint8_t said)
{
	return said == PEER_DEAD && x->dropped ? PEER_LEFT : said;
}
/* Whether another server can have this address as its id. */
bool members_id_ok(const struct members *m, const struct addr *id);
/* Like members_id_ok(), for an address that the server at `teller` has named. Only a server on
 * loopback may name a loopback address. */
bool members_hint_ok(const struct members *m, const struct addr *id, const struct ip *teller);
/* Gossips this server's settings (weight, zone, ports, flags) with a new incarnation, if they have
 * changed. */
void members_say(struct members *m);
/* Gossips this server's settings even if they are unchanged, with an incarnation higher than
 * `above`. */
void members_raise(struct members *m, uint32_t above);
/* Records that this server was unreachable for long enough to be declared dead. If that happens
 * repeatedly, it is held down: it owns no partitions for a while (member.h). */
void members_count_death(struct members *m);
/* A server that was declared dead repeatedly owns no partitions for a while (a hold-down). Ends
 * that early if too few other servers can own them. */
void members_end_hold(struct members *m);
/* Call this when other servers can hear this one again. If it was cut off from them (`lonely`),
 * counts that outage with members_count_death(). */
void members_not_lonely(struct members *m);
/* Picks up to n random members that are alive, and returns the count. but: a member to leave out,
 * or NULL. speaking: pick only members that support the internal messages. */
size_t members_pick(
	struct members *m, const struct member *but, bool speaking, struct member **out, size_t n);

/* member_take.c */

/* Whether the packet is recent enough to count as a sign of life of its sender. */
bool members_is_fresh(const struct members *m, const struct packet *pkt);

/* member.c */

/* Recomputes the replica count (the largest) and the write quorum (the smallest) from the settings
 * of all members that are up. */
void members_agree(struct members *m);

/* member_beat.c */

/* Returns the destination (address and socket) for datagrams to a member's keep-alive port. */
struct flow member_flow(const struct members *m, const struct member *x);
/* Sends a probe to the member. own: the probe is not on behalf of another server, so a missing
 * reply counts against the member. Returns false if the send batch is full; the next tick tries
 * again. */
bool member_ask(struct members *m, struct mail *mail, struct member *x, bool own);
void member_ask_others(struct members *m, struct mail *mail, struct member *x);
/* Call this when a message from the member has arrived. */
void member_heard(struct members *m, struct member *x);

/* member_port.c */

/* Chooses the ports for the next probe. The caller then calls member_arm(). */
uint8_t member_port_ask(struct members *m, struct member *x);
/* Records which of the member's two ports has replied, judging by the socket that received the
 * reply. */
void member_port_answered(struct member *x, const struct flow *flow);
/* member_port_flags() returns the flags about blocked ports for a BEAT to the member.
 * member_port_heard() handles those in a BEAT from it. */
uint8_t member_port_flags(const struct members *m, const struct member *x);
void member_port_heard(struct members *m, struct member *x, uint8_t flags);
enum member_closed member_port_closed(const struct member *x);

/* member_probe.c */

void member_arm(struct members *m, struct member *x);
void member_ask_soon(struct members *m, struct member *x);
void member_ask_at(struct members *m, struct member *x, uint64_t at_us);
void member_suspect(struct members *m, struct member *x);
/* Returns when the next round of probes, or a member's timer, is due. A tick that comes well after
 * this time means that this server has stalled. */
uint64_t members_probe_due(const struct members *m);
void members_check_late(struct members *m);
void members_probe(struct members *m, struct mail *mail);

/* member_dead.c */

/* Gives a dead member the state 'left', and gossips that. */
void member_drop(struct members *m, struct member *x);
/* Drops the members that have been dead for forget_after. Call it in each round of probes. */
void members_forget_dead(struct members *m);
/* Tells some dropped members that they count as having left, so that they refute this if they run.
 * Call it in each round of probes. */
void members_call_forgotten(struct members *m, struct mail *mail);

/* member_gossip.c */

/* Sends a GOSSIP message with this server's own state, incarnation and settings. */
void members_send_own_update(struct members *m, struct mail *mail, const struct flow *flow);

/* Handles an update about any member. teller: the id of the member that sent it. roster: the update
 * came in a page of the sender's whole list. Returns true if it was about this server and must be
 * refuted. */
bool members_hear(
	struct members *m, const struct peer_entry *e, const struct addr *teller, bool roster);
/* Handles the run id (`start`) and the incarnation that x reports about itself in a BEAT
 * message. */
void member_hear_itself(struct members *m, struct member *x, uint64_t start, uint32_t incarnation);
void member_news(struct members *m, struct member *x);
struct peer_entry member_entry(const struct member *x, bool with_profile);
size_t member_entry_size(const struct peer_entry *e);
/* Adds a GOSSIP message for x to the outgoing datagram for this flow, if any updates are pending.
 */
void members_tell(struct members *m, struct mail *mail, const struct flow *flow, struct member *x);

/* member_join.c */

/* Tells the member `to` that x exists, with a NEW_SERV. */
void member_tell_of(struct mail *mail, const struct member *x, const struct member *to);

/* Handles a server address that the server at `teller` has named. Unless it is a known member, it
 * gets a join request (NEW). */
void members_hint(struct members *m, const struct addr *id, const struct ip *teller);
/* Stops sending join requests (NEW) to an address that another server had named, because its server
 * has become a member. */
void members_drop_hint(struct members *m, const struct addr *id);
void members_join(struct members *m, struct mail *mail);
/* Schedules join requests (NEW) to a server that was a member before our restart. */
void members_seek(struct members *m, const struct addr *id);
/* Whether id is a seed's address, or the id of a member that replied from a seed's address. */
bool members_is_seed(const struct members *m, const struct addr *id);
/* Returns the number of *unmet* seeds: those at which no member was ever found. */
uint16_t members_unmet_seeds(const struct members *m);
/* Resets the backoff of the seeds that are not members, so that they get a NEW at once. */
void members_hurry_seeds(struct members *m);
/* Whether a server to which we sent NEW has completed the handshake, but is not a member yet. */
bool members_awaits_yes(const struct members *m);

/* member_memory.c */

/* A checksum of what members_memory() saves of x, to detect changes. */
uint64_t member_memo(const struct member *x);
/* Returns when this server stops waiting, after its start, for the members that it has not found
 * yet. */
uint64_t members_bootstrap_due(const struct members *m);
/* Marks this server's startup search for members as done (`bootstrapped`) when all expected members
 * are up, or its deadline has passed. */
void members_try_bootstrap(struct members *m);
/* When it is time, gossips about the members restored from the disk that no other server has
 * mentioned. */
void members_tell_recalled(struct members *m);

/* member_view.c */

/* A checksum of what a view contains about x, to detect changes. */
uint64_t member_look(const struct members *m, const struct member *x);

/* member_sync.c */

/* Starts to fetch x's list of members, unless a sync is under way or has just begun. */
void members_sync(struct members *m, struct mail *mail, const struct member *x);
/* Retries a SYNC request that has timed out. */
void members_sync_again(struct members *m, struct mail *mail);
/* Compares the digest of x's member list (`view`) with ours. Starts to fetch x's list when they
 * have differed for too long. */
void member_compare(struct members *m, struct mail *mail, struct member *x, uint64_t view);

#endif
