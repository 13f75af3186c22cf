/* SPDX-License-Identifier: BSD-2-Clause */
/* Which owner and mode an entry gets, and whether its file system keeps modes at all. */
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "cli/console.h"
#include "session/sharer.h"
#include "share/peers/peer_tls.h"
#include "share/update/update_impl.h"
#include "sys/fd.h"

const mode_t update_denied_by[] = {[SUMS_GROUP] = S_IRWXO, [SUMS_OWNER] = S_IRWXG | S_IRWXO};

/* Adds what the list says to *a, which may be like the old file. */
static void add_listed(const struct update *u, const struct item *it, struct dest_access *a)
{
	const struct sums_entry *e = it->entry;

	a->denied = update_denied_by[e->access];
	a->mode &= ACCESSPERMS;
	if (sums_is_file(e) && e->size != SUMS_NO_SIZE)
		a->kind = e->kind == SUMS_EXECUTABLE ? DEST_EXECUTABLE : DEST_PLAIN;
	/* What a list has made private, a later one opens again. What the user has, stays so. */
	enum sums_access before = u->sums->is_index ? former_access(&u->former->sums, e->name)
	                                            : SUMS_PUBLIC;
	if (before > e->access)
		a->mode |= (a->mode & S_IXUSR ? 0777 : 0666) & update_denied_by[before] & ~u->umask;
}

mode_t update_mode(const struct update *u, const struct item *it, mode_t old)
{
	struct dest_access a = {.is_like = true, .mode = old};

	add_listed(u, it, &a);
	return dest_access_mode(&a, old);
}

bool update_follows_source(const struct update *u, const struct item *it)
{
	return u->lacks_modes && sums_is_file(it->entry) && it->entry->access == SUMS_PUBLIC &&
	       !it->is_in_private;
}

void update_note_source(struct update *u, const struct item *it, bool is_private)
{
	struct item *first = u->lacks_modes ? update_find_hash(u, it->entry->sha256) : NULL;

	if (first && is_private && first->privacy != COPIES_PUBLIC)
		first->privacy = COPIES_PRIVATE;
}

bool update_has_private_source(const struct update *u, const struct item *it)
{
	return update_follows_source(u, it) &&
	       update_find_hash(u, it->entry->sha256)->privacy == COPIES_PRIVATE;
}

bool update_is_public(const struct update *u, const struct item *it)
{
	return sums_is_public_file(u->base.sums ? u->base.sums : u->sums, it->entry) &&
	       !update_has_private_source(u, it);
}

struct dest_access update_access(struct update *u, const struct item *it)
{
	struct dest_access a = {};
	const char *name;

	if (it->change == ITEM_REPLACED) {
		int folder = dest_folder_parent(u->target, it->entry->name, false, &name);
		(void)dest_access_like(&a, folder, name);
	}
	add_listed(u, it, &a);
	if (!update_has_private_source(u, it))
		return a;
	/* If the list calls the file public, a strict umask is enough, and its group may stay. */
	dest_access_close(&a, u->target->path, 0666 & ~(u->sums->is_index ? u->umask : 0));
	a.denied |= S_IRWXO; /* a default ACL overrides the umask */
	return a;
}

static void admit_to_stages(struct update *u, const struct sharer_user *reader)
{
	char path[DEST_PATH_MAX];
	const char *name;

	for (size_t i = 0; i < u->stages.count; i++) {
		const char *stage = u->stages.entries[i].name;
		if (strcmp(dest_last_name(stage), HIDDEN_STAGE_GROUP) != 0)
			continue;
		snprintf(path, sizeof(path), "%s/", stage);
		(void)dest_admit_reader(dest_folder_parent(u->target, path, true, &name), reader);
	}
}

void update_keep_reader(struct update *u)
{
	struct stat st;

	if (u->sums->top != SUMS_GROUP || peer_tls_state() == PASS_PLAIN)
		return;
	int service = sharer_find_service(u->target->path);
	if (service < 0)
		return;
	const struct sharer_user reader = sharer_user_of(service);
	close(service);
	int top = beneath_open_folder(u->target->top, ".");
	if (fstat(top, &st) == 0 && sharer_may_read(&reader, fd_link(top).path, &st) &&
		dest_admit_reader(top, &reader))
		admit_to_stages(u, &reader);
	fd_close(top);
}

static bool takes_mode(int fd, mode_t mode)
{
	struct stat st;

	return fchmod(fd, mode) == 0 && fstat(fd, &st) == 0 && (st.st_mode & ACCESSPERMS) == mode;
}

/* Tries chmod on a new file. That stays if it has no effect, for dry runs, which may not try. */
static bool keeps_modes(const struct update *u, int folder)
{
	struct stat st;

	if (!u->is_dry)
		unlinkat(folder, HIDDEN_NO_MODES, 0);
	int fd = u->is_dry ? -1
	                   : openat(folder, HIDDEN_NO_MODES,
				     O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return !u->is_dry || beneath_stat(folder, HIDDEN_NO_MODES, &st) != 0;
	bool keeps = takes_mode(fd, 0700) && takes_mode(fd, 0644);
	close(fd);
	if (keeps)
		unlinkat(folder, HIDDEN_NO_MODES, 0);
	return keeps;
}

bool update_has_mode(struct update *u, const struct item *it, const struct stat *st)
{
	bool has = update_mode(u, it, st->st_mode) == (st->st_mode & ACCESSPERMS);

	if (has || !u->fixes_modes)
		return true;
	if (it->disk == UPDATE_DISKS)
		return false;
	struct update_disk *disk = &u->disks[it->disk];
	if (disk->modes == MODES_UNTRIED)
		disk->modes = keeps_modes(u, disk->folder) ? MODES_KEPT : MODES_FIXED;
	if (disk->modes == MODES_FIXED && it->entry->access != SUMS_PUBLIC) {
		fetcher_wipe(u->fetcher);
		console_warn(u->fetcher->console,
			"%s/%s is private in the list, but its file system keeps no modes",
			u->target->path, it->entry->name);
		disk->modes = MODES_FIXED_AND_TOLD;
	}
	return disk->modes != MODES_KEPT;
}

void update_retry_modes(struct update *u)
{
	/* The mark may be from a crash, or have come with a copy of the folder. */
	for (struct update_disk *d = u->disks; d < u->disks + u->disk_count; d++)
		if (d->modes == MODES_UNTRIED &&
			faccessat(d->folder, HIDDEN_NO_MODES, F_OK, 0) == 0)
			d->modes = keeps_modes(u, d->folder) ? MODES_KEPT : MODES_FIXED;
}
