/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/old_chunks.h"

#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "share/coding/chunk.h"
#include "sys/fd.h"

uint64_t old_file_size(const struct old_file *old)
{
	int fd = old->open(old->arg, old->file);
	struct stat st;
	uint64_t size = fd >= 0 && fstat(fd, &st) == 0 ? (uint64_t)st.st_size : 0;

	fd_close(fd);
	return size;
}

void old_chunks_add(struct old_chunks *o, const struct old_file *old, struct choice_range range)
{
	o->files[o->file_count++] = (struct old_part){*old, range};
}

void old_chunks_fini(struct old_chunks *o)
{
	if (o->opened)
		fd_close(o->fd);
}

/* Reads into the buffer, and returns how many bytes. An error is like the end of the file. */
static size_t read_old(struct old_chunks *o, const struct old_part *file, uint64_t at, size_t len)
{
	if (o->opened != file) {
		old_chunks_fini(o);
		o->opened = file;
		o->fd = file->old.open(file->old.arg, file->old.file);
	}
	ssize_t n = o->fd >= 0 ? pread(o->fd, o->buffer, len, (off_t)at) : 0;
	return (size_t)MAX(n, 0);
}

bool old_chunks_scan(struct old_chunks *o)
{
	if (o->scanned == o->file_count || o->count == CODING_NAMES_MAX)
		return false;
	struct old_part *file = &o->files[o->scanned];
	size_t wanted = (size_t)MIN(sizeof(o->buffer), file->left.end - file->left.first);
	size_t len = read_old(o, file, file->left.first, wanted), at = 0, n;
	bool is_last = len < sizeof(o->buffer);

	while (o->count < CODING_NAMES_MAX && (n = chunk_cut(o->buffer + at, len - at, is_last))) {
		o->chunks[o->count++] = (struct old_chunk){chunk_name(o->buffer + at, n, o->seed),
			file->left.first + at, (uint32_t)n, o->scanned};
		at += n;
	}
	file->left.first += at;
	o->bytes += at;
	o->scanned += is_last;
	return true;
}

size_t old_chunks_read(struct old_chunks *o, uint32_t *first, uint32_t *count, const uint8_t **data)
{
	const struct old_chunk *run = &o->chunks[*first];
	uint32_t n = 0;
	size_t len = 0;

	while (n < *count && run[n].file == run->file && len + run[n].len <= sizeof(o->buffer))
		len += run[n++].len;
	if (read_old(o, &o->files[run->file], run->at, len) != len)
		return 0;
	for (const struct old_chunk *one = run; one < run + n; one++)
		if (chunk_name(o->buffer + (one->at - run->at), one->len, o->seed) != one->name)
			return 0;
	*first += n;
	*count -= n;
	*data = o->buffer;
	return len;
}
