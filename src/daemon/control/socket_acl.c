/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/control/socket_acl.h"

#include <assert.h>
#include <endian.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#define CONNECT (ACL_READ | ACL_WRITE)
#define NO_ID   ((uint32_t)ACL_UNDEFINED_ID)

/* Entries for the owner, the file's group, the mask and all others, plus one for each group. */
#define ENTRIES_MAX (4 + SOCKET_ACL_GROUPS)

struct list {
	struct posix_acl_xattr_header header;
	struct posix_acl_xattr_entry entries[ENTRIES_MAX];
};

static void add_acl_entry(struct list *l, size_t *n, uint16_t tag, uint16_t rights, uint32_t id)
{
	l->entries[(*n)++] = (struct posix_acl_xattr_entry){
		.e_tag = htole16(tag), .e_perm = htole16(rights), .e_id = htole32(id)};
}

int socket_acl_set(const char *path, const gid_t *groups, size_t count)
{
	struct list l = {.header = {.a_version = htole32(POSIX_ACL_XATTR_VERSION)}};
	struct stat st;
	uint16_t own = 0;
	size_t n = 0;

	assert(count <= SOCKET_ACL_GROUPS);
	if (lstat(path, &st) != 0)
		return -1;
	for (size_t i = 0; i < count; i++)
		own |= groups[i] == st.st_gid ? CONNECT : 0;
	add_acl_entry(&l, &n, ACL_USER_OBJ, CONNECT, NO_ID);
	add_acl_entry(&l, &n, ACL_GROUP_OBJ, own, NO_ID);
	for (size_t i = 0; i < count; i++)
		if (groups[i] != st.st_gid)
			add_acl_entry(&l, &n, ACL_GROUP, CONNECT, groups[i]);
	add_acl_entry(&l, &n, ACL_MASK, CONNECT, NO_ID);
	add_acl_entry(&l, &n, ACL_OTHER, 0, NO_ID);
	return lsetxattr(path, "system.posix_acl_access", &l,
		sizeof(l.header) + n * sizeof(l.entries[0]), 0);
}
