/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * survey: collects the statistics of all members, so that one server can show the whole cluster.
 *
 *     survey_ask() ─▶ SURVEY to the next SURVEY_OUT members, round-robin
 *     survey_of()  ◀─ REPORT: what each has last given to survey_set()
 *
 * The statistics are only for display. A lost request is not retried before the member's next turn.
 * So the traffic has the same limit in any cluster, and in a large one the statistics are older. A
 * server that never calls survey_ask() sends only replies.
 *
 * Several servers have each torrent, but only one must count it. So each server counts only its
 * *share*: the partitions of which it is the first owner that can report.
 *
 * Only the cluster's thread calls it, or a thread that holds the cluster's lock. It is
 * deterministic.
 */
#ifndef DHT_CORE_CLUSTER_SURVEY_H
#define DHT_CORE_CLUSTER_SURVEY_H

#include "core/member/partset.h"
#include "core/member/view.h"
#include "core/seal/mail.h"
#include "core/table/swarms.h"

#define SURVEY_OUT 16

/* A member's report is discarded after this many unanswered requests. */
#define SURVEY_MISSED 5

/* How long a server goes on counting torrents after a tracker has asked for that. */
#define SURVEY_WANTED_US UINT64_C(600000000)

struct report {
	uint64_t records;
	uint64_t requests, announces, scrapes; /* per 1000 seconds */
	/* counted only over the partitions of survey_share() */
	struct swarms swarms;
};

struct survey;

/* NULL when there is no memory. */
struct survey *survey_new(void);
void survey_free(struct survey *s);

/* Sets the statistics that this server reports. Until the first call it ignores SURVEY requests. */
void survey_set(struct survey *s, const struct report *own);

/* Makes the next tick poll some members. swarms: they should also count their torrents. */
void survey_ask(struct survey *s, bool swarms);

/* Whether another member wants this server to count its torrents. */
bool survey_wants_swarms(const struct survey *s, const struct now *now);

/* Returns the last report of the member with the index `slot`. Returns NULL if there is none, or if
 * the member is down, has restarted since, or does not answer. */
const struct report *survey_of(const struct survey *s, const struct view *v, uint16_t slot);

/* Computes the partitions whose torrents this server counts. */
void survey_share(const struct view *v, struct partset *out);

/* Handles a SURVEY or a REPORT in a packet from a known sender; false for any other message. */
bool survey_take(struct survey *s, const struct view *v, struct mail *mail, const struct flow *flow,
	const struct packet *pkt, struct span message);

void survey_tick(struct survey *s, const struct view *v, struct mail *mail);
uint64_t survey_deadline(const struct survey *s);

#endif
