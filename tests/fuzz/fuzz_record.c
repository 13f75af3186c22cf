/* SPDX-License-Identifier: BSD-2-Clause */
/* A channel's records and labels, and the messages that carry them. Only what was signed is
 * accepted. */
#include <assert.h>
#include <sodium.h>
#include <string.h>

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

/* The corpus has the signed label "v7" for its record 7. */
static void check_label(const struct record *r)
{
	assert(!r->label.text[0] || (r->sequence == 7 && strcmp(r->label.text, "v7") == 0));
}

static void read_history(const struct channel *c, const char *text, size_t size)
{
	struct history h = {};

	history_read(&h, c, text, size);
	for (size_t i = 0; i < h.count; i++) {
		assert(h.records[i].sequence == (h.records[i].is_staged ? 8 : 7));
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
	/* The corpus has one signed record, with the number 7, and a staged one with the number 8.
	 */
	assert(!record_read(&r, &channel, data, size) || r.sequence == (r.is_staged ? 8 : 7));
	change_record(&channel, secret, false, data, size);
	change_record(&channel, secret, true, data, size);
	change_label(&channel, secret, data, size);
	read_history(&channel, size > 0 ? (const char *)data : "", size);
	if (!message_read(&m, size > 0 ? (const char *)data : "", size, NULL))
		return 0;
	assert(m.state.record.sequence == 0 || m.state.record.sequence == 7);
	assert(m.state.staged.sequence == 0 || m.state.staged.sequence == 8);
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
