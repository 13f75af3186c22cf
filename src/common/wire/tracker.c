/* SPDX-License-Identifier: BSD-2-Clause */
#include "wire/tracker.h"

#define PROTOCOL_ID UINT64_C(0x41727101980)

#define PEER_ID_LEN 20

/* The options of BEP 41 without a length byte. All others have one, and are skipped. */
enum option {
	END_OF_OPTIONS = 0,
	NO_OPERATION = 1,
};

/* Whether no BEP 41 option is truncated. None of them changes what this tracker does. */
static bool options_are_whole(struct reader *r)
{
	while (reader_left(r) > 0) {
		uint8_t option = read_u8(r);
		if (option == END_OF_OPTIONS)
			return true;
		if (option != NO_OPERATION)
			read_view(r, read_u8(r));
	}
	return !r->failed;
}

static enum tracker_fault decode_announce(struct reader *r, struct tracker_request *out)
{
	static const uint8_t no_ip[4];

	out->hashes = read_span(r, TRACKER_HASH_LEN);
	read_view(r, PEER_ID_LEN);
	uint64_t downloaded = read_u64(r);
	out->left = read_u64(r);
	uint64_t uploaded = read_u64(r);
	out->moved = downloaded != 0 || uploaded != 0;
	out->event = read_u32(r);
	const uint8_t *ip = read_view(r, sizeof(no_ip));
	read_u32(r); /* the client's key */
	out->want = (int32_t)read_u32(r);
	out->port = read_u16(r);
	if (r->failed)
		return TRACKER_BAD;
	if (memcmp(ip, no_ip, sizeof(no_ip)) != 0)
		out->ip = ip_from_v4(ip);
	return options_are_whole(r) ? TRACKER_GOOD : TRACKER_BAD;
}

/* Ignores a few extra bytes after the last hash. */
static enum tracker_fault decode_scrape(struct reader *r, struct tracker_request *out)
{
	size_t count = reader_left(r) / TRACKER_HASH_LEN;

	out->hashes = read_span(r, count * TRACKER_HASH_LEN);
	return count > 0 ? TRACKER_GOOD : TRACKER_BAD;
}

enum tracker_fault tracker_decode(struct span datagram, struct tracker_request *out)
{
	struct reader r = reader_of(datagram.p, datagram.len);
	const uint8_t *connection = read_view(&r, TRACKER_CONNECTION_LEN);

	*out = (struct tracker_request){.connection = connection, .action = read_u32(&r)};
	out->transaction = read_u32(&r);
	if (r.failed)
		return TRACKER_FOREIGN;
	switch (out->action) {
	case TRACKER_CONNECT:
		return load_be64(connection) == PROTOCOL_ID ? TRACKER_GOOD : TRACKER_FOREIGN;
	case TRACKER_ANNOUNCE: return decode_announce(&r, out);
	case TRACKER_SCRAPE: return decode_scrape(&r, out);
	default: return TRACKER_FOREIGN;
	}
}

void tracker_write_head(struct writer *w, enum tracker_action action, uint32_t transaction)
{
	write_u32(w, action);
	write_u32(w, transaction);
}
