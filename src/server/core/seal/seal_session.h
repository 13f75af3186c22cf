/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * seal_session: the sessions of the servers that have completed the handshake; a part of seal.
 *
 *     shard[16] ─▶ by_start ─┐                      a shard's lock is taken for each envelope
 *                            ├─ session ─▶ window, window, …   one for each of its streams
 *     book ──────▶ by_id ────┘                      the lock `book`, to add and remove sessions
 *
 * Sessions are sharded by their start, and a shard's lock guards what an envelope changes. A thread
 * that creates or ends a session takes `book` first, then the shard's lock. Windows are allocated
 * and freed without a lock. When all sessions are in use, the search for the one to evict holds
 * only `book`, which no envelope needs.
 *
 * When a session has ended, a PROOF that was still in flight must not open it again, because the
 * new session would accept replays of envelopes that the old one had seen. So each server has a
 * timestamp, in one of 4096 slots chosen by a hash of its address. Challenges issued before that
 * time are *void*. If two servers share a slot, at worst one has to be challenged again.
 */
#ifndef DHT_CORE_SEAL_SEAL_SESSION_H
#define DHT_CORE_SEAL_SEAL_SESSION_H

#include <stdint.h>

#include "core/seal/seal.h"

struct sessions;

/* secret: 16 random bytes. NULL when there is no memory. */
struct sessions *sessions_new(const uint8_t secret[static 16]);
void sessions_free(struct sessions *ss);

/* Checks a decrypted packet against its sender's session, and sets pkt->known, pkt->id and
 * pkt->sent_us. The other fields must be set already. pkt->known becomes false if the sender has no
 * session. Returns SEAL_OPENED, SEAL_WRONG_ADDRESS, SEAL_REPLAYED or SEAL_FULL. */
[[nodiscard]] enum seal_reason sessions_admit(
	struct sessions *ss, const struct now *now, struct packet *pkt);

/* To be called for each challenge that is given out. */
void sessions_challenged(struct sessions *ss, uint64_t now_us);

/* Opens a session for the packet's sender, which has proven to be the server `id` by answering a
 * challenge issued at asked_us. Ends that server's previous session. Sets pkt->known, pkt->id and
 * pkt->sent_us. Returns false if the challenge is older than the end of an earlier session, or
 * memory runs out. */
bool sessions_add(struct sessions *ss, const struct now *now, struct packet *pkt,
	const struct addr *id, uint64_t asked_us);

void sessions_sample(
	struct sessions *ss, const struct now *now, const struct packet *pkt, uint64_t asked_us);

bool sessions_find(struct sessions *ss, const struct addr *id, uint64_t *start);

#endif
