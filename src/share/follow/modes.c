/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/modes.h"

#include <errno.h>
#include <unistd.h>

#include "sys/file_acl.h"
#include "tools/session/sharer.h"

#define OWN_ENTRIES 5 /* that modes_set() adds to an ACL */

struct modes modes_for(const struct sums *sums)
{
	struct modes m = {umask(0077), .has_private = sums->top != SUMS_PUBLIC};

	umask(m.umask);
	for (size_t i = 0; i < sums->count && !m.has_private; i++)
		m.has_private = sums->entries[i].access != SUMS_PUBLIC;
	int fd = m.has_private ? sharer_find(".", &(struct folders_top){0}) : -1;
	if (fd < 0)
		return m;
	uid_t reader = sharer_user_of(fd).uid;
	close(fd);
	bool needs_acl = reader != 0 && reader != geteuid();
	m.is_withheld = needs_acl && getxattr(".", FILE_ACL_ACCESS, NULL, 0) < 0 &&
	                errno == ENOTSUP;
	m.reader = needs_acl && !m.is_withheld ? reader : 0;
	return m;
}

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

static bool names_reader(const struct modes *m, const struct posix_acl_xattr_entry *entry)
{
	return m->reader != 0 && le16toh(entry->e_tag) == ACL_USER &&
	       le32toh(entry->e_id) == m->reader;
}

bool modes_are_right(const struct modes *m, const struct sums_entry *e, int folder,
	const char *name, const struct stat *st)
{
	mode_t wanted = mode_of(m, e), mode = st->st_mode & (sums_is_file(e) ? 07777 : 0777);
	char path[PATH_MAX];
	struct file_acl acl = {0};

	if (e->access == SUMS_PUBLIC)
		return sums_is_file(e) ? mode == wanted : !(wanted & 0555 & ~mode);
	snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", folder, name);
	if (lgetxattr(path, FILE_ACL_ACCESS, &acl, sizeof(acl)) <= 0)
		return mode == wanted && m->reader == 0;
	/* With an ACL, the group's bits are only a mask for its entries. */
	if ((mode ^ wanted) & ~(mode_t)(S_IRGRP | S_IXGRP))
		return false;
	for (size_t i = 0; i < FILE_ACL_ENTRIES; i++)
		if (names_reader(m, &acl.entries[i]))
			return (mode >> 3 & reading_of(e)) == reading_of(e);
	return m->reader == 0;
}

static void copy_entries(struct file_acl *to, size_t *count, const struct file_acl *from,
	unsigned tag, const struct modes *m)
{
	for (size_t i = 0; i < FILE_ACL_ENTRIES - OWN_ENTRIES; i++)
		if (le16toh(from->entries[i].e_tag) == tag && !names_reader(m, &from->entries[i]))
			to->entries[(*count)++] = from->entries[i];
}

/* Entries that the file has inherited stay, unless it is for its owner alone. A folder has them in
 * its default ACL too, where they have outlasted the time in which it was closed. */
int modes_set(const struct modes *m, const struct sums_entry *e, int fd)
{
	bool needs_reader = e->access != SUMS_PUBLIC && m->reader != 0;
	struct file_acl new = {0}, old = {0};
	size_t count = 0;
	mode_t mode = mode_of(m, e);

	if (e->access != SUMS_OWNER)
		(void)fgetxattr(fd, sums_is_file(e) ? FILE_ACL_ACCESS : FILE_ACL_DEFAULT, &old,
			sizeof(old));
	file_acl_add(&new, &count, ACL_USER_OBJ, mode >> 6, FILE_ACL_NO_ID);
	copy_entries(&new, &count, &old, ACL_USER, m);
	if (needs_reader)
		file_acl_add(&new, &count, ACL_USER, reading_of(e), m->reader);
	file_acl_add(&new, &count, ACL_GROUP_OBJ, mode >> 3, FILE_ACL_NO_ID);
	copy_entries(&new, &count, &old, ACL_GROUP, m);
	if (count > 2)
		file_acl_add(&new, &count, ACL_MASK, mode >> 3 | (needs_reader ? reading_of(e) : 0),
			FILE_ACL_NO_ID);
	file_acl_add(&new, &count, ACL_OTHER, mode, FILE_ACL_NO_ID);
	/* Only chmod clears set-user-ID. A folder keeps set-group-ID, so it gets none. */
	if (sums_is_file(e) && fchmod(fd, mode) != 0)
		return errno;
	if (fsetxattr(fd, FILE_ACL_ACCESS, &new, file_acl_len(count), 0) == 0)
		return 0;
	return errno == ENOTSUP && fchmod(fd, mode) == 0 ? 0 : errno;
}
