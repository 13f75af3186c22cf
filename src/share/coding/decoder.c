/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/decoder.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <zstd.h>

#include "base/bytes.h"

/* If a frame's header is bad, libzstd tries the input of that call as a format from before its
 * version 1, whose window it does not limit. It needs four bytes for that, so it gets fewer. */
#define HEADER_MAX  18 /* RFC 8878, 3.1.1 */
#define HEADER_PART 3

struct decoder {
	ZSTD_DCtx *zstd;
	uint32_t names;
	uint32_t data_left; /* of the current CODING_DATA */
	bool was_work;      /* the last instruction */
	size_t frame_len;   /* bytes of the current frame so far */
	bool has_more;      /* zstd may have output that needs no further input */
	size_t at, len;
	uint8_t plain[64 << 10];
};

struct decoder *decoder_new(uint32_t names)
{
	struct decoder *d = calloc(1, sizeof(*d));

	if (!d || !(d->zstd = ZSTD_createDCtx())) {
		free(d);
		return NULL;
	}
	ZSTD_DCtx_setParameter(d->zstd, ZSTD_d_windowLogMax, CODING_ZSTD_LOG);
	d->names = names;
	return d;
}

void decoder_free(struct decoder *d)
{
	if (!d)
		return;
	ZSTD_freeDCtx(d->zstd);
	free(d);
}

/* Returns false if the input is bad. */
static bool decompress(struct decoder *d, const uint8_t **bytes, size_t *len)
{
	ZSTD_outBuffer output = {d->plain, sizeof(d->plain), d->len - d->at};
	ZSTD_inBuffer input = {*bytes, *len, 0};

	if (d->frame_len < HEADER_MAX)
		input.size = MIN(*len, HEADER_PART);
	memmove(d->plain, d->plain + d->at, output.pos);
	size_t result = ZSTD_decompressStream(d->zstd, &output, &input);
	*bytes += input.pos;
	*len -= input.pos;
	d->at = 0;
	d->len = output.pos;
	d->frame_len = result == 0 ? 0 : d->frame_len + input.pos;
	d->has_more = output.pos == output.size;
	return !ZSTD_isError(result);
}

static struct decoder_step take_data(struct decoder *d)
{
	const struct decoder_step step = {
		DECODER_DATA, d->plain + d->at, (uint32_t)MIN(d->data_left, d->len - d->at), 0};

	d->at += step.count;
	d->data_left -= step.count;
	return step;
}

/* The bytes of a DECODER_DATA are still to come. */
static struct decoder_step read_instruction(struct decoder *d)
{
	const uint8_t *bytes = d->plain + d->at;
	struct decoder_step step = {
		DECODER_BAD, NULL, load_be32(bytes) & 0xffffff, load_be32(bytes + 4)};
	bool are_named = (uint64_t)step.value + step.count <= d->names;

	if (bytes[0] == CODING_DATA && step.count > 0)
		step.kind = DECODER_DATA;
	else if (bytes[0] == CODING_COPY && step.count > 0 && are_named)
		step.kind = DECODER_COPY;
	else if (bytes[0] == CODING_WORK && !d->was_work)
		step.kind = DECODER_WORK;
	d->was_work = step.kind == DECODER_WORK;
	d->at += CODING_INSTRUCTION_LEN;
	return step;
}

struct decoder_step decoder_next(struct decoder *d, const uint8_t **bytes, size_t *len)
{
	for (;;) {
		if (d->data_left > 0 && d->at < d->len)
			return take_data(d);
		if (d->len - d->at >= CODING_INSTRUCTION_LEN) {
			const struct decoder_step step = read_instruction(d);
			if (step.kind != DECODER_DATA)
				return step;
			d->data_left = step.count;
		} else if (*len == 0 && !d->has_more) {
			return (struct decoder_step){.kind = DECODER_EMPTY};
		} else if (!decompress(d, bytes, len)) {
			return (struct decoder_step){.kind = DECODER_BAD};
		}
	}
}
