/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/modes.h"

#include <errno.h>
#include <libgen.h>
#include <unistd.h>

#include "sys/file_acl.h"
#include "sys/local_user.h"
#include "session/sharer.h"

#define OWN_ENTRIES 5 /* that modes_set() adds to an ACL */

/* ---- The reader ---- */

/* Returns the user that an entry names, or 0. */
static uid_t user_of(const struct posix_acl_xattr_entry *entry)
{
	return le16toh(entry->e_tag) == ACL_USER ? le32toh(entry->e_id) : 0;
}

static bool owns_folder_above(uid_t user)
{
	char path[PATH_MAX], *at = getcwd(path, sizeof(path));
	struct stat st;

	for (; at && strcmp(at, "/") != 0; at = dirname(at))
		if (stat(at, &st) == 0 && st.st_uid == user)
			return true;
	return false;
}

/* dht 0.6.0 has also taken the owner of a shared folder for the reader. Any other user is the
 * operator's choice. */
static uid_t find_last_reader(const char *list)
{
	struct file_acl acl = {};
	uid_t owner = 0;
	struct stat st;

	if (lstat(list, &st) != 0 || !(st.st_mode & S_IRGRP))
		return 0;
	(void)lgetxattr(list, FILE_ACL_ACCESS, &acl, sizeof(acl));
	for (size_t i = 0; i < FILE_ACL_ENTRIES; i++) {
		uid_t user = user_of(&acl.entries[i]);
		if (user != 0 && local_user_is_service(user))
			return user;
		if (user != 0 && owns_folder_above(user))
			owner = user;
	}
	return owner;
}

/* While dht share is stopped, the last reader stays. */
static uid_t find_reader(uid_t last, const char **withheld)
{
	int fd = sharer_find_service(".");

	if (fd < 0 && sharer_offers("."))
		*withheld =
			"it is shared by the dht share of another user, not by the machine's own";
	if (fd < 0)
		return local_user_is_service(last) ? last : 0;
	uid_t reader = sharer_user_of(fd).uid;
	close(fd);
	if (local_user_is_own(reader))
		return 0;
	if (getxattr(".", FILE_ACL_ACCESS, NULL, 0) >= 0 || errno != ENOTSUP)
		return reader;
	*withheld = "its file system has no ACLs";
	return 0;
}

mode_t modes_umask(void)
{
	mode_t mask = umask(0077);

	umask(mask);
	return mask;
}

struct modes modes_for(const struct sums *sums, const char *list)
{
	struct modes m = {modes_umask(), .has_private = sums->top != SUMS_PUBLIC};

	for (size_t i = 0; i < sums->count && !m.has_private; i++)
		m.has_private = sums->entries[i].access != SUMS_PUBLIC;
	if (!m.has_private)
		return m;
	uid_t last = find_last_reader(list);
	m.reader = find_reader(last, &m.withheld);
	m.former = last != m.reader ? last : 0;
	return m;
}

/* ---- The rights ---- */

static mode_t mode_of(const struct modes *m, const struct sums_entry *e)
{
	static const mode_t widest[] = {
		[SUMS_PUBLIC] = 0777, [SUMS_GROUP] = 0770, [SUMS_OWNER] = 0700};

	return widest[e->access] & (~m->umask | S_IRWXU) & (e->kind == SUMS_FILE ? 0666 : 0777);
}

/* The rights to read it, as the bits for others. */
static mode_t reading_of(const struct sums_entry *e)
{
	return e->kind == SUMS_FOLDER ? S_IROTH | S_IXOTH : S_IROTH;
}

bool modes_is_exact(mode_t mask, const struct sums_entry *e)
{
	bool group_reads = mode_of(&(struct modes){.umask = mask}, e) & S_IRGRP;

	return e->access != SUMS_PUBLIC && !group_reads && sums_is_file(e) && e->size < MODES_SMALL;
}

static bool needs_reader(const struct modes *m, const struct sums_entry *e)
{
	return m->reader != 0 && e->access != SUMS_PUBLIC && !modes_is_exact(m->umask, e);
}

static bool names(const struct file_acl *acl, uid_t user)
{
	for (size_t i = 0; user != 0 && i < FILE_ACL_ENTRIES; i++)
		if (user_of(&acl->entries[i]) == user)
			return true;
	return false;
}

static bool is_new(const struct modes *m, const struct sums_entry *e, const struct stat *st)
{
	return m->is_arriving && !(sums_is_file(e) && st->st_nlink > 1);
}

/* The execute bits that a file may keep. A new one may be from an overtaken release. */
static mode_t lasting_execute_bits(
	const struct modes *m, const struct sums_entry *e, const struct stat *st)
{
	return sums_is_file(e) && !is_new(m, e, st) ? st->st_mode & MODES_EXECUTE : 0;
}

/* Whether it has got its mode before, so that its ACL is not merely what it has inherited. With an
 * ACL, the group's bits are only a mask for its entries. */
static bool is_settled(const struct modes *m, const struct sums_entry *e, const struct stat *st)
{
	mode_t bits = (sums_is_file(e) ? 07777 : 0777) & ~(mode_t)(S_IRGRP | S_IXGRP);
	mode_t wanted = mode_of(m, e) | lasting_execute_bits(m, e, st);

	return !is_new(m, e, st) && ((st->st_mode ^ wanted) & bits) == 0;
}

bool modes_are_right(const struct modes *m, const struct sums_entry *e, int folder,
	const char *name, const struct stat *st)
{
	mode_t wanted = mode_of(m, e) | lasting_execute_bits(m, e, st);
	mode_t mode = st->st_mode & (sums_is_file(e) ? 07777 : 0777);
	char path[PATH_MAX];
	struct file_acl acl = {};

	if (e->access == SUMS_PUBLIC)
		return sums_is_file(e) ? mode == wanted : !(wanted & 0555 & ~mode);
	snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", folder, name);
	if (lgetxattr(path, FILE_ACL_ACCESS, &acl, sizeof(acl)) <= 0)
		return mode == wanted && !needs_reader(m, e);
	if (!is_settled(m, e, st) || names(&acl, m->former))
		return false;
	if (!needs_reader(m, e))
		return !names(&acl, m->reader);
	return names(&acl, m->reader) && (mode >> 3 & reading_of(e)) == reading_of(e);
}

static void copy_entries(struct file_acl *to, size_t *count, const struct file_acl *from,
	unsigned tag, const struct modes *m)
{
	for (size_t i = 0; i < FILE_ACL_ENTRIES - OWN_ENTRIES; i++) {
		uid_t user = user_of(&from->entries[i]);
		bool is_ours = user != 0 && (user == m->reader || user == m->former);
		if (le16toh(from->entries[i].e_tag) == tag && !is_ours)
			to->entries[(*count)++] = from->entries[i];
	}
}

/* An added execute bit stays for those who may read the file. */
static mode_t restored_mode(
	const struct modes *m, const struct sums_entry *e, const struct stat *st)
{
	mode_t mode = mode_of(m, e);

	return mode | (lasting_execute_bits(m, e, st) & mode >> 2);
}

/* Reads the ACL whose entries stay, and returns the mask for them. Inherited entries stay, unless
 * it is for its owner alone. A folder has them in its default ACL too, where they have outlasted
 * the time in which it was closed. */
static mode_t read_lasting(const struct modes *m, const struct sums_entry *e, int fd,
	const struct stat *st, struct file_acl *out)
{
	if (e->access != SUMS_PUBLIC && is_settled(m, e, st) && (st->st_mode & S_IRGRP) &&
		fgetxattr(fd, FILE_ACL_ACCESS, out, sizeof(*out)) > 0)
		return st->st_mode >> 3;
	if (e->access != SUMS_OWNER)
		(void)fgetxattr(fd, sums_is_file(e) ? FILE_ACL_ACCESS : FILE_ACL_DEFAULT, out,
			sizeof(*out));
	return restored_mode(m, e, st) >> 3;
}

int modes_set(const struct modes *m, const struct sums_entry *e, int fd)
{
	struct file_acl new = {}, old = {};
	size_t count = 0;
	struct stat st;

	if (fstat(fd, &st) != 0)
		return errno;
	mode_t mode = restored_mode(m, e, &st), mask = read_lasting(m, e, fd, &st, &old);
	file_acl_add(&new, &count, ACL_USER_OBJ, mode >> 6, FILE_ACL_NO_ID);
	copy_entries(&new, &count, &old, ACL_USER, m);
	if (needs_reader(m, e)) {
		file_acl_add(&new, &count, ACL_USER, reading_of(e), m->reader);
		mask |= reading_of(e);
	}
	file_acl_add(&new, &count, ACL_GROUP_OBJ, mode >> 3, FILE_ACL_NO_ID);
	copy_entries(&new, &count, &old, ACL_GROUP, m);
	if (count > 2)
		file_acl_add(&new, &count, ACL_MASK, mask, FILE_ACL_NO_ID);
	file_acl_add(&new, &count, ACL_OTHER, mode, FILE_ACL_NO_ID);
	/* Only chmod clears set-user-ID. A folder keeps set-group-ID, so it gets none. */
	if (sums_is_file(e) && fchmod(fd, mode) != 0)
		return errno;
	if (fsetxattr(fd, FILE_ACL_ACCESS, &new, file_acl_len(count), 0) == 0)
		return 0;
	return errno == ENOTSUP && fchmod(fd, mode) == 0 ? 0 : errno;
}
