/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reporter: lets `dht progress` see this fetch (progress/report.h).
 *
 * A command reports on what the user has asked for: a file or a list. Within a list it also reports
 * on the file that it is downloading. A thread sends the reports every REPORT_MS, so they go on
 * while the fetch hashes or waits. A file that arrives sooner is not reported at all.
 *
 * A report that cannot be sent is dropped: it never fails a fetch. Only the thread that has made
 * the reporter may call these functions. They all accept NULL for it.
 */
#ifndef DHT_SHARE_PROGRESS_REPORTER_H
#define DHT_SHARE_PROGRESS_REPORTER_H

#include "share/progress/snapshot.h"
#include "cli/fault.h"

enum reporter_topic {
	REPORTER_LIST,
	REPORTER_FILE,
	REPORTER_TOPICS,
};

struct reporter;

/* Returns NULL if it cannot get memory or a thread. */
struct reporter *reporter_new(void);
void reporter_free(struct reporter *r);

/* Lets the reporter announce through `lookup`, which must outlive it. */
void reporter_connect(struct reporter *r, struct lookup *lookup);

/* From now on, *flag says whether the fetch has got no byte since a file has failed, or for some
 * seconds. Work on the disk is no stall. flag may be NULL. */
void reporter_flag_stalls(struct reporter *r, _Atomic(bool) *flag);

/* Begins a topic. path: where it is saved, which decides the dht share to report to. */
void reporter_begin(struct reporter *r, enum reporter_topic topic, const uint8_t sha256[static 32],
	const char *path);

/* Ends a topic, if it was begun. f: the command's error, if its status is not 0. may_announce: the
 * dht servers answer. Blocks until the last report is sent. */
void reporter_end(
	struct reporter *r, enum reporter_topic topic, const struct fault *f, bool may_announce);

/* Sets the bytes of the list's files that are there, and their sum; 0 if that is not known. from:
 * where small files come from, or NULL. */
void reporter_count(struct reporter *r, uint64_t bytes, uint64_t total, const char *from);

/* Call it at each step of a download. why: why this machine passes nothing on, or "". */
void reporter_step(struct reporter *r, const struct snapshot *now, const char *why);

/* Says what the fetch waits for, until the next bytes arrive, or the reason is "". */
void reporter_wait(struct reporter *r, const char *reason);

#endif
