/* SPDX-License-Identifier: BSD-2-Clause */
/* The files that this machine's downloads write: partial files, and hashes that are verified. */
#include <string.h>
#include <unistd.h>

#include "folder/folders_impl.h"
#include "sys/clock.h"

#define VOUCH_MS    300000 /* the rename follows a sync, which may take long */
#define LINK_MS     30000
#define RENAMES_MAX 3 /* how often a file may be renamed during one check */

/* Whether `path` is below the open folder, can be opened, and is the file `own`. */
static bool leads_to(int folder, const char *path, const struct stat *own)
{
	char top[PATH_MAX];
	struct stat st;

	if (!beneath_path_of(folder, top))
		return false;
	size_t len = strcmp(top, "/") == 0 ? 0 : strlen(top);
	if (strncmp(path, top, len) != 0 || path[len] != '/')
		return false;
	int fd = beneath_open_file(folder, path + len + 1, &st);
	if (fd < 0)
		return false;
	close(fd);
	return st.st_dev == own->st_dev && st.st_ino == own->st_ino;
}

/* The descriptor of the i-th shared path if that is a folder, otherwise -1. Returns false if there
 * are fewer paths. */
static bool top_of(struct folders *f, size_t i, int *fd)
{
	pthread_mutex_lock(&f->lock);
	bool exists = i < f->root_count;
	*fd = exists && f->roots[i].shared.inode != 0 ? f->roots[i].fd : -1;
	pthread_mutex_unlock(&f->lock);
	return exists;
}

bool folders_hold(struct folders *f, int fd)
{
	char path[PATH_MAX], before[PATH_MAX] = "";
	struct stat own;
	int top;

	for (int n = 0; n < RENAMES_MAX && beneath_path_of(fd, path) && strcmp(path, before) != 0;
		n++) {
		for (size_t i = 0; top_of(f, i, &top); i++)
			if (top >= 0 && fstat(fd, &own) == 0 && leads_to(top, path, &own))
				return true;
		strcpy(before, path);
	}
	return false;
}

void folders_vouch(struct folders *f, const struct stamp *stamp, const uint8_t sha256[static 32],
	const struct piece_table *table)
{
	if (table)
		piece_store_save(f->tables, sha256, table);
	pthread_mutex_lock(&f->lock);
	struct vouch *v = &f->vouches[f->vouch_count++ % VOUCHES_MAX];
	*v = (struct vouch){.stamp = *stamp,
		.until_ms = clock_boot_ms() + (table ? VOUCH_MS : LINK_MS),
		.is_link = !table};
	memcpy(v->sha256, sha256, sizeof(v->sha256));
	pthread_mutex_unlock(&f->lock);
}

bool fetched_is_vouched(struct folders *f, const struct entry *e, struct hash_result *r)
{
	bool found = false;

	/* The rename has changed the ctime, so only the mtime can show a later write. A network
	 * file system may set that late. */
	if (e->parent->kind != BENEATH_LOCAL)
		return false;
	pthread_mutex_lock(&f->lock);
	for (size_t i = 0; i < VOUCHES_MAX && i < f->vouch_count && !found; i++) {
		struct vouch *v = &f->vouches[i];
		found = stamp_same_contents(&v->stamp, &r->stamp) && clock_boot_ms() < v->until_ms;
		if (found) {
			memcpy(r->sha256, v->sha256, sizeof(r->sha256));
			v->until_ms = v->is_link ? v->until_ms : 0;
		}
	}
	pthread_mutex_unlock(&f->lock);
	f->learned |= found;
	return found;
}

bool folders_has_table(const struct folders *f, const uint8_t sha256[static 32])
{
	return piece_store_has(f->tables, sha256);
}

uint8_t *folders_table(const struct folders *f, const uint8_t sha256[static 32], size_t *len)
{
	return piece_store_load(f->tables, sha256, len);
}
