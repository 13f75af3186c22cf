/* SPDX-License-Identifier: BSD-2-Clause */
/* table_request: asks a provider for a file's table of pieces (folder/piece_table.h). */
#ifndef DHT_SHARE_PEERS_TABLE_REQUEST_H
#define DHT_SHARE_PEERS_TABLE_REQUEST_H

#include "folder/piece_table.h"
#include "share/peers/request.h"

#define TABLE_REQUEST_TRIES 2 /* the most providers to ask for one file's table */

/* It is too large for a stack. */
struct table_request {
	struct peer_request request;
	struct piece_table table;
	size_t len;
	uint8_t bytes[PIECE_TABLE_MAX];
};

/* Starts t->request in the pool. */
void table_request_start(struct table_request *t, struct peer_pool *pool, const struct addr *to,
	const uint8_t sha256[static 32]);

/* Ends the request. Returns whether t->table is now a table for a file of this size. */
bool table_request_end(struct table_request *t, uint64_t size);

#endif
