/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/links.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "share/fetch/dest.h"
#include "share/local/agent_protocol.h"
#include "session/sharer.h"

#define ANSWER_MS 1000

/* A file whose ctime is about to change. */
struct carried {
	bool is_known; /* the cache has its hash */
	struct volume volume;
	struct agent_mode file;
};

static struct carried carry_begin(struct links *l, int folder, const struct stat *st, bool is_going)
{
	if (st->st_dev != l->device)
		l->volume = beneath_volume(folder);
	l->device = st->st_dev;
	struct user_cache_key key = user_cache_quick_key(st, l->volume);
	struct carried c = {.volume = key.volume, .file.stamp = key.stamp};

	key.is_going = is_going;
	c.is_known = S_ISREG(st->st_mode) && user_cache_find(&l->cache, &key, c.file.sha256);
	return c;
}

/* st: the file afterwards. */
static void carry_end(struct links *l, const struct carried *c, const struct stat *st)
{
	const struct user_cache_key key = user_cache_quick_key(st, c->volume);

	if (c->is_known && stamp_same_contents(&c->file.stamp, &key.stamp))
		user_cache_keep(&l->cache, &key, c->file.sha256);
}

/* Tells dht share, and waits until it has listened. One that hangs is told no more. */
static void vouch(struct links *l, const struct agent_mode *file)
{
	int fd = l->is_unheard ? -1 : sharer_find(".", &(struct folders_top){});

	if (fd < 0)
		return;
	l->is_unheard = send(fd, file, sizeof(*file), MSG_NOSIGNAL) < 0 ||
	                poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ANSWER_MS) != 1;
	close(fd);
}

int links_remove(struct links *l, int folder, const char *name, const struct stat *st)
{
	const struct carried c = carry_begin(l, folder, st, st->st_nlink == 1);
	int fd = c.is_known && st->st_nlink > 1
	                 ? openat(folder, name, O_PATH | O_NOFOLLOW | O_CLOEXEC)
	                 : -1;
	int error = unlinkat(folder, name, 0) == 0 ? 0 : errno;
	struct stat after;

	if (fd < 0)
		return error;
	if (fstat(fd, &after) == 0)
		carry_end(l, &c, &after);
	close(fd);
	return error;
}

int links_set_mode(struct links *l, const struct modes *m, const struct sums_entry *e, int folder,
	const char *name, const struct stat *st)
{
	int fd = openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	struct stat opened;

	if (fd < 0)
		return errno;
	const struct carried c = carry_begin(l, folder, st, false);
	if (c.is_known && st->st_size >= USER_CACHE_MIN)
		vouch(l, &c.file);
	bool is_same = fstat(fd, &opened) == 0 && opened.st_ino == st->st_ino;
	int error = is_same ? modes_set(m, e, fd) : ESTALE;
	if (fstat(fd, &opened) == 0)
		carry_end(l, &c, &opened);
	close(fd);
	return error;
}

/* ---- Counting a file's names ---- */

struct count {
	ino_t inode;
	nlink_t times;
};

static int by_inode(const void *a, const void *b)
{
	const struct count *x = a, *y = b;

	return (x->inode > y->inode) - (x->inode < y->inode);
}

nlink_t links_count(struct links *l, const struct stat *st)
{
	struct count *new = malloc(sizeof(*new)), **found = NULL;

	if (new) {
		*new = (struct count){st->st_ino, 0};
		found = tsearch(new, &l->counts, by_inode);
	}
	if (!found || *found != new)
		free(new);
	return found ? ++(*found)->times : 0;
}

/* ---- Linking ---- */

struct linking {
	struct links *links;
	struct dest_folder from, to;
	uid_t user;
	mode_t others_writing; /* the rights to write that the umask does not allow */
	bool is_from_current;
	struct links_folder target;
};

/* st: the file after the link was made. A large file is left to the update, which opens it to test
 * for a writer, because a write through a mapping may leave the stamp as it is. */
static void note_verified(const struct linking *k, const struct sums_entry *e,
	const struct carried *c, const struct stat *st)
{
	const struct stamp now = stamp_of(st, 0);

	if (!k->target.verified || e->size >= USER_CACHE_MIN)
		return;
	if (c->is_known && stamp_same_contents(&c->file.stamp, &now) &&
		memcmp(c->file.sha256, e->sha256, sizeof(e->sha256)) == 0)
		k->target.verified[e - k->target.sums->entries] = now;
}

/* The file may be a mount point, whose server may never answer; linkat() then refuses it. On a
 * local disk, the cached attributes of all other files are right. Some sandboxes refuse the flag.
 */
static int stat_source(const struct linking *k, int folder, const char *name, struct stat *st)
{
	int flags = AT_SYMLINK_NOFOLLOW | (k->target.verified ? AT_STATX_DONT_SYNC : 0);

	if (fstatat(folder, name, st, flags) == 0)
		return 0;
	return errno == EINVAL ? fstatat(folder, name, st, AT_SYMLINK_NOFOLLOW) : -1;
}

/* Returns whether the file needs no download. On a full disk that is so even without the link, as
 * the caller tries again when it has made room. */
static bool link_file(struct linking *k, const char *old_path, const struct sums_entry *e)
{
	const char *old_name, *name;
	struct stat st, there;
	int source = dest_folder_parent(&k->from, old_path, false, &old_name);

	if (source < 0 || stat_source(k, source, old_name, &st) != 0)
		return false;
	bool is_ours = st.st_uid == k->user && !(st.st_mode & k->others_writing);
	bool has_added_bit = e->kind == SUMS_FILE && (st.st_mode & MODES_EXECUTE);
	if (has_added_bit && !k->is_from_current)
		return false;
	if (!S_ISREG(st.st_mode) || !is_ours || links_count(k->links, &st) != 1)
		return false;
	int folder = dest_folder_parent(&k->to, e->name, true, &name);
	if (folder < 0)
		return errno == ENOSPC;
	const struct carried c = carry_begin(k->links, folder, &st, false);
	int error = linkat(source, old_name, folder, name, 0) == 0 ? 0 : errno;
	/* An earlier try, or an overtaken release, may have left something under this name. */
	if (error != 0 && fstatat(folder, name, &there, AT_SYMLINK_NOFOLLOW) == 0) {
		if (there.st_ino == st.st_ino)
			return true;
		(void)links_remove(k->links, folder, name, &there);
		error = linkat(source, old_name, folder, name, 0) == 0 ? 0 : errno;
	}
	if (error != 0)
		return error == ENOSPC;
	/* The old folder may be open to a user who has put his own file there meanwhile. */
	if (fstatat(folder, name, &there, AT_SYMLINK_NOFOLLOW) == 0 && there.st_ino == st.st_ino) {
		carry_end(k->links, &c, &there);
		note_verified(k, e, &c, &there);
		return true;
	}
	unlinkat(folder, name, 0);
	return false;
}

static int by_contents(const void *a, const void *b)
{
	const struct sums_entry *x = a, *y = b;
	int order = memcmp(x->sha256, y->sha256, sizeof(x->sha256));

	if (order == 0)
		order = (int)x->kind - (int)y->kind;
	return order ? order : (int)x->access - (int)y->access;
}

/* Links the files that have moved to another name. Usually few files are missing, so it sorts only
 * the old entries whose hash begins as that of a missing one. */
static void link_moved(
	struct linking *k, const struct sums *had, const struct sums *wanted, bool *has)
{
	struct sums_entry *sorted = calloc(had->count + 1, sizeof(*sorted));
	bool is_missing[UINT8_MAX + 1] = {};
	size_t count = 0;

	if (!sorted)
		return;
	for (size_t i = 0; i < wanted->count; i++)
		if (!has[i] && sums_is_file(&wanted->entries[i]))
			is_missing[wanted->entries[i].sha256[0]] = true;
	for (size_t i = 0; i < had->count; i++)
		if (is_missing[had->entries[i].sha256[0]])
			sorted[count++] = had->entries[i];
	qsort(sorted, count, sizeof(*sorted), by_contents);
	for (size_t i = 0; i < wanted->count; i++) {
		const struct sums_entry *e = &wanted->entries[i];
		if (has[i] || !sums_is_file(e))
			continue;
		const struct sums_entry *old = bsearch(
			e, sorted, count, sizeof(*sorted), by_contents);
		has[i] = old && link_file(k, old->name, e);
	}
	free(sorted);
}

void links_make(struct links *l, struct links_folder from, struct links_folder to, bool *has)
{
	mode_t mask = umask(0077);
	struct linking k = {l, DEST_FOLDER_CLOSED, DEST_FOLDER_CLOSED, geteuid(),
		mask & (S_IWGRP | S_IWOTH), from.is_current, to};

	umask(mask);
	k.from.top = from.fd;
	k.from.avoids_mounts = true;
	k.to.top = to.fd;
	for (size_t i = 0; i < to.sums->count; i++) {
		const struct sums_entry *e = &to.sums->entries[i];
		if (has[i] || !sums_is_file(e))
			continue;
		const struct sums_entry *old = sums_find(from.sums, e->name);
		if (old && by_contents(old, e) == 0)
			has[i] = link_file(&k, old->name, e);
	}
	if (from.sums->count > 0)
		link_moved(&k, from.sums, to.sums, has);
	dest_folder_forget(&k.from);
	dest_folder_forget(&k.to);
}

void links_fini(struct links *l)
{
	user_cache_fini(&l->cache);
	tdestroy(l->counts, free);
	l->counts = NULL;
}
