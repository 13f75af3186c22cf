/* SPDX-License-Identifier: BSD-2-Clause */
/* The body of a coded request. What is accepted lies within the body, and is written back to the
 * same bytes. Whatever its names are, the response decodes to the sender's files. */
#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "fuzz.h"
#include "share/coding/chunk.h"
#include "share/coding/decoder.h"
#include "share/coding/encoder.h"

/* Returns how many bytes of the file the step stands for. */
static size_t check_step(const struct coding_request *r, const struct decoder_step *step,
	const uint8_t *file, size_t size)
{
	size_t at = 0;

	if (step->kind == DECODER_DATA) {
		assert(step->count <= size && memcmp(step->data, file, step->count) == 0);
		return step->count;
	}
	assert(step->kind == DECODER_COPY);
	for (size_t i = step->value; i < step->value + step->count; i++) {
		size_t n = chunk_cut(file + at, size - at, true);
		assert(chunk_name(file + at, n, r->seed) ==
			load_be64(r->names + i * CODING_NAME_LEN));
		at += n;
	}
	return at;
}

static void check_file(const struct coding_request *r, struct encoder *e, struct decoder *d,
	const uint8_t *file, size_t size)
{
	struct decoder_step step;
	const uint8_t *response;
	size_t at = 0;

	memcpy(encoder_room(e), file, size);
	encoder_add(e, size, true);
	encoder_end_frame(e);
	ssize_t taken = encoder_take(e, &response);
	assert(taken > 0);
	size_t len = (size_t)taken;
	while ((step = decoder_next(d, &response, &len)).kind != DECODER_EMPTY)
		at += check_step(r, &step, file + at, size - at);
	assert(at == size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t zeros[3 * CHUNK_MAX + 1]; /* the corpus names their chunks */
	uint8_t head[CODING_HEAD_LEN];
	struct coding_request r;

	if (!coding_read_request(data, size, true, &r) &&
		!coding_read_request(data, size, false, &r))
		return 0;
	assert(r.first <= r.end && r.end - r.first <= CODING_WINDOW);
	assert(r.lines_len < size && r.lines + r.lines_len == (const char *)data + size);
	coding_write_head(&r, head);
	assert(memcmp(head, data, sizeof(head)) == 0);

	struct encoder *e = encoder_new(&r, size);
	struct decoder *d = decoder_new(r.count);
	check_file(&r, e, d, zeros, sizeof(zeros));
	check_file(&r, e, d, (const uint8_t *)r.lines, MIN(r.lines_len, ENCODER_ROOM));
	decoder_free(d);
	encoder_free(e);
	return 0;
}
