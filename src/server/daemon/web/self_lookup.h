/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * self_lookup: looks up a hash at this server, as a client would.
 *
 * The main thread could read the table, but in a cluster another server may own the hash. The
 * workers already know how to find all providers. So this module sends them a LOOKUP from this
 * server's own address, retries every SELF_LOOKUP_AGAIN_MS, and answers a CHALLENGE to prove the
 * address. clients.allow must include that address.
 *
 * No function blocks. One thread at a time may use a lookup.
 */
#ifndef DHT_DAEMON_WEB_SELF_LOOKUP_H
#define DHT_DAEMON_WEB_SELF_LOOKUP_H

#include <jansson.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "wire/hash.h"
#include "wire/msg.h"

#define SELF_LOOKUP_AGAIN_MS 400

struct self_lookup {
	int fd;
	struct addr server;
	struct hash hash;
	uint32_t cursor;
	uint8_t txid[MSG_TXID_LEN];
	uint8_t cookie[MSG_COOKIE_LEN];
	bool has_cookie;
	uint64_t again_ms; /* time of the next retry */
};

/* Sends the first request. server is the workers' address, and cursor is 0 for the first page.
 * Returns 0, or -1 with errno; then do not call self_lookup_end(). */
int self_lookup_start(struct self_lookup *q, const struct addr *server, struct span hash,
	uint32_t cursor, uint64_t now_ms);
void self_lookup_end(struct self_lookup *q);

/* Polls for the reply, and retries if that is due. Returns it in the format of Lookup
 * (org.dht.Control.varlink), but without the records' versions, which clients do not get. Returns
 * NULL if there is no reply yet. */
json_t *self_lookup_take(struct self_lookup *q, uint64_t now_ms);

#endif
