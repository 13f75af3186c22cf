/* SPDX-License-Identifier: BSD-2-Clause */
/* A coded response, after one byte that says in how long parts it arrives. Each step keeps to what
 * decoder.h promises. */
#include <assert.h>
#include <sys/param.h>

#include "fuzz.h"
#include "share/coding/decoder.h"

#define NAMES     1000
#define STEPS_MAX 2000 /* a few bytes can stand for very many steps */

static void check_step(const struct decoder_step *step, bool was_work)
{
	assert(step->kind == DECODER_WORK ? !was_work : step->count > 0);
	if (step->kind == DECODER_COPY)
		assert(step->value < NAMES && step->count <= NAMES - step->value);
	if (step->kind == DECODER_DATA) /* AddressSanitizer checks this read */
		(void)*(const volatile uint8_t *)&step->data[step->count - 1];
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size == 0)
		return 0;
	struct decoder *d = decoder_new(NAMES);
	const uint8_t *at = data + 1, *end = data + size;
	size_t part = data[0] > 0 ? data[0] : size, len = 0;
	bool was_work = false;

	for (unsigned i = 0; i < STEPS_MAX; i++) {
		const struct decoder_step step = decoder_next(d, &at, &len);
		if (step.kind == DECODER_BAD || (step.kind == DECODER_EMPTY && at == end))
			break;
		if (step.kind == DECODER_EMPTY) {
			assert(len == 0);
			len = MIN(part, (size_t)(end - at));
		} else {
			check_step(&step, was_work);
			was_work = step.kind == DECODER_WORK;
		}
	}
	decoder_free(d);
	return 0;
}
