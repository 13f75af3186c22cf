/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * witness: sees what servers and clients send each other, at the server's door.
 *
 * A request counts when it comes in, however late and however often; an answer counts when it
 * leaves. So no delay of the network blurs what the oracle knows and checks.
 */
#ifndef DHT_TESTS_SIM_WITNESS_H
#define DHT_TESTS_SIM_WITNESS_H

#include "crowd.h"
#include "fleet.h"
#include "net.h"

/* To be called before a datagram is given to a lane. */
void witness_asked(struct sim *s, struct node *n, const struct datagram *p);

/* Notes the versions that a server has of the keys that a client's datagram changes, before it
 * handles the datagram. Afterwards witness_handled() checks those that it has given them. */
void witness_versions(const struct sim *s, const struct node *n, const struct datagram *p,
	uint64_t versions[static ASK_HASHES]);
void witness_handled(struct sim *s, const struct node *n, const struct datagram *p,
	const uint64_t before[static ASK_HASHES]);

/* To be called when a server sends a datagram from its client port. */
void witness_told(
	struct sim *s, struct node *n, const struct addr *to, const uint8_t *bytes, size_t len);

#endif
