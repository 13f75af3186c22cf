/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reporter: lets `dht progress` see this fetch (progress/report.h).
 *
 * A command reports on what the user has asked for: a file or a list. Within a list it also reports
 * on the file that it is downloading. Each of these is a "topic". A thread sends the reports every
 * REPORT_MS, so they continue while the fetch hashes or waits. A file that is complete before its
 * first report is due is not announced in the directory.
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

/* From now on, the reporter sets *flag while the fetch is stalled. That means that no byte has
 * arrived since a file failed, or that none has arrived for some seconds. Time spent on disk work
 * does not count as a stall. flag may be NULL. */
void reporter_flag_stalls(struct reporter *r, _Atomic(bool) *flag);

/* Starts to report on a file or list. `path` is where it will be saved. The reports go to the dht
 * share that is responsible for that path. */
void reporter_begin(struct reporter *r, enum reporter_topic topic, const uint8_t sha256[static 32],
	const char *path);

/* Sends the last report on a topic, if the topic was begun, and blocks until it is sent. The topic
 * has failed if f->status is not 0. Set may_announce to false if the dht servers do not answer. */
void reporter_end(
	struct reporter *r, enum reporter_topic topic, const struct fault *f, bool may_announce);

/* Sets the progress of the list. `bytes` is how much of its files is present, and `total` is their
 * total size, or 0 if that is unknown. `from` is the source that bytes are arriving from, or
 * NULL. */
void reporter_count(struct reporter *r, uint64_t bytes, uint64_t total, const char *from);

/* Call it at each step of a download. why: why this machine passes nothing on, or "". */
void reporter_step(struct reporter *r, const struct snapshot *now, const char *why);

/* Reports that the fetch is waiting, and for what. That lasts until the next bytes arrive, or until
 * a call with the reason "". */
void reporter_wait(struct reporter *r, const char *reason);

/* The same, if a provider has refused the file because it is private. */
void reporter_wait_for_access(struct reporter *r, const char *reason);

#endif
