/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/seal/envelope.h"

static enum stats_id counter_of(enum seal_reason reason)
{
	static const enum stats_id counters[] = {
		[SEAL_NOT_ENVELOPE] = STATS_PEER_NOT_ENVELOPE,
		[SEAL_BAD_LENGTH] = STATS_PEER_LENGTH,
		[SEAL_IN_CLEAR] = STATS_PEER_IN_CLEAR,
		[SEAL_UNKNOWN_KEY] = STATS_PEER_UNKNOWN_KEY,
		[SEAL_FORGED] = STATS_PEER_FORGED,
		[SEAL_REPLAYED] = STATS_PEER_REPLAYED,
		[SEAL_WRONG_ADDRESS] = STATS_PEER_WRONG_ADDRESS,
		[SEAL_OWN] = STATS_PEER_OWN,
		[SEAL_FULL] = STATS_PEER_FULL,
	};

	return counters[reason];
}

/* The handshake: replies to each challenge (PROVE) in the packet, and verifies each PROOF. Returns
 * whether there was a PROOF. */
static bool shake_hands(struct seal *s, const struct now *now, const struct flow *flow,
	struct mail *mail, struct packet *pkt)
{
	struct span rest = pkt->messages, message;
	struct peer_msg m;
	bool proof_seen = false;

	while (peer_next(&rest, &message)) {
		uint8_t type = message.p[0];
		if ((type != PEER_PROVE && type != PEER_PROOF) ||
			peer_decode(message, &m) != MSG_GOOD)
			continue;
		if (type == PEER_PROVE) {
			m = (struct peer_msg){
				.type = PEER_PROOF, .proof = seal_proof_of(s, &m.prove)};
			mail_put(mail, flow, &m);
			continue;
		}
		proof_seen = true;
		if (!seal_proven(s, now, pkt, &m.proof))
			stats_inc(mail->stats, STATS_PEER_BAD_PROOF);
	}
	return proof_seen;
}

bool envelope_open(struct seal *s, const struct now *now, const struct flow *flow, uint8_t *bytes,
	size_t len, struct mail *mail, struct packet *out)
{
	enum seal_reason reason = seal_open(s, now, &flow->remote, bytes, len, out);

	if (reason != SEAL_OPENED) {
		stats_inc(mail->stats, counter_of(reason));
		return false;
	}
	bool proof_seen = shake_hands(s, now, flow, mail, out);
	if (!out->known && !proof_seen) {
		struct peer_msg m = {.type = PEER_PROVE};
		seal_prove(s, now, out, &m.prove);
		if (mail_put(mail, flow, &m))
			stats_inc(mail->stats, STATS_CLUSTER_CHALLENGES);
	}
	stats_inc(mail->stats, out->known ? STATS_CLUSTER_ENVELOPES : STATS_PEER_UNPROVEN);
	return out->known;
}
