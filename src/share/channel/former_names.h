/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * former_names: takes the names out of the directory that a follower no longer has, so that a
 * verdict neither waits for them nor counts the follower twice.
 *
 * A name is not dropped, but shortened to RECORD_FORMER_S. A publisher that has seen it needs to
 * see it end, because a name that simply vanishes may have been lost. And the name may be another
 * follower's, as when a disk was cloned: without a dht share, that follower renews it in time.
 *
 * A follower saves its name in its folder, so a clone takes the original's name for its own former
 * one. An address at which another follower answers is therefore left alone. But if the original
 * is down when the clone starts, its name ends, and verdicts do not wait for it until it is back.
 *
 * A follower without a dht share gets a new id after a reboot, or in a new container. If its folder
 * is lost, or it could not start before the reboot, the old id stays, and fails verdicts until it
 * expires.
 *
 * The functions block, and return 0 or an enum dht_error.
 */
#ifndef DHT_SHARE_CHANNEL_FORMER_NAMES_H
#define DHT_SHARE_CHANNEL_FORMER_NAMES_H

#include "share/channel/record.h"
#include "share/peers/neighbours.h"

/* Ends the name of a follower with a dht share, if nobody answers there, or somebody who is no
 * follower of that name. near: with no network, the default ones. */
int former_names_end_served(
	struct dht *dht, const struct channel *c, const struct addr *at, struct neighbours near);

/* Followers without a dht share have an id in place of the port. This ends the names that have
 * either id, at any address, except the present one. */
int former_names_end_unserved(struct dht *dht, const struct channel *c,
	const uint16_t ids[static 2], const struct addr *present);

/* For --remove, if no folder has noted a name. own: this machine's address, with the id of the
 * folder that was given, or 0. Without an id, this ends the name of the only follower without a dht
 * share at that address. Returns DHT_ERR_PARTIAL if there are several, or if none has the id. */
int former_names_end_only_one(struct dht *dht, const struct channel *c, const struct addr *own);

#endif
