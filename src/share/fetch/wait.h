/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * wait: `dht fetch --wait`. Between two attempts, waits until some machine announces the file.
 *
 * All files share one time budget. An attempt that downloads a file is not charged to it. While a
 * file is announced only by machines that do not deliver it, it is retried after WAIT_PAUSE_MS.
 * With many files that pause grows, because each attempt looks all of them up.
 *
 * If more than WAIT_HASHES files are missing, only a sample of them is watched and retried. This
 * does not delay the end of the fetch, which cannot finish without the sampled files anyway.
 *
 * The module also waits for dht servers that do not answer, within the same budget. If they have
 * answered this command before, it waits at least WAIT_OUTAGE_MS, whatever the budget is. So the
 * restart of a server does not make a fetch fail.
 */
#ifndef DHT_SHARE_FETCH_WAIT_H
#define DHT_SHARE_FETCH_WAIT_H

#include "share/fetch/fetch_file.h"

#define WAIT_HASHES    1024 /* most hashes to watch */
#define WAIT_SAMPLE    64
#define WAIT_PAUSE_MS  1000
#define WAIT_OUTAGE_MS 30000

/* The caller sets fetch and left_ms, and zeros the rest. */
struct fetch_wait {
	struct fetch *fetch;
	uint64_t left_ms;
	uint64_t pause_ms;           /* the pause after the next attempt, if that gets no file */
	bool has_told_refusal;       /* that a file is private */
	bool has_given_up;           /* waiting for the dht servers has timed out */
	uint64_t outage_ms, back_ms; /* when their last outage began, and when it ended */
};

/* Whether this error from fetch_file() may go away once another machine has the file. */
bool wait_may_help(const struct fault *f);

struct wait_files {
	const struct dht_hash *hashes;
	size_t count;
	/* More files are missing than `hashes` has. The wait then also ends periodically, so that
	 * the caller can take a new sample, and there is one last attempt after the timeout. */
	bool is_sample;
};

/* Waits after an attempt that has left files unfetched. idle_ms: how long the attempt took, or 0 if
 * it brought a file. Returns true to try again, and false if the time is over or the session has an
 * error. */
bool wait_more(struct fetch_wait *w, const struct wait_files *missing, uint64_t idle_ms);

/* Call it when the session has an error. If that says that no dht server answers, waits for one.
 * Returns true, with the error cleared, when one has answered. */
bool wait_for_servers(struct fetch_wait *w);

/* Retries fetch_file() while there is time left. The URL is used only when the time is over, or
 * when the directory does not answer. */
int wait_fetch(struct fetch_wait *w, const struct fetch_order *order);

#endif
