/* SPDX-License-Identifier: BSD-2-Clause */
/* What the files of small_files.h share. */
#ifndef DHT_SHARE_DOWNLOAD_SMALL_FILES_IMPL_H
#define DHT_SHARE_DOWNLOAD_SMALL_FILES_IMPL_H

#include "share/download/download_impl.h"
#include "share/download/inbox.h"
#include "share/download/small_files.h"

#define CANDIDATES 4 /* most providers to try for one file */
#define POLL_MS    500

/* A file of the batch on which work has begun. It is either in the list `waiting`, or in the slot
 * that requests it. */
struct wish {
	struct link link;
	struct small_file *job;
	bool is_looked_up;                  /* until then, only the line's head is a provider */
	struct addr candidates[CANDIDATES]; /* those that were not tried yet; port 0: none */
	bool is_unannounced;                /* the directory names no provider */
	bool is_lacking;                    /* the upstream machine cannot deliver it */
	uint64_t again_ms;
	uint8_t *start; /* the unverified first bytes from an aborted request; or NULL */
	size_t start_len;
};

struct small_slot {
	struct small_batch *batch;
	struct provider *source; /* that is being asked; NULL: the slot is free */
	struct peer_request request;
	struct coded *coded; /* runs the request if it is coded; NULL for a plain one */
	struct choice *choice;
	struct choice_file file;
	enum choice_reason reason; /* why the request was not planned as a delta */
	uint64_t replacing;        /* bytes received of files that have an old version */
	struct link wishes;        /* the files of its request that are not verified yet */
	struct inbox *inbox;       /* their bytes; it has whole files only during small_receive() */
	struct wish *arriving;     /* the first of `wishes` that is not whole, or NULL */
	unsigned delivered;        /* files that have come */
	bool has_claim;            /* the request is part of a line */
	bool follows;              /* it goes to the upstream machine */
	bool is_wrong, is_too_large;
};

struct small_batch {
	const struct small_files_conf *conf;
	struct download *download;
	struct lookup *lookup;
	struct peer_pool pool;
	struct sources sources;
	struct small_file *jobs; /* not begun yet */
	size_t job_count;
	struct link waiting; /* wishes, in the order of the jobs */
	struct small_slot slots[SMALL_SLOTS];
	struct member_action action; /* MEMBER_LOAD outside a line */
	unsigned turn;               /* member_turn() when the requests with a claim were started */
	uint64_t had;                /* bytes of the release, without those in the slots */
	uint64_t largest;            /* the size of the largest file so far */
	uint64_t told_ms;
	/* The slot with the growing file, whose bytes are next passed on at grow_ms; NULL: none. */
	const struct small_slot *growing;
	uint64_t grow_ms;
	unsigned start_count; /* how many wishes have `start` set */
	unsigned head_waits;
	unsigned lost;      /* files in a row that nobody has, not even the line */
	uint64_t resume_ms; /* no request begins before this time */
	bool doubts_head;   /* the head has failed to deliver a file, so all are looked up */
	bool is_ended;
	int error;
	char body[BULK_FILES_MAX * BULK_LINE_MAX];
};

/* The wish that follows `link` in a list, or NULL. */
static inline struct wish *wish_after(const struct link *list, const struct link *link)
{
	return link->next == list ? NULL : container_of(link->next, struct wish, link);
}

static inline struct wish *wish_first(const struct link *list)
{
	return wish_after(list, list);
}

static inline void small_out_of_memory(struct small_batch *b)
{
	b->error = DHT_ERR_MEMORY;
	b->is_ended = true;
}

static inline bool small_is_head(const struct small_batch *b, const struct addr *provider)
{
	return b->download->release && addr_equal(provider, &b->download->line.head);
}

static inline bool small_is_running(const struct small_slot *s)
{
	return s->coded ? coded_is_running(s->coded) : peer_request_is_running(&s->request);
}

/* ---- small_coded.c ---- */

/* Decides whether the slot's request for this wish and the following ones is plain or coded. */
struct choice_plan small_plan(struct small_slot *s, const struct wish *w);

/* Starts a coded request in place of `plain`, for the slot's wishes. Returns false if out of
 * memory. */
bool small_start_coded(struct small_slot *s, const struct peer_ask *plain);

/* ---- small_wishes.c ---- */

/* Begins the next SMALL_LOOKUP jobs. */
void wishes_add(struct small_batch *b);

/* Takes the wish out of its list, and frees it. */
void wish_end(struct small_batch *b, struct wish *w);

/* Keeps a copy of the file's first bytes, if that is worth it and there is room. */
void wish_keep_start(struct small_batch *b, struct wish *w, const uint8_t *data, size_t len);
void wish_drop_start(struct small_batch *b, struct wish *w);

/* Moves the slot's wishes back to the list `waiting`. */
void wishes_put_back(struct small_batch *b, struct small_slot *s);

/* Looks up this wish, and those that wait behind it. */
void wishes_look_up(struct small_batch *b, struct wish *w);

/* ---- small_receive.c ---- */

/* Prepares the slot to receive its wishes, and completes the request for them. A wish that has
 * `start` set must be the only one in the slot, and its download resumes after those bytes. */
void small_prepare(struct small_slot *s, struct peer_ask *ask);

/* Waits for the network once, and hands the files that have arrived to the caller. */
void small_receive(struct small_batch *b);

/* Gives the caller the bytes of the growing file, if that is due. */
void small_grow(struct small_batch *b);
void small_end_growth(struct small_batch *b, const struct small_slot *s);

/* Brings the release's step and bytes up to date. */
void small_count_progress(struct small_batch *b);

#endif
