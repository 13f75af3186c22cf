/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * member_names: asks the other members for their cluster.name, to detect a mismatch.
 *
 * Servers authenticate each other by key, and the protocol between them does not carry the
 * cluster's name. So whenever a member starts, this server asks it as a client would: it sends a
 * PING to the member's client port, and the PONG has the name. If a member does not reply
 * (clients.allow, a firewall), its name stays unknown after MEMBER_NAME_TRIES attempts.
 *
 * At most MEMBER_NAMES_AT_ONCE requests are sent at a time. Only the main thread may use this
 * module.
 */
#ifndef DHT_DAEMON_CLUSTER_MEMBER_NAMES_H
#define DHT_DAEMON_CLUSTER_MEMBER_NAMES_H

#include <stddef.h>

#include "core/member/member.h"

#define MEMBER_NAME_MAX      65 /* with its NUL; longer names are cut */
#define MEMBER_NAME_TRIES    5
#define MEMBER_NAMES_AT_ONCE 16

struct member_names;

/* self is the source address for the requests. Returns NULL if out of memory, or if the socket
 * cannot be opened. */
struct member_names *member_names_new(const struct ip *self);
void member_names_free(struct member_names *n);

/* Reads the replies that have arrived, without blocking. */
void member_names_take(struct member_names *n);

/* Sends a PING to each member whose cluster name is unknown. `all` is sorted by id. If `again` is
 * false, members that have already been asked are skipped. The caller passes true every few
 * seconds, to retry them. */
void member_names_ask(
	struct member_names *n, const struct member_info *all, size_t count, bool again);

/* Returns the first member whose cluster name differs from `own`, or NULL. Copies that member's
 * cluster name into `other`, and sets *more to the number of further such members. */
const struct addr *member_names_other(const struct member_names *n, const char *own,
	char other[static MEMBER_NAME_MAX], size_t *more);

#endif
