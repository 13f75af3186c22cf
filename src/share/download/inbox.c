/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/inbox.h"

#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "folder/sha256_lanes.h"

/* The buffer is not cleared, so that only the pages in use cost time. */
struct inbox *inbox_new(void)
{
	struct inbox *in = malloc(sizeof(*in));

	if (in)
		memset(in, 0, offsetof(struct inbox, buffer));
	return in;
}

void inbox_await(struct inbox *in, uint64_t size)
{
	assert(in->bytes < INBOX_FULL && in->count < BULK_FILES_MAX);
	in->file = (struct bulk_reader){.data = in->buffer + in->bytes,
		.size_max = size > 0 && size < LINE_FILE_MIN ? size : LINE_FILE_MIN - 1};
}

bool inbox_end_file(struct inbox *in)
{
	in->whole[in->count++] = (struct inbox_file){.data = in->file.data, .len = in->file.len};
	in->bytes += in->file.len;
	in->file.len = 0;
	return in->bytes >= INBOX_FULL || in->count == BULK_FILES_MAX;
}

void inbox_clear(struct inbox *in)
{
	in->file.data = memmove(in->buffer, in->file.data, in->file.len);
	in->count = in->bytes = 0;
}

/* ---- Hashing ---- */

static void finish_shortest(struct sha256_lanes *l)
{
	struct sha256_ctx state;
	struct inbox_file *file = sha256_lanes_end(l, &state);

	sha256_result(&state, file->sha256);
}

static int longest_first(const void *a, const void *b)
{
	const struct inbox_file *x = *(struct inbox_file *const *)a,
				*y = *(struct inbox_file *const *)b;

	return (x->len < y->len) - (x->len > y->len);
}

/* The long files begin first, so that the short ones keep the other lanes busy meanwhile. */
void inbox_hash(struct inbox *in)
{
	struct inbox_file *order[BULK_FILES_MAX];
	struct sha256_lanes l = {};
	struct sha256_ctx start;

	sha256_init(&start);
	for (size_t i = 0; i < in->count; i++)
		order[i] = &in->whole[i];
	qsort(order, in->count, sizeof(order[0]), longest_first);
	for (size_t i = 0; i < in->count; i++) {
		sha256_lanes_begin(&l, order[i], &start, order[i]->data, order[i]->len);
		if (l.busy == sha256_lanes_count())
			finish_shortest(&l);
	}
	while (l.busy > 0)
		finish_shortest(&l);
}
