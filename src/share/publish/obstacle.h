/* SPDX-License-Identifier: BSD-2-Clause */
/* obstacle: puts into words why the batches wait or have stopped, and what would help. */
#ifndef DHT_SHARE_PUBLISH_OBSTACLE_H
#define DHT_SHARE_PUBLISH_OBSTACLE_H

#include "share/publish/lead.h"

struct obstacle {
	char what[REPORT_REASON_MAX + 300]; /* such as "192.0.2.7 is unreachable" */
	char cure[400];                     /* such as "repair that machine" */
};

struct machine_name {
	char text[IP_TEXT_MAX];
};

static inline struct machine_name machine_name(const struct addr *at)
{
	struct machine_name name;

	ip_format(&at->ip, name.text);
	return name;
}

/* Says how a follower rejects the release. Scripts may compare these texts. */
const char *obstacle_rejection(const struct verdict_machine *m);

/* Describes the problem of a machine whose `trouble` is not TROUBLE_NONE. */
struct obstacle obstacle_of_trouble(const struct fleet_view *v, const struct verdict_machine *m);

/* Describes why no machine gets a turn. Returns false if nothing blocks the turns, or if the cause
 * is likely to end within seconds. */
bool obstacle_of_hold(struct obstacle *out, const struct lead *l, const struct fleet_view *v);

/* Describes why the batches have stopped. Call it in the round in which l->cause is set. */
struct obstacle obstacle_of_stop(const struct lead *l, const struct fleet_view *v);

#endif
