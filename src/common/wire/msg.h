/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * msg: converts the messages of PROTOCOL.md between bytes and structs.
 *
 *     TYPE u8 | LENGTH u16 | DATA (LENGTH bytes)         one message is one datagram
 *
 * msg_decode() takes any bytes, and gives a message or the reason why they are none. It copies
 * numbers and addresses. Hashes, lists, options and texts stay in the datagram, and the message
 * points to them (a view): so decoding allocates nothing, and a message is valid as long as the
 * datagram's bytes are. Decoding also checks the items of every list, so the iterators in list.h
 * cannot fail. encode(decode(x)) = x for every x that decodes.
 *
 * A table has a row for each type, with its name, plane and role (msg_type_of()) and the fields of
 * its body, which are read and written by the same description (fields.h).
 */
#ifndef DHT_WIRE_MSG_H
#define DHT_WIRE_MSG_H

#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "base/cursor.h"

#define MSG_HEADER_LEN       3
#define MSG_TXID_LEN         8
#define MSG_DATAGRAM_MAX     65507 /* the most that IPv4 can carry */
#define MSG_DATAGRAM_DEFAULT 1232  /* what every IPv6 path can carry */
#define MSG_COOKIE_LEN       16
#define MSG_PROVIDER_LEN     22
#define MSG_SECTION_LEN      11 /* a PROVIDERS section without its providers */
#define MSG_SERVER_LEN       18 /* a server in SERVER_LIST */
#define MSG_PROTOCOL_VERSION 2

/* How long a server recognises repeats of a request. A client gives up long before that, and the
 * network does not keep a datagram for longer. */
#define MSG_REPEAT_WINDOW_MS 60000

enum msg_type : uint8_t {
	MSG_GET = 0,
	MSG_PUT = 1,
	MSG_WANT = 2,
	MSG_HAVE = 3,
	MSG_EXIT = 4,
	MSG_NEW = 5,
	MSG_DECO = 6,
	MSG_KEEP_ALIVE = 7,
	MSG_YES = 8,
	MSG_NEW_SERV = 9,
	MSG_LOOKUP = 16,
	MSG_PROVIDERS = 17,
	MSG_ANNOUNCE = 18,
	MSG_WITHDRAW = 19,
	MSG_DONE = 20,
	MSG_ERROR = 21,
	MSG_WATCH = 22,
	MSG_EVENT = 23,
	MSG_SEEN = 24,
	MSG_CHALLENGE = 25,
	MSG_PING = 26,
	MSG_PONG = 27,
	MSG_SERVERS = 28,
	MSG_SERVER_LIST = 29,
	MSG_TYPE_COUNT = 30, /* one more than the highest type */
};

/* Whether it is one of the original protocol's messages between servers. */
static inline bool msg_is_between_servers(uint8_t type)
{
	return type >= MSG_NEW && type <= MSG_NEW_SERV;
}

/* STATUS in DONE. */
enum msg_status {
	STATUS_STORED = 0,
	STATUS_BELOW_QUORUM = 1,
	STATUS_REFUSED = 2,
	STATUS_FULL = 3,
	STATUS_NOT_IN_TIME = 4,
};

/* CODE in ERROR. */
enum msg_error_code {
	ERROR_MALFORMED = 1,
	ERROR_UNKNOWN_OPTION = 2,
	ERROR_REFUSED = 3,
	ERROR_AUTH_NEEDED = 4,
	ERROR_AUTH_FAILED = 5,
	ERROR_RATE_LIMITED = 6,
	ERROR_SHUTTING_DOWN = 7,
};

/* KIND in EVENT. */
enum msg_event_kind : uint8_t {
	EVENT_APPEARED = 1,
	EVENT_WITHDRAWN = 2,
	EVENT_EXPIRED = 3,
};

/* PROVIDER: 22 bytes. */
struct provider {
	struct ip ip;
	uint16_t port;  /* 0: none was given */
	uint32_t ttl_s; /* time left */
};

/* HASHES: count × (HLEN u8, HASH), as they follow COUNT in the datagram. */
struct hash_list {
	uint8_t count;
	struct span items;
};

struct msg_put {
	struct ip ip;
	struct span hash;
};

struct msg_have {
	struct span ips; /* a multiple of 16 bytes */
};

struct msg_server { /* NEW, NEW_SERV */
	struct ip ip;
	bool has_port;
	uint16_t port;
};

struct msg_lookup {
	uint16_t max; /* the most providers per hash; 0: the server's choice */
	uint32_t cursor;
	struct hash_list hashes;
	struct span options;
};

struct msg_announce {
	uint32_t ttl_s; /* 0: the server's default */
	uint16_t port;
	struct ip ip; /* all zero: the source address, or over loopback the server's */
	struct hash_list hashes;
	struct span options;
};

struct msg_withdraw {
	uint16_t port;
	struct ip ip;
	struct hash_list hashes;
	struct span options;
};

struct msg_done {
	uint32_t ttl_s;
	struct span statuses; /* one status byte for each hash, 1 to 255 of them */
	bool has_ip;          /* for a request with OPTION_ADDRESS */
	struct ip ip;         /* the address that was announced or withdrawn */
};

struct msg_error {
	uint16_t code;
	struct span text; /* UTF-8, checked */
};

struct msg_watch {
	uint32_t duration_s; /* 0: stop */
	struct hash_list hashes;
	struct span options;
};

struct msg_event {
	uint32_t seq;
	uint8_t kind;
	struct span hash;
	struct provider provider;
};

struct msg {
	uint8_t type;               /* enum msg_type */
	uint8_t txid[MSG_TXID_LEN]; /* extended messages only */
	union {
		struct {
			struct span hash;
		} get, want;
		struct msg_put put;
		struct msg_have have;
		struct {
			struct span password;
		} exit;
		struct msg_server new_server, new_serv;
		struct {
			uint8_t answer; /* 0: request, 1: reply */
		} keep_alive;
		struct msg_lookup lookup;
		struct {
			struct span sections; /* at least one; see section_next() */
		} providers;
		struct msg_announce announce;
		struct msg_withdraw withdraw;
		struct msg_done done;
		struct msg_error error;
		struct msg_watch watch;
		struct msg_event event;
		struct {
			uint32_t seq;
		} seen;
		struct {
			uint8_t cookie[MSG_COOKIE_LEN];
		} challenge;
		struct {
			struct span options;
		} ping, servers;
		struct {
			uint8_t version;
			uint16_t members;
			uint32_t uptime_s;
			struct span name; /* UTF-8, checked */
		} pong;
		struct {
			struct span servers; /* a multiple of 18 bytes: IP, client PORT u16 */
		} server_list;
	};
};

enum msg_plane {
	PLANE_CLIENT = 1,
	PLANE_PEER = 2,
	PLANE_KEEP_ALIVE = 4,
};

struct msg_type_info {
	const char *name; /* "GET" */
	uint8_t planes;   /* enum msg_plane, or-ed */
	bool to_server;   /* a server acts on it; false: it goes to clients */
	bool has_txid;    /* an extended message: DATA starts with TXID */
};

/* Describes a message type. Returns NULL for an unknown type. */
const struct msg_type_info *msg_type_of(uint8_t type);

/* Why a datagram is invalid, in the order of the checks, cheapest first. */
enum msg_reason {
	MSG_GOOD = 0,
	MSG_SHORT,        /* fewer bytes than a header */
	MSG_LENGTH,       /* LENGTH is not the size of the rest */
	MSG_UNKNOWN_TYPE, /* no such type, or not allowed on this port */
	MSG_MALFORMED,    /* DATA does not parse as its type */
};

/* Decodes one datagram. `plane` is the kind of port that it came in on: client, peer or keep-alive.
 * *out points into the bytes. When a message with a transaction id is MSG_MALFORMED, out->type is
 * set, and so is out->txid if *has_txid_out: the server can then answer with an ERROR. */
[[nodiscard]] enum msg_reason msg_decode(const uint8_t *bytes, size_t len, enum msg_plane plane,
	struct msg *out, bool *has_txid_out);

/* Writes m as one datagram. Returns its size; DHT_ESPACE when it does not fit size (or LENGTH);
 * DHT_EINVAL for a message that could not be decoded again (a hash of 0 bytes, …). */
int msg_encode(const struct msg *m, uint8_t *to, size_t size);

/* Builds a datagram in place, when its parts are not all known at the start:
 *
 *     struct writer w = build_start(buf, size, MSG_PROVIDERS, txid);
 *     … write_… (&w, …)
 *     int len = build_finish(&w);
 *
 * build_start() writes the header, whose LENGTH is still open, and the transaction id unless txid
 * is NULL. build_finish() fills in LENGTH, and returns the datagram's size or DHT_ESPACE. It may be
 * called again after more was written. */
struct writer build_start(uint8_t *to, size_t size, enum msg_type type, const uint8_t *txid);
int build_finish(struct writer *w);

#endif
