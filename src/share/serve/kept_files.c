/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/kept_files.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "folder/beneath.h"
#include "folder/folders.h"
#include "sys/clock.h"
#include "sys/fd.h"

#define TIGHT 2 /* a disk is tight if it has less free space than so many times the file's size */

struct kept_file {
	uint8_t sha256[32];
	struct ip client;
	bool is_guest;
	int fd; /* -1: the entry is free */
	struct stat opened;
	bool is_remote;
	unsigned users;
	uint64_t until_ms;
};

struct kept_files {
	struct folders *folders;
	pthread_mutex_t lock;
	struct kept_file files[KEPT_FILES];
};

struct kept_files *kept_files_new(struct folders *folders)
{
	struct kept_files *all = calloc(1, sizeof(*all));

	if (!all)
		return NULL;
	all->folders = folders;
	pthread_mutex_init(&all->lock, NULL);
	for (size_t i = 0; i < KEPT_FILES; i++)
		all->files[i].fd = -1;
	return all;
}

void kept_files_free(struct kept_files *all)
{
	if (!all)
		return;
	for (size_t i = 0; i < KEPT_FILES; i++)
		fd_close(all->files[i].fd);
	pthread_mutex_destroy(&all->lock);
	free(all);
}

/* An update in place counts on the space of the files that it replaces. */
static bool is_in_the_way(int fd)
{
	struct statvfs fs;
	struct stat st;

	if (fstat(fd, &st) != 0 || st.st_nlink > 0 || fstatvfs(fd, &fs) != 0 || fs.f_blocks == 0)
		return false;
	return (uint64_t)fs.f_bavail * fs.f_frsize / TIGHT < (uint64_t)st.st_size;
}

/* A file in a network folder is not looked at, because its server may hang. */
static bool is_over(const struct kept_file *f, uint64_t now_ms)
{
	return now_ms >= f->until_ms || (!f->is_remote && is_in_the_way(f->fd));
}

/* To close a large deleted file takes long, so the lock is not held meanwhile. */
void kept_files_tidy(struct kept_files *all)
{
	uint64_t now_ms = clock_ms();
	int over[KEPT_FILES];
	size_t count = 0;

	pthread_mutex_lock(&all->lock);
	for (struct kept_file *f = all->files; f < all->files + KEPT_FILES; f++) {
		if (f->fd < 0 || f->users > 0 || !is_over(f, now_ms))
			continue;
		over[count++] = f->fd;
		f->fd = -1;
	}
	pthread_mutex_unlock(&all->lock);
	while (count > 0)
		fd_close(over[--count]);
}

static struct kept_file *find_file(struct kept_files *all, const struct kept_key *key)
{
	for (struct kept_file *f = all->files; f < all->files + KEPT_FILES; f++)
		if (f->fd >= 0 && ip_equal(&f->client, &key->client) &&
			f->is_guest == key->is_guest &&
			memcmp(f->sha256, key->sha256, sizeof(f->sha256)) == 0)
			return f;
	return NULL;
}

/* ---- Serving ---- */

/* A write may have restored the mtime. So only a link that has come or gone excuses a new ctime. */
static bool is_as_it_was(int fd, const struct stat *before)
{
	struct stat now;

	if (fstat(fd, &now) != 0)
		return false;
	const struct stamp was = stamp_of(before, 0), is = stamp_of(&now, 0);
	bool has_same_access = now.st_mode == before->st_mode && now.st_uid == before->st_uid &&
	                       now.st_gid == before->st_gid;
	bool is_relinked = now.st_nlink != before->st_nlink && stamp_same_contents(&was, &is);
	return has_same_access && (stamp_equal(&was, &is) || is_relinked);
}

static bool is_deleted(int fd)
{
	char path[PATH_MAX];

	return beneath_deleted_path(fd, path);
}

int kept_files_open(struct kept_files *all, const struct kept_key *key, uint64_t *size)
{
	pthread_mutex_lock(&all->lock);
	const struct kept_file *f = find_file(all, key);
	int parked = f ? fcntl(f->fd, F_DUPFD_CLOEXEC, 0) : -1;
	const struct stat opened = f ? f->opened : (struct stat){};
	pthread_mutex_unlock(&all->lock);
	if (parked < 0)
		return -1;
	int fd = beneath_unpark(parked);
	fd_close(parked);
	bool is_readable = fd >= 0 && !(fcntl(fd, F_GETFL) & O_PATH);
	if (!is_readable || !is_as_it_was(fd, &opened) || is_in_the_way(fd) ||
		!(is_deleted(fd) || folders_hold(all->folders, fd,
					    key->is_guest ? FOLDERS_PUBLIC : FOLDERS_ANY)))
		fd_clear(&fd);
	*size = (uint64_t)opened.st_size;
	return fd;
}

/* ---- Keeping ---- */

static struct kept_file *make_room(struct kept_files *all)
{
	struct kept_file *best = NULL;

	for (struct kept_file *f = all->files; f < all->files + KEPT_FILES; f++)
		if (f->users == 0 && (!best || f->until_ms < best->until_ms))
			best = f;
	return best;
}

struct kept_use kept_begin(
	struct kept_files *all, const struct kept_key *key, int fd, bool has_more)
{
	struct kept_file fresh = {.client = key->client,
		.is_guest = key->is_guest,
		.fd = fcntl(fd, F_DUPFD_CLOEXEC, 0)};

	if (fstat(fresh.fd, &fresh.opened) != 0) {
		fd_close(fresh.fd);
		return (struct kept_use){};
	}
	memcpy(fresh.sha256, key->sha256, sizeof(fresh.sha256));
	fresh.is_remote = beneath_kind(fresh.fd) == BENEATH_REMOTE;
	beneath_park(fresh.fd); /* or a follower would take its release for one in use */
	pthread_mutex_lock(&all->lock);
	struct kept_file *f = find_file(all, key);
	/* The same bytes may be in another file by now. */
	bool is_kept = f && f->opened.st_ino == fresh.opened.st_ino;
	if (!f && has_more)
		f = make_room(all);
	int unused = f && !is_kept ? f->fd : fresh.fd;
	if (f && !is_kept) {
		fresh.users = f->users;
		*f = fresh;
	}
	if (f)
		f->users++;
	pthread_mutex_unlock(&all->lock);
	fd_close(unused);
	return (struct kept_use){all, f};
}

void kept_end(struct kept_use use)
{
	if (!use.file)
		return;
	pthread_mutex_lock(&use.all->lock);
	use.file->users--;
	use.file->until_ms = clock_ms() + KEPT_MS;
	pthread_mutex_unlock(&use.all->lock);
}

struct wrapper {
	struct kept_use use;
	struct http_stream inner;
};

static ssize_t read_inner(void *arg, uint64_t at, void *buffer, size_t max)
{
	const struct wrapper *w = arg;

	return w->inner.read(w->inner.arg, at, buffer, max);
}

static void close_wrapper(void *arg)
{
	struct wrapper *w = arg;

	if (w->inner.close)
		w->inner.close(w->inner.arg);
	kept_end(w->use);
	free(w);
}

struct http_stream kept_wrap(struct kept_use use, const struct http_stream *inner)
{
	struct wrapper *w = malloc(sizeof(*w));
	const struct http_stream own = inner ? *inner : (struct http_stream){};

	if (!w) {
		kept_end(use);
		return own;
	}
	*w = (struct wrapper){use, own};
	return (struct http_stream){own.read ? read_inner : NULL, close_wrapper, w};
}
