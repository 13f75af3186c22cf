/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * How many bytes a request brings its source, for each type and length: without any proof of
 * address, from a trusted network, and with a cookie. The result is the table amplification.md
 * beside this file. DHT_GOLDEN=write writes it anew.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rig.h"

#define DATAGRAM  1232
#define PROVIDERS 80 /* more than a HAVE or a page has room for */
#define HASHES    255

/* The fields of a request before its hashes, and whether it has a list of them. */
static const struct shape {
	const char *name, *head;
	uint8_t type;
	bool extended, listed;
} shapes[] = {
	{"GET", "", MSG_GET, false, false},
	{"PUT", IP_7, MSG_PUT, false, false},
	{"WANT", "", MSG_WANT, false, false},
	{"EXIT", "", MSG_EXIT, false, false},
	{"LOOKUP", TXID "0000 00000000", MSG_LOOKUP, true, true},
	{"ANNOUNCE", TXID "0000003c 0000" IP_7, MSG_ANNOUNCE, true, true},
	{"WITHDRAW", TXID "0000" IP_8, MSG_WITHDRAW, true, true},
	{"WATCH", TXID "0000003c", MSG_WATCH, true, true},
	{"SEEN", TXID "00000001", MSG_SEEN, false, false},
	{"PING", TXID, MSG_PING, true, false},
	{"SERVERS", TXID, MSG_SERVERS, true, false},
};

/* The largest answers to one request. */
struct most {
	double ratio;
	size_t datagrams, bytes;
};

/* Appends short hashes that all have providers, as many as len and count allow. */
static size_t add_hashes(uint8_t *bytes, size_t used, size_t len, unsigned count)
{
	size_t at = used++;
	unsigned n = 0;

	while (n < count && used + 2 <= len) {
		bytes[used++] = 1;
		bytes[used++] = (uint8_t)n++;
	}
	bytes[at] = (uint8_t)n;
	return used;
}

/* Makes a request of exactly len bytes, with padding if it can have options, otherwise with zero
 * bytes at its end. Returns 0 when there is no such request. */
static size_t fill(const struct shape *s, uint8_t *bytes, size_t len, unsigned hashes)
{
	size_t used = MSG_HEADER_LEN + rig_unhex(s->head, bytes + MSG_HEADER_LEN, DATAGRAM);

	bytes[0] = s->type;
	if (s->listed)
		used = add_hashes(bytes, used, len, hashes);
	while (s->extended && used + 2 <= len) {
		size_t value = len - used - 2 < 255 ? len - used - 2 : 255;
		value -= len - used - 2 - value == 1;
		bytes[used++] = OPTION_PADDING;
		bytes[used++] = (uint8_t)value;
		memset(bytes + used, 0, value);
		used += value;
	}
	while (!s->extended && used < len)
		bytes[used++] = 0;
	store_be16(bytes + 1, (uint16_t)(len - MSG_HEADER_LEN));
	return used == len ? len : 0;
}

static void try(struct rig *r, const char *from, const uint8_t *request, size_t len, struct most *m)
{
	struct flow flow = rig_flow(from);
	size_t bytes = 0;

	rig_input(r, &flow, request, len);
	for (size_t i = 0; i < r->out.count; i++)
		bytes += r->out.items[i].len;
	if (r->out.count > m->datagrams)
		m->datagrams = r->out.count;
	if (bytes > m->bytes)
		m->bytes = bytes;
	if ((double)bytes / (double)len > m->ratio)
		m->ratio = (double)bytes / (double)len;
}

static void try_lengths(struct rig *r, const struct shape *s, const char *from, struct most *m)
{
	static const unsigned hashes[] = {1, 2, 16, HASHES};
	uint8_t request[2 * DATAGRAM];

	for (size_t len = MSG_HEADER_LEN; len <= DATAGRAM; len++)
		for (size_t i = 0; i < (s->listed ? countof(hashes) : 1); i++)
			if (fill(s, request, len, hashes[i]))
				try(r, from, request, len, m);
}

static void put_providers(struct rig *r)
{
	char hash[2 * HASH_MAX + 1];

	for (unsigned i = 0; i < HASHES; i++) {
		snprintf(hash, sizeof(hash), "%02x", i);
		rig_put_many(r, hash, 0, PROVIDERS);
	}
	for (size_t len = 2; len <= HASH_MAX; len++) {
		memset(hash, '0', 2 * len);
		hash[2 * len] = '\0';
		rig_put_many(r, hash, 0, PROVIDERS);
	}
}

/* Compares with the table in the source tree, or writes it. */
static void compare(const char *table)
{
	const char *folder = getenv("SRCDIR"), *write = getenv("DHT_GOLDEN");
	char path[4096], there[4096] = "";

	snprintf(path, sizeof(path), "%s/tests/unit/server/core/serve/amplification.md",
		folder ? folder : ".");
	FILE *f = fopen(path, write ? "w" : "r");
	assert_non_null(f);
	if (write)
		assert_int_equal(fwrite(table, 1, strlen(table), f), strlen(table));
	else
		there[fread(there, 1, sizeof(there) - 1, f)] = '\0';
	fclose(f);
	if (!write)
		assert_string_equal(there, table);
}

static void what_each_request_brings(void **state)
{
	struct rig *r = *state;
	char table[4096];
	size_t used = 0;

	put_providers(r);
	used += (size_t)snprintf(table, sizeof(table),
		"| request | unproven: bytes out for each in | trusted network: datagrams | bytes "
		"|\n"
		"| --- | --- | --- | --- |\n");
	for (size_t i = 0; i < countof(shapes); i++) {
		const struct shape *s = &shapes[i];
		struct most unproven = {}, trusted = {};
		try_lengths(r, s, STRANGER, &unproven);
		try_lengths(r, s, TRUSTED, &trusted);
		/* A HAVE has room for one address, or three times its request. */
		bool have = s->type == MSG_GET || s->type == MSG_WANT;
		assert_true(unproven.ratio <= (have ? 19.0 / 4 : 1));
		assert_true(unproven.datagrams <= 1 && trusted.datagrams <= 1);
		assert_true(trusted.bytes <= DATAGRAM);
		used += (size_t)snprintf(table + used, sizeof(table) - used,
			"| %s | %.2f | %zu | %zu |\n", s->name, unproven.ratio, trusted.datagrams,
			trusted.bytes);
	}
	compare(table);
}

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(what_each_request_brings, rig_setup, rig_teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
