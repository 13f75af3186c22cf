/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * repair_impl: what repair's own files share.
 *
 *     repair.c          creation, dispatch of messages, deadlines, progress
 *     repair_view.c     a new view: which partitions this server gains and loses
 *     repair_part.c     what is known of a partition, and when it is complete
 *     repair_compare.c  when to compare with which servers; COMPARE, COMPARED, CONFIRM
 *     repair_pull.c     PULL, PULLED
 *
 * What is known of other servers is kept in bit masks: bit i stands for the member at index i of
 * the partition's row (its owners, then its runners-up). A partition moves through these sets:
 *
 *     fast ── each pass ──▶ soon ── COMPARE ──▶ differs ──▶ want ── PULL ──▶ a job
 *     (partial, unsynced,    ▲ ▲                                              │
 *      kept)    steady round ┘ └───────── others that differed, too ◀─────────┘
 *
 * A *pass* visits all partitions in `fast`. Passes back off: the pause begins at PASS_FIRST_US and
 * doubles, up to a quarter of the interval or PASS_SLOWEST_US. So what can be repaired is repaired
 * at once, and what cannot causes little traffic.
 */
#ifndef DHT_CORE_REPAIR_REPAIR_IMPL_H
#define DHT_CORE_REPAIR_REPAIR_IMPL_H

#include "base/rng.h"
#include "core/state/lane.h"
#include "core/member/partset.h"
#include "core/repair/repair.h"

#define STEADY_STEPS      128 /* steps of the periodic round over all partitions */
#define STEADY_PARTS      (TABLE_PARTITIONS / STEADY_STEPS)
#define PASS_FIRST_US     500000
#define PASS_SLOWEST_US   15000000
#define LOST_MS           10000 /* after a stall this long, others may own our partitions */
#define BATCH_MAX         4096  /* the most COMPARE items that one tick sends */
#define BATCH_PARTS       2048  /* the most partitions that one tick compares */
#define BATCH_RECORDS     65536 /* the most records in these partitions; bounds the digest work */
#define BATCH_GAP_US      20000
#define CONFIRMS_MAX      TABLE_PARTITIONS
#define PULL_TRIES        5
#define PULL_WAIT_US      UINT64_C(300000) /* timeout of the first try; doubles with each try */
#define PULL_EACH         8                /* PULLs to one server in a tick, at most */
#define PULL_DATAGRAMS    LANE_OUT_MAX     /* the most datagrams in the replies to those PULLs */
#define PULL_STEPS        (1u << 20)       /* a job gives up after this many PULLs */
#define PULL_LATE         256              /* a job gives up after this many incomplete replies */
#define PULL_FINGERPRINTS 128              /* fingerprints in one PULL */
#define PULL_REFUSED      512              /* a job gives up after so many refused records */
#define BURST_BYTES       (REPAIR_BYTES_S / 16)

/* What repair knows of one partition. The uint32_t fields are bit masks over the partition's owners
 * and runners-up. */
struct repair_part {
	uint32_t heard;    /* servers that have reported on their copy */
	uint32_t whole;    /* servers that have reported a complete copy */
	uint32_t have;     /* members all of whose records we had at the last compare or pull */
	uint32_t want;     /* servers whose digest differs, to be pulled from */
	uint32_t ask;      /* servers to be compared with soon */
	uint32_t unsynced; /* members that we must compare with before a miss counts */
	/* unsynced servers for which only a COMPARE sent since again_us counts */
	uint32_t again;
	uint32_t confirmed; /* if we are no owner: the owners that have confirmed `digest` */
	uint64_t digest;
	uint64_t since_us;    /* older messages about the partition do not count */
	uint64_t unsynced_us; /* since when it has been unsynced */
	uint64_t again_us;
	uint64_t rest_us;  /* the table was full: no pulls until then */
	uint16_t next_sub; /* the slice of the partition at which the next pull resumes */
	uint16_t guest;    /* a server to pull from that has no bit in the masks, or RING_NONE */
	bool owned;
	bool pulling;
	bool authority; /* since our copy became partial, we have got all of a complete copy */
};

/*
 * A pull of one partition from one server. The partition is split into slices (`sub` in a PULL)
 * by the low bits of the records' fingerprints. The slices are pulled one after the other, each
 * with as many PULLs as it takes. A slice is small enough that the fingerprints of our records in
 * it fit into one PULL. To find them, the job scans our whole partition for each slice, so the time
 * to pull a partition grows with the square of its size.
 *
 * If a job gives up, the next one resumes with the missing slices. So all slices arrive in the end,
 * however large the partition is.
 */
struct repair_job {
	bool used;
	bool sent; /* its PULL is sent, and waits for an answer */
	uint8_t split, window, tries;
	uint8_t of;    /* number of messages in the reply; 0: not known */
	uint32_t got;  /* bit mask of the reply's messages that have arrived */
	uint16_t slot; /* the member that it pulls from */
	uint32_t partition;
	uint32_t first, subs; /* the slice of the partition that it began with; slices done */
	uint32_t id;          /* id of the last PULL */
	uint32_t steps;       /* PULLs sent */
	uint32_t late;        /* PULLs whose reply was incomplete */
	uint32_t refused;
	bool gained;      /* it has pulled a record that we lacked */
	uint64_t offered; /* digest of a COMPARE that the source sent meanwhile; 0: none */
	uint64_t cursor, due_us;
	uint64_t next[PEER_WINDOW_MAX]; /* the cursor after each message of the reply */
	bool begun;                     /* a reply has set the fields below */
	bool whole;                     /* the source has always said that it is complete */
	bool steady;                    /* the source's digest has always been `digest` */
	uint64_t digest, start;
	size_t fingerprints_len;
	/* The fingerprints of our records in the slice that is being pulled. */
	uint8_t fingerprints[PULL_FINGERPRINTS * PEER_FINGERPRINT_LEN];
};

/* An item of a COMPARE or CONFIRM for a member. */
struct repair_item {
	uint16_t slot, partition;
	uint8_t flags;
	uint64_t digest;
	uint64_t ticket; /* for a CONFIRM: identifies the disk write that it waits for */
};

struct repair {
	struct repair_conf conf;
	struct partition_states *parts;
	struct lane *lane;
	struct table *table;
	struct rng rng;
	const struct view *view; /* NULL: none yet */
	uint64_t promised_us;    /* when this tick was due; 0: it is the first */
	uint64_t now_us;         /* time of the current call */
	uint64_t many_us;        /* when many partitions were last unsynced at once */
	uint64_t empty;          /* the digest of an empty partition */

	bool can_ask[RING_SLOTS + 1]; /* view_can_ask() of each slot; the last is for RING_NONE */

	struct repair_part part[TABLE_PARTITIONS];
	uint32_t owned, partial, unsynced, kept;
	bool keeps;             /* set by repair_keep_copies() */
	struct partset fast;    /* partitions that each pass visits: partial, unsynced or kept */
	struct partset soon;    /* partitions that are to be compared soon */
	struct partset want[2]; /* partitions waiting for a pull; [0]: partial ones, [1]: others */
	uint32_t soon_at, want_at[2];

	/* When the next step of the periodic round and the next pass over `fast` are due. steady_us
	 * is 0 before the first round. */
	uint64_t steady_us, pass_us;
	uint64_t passed_us; /* when the last pass was made */
	uint64_t pass_gap_us;
	uint32_t steady_at;
	uint64_t batch_us;

	size_t confirm_count;
	uint64_t confirm_us;
	struct repair_item confirms[CONFIRMS_MAX];
	struct repair_item gathered[BATCH_MAX]; /* COMPARE items, sorted by partition */
	struct repair_item batch[BATCH_MAX];    /* the same items, sorted by member */

	struct repair_job jobs[REPAIR_JOBS];
	uint32_t jobs_used;
	uint32_t last_id;
	int64_t budget;     /* token bucket for pulled bytes; negative: overdrawn */
	uint64_t budget_us; /* the time for which budget was computed */

	uint64_t last_round_us;
	/* When a server that is neither owner nor runner-up of a partition last offered records of
	 * it; 0: never. */
	uint64_t offered_us;
};

/* repair_part.c */

/* Returns the bit that stands for the member `slot` in the partition's masks, or 0 if that member
 * is neither an owner of the partition nor a runner-up. */
uint32_t repair_bit(const struct repair *r, uint32_t p, uint16_t slot);

/* Returns the bit mask of the partition's owners, without this server. */
uint32_t repair_owners(const struct repair *r, uint32_t p);

/* Returns the part of `mask` whose members are up and support the internal messages. */
uint32_t repair_reach(const struct repair *r, uint32_t p, uint32_t mask);

/* Like repair_reach(), but without suspects. No miss waits for a comparison with a suspect: it will
 * probably never answer, and if it does, it comes into sight and is compared with then. */
uint32_t repair_sighted(const struct repair *r, uint32_t p, uint32_t mask);

uint64_t repair_digest(const struct repair *r, uint32_t p, uint64_t now_ms);

/* The PEER_PART_… flags of this server's copy. */
uint8_t repair_flags(const struct repair *r, uint32_t p);

/* Sets whether this server owns the partition, and how much it has of it. */
void repair_mark(struct repair *r, uint32_t p, bool owned, enum partition_state state);

/* Forgets what is known of the others' copies; only what they say from now on counts. */
void repair_reset(struct repair *r, uint32_t p, uint64_t now_us);

/* Sets the members with which the partition must be compared before this server may tell a client
 * that a hash has no provider. */
void repair_set_unsynced(struct repair *r, uint32_t p, uint32_t mask);

/* Call this when the partition has changed, here or at the members in `mask`. They stay marked as
 * unsynced until a comparison that begins after this call has finished, because one in flight may
 * have missed the change. */
void repair_compare_again(struct repair *r, uint32_t p, uint32_t mask);

/* Adds the partition to the queue of pulls, or removes it. Call this when its state has changed, or
 * one of its fields `want`, `guest`, `pulling` and `owned`. */
void repair_queue(struct repair *r, uint32_t p);

/* Schedules a comparison of the partition with these members. */
void repair_ask(struct repair *r, uint32_t p, uint32_t mask);

/* Schedules a pull of the partition from this member, unless pulls are paused because the table was
 * full. */
void repair_want(struct repair *r, uint32_t p, uint16_t slot, uint64_t now_us);

/* Records what a member reported about its copy (PEER_PART_… flags). have: we have all its
 * records. */
void repair_heard(struct repair *r, uint32_t p, uint16_t slot, uint8_t flags, bool have);

/* Marks an owned partition as complete if it is. Otherwise schedules the comparisons and pulls that
 * are still needed. */
void repair_pursue(struct repair *r, uint32_t p, uint64_t now_us);

/* repair_view.c */

void repair_doubt(struct repair *r, uint64_t now_us);

/* repair_compare.c */

/* repair_steady() does the due part of the periodic round over all partitions. repair_pass() visits
 * the partitions that need attention sooner (r->fast), if that is due. */
void repair_steady(struct repair *r, const struct now *now);
void repair_pass(struct repair *r, const struct now *now);

/* Resets the backoff of repair_pass(): it next runs at once, or PASS_FIRST_US after its last
 * run. */
void repair_hurry(struct repair *r, uint64_t now_us);

/* Call this when the table has records of a partition that we do not own. Starts offering them to
 * the owners. */
void repair_find_stray(struct repair *r, uint32_t p, uint64_t now_us);

/* Queues a CONFIRM, if we own the partition and it is not empty. If the CONFIRM is lost, the server
 * that keeps a copy offers it again. */
void repair_confirm(
	struct repair *r, uint32_t p, uint16_t slot, uint64_t digest, const struct now *now);
void repair_send_confirms(struct repair *r, struct mail *mail);
void repair_send_compares(struct repair *r, struct mail *mail);

void repair_take_compare(struct repair *r, struct mail *mail, const struct flow *flow,
	const struct packet *pkt, const struct peer_compare *m);
void repair_take_compared(struct repair *r, const struct packet *pkt, const struct peer_compared *m,
	const struct now *now);
void repair_take_confirm(struct repair *r, const struct packet *pkt, const struct peer_confirm *m,
	const struct now *now);

/* repair_pull.c */

void repair_pull(struct repair *r, struct mail *mail);
void repair_take_pulled(struct repair *r, const struct packet *pkt, const struct peer_pulled *m,
	size_t len, const struct now *now);

/* Notes the digest that a member has now, for the job that pulls the partition from it, if any. */
void repair_note_offer(struct repair *r, uint32_t p, uint16_t slot, uint64_t digest);

/* Cancels the pulls whose partition is no longer ours or whose source server is gone. With `all`
 * set, cancels every pull. */
void repair_drop_jobs(struct repair *r, const struct view *old, bool all);

/* When repair_pull() next has something to do. */
uint64_t repair_pull_deadline(const struct repair *r);

/* repair.c */

static inline void repair_count(struct repair *r, enum stats_id id, uint64_t n)
{
	stats_add(&r->lane->stats, id, n);
}

/* Returns the destination (address and socket) for requests to a member's peer port. */
struct flow repair_flow(const struct repair *r, uint16_t slot);

#endif
