/* SPDX-License-Identifier: BSD-2-Clause */
/* Adds the bytes of a transfer to the file. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/text.h"
#include "share/download/transfer_impl.h"
#include "sys/clock.h"

bool transfer_complain(struct transfer *t, const char *format, ...)
{
	va_list args;

	strcpy(t->text, t->name);
	size_t at = strlen(t->text);
	va_start(args, format);
	vsnprintf(t->text + at, sizeof(t->text) - at, format, args);
	va_end(args);
	return false;
}

struct peer_ask transfer_ask(const struct transfer *t)
{
	return (struct peer_ask){.to = t->from,
		.sha256 = t->verify->sha256,
		.continues = t->accepted,
		.first = t->verify->size,
		.size = t->accepted ? t->total : t->size,
		.size_max = t->size_max,
		.client = t->client,
		.doubts_limit = t->doubts_limit,
		.is_bulky = true};
}

bool transfer_accept(struct transfer *t, uint64_t total)
{
	char size[TEXT_DURATION_MAX];

	t->refusal = verify_expect(t->verify, total);
	text_bytes(total, size);
	if (t->refusal)
		return transfer_complain(t, " reports a file size of %s, but %s", size, t->refusal);
	verify_begin(t->verify, &t->from);
	return t->accepted = true;
}

static bool goes_on(struct transfer *t, enum verify_result result)
{
	if (result == VERIFY_OK)
		return true;
	t->is_stopped = true;
	if (result == VERIFY_BROKEN) {
		t->error = errno;
		return false;
	}
	t->was_cut = result == VERIFY_RESUME;
	t->failure = (struct peer_error){t->from, t->was_cut ? PEER_ERR_STOPPED : PEER_ERR_LIED, 0};
	return transfer_complain(t, t->was_cut ? " sent bytes that do not fit the table of pieces"
					       : " sent damaged pieces");
}

bool transfer_add(struct transfer *t, const uint8_t *data, size_t len)
{
	return goes_on(t, verify_add(t->verify, data, len));
}

bool transfer_flush(struct transfer *t)
{
	size_t len = t->block_len;

	t->block_len = 0;
	return (len == 0 || transfer_add(t, t->block, len)) && !t->refusal && !t->is_stopped;
}

/* libcurl hands over 16 KiB at a time, however much it has received. Those are collected, because
 * each write to a file has a fixed cost. */
enum peer_take transfer_collect(struct transfer *t, const uint8_t *data, size_t len)
{
	for (size_t n; len > 0; data += n, len -= n) {
		if (t->block_len == PEER_BUFFER && !transfer_flush(t))
			return PEER_STOP;
		n = MIN(len, PEER_BUFFER - t->block_len);
		memcpy(t->block + t->block_len, data, n);
		t->block_len += n;
	}
	return PEER_TAKEN;
}

/* A provider's rate limit is for all its connections. */
bool transfer_may_widen(const struct transfer *t, const struct peer_request *r)
{
	return t->width->most > 1 && t->total >= LINE_FILE_MIN && !r->head.is_limited;
}

enum transfer_end transfer_run(struct transfer *t)
{
	if (t->url)
		strcpy(t->name, t->url->hop->origin->name);
	else
		addr_format(&t->from, t->name);
	if (!(t->block = malloc(PEER_BUFFER))) {
		t->error = ENOMEM;
		return TRANSFER_BROKEN;
	}
	t->begun_ms = clock_ms();
	enum transfer_end end = t->url ? transfer_from_url(t) : transfer_from_machine(t);
	if (end == TRANSFER_WHOLE && !goes_on(t, verify_settle(t->verify)))
		end = TRANSFER_FAILED;
	free(t->block);
	return t->error != 0 ? TRANSFER_BROKEN : end;
}
