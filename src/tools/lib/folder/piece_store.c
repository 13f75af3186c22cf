/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/piece_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/checksum.h"
#include "base/hex.h"
#include "sys/replace.h"

#define DAY_S     86400
#define KEPT_S    (30L * DAY_S)
#define CHECK_LEN 8
#define FILE_MAX  (PIECE_TABLE_MAX + CHECK_LEN)

char *piece_store_path(const char *hash_cache)
{
	char *path;

	return hash_cache && asprintf(&path, "%s.pieces", hash_cache) >= 0 ? path : NULL;
}

static bool path_of(const char *store, const uint8_t *sha256, char path[static PATH_MAX])
{
	char hex[65];

	hex_encode(sha256, 32, hex);
	return store && snprintf(path, PATH_MAX, "%s/%s", store, hex) < PATH_MAX;
}

/* The checksum covers the hash too, so a table under a wrong name is corrupt. */
static uint64_t check_of(const uint8_t *sha256, const uint8_t *bytes, size_t len)
{
	return checksum64(bytes, len) ^ checksum64(sha256, 32);
}

void piece_store_save(
	const char *store, const uint8_t sha256[static 32], const struct piece_table *t)
{
	char path[PATH_MAX], temp[PATH_MAX + 32];
	struct replace r = {.folder = AT_FDCWD, .name = path, .temp = temp};
	uint8_t *bytes;

	if (t->size < PIECES_FILE_MIN || !path_of(store, sha256, path) ||
		!(bytes = malloc(FILE_MAX)))
		return;
	size_t len = piece_table_encode(t, bytes);
	store_be64(bytes + len, check_of(sha256, bytes, len));
	snprintf(temp, sizeof(temp), "%s.%ld", path, syscall(SYS_gettid));
	(void)mkdir(store, 0700);
	replace_open(&r, 0600);
	replace_write(&r, bytes, len + CHECK_LEN);
	(void)replace_finish(&r);
	free(bytes);
}

/* It allocates the space, because statvfs() does not show a user's quota. */
bool piece_store_has_room(const char *store)
{
	char temp[PATH_MAX];

	if (!store || snprintf(temp, sizeof(temp), "%s/XXXXXX", store) >= PATH_MAX)
		return false;
	(void)mkdir(store, 0700);
	int fd = mkostemp(temp, O_CLOEXEC);
	if (fd < 0)
		return false;
	unlink(temp);
	int error = posix_fallocate(fd, 0, FILE_MAX);
	close(fd);
	return error == 0 || error == EOPNOTSUPP;
}

bool piece_store_has(const char *store, const uint8_t sha256[static 32])
{
	char path[PATH_MAX];

	return path_of(store, sha256, path) && access(path, R_OK) == 0;
}

uint8_t *piece_store_load(const char *store, const uint8_t sha256[static 32], size_t *len)
{
	char path[PATH_MAX];
	int fd = path_of(store, sha256, path)
	                 ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
	                 : -1;

	if (fd < 0)
		return NULL;
	uint8_t *bytes = malloc(FILE_MAX);
	ssize_t n = bytes ? read(fd, bytes, FILE_MAX) : -1;
	close(fd);
	if (n > CHECK_LEN) {
		*len = (size_t)n - CHECK_LEN;
		if (load_be64(bytes + *len) == check_of(sha256, bytes, *len))
			return bytes;
	}
	if (n >= 0)
		unlink(path); /* so that it is no longer offered */
	free(bytes);
	return NULL;
}

void piece_store_tidy(
	const char *store, bool (*needs)(void *arg, const uint8_t sha256[32]), void *arg)
{
	DIR *folder = store ? opendir(store) : NULL;
	time_t now = time(NULL);
	uint8_t sha256[32];
	struct stat st;

	if (!folder)
		return;
	for (const struct dirent *e; (e = readdir(folder));) {
		size_t len = strlen(e->d_name); /* a longer name is that of a temporary file */
		if (len < 64 || hex_decode(e->d_name, 64, sha256, sizeof(sha256)) != 32 ||
			fstatat(dirfd(folder), e->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
			st.st_mtime > now - DAY_S)
			continue;
		if (len == 64 && needs(arg, sha256))
			(void)utimensat(dirfd(folder), e->d_name, NULL, AT_SYMLINK_NOFOLLOW);
		else if (st.st_mtime < now - KEPT_S)
			(void)unlinkat(dirfd(folder), e->d_name, 0);
	}
	closedir(folder);
}
