/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Files that have several names in the shared folders, as the releases of a channel do.
 *
 * Making or removing a hard link changes the file's ctime, which otherwise means that it has to be
 * read again. So where a name that has come or gone explains the new ctime, and size and mtime are
 * the same, all names keep the hash. inotify reports a write through any name that is watched.
 *
 * So a write at about that time is missed if it keeps the size, restores the mtime, and goes
 * through a link that is not watched: one outside the shared folders, or one not yet seen. A file
 * with an mtime in whole seconds, or with over LINKS_MAX links, is always read again.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "folder/folders_impl.h"

/* Twice the highest --keep of dht follow. There is a limit because each change visits all names. */
#define LINKS_MAX  2000
#define LINKS_GONE UINT16_MAX

uint16_t names_count(const struct entry *folder, const struct stat *st)
{
	bool has_inodes = folder->kind == BENEATH_LOCAL && folder->place == 0;
	/* A new file may get the inode of a deleted one. Archives give both the same mtime. */
	bool has_own_time = st->st_mtim.tv_nsec != 0;

	return has_inodes && has_own_time && st->st_nlink <= LINKS_MAX ? (uint16_t)st->st_nlink : 0;
}

bool names_resize(struct folders *f)
{
	const struct hmap old = f->inodes;
	size_t count = (f->tree.mask + 1) / 2;

	if (old.mask + 1 == count)
		return true;
	struct hmap_node **chains = calloc(count, sizeof(*chains));
	if (!chains)
		return false;
	hmap_init(&f->inodes, chains, count);
	for (size_t i = 0; old.chains && i <= old.mask; i++)
		for (struct hmap_node *n = old.chains[i], *next; n; n = next) {
			next = n->next;
			hmap_add(&f->inodes, n, n->fingerprint);
		}
	free(old.chains);
	return true;
}

void names_add(struct folders *f, struct entry *e)
{
	(void)names_resize(f); /* without memory the table only gets slower */
	if (e->links > 0)
		hmap_add(&f->inodes, &e->by_inode, stamp_key(&e->stamp));
}

void names_remove(struct folders *f, struct entry *e)
{
	if (e->links > 0)
		hmap_remove(&f->inodes, &e->by_inode);
}

/* The first known name from n on that is not e. */
static struct entry *other_from(struct hmap_node *n, const struct entry *e)
{
	for (; n; n = hmap_next(n)) {
		struct entry *other = container_of(n, struct entry, by_inode);
		if (other != e)
			return other;
	}
	return NULL;
}

struct entry *names_other(const struct folders *f, const struct entry *e, const struct stamp *s)
{
	return other_from(hmap_first(&f->inodes, stamp_key(s)), e);
}

/* The name may have been deleted unseen. Then another file may have its inode, size and mtime. */
static bool still_names(const struct entry *e, const struct stat *st)
{
	char path[PATH_MAX];
	struct stat now;

	if (!tree_path(e, path) || fstatat(tree_root(e)->fd, path, &now, AT_SYMLINK_NOFOLLOW) != 0)
		return false;
	return now.st_ino == st->st_ino && now.st_dev == st->st_dev;
}

bool names_explain(struct folders *f, struct entry *e, const struct stat *st, struct hash_result *r)
{
	uint16_t links = names_count(e->parent, st);
	bool is_same_file = stamp_same_contents(&e->stamp, &r->stamp);
	bool is_new_name = !is_same_file && !f->moved;
	bool has_hash = is_same_file && e->state == ENTRY_KNOWN;
	struct entry *first = links > 0 ? names_other(f, e, &r->stamp) : NULL, *other = first;

	for (; other; other = other_from(hmap_next(&other->by_inode), e)) {
		bool explains_ctime = is_new_name || other->links != links;
		if (explains_ctime && (has_hash || still_names(other, st)))
			break;
	}
	if (!other || !((st->st_mode & S_IROTH) || files_may_read(e)))
		return false;
	const struct entry *known = has_hash ? e : other;
	memcpy(r->sha256, f->contents.items[known->content].sha256, sizeof(r->sha256));
	r->unsure = known->unsure;
	/* A scan finds one name after the other, and only the first has news for the rest. */
	bool is_news = !is_new_name || first->links != links ||
	               !stamp_equal(&first->stamp, &r->stamp);
	pthread_mutex_lock(&f->lock);
	for (struct entry *one = first; one && is_news;
		one = other_from(hmap_next(&one->by_inode), e)) {
		one->stamp = r->stamp;
		one->links = links;
	}
	pthread_mutex_unlock(&f->lock);
	f->learned = true;
	return true;
}

void names_deleted(struct folders *f, struct entry *e)
{
	char name[NAME_MAX + 1];
	struct entry *other;

	if (e->state != ENTRY_KNOWN || e->links == 0)
		return;
	e->links = LINKS_GONE;
	/* The other name may have gone too, which leaves the tree with one entry less. */
	for (size_t count = SIZE_MAX;
		f->tree.count < count && (other = names_other(f, e, &e->stamp));) {
		count = f->tree.count;
		snprintf(name, sizeof(name), "%s", other->name);
		scan_name(f, other->parent, name, true);
	}
}
