/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/encoder.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <zstd.h>

#include "base/bytes.h"
#include "share/coding/chunk.h"

#define SLOW_LINK      15000000 /* bytes per second */
#define VERY_SLOW_LINK 3000000
#define BLOCK          ((size_t)16 << 10)
#define NONE           UINT32_MAX

struct encoder {
	uint64_t seed, secret;
	uint32_t count;
	uint32_t next; /* the index after the last chunk that was found */
	uint64_t names[CODING_NAMES_MAX];
	uint32_t slots[2 * CODING_NAMES_MAX]; /* a hash table of indexes; 2 * count are in use */

	ZSTD_CCtx *zstd;
	ZSTD_outBuffer output;
	size_t block_len; /* bytes that zstd holds back */
	bool has_news;    /* since the last CODING_WORK */
	bool has_failed;
	size_t in_len;
	uint8_t in[CHUNK_MAX + ENCODER_ROOM], out[2 * ENCODER_ROOM];
};

/* Chunks in a row that one instruction covers. */
struct run {
	const uint8_t *data;
	size_t len;
	uint32_t first, count; /* of the receiver's chunks; first is NONE if it lacks them */
};

static uint32_t *slot_of(struct encoder *e, uint64_t name)
{
	assert(e->count > 0);
	uint32_t size = 2 * e->count;
	uint32_t i = (uint32_t)chunk_name(&name, sizeof(name), e->secret) % size;

	while (e->slots[i] != NONE && e->names[e->slots[i]] != name)
		i = (i + 1) % size;
	return &e->slots[i];
}

/* Each step sends about a tenth less, for up to twice the CPU time. */
static int level_for(uint64_t link)
{
	if (link == 0 || link >= SLOW_LINK)
		return 1;
	return link >= VERY_SLOW_LINK ? 3 : 5;
}

struct encoder *encoder_new(const struct coding_request *r, uint64_t secret)
{
	struct encoder *e = calloc(1, sizeof(*e));

	if (!e || !(e->zstd = ZSTD_createCCtx())) {
		free(e);
		return NULL;
	}
	ZSTD_CCtx_setParameter(e->zstd, ZSTD_c_compressionLevel, level_for(r->link));
	ZSTD_CCtx_setParameter(e->zstd, ZSTD_c_windowLog, CODING_ZSTD_LOG);
	e->output = (ZSTD_outBuffer){e->out, sizeof(e->out), 0};
	e->seed = r->seed;
	e->secret = secret;
	e->count = r->count;
	memset(e->slots, 0xff, sizeof(e->slots[0]) * 2 * e->count);
	/* Of equal chunks the first one is kept, because the longest run begins there. */
	for (uint32_t i = e->count; i-- > 0;) {
		e->names[i] = load_be64(r->names + (size_t)i * CODING_NAME_LEN);
		*slot_of(e, e->names[i]) = i;
	}
	return e;
}

void encoder_free(struct encoder *e)
{
	if (!e)
		return;
	ZSTD_freeCCtx(e->zstd);
	free(e);
}

uint8_t *encoder_room(struct encoder *e)
{
	return e->in + e->in_len;
}

static void compress(struct encoder *e, const void *data, size_t len, ZSTD_EndDirective how)
{
	ZSTD_inBuffer input = {data, len, 0};

	e->has_failed |= ZSTD_isError(ZSTD_compressStream2(e->zstd, &e->output, &input, how));
	e->block_len = how == ZSTD_e_continue ? e->block_len + len : 0;
}

static void put_bytes(struct encoder *e, const uint8_t *data, size_t len)
{
	for (size_t n; len > 0; data += n, len -= n) {
		n = MIN(len, BLOCK - e->block_len);
		compress(e, data, n, e->block_len + n == BLOCK ? ZSTD_e_flush : ZSTD_e_continue);
	}
}

static void put_instruction(
	struct encoder *e, enum coding_instruction kind, size_t count, uint32_t value)
{
	uint8_t bytes[CODING_INSTRUCTION_LEN];

	store_be32(bytes, (uint32_t)kind << 24 | (uint32_t)count);
	store_be32(bytes + 4, value);
	put_bytes(e, bytes, sizeof(bytes));
	e->has_news = kind != CODING_WORK;
}

static void put_run(struct encoder *e, const struct run *run)
{
	if (run->first != NONE) {
		put_instruction(e, CODING_COPY, run->count, run->first);
	} else if (run->len > 0) {
		put_instruction(e, CODING_DATA, run->len, 0);
		put_bytes(e, run->data, run->len);
	}
}

/* Returns the index of the receiver's chunk with these bytes, or NONE. */
static uint32_t find_chunk(struct encoder *e, const uint8_t *data, size_t len)
{
	uint64_t name = chunk_name(data, len, e->seed);
	bool follows = e->next < e->count && e->names[e->next] == name;
	uint32_t index = follows ? e->next : *slot_of(e, name);

	if (index != NONE)
		e->next = index + 1;
	return index;
}

void encoder_add(struct encoder *e, size_t len, bool is_last)
{
	const uint8_t *end = e->in + e->in_len + len;
	const uint8_t *at = e->count == 0 ? end : e->in;
	struct run run = {e->in, (size_t)(at - e->in), NONE, 0};

	for (size_t n; (n = chunk_cut(at, (size_t)(end - at), is_last)) > 0; at += n) {
		uint32_t index = find_chunk(e, at, n);
		if (index != (run.first == NONE ? NONE : run.first + run.count)) {
			put_run(e, &run);
			run = (struct run){at, 0, index, 0};
		}
		run.len += n;
		run.count++;
	}
	put_run(e, &run);
	e->in_len = (size_t)(end - at);
	memmove(e->in, at, e->in_len);
}

void encoder_flush(struct encoder *e, uint64_t work_us)
{
	if (!e->has_news)
		return;
	put_instruction(e, CODING_WORK, 0, (uint32_t)MIN(work_us, UINT32_MAX));
	compress(e, "", 0, ZSTD_e_flush);
}

void encoder_end_frame(struct encoder *e)
{
	compress(e, "", 0, ZSTD_e_end);
}

ssize_t encoder_take(struct encoder *e, const uint8_t **data)
{
	size_t len = e->output.pos;

	*data = e->out;
	e->output.pos = 0;
	return e->has_failed ? -1 : (ssize_t)len;
}
