/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * member_impl: what the files that implement member.h share; no other file includes it.
 *
 *     member.c         making and freeing it, adding members, what this server says of itself
 *     member_take.c    finds the function that handles a message
 *     member_beat.c    KEEP_ALIVE and BEAT, ASK_FOR and HEARD: asking and answering
 *     member_port.c    at which of its two ports a member is asked; which ones are closed
 *     member_probe.c   which members are asked when, suspicion and death, ticks that come late
 *     member_gossip.c  updates about members: which one wins, and how it spreads
 *     member_join.c    seeds and hints, NEW, YES, NEW_SERV, DECO
 *     member_memory.c  what a start remembers of the one before; being oriented
 *     member_sync.c    SYNC and ROSTER
 *     member_view.c    what this server shows of its members: views, lists, digests
 *
 * A message changes what this server knows, and is answered; all that the server does unasked it
 * does in its ticks. After each change of a member member_changed() must be called: it updates all
 * that is derived from the members, as the number that are up, the digest, the ring's candidates
 * and the timer. A member has a timer while it is up (alive or suspect) and has a question that is
 * due or not answered, and after it has left, until it is forgotten.
 */
#ifndef DHT_CORE_MEMBER_MEMBER_IMPL_H
#define DHT_CORE_MEMBER_MEMBER_IMPL_H

#include "base/heap.h"
#include "base/link.h"
#include "base/mutant.h"
#include "base/rng.h"
#include "core/member/member.h"
#include "core/member/ring.h"
#include "wire/msg.h"

#define SECOND_US UINT64_C(1000000)

#define MEMBER_DEAD_EVERY_US (5 * SECOND_US) /* how often a dead member is asked again */

#define MEMBER_HEALTH_MAX      8  /* our own health; 0 is the best */
#define MEMBER_ASKS            8  /* extra questions in an interval, beside the regular round */
#define MEMBER_HELPS_MAX       64 /* questions that we ask for others at the same time */
#define MEMBER_NEWS_MAX        40 /* higher than the number of times that an update is ever sent */
#define MEMBER_ASK_ROOM        3  /* the most datagrams that one question makes */
#define MEMBER_DEATHS          8
#define MEMBER_INCARNATION_MAX (UINT32_MAX - 1) /* nobody believes a higher one */
#define MEMBER_OPENINGS        4 /* envelopes without an answer: it speaks only base messages */

/* The ports at which a member is asked, as bits. */
enum member_port {
	MEMBER_PORT_KEEP_ALIVE = 1,
	MEMBER_PORT_PEER = 2,
};

/* member_port.c */
struct member_ports {
	uint8_t asked, answered; /* ports that were asked last, and that answered since */
	uint8_t doubted;         /* the port that did not answer, … */
	uint8_t times;           /* … and how many times in a row, while the other one did */
	bool own_closed;         /* it says that our peer port does not answer it */
};

struct member {
	struct addr id; /* port 0: the slot is free */
	uint16_t slot;
	uint8_t state; /* enum peer_state, never PEER_LEAVING */
	bool has_profile;
	uint32_t incarnation;         /* 0: not known */
	uint32_t profile_incarnation; /* the incarnation that the profile came with */
	uint64_t start;               /* 0: it speaks only base messages, as far as we know */
	uint64_t last_start;          /* its start before it last joined without saying one */
	uint32_t last_incarnation;
	struct peer_profile profile;
	uint64_t since_us; /* when it got into this state */

	/* Its part in what member_changed() derives. */
	bool up, base_up;
	uint64_t mix, look, memo;
	uint16_t terms;

	/* Remembered by an earlier start of ours, and not heard since: others are not told yet. */
	bool recalled;
	bool awaited; /* … and it was alive or suspect then */
	bool stopped; /* it has announced that it stops */
	bool dropped; /* dropped by an administrator: it answers now, or is removed */

	/* Asking. Times are by our clock; 0: never, or none. */
	struct heap_node timer;
	bool waiting;     /* it has not answered our last question */
	bool ask_now;     /* ask it out of turn, at ask_us */
	bool newcomer;    /* members that speak only base messages have to be told of it */
	bool behind;      /* its own incarnation or start is older than the one we know */
	uint8_t openings; /* envelopes sent to it, while it may not understand them */
	struct member_ports ports;
	uint16_t loss_permille;
	uint32_t seq; /* number of the last question */
	uint32_t rtt_us;
	int64_t clock_offset_ms;
	bool has_clock; /* that was measured */
	uint64_t ask_us;
	uint64_t asked_us;
	uint64_t unanswered_us; /* our first question since we or others last heard it */
	uint64_t silent_us;     /* our first question since it last answered us */
	uint64_t help_us;       /* when to ask others for help */
	uint64_t helped_us;     /* when others were asked */
	uint64_t heard_us;      /* when anything came from it */
	uint64_t answered_us;   /* when it was last known to hear us, too */
	uint64_t through_us;
	uint64_t excused_us; /* it may be silent until then */
	uint64_t opening_us;

	/* Telling. */
	struct link news; /* in the list of members with an update to send; alone: none is due */
	uint8_t told;     /* how often the update was sent */
	uint8_t own_told; /* how often it was sent the update about ourselves */
	uint32_t own_incarnation;
	uint64_t own_told_us;
	uint64_t own_to;     /* the start of it that we sent that to */
	uint64_t differs_us; /* since when its digest differs from ours; 0: it does not */
};

/* A server that we send NEW to. */
struct contact {
	struct addr to;     /* port 0: free */
	struct addr member; /* the member that answered; port 0: none yet */
	bool seed;
	bool waiting; /* for its YES */
	bool met;     /* there was a session when NEW was sent */
	uint8_t tries, tries_max;
	uint64_t asked_us, again_us;
	uint64_t silent_us; /* a seed: since when there is no member */
	uint64_t next_us;   /* when to look at it */
};

/* Another member has asked us whether we hear a third one. */
struct help {
	struct flow back;
	struct addr id;
	uint32_t seq;
	uint64_t until_us;
	uint64_t asked_us; /* when we asked on its behalf */
};

/* Paging through another server's list of members. */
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
	struct now now; /* the time of the last call that gave it */

	struct member all[RING_SLOTS]; /* 0: this server */
	uint16_t sorted[RING_SLOTS];   /* slots of all members by id */
	uint16_t count, slots;         /* number of members; of slots ever used */
	uint16_t up, base_up;          /* others that are up; of these, with base messages only */
	uint64_t digest;
	uint64_t memory_epoch;
	struct ring *ring;
	uint8_t replicas;     /* the largest number that any server that is up has configured */
	uint8_t least_quorum; /* the smallest quorum, likewise */
	bool terms_changed;   /* both may have changed */
	bool ring_changed, view_changed;
	uint64_t epoch;
	uint64_t restarts; /* restarts of others that we have heard of */

	bool oriented, settled, leaving, for_good, parted, restarting;
	bool recalling;    /* some members are still marked as recalled */
	bool awaits_seeds; /* seeds are configured, but their addresses are not known yet */
	bool lonely;       /* most others have been silent so long that they hold us dead */
	uint16_t part_at;  /* in sorted */
	uint64_t recalled_us;
	uint16_t recalled_count;           /* the members that the disk named, and this server */
	uint64_t find_end_us;              /* see members_orient_due() */
	uint64_t deaths_us[MEMBER_DEATHS]; /* when others held us dead; a ring buffer */
	uint32_t death_count;
	uint64_t held_until_us;
	uint64_t few_since_us; /* since when too few others can own anything; 0: enough can */

	struct heap timers;
	struct heap_node *timer_slots[RING_SLOTS];
	uint64_t round_us, quiet_until_us;
	uint8_t health, asks_left, helps_left, hails;
	uint16_t order[RING_SLOTS]; /* slots of members that were up, shuffled; some may be gone */
	uint16_t order_count, order_at;
	struct help helps[MEMBER_HELPS_MAX];
	uint16_t help_count;
	uint64_t question_start, question_us; /* start and TIME of the letter that asks */

	struct link news[MEMBER_NEWS_MAX]; /* updates to send, by how often each was sent */
	bool newcomers;
	bool urgent; /* there is more to do than the last call had room for */

	struct contact contacts[2 * MEMBER_HINTS]; /* seeds, then hints */
	uint16_t contact_at;
	uint64_t join_us;     /* when the next contact is due */
	uint64_t new_from_us; /* start of the second in which new_count NEWs were sent */
	uint8_t new_count;

	struct sync sync;
	bool synced;        /* we have seen all that another server knows */
	uint64_t agreed_us; /* when any other server last had our digest */
};

/* Where a message came from. */
struct source {
	struct mail *mail;
	const struct flow *flow;
	const struct letter *letter; /* NULL: it came without an envelope */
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

/* Whether it understands internal messages, or may do so for all we know. */
static inline bool member_may_speak(const struct member *x)
{
	return x->start != 0 || x->openings < MEMBER_OPENINGS;
}

static inline bool member_has_current_profile(const struct member *x)
{
	return x->has_profile && x->profile_incarnation == x->incarnation;
}

/* member.c */

/* NULL when it is no member. */
struct member *member_find(const struct members *m, const struct addr *id);
/* The first member with this IP, as an index into `sorted`. When there is none, the index is
 * m->count or that of another IP. */
uint16_t members_at_ip(const struct members *m, const struct ip *ip);
/* Adds a member that is alive, and of which nothing else is known. The caller fills in what it
 * knows and calls member_changed(). NULL when there is no place. */
struct member *member_add(struct members *m, const struct addr *id);
void member_forget(struct members *m, struct member *x);
/* To be called after each change of a state, incarnation, start or profile. */
void member_changed(struct members *m, struct member *x);
void member_set_state(struct members *m, struct member *x, enum peer_state state);
/* The state of a member that others say is in this state: a dropped one that is dead has left for
 * good. */
static inline uint8_t member_state_of(const struct member *x, uint8_t said)
{
	return said == PEER_DEAD && x->dropped ? PEER_LEFT : said;
}
/* Whether another server can have this address as its id. */
bool members_id_ok(const struct members *m, const struct addr *id);
/* The same for an address that a server at the IP `teller` has named. */
bool members_hint_ok(const struct members *m, const struct addr *id, const struct ip *teller);
/* Publishes this server's profile with a new incarnation, if it has changed. */
void members_say(struct members *m);
/* The same in any case, with an incarnation above this one. */
void members_raise(struct members *m, uint32_t above);
/* Others held us dead, and it was not their fault: counts as a death. */
void members_count_death(struct members *m);
/* Ends being held down when there are too few others to own what this server would. */
void members_end_hold(struct members *m);
/* Others hear this server again: ends its being lonely, if it was. */
void members_not_lonely(struct members *m);
/* Picks up to n members at random that are alive, without `but` (may be NULL). speaking: only those
 * that understand internal messages. Returns their number. */
size_t members_pick(
	struct members *m, const struct member *but, bool speaking, struct member **out, size_t n);

/* member_take.c */

/* Whether the letter was sent recently enough to say something about the sender's present state. */
bool members_is_fresh(const struct members *m, const struct letter *l);

/* member.c */

/* Recomputes the number of replicas and the quorum from what all members that are up are configured
 * with. */
void members_agree(struct members *m);

/* member_beat.c */

/* The way to a member's keep-alive port. */
struct flow member_flow(const struct members *m, const struct member *x);
/* Sends a question to the member. own: we ask for ourselves, and its silence will count. False when
 * there was no room; the next tick tries again. */
bool member_ask(struct members *m, struct mail *mail, struct member *x, bool own);
void member_ask_others(struct members *m, struct mail *mail, struct member *x);
/* To be called when something came from the member. */
void member_heard(struct members *m, struct member *x);

/* member_port.c */

/* Chooses the ports for the next question. The caller then calls member_arm(). */
uint8_t member_port_ask(struct members *m, struct member *x);
/* An answer came by this flow. */
void member_port_answered(struct member *x, const struct flow *flow);
/* The flags about ports for a BEAT to the member; the second function takes those of its own
 * BEAT. */
uint8_t member_port_flags(const struct members *m, const struct member *x);
void member_port_heard(struct members *m, struct member *x, uint8_t flags);
enum member_closed member_port_closed(const struct member *x);

/* member_probe.c */

void member_arm(struct members *m, struct member *x);
void member_ask_soon(struct members *m, struct member *x);
void member_ask_at(struct members *m, struct member *x, uint64_t at_us);
void member_suspect(struct members *m, struct member *x);
/* When the next round or timer is due. A tick is late when it comes after this. */
uint64_t members_probe_due(const struct members *m);
void members_check_late(struct members *m);
void members_probe(struct members *m, struct mail *mail);

/* member_gossip.c */

/* Sends the update about this server. */
void members_send_own_update(struct members *m, struct mail *mail, const struct flow *flow);

/* Handles an update about any member. teller: the id of the member that sent it. roster: it came in
 * a page of that member's whole list. Returns whether it was about this server and must be
 * refuted. */
bool members_hear(
	struct members *m, const struct peer_entry *e, const struct addr *teller, bool roster);
/* Handles what x says of itself in a BEAT. */
void member_hear_itself(struct members *m, struct member *x, uint64_t start, uint32_t incarnation);
void member_news(struct members *m, struct member *x);
struct peer_entry member_entry(const struct member *x, bool with_profile);
size_t member_entry_size(const struct peer_entry *e);
/* Adds a GOSSIP for x to the mail on this flow, when there is anything to tell. */
void members_tell(struct members *m, struct mail *mail, const struct flow *flow, struct member *x);

/* member_join.c */

/* Sends a NEW_SERV about x. */
void member_tell_of(struct mail *mail, const struct member *x, const struct member *to);

/* Another server has named this address: it gets a NEW if no member is there. */
void members_hint(struct members *m, const struct addr *id, const struct ip *teller);
/* Ends the hint about a server that is a member now. */
void members_drop_hint(struct members *m, const struct addr *id);
void members_join(struct members *m, struct mail *mail);
/* Sends NEW to a server that was a member. */
void members_seek(struct members *m, const struct addr *id);
/* Whether this is a seed's address, or that of a member that answered there. */
bool members_is_seed(const struct members *m, const struct addr *id);
/* The number of seeds where no member was ever met. */
uint16_t members_unmet_seeds(const struct members *m);
/* Seeds where no member is get a NEW at once. */
void members_hurry_seeds(struct members *m);
/* Whether some server that was asked to let this one join has proven itself, but is no member yet.
 */
bool members_awaits_yes(const struct members *m);

/* member_memory.c */

/* A checksum of all that is remembered of x. */
uint64_t member_memo(const struct member *x);
/* When this server becomes oriented even if some members are not found. */
uint64_t members_orient_due(const struct members *m);
/* Marks this server as oriented when all expected members are there, or the time is over. */
void members_try_orient(struct members *m);
/* Tells others of the recalled members that nobody else has mentioned, when it is time. */
void members_tell_recalled(struct members *m);

/* member_view.c */

/* A checksum of all that a view shows of a member. */
uint64_t member_look(const struct members *m, const struct member *x);

/* member_sync.c */

/* Starts to fetch x's list of members, unless a sync is under way or has just begun. */
void members_sync(struct members *m, struct mail *mail, const struct member *x);
/* Repeats a request that was not answered. */
void members_sync_again(struct members *m, struct mail *mail);
/* Compares x's digest with ours, and starts a sync when they have differed for too long. */
void member_compare(struct members *m, struct mail *mail, struct member *x, uint64_t view);

#endif
