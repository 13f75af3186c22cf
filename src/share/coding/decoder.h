/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * decoder: reads a coded response (format.h), which may have any bytes. Pure.
 *
 * A few bytes can stand for a whole window. So the caller takes one step at a time, and decides
 * when it has enough. A decoder takes about 3 MB, whatever the response says.
 */
#ifndef DHT_SHARE_CODING_DECODER_H
#define DHT_SHARE_CODING_DECODER_H

#include "share/coding/format.h"

struct decoder;

struct decoder_step {
	enum {
		DECODER_EMPTY, /* all input is used up */
		DECODER_DATA,  /* `count` bytes at `data`, which is valid until the next call */
		DECODER_COPY,  /* `count` chunks from the index `value` on; all were named */
		DECODER_WORK,  /* `value` microseconds; it never comes twice in a row */
		DECODER_BAD,   /* the decoder can only be freed */
	} kind;
	const uint8_t *data;
	uint32_t count, value;
};

/* names: how many the request had. Returns NULL if out of memory. */
struct decoder *decoder_new(uint32_t names);

/* Accepts NULL. */
void decoder_free(struct decoder *d);

/* Takes what it needs from the *len bytes at *bytes, and advances those. It may have further steps
 * when *len is 0. */
struct decoder_step decoder_next(struct decoder *d, const uint8_t **bytes, size_t *len);

#endif
