/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Fuzz target: a server as a tracker, fed with datagrams of BitTorrent clients.
 *
 *     step = OP u8, LEN u8, a datagram of LEN bytes from source OP % 4
 *            OP 0x80 and above: the source's good connection id replaces the first 8 bytes
 *
 * Whatever comes in, there is at most one answer. It goes to the sender, is one of BEP 15 and has
 * the transaction of the request. A sender that has no good connection id gets no more bytes than
 * it sent, and changes nothing.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/serve/server.h"
#include "wire/tracker.h"

#include "fuzz.h"
#include "../unit/server/core/table/table_check.h"

#define SOURCES     4
#define DATAGRAM    600
#define CHECK_EVERY 64
#define SERVER_LIFE 4096 /* inputs for one server */

struct fuzz {
	struct prefix allow[2], trusted;
	struct policy policy;
	struct server *server;
	struct lane *lane;
	struct now now;
	struct outgoing items[LANE_OUT_MAX];
	uint8_t bytes[LANE_OUT_MAX * DATAGRAM];
	struct outbox out;
	uint8_t connection[SOURCES][TRACKER_CONNECTION_LEN];
};

static struct flow source(unsigned n)
{
	static const char *const texts[SOURCES] = {
		"10.0.0.1:1", "192.0.2.1:2", "[2001:db8::1]:3", "224.0.0.1:4"};
	struct flow flow = {.socket = FLOW_TRACKER};
	int err = addr_parse(texts[n], 0, &flow.remote);

	assert(err == 0);
	(void)err;
	return flow;
}

static void input(struct fuzz *f, unsigned from, const uint8_t *data, size_t len, bool proven)
{
	struct flow flow = source(from);
	uint64_t before = table_usage(server_table(f->server)).records;
	uint8_t *bytes = malloc(len ? len : 1);

	assert(bytes);
	memcpy(bytes, data, len);
	f->out.count = 0;
	lane_tracker_input(f->lane, &f->now, &flow, bytes, len, &f->out);
	assert(f->out.count <= 1);
	assert(proven || table_usage(server_table(f->server)).records == before);
	if (f->out.count == 1) {
		const uint8_t *answer = outbox_bytes(&f->out, 0);
		assert(addr_equal(&f->items[0].flow.remote, &flow.remote));
		assert(f->items[0].len >= 8 && load_be32(answer) <= TRACKER_ERROR);
		assert(memcmp(answer + 4, bytes + 12, 4) == 0);
		assert(proven || f->items[0].len <= len);
	}
	free(bytes);
}

static void connect_all(struct fuzz *f)
{
	static const uint8_t request[TRACKER_CONNECT_LEN] = {0, 0, 4, 0x17, 0x27, 0x10, 0x19, 0x80};

	for (unsigned n = 0; n < SOURCES; n++) {
		input(f, n, request, sizeof(request), false);
		if (f->out.count)
			memcpy(f->connection[n], outbox_bytes(&f->out, 0) + 8,
				TRACKER_CONNECTION_LEN);
	}
}

static struct fuzz *start(void)
{
	static const struct server_seed seed = {.secret = {1}, .connections = {2}, .random = 3};
	struct fuzz *f = calloc(1, sizeof(*f));
	int err;

	assert(f);
	err = prefix_parse("0.0.0.0/0", &f->allow[0]);
	err |= prefix_parse("::/0", &f->allow[1]);
	err |= prefix_parse("10.0.0.0/8", &f->trusted);
	assert(err == 0);
	(void)err;
	f->policy = (struct policy){
		.ttl_s = 60,
		.max_ttl_s = 120,
		.want_ttl_s = 30,
		.allow = f->allow,
		.allow_count = 2,
		.trusted = &f->trusted,
		.trusted_count = 1,
		.max_datagram = DATAGRAM,
		.name = "fuzz",
		.third_party_put = true,
		.tracker_interval_s = 1800,
		.tracker_ttl_s = 2700,
		.connection_life_s = 7200,
		.limits = {.max_providers_per_hash = 100, .max_records = 10000},
	};
	f->now = (struct now){.mono_us = 1000000, .wall_ms = UINT64_C(1750000000000)};
	f->out = (struct outbox){
		.items = f->items,
		.bytes = f->bytes,
		.capacity = LANE_OUT_MAX,
		.datagram_max = DATAGRAM,
	};
	f->server = server_new(&f->policy, &seed, 1, &f->now);
	assert(f->server);
	f->lane = server_lane(f->server, 0);
	connect_all(f);
	return f;
}

/* Runs one step. Returns how many bytes it used. */
static size_t step(struct fuzz *f, const uint8_t *data, size_t size)
{
	unsigned from = data[0] % SOURCES;
	size_t len = data[1] < size - 2 ? data[1] : size - 2;
	uint8_t bytes[UINT8_MAX];
	bool connected = data[0] >= 0x80 && len >= TRACKER_CONNECTION_LEN;

	memcpy(bytes, data + 2, len);
	if (connected)
		memcpy(bytes, f->connection[from], TRACKER_CONNECTION_LEN);
	input(f, from, bytes, len, connected);
	return 2 + len;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct fuzz *f;
	static unsigned inputs;

	if (!f)
		f = start();
	for (size_t at = 0; at + 2 <= size;)
		at += step(f, data + at, size - at);
	if (inputs++ % CHECK_EVERY == 0)
		table_check(server_table(f->server));
	if (inputs % SERVER_LIFE == 0) {
		server_free(f->server);
		free(f);
		f = NULL;
	}
	return 0;
}
