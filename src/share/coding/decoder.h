/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * decoder: reads a coded response (format.h). The input is untrusted, and may be any bytes. Pure.
 *
 * A few input bytes can expand to a whole window of the file. So the decoder returns one step at a
 * time, and the caller decides when to stop. A decoder uses about 3 MB of memory, whatever the
 * input is.
 */
#ifndef DHT_SHARE_CODING_DECODER_H
#define DHT_SHARE_CODING_DECODER_H

#include "share/coding/format.h"

struct decoder;

struct decoder_step {
	enum {
		DECODER_EMPTY, /* all input is used up */
		DECODER_DATA,  /* `count` bytes at `data`, which is valid until the next call */
		DECODER_COPY,  /* copy `count` old chunks from index `value` on; all are in range */
		/* The sender has coded for `value` microseconds; never twice in a row. */
		DECODER_WORK,
		DECODER_BAD, /* the decoder can only be freed */
	} kind;
	const uint8_t *data;
	uint32_t count, value;
};

/* names: the number of chunk names in the request. Returns NULL if out of memory. */
struct decoder *decoder_new(uint32_t names);

/* Accepts NULL. */
void decoder_free(struct decoder *d);

/* Returns the next step. Consumes input from the *len bytes at *bytes, and advances both. More
 * steps may follow even when *len is 0, so call it until it returns DECODER_EMPTY. */
struct decoder_step decoder_next(struct decoder *d, const uint8_t **bytes, size_t *len);

#endif
