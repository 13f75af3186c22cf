/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/links.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "share/line/agent_protocol.h"
#include "tools/session/sharer.h"

#define ANSWER_MS 1000

/* A file whose number of links is about to change. */
struct carried {
	int fd; /* -1: its hash is not known */
	struct stamp stamp;
	uint8_t sha256[32];
};

static struct carried carry_begin(struct links *l, const char *path, const struct stat *st)
{
	struct carried c = {.fd = -1};

	if (!S_ISREG(st->st_mode) || st->st_size < USER_CACHE_MIN ||
		(c.fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)) < 0)
		return c;
	const struct user_cache_key key = user_cache_key(c.fd, st);
	c.stamp = key.stamp;
	if (!user_cache_find(&l->cache, &key, c.sha256)) {
		close(c.fd);
		c.fd = -1;
	}
	return c;
}

/* Tells dht share, and waits until it has listened. One that hangs is told no more. */
static void vouch(struct links *l, const struct carried *c)
{
	struct agent_link link = {.stamp = c->stamp};
	int fd = c->fd < 0 || l->is_unheard ? -1 : sharer_find(".", &(struct folders_top){0});

	if (fd < 0)
		return;
	memcpy(link.sha256, c->sha256, sizeof(link.sha256));
	l->is_unheard = send(fd, &link, sizeof(link), MSG_NOSIGNAL) < 0 ||
	                poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ANSWER_MS) != 1;
	close(fd);
}

static void carry_end(struct links *l, const struct carried *c)
{
	struct stat st;

	if (c->fd < 0)
		return;
	if (fstat(c->fd, &st) == 0) {
		const struct user_cache_key key = user_cache_key(c->fd, &st);
		if (stamp_same_contents(&c->stamp, &key.stamp))
			user_cache_keep(&l->cache, &key, c->sha256);
	}
	close(c->fd);
}

int links_remove(struct links *l, const char *path)
{
	struct carried c = {.fd = -1};
	struct stat st;

	if (lstat(path, &st) == 0 && st.st_nlink > 1)
		c = carry_begin(l, path, &st);
	int error = unlink(path) == 0 ? 0 : errno;
	vouch(l, &c);
	carry_end(l, &c);
	return error;
}

/* Makes the folders on the way to `path`. name points into it, to what the list calls the file. */
static void make_way(char *path, char *name, const struct sums *wanted)
{
	for (char *slash = name; (slash = strchr(slash, '/')); *slash++ = '/') {
		*slash = '\0';
		const struct sums_entry *e = sums_find(wanted, name);
		(void)mkdir(path, links_mode(e ? e->access : SUMS_PUBLIC));
	}
}

static bool link_file(
	struct links *l, const char *source, char *path, char *name, const struct sums *wanted)
{
	struct stat st, there;

	if (lstat(source, &st) != 0 || !S_ISREG(st.st_mode))
		return false;
	bool exists = lstat(path, &there) == 0;
	if (exists && there.st_ino == st.st_ino)
		return true;
	if (exists)
		(void)links_remove(l, path);
	const struct carried c = carry_begin(l, source, &st);
	vouch(l, &c);
	bool is_linked = link(source, path) == 0;
	if (!is_linked && errno == ENOENT) {
		make_way(path, name, wanted);
		is_linked = link(source, path) == 0;
	}
	carry_end(l, &c);
	return is_linked;
}

static int by_contents(const void *a, const void *b)
{
	const struct sums_entry *x = a, *y = b;
	int order = memcmp(x->sha256, y->sha256, sizeof(x->sha256));

	if (order == 0)
		order = (int)x->kind - (int)y->kind;
	return order ? order : (int)x->access - (int)y->access;
}

void links_make(struct links *l, const char *from, const struct sums *had, const char *to,
	const struct sums *wanted, bool *has)
{
	struct sums_entry *sorted = had->count ? calloc(had->count, sizeof(*sorted)) : NULL;
	char source[PATH_MAX], path[PATH_MAX];

	if (!sorted)
		return;
	memcpy(sorted, had->entries, had->count * sizeof(*sorted));
	qsort(sorted, had->count, sizeof(*sorted), by_contents);
	for (size_t i = 0; i < wanted->count; i++) {
		const struct sums_entry *e = &wanted->entries[i], *old = sums_find(had, e->name);
		if (has[i] || !sums_is_file(e))
			continue;
		if (!old || by_contents(old, e) != 0)
			old = bsearch(e, sorted, had->count, sizeof(*sorted), by_contents);
		has[i] = old && snprintf(source, PATH_MAX, "%s/%s", from, old->name) < PATH_MAX &&
		         snprintf(path, PATH_MAX, "%s/%s", to, e->name) < PATH_MAX &&
		         link_file(l, source, path, path + strlen(to) + 1, wanted);
	}
	free(sorted);
}

void links_fini(struct links *l)
{
	user_cache_fini(&l->cache);
}
