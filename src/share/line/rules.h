/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rules: how machines that fetch the same file at the same time form a line, and repair it.
 * Pure.
 *
 *     head ─▶ 1 ─▶ 2 ─▶ 3 ─▶ 4        each passes the file on while it arrives
 *     head ─▶ 1 ─▶ 3 ─▶ 4 ─▶ 2'       3 has overtaken 2, which has rejoined with the number 5
 *
 * The head has the file, or downloads it from a URL. It gives each joining machine a ticket: a
 * number, and a list of upstream machines. The machine downloads from the nearest of these, its
 * source. When that is dead or slow, it moves up to the next. A leaf is a machine that cannot pass
 * the file on.
 *
 * What always holds:
 * - A member serves only higher numbers of its own line, and no machine while it changes its
 *   position. So no cycle can form, whatever the heads say.
 * - Of the machines of one line that request the file, only the highest number is served. So each
 *   machine sends one copy, and an overtaken machine learns that from its source. It then rejoins.
 *
 * A line has no length limit: a branch would halve the speed of both parts, while one more machine
 * adds only milliseconds. A head with LINE_LONG members sends newcomers to other holders of the
 * file, if one is idle.
 */
#ifndef DHT_SHARE_LINE_RULES_H
#define DHT_SHARE_LINE_RULES_H

#include "base/addr.h"

#define LINE_FILE_MIN ((uint64_t)1 << 20) /* smaller files are fetched without a line */
/* A ticket lists this many of the nearest upstream machines, then others at doubling intervals. */
#define LINE_NEAREST  24
#define LINE_BEFORE   32
#define LINE_ROSTER   1024 /* a head remembers this many of the latest members */
#define LINE_LONG     64
#define LINE_CHECK_MS 500 /* interval for polling the upstream machine's status */
/* the upstream machine is dead after so long without a byte or a status */
#define LINE_DEAD_MS  1500
#define LINE_QUIET_MS 1000 /* a head that gets no request for this long starts a new line */

struct line_place {
	uint64_t line;   /* the line's id, random from the head; 0: in no line */
	uint32_t number; /* the position in the line, from 1 */
	bool is_leaf;    /* it cannot pass the file on; the next member gets the same number */
};

enum line_role {
	LINE_JOINING, /* it is about to get a position in a line */
	LINE_MEMBER,  /* it downloads from another member, or from a head with a URL */
	LINE_FIRST,   /* a member that downloads from a machine with the whole file */
	LINE_HEAD,    /* it downloads from a URL */
	LINE_WHOLE,
	LINE_ROLES,
};

/* The status that a machine in a line reports about itself. */
struct line_status {
	enum line_role role;
	struct line_place place;
	uint64_t size;   /* bytes that it has so far */
	uint64_t total;  /* the file's size; 0: not known yet */
	bool is_slow;    /* it has found that its own link is slow, from any source */
	bool has_tried;  /* it has already overtaken a machine, to test for more speed */
	uint32_t rtt_ms; /* round-trip time of its latest status polls; 0: none yet */
	bool is_waiting; /* the head of its line waits for a busy web server */
};

/* ---- The head of the line ---- */

struct line_ticket {
	struct line_place place;
	uint64_t total;
	size_t count;
	/* upstream machines, nearest first; one slot is left for the head */
	struct addr before[LINE_BEFORE + 1];
};

/* The head's list of the line's members. Initialize it with zeros, and set `line`. */
struct line_roster {
	uint64_t line;
	uint32_t last;                    /* the last number assigned */
	struct addr members[LINE_ROSTER]; /* by position; port 0: it has rejoined further down */
};

/* Appends a machine to the line, and fills in its ticket except for `total`. member: the address
 * at which it passes the file on; NULL if it cannot. */
void line_enrol(struct line_roster *r, const struct addr *member, struct line_ticket *out);

/* ---- Joining ---- */

/* How often a machine has joined a line since it had `size` bytes of the file. */
struct line_joins {
	unsigned count;
	uint64_t size;
};

/* Counts an attempt to join, by a machine that has `size` bytes. Returns false after too many
 * attempts without progress: the machine must then download without a line. Behind a stalled
 * member, the others could otherwise overtake each other forever. */
bool line_may_join(struct line_joins *j, uint64_t size);

/* ---- The upstream side: serving a request for bytes ---- */

enum line_answer {
	LINE_SERVE,
	LINE_LATER,  /* this machine does not know its position or the file's size yet */
	LINE_GONE,   /* this machine is not upstream of the requester, which must move up */
	LINE_PASSED, /* a later member has overtaken the requester, which must rejoin */
};

/* Decides whether to serve a downstream machine, at the start and again for each chunk. rival: the
 * highest position in the requester's line that is being served, not counting machines that cannot
 * pass the file on; 0: none. */
enum line_answer line_admit(
	const struct line_status *self, const struct line_place *asker, uint32_t rival);

/* ---- The downstream side: watching the upstream machine ---- */

/* A member's measurements of its source, the upstream machine that it downloads from. Initialize it
 * with zeros for each file. */
struct line_watch {
	struct line_ticket ticket;
	size_t at;          /* the source's index in the ticket */
	bool has_tried;     /* since it last joined, it has overtaken a machine as a test */
	unsigned doubts;    /* consecutive measurements that suggest overtaking as a test */
	unsigned futile;    /* consecutive moves up that have brought no speedup */
	uint64_t left_rate; /* bytes per second from the previous, slow source; 0: none */
	uint64_t slow_until_ms;

	uint64_t size; /* this machine's bytes at the last line_step() */
	uint64_t step_ms, heard_ms, byte_ms;
	struct line_sample {
		uint64_t ms, own, theirs;
	} window, grown; /* at the start of the speed measurement; at the last progress */
	struct line_status source;
	uint32_t rtt_ms[2]; /* round-trip times of the last two status polls; 0: none yet */
	uint64_t source_ms; /* when `source` was received; 0: not yet */
};

enum line_verdict {
	LINE_STAY,
	LINE_MOVE_UP, /* switch to the next upstream machine: call line_move_up() */
	LINE_TO_END,  /* rejoin at the end of the line */
	LINE_LEAVE,   /* leave the line, and download from a machine with the whole file */
};

/* Starts to watch the upstream machines that a new ticket lists; the ticket is copied. size: the
 * bytes that this machine already has. */
void line_follow(struct line_watch *w, const struct line_ticket *t, uint64_t size, uint64_t now_ms);

/* The upstream machine to download from. NULL if the ticket lists no more: this machine is then the
 * first of its line. */
const struct addr *line_source(const struct line_watch *w);

void line_move_up(struct line_watch *w, uint64_t now_ms);

/* Records the status of the upstream machine, which took rtt_ms to arrive. */
void line_heard(
	struct line_watch *w, const struct line_status *source, uint32_t rtt_ms, uint64_t now_ms);

/* Judges the upstream machine. Call it at least every 100 ms while there is one. A longer gap is
 * taken as a stall of this machine, and is not held against the upstream one. */
enum line_verdict line_step(struct line_watch *w, uint64_t size, uint64_t now_ms);

/* Fills in is_slow, has_tried and rtt_ms of this machine's status. */
void line_describe(const struct line_watch *w, struct line_status *out, uint64_t now_ms);

#endif
