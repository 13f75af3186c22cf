/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/table_request.h"

void table_request_start(struct table_request *t, struct peer_pool *pool, const struct addr *to,
	const uint8_t sha256[static 32])
{
	t->len = 0;
	peer_request_start(&t->request, pool,
		&(struct peer_ask){.to = *to,
			.sha256 = sha256,
			.route = "pieces",
			.timeout_ms = PEER_SLOW_MS,
			.body = t->bytes,
			.body_size = sizeof(t->bytes),
			.body_len = &t->len});
}

bool table_request_end(struct table_request *t, uint64_t size)
{
	bool has_come = t->request.result == CURLE_OK && peer_request_status(&t->request) == 200;

	peer_request_fini(&t->request);
	return has_come && piece_table_decode(&t->table, t->bytes, t->len) && t->table.size == size;
}
