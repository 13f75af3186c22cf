/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * neighbours: the networks from which files may be fetched.
 *
 * Anybody may announce any address. So a connection is made only to an address in one of these
 * networks. By default they are the private ranges (RFC 1918, RFC 4193), the cluster's networks,
 * and the networks that this machine has an address in.
 *
 * A loopback or link-local address must be in a network of that kind: 127.0.0.0/8 allows 127.0.0.1,
 * and 0.0.0.0/0 does not. Multicast addresses are never allowed.
 */
#ifndef DHT_SHARE_PEERS_NEIGHBOURS_H
#define DHT_SHARE_PEERS_NEIGHBOURS_H

#include "base/addr.h"
#include "cli/fault.h"
#include "cli/opts.h"

#define NEIGHBOURS_MAX OPTS_TEXTS_MAX

struct neighbours {
	struct prefix networks[NEIGHBOURS_MAX]; /* any further networks are ignored */
	size_t count;
};

/* The row of --neighbours in a command's table of options. */
#define NEIGHBOURS_OPTION(args)                                                                    \
	{"neighbours", 0, OPT_TEXTS, "NETWORK", "use only machines in these networks",             \
		offsetof(args, neighbours), 0, 0, NULL}

/* Replaces the cluster's networks, for the whole process. It leaves out /0, loopback and link-local
 * networks. With those, anybody who announces an address could make a fetch connect to any host, or
 * to a local service. Thread-safe. */
void neighbours_set_cluster(const struct neighbours *networks);

/* Sets a function that may renew the cluster's networks. neighbours_default() calls it, at most
 * once a second. Call this before any thread starts. */
void neighbours_renew_by(void (*renew)(void));

/* Fills in the default networks if n has none. Empty n and call it again from time to time, as the
 * machine's addresses may change. */
void neighbours_default(struct neighbours *n);

[[nodiscard]] bool neighbours_allow(const struct neighbours *n, const struct ip *ip);

/* Moves the addresses that share a /24 or /64 with one of this machine's to the front, and returns
 * how many they are. */
size_t neighbours_near_first(struct addr *all, size_t count);

/* Whether the address is in a network of this machine's containers or virtual machines, such as
 * that of docker0. */
bool neighbours_is_guest(const struct ip *ip);

/* Parses the values of --neighbours. Returns 0, or EXIT_USAGE with the error in *f. */
[[nodiscard]] int neighbours_parse(
	struct neighbours *n, const struct opt_texts *texts, struct fault *f);

#endif
