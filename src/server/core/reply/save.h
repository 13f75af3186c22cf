/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * save: in the storage mode "sync", delays the reply to a change until the change is on the disk.
 * In the other modes these functions send the reply at once. state/pending_acks.h has the queue.
 */
#ifndef DHT_CORE_REPLY_SAVE_H
#define DHT_CORE_REPLY_SAVE_H

#include "core/reply/request.h"

/* Sends the DONE for changes that this lane applied, like done_carried_out(). In the mode "sync"
 * the DONE waits until they are on the disk, and reports a failure if they cannot be saved. */
enum stats_id done_when_saved(struct request *rq, struct writer *w, uint8_t count,
	uint64_t fingerprint, enum stats_id outcome);

/* Sends the reply to another server's STORE; in the mode "sync" once the records are on the disk.
 * Overwrites `statuses` if they cannot be saved. */
void stored_when_saved(struct peer_request *rq, uint64_t newer, uint8_t *statuses, size_t n);

/* Call this after a change that is answered later, so that the disk starts writing at once
 * (lane_hurries()). Pass the result to the reply as request.changed. Does nothing unless the mode
 * is "sync". */
struct save_point lane_save_point(struct lane *l, const struct now *now);

/* Whether the changes made up to `since` are on the disk or may still get there. If since->turn is
 * 0, this is about all changes so far. */
bool lane_may_save(const struct lane *l, const struct save_point *since);

/* Sends the queued replies whose wait for the disk is over, in at most `room` datagrams. Returns
 * the number of datagrams. */
size_t lane_release(
	struct lane *l, const struct now *now, struct mail *mail, struct outbox *out, size_t room);

/* When lane_release() is next due, in mono_us. */
uint64_t lane_release_us(const struct lane *l);

/* Whether replies are waiting for the disk. If so, call lane_tick() after each write to it. */
bool lane_has_pending_acks(const struct lane *l);

/* Whether a reply waits, or will wait, for a change that the checkpointer (checkpoint.h) has not
 * begun to write. The checkpointer should then start a batch. */
bool lane_hurries(const struct lane *l);

#endif
