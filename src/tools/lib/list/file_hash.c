/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/file_hash.h"

#include <errno.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "folder/sha256_lanes.h"

#define READ_LEN (128 * 1024)

int file_write(int fd, const void *data, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = write(fd, (const uint8_t *)data + done, len - done);
		if (n < 0 && errno != EINTR)
			return errno;
		done += n > 0 ? (size_t)n : 0;
	}
	return 0;
}

/* Hashes a file, and writes it to `copy` unless that is -1. A read error is ESTALE then. */
static int read_through(int fd, int copy, const struct file_reading *reading, uint8_t *sha256)
{
	uint8_t buffer[READ_LEN];
	struct sha256_ctx state;
	struct stat st;
	int error = fstat(fd, &st) == 0 ? 0 : errno;

	sha256_init(&state);
	for (off_t done = 0; error == 0 && done < st.st_size;) {
		ssize_t n = pread(fd, buffer, sizeof(buffer), done);
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n == 0 || copy >= 0 ? ESTALE : errno;
		sha256_add(&state, (size_t)n, buffer);
		error = copy >= 0 ? file_write(copy, buffer, (size_t)n) : 0;
		done += n;
		if (reading->show)
			reading->show(reading->arg, (uint64_t)done, (uint64_t)st.st_size);
	}
	sha256_result(&state, sha256);
	return error;
}

int file_copy(int from, int to, const uint8_t sha256[static 32], const struct file_reading *reading)
{
	uint8_t found[32];

	if (lseek(to, 0, SEEK_END) != 0 && (ftruncate(to, 0) != 0 || lseek(to, 0, SEEK_SET) != 0))
		return errno;
	/* A reflink is checked after it is made, because the source may change until then. */
	int error = ioctl(to, FICLONE, from) == 0 ? read_through(to, -1, reading, found)
	                                          : read_through(from, to, reading, found);
	if (error == 0 && memcmp(found, sha256, sizeof(found)) != 0)
		error = ESTALE;
	if (error != 0 && (ftruncate(to, 0) != 0 || lseek(to, 0, SEEK_SET) != 0))
		return errno;
	return error;
}

int file_hash(struct user_cache *cache, int fd, const struct stat *st,
	const struct file_reading *reading, uint8_t sha256[static 32], struct stamp *stamp)
{
	if (!cache)
		return read_through(fd, -1, reading, sha256);
	const struct user_cache_key key = user_cache_key(fd, st);
	struct stat after;

	if (stamp && key.may_keep)
		*stamp = stamp_of(st, 0);
	if (user_cache_find(cache, &key, sha256))
		return 0;
	int error = read_through(fd, -1, reading, sha256);
	if (error == 0 && key.may_keep && fstat(fd, &after) == 0) {
		const struct stamp old = stamp_of(st, 0), now = stamp_of(&after, 0);
		if (stamp_equal(&old, &now))
			user_cache_keep(cache, &key, sha256);
	}
	return error;
}
