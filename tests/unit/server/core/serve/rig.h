/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rig: one server under the test's control.
 *
 * Datagrams go in and come out as hexadecimal text, so that a test compares bytes and does not rely
 * on our encoder. For each datagram that comes in, the rig checks what must always hold. The server
 * counts it exactly once and sends at most LANE_OUT_MAX datagrams. All of them are answers, and go
 * back to the source. A source that has not proved its address gets one datagram at most, and no
 * more bytes than allowed.
 */
#ifndef DHT_TESTS_UNIT_CORE_RIG_H
#define DHT_TESTS_UNIT_CORE_RIG_H

#include "core/serve/server.h"

#include "unit/unit.h"

#define RIG_DATAGRAM 1232

/* Sources. TRUSTED is in clients.trusted, STRANGER and OTHER are not, LOCAL is this machine. */
#define LOCAL    "127.0.0.1:1000"
#define TRUSTED  "10.0.0.1:1000"
#define STRANGER "192.0.2.1:1000"
#define OTHER    "192.0.2.2:2000"

/* 00 11 … 77, the transaction id of most extended messages. */
#define TXID "0011223344556677"

/* 192.0.2.7 as an IP in a message, and ::. */
#define IP_7    "00000000000000000000ffffc0000207"
#define IP_8    "00000000000000000000ffffc0000208"
#define IP_NONE "00000000000000000000000000000000"

struct rig {
	struct prefix allow[2], trusted[2];
	struct policy policy;
	struct server *server;
	struct lane *lane;
	struct now now;
	struct outgoing items[LANE_OUT_MAX];
	uint8_t bytes[LANE_OUT_MAX * MSG_DATAGRAM_MAX];
	struct outbox out;
	enum lane_verdict verdict;
	struct span password;
};

/* A server with one lane and a policy that allows everything. */
struct rig *rig_new(void);

/* Starts the server anew, with the policy that the rig has now. */
void rig_restart(struct rig *r, uint32_t lanes);
void rig_free(struct rig *r);

/* For cmocka: *state is the rig. */
int rig_setup(void **state);
int rig_teardown(void **state);

/* Reads hexadecimal text and ignores spaces; returns the number of bytes. */
size_t rig_unhex(const char *text, uint8_t *bytes, size_t size);

/* text: an address with its port. */
struct flow rig_flow(const char *text);
struct ip rig_ip(const char *text);

/* Gives the server one datagram; returns the number of datagrams that came out. */
size_t rig_input(struct rig *r, const struct flow *flow, const uint8_t *bytes, size_t len);
size_t rig_send(struct rig *r, const char *from, const char *hex);

/* Appends the cookie of a CHALLENGE to a request of len bytes; returns its new length. */
size_t rig_add_cookie(uint8_t *bytes, size_t len, const uint8_t cookie[static MSG_COOKIE_LEN]);

/* Like rig_send(), but also checks what comes out: this one datagram, or none for NULL. */
void rig_expect(struct rig *r, const char *from, const char *hex, const char *answer);

/* Checks that item i of the outbox has these bytes and goes to this address. */
void rig_check_item(const struct rig *r, size_t i, const char *to, const char *hex);

/* Decodes item i of the outbox. */
struct msg rig_answer(const struct rig *r, size_t i);

/* Lets time pass and calls the server's tick; returns the number of datagrams that came out. */
size_t rig_tick(struct rig *r, uint64_t after_ms);

uint64_t rig_stat(const struct rig *r, enum stats_id id);

/* The sum of all counters that say what became of a datagram. */
uint64_t rig_counted(const struct rig *r);

/* PUTs the addresses 10.1.x.y under a hash, for the numbers first to first + n - 1. */
void rig_put_many(struct rig *r, const char *hash, unsigned first, unsigned n);

#endif
