/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * former_names: removes a follower's old names from the directory, so that a verdict neither waits
 * for them nor counts the follower twice. A follower's name is the address and port under which it
 * is announced. The name changes if the machine gets a new address, for example.
 *
 * To end a name, this module does not withdraw it, but announces it again with the short TTL
 * RECORD_FORMER_S. There are two reasons. If a name simply vanishes, a publisher must assume that
 * the directory has lost it, and goes on waiting; the short TTL shows that the name ends on
 * purpose. Also, the name may belong to another follower, as when a disk was cloned. If that
 * follower has no dht share, it renews the name before the short TTL runs out.
 *
 * A follower saves its name in its folder, so a clone of the machine mistakes the original's name
 * for its own former name. An address at which another follower answers is therefore left alone.
 * But if the original is down when the clone starts, its name ends, and verdicts do not wait for it
 * until it is back.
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

/* Ends the former name `at` of a follower that has a dht share. It does so only if nobody answers
 * at that address, or if the machine that answers has no follower with that name. near: if it has
 * no network, the default ones are used. */
int former_names_end_served(
	struct dht *dht, const struct channel *c, const struct addr *at, struct neighbours near);

/* Followers without a dht share have an id in place of the port. This ends all names that have one
 * of the two ids, at any address, except for the name `present`. */
int former_names_end_unserved(struct dht *dht, const struct channel *c,
	const uint16_t ids[static 2], const struct addr *present);

/* For --remove, if no folder has noted a name. own: this machine's address, with the id of the
 * folder that was given, or 0. Without an id, this ends the name of the only follower without a dht
 * share at that address. Returns DHT_ERR_PARTIAL if there are several, or if none has the id. */
int former_names_end_only_one(struct dht *dht, const struct channel *c, const struct addr *own);

#endif
