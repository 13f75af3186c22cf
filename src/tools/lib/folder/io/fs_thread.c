/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/io/fs_thread.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/path.h"
#include "sys/thread.h"

/* ---- The thread ---- */

static void close_folder(struct fs_thread *t)
{
	if (t->dir)
		closedir(t->dir);
	t->dir = NULL;
}

static void destroy(struct fs_thread *t)
{
	close_folder(t);
	fd_clear(&t->base);
	fd_clear(&t->fd);
	fd_clear(&t->inotify_fd);
	pthread_cond_destroy(&t->changed);
	pthread_mutex_destroy(&t->lock);
	free(t);
}

static void *make_calls(void *fs)
{
	struct fs_thread *t = fs;

	pthread_mutex_lock(&t->lock);
	while (!t->freed) {
		fs_thread_call *call = t->call;
		if (!call) {
			pthread_cond_wait(&t->changed, &t->lock);
			continue;
		}
		pthread_mutex_unlock(&t->lock);
		call(t);
		pthread_mutex_lock(&t->lock);
		t->call = NULL;
		pthread_cond_broadcast(&t->changed);
	}
	bool is_left = t->is_left;
	pthread_mutex_unlock(&t->lock);
	if (is_left)
		destroy(t);
	return NULL;
}

struct fs_thread *fs_thread_new(int inotify_fd)
{
	struct fs_thread *t = calloc(1, sizeof(*t));

	if (!t)
		return NULL;
	t->base = t->fd = -1;
	t->inotify_fd = fcntl(inotify_fd, F_DUPFD_CLOEXEC, 0);
	pthread_mutex_init(&t->lock, NULL);
	thread_cond_init(&t->changed);
	if (thread_start(&t->thread, make_calls, t) == 0)
		return t;
	int err = errno;
	destroy(t);
	errno = err;
	return NULL;
}

void fs_thread_free(struct fs_thread *t)
{
	if (!t)
		return;
	pthread_t thread = t->thread;
	pthread_mutex_lock(&t->lock);
	bool is_left = t->is_left = t->call != NULL;
	t->freed = true;
	pthread_cond_broadcast(&t->changed);
	pthread_mutex_unlock(&t->lock);
	if (is_left) {
		pthread_detach(thread);
	} else {
		pthread_join(thread, NULL);
		destroy(t);
	}
}

bool fs_thread_set_base(struct fs_thread *t, int folder)
{
	fd_clear(&t->base);
	t->base = fcntl(folder, F_DUPFD_CLOEXEC, 0);
	return t->base >= 0;
}

void fs_thread_start(struct fs_thread *t, fs_thread_call *call)
{
	pthread_mutex_lock(&t->lock);
	t->call = call;
	pthread_mutex_unlock(&t->lock);
	pthread_cond_broadcast(&t->changed);
}

bool fs_thread_wait(struct fs_thread *t, unsigned wait_ms)
{
	struct timespec end = clock_deadline(CLOCK_MONOTONIC, wait_ms);
	bool returned;

	pthread_mutex_lock(&t->lock);
	while (t->call && pthread_cond_timedwait(&t->changed, &t->lock, &end) == 0)
		continue;
	returned = !t->call;
	pthread_mutex_unlock(&t->lock);
	return returned;
}

/* ---- The calls ---- */

void fs_thread_open_root(struct fs_thread *t)
{
	fd_clear(&t->fd);
	t->is_new = true;
	t->fd = root_path_open(&t->where);
	t->error = t->fd < 0 ? errno : 0;
}

void fs_thread_check_root(struct fs_thread *t)
{
	t->is_new = false;
	if (!root_path_is_there(&t->where) || beneath_is_stale(t->base))
		fs_thread_open_root(t);
	fd_clear(&t->base);
}

unsigned fs_thread_link_climb(int folder, const char *path, const struct stat *st)
{
	char target[PATH_MAX];
	ssize_t len = S_ISLNK(st->st_mode) ? readlinkat(folder, path, target, PATH_MAX - 1) : -1;

	if (len < 0)
		return UINT_MAX;
	target[len] = '\0';
	return path_climb(target);
}

void fs_thread_stat(struct fs_thread *t)
{
	t->error = beneath_stat(t->base, t->path, &t->st) == 0 ? 0 : errno;
	if (t->error == 0)
		t->climb = fs_thread_link_climb(t->base, t->path, &t->st);
	fd_clear(&t->base);
}

/* Adds the inotify watch through /proc/self/fd, so that it is on the opened folder even if the path
 * has changed. */
static int watch_folder(const struct fs_thread *t, int fd)
{
	int watch = inotify_add_watch(t->inotify_fd, fd_link(fd).path, t->events);

	return watch >= 0 ? watch : -errno;
}

void fs_thread_open_folder(struct fs_thread *t)
{
	int fd = beneath_open_folder(t->base, t->path);

	t->error = fd < 0 ? errno : 0;
	t->count = 0;
	t->watch = 0;
	close_folder(t);
	fd_clear(&t->base);
	if (fd < 0)
		return;
	t->kind = beneath_kind(fd);
	t->dir = t->kind == BENEATH_KERNEL ? NULL : fdopendir(fd);
	if (!t->dir) {
		t->error = t->kind == BENEATH_KERNEL ? EOPNOTSUPP : errno;
		close(fd);
		return;
	}
	struct stat st;
	t->device = t->kind == BENEATH_REMOTE && fstat(fd, &st) == 0 ? st.st_dev : 0;
	t->place = beneath_place(fd);
	t->volume = beneath_volume(fd);
	if (t->events)
		t->watch = watch_folder(t, fd);
	fs_thread_read_folder(t);
}

static void add_name(struct fs_thread *t, const struct dirent *d)
{
	struct fs_thread_name *n = &t->names[t->count++];

	strcpy(n->name, d->d_name);
	n->st.st_mode = S_IFDIR;
	n->error = 0;
	if (d->d_type != DT_DIR && fstatat(dirfd(t->dir), n->name, &n->st, AT_SYMLINK_NOFOLLOW))
		n->error = errno;
	else
		n->climb = fs_thread_link_climb(dirfd(t->dir), n->name, &n->st);
}

void fs_thread_read_folder(struct fs_thread *t)
{
	for (t->count = 0, t->error = 0; t->count < FS_THREAD_NAMES;) {
		errno = 0;
		const struct dirent *d = readdir(t->dir);
		if (!d) {
			t->error = errno;
			close_folder(t);
			return;
		}
		if (t->only[0] ? strcmp(d->d_name, t->only) == 0
			       : strcmp(d->d_name, ".") != 0 && strcmp(d->d_name, "..") != 0)
			add_name(t, d);
	}
}
