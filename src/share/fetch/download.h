/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * download: downloads one file into an assembly, from one provider at a time.
 *
 *     finder ─▶ providers ─▶ transfer.h, one at a time ─▶ assembly.h ─▶ a file, or the relay
 *
 * If a provider stops or is very slow, the next one resumes at the same offset. A round asks each
 * provider once. More rounds follow as long as they make progress, or a provider is at its
 * connection limit. The sizes that providers report are not trusted: if they differ, the smallest
 * is tried first, because a lie then costs least. A provider that has sent wrong bytes is asked
 * last for other files.
 *
 * Machines that fetch the same large file form a chain, called a line (line/rules.h). Only its
 * first machine downloads from a provider, and also tests whether another provider is faster
 * (pace.h). After wrong bytes from a chain, the download tries one new chain, and then uses only
 * providers. If none delivers and the caller has a URL, an election (line/election.h) picks the
 * machine that downloads from there.
 *
 * The calling thread does the work, and blocks meanwhile. Several downloads may share a finder.
 */
#ifndef DHT_SHARE_FETCH_DOWNLOAD_H
#define DHT_SHARE_FETCH_DOWNLOAD_H

#include "share/fetch/assembly.h"
#include "share/finder.h"
#include "share/fetch/transfer.h"
#include "share/line/call.h"
#include "share/line/election.h"
#include "share/line/outlet.h"

/* A download's state in the chain of machines that pass the file on (a line, see line/rules.h). */
struct membership {
	bool is_off;      /* the download joins no more chains */
	bool has_no_head; /* no provider gave it a position in a chain */
	bool is_placed, was_passed;
	struct addr head;
	bool head_loads; /* the head of the chain downloads from the URL */
	struct line_watch watch;
	uint64_t asked_ms; /* when the last status request to the upstream machine began */
	struct election election;
	struct line_joins joins;
	uint64_t unproved_from; /* offset of the first byte from a chain; UINT64_MAX: none */
	unsigned spoiled;       /* number of chains that have delivered wrong bytes */
	uint64_t spoiled_line;  /* the id of the last such chain */

	bool is_open;                /* outlet.open() has been tried */
	struct outlet_places places; /* empty: the file is not passed on */
	struct line_status status;   /* as last reported through the outlet */
	uint64_t told_ms;
};

struct download {
	/* The caller sets these, and zeros the rest. */
	struct finder *finder;
	struct assembly assembly;
	/* Give up early, because the waiting client has another source. A pass over the providers
	 * without progress is then the last one, the finder's short timeout applies until the first
	 * byte, and a provider at its connection limit is awaited only for seconds. */
	bool hurried;
	/* The machine on whose behalf the file is fetched, or NULL. Cannot be combined with
	 * joins_lines or url. */
	const struct ip *client;
	bool joins_lines;
	struct outlet outlet; /* passes the file on; zeros: to no other machine */
	const char *url;      /* fallback if no provider delivers; NULL: none */
	/* Progress callback. Called as bytes arrive, and at least every TRANSFER_STEP_MS except
	 * during a lookup. t is NULL between transfers. Returns false to cancel the download. */
	bool (*step)(void *arg, const struct transfer *t);
	void (*note)(void *arg, const char *line); /* logs wrong bytes, or a wait */
	void *arg;

	struct addr source;              /* the machine being downloaded from; port 0: the URL */
	struct finder_answer answer;     /* the finder's latest answer */
	char trouble[TRANSFER_TEXT_MAX]; /* why the last provider failed */
	int error;                       /* the error code of a failure; see enum download_end */
	CURLM *multi;
	struct line_call call;
	struct membership line;
	bool is_cancelled;
};

enum download_end {
	DOWNLOAD_DONE,         /* the file is complete and verified */
	DOWNLOAD_NO_DIRECTORY, /* the lookup failed; `error` is the enum dht_error */
	DOWNLOAD_NO_PROVIDER,  /* no machine proved that it has the file; see `answer` */
	DOWNLOAD_UNDELIVERED,  /* all providers failed; `trouble` says why */
	DOWNLOAD_NO_ROOM,      /* the disk is too full; `trouble` has the size */
	DOWNLOAD_BROKEN,       /* the sink failed; `error` is its errno */
	DOWNLOAD_CANCELLED,    /* step() returned false */
	DOWNLOAD_GOES_ON,      /* internal: never returned by download_run() */
};

/* Downloads the file. After a failure the assembly keeps the bytes that a retry can use. It may be
 * called again with another assembly, and then reuses its connections. */
enum download_end download_run(struct download *d);

/* Closes the connections. */
void download_fini(struct download *d);

#endif
