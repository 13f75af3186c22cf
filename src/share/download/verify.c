/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/verify.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define READ_LEN ((size_t)256 * 1024)

static const struct addr nobody; /* stands for the provider of bytes from an earlier run */

/* ---- A file as the sink ---- */

const char verify_no_room[] = "the disk has too little free space for that";

static const char *file_expect(void *arg, uint64_t total)
{
	const struct verify *a = arg;
	struct statvfs fs;

	/* File systems without a size limit, such as ramfs, report 0 blocks. */
	if (total <= a->size || fstatvfs(a->fd, &fs) != 0 || fs.f_blocks == 0)
		return NULL;
	uint64_t free_blocks = geteuid() == 0 ? fs.f_bfree : fs.f_bavail;
	return (total - a->size - 1) / fs.f_frsize < free_blocks ? NULL : verify_no_room;
}

static int file_add(void *arg, uint64_t at, const void *data, size_t len)
{
	const struct verify *a = arg;

	for (size_t done = 0; done < len;) {
		ssize_t n = pwrite(
			a->fd, (const char *)data + done, len - done, (off_t)(at + done));
		if (n < 0 && errno != EINTR)
			return -1;
		done += n > 0 ? (size_t)n : 0;
	}
	return 0;
}

static int file_cut(void *arg, uint64_t at)
{
	const struct verify *a = arg;

	return ftruncate(a->fd, (off_t)at);
}

/* ---- Parts ---- */

void verify_init(struct verify *a, const struct verify_sink *sink, const uint8_t sha256[static 32])
{
	*a = (struct verify){.sink = *sink, .fd = -1};
	memcpy(a->sha256, sha256, sizeof(a->sha256));
	sha256_init(&a->hash);
	verify_begin(a, &nobody);
}

int verify_open(struct verify *a, int fd, const uint8_t sha256[static 32])
{
	uint8_t *buffer = malloc(READ_LEN);
	ssize_t n = -1;

	verify_init(a, &(struct verify_sink){file_expect, file_add, file_cut, a}, sha256);
	a->fd = fd;
	while (buffer && (n = pread(fd, buffer, READ_LEN, (off_t)a->size)) > 0) {
		sha256_update(&a->hash, (size_t)n, buffer);
		a->size += (uint64_t)n;
	}
	free(buffer);
	return n < 0 ? -1 : 0;
}

bool verify_begins_unknown(const struct verify *a)
{
	return a->part_count > 0 && addr_equal(&a->parts[0].from, &nobody);
}

void verify_begin(struct verify *a, const struct addr *from)
{
	struct verify_part *last = a->part_count > 0 ? &a->parts[a->part_count - 1] : NULL;

	if (last && last->start == a->size) {
		last->from = *from;
		return;
	}
	if (last && addr_equal(&last->from, from))
		return;
	if (a->part_count == VERIFY_PARTS) {
		a->parts[0].from = nobody;
		a->part_count = 1;
	}
	a->parts[a->part_count++] = (struct verify_part){
		.from = *from, .start = a->size, .hash = a->hash};
}

int verify_add(struct verify *a, const void *data, size_t len)
{
	if (a->sink.add(a->sink.arg, a->size, data, len) != 0)
		return -1;
	sha256_update(&a->hash, len, data);
	a->size += len;
	return 0;
}

bool verify_is_right(const struct verify *a)
{
	uint8_t digest[32];

	sha256_result(&a->hash, digest);
	return memcmp(digest, a->sha256, sizeof(digest)) == 0;
}

/* Discards the last part, and distrusts its provider. Returns -1 if the sink cannot discard it.
 * sure: no other provider can be at fault. */
static int take_back(struct verify *a, bool sure)
{
	const struct verify_part *last = &a->parts[a->part_count - 1];

	if (a->sink.cut(a->sink.arg, last->start) != 0)
		return -1;
	a->part_count--;
	a->taken_back++;
	if (a->blamed_count < VERIFY_BLAME && !addr_equal(&last->from, &nobody)) {
		a->blamed[a->blamed_count].from = last->from;
		a->blamed[a->blamed_count].start = last->start;
		a->blamed[a->blamed_count++].sure = sure;
	}
	a->size = last->start;
	a->hash = last->hash;
	return 0;
}

int verify_blame(struct verify *a)
{
	uint8_t digest[32];
	int err;

	sha256_result(&a->hash, digest);
	bool again = memcmp(digest, a->wrong, sizeof(digest)) == 0;
	memcpy(a->wrong, digest, sizeof(digest));
	err = take_back(a, a->part_count == 1);
	if (err == 0 && again && a->part_count > 0)
		err = take_back(a, false);
	return err;
}

int verify_rewind(struct verify *a, uint64_t at)
{
	size_t count = a->part_count;

	if (a->size <= at)
		return 0;
	while (count > 1 && a->parts[count - 1].start > at)
		count--;
	const struct verify_part *first = &a->parts[count - 1];
	if (a->sink.cut(a->sink.arg, first->start) != 0)
		return -1;
	a->size = first->start;
	a->hash = first->hash;
	a->part_count = count - 1;
	a->taken_back++;
	return 0;
}

bool verify_trusts(const struct verify *a, const struct addr *provider)
{
	if (a->taken_back >= VERIFY_BLAME)
		return false;
	for (size_t i = 0; i < a->blamed_count; i++)
		if (a->size >= a->blamed[i].start && addr_equal(&a->blamed[i].from, provider))
			return false;
	return true;
}

bool verify_doubts_blame(const struct verify *a)
{
	for (size_t i = 0; i < a->blamed_count; i++)
		if (!a->blamed[i].sure)
			return true;
	return false;
}

/* Trusts again the providers that may have been blamed for another's bytes. Returns whether there
 * were any. */
static bool forgive(struct verify *a)
{
	size_t kept = 0;

	for (size_t i = 0; i < a->blamed_count; i++)
		if (a->blamed[i].sure)
			a->blamed[kept++] = a->blamed[i];
	bool some = kept < a->blamed_count;
	a->blamed_count = kept;
	return some;
}

bool verify_step_back(struct verify *a)
{
	if (a->taken_back >= VERIFY_BLAME)
		return false;
	/* Drop the last part if it is empty: its provider was asked, and sent nothing. */
	if (a->part_count > 0 && a->parts[a->part_count - 1].start == a->size)
		a->part_count--;
	return a->part_count > 0 ? take_back(a, false) == 0 : forgive(a);
}
