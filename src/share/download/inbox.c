/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/inbox.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "share/download/sha256_lanes.h"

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

/* The first `busy` lanes each have a file, and the place in it that they have come to. */
struct lanes {
	size_t count, busy;
	struct inbox_file *files[SHA256_LANES_MAX];
	struct sha256_ctx states[SHA256_LANES_MAX];
	const uint8_t *at[SHA256_LANES_MAX];
};

static size_t bytes_left(const struct lanes *l, size_t lane)
{
	return l->files[lane]->len - (size_t)(l->at[lane] - l->files[lane]->data);
}

/* Advances all lanes until the first file ends, and frees the lane of that file. */
static void finish_shortest(struct lanes *l)
{
	size_t first = 0;

	for (size_t i = 1; i < l->busy; i++)
		first = bytes_left(l, i) < bytes_left(l, first) ? i : first;
	size_t len = bytes_left(l, first) / SHA256_BLOCK_SIZE * SHA256_BLOCK_SIZE;
	if (l->busy > 1 && len > 0) {
		for (size_t i = l->busy; i < l->count; i++)
			l->at[i] = l->at[0]; /* an idle lane has to read something */
		sha256_lanes_update(l->count, l->states, l->at, len);
		for (size_t i = 0; i < l->busy; i++)
			l->at[i] += len;
	}
	sha256_update(&l->states[first], bytes_left(l, first), l->at[first]);
	sha256_result(&l->states[first], l->files[first]->sha256);
	l->busy--;
	l->files[first] = l->files[l->busy];
	l->states[first] = l->states[l->busy];
	l->at[first] = l->at[l->busy];
}

static int longest_first(const void *a, const void *b)
{
	const struct inbox_file *x = *(struct inbox_file *const *)a,
				*y = *(struct inbox_file *const *)b;

	return (x->len < y->len) - (x->len > y->len);
}

/* The long files begin first, so that the short ones keep the other lanes busy meanwhile. */
void inbox_hash(struct inbox *in, size_t lanes)
{
	struct inbox_file *order[BULK_FILES_MAX];
	struct lanes l = {.count = lanes};

	for (size_t i = 0; i < in->count; i++)
		order[i] = &in->whole[i];
	qsort(order, in->count, sizeof(order[0]), longest_first);
	for (size_t i = 0; i < in->count; i++) {
		l.files[l.busy] = order[i];
		l.at[l.busy] = order[i]->data;
		sha256_init(&l.states[l.busy]);
		if (++l.busy == lanes)
			finish_shortest(&l);
	}
	while (l.busy > 0)
		finish_shortest(&l);
}
