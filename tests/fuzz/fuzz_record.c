/* SPDX-License-Identifier: BSD-2-Clause */
/* A channel's record, and the messages that carry it. Only what was signed is accepted. */
#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "fuzz.h"
#include "share/follow/message.h"

/* A fuzzer cannot sign, so the input is also laid over a record that is signed here. */
static void change_record(
	const struct channel *c, const uint8_t secret[static 64], const uint8_t *data, size_t size)
{
	struct record own = {.sequence = 7}, read;
	uint8_t bytes[RECORD_LEN];

	record_sign(&own, c, secret);
	for (size_t i = 0; i < RECORD_LEN; i++)
		bytes[i] = own.bytes[i] ^ (i < size ? data[i] : 0);
	assert(record_read(&read, c, bytes, RECORD_LEN) ==
		(memcmp(bytes, own.bytes, RECORD_LEN) == 0));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t seed[32];
	uint8_t key[32], secret[64];
	char text[MESSAGE_MAX];
	struct message m, again;
	struct channel channel;

	crypto_sign_seed_keypair(key, secret, seed);
	assert(channel_make(&channel, "model", key, &(struct fault){0}) == 0);
	/* The corpus has one signed record, with the number 7. */
	assert(!record_read(&m.record, &channel, data, size) || m.record.sequence == 7);
	change_record(&channel, secret, data, size);
	if (!message_read(&m, size > 0 ? (const char *)data : "", size, NULL))
		return 0;
	assert(m.record.sequence == 0 || m.record.sequence == 7);
	assert(!strchr(m.channel.name, '/') && m.channel.name[0] != '.');
	size_t len = message_write(&m, text);
	assert(len == 0 || message_read(&again, text, len, &m.channel));
	assert(len == 0 || memcmp(again.record.bytes, m.record.bytes, RECORD_LEN) == 0);
	return 0;
}
