/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * member_names: asks the other members for the name of their cluster.
 *
 * Servers recognise each other by their key, and do not tell each other the cluster's name. So
 * after each start of a member this server asks it as any client may: it sends a PING to the
 * member's client port, and the PONG has the name. If a member does not answer (clients.allow, a
 * firewall), it is asked MEMBER_NAME_TRIES times, and then its name stays unknown.
 *
 * Bounded: a few datagrams for each start of each member, and at most MEMBER_NAMES_AT_ONCE at a
 * time. For the main thread only.
 */
#ifndef DHT_DAEMON_CLUSTER_MEMBER_NAMES_H
#define DHT_DAEMON_CLUSTER_MEMBER_NAMES_H

#include <stdbool.h>
#include <stddef.h>

#include "core/member/member.h"

#define MEMBER_NAME_MAX      65 /* with its NUL; longer names are cut */
#define MEMBER_NAME_TRIES    5
#define MEMBER_NAMES_AT_ONCE 16

struct member_names;

/* self: the address to ask from. NULL when out of memory, or without a socket. */
struct member_names *member_names_new(const struct ip *self);
void member_names_free(struct member_names *n);

/* Reads the answers that have come. */
void member_names_take(struct member_names *n);

/* Asks the members whose names are not known. all is in the order of their ids. Without again, only
 * those that have not been asked since their start; with again, which the caller sets every few
 * seconds, the others too. */
void member_names_ask(
	struct member_names *n, const struct member_info *all, size_t count, bool again);

/* The first member that has said another name than own. Copies that name into other; *more: how
 * many such members there are besides. NULL: none. */
const struct addr *member_names_other(const struct member_names *n, const char *own,
	char other[static MEMBER_NAME_MAX], size_t *more);

#endif
