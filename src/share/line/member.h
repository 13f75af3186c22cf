/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * member: the state machine of one machine in a line (rules.h), for a file or for a whole release.
 * Pure. In the comments below, "it" is this machine.
 *
 * The caller reports events, and does what member_next(), member_poll() and member_report() say.
 *
 *     NEW ─▶ JOINING ─▶ FOLLOWING ─▶ FIRST        the last two have a position
 *      │      │   ▲         │ ▲       │ ▲
 *      ▼      ▼   │         ▼ │       ▼ │
 *      OUTSIDE ───┘         DISPLACED ──┘         and from any state: HEAD, ALONE, WHOLE, FAILED
 *
 * What always holds:
 * - Before it reports a new position to its dht share, it reports that it serves nobody.
 * - It joins only a limited number of times without progress (line_may_join()), and joins no more
 *   lines after two lines have sent wrong bytes. So a download ends, whatever the other machines
 *   do.
 */
#ifndef DHT_SHARE_LINE_MEMBER_H
#define DHT_SHARE_LINE_MEMBER_H

#include "share/line/outlet.h"
#include "share/line/protocol.h"
#include "share/peers/sources.h"

enum member_state {
	MEMBER_NEW,       /* it has not decided yet whether to join a line */
	MEMBER_OUTSIDE,   /* it downloads without a line, and may join one */
	MEMBER_JOINING,   /* it asks heads for a position, and serves nobody meanwhile */
	MEMBER_FOLLOWING, /* it downloads from an upstream machine */
	MEMBER_FIRST,     /* its ticket lists no more machines: it downloads from providers */
	MEMBER_DISPLACED, /* it asks its head again, and serves from its old position meanwhile */
	MEMBER_HEAD,      /* it was elected, and downloads from the URL */
	MEMBER_ALONE,     /* it downloads without a line, and joins no more */
	MEMBER_WHOLE,
	MEMBER_FAILED,
};

struct member_conf {
	uint8_t key[32]; /* the file's hash, or the release's line_release_key() */
	bool is_release;
	uint8_t anchor[32]; /* of a release: a file that its head must have */
	uint64_t total;     /* of a release: the bytes of all its files; 0: not known */
	uint64_t size;      /* the bytes that this machine has at the start */
	uint64_t limit;     /* bytes per second that it may receive; 0: any */
	bool joins_lines;
	/* A relay's client sets its speed, so it may lag although its upstream machine is
	 * healthy. */
	bool is_paced;
	uint32_t restart_ms; /* how long a dht share may take to restart */
};

struct member;

/* Returns NULL if out of memory. Call member_begin() next. */
struct member *member_new(void);
void member_free(struct member *m); /* accepts NULL */

/* Begins with a new file or release, and forgets the last one. Copies conf. */
void member_begin(struct member *m, const struct member_conf *conf, uint64_t now_ms);

/* ---- What to do ---- */

enum member_verb {
	MEMBER_LOAD,   /* download from providers, or from the URL */
	MEMBER_JOIN,   /* send `join` to `to`, and call member_joined() */
	MEMBER_FOLLOW, /* request bytes from `to`, with member_claim() */
	MEMBER_PAUSE,  /* send no request before until_ms */
};

struct member_action {
	enum member_verb verb;
	/* The machine to send the request to. With MEMBER_LOAD it is instead an elected head that
	 * has failed and is to be ignored in the next election, or has port 0. */
	struct addr to;
	struct line_join join;
	uint64_t total; /* the file's size, as the upstream machine has to report it; 0: any */
	uint64_t until_ms;
};

/* Judges the upstream machine, and says what to do. While there is one, call it at least every 100
 * ms, also during a request. */
struct member_action member_next(struct member *m, uint64_t now_ms);

/* A generation counter. It changes with each change of state or of the upstream machine. The caller
 * must then cancel the requests that it has started for this member. */
unsigned member_turn(const struct member *m);

/* What to send with a request; all zeros if it has no position. */
struct line_claim member_claim(const struct member *m);

/* Call it while no request for a status is running. Returns whether to send one, to *to. */
bool member_poll(struct member *m, uint64_t now_ms, struct addr *to);

/* Returns whether to tell this machine's dht share the status *out. Call it until it returns false:
 * after each event, before the next action, and at least every LINE_BEAT_MS. */
bool member_report(struct member *m, uint64_t now_ms, struct line_status *out);

/* ---- What has happened on this machine ---- */

/* Call it when this machine's dht share has agreed to pass the file on, at these addresses. */
void member_opened(struct member *m, const struct line_addresses *addresses);

struct member_progress {
	uint64_t size; /* the bytes that it has, of the file or of the release */
	uint64_t step; /* in a release: the number of the first file that is not done */
	/* How many bytes a machine may have received without being able to pass them on yet. That
	 * much lag is normal. */
	uint64_t slack;
	bool needs_head;      /* its URL has failed, so it gains nothing by leaving a slow head */
	bool is_service_away; /* its dht share has gone, and is not back yet */
	uint64_t transferred; /* bytes on the network so far; only its growth means something */
	/* It prepares a delta request: it scans the old file, or sends the hashes of its chunks. */
	bool is_preparing;
	/* The shortest round-trip times to the head of the line, and to the source. */
	uint32_t head_trip_ms, source_trip_ms;
};

void member_progressed(struct member *m, const struct member_progress *now_has, uint64_t now_ms);

/* Call it before this machine blocks on its disk and stops reporting. The downstream machines then
 * wait longer for it, until its next request. */
void member_busy(struct member *m);

/* Call it when bytes from a line have proved wrong. The member joins a new line, or downloads
 * alone. size: the bytes that remain after the wrong ones were discarded. */
void member_spoiled(struct member *m, uint64_t size, uint64_t now_ms);

/* Makes the member leave its line, and join no other. */
void member_quit(struct member *m);

void member_elected(struct member *m, uint64_t now_ms);
void member_end(struct member *m, bool is_whole);

/* ---- What other machines have said ---- */

/* Whether it would join a line for a file of this size; UINT64_MAX: not known. */
bool member_wants_line(const struct member *m, uint64_t total);

/* Call it when providers have been found. If the member wants a line, it will ask them for a
 * position: first those in its zone, then the others, but none that has refused before. Returns
 * whether it has begun to join. */
bool member_found_holders(struct member *m, const struct sources *holders, uint64_t now_ms);

/* Call it when another machine, `winner`, was elected to get the file from its origin. The member
 * then joins that machine's line. */
void member_found_winner(struct member *m, const struct addr *winner, uint64_t now_ms);

/* Call it when the line of this head enters this machine's zone. The member then joins it. */
void member_found_line(struct member *m, const struct addr *head, uint64_t now_ms);

/* The response to MEMBER_JOIN. http_status: 0 if there was none. ticket: NULL unless it is valid. A
 * head could name any address, so the caller has removed those that may not be asked. */
void member_joined(
	struct member *m, long http_status, const struct line_ticket *ticket, uint64_t now_ms);

/* The response to member_poll(). The caller has cleared status->source if that address may not be
 * asked. */
void member_polled(struct member *m, const struct line_status *status, uint64_t now_ms);

/* A request for bytes begins. from: port 0 for a URL. */
void member_asks(struct member *m, const struct addr *from);

/* A response says that the file has this size. */
void member_sized(struct member *m, uint64_t total);

/* Call it when a request has delivered a fair amount of bytes, or when a provider has accepted a
 * request. */
void member_served(struct member *m);

/* A request with a claim has failed. */
void member_refused(struct member *m, const struct peer_error *why, uint64_t now_ms);

/* No provider has the file. Returns whether to try again later, as the dht share of the provider
 * that heads its line may be restarting. */
bool member_awaits_head(struct member *m, uint64_t now_ms);

/* ---- A snapshot, for messages and reports ---- */

struct member_view {
	enum member_state state;
	struct line_status status; /* as last reported */
	bool is_placed;
	bool enters_narrow_link; /* it is an entrance, and has once found its zone's link narrow */
	bool passes_on;          /* its dht share has agreed to pass the file on */
	struct addr head;        /* the head that last gave it a position; port 0: none */
	bool head_loads;         /* that head was elected, and downloads the file itself */
	bool misses_head;        /* member_awaits_head() has been called since the last progress */
	unsigned spoiled;        /* number of lines that have sent wrong bytes */
	struct addr self;        /* its address nearest to the head; port 0: it passes nothing on */
};

struct member_view member_view(const struct member *m);

/* What member_next() has last decided about an upstream machine. Its number is 0 at first. */
const struct line_judgement *member_judgement(const struct member *m);

#endif
