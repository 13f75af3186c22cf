/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/fs_thread.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/thread.h"

/* ---- The thread ---- */

static void close_folder(struct fs_thread *p)
{
	if (p->dir)
		closedir(p->dir);
	p->dir = NULL;
}

static void close_if_open(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

static void destroy(struct fs_thread *p)
{
	close_folder(p);
	close_if_open(&p->base);
	close_if_open(&p->fd);
	close_if_open(&p->inotify_fd);
	pthread_cond_destroy(&p->changed);
	pthread_mutex_destroy(&p->lock);
	free(p);
}

static void *make_calls(void *fs)
{
	struct fs_thread *p = fs;

	pthread_mutex_lock(&p->lock);
	while (!p->freed) {
		fs_thread_call *call = p->call;
		if (!call) {
			pthread_cond_wait(&p->changed, &p->lock);
			continue;
		}
		pthread_mutex_unlock(&p->lock);
		call(p);
		pthread_mutex_lock(&p->lock);
		p->call = NULL;
		pthread_cond_broadcast(&p->changed);
	}
	bool is_left = p->is_left;
	pthread_mutex_unlock(&p->lock);
	if (is_left)
		destroy(p);
	return NULL;
}

struct fs_thread *fs_thread_new(int inotify_fd)
{
	struct fs_thread *p = calloc(1, sizeof(*p));
	sigset_t all, before;
	int err;

	if (!p)
		return NULL;
	p->base = p->fd = -1;
	p->inotify_fd = fcntl(inotify_fd, F_DUPFD_CLOEXEC, 0);
	pthread_mutex_init(&p->lock, NULL);
	thread_cond_init(&p->changed);
	sigfillset(&all); /* the new thread must not receive signals */
	pthread_sigmask(SIG_SETMASK, &all, &before);
	err = pthread_create(&p->thread, NULL, make_calls, p);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (err == 0)
		return p;
	destroy(p);
	errno = err;
	return NULL;
}

void fs_thread_free(struct fs_thread *p)
{
	if (!p)
		return;
	pthread_t thread = p->thread;
	pthread_mutex_lock(&p->lock);
	bool is_left = p->is_left = p->call != NULL;
	p->freed = true;
	pthread_cond_broadcast(&p->changed);
	pthread_mutex_unlock(&p->lock);
	if (is_left) {
		pthread_detach(thread);
	} else {
		pthread_join(thread, NULL);
		destroy(p);
	}
}

bool fs_thread_set_base(struct fs_thread *p, int folder)
{
	close_if_open(&p->base);
	p->base = fcntl(folder, F_DUPFD_CLOEXEC, 0);
	return p->base >= 0;
}

void fs_thread_start(struct fs_thread *p, fs_thread_call *call)
{
	pthread_mutex_lock(&p->lock);
	p->call = call;
	pthread_mutex_unlock(&p->lock);
	pthread_cond_broadcast(&p->changed);
}

bool fs_thread_wait(struct fs_thread *p, unsigned wait_ms)
{
	struct timespec end = clock_deadline(CLOCK_MONOTONIC, wait_ms);
	bool returned;

	pthread_mutex_lock(&p->lock);
	while (p->call && pthread_cond_timedwait(&p->changed, &p->lock, &end) == 0)
		continue;
	returned = !p->call;
	pthread_mutex_unlock(&p->lock);
	return returned;
}

/* ---- The calls ---- */

void fs_thread_open_root(struct fs_thread *p)
{
	close_if_open(&p->fd);
	p->is_new = true;
	p->fd = root_path_open(&p->where);
	p->error = p->fd < 0 ? errno : 0;
}

void fs_thread_check_root(struct fs_thread *p)
{
	p->is_new = false;
	if (!root_path_is_there(&p->where))
		fs_thread_open_root(p);
}

void fs_thread_stat(struct fs_thread *p)
{
	p->error = beneath_stat(p->base, p->path, &p->st) == 0 ? 0 : errno;
	close_if_open(&p->base);
}

/* Adds the inotify watch through /proc/self/fd, so that it is on the opened folder even if the path
 * has changed. */
static int watch_folder(const struct fs_thread *p, int fd)
{
	char path[32];
	int watch;

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	watch = inotify_add_watch(p->inotify_fd, path, p->events);
	return watch >= 0 ? watch : -errno;
}

void fs_thread_open_folder(struct fs_thread *p)
{
	int fd = beneath_open_folder(p->base, p->path);

	p->error = fd < 0 ? errno : 0;
	p->count = 0;
	p->watch = 0;
	close_folder(p);
	close_if_open(&p->base);
	if (fd < 0)
		return;
	p->kind = beneath_kind(fd);
	p->dir = p->kind == BENEATH_KERNEL ? NULL : fdopendir(fd);
	if (!p->dir) {
		p->error = p->kind == BENEATH_KERNEL ? EOPNOTSUPP : errno;
		close(fd);
		return;
	}
	(void)fstat(fd, &p->st);
	p->place = beneath_place(fd);
	if (p->events)
		p->watch = watch_folder(p, fd);
	fs_thread_read_folder(p);
}

static void add_name(struct fs_thread *p, const struct dirent *d)
{
	struct fs_thread_name *n = &p->names[p->count++];

	strcpy(n->name, d->d_name);
	n->st.st_mode = S_IFDIR;
	n->error = 0;
	if (d->d_type != DT_DIR && fstatat(dirfd(p->dir), n->name, &n->st, AT_SYMLINK_NOFOLLOW))
		n->error = errno;
}

void fs_thread_read_folder(struct fs_thread *p)
{
	for (p->count = 0, p->error = 0; p->count < FS_THREAD_NAMES;) {
		errno = 0;
		const struct dirent *d = readdir(p->dir);
		if (!d) {
			p->error = errno;
			close_folder(p);
			return;
		}
		if (p->only[0] ? strcmp(d->d_name, p->only) == 0
			       : strcmp(d->d_name, ".") != 0 && strcmp(d->d_name, "..") != 0)
			add_name(p, d);
	}
}
