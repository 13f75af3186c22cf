/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * choice: decides how a receiver asks for its next bytes, and gives the reason. Pure.
 *
 *     a plain sample ─▶ a fast link: plain
 *                    └▶ a coded window ─▶ it has paid: the next one
 *                                      └▶ it has not: plain for 0, 1, 3, 7 … windows
 *
 * A window has paid if it has saved a tenth, and its work has taken less time than the plain bytes
 * would have. Waiting is no work, because in a line the upstream machine sets the pace. Naming
 * chunks rests in the same way if hardly any are found.
 *
 * A rest ends with its file, because the next file may be of another kind. What the trials cost is
 * added up over all files, and may be 3 % of the plain time plus CHOICE_LOSS_US. A slow window that
 * has halved the bytes may be a hiccup, so it begins no rest unless that sum was used up before.
 *
 * From a far provider, CHOICE_LANES shorter windows run at a time. A far rest goes to ranges, and
 * so does a later sample, because one connection's speed is not the link's. To stop ranges costs
 * many round trips. So the next trial is a scout: a short window beside them, whose bytes are
 * dropped.
 */
#ifndef DHT_SHARE_CODING_CHOICE_H
#define DHT_SHARE_CODING_CHOICE_H

#include "share/coding/format.h"

#define CHOICE_FAST     200000000 /* from so many bytes per second on, coding cannot keep up */
#define CHOICE_LOSS_US  250000
#define CHOICE_FILE_MIN 4096                  /* fewer bytes are always plain */
#define CHOICE_TRIAL    ((uint64_t)2 << 20)   /* so many bytes are coded in a few milliseconds */
#define CHOICE_PEEK     ((uint64_t)256 << 10) /* so many show whether a larger file shrinks */

#define CHOICE_SCOUT  ((uint64_t)64 << 10)
#define CHOICE_LANES  4
#define CHOICE_FAR_MS 3 /* with a shorter round trip, one connection fills the link */

/* Why bytes come without a delta. */
enum choice_reason {
	CHOICE_NO_REASON, /* they are a delta, or very few */
	CHOICE_NOT_OFFERED,
	CHOICE_FAST_LINK, /* also for a sample, which has many bytes only on such a link */
	CHOICE_NO_OLD,
	CHOICE_DIFFERENT, /* the old file has too little in common */
	CHOICE_SLOW_WORK,
	CHOICE_SLOW_UPLINK,
	CHOICE_REFUSED, /* all of the sender's coders are taken */
	CHOICE_FAILED,
	CHOICE_REASONS,
};

/* What is known of one source. Initialize it with zeros. */
struct choice {
	/* The caller keeps these two up to date. */
	bool is_offered;
	bool is_limited; /* it has a rate limit, which is for all connections together */

	uint64_t link; /* the best speed so far, in bytes per second on the network */
	bool is_sampled;
	uint64_t sample_bytes, sample_us;
	unsigned resamples;
	uint64_t busy_us;           /* the work of the windows that were mostly work */
	uint64_t coded;             /* bytes of all windows so far */
	bool has_paid;              /* the last window */
	uint64_t growth;            /* of that window's bytes when they were decoded, in percent */
	bool has_found;             /* the last window with names */
	bool has_timed_out;         /* a window has, and none has brought bytes since */
	bool shuns_names;           /* they have taken too long to send, twice in a row */
	bool was_refused;           /* since the last window that has paid */
	enum choice_reason setback; /* why the last rest has begun */
	int64_t loss_us;
	uint64_t barred, bar; /* plain bytes after a failed request: still to come, and in all */
};

/* One file, or one request for small files. The caller sets the first seven, and zeros the rest. */
struct choice_file {
	uint64_t size; /* 0: not known yet */
	bool has_old;
	bool is_list;
	bool is_from_member;  /* of a line */
	unsigned connections; /* that it may use; 0: one */
	uint32_t trip_ms;     /* the least round trip to the source */
	uint64_t asked;       /* where the last window that was asked for ends */

	struct choice_rest {
		uint64_t until, next; /* an offset, and the length of the next rest */
		uint64_t tried;       /* where the windows of the last trial end */
	} coding, naming;
	enum choice_reason miss; /* why naming rests */
	int64_t shift;           /* a chunk's offset in the old file, less that in the new one */
	bool aligns_ends;        /* the ends of the files are tried in place of `shift` */
};

struct choice_plan {
	/* With CHOICE_RANGES the caller asks for all the rest. It goes on calling choice_plain()
	 * and choice_next(), and sends a scout when that says to code. */
	enum { CHOICE_PLAIN, CHOICE_SAMPLE, CHOICE_RANGES, CHOICE_COMPRESS, CHOICE_DELTA } kind;
	uint64_t bytes; /* at most; it may be UINT64_MAX */
	enum choice_reason reason;
};

static inline bool choice_is_coded(const struct choice_plan *plan)
{
	return plan->kind >= CHOICE_COMPRESS;
}

/* How to ask for the bytes from the offset `at` on. */
struct choice_plan choice_next(const struct choice *c, const struct choice_file *f, uint64_t at);

/* How many coded windows may be under way now. */
unsigned choice_lanes(const struct choice *c, const struct choice_file *f);

struct choice_range {
	uint64_t first, end;
};

/* The part of the old file whose chunks are named for a window. */
struct choice_range choice_old_range(const struct choice *c, const struct choice_file *f,
	struct choice_range window, uint64_t old_size);

/* About how many bytes of the file so many bytes on the network stand for now. */
uint64_t choice_file_bytes(const struct choice *c, uint64_t transferred);

/* How long so many names may take to send. An uplink can be much slower than its downlink. */
uint32_t choice_upload_ms(const struct choice *c, uint32_t names);

/* A plain request has ended. It has waited trip_us for its first byte, and body_us for the rest. */
void choice_plain(struct choice *c, uint64_t bytes, uint64_t trip_us, uint64_t body_us);

/* What a coded request has brought so far. */
struct choice_window {
	uint64_t first, bytes;
	uint64_t transferred; /* in the response */
	bool has_names;
	bool is_scan_cut;     /* by choice_ends_scan() */
	uint64_t copied;      /* bytes from old files */
	int64_t shift;        /* at the last long match */
	uint64_t prepare_us;  /* for the scan, and for sending the names */
	uint64_t sender_us;   /* for coding */
	uint64_t receiver_us; /* for decoding and storing */
	uint64_t storing_us;  /* the part of that which plain bytes need too */
	uint64_t trip_us;     /* the round trip to the sender */
	uint64_t all_us;
	uint64_t futile_us;    /* it has timed out after so long, without a byte; 0: it has not */
	bool is_sending_names; /* still, at that time */
	bool is_lane;          /* others have worked at the same time */
	bool is_given_up;      /* by choice_ends_window() */
};

/* Why a window with names has found too few chunks to count as a delta; or CHOICE_NO_REASON. */
enum choice_reason choice_miss(const struct choice_window *w);

/* Whether to end a scan after `us`. It may take as long as the plain bytes only if the last one was
 * of use. */
bool choice_ends_scan(const struct choice *c, uint64_t bytes, uint64_t us);

/* Whether to end a window, because the sender has too little CPU time for it. */
bool choice_ends_window(const struct choice *c, const struct choice_window *w);

/* Whether to stop asking a sender whose coders are all taken, if the next try would be after `us`.
 */
bool choice_ends_wait(const struct choice *c, uint64_t bytes, uint64_t us);

/* A coded request has ended. */
void choice_coded(struct choice *c, struct choice_file *f, const struct choice_window *w);

/* In place of that, for a scout. Returns whether to stop the ranges, and to code again. */
bool choice_scouted(struct choice *c, struct choice_file *f, const struct choice_window *w);

/* In place of both: it has got an error, was cut, or could not be decoded. The next request is
 * plain. One timeout may be an outage, so only the second in a row is held against the coding. */
void choice_failed(struct choice *c, const struct choice_window *w);

/* Likewise, but the sender has had no free coder. */
void choice_refused(struct choice *c);

#endif
