/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/lane.h"

#include <stdlib.h>

#include "base/err.h"
#include "wire/list.h"

struct mail lane_mail(struct lane *l, const struct now *now, struct outbox *out, size_t left)
{
	size_t max = out->datagram_max < PACKET_MAX ? out->datagram_max : PACKET_MAX;

	return mail_begin(l->server->seal, &l->stream, &l->stats, now, out, max, left);
}

/* The limit for a TTL from a packet, which may be any number. It is far longer than any TTL that is
 * granted. */
#define LIFE_MAX_MS (UINT64_C(100) * 365 * 24 * 3600 * 1000)

uint64_t packet_expiry_ms(const struct packet *pkt, uint64_t life_ms)
{
	return pkt->sent_us / 1000 + (life_ms < LIFE_MAX_MS ? life_ms : LIFE_MAX_MS);
}

struct record packet_record(const struct packet *pkt, const struct peer_record *told)
{
	return (struct record){
		.ip = told->ip,
		.port = told->port,
		.version = told->version,
		.expiry_ms = packet_expiry_ms(pkt, (uint64_t)told->life * PEER_LIFE_UNIT_MS),
	};
}

void lane_prefetch_keys(struct lane *l, const struct table_key *keys, size_t n)
{
	const struct view *v = atomic_load(&l->server->view);

	if (n < 2) /* prefetching one key gains nothing */
		return;
	for (size_t i = 0; v && i < n; i++)
		__builtin_prefetch(view_row(v, keys[i].partition));
	table_prefetch(l->server->table, keys, n);
}

size_t lane_keys_of(struct lane *l, struct span hashes, struct table_key keys[static UINT8_MAX])
{
	size_t n = 0;
	struct span hash;

	while (n < UINT8_MAX && hash_list_next(&hashes, &hash))
		keys[n++] = table_key_of(hash);
	lane_prefetch_keys(l, keys, n);
	return n;
}

int server_record_changes(struct server *s, bool first)
{
	saving_init(&s->saving);
	atomic_init(&s->snapshotting, TABLE_PARTITIONS);
	s->save_first = first;
	s->journals = calloc(s->lane_count + 1, sizeof(s->journals[0]));
	bool ok = s->journals != NULL;
	for (uint32_t i = 0; i <= s->lane_count && ok; i++)
		ok = (s->journals[i] = journal_new()) != NULL;
	for (uint32_t i = 0; i < s->lane_count && ok && first; i++)
		ok = (s->lanes[i]->pending_acks = pending_acks_new()) != NULL;
	if (!ok)
		server_forget_changes(s);
	return ok ? 0 : DHT_ENOMEM;
}

void server_forget_changes(struct server *s)
{
	for (uint32_t i = 0; s->journals && i <= s->lane_count; i++)
		journal_free(s->journals[i]);
	free(s->journals);
	s->journals = NULL;
	s->save_first = false;
	atomic_store(&s->unread, false);
	for (uint32_t i = 0; i < s->lane_count; i++) {
		pending_acks_free(s->lanes[i]->pending_acks);
		s->lanes[i]->pending_acks = NULL;
	}
}

enum saving_state server_is_saved(struct server *s, uint32_t partition, uint64_t *ticket)
{
	if (!s->journals)
		return SAVED;
	/* Keep this order of reads: the checkpointer sets `snapshotting` before it clears the
	 * partition's mark in `missed`. */
	if (*ticket == 0 && !marks_has(&s->missed, partition) &&
		atomic_load(&s->snapshotting) != partition)
		*ticket = saving_ticket(&s->saving);
	enum saving_state state = *ticket ? saving_state(&s->saving, *ticket) : SAVING;
	if (state == SAVING)
		atomic_store(&s->awaited, true);
	return state;
}
