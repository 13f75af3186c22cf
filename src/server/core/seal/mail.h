/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * mail: batches messages to other servers into datagrams. A datagram that can hold several messages
 * is an *envelope* (seal.h).
 *
 *     mail_put(m, to, message)   ─▶ envelope to `to`, as long as the messages are for the same flow
 *                                   and fit ─▶ sealed ─▶ outbox
 *
 * A struct mail belongs to one thread, for one call into the core: it is begun, filled and flushed.
 * Consecutive messages for the same flow (the same remote and socket) share one datagram. Without
 * keys, each base message is sent in a datagram of its own without an envelope, as in the original
 * protocol, unless the caller asks for an envelope.
 *
 * It never makes more datagrams than the caller allows or than fit into the outbox. At that limit
 * mail_room() returns 0, and mail_put() drops the message and counts it. A message that is too
 * large for any envelope is dropped in the same way. An envelope takes its place in the outbox with
 * its first message, so other code may push datagrams meanwhile. Nothing is kept between two calls.
 */
#ifndef DHT_CORE_SEAL_MAIL_H
#define DHT_CORE_SEAL_MAIL_H

#include "core/io/flow.h"
#include "core/io/outbox.h"
#include "core/seal/seal.h"
#include "core/io/stats.h"

struct mail {
	struct seal *seal;
	struct seal_stream *stream;
	struct stats *stats;
	const struct now *now;
	struct outbox *out;
	size_t datagram_max;
	size_t left;     /* datagrams that may still be made */
	size_t item;     /* outbox index of the datagram that is being filled */
	struct writer w; /* writes into that datagram; w.start is NULL if there is none */
};

/* Begins a batch of at most `left` datagrams. datagram_max must not exceed the outbox's. */
struct mail mail_begin(struct seal *seal, struct seal_stream *stream, struct stats *stats,
	const struct now *now, struct outbox *out, size_t datagram_max, size_t left);

/* How many datagrams may still be made. */
static inline size_t mail_room(const struct mail *m)
{
	size_t room = m->out->capacity - m->out->count;

	return m->left < room ? m->left : room;
}

/* Appends an internal message. Returns false if no datagram is left; the message is then dropped
 * and counted. */
bool mail_put(struct mail *m, const struct flow *flow, const struct peer_msg *msg);

/* Appends a message of the base protocol. In a cluster without keys it is sent as a plain datagram
 * of its own, unless in_envelope is set. Returns false if no datagram is left; the message is then
 * dropped and counted. */
bool mail_put_base(
	struct mail *m, const struct flow *flow, const struct msg *msg, bool in_envelope);

/* Returns how many bytes of messages still fit into the datagram that is being filled, if it has
 * this destination, or else into a new one. For callers that fill a datagram with a list. 0: no
 * datagram is left. */
size_t mail_fits(const struct mail *m, const struct flow *flow);

/* The most bytes of messages that an envelope can hold. */
static inline size_t mail_inside(const struct mail *m)
{
	return m->datagram_max - SEAL_OVERHEAD;
}

/* Finishes and encrypts the datagram that is being filled, if any. Must be the last call on m. */
void mail_flush(struct mail *m);

#endif
