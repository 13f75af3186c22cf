/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * tracker: the messages of BitTorrent's UDP trackers (BEP 15), with the options of BEP 41. Pure.
 *
 *     client                                 tracker
 *     TRACKER_CONNECT ─────────────────────▶           proves with the connection id that it
 *             ◀──────────────── CONNECTION, 8 bytes    receives at its address
 *     TRACKER_ANNOUNCE, CONNECTION ────────▶           I have this, or want it
 *             ◀── counts of seeders and leechers, peers
 *     TRACKER_SCRAPE, CONNECTION ──────────▶           how many have it?
 *             ◀───────── three counts for each hash
 *
 * All numbers are big-endian. Real clients send more bytes than a message has, and reject answers
 * that have more.
 */
#ifndef DHT_WIRE_TRACKER_H
#define DHT_WIRE_TRACKER_H

#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "base/cursor.h"

#define TRACKER_HASH_LEN       20
#define TRACKER_CONNECTION_LEN 8
#define TRACKER_CONNECT_LEN    16
#define TRACKER_ANNOUNCE_LEN   98
#define TRACKER_SCRAPE_LEN     16 /* without the hashes that follow */
#define TRACKER_COUNTS_LEN     12 /* for each hash in the answer to a scrape */
#define TRACKER_PEER_MAX       18 /* a peer with an IPv6 address */

/* The BitTorrent client Transmission scrapes 100 hashes at once, in 2016 bytes. */
#define TRACKER_DATAGRAM_MAX 2048
#define TRACKER_SCRAPE_MAX   100

/* A completed download is stored as a provider of the torrent's hash with this byte appended. */
#define TRACKER_COMPLETED_TAG 'c'

enum tracker_action : uint8_t {
	TRACKER_CONNECT = 0,
	TRACKER_ANNOUNCE = 1,
	TRACKER_SCRAPE = 2,
	TRACKER_ERROR = 3, /* in answers only */
};

enum tracker_event {
	TRACKER_NO_EVENT = 0,
	TRACKER_COMPLETED = 1,
	TRACKER_STARTED = 2,
	TRACKER_STOPPED = 3,
};

struct tracker_request {
	uint32_t action;           /* enum tracker_action */
	uint32_t transaction;      /* the answer repeats it */
	const uint8_t *connection; /* TRACKER_CONNECTION_LEN bytes; not in a CONNECT */
	struct span hashes;        /* an ANNOUNCE has one, a SCRAPE any number */
	/* Only for an ANNOUNCE: */
	uint64_t left;  /* bytes that the client still lacks; 0 also if it does not know the size */
	bool moved;     /* it has downloaded or uploaded something since it started */
	uint32_t event; /* enum tracker_event, or another number */
	/* the address that the client claims; unspecified: use the source address */
	struct ip ip;
	int32_t want; /* how many peers to return; negative: the tracker's choice */
	uint16_t port;
};

enum tracker_fault {
	TRACKER_GOOD,
	TRACKER_FOREIGN, /* not a tracker message: do not answer */
	TRACKER_BAD,     /* a known action, but a malformed body */
};

/* Decodes a datagram. *out points into its bytes. */
[[nodiscard]] enum tracker_fault tracker_decode(struct span datagram, struct tracker_request *out);

/* Begins an answer to this request. */
void tracker_write_head(struct writer *w, enum tracker_action action, uint32_t transaction);

/* Whether the providers of this hash are completed downloads. */
static inline bool tracker_is_completed(struct span hash)
{
	return hash.len == TRACKER_HASH_LEN + 1 &&
	       hash.p[TRACKER_HASH_LEN] == TRACKER_COMPLETED_TAG;
}

static inline size_t tracker_peer_len(bool v4)
{
	return v4 ? 6 : TRACKER_PEER_MAX;
}

/* Appends a peer, in the 6 or 18 bytes of its address family. */
static inline void tracker_write_peer(struct writer *w, bool v4, const struct ip *ip, uint16_t port)
{
	size_t ip_len = tracker_peer_len(v4) - 2;
	uint8_t *to = write_room(w, ip_len + 2);

	if (!to)
		return;
	memcpy(to, ip->b + sizeof(ip->b) - ip_len, ip_len);
	store_be16(to + ip_len, port);
}

#endif
