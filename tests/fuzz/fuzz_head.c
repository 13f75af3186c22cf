/* SPDX-License-Identifier: BSD-2-Clause */
/* The header lines of a provider's answer. Each line has memory of its own, so that a sanitizer
 * sees a read beyond its end. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "share/peers/head.h"

#define TAG "\"sha256:ab00000000000000000000000000000000000000000000000000000000000000\""

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t sha256[32] = {0xab};
	struct head h = {};

	for (size_t at = 0, len; at < size; at += len) {
		const uint8_t *end = memchr(data + at, '\n', size - at);
		len = end ? (size_t)(end - data) + 1 - at : size - at;
		char *line = malloc(len);
		assert(line);
		memcpy(line, data + at, len);
		head_add(&h, sha256, line, len);
		free(line);
	}
	assert(!h.proves || memmem(data, size, TAG, strlen(TAG)));
	assert(!h.has_range || memchr(data, '-', size));
	return 0;
}
