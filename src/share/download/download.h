/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * download: downloads one file, from one provider at a time.
 *
 *     lookup ─▶ providers ─▶ transfer.h, one at a time ─▶ verify.h ─▶ a file, or the relay
 *
 * If a provider stops or is very slow, the next one resumes at the same offset. A round asks each
 * provider once. More rounds follow as long as they make progress, or a provider is at its
 * connection limit. The sizes that providers report are not trusted: if they differ, the smallest
 * is tried first, because a lie then costs least. A provider that has sent wrong bytes is asked
 * last for other files.
 *
 * If a provider offers the file's table of pieces, the file is verified on all CPUs while it
 * arrives, and a bad piece alone is loaded again.
 *
 * Machines that fetch the same large file form a line (line/rules.h). Only its
 * first machine downloads from a provider, and also tests whether another provider is faster
 * (pace.h). After wrong bytes from a line, the download tries one new line, and then uses only
 * providers. If none delivers and the caller has a URL, an election (peers/election.h) picks the
 * machine that downloads from there.
 *
 * The calling thread does the work, and blocks meanwhile. Several downloads may share a lookup
 * module.
 */
#ifndef DHT_SHARE_DOWNLOAD_DOWNLOAD_H
#define DHT_SHARE_DOWNLOAD_DOWNLOAD_H

#include "share/download/verify.h"
#include "share/peers/lookup.h"
#include "share/download/transfer.h"
#include "share/line/client.h"
#include "share/peers/election.h"
#include "share/line/agent_protocol.h"

/* A download's state in the line of machines that pass the file on (line/rules.h). */
struct membership {
	bool is_off;      /* the download joins no more lines */
	bool has_no_head; /* no provider gave it a position in a line */
	bool is_placed, was_passed;
	struct addr head;
	bool head_loads; /* the head of the line downloads from the URL */
	struct line_watch watch;
	uint64_t asked_ms; /* when the last status request to the upstream machine began */
	struct election election;
	struct line_joins joins;
	uint64_t unproved_from; /* offset of the first byte from a line; UINT64_MAX: none */
	unsigned spoiled;       /* number of lines that have delivered wrong bytes */
	uint64_t spoiled_line;  /* the id of the last such line */

	bool is_open;                    /* outlet.open() has been tried */
	struct line_addresses addresses; /* empty: the file is not passed on */
	struct line_status status;       /* as last reported through the outlet */
	uint64_t told_ms;
	bool has_served;  /* the upstream machine has answered before */
	bool is_down;     /* it has refused a connection, and sent no byte since: a restart? */
	unsigned cuts;    /* how often in a row it has closed the connection early */
	uint64_t away_ms; /* since when this machine's dht share is away; 0: it is not */

	/* In a release, `status` is that of the release, and these are about the current file. */
	bool has_file;
	bool is_withheld; /* dht share may not read it, so the next machine must not wait for it */
	bool is_busy;    /* it is complete; syncing it, and getting to the next, may take a while */
	bool is_lacking; /* the upstream machine does not have it */
	struct line_status part;
};

struct release_line;

struct download {
	/* The caller sets these, and zeros the rest. */
	struct lookup *lookup; /* may be NULL if there is a URL */
	struct verify verify;
	/* Give up early, because the waiting client has another source. A pass over the providers
	 * without progress is then the last one, the lookup's short timeout applies until
	 * the first byte, and a provider at its connection limit is awaited only for seconds. */
	bool hurried;
	/* The machine on whose behalf the file is fetched, or NULL. Cannot be combined with
	 * joins_lines or url. */
	const struct ip *client;
	bool joins_lines;
	struct ratelimit limit;       /* for all that it receives, over all files */
	struct outlet outlet;         /* passes the file on; zeros: to no other machine */
	const struct origin_url *url; /* fallback if no provider delivers; NULL: none */
	/* Called if no machine has the file and there is no URL; may be NULL. It may wait, and use
	 * line.election and download_follow(). Returns whether to try again. */
	bool (*await)(void *arg);
	/* Progress callback. Called as bytes arrive, and at least every TRANSFER_STEP_MS except
	 * during a lookup. t is NULL between transfers. Returns false to cancel the download. */
	bool (*step)(void *arg, const struct transfer *t);
	void (*note)(void *arg, const char *line); /* logs wrong bytes, or a wait */
	void *arg;

	struct addr source;              /* the machine being downloaded from; port 0: the URL */
	struct lookup_answer answer;     /* the answer of the latest lookup */
	char failure[TRANSFER_TEXT_MAX]; /* why the last provider failed */
	int error;                       /* the error code of a failure; see enum download_end */
	CURLM *multi, *repairs; /* keep the connections of transfers, and those for bad pieces */
	struct addr spoiler;    /* a provider that was left for its bad pieces; port 0: none */
	struct line_client call;
	struct membership line;
	struct release_line *release; /* NULL: each file has a line of its own */
	/* The head that last gave it a position, and since when that does not offer the file. */
	struct addr last_head;
	uint64_t head_gone_ms;
	bool is_cancelled;
	bool was_answered; /* a dht server has answered a lookup, for this file or an earlier one */
	uint64_t grown_ms, grown_size; /* when the size last changed, and to what */
	uint64_t url_ms; /* when the download first turned to the URL; 0: it has not */
};

enum download_end {
	DOWNLOAD_DONE,         /* the file is complete and verified */
	DOWNLOAD_NO_DIRECTORY, /* the lookup failed; `error` is the enum dht_error */
	DOWNLOAD_NO_PROVIDER,  /* no machine proved that it has the file; see `answer` */
	DOWNLOAD_UNDELIVERED,  /* all providers failed; `failure` says why */
	DOWNLOAD_NO_ROOM,      /* the disk is too full; `failure` has the size */
	DOWNLOAD_BROKEN,       /* the file cannot be written; `error` is its errno */
	DOWNLOAD_CANCELLED,    /* step() returned false */
	DOWNLOAD_GOES_ON,      /* internal: never returned by download_run() */
};

/* Downloads the file. After a failure its partial file keeps the bytes that a retry can use. It may
 * be called again for another file, and then reuses its connections. */
enum download_end download_run(struct download *d);

enum download_follow {
	DOWNLOAD_HEAD_JOINED,
	DOWNLOAD_HEAD_NOT_READY, /* it has no line for the file, or none yet */
	DOWNLOAD_HEAD_SILENT,
};

/* For await(): joins the line of an elected machine that is still getting the file. If the line
 * then loses its head, line.election ignores that machine. */
enum download_follow download_follow(struct download *d, const struct addr *head);

/* The address at which this machine passes the file on to `other`. Port 0: it has none. */
struct addr download_own_address(const struct download *d, const struct ip *other);

/* Closes the connections. */
void download_fini(struct download *d);

#endif
