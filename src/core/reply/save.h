/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * save: in the storage mode "sync", delays the reply to a change until the change is on the disk.
 * In the other modes these functions send the reply at once. state/pending_acks.h has the queue.
 */
#ifndef DHT_CORE_REPLY_SAVE_H
#define DHT_CORE_REPLY_SAVE_H

#include "core/reply/request.h"

/* done_carried_out() for changes that this lane has made itself. In a server that saves before it
 * acknowledges, the DONE waits until they are on the disk; if they cannot be saved, it says so. */
enum stats_id done_when_saved(struct request *rq, struct writer *w, uint8_t count,
	uint64_t fingerprint, enum stats_id outcome);

/* Sends the answer to a STORE in the same way. Changes statuses if the records cannot be saved. */
void stored_when_saved(struct peer_request *rq, uint64_t newer, uint8_t *statuses, size_t n);

/* Call this after a change whose answer comes later: the change is to be written from now on
 * (lane_hurries()). The answer needs the result as request.changed. Does nothing where no answer
 * waits for the disk. */
struct save_point lane_save_point(struct lane *l, const struct now *now);

/* Whether changes made up to `since` are on the disk or may still get there; since->turn 0: up to
 * now. */
bool lane_may_save(const struct lane *l, const struct save_point *since);

/* Sends the answers that need not wait for the disk any longer, up to room datagrams; gives how
 * many that were. */
size_t lane_release(
	struct lane *l, const struct now *now, struct mail *mail, struct outbox *out, size_t room);

/* When lane_release() is next due, in mono_us. */
uint64_t lane_release_us(const struct lane *l);

/* Whether answers wait for the disk: then call lane_tick() after each write to it. */
bool lane_has_pending_acks(const struct lane *l);

/* Whether an answer waits, or will wait, for a change that no batch has yet: the checkpointer
 * (checkpoint.h) should begin one. */
bool lane_hurries(const struct lane *l);

#endif
