/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * choice: decides whether a receiver asks for its next bytes plain, compressed or as a delta, and
 * gives the reason. It chooses what is expected to be fastest. Pure.
 *
 * These terms are used below:
 *
 *     coded     compressed, or sent as a delta against an old file (format.h)
 *     sample    a plain request that measures the speed of the link
 *     window    the range of the file that one coded request asks for
 *     scan      reading the old file and hashing its chunks, before a request for a delta
 *     names     the hashes of those chunks, which the request carries (chunk.h)
 *     pay       a window pays if it saves a tenth of its bytes, and is no slower than plain bytes
 *     rest      a backoff: a stretch of the file for which coding is not tried
 *     trial     the first window, or the first after a rest; it tests whether coding pays
 *     far       with so much latency that one connection cannot fill the link
 *     lanes     windows that run at the same time, on separate connections
 *     ranges    plain range requests that run at the same time
 *
 *     a sample ─▶ the link is fast: plain bytes
 *              └▶ a coded window ─▶ it has paid: the next window
 *                                └▶ it has not: a rest of 0, 1, 3, 7 … windows
 *
 * Only the time spent on work counts against a window. Time spent waiting does not, because in a
 * line (a chain of machines that pass the file on) the upstream machine sets the pace. If hardly
 * any old chunks match, the receiver backs off from sending names in the same way.
 *
 * A rest ends with its file, because the next file may have another kind of contents. The time that
 * trials lose is added up over all files. Its budget is 3 % of the time that plain bytes would
 * take, plus CHOICE_LOSS_US. If a window was slow but has halved the bytes, the delay may have been
 * temporary. So such a window starts a rest only if the budget was already used up.
 *
 * From a far provider, CHOICE_LANES shorter windows run at a time. Rests and repeated samples then
 * use ranges, because one connection would not reach the link's speed. Stopping the ranges costs
 * many round trips. So the next trial is a "scout": a short window that runs beside the ranges only
 * as a measurement, and whose bytes are dropped.
 */
#ifndef DHT_SHARE_CODING_CHOICE_H
#define DHT_SHARE_CODING_CHOICE_H

#include "share/coding/format.h"

#define CHOICE_FAST     200000000 /* bytes per second; coding cannot keep up with such a link */
#define CHOICE_LOSS_US  250000
#define CHOICE_FILE_MIN 4096                  /* fewer bytes are always plain */
#define CHOICE_TRIAL    ((uint64_t)2 << 20)   /* this many bytes are coded in a few milliseconds */
#define CHOICE_PEEK     ((uint64_t)256 << 10) /* enough bytes to test whether a file compresses */

#define CHOICE_SCOUT  ((uint64_t)64 << 10)
#define CHOICE_LANES  4
#define CHOICE_FAR_MS 3 /* with a shorter round trip, one connection fills the link */

/* The reason why bytes are not transferred as a delta. */
enum choice_reason {
	CHOICE_NO_REASON, /* the bytes are a delta, or too few to matter */
	CHOICE_NOT_OFFERED,
	CHOICE_FAST_LINK, /* also for a sample, which is large only on a fast link */
	CHOICE_NO_OLD,
	CHOICE_DIFFERENT, /* the old file has too little in common */
	CHOICE_SLOW_WORK,
	CHOICE_SLOW_UPLINK,
	CHOICE_REFUSED, /* all of the sender's coders are taken */
	CHOICE_FAILED,
	CHOICE_REASONS,
};

/* What the receiver has learnt about one source. Initialize it with zeros. */
struct choice {
	/* The caller keeps these two up to date. */
	bool is_offered; /* the source supports coded requests */
	bool is_limited; /* the source has a rate limit, shared by all connections */

	uint64_t link; /* the best speed so far, in bytes per second on the network */
	bool is_sampled;
	uint64_t sample_bytes, sample_us;
	unsigned resamples;
	/* Total work time of the windows that took more than half of their time for work. */
	uint64_t busy_us;
	bool is_sender_slow; /* its coding has held a window back, which is never forgotten */
	uint64_t coded;      /* bytes of all windows so far */
	bool has_paid;       /* whether the last window has paid */
	/* The last window's decoded size, in percent of its size on the network. */
	uint64_t growth;
	/* Whether the last window with names has matched enough old chunks. */
	bool has_found;
	bool has_timed_out; /* a window has timed out, and no window has succeeded since */
	/* After a timeout, another request has failed while uploading names. No names are sent
	 * until the budget for losses has made up for this time. */
	uint64_t names_loss_us;
	/* The sender has refused a window since the last one that paid. */
	bool was_refused;
	enum choice_reason setback; /* why the last rest has begun */
	/* The time that coding has lost, beyond the 3 % that are allowed. Negative for a gain. */
	int64_t loss_us;
	/* After a failed or refused request, `bar` bytes are fetched plain. `barred` is how many of
	 * them are still to come. */
	uint64_t barred, bar;
};

/* The state for one file, or for one request for several small files. The caller sets the first
 * seven fields, and zeros the rest. */
struct choice_file {
	uint64_t size; /* 0: not known yet */
	bool has_old;
	bool is_list;
	bool is_from_member;  /* the source is a member of a line, and may still be receiving */
	unsigned connections; /* how many connections the download may use; 0 means one */
	uint32_t trip_ms;     /* the shortest round-trip time to the source */
	uint64_t asked;       /* the end offset of the last window that was requested */

	/* Two backoffs: `coding` for all coded requests, and `naming` for deltas only. */
	struct choice_rest {
		/* The offset at which this backoff ends, and the length of the next backoff. */
		uint64_t until, next;
		uint64_t tried; /* where the windows of the last trial end */
	} coding, naming;
	enum choice_reason miss; /* why `naming` has backed off */
	int64_t shift;           /* a chunk's offset in the old file, minus its offset in the new */
	bool aligns_ends;        /* use the difference of the files' sizes in place of `shift` */
};

struct choice_plan {
	/* With CHOICE_RANGES the caller requests the whole remainder of the file as ranges.
	 * Meanwhile it goes on calling choice_plain() and choice_next(). When choice_next() returns
	 * a coded plan, the caller sends a scout. */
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

/* Returns the range of the old file to scan for a window of the new file. The request then carries
 * the names of the chunks in that range. */
struct choice_range choice_old_range(const struct choice *c, const struct choice_file *f,
	struct choice_range window, uint64_t old_size);

/* Estimates how many bytes of the file `transferred` bytes on the network will decode to. It uses
 * the ratio of the last window, if that window has paid. */
uint64_t choice_file_bytes(const struct choice *c, uint64_t transferred);

/* The speed of the link to tell the sender, which compresses harder for a slow one. Returns 0 if it
 * is not measured, or if the sender has too little CPU time for that. */
uint64_t choice_link_to_tell(const struct choice *c);

/* Returns how long the upload of this number of chunk names may take. It is generous, because an
 * uplink can be much slower than its downlink. */
uint32_t choice_upload_ms(const struct choice *c, uint32_t names);

/* A plain request has ended. It has waited trip_us for its first byte, and body_us for the rest. */
void choice_plain(struct choice *c, uint64_t bytes, uint64_t trip_us, uint64_t body_us);

/* The measurements of one coded request so far. */
struct choice_window {
	uint64_t first, bytes;
	uint64_t transferred; /* in the response */
	bool has_names;
	bool is_scan_cut; /* choice_ends_scan() has ended the scan early */
	uint64_t copied;  /* bytes from old files */
	/* A chunk's offset in the old file minus its offset in the new file, at the last long run
	 * of matches. */
	int64_t shift;
	uint64_t prepare_us;  /* for the scan, and for sending the names */
	uint64_t sender_us;   /* for coding */
	uint64_t receiver_us; /* for decoding and storing */
	uint64_t storing_us;  /* the part of receiver_us for storing, which plain bytes need too */
	uint64_t trip_us;     /* the round trip to the sender */
	uint64_t all_us;
	uint64_t futile_us;    /* if the request has timed out, how long it took; otherwise 0 */
	bool is_sending_names; /* it failed while it was apparently still uploading the names */
	bool is_lane;          /* other windows may have run at the same time */
	bool is_given_up;      /* choice_ends_window() has ended the window early */
};

/* Why a window with names has found too few chunks to count as a delta; or CHOICE_NO_REASON. */
enum choice_reason choice_miss(const struct choice_window *w);

/* Whether to stop the scan for a window of `bytes` bytes, after it has run for `us` microseconds.
 * If the last scan has found matching chunks, this one may take as long as the plain bytes would.
 * Otherwise it gets 3 % of that time. CHOICE_LOSS_US is added in both cases. */
bool choice_ends_scan(const struct choice *c, uint64_t bytes, uint64_t us);

/* Whether to end a window, because the sender has too little CPU time for it. */
bool choice_ends_window(const struct choice *c, const struct choice_window *w);

/* The sender has refused a window of `bytes` bytes because all its encoders are busy. Returns
 * whether to stop retrying. `us` is the total time that will have passed at the next try. */
bool choice_ends_wait(const struct choice *c, uint64_t bytes, uint64_t us);

/* A coded request has ended. */
void choice_coded(struct choice *c, struct choice_file *f, const struct choice_window *w);

/* Call this instead of choice_coded() when a scout has ended. Returns true if the caller should
 * stop the ranges and go back to coded windows. */
bool choice_scouted(struct choice *c, struct choice_file *f, const struct choice_window *w);

/* Call this instead of choice_coded() or choice_scouted() if the request got an error, was cut
 * short, or could not be decoded. The next request is plain. A single timeout may be a network
 * outage, so only the second timeout in a row counts as time that coding has lost. */
void choice_failed(struct choice *c, const struct choice_window *w);

/* Like choice_failed(), for a request that the sender refused because its encoders were busy. */
void choice_refused(struct choice *c);

#endif
