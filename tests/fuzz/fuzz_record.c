/* SPDX-License-Identifier: BSD-2-Clause */
/* A channel's records, labels and grants, and the messages that carry them. Only what was signed is
 * accepted. */
#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "base/hex.h"
#include "fuzz.h"
#include "share/channel/history.h"
#include "share/channel/message.h"

/* A fuzzer cannot sign, so the input is also laid over a record that is signed here. */
static void change_record(const struct channel *c, const uint8_t secret[static 64], bool is_staged,
	const uint8_t *data, size_t size)
{
	struct record own = {.sequence = 7, .is_staged = is_staged}, read;
	uint8_t bytes[RECORD_STAGED_LEN];

	record_sign(&own, c, secret);
	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = own.bytes[i] ^ (i < size ? data[i] : 0);
	assert(record_read(&read, c, bytes, record_len(&own)) ==
		(memcmp(bytes, own.bytes, record_len(&own)) == 0));
	assert(!record_read(&read, c, bytes, is_staged ? RECORD_LEN : RECORD_STAGED_LEN));
}

/* The same for a signer's record with its grant, and for the grant as a line of a history. */
static void change_grant(const struct channel *c, const uint8_t owner[static 64], bool is_staged,
	const uint8_t *data, size_t size)
{
	struct record own = {.sequence = 10007, .is_staged = is_staged, .grant.name = "ci"}, read;
	uint8_t secret[64], bytes[RECORD_STAGED_LEN + sizeof(struct grant)];
	size_t len = record_len(&own) + sizeof(own.grant);
	struct history h = {.records[0].sequence = 10000, .count = 1};
	char line[GRANT_LINE];
	bool is_same = true;

	crypto_sign_seed_keypair(own.grant.key, secret, (uint8_t[32]){1});
	grant_sign(&own.grant, 1, c, owner);
	record_sign(&own, c, secret);
	memcpy(mempcpy(bytes, own.bytes, record_len(&own)), &own.grant, sizeof(own.grant));
	for (size_t i = 0; i < len && i < size; i++) {
		bytes[len - 1 - i] ^= data[i]; /* from the end, where the grant is */
		is_same = is_same && data[i] == 0;
	}
	assert(record_read(&read, c, bytes, len) == is_same);
	assert(!record_read(&read, c, bytes, record_len(&own)));
	hex_encode(bytes + record_len(&own), sizeof(own.grant), line);
	line[GRANT_LINE - 1] = '\n';
	assert(history_read(&h, c, line, GRANT_LINE) ==
		(memcmp(bytes + record_len(&own), &own.grant, sizeof(own.grant)) == 0));
}

/* The same for a label. The case of its hexadecimal digits does not matter. */
static void change_label(
	const struct channel *c, const uint8_t secret[static 64], const uint8_t *data, size_t size)
{
	struct record own = {.sequence = 7}, read = own;
	char line[LABEL_LINE];

	label_sign(&own, "v7", 1, c, secret);
	size_t len = label_write(&own, line);
	for (size_t i = 0; i < len && i < size; i++)
		line[i] = (char)(line[i] ^ data[i]);
	if (label_read(&read, c, line, len))
		assert(memcmp(&read.label, &own.label, sizeof(own.label)) == 0);
}

/* The corpus has the records 7 and 8, which is staged, and the record 10007 of the signer "ci". */
static void check_record(const struct record *r)
{
	if (grant_exists(&r->grant))
		assert(r->sequence == 10007 && !r->is_staged && strcmp(r->grant.name, "ci") == 0);
	else
		assert(r->sequence == 0 || r->sequence == (r->is_staged ? 8 : 7));
}

/* The corpus has the signed label "v7" for its record 7. */
static void check_label(const struct record *r)
{
	assert(!r->label.text[0] || (r->sequence == 7 && strcmp(r->label.text, "v7") == 0));
}

static void read_history(const struct channel *c, const char *text, size_t size)
{
	struct history h = {};

	(void)history_read(&h, c, text, size);
	for (size_t i = 0; i < h.signers.count; i++)
		assert(strcmp(h.signers.all[i].name, i == 0 ? "ci" : "oncall") == 0);
	for (size_t i = 0; i < h.count; i++) {
		check_record(&h.records[i]);
		check_label(&h.records[i]);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t seed[32];
	uint8_t key[32], secret[64];
	char text[MESSAGE_MAX];
	struct message m, again;
	struct channel channel;
	struct record r;

	crypto_sign_seed_keypair(key, secret, seed);
	assert(channel_make(&channel, "model", key, &(struct fault){}) == 0);
	if (record_read(&r, &channel, data, size))
		check_record(&r);
	change_grant(&channel, secret, size % 2 == 1, data, size);
	change_record(&channel, secret, false, data, size);
	change_record(&channel, secret, true, data, size);
	change_label(&channel, secret, data, size);
	read_history(&channel, size > 0 ? (const char *)data : "", size);
	if (!message_read(&m, size > 0 ? (const char *)data : "", size, NULL))
		return 0;
	check_record(&m.state.record);
	check_record(&m.state.staged);
	check_label(&m.state.record);
	check_label(&m.state.staged);
	assert(!strchr(m.channel.name, '/') && m.channel.name[0] != '.');
	size_t len = message_write(&m, text);
	assert(len == 0 || message_read(&again, text, len, &m.channel));
	assert(len == 0 || channel_state_equal(&again.state, &m.state));
	assert(len == 0 || again.follower.command == m.follower.command);
	assert(len == 0 || again.follower.has_failed_turn == m.follower.has_failed_turn);
	assert(len == 0 || again.follower.record_s == m.follower.record_s);
	return 0;
}
