/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/control/socket_acl.h"

#include <assert.h>
#include <sys/stat.h>

#include "sys/file_acl.h"

#define CONNECT (ACL_READ | ACL_WRITE)

int socket_acl_set(const char *path, const gid_t *groups, size_t count)
{
	struct file_acl acl = {0};
	struct stat st;
	uint16_t own = 0;
	size_t n = 0;

	assert(count <= SOCKET_ACL_GROUPS);
	if (lstat(path, &st) != 0)
		return -1;
	for (size_t i = 0; i < count; i++)
		own |= groups[i] == st.st_gid ? CONNECT : 0;
	file_acl_add(&acl, &n, ACL_USER_OBJ, CONNECT, FILE_ACL_NO_ID);
	file_acl_add(&acl, &n, ACL_GROUP_OBJ, own, FILE_ACL_NO_ID);
	for (size_t i = 0; i < count; i++)
		if (groups[i] != st.st_gid)
			file_acl_add(&acl, &n, ACL_GROUP, CONNECT, groups[i]);
	file_acl_add(&acl, &n, ACL_MASK, CONNECT, FILE_ACL_NO_ID);
	file_acl_add(&acl, &n, ACL_OTHER, 0, FILE_ACL_NO_ID);
	return lsetxattr(path, FILE_ACL_ACCESS, &acl, file_acl_len(n), 0);
}
