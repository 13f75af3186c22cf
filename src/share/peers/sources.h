/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sources: decides which provider is asked for a file, and when to wait or to give up. Pure.
 *
 *     LOOK_UP ─▶ ASK, ASK, … ─▶ LOOK_UP for more ─▶ ASK, … ─▶ a new round, WAIT or GIVE_UP
 *
 * A round asks each provider once, the best first. More rounds follow as long as they make
 * progress, or a provider is at its connection limit. A provider is better than another if it
 *
 * 1. has not sent wrong bytes;
 * 2. reports the smaller size: sizes are not trusted, and a lie then costs least;
 * 3. has not proved slow;
 * 4. is in this machine's zone;
 * 5. can take a request now, is not sending to another machine, and has fewer of our requests;
 * 6. was measured to be faster;
 * 7. is the head of this machine's line.
 *
 * Several requests may be in flight. A provider gets one until it has delivered, and then up to
 * `width`; a provider at its connection limit halves that. One that sends many files in a response
 * gets one request, so they arrive in order. A round holds up to SOURCES_MAX providers, and ignores
 * further ones.
 */
#ifndef DHT_SHARE_PEERS_SOURCES_H
#define DHT_SHARE_PEERS_SOURCES_H

#include "share/peers/lookup.h"

#define SOURCES_MAX 256

/* How patient a download is. A time of 0 means that it does not wait for that. */
struct sources_limits {
	uint32_t full_ms;    /* for a provider at its connection limit */
	uint32_t refused_ms; /* for one that refuses without saying why */
	uint32_t absent_ms;  /* for any provider, while none delivers even wrong bytes */
	uint32_t restart_ms; /* for the head of its line, which may be restarting */
	uint32_t late_ms;    /* for the proof of a provider that has missed the usual time */
	/* Until the first byte, lookups have their short timeout, and a round begins none after so
	 * long. 0: it takes its time. */
	uint32_t first_byte_ms;
	/* An unmeasured provider is tried only if the rest would take longer (pace_choose()). */
	uint32_t worth_ms;
	unsigned idle_rounds; /* so many rounds without progress end it */
	size_t providers;     /* a round looks for no more than so many */
};

/* For dht fetch, which has nothing else to turn to; and for a relay, whose client has. */
extern const struct sources_limits sources_patient, sources_hurried;

enum source_state {
	SOURCE_NEW,
	SOURCE_ASKED,
	SOURCE_BUSY,   /* it has refused a probe, as it sends the file to another machine */
	SOURCE_CUT,    /* it has closed the connection once, and is asked why */
	SOURCE_FAILED, /* it is not asked again in this round */
};

struct provider {
	struct addr at;
	/* What is known of it. The caller keeps these up to date. */
	uint64_t size; /* of the file, as it reports it; UINT64_MAX: not known */
	bool is_near, has_table, has_coding, has_lied;
	struct pace pace;
	unsigned files_at_once; /* to ask for in one request (line/bulk.h); 0: it takes only one */

	enum source_state state;
	unsigned running; /* requests in flight */
	bool has_delivered, was_slow;
};

/* One pass over the providers. */
struct sources_round {
	uint64_t begun_ms, size; /* the time and the download's size at its start */
	size_t count;            /* of `all` */
	size_t asked;            /* how many of them were trusted, and so asked */
	size_t too_large;        /* how many reported a size that the disk cannot hold */
	bool is_begun, has_more; /* has_more: another lookup may find further providers */
	bool has_late;           /* a provider has missed the usual time for its proof */
	bool was_rewound, has_stepped_back;
	int lookup_error;
	struct peer_error failure; /* the most informative one */
	struct provider *chosen;   /* to be asked next, whatever its rank; or NULL */
};

struct sources {
	struct sources_limits limits;
	/* The caller may set these at any time. */
	struct addr head;     /* of this machine's line; port 0: none */
	uint64_t listed_size; /* the file's size, from a list; 0: not known */
	unsigned width;       /* most requests to a provider that has delivered */

	struct sources_round round;
	unsigned rounds;
	bool is_proved;     /* a provider has proved that it has the file, in any round */
	bool is_lenient;    /* lookups wait late_ms */
	unsigned idle;      /* consecutive rounds without progress */
	unsigned waits;     /* consecutive waits for a provider */
	uint64_t waited_ms; /* when the first of these began */
	size_t evicted;
	struct provider all[SOURCES_MAX];
};

/* Copies limits. */
void sources_init(struct sources *s, const struct sources_limits *limits);

/* ---- What to do ---- */

enum sources_verb {
	SOURCES_LOOK_UP, /* look for providers that are not in `all`; then sources_found() */
	SOURCES_ASK,     /* sources_begin(), and later sources_end() */
	SOURCES_WAIT,    /* for pause_ms; if that is 0, until a request has ended */
	/* No provider is trusted at this offset. If the last bytes can be discarded, do that, and
	 * call sources_restart(). */
	SOURCES_STEP_BACK,
	/* The rest say why to give up. */
	SOURCES_NO_DIRECTORY,
	SOURCES_NOBODY,
	SOURCES_NO_ROOM,
	SOURCES_UNDELIVERED,
};

struct sources_step {
	enum sources_verb verb;
	struct provider *source; /* to ask */
	bool is_probe;     /* only to measure it: it shall refuse if it sends the file to another */
	bool is_retry;     /* the lookup begins a round, and not the first */
	bool is_patient;   /* the lookup waits until a provider has the file, or all have failed */
	uint32_t proof_ms; /* how long it waits for each; 0: the usual time */
	unsigned pause_ms; /* to wait */
};

/* size: the bytes that the download has. */
struct sources_step sources_next(struct sources *s, uint64_t size, uint64_t now_ms);

/* ---- What has happened ---- */

/* Adds the providers of a lookup. error: its enum dht_error, or 0. */
void sources_found(struct sources *s, const struct lookup_answer *answer, int error);

/* Takes back all that were added in this round. None may have been asked. */
void sources_forget_found(struct sources *s);

enum source_end {
	ASKED_DELIVERED,
	ASKED_LEFT,      /* we have ended the request, and may come back */
	ASKED_BUSY,      /* it has refused a probe */
	ASKED_CUT,       /* in a line, where another member may have overtaken this machine */
	ASKED_TOO_LARGE, /* for the disk */
	ASKED_TOO_SLOW,
	ASKED_FAILED,
};

void sources_begin(struct sources *s, struct provider *source);

/* why: how it has failed, or NULL. */
void sources_end(struct sources *s, struct provider *source, enum source_end end,
	const struct peer_error *why);

/* Call it instead of sources_begin() if the provider may not be asked for the next bytes. */
void sources_distrust(struct sources *s, struct provider *source);

/* The download has discarded wrong bytes. That counts as progress. */
void sources_rewound(struct sources *s);

/* Ends the round without judging it. No request may be in flight. */
void sources_restart(struct sources *s);

/* The same, and it forgets that there were providers, and how long it has waited for them. */
void sources_start_over(struct sources *s);

/* Call it when the pace of a provider that is sending has been measured. left: the bytes that have
 * yet to come. Returns true if the request is to be left, as another provider may be faster. */
bool sources_prefer_other(
	struct sources *s, const struct provider *current, uint64_t left, uint64_t now_ms);

/* ---- Questions ---- */

/* The size that is tried first: the smallest of an honest provider that does not contradict the
 * list. UINT64_MAX: there is none. */
uint64_t sources_size(const struct sources *s);

/* Whether a provider that has not failed reports another size than this one. */
bool sources_is_disputed(const struct sources *s, const struct provider *source);

/* Whether the provider is honest, and reports that size. */
bool sources_is_credible(const struct sources *s, const struct provider *source);

/* ---- Many files, each with providers of its own, without rounds ---- */

/* Finds or adds a provider. If there is no room, it replaces one without requests: fewer than
 * SOURCES_MAX may be in flight. */
struct provider *sources_get(struct sources *s, const struct addr *at);

bool sources_is_better(const struct sources *s, const struct provider *a, const struct provider *b);
bool sources_has_room(const struct sources *s, const struct provider *source);

#endif
