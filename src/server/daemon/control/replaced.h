/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * replaced: finds members that are down and no longer needed, so that they are dropped without an
 * administrator.
 *
 * A member that is down is *replaced* once the live servers have all replicas of all records
 * without it. That can be known only while the number of members that are down is below
 * cluster.replicas; otherwise all owners of some record may be among them. So before that number is
 * reached, the member that was replaced first is dropped, as by dhtctl drop-peer.
 *
 * Unless it is a seed that was stopped, and so is expected back, it is dropped earlier: when the
 * number that are down reaches cluster.write_quorum. From then on every server that joins would
 * make repair check all partitions again (repair.h). A dropped server may rejoin at any time.
 *
 * The member that went down last stays until cluster.forget_after (member.h), and the status names
 * it in a note. Nothing is stored on the disk: after a restart the server works this out again.
 * This module reads no clock.
 */
#ifndef DHT_DAEMON_CONTROL_REPLACED_H
#define DHT_DAEMON_CONTROL_REPLACED_H

#include "daemon/control/census.h"

/* Initialize it to all zero. */
struct replaced {
	struct addr ids[RING_REPLICAS]; /* the replaced members, the earliest first */
	size_t count;
	unsigned up, away;   /* members that were up and down in the last census */
	uint64_t changed_ms; /* when these numbers last changed */
	uint64_t whole_ms;   /* since when no replica has been missing; 0: one is missing */
	bool waits;          /* a member may soon be replaced, so call again soon */
};

/* Updates r from the current member list c. Returns true if the member *drop has to be dropped;
 * after dropping it, call again with a fresh list. */
bool replaced_look(struct replaced *r, const struct census *c, struct addr *drop);

#endif
