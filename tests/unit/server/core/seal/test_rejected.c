/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/seal/rejected.h"

#include "seal_rig.h"

static struct addr from(uint8_t number, uint16_t port)
{
	uint8_t v4[] = {192, 0, 2, number};

	return (struct addr){ip_from_v4(v4), port};
}

static void note(struct rejected *s, uint8_t number, uint16_t port, uint8_t key_id, uint64_t now)
{
	struct addr a = from(number, port);

	rejected_note(s, &a,
		&(struct rejected_sender){.fault = REJECTED_UNKNOWN_KEY, .key_id = key_id}, now);
}

static void one_is_told_by_ip_key_and_fault(void **)
{
	struct rejected_sender list[REJECTED_MAX];
	struct rejected s = {};
	struct addr a = from(1, 8471);

	assert_int_equal(rejected_list(&s, list), 0);
	note(&s, 1, 8471, 0x3f, 100);
	note(&s, 1, 8472, 0x3f, 200);
	note(&s, 1, 8471, 0x40, 250);
	note(&s, 2, 8471, 0x3f, 300);
	rejected_note(
		&s, &a, &(struct rejected_sender){.fault = REJECTED_FORGED, .key_id = 0x3f}, 400);
	assert_int_equal(rejected_list(&s, list), 4);
	assert_int_equal(list[0].fault, REJECTED_FORGED);
	assert_int_equal(list[1].last_ms, 300);
	assert_int_equal(list[2].key_id, 0x40);
	assert_true(ip_equal(&list[3].ip, &a.ip));
	assert_int_equal(list[3].port, 8472);
	assert_int_equal(list[3].count, 2);
	assert_int_equal(list[3].last_ms, 200);
	assert_int_equal(list[3].key_id, 0x3f);
}

static void the_quietest_makes_place(void **)
{
	struct rejected_sender list[REJECTED_MAX];
	struct rejected s = {};

	for (uint8_t i = 0; i < REJECTED_MAX; i++)
		note(&s, i, 8471, 1, 100 + i);
	note(&s, 0, 8471, 1, 200);
	note(&s, 99, 8471, 1, 201);
	assert_int_equal(rejected_list(&s, list), REJECTED_MAX);
	assert_int_equal(list[0].ip.b[15], 99);
	assert_int_equal(list[0].count, 1);
	assert_int_equal(list[1].ip.b[15], 0);
	assert_int_equal(list[1].count, 2);
	for (size_t i = 2; i < REJECTED_MAX; i++)
		assert_int_not_equal(list[i].ip.b[15], 1);
}

/* The first one may be noted at time 0, and still counts as an entry. */
static void free_places_go_first(void **)
{
	struct rejected_sender list[REJECTED_MAX];
	struct rejected s = {};

	for (uint8_t i = 0; i < REJECTED_MAX; i++)
		note(&s, i, 8471, 1, 0);
	assert_int_equal(rejected_list(&s, list), REJECTED_MAX);
}

static void expect_count(struct rejected *s, size_t want)
{
	struct rejected_sender list[REJECTED_MAX];

	assert_int_equal(rejected_list(s, list), want);
}

static void what_was_put_right_is_forgotten(void **)
{
	struct rejected s = {};
	struct addr same = from(1, 8472), other = from(1, 8471);

	note(&s, 1, 8472, 0x3f, 100);
	note(&s, 1, 8472, 0x40, 100);
	note(&s, 2, 8472, 0x3f, 100);
	/* Another server may use that port. */
	rejected_is_right(&s, &other, false);
	expect_count(&s, 3);
	rejected_is_right(&s, &same, false);
	expect_count(&s, 1);
	note(&s, 1, 8472, 0x3f, 200);
	rejected_is_right(&s, &other, true);
	expect_count(&s, 1);
	rejected_note(&s, &other,
		&(struct rejected_sender){.fault = REJECTED_IN_CLEAR, .key_id = 0}, 200);
	rejected_key_changed(&s, 0x40);
	rejected_key_changed(&s, 0);
	expect_count(&s, 2);
	rejected_key_changed(&s, 0x3f);
	expect_count(&s, 1);
}

static void expect_one(struct side *x, enum rejected_fault fault, uint8_t key_id)
{
	struct rejected_sender list[REJECTED_MAX];

	assert_int_equal(rejected_list(seal_rejected(x->seal), list), 1);
	assert_int_equal(list[0].fault, fault);
	assert_int_equal(list[0].key_id, key_id);
	assert_int_equal(list[0].last_ms, now_mono_ms(&x->now));
}

static void what_a_seal_cannot_open_is_noted(void **)
{
	struct side ours, theirs, clear;
	struct packet pkt;

	side_init(&ours, 1, "k");
	side_init(&theirs, 2, "l");
	side_init(&clear, 3, "");
	struct posted p = side_send(&theirs);
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_UNKNOWN_KEY);
	expect_one(&ours, REJECTED_UNKNOWN_KEY, theirs.keys.key[0].id);
	assert_int_equal(side_open(&clear, &p, &pkt), SEAL_IN_CLEAR);
	expect_one(&clear, REJECTED_SEALED, theirs.keys.key[0].id);
	side_restart(&ours);
	p = side_send(&clear);
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_IN_CLEAR);
	expect_one(&ours, REJECTED_IN_CLEAR, 0);
	side_restart(&theirs);
	p = side_send(&ours);
	p.bytes[3] = theirs.keys.key[0].id;
	assert_int_equal(side_open(&theirs, &p, &pkt), SEAL_FORGED);
	expect_one(&theirs, REJECTED_FORGED, theirs.keys.key[0].id);
	side_fini(&ours);
	side_fini(&theirs);
	side_fini(&clear);
}

/* The fault is put right by a new key here, by a new key at the other server, or by its restart. */
static void a_seal_forgets_what_it_can_open(void **)
{
	struct side ours, theirs;
	struct seal_keys own;
	struct packet pkt;

	side_init(&ours, 1, "k");
	side_init(&theirs, 2, "l");
	struct rejected *noted = seal_rejected(ours.seal);
	own = theirs.keys;
	struct posted p = side_send(&theirs);
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_UNKNOWN_KEY);
	seal_set_keys(ours.seal, &own);
	expect_count(noted, 0);
	seal_set_keys(ours.seal, &ours.keys);
	p = side_send(&theirs);
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_UNKNOWN_KEY);
	seal_set_keys(theirs.seal, &ours.keys);
	expect_count(noted, 1);
	p = side_send(&theirs);
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_OPENED);
	expect_count(noted, 0);
	seal_set_keys(theirs.seal, &own);
	p = side_send(&theirs);
	p.from.port = 40000; /* from the start that is about to end */
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_UNKNOWN_KEY);
	theirs.keys = ours.keys;
	side_restart(&theirs);
	side_meet(&ours, &theirs);
	expect_count(noted, 0);
	side_fini(&ours);
	side_fini(&theirs);
}

static void bare_messages_are_noted_and_rubbish_is_not(void **)
{
	static const uint8_t bytes[] = {MSG_NEW, 0, 0};
	struct posted p = {.len = sizeof(bytes)};
	struct rejected_sender list[REJECTED_MAX];
	struct side ours;
	struct packet pkt;

	side_init(&ours, 1, "k");
	p.from = from(7, 8471);
	p.bytes[0] = 200;
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_NOT_ENVELOPE);
	p.bytes[0] = PEER_SEALED;
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_BAD_LENGTH);
	assert_int_equal(rejected_list(seal_rejected(ours.seal), list), 0);
	memcpy(p.bytes, bytes, sizeof(bytes));
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_IN_CLEAR);
	expect_one(&ours, REJECTED_IN_CLEAR, 0);
	side_fini(&ours);
}

/* The server has the key, but its address is translated: it sends from another one than it
 * names. */
static void who_is_translated_is_noted_until_it_is_right(void **)
{
	struct rejected_sender list[REJECTED_MAX];
	struct side inner, ours;

	side_init(&ours, 1, "k");
	side_init(&inner, 2, "k");
	struct ip says = inner.id.ip;
	inner.id.ip = from(7, 0).ip;
	assert_false(side_prove(&inner, &ours));
	assert_int_equal(rejected_list(seal_rejected(ours.seal), list), 1);
	assert_int_equal(list[0].fault, REJECTED_ELSEWHERE);
	assert_true(ip_equal(&list[0].ip, &inner.id.ip));
	assert_true(ip_equal(&list[0].says, &says));
	/* Neither an envelope that can be opened nor a new key here puts this right. */
	struct posted p = side_send(&inner);
	struct packet pkt;
	assert_int_equal(side_open(&ours, &p, &pkt), SEAL_OPENED);
	rejected_key_changed(seal_rejected(ours.seal), 0);
	assert_int_equal(rejected_list(seal_rejected(ours.seal), list), 1);
	rejected_is_right(seal_rejected(ours.seal), &inner.id, true);
	assert_int_equal(rejected_list(seal_rejected(ours.seal), list), 0);
	side_fini(&inner);
	side_fini(&ours);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_is_told_by_ip_key_and_fault),
		cmocka_unit_test(the_quietest_makes_place),
		cmocka_unit_test(free_places_go_first),
		cmocka_unit_test(what_was_put_right_is_forgotten),
		cmocka_unit_test(a_seal_forgets_what_it_can_open),
		cmocka_unit_test(what_a_seal_cannot_open_is_noted),
		cmocka_unit_test(who_is_translated_is_noted_until_it_is_right),
		cmocka_unit_test(bare_messages_are_noted_and_rubbish_is_not),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
