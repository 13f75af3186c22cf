/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch_list/saved_lists.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "list/sums_readers.h"
#include "sys/fd.h"
#include "sys/replace.h"

static const char *const names_of_lists[SAVED_LISTS] = {SUMS_NAME, SUMS_OTHER_NAME, HIDDEN_FORMER};

static int open_hashed(const struct update *u, const char *name, uint8_t sha256[static 32])
{
	return list_file_open(u->fetcher, u->target->top, name, sha256);
}

bool saved_lists_keep_track(const struct saved_lists *s)
{
	return s->saves || s->leftovers->deletes || s->update->former->sums.count > 0;
}

bool saved_lists_lack_list(const struct saved_lists *s)
{
	return s->saves && !s->name;
}

/* ---- Reading ---- */

/* Reads the hashes of the last two lists that were saved without an attribute, or zeros. */
static void read_marks(const struct update *u, uint8_t marks[static 64])
{
	struct stat st;
	int fd = beneath_open_file(u->target->top, HIDDEN_SAVED, &st);

	if (fd < 0 || read(fd, marks, 64) != 64)
		memset(marks, 0, 64);
	fd_close(fd);
}

static bool was_fetched(const struct update *u, int fd, const uint8_t sha256[static 32])
{
	uint8_t marks[64];

	if (fgetxattr(fd, SUMS_FETCHED, marks, 32) == 32 && memcmp(marks, sha256, 32) == 0)
		return true;
	read_marks(u, marks);
	return memcmp(marks, sha256, 32) == 0 || memcmp(marks + 32, sha256, 32) == 0;
}

static bool is_ours(const struct update *u, int fd, const uint8_t sha256[static 32])
{
	return sums_is_index_file(fd) || was_fetched(u, fd, sha256);
}

static bool was_indexed_here(int fd)
{
	struct stat st;
	ino_t inode;

	return fgetxattr(fd, SUMS_INDEXED, &inode, sizeof(inode)) == sizeof(inode) &&
	       fstat(fd, &st) == 0 && st.st_ino == inode;
}

static void read_one(struct saved_lists *s, const char *name, struct saved_list *found)
{
	struct update *u = s->update;
	uint8_t sha256[32];
	int fd = open_hashed(u, name, sha256);

	if (fd < 0)
		return;
	bool is_record = strcmp(name, HIDDEN_FORMER) == 0;
	if (is_record)
		s->had_record = true;
	if (s->saves && !is_record && memcmp(sha256, u->sha256, sizeof(sha256)) == 0) {
		s->name = s->name ? s->name : name;
		found->was_indexed = was_indexed_here(fd);
	} else if (is_ours(u, fd, sha256) && !was_indexed_here(fd)) {
		former_add(u->former, fd, name, &found->error);
	}
	close(fd);
}

void saved_lists_read(struct saved_lists *s)
{
	for (size_t i = 0; i < SAVED_LISTS; i++)
		read_one(s, names_of_lists[i], &s->found[i]);
}

/* Opens the file of this name if it is the list. Returns a descriptor, or -1. */
static int open_own(const struct update *u, const char *name)
{
	uint8_t sha256[32];
	int fd = open_hashed(u, name, sha256);

	if (fd >= 0 && memcmp(sha256, u->sha256, sizeof(sha256)) != 0)
		fd_clear(&fd);
	return fd;
}

static bool deletes_without_list(const struct saved_lists *s)
{
	const struct update *u = s->update;

	return s->leftovers->deletes && u->former->sums.count == 0 && !s->name &&
	       u->target->top >= 0;
}

void saved_lists_accept(const struct saved_lists *s)
{
	struct update *u = s->update;

	for (size_t i = 0; i < SAVED_LISTS; i++) {
		const struct saved_list *found = &s->found[i];
		if (found->error.status != 0)
			fetcher_note(u->fetcher, "the folder's previous list is ignored: %s",
				found->error.message);
		int fd = found->was_indexed && !u->is_dry ? open_own(u, names_of_lists[i]) : -1;
		if (fd >= 0)
			(void)fremovexattr(fd, SUMS_INDEXED); /* it is a release now */
		fd_close(fd);
	}
	if (deletes_without_list(s))
		fetcher_note(u->fetcher,
			"%s has no previous list, so --delete removes only partial files this time",
			u->target->path);
}

/* ---- The old file for a new list ---- */

/* The new list may turn out to be public, so the old list has to be (fetch/exposure.h). */
static bool may_be_old(const struct update *u, int fd, const struct stat *st)
{
	uint8_t sha256[32];

	if (sums_access_of(st->st_mode) != SUMS_PUBLIC || (uint64_t)st->st_size > SUMS_BYTES_MAX)
		return false;
	return exposure_is_served(&u->fetcher->fetch.exposure, fd) ||
	       (file_hash(NULL, fd, NULL, &(struct file_reading){}, sha256, NULL) == 0 &&
		       was_fetched(u, fd, sha256));
}

static int open_old_list(void *update, const void *name)
{
	const struct update *u = update;
	struct stat st;
	int fd = beneath_open_file(u->target->top, name, &st);

	if (fd >= 0 && !may_be_old(u, fd, &st))
		fd_clear(&fd);
	return fd;
}

struct old_file saved_lists_find_old(const struct saved_lists *s)
{
	int top = s->update->target->top;
	struct stat st;
	const char *name = beneath_stat(top, SUMS_OTHER_NAME, &st) == 0 ? SUMS_OTHER_NAME
	                                                                : SUMS_NAME;

	if (beneath_stat(top, name, &st) != 0)
		return (struct old_file){};
	return (struct old_file){open_old_list, s->update, .file = name};
}

/* ---- The record of former names ---- */

/* Whether the record needs this former entry. */
static bool is_recorded(const struct saved_lists *s, const struct sums_entry *e, bool is_done)
{
	struct update *u = s->update;
	const struct sums_entry *now = sums_find(u->sums, e->name);

	/* A saved list that stays may name it, and the record too. */
	for (const struct sums_entry *other = sums_find(&u->former->sums, e->name); other < e;
		other++)
		if (sums_are_alike(other, e))
			return false;
	/* An entry that does not change may be left out only if a saved list is sure to have it. */
	if (!is_done)
		return !now || !sums_are_alike(now, e) || !s->saves || s->had_record ||
		       sums_find(u->sums, SUMS_NAME);
	return !s->leftovers->deletes && leftovers_has(s->leftovers, e);
}

/* Returns the names that HIDDEN_FORMER has to have, before the changes or after them. */
static struct sums names_to_record(const struct saved_lists *s, bool is_done)
{
	struct update *u = s->update;
	struct sums names = {};

	for (size_t i = 0; i < u->former->sums.count; i++)
		if (is_recorded(s, &u->former->sums.entries[i], is_done))
			sums_add(&names, &u->former->sums.entries[i], u->fault);
	for (size_t i = 0; i < u->sums->count && !(is_done && s->name); i++)
		if (is_done || u->items[i].change != ITEM_SAME)
			sums_add(&names, &u->sums->entries[i], u->fault);
	if (names.count > 0)
		sums_sort(&names);
	return names;
}

/* Whether HIDDEN_FORMER has just these names. If so, closes it if its files have become private. */
static bool has_record(struct update *u, const struct sums *names)
{
	uint8_t found[32], wanted[32];
	struct sums_readers readers;
	int fd = open_hashed(u, HIDDEN_FORMER, found);

	if (fd < 0)
		return names->count == 0;
	bool has = list_file_hash(names, wanted) && memcmp(found, wanted, sizeof(found)) == 0;
	if (has) {
		sums_readers_find(&readers, names, u->target->top, false, NULL);
		sums_readers_apply(&readers, fd);
	}
	close(fd);
	return has;
}

/* Rewrites HIDDEN_FORMER, or removes it if it would be empty. */
static int write_record(const struct saved_lists *s, bool is_done)
{
	struct update *u = s->update;
	struct replace replace = {u->target->top, HIDDEN_FORMER, HIDDEN_TEMP, .sync = true};
	struct sums_readers readers;
	struct sums names = names_to_record(s, is_done);
	int error = 0;

	if (u->fault->status == 0 && names.count > 0) {
		sums_readers_find(&readers, &names, u->target->top, false, NULL);
		replace_open(&replace, readers.mode);
		sums_readers_apply(&readers, replace.fd);
		if (replace_stream(&replace))
			sums_write(&names, replace.file);
		error = replace_finish(&replace);
	} else if (u->fault->status == 0 && is_done) {
		(void)dest_folder_remove(u->target, HIDDEN_FORMER);
	}
	sums_free(&names);
	return error;
}

/* A folder that the user may not write to can still have subfolders that the fetch can update. */
static int saving_fault(struct update *u, const char *name, int error)
{
	if (error != EACCES && error != EROFS && error != EPERM)
		return error ? fetcher_folder_fault(u->fetcher, u->target, error)
		             : u->fault->status;
	if (update_has_changes(u))
		fetcher_note(u->fetcher, "cannot write %s/%s: %s", u->target->path, name,
			strerror(error));
	return 0;
}

int saved_lists_begin(const struct saved_lists *s)
{
	struct update *u = s->update;

	if ((u->former->sums.count == 0 && !s->leftovers->deletes) || !update_has_changes(u))
		return 0;
	return saving_fault(u, HIDDEN_FORMER, write_record(s, false));
}

/* ---- Saving the list ---- */

bool saved_lists_may_replace(const struct saved_lists *s, const char *name)
{
	struct update *u = s->update;
	uint8_t sha256[32];
	struct stat st;

	if ((strcmp(name, SUMS_NAME) != 0 && strcmp(name, SUMS_OTHER_NAME) != 0) ||
		sums_find(u->sums, name) || sums_has_below(u->sums, name))
		return false;
	if (s->name && strcmp(name, s->name) == 0 && u->is_dry)
		return true;
	if (fstatat(u->target->top, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return true;
	int fd = open_hashed(u, name, sha256);
	if (fd < 0)
		return false;
	bool is_own = is_ours(u, fd, sha256);
	close(fd);
	return is_own;
}

/* Marks the list where its file takes no attribute. The list that it replaces stays marked, in case
 * the fetch ends before that. */
static int write_marks(struct update *u, const char *name)
{
	struct replace replace = {u->target->top, HIDDEN_SAVED, HIDDEN_TEMP, .sync = true};
	uint8_t marks[64] = {};
	int fd = open_hashed(u, name, marks + 32);

	fd_close(fd);
	memcpy(marks, u->sha256, 32);
	replace_open(&replace, 0666);
	replace_write(&replace, marks, sizeof(marks));
	return replace_finish(&replace);
}

static int save_as(
	const struct saved_lists *s, const char *name, const struct sums_readers *readers)
{
	struct update *u = s->update;
	struct replace replace = {u->target->top, name, HIDDEN_TEMP, .sync = true};
	bool needs_mark = !u->sums->is_index && fgetxattr(s->list->fd, SUMS_FETCHED, NULL, 0) < 0 &&
	                  errno == ENOTSUP;
	int error = needs_mark ? write_marks(u, name) : 0;

	if (error != 0)
		return error;
	const struct dest_access access = {.denied = 0666 & ~readers->mode};
	if ((replace.fd = dest_folder_create(u->target, HIDDEN_TEMP, &access)) < 0)
		return errno;
	(void)fsetxattr(replace.fd, SUMS_FETCHED, u->sha256, 32, 0);
	sums_readers_apply(readers, replace.fd);
	if (s->list->fd >= 0)
		replace.error = file_copy(
			s->list->fd, replace.fd, u->sha256, &(struct file_reading){});
	else if (replace_stream(&replace))
		sums_write(u->sums, replace.file);
	error = replace_finish(&replace);
	if (error == 0 && !needs_mark)
		(void)dest_folder_remove(u->target, HIDDEN_SAVED);
	return error;
}

/* The update has just checked each file, so the modes are known. */
static void find_readers(const struct update *u, struct sums_readers *readers)
{
	bool *is_public = calloc(u->sums->count + 1, sizeof(*is_public));

	for (size_t i = 0; is_public && i < u->sums->count; i++)
		is_public[i] = u->items[i].is_world_readable;
	sums_readers_find(readers, u->sums, u->target->top, false, is_public);
	free(is_public);
}

/* Closes the list that the folder has already, if its files have become private. */
static void narrow(const struct saved_lists *s)
{
	struct update *u = s->update;
	struct sums_readers readers;

	find_readers(u, &readers);
	int fd = readers.mode & S_IROTH ? -1 : open_own(u, s->name);
	if (fd < 0)
		return;
	sums_readers_apply(&readers, fd);
	close(fd);
}

bool saved_lists_confirm(const struct saved_lists *s)
{
	for (size_t i = 0; i < SAVED_LISTS; i++)
		if (s->found[i].error.status != 0 || s->found[i].was_indexed)
			return false;
	if (saved_lists_lack_list(s) || deletes_without_list(s))
		return false;
	if (!saved_lists_keep_track(s))
		return true;
	struct sums names = names_to_record(s, true);
	bool is_current = has_record(s->update, &names);
	sums_free(&names);
	if (is_current && s->name)
		narrow(s);
	return is_current;
}

int saved_lists_finish(struct saved_lists *s)
{
	struct update *u = s->update;
	bool is_new = saved_lists_lack_list(s);
	const char *name = !is_new                                       ? NULL
	                   : saved_lists_may_replace(s, SUMS_NAME)       ? SUMS_NAME
	                   : saved_lists_may_replace(s, SUMS_OTHER_NAME) ? SUMS_OTHER_NAME
	                                                                 : NULL;

	/* The record comes first: the list replaces the one that names the leftovers. */
	s->name = is_new ? name : s->name;
	if (saved_lists_keep_track(s) && saving_fault(u, HIDDEN_FORMER, write_record(s, true)) != 0)
		return u->fault->status;
	if (!is_new && s->name)
		narrow(s);
	if (!name)
		return 0;
	struct sums_readers readers;
	find_readers(u, &readers);
	if (strcmp(name, SUMS_NAME) != 0 && !sums_find(u->sums, SUMS_NAME))
		fetcher_note(u->fetcher,
			"%s/" SUMS_NAME " is not from dht, so it stays: the list is %s",
			u->target->path, name);
	int error = save_as(s, name, &readers);
	if (error == 0 && strcmp(name, SUMS_NAME) == 0 &&
		saved_lists_may_replace(s, SUMS_OTHER_NAME))
		(void)dest_folder_remove(u->target, SUMS_OTHER_NAME);
	(void)fsync(u->target->top); /* not every file system can sync a folder */
	return saving_fault(u, name, error);
}
