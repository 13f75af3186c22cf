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
 * 2. reports the smaller size: a reported size may be false, and a smaller one wastes fewer bytes;
 * 3. has not proved slow;
 * 4. is in this machine's zone;
 * 5. can take a request now, is not sending to another machine, and has fewer of our requests;
 * 6. was measured to be faster;
 * 7. is the head of this machine's line.
 *
 * Several requests may be in flight. A provider gets one request at a time until it has delivered
 * something, and then up to `width`. When a provider reports its connection limit, `width` is
 * halved. A provider that can send many files in one response always gets one request at a time, so
 * that the files arrive in order. A round holds up to SOURCES_MAX providers, and ignores further
 * ones.
 */
#ifndef DHT_SHARE_PEERS_SOURCES_H
#define DHT_SHARE_PEERS_SOURCES_H

#include "share/peers/lookup.h"

#define SOURCES_MAX 256

/* How long a download waits in each situation before it gives up. 0: it does not wait. */
struct sources_limits {
	uint32_t full_ms;    /* for a provider at its connection limit */
	uint32_t refused_ms; /* for a provider that refuses without saying why */
	uint32_t absent_ms;  /* for a provider to appear; not after one has sent wrong bytes */
	uint32_t restart_ms; /* for the head of its line, which may be restarting */
	uint32_t late_ms;    /* for a HEAD response that has missed the usual timeout */
	/* While the download has no bytes yet, lookups use their short timeout, and a round that
	 * has lasted this long starts no further lookup. 0: neither applies. */
	uint32_t first_byte_ms;
	/* A provider of unknown speed is tried only if the rest of the download would take longer
	 * than this (pace_choose()). */
	uint32_t worth_ms;
	unsigned idle_rounds; /* give up after this many rounds without progress */
	size_t providers;     /* the most providers that one round looks for */
};

/* sources_patient is for dht fetch, which has no other way to get the file. sources_hurried is for
 * a relay, whose client can fall back to another source. */
extern const struct sources_limits sources_patient, sources_hurried;

enum source_state {
	SOURCE_NEW,
	SOURCE_ASKED,
	SOURCE_BUSY,   /* it has lately refused a speed test, as it sends to another machine */
	SOURCE_CUT,    /* it has closed the connection once; its next response says why */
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
	uint64_t forgotten_ms;   /* when the busy providers last got another chance */
	size_t count;            /* providers in `all` */
	size_t asked;            /* how many of them were asked; distrusted ones are not */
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
	/* A provider has proved that it has the file, in this round or an earlier one. Only
	 * sources_start_over() clears it. */
	bool is_proved;
	bool is_lenient;    /* lookups now wait limits.late_ms for each provider */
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
	/* All providers are distrusted for the bytes from the current offset on
	 * (download/verify.h). If the last bytes can be discarded, do that, and call
	 * sources_restart(). */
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
	/* The request only tests the provider's speed. The provider is to refuse it if it is
	 * sending the file to another machine. */
	bool is_probe;
	bool is_retry;     /* the lookup begins the second round, or a later one */
	bool is_patient;   /* the lookup waits until a provider has the file, or all have failed */
	uint32_t proof_ms; /* the lookup's timeout for each provider; 0: the usual one */
	unsigned pause_ms; /* for SOURCES_WAIT */
};

/* size: the bytes that the download has. */
struct sources_step sources_next(struct sources *s, uint64_t size, uint64_t now_ms);

/* ---- What has happened ---- */

/* Adds the providers of a lookup. error: its enum dht_error, or 0. */
void sources_found(struct sources *s, const struct lookup_answer *answer, int error);

/* Removes all providers that were added in this round. Call it only before any of them has been
 * asked. */
void sources_forget_found(struct sources *s);

enum source_end {
	ASKED_DELIVERED,
	ASKED_LEFT, /* we have ended the request, and may ask this provider again */
	ASKED_BUSY, /* it has refused a probe */
	/* It has closed the connection while this machine is in a line. Another member may have
	 * overtaken this machine. */
	ASKED_CUT,
	ASKED_TOO_LARGE, /* the size that it reports does not fit on the disk */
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

/* Ends the round, without counting it as a round with or without progress. No request may be in
 * flight. */
void sources_restart(struct sources *s);

/* Like sources_restart(), but also forgets that there were providers, and how long it has waited
 * for them. */
void sources_start_over(struct sources *s);

/* Call it when the speed of the current provider has been measured. left: the bytes that have yet
 * to come. Returns true if the request is to be ended, as another provider may be faster. */
bool sources_prefer_other(
	struct sources *s, const struct provider *current, uint64_t left, uint64_t now_ms);

/* ---- Questions ---- */

/* The file size to try first: the smallest that any provider reports. Providers that have sent
 * wrong bytes do not count, nor do sizes that differ from listed_size. UINT64_MAX: there is
 * none. */
uint64_t sources_size(const struct sources *s);

/* Whether a provider that has not failed reports another size than this one. */
bool sources_is_disputed(const struct sources *s, const struct provider *source);

/* Whether the provider has sent no wrong bytes, and reports the size that sources_size()
 * returns. */
bool sources_is_credible(const struct sources *s, const struct provider *source);

/* ---- Many files, each with providers of its own, without rounds ---- */

/* Finds or adds a provider. If the table is full, it replaces a provider that has no running
 * request. So the caller must keep fewer than SOURCES_MAX requests in flight. */
struct provider *sources_get(struct sources *s, const struct addr *at);

bool sources_is_better(const struct sources *s, const struct provider *a, const struct provider *b);
bool sources_has_room(const struct sources *s, const struct provider *source);

#endif
