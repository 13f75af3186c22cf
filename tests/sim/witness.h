/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * witness: observes the datagrams between clients and servers, at the server's socket.
 *
 * A request counts when it arrives, however late and however often, and a reply when it leaves. So
 * network delays do not blur what the oracle knows and checks.
 */
#ifndef DHT_TESTS_SIM_WITNESS_H
#define DHT_TESTS_SIM_WITNESS_H

#include "crowd.h"
#include "fleet.h"
#include "net.h"

/* To be called before a datagram is given to a lane. */
void witness_asked(struct sim *s, struct node *n, const struct datagram *p);

/* Checks that a change that has waited in a paused server gets no version newer than its arrival.
 * witness_versions() saves the server's versions before it handles the datagram, and
 * witness_handled() compares them afterwards. */
void witness_versions(const struct sim *s, const struct node *n, const struct datagram *p,
	uint64_t versions[static ASK_HASHES]);
void witness_handled(struct sim *s, const struct node *n, const struct datagram *p,
	const uint64_t before[static ASK_HASHES]);

/* To be called when a server sends a datagram from its client port. */
void witness_told(
	struct sim *s, struct node *n, const struct addr *to, const uint8_t *bytes, size_t len);

#endif
